// A job's life, and a call of each other kind, through openapi-fetch with generated types. It must pass tsc and run.
import assert from 'node:assert/strict';
import createClient from 'openapi-fetch';

/** @type {import('openapi-fetch').Client<import('./api.js').paths>} */
const client = createClient({ baseUrl: process.env.QUEEN_URL });
const queue = 'typescript';

/** @type {<T>(answer: { data?: T, error?: unknown }) => T} */
function ok({ data, error }) {
    assert.ok(data, JSON.stringify(error));
    return data;
}
/** @param {string} transactionId */
const job = (transactionId) => ({ path: { queue, transactionId } });

ok(await client.POST('/api/v1/configure', { body: { queue, options: { profile: 'jobs', retryLimit: 5 } } }));
const items = [{ queue, transactionId: 'now', payload: { to: 'ada' } }, { queue, transactionId: 'later', payload: 1, delaySeconds: 3600 }];
assert.deepEqual(ok(await client.POST('/api/v1/push', { body: { items } })).map(({ status }) => status), ['queued', 'queued']);
const [message] = ok(await client.GET('/api/v1/pop/queue/{queue}', { params: { path: { queue }, query: { wait: true } } })).messages;
assert.deepEqual(message.data, { to: 'ada' });
const { transactionId, partitionId, leaseId } = message;
assert.ok(leaseId);
ok(await client.POST('/api/v1/lease/{leaseId}/extend', { params: { path: { leaseId } }, body: { seconds: 600 } }));
ok(await client.POST('/api/v1/jobs/{queue}/{transactionId}/progress', { params: job('now'), body: { leaseId, progress: 40 } }));
assert.equal(ok(await client.GET('/api/v1/jobs/{queue}/{transactionId}', { params: job('now') })).progress, 40);
ok(await client.POST('/api/v1/ack', { body: { transactionId, partitionId, leaseId, result: { sent: true } } }));
const done = ok(await client.GET('/api/v1/jobs/{queue}/{transactionId}', { params: { ...job('now'), query: { wait: true } } }));
assert.deepEqual([done.state, done.result], ['completed', { sent: true }]);
assert.equal(ok(await client.POST('/api/v1/jobs/{queue}/{transactionId}/cancel', { params: job('later') })).state, 'cancelled');

assert.ok(ok(await client.POST('/api/v1/transaction', {
    body: {
        operations: [{ type: 'push', queue, payload: {} }, { type: 'push', items: [{ queue, payload: [] }] }],
        kv: [{ op: 'incr', ns: queue, key: 'count', delta: 1, ttlSeconds: 60 }],
        timers: [{ op: 'schedule', queue, timerKey: 'a', delaySeconds: 3600, payload: { to: 'bob' } }],
    },
})).success);
ok(await client.PUT('/api/v1/kv/{ns}/{key}', { params: { path: { ns: queue, key: 'a' } }, body: { value: 1, ttlSeconds: 60 } }));
ok(await client.POST('/api/v1/locks', { body: [{ op: 'acquire', name: queue, ttlSeconds: 60 }] }));
ok(await client.POST('/api/v1/timers', { body: { operations: [{ op: 'schedule', queue, timerKey: 'b', delaySeconds: 3600, payload: { to: 'cyd' } }] } }));
ok(await client.PUT('/api/v1/schedules/{queue}/{key}', { params: { path: { queue, key: 'nightly' } }, body: { cron: '0 2 * * *', payload: {} } }));

// @ts-expect-error An item needs a queue.
assert.equal((await client.POST('/api/v1/push', { body: { items: [{ payload: 1 }] } })).response.status, 400);
