// What each release stores for upgrade.test.mjs, and how the current build must find it.
import assert from 'node:assert/strict';
import { ephemeral } from '../../lib/ephemeral.mjs';
import { ageFifoKeys } from '../../lib/internals/fifo_keys.mjs';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { ackOf, HOUR, jobIds, jobRoutes, workOff } from '../../lib/jobs.mjs';
import { makeOld } from '../../lib/old_queue.mjs';
import { Batch, query, until } from '../../lib/queen.mjs';
import * as schedules from '../../lib/schedules.mjs';
import { Sqs } from '../../lib/sqs.mjs';

const TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const ATTRIBUTES = { headers: { kind: 'a "b" é' }, traceId: '0198f2c1-9a7b-7d20-8e31-4c5d6e7f8a90' };
export const WAIT = { waitMs: 20000 };
// The long one makes its segment compressed.
const PAYLOADS = [{ text: 'żółć \u0000 "😀"' }, null, { long: 'compressible '.repeat(2000) }];
export const IDS = ['t0', 't1', 't2'];

/* The client of the release, and then of the current build. */
export let queen;
export const useClient = (client) => { queen = client; };

export const items = (queue, partition, more) => PAYLOADS.map((payload, i) => ({ queue, partition, transactionId: IDS[i], payload, ...more }));
export const post = async (target, body, options) => succeeded(await queen.post(target, body, options));
export const get = async (target, options) => succeeded(await queen.get(target, options));
const take = (queue, ids, parameters) => queen.take(queue, ids, { batch: ids.length, ...parameters }, WAIT);
export const lock = async (operation, host = queen) => succeeded(await host.post('/api/v1/locks', [operation])).results[0];
const deadLetters = async (queue) => (await get(`/api/v1/dlq?queue=${queue}`)).messages;

export function succeeded(answer) {
    assert.ok(answer.status < 300 && answer.json.success !== false, answer.text);
    return answer.json;
}

async function search(criteria) {
    const found = [];
    for (let cursor; cursor !== null;) {
        const { messages, next } = await get(`/api/v1/messages/search${query({ ...criteria, cursor })}`);
        found.push(...messages);
        cursor = next;
    }
    return found;
}

/* Deep equality, except that objects may have gained members. */
export function assertKept(now, then, where = 'answer') {
    if (then === null || typeof then !== 'object') return assert.equal(now, then, `${where} was ${then} and is ${now}`);
    if (Array.isArray(then)) assert.equal(now.length, then.length, `length of ${where}`);
    for (const key of Object.keys(then)) assertKept(now?.[key], then[key], `${where}.${key}`);
}

function assertPushed(batch, results) {
    assert.deepEqual(batch.messages.map((m) => [m.id, m.data]), results.map((result, i) => [result.message_id, PAYLOADS[i]]));
}

// Each writes with the release, and returns the check that runs on the current build.
const DATA = {
    async 'messages, their dedup window and cursors'() {
        const pushed = await post('/api/v1/push', { items: items('orders/é', 'a b') });
        await (await take('orders/é', ['t0'], { consumerGroup: 'g' })).complete();
        return async () => {
            assertPushed(await take('orders/é', IDS), pushed);
            assertKept(await post('/api/v1/push', { items: items('orders/é', 'a b') }), pushed.map((result) => ({ ...result, status: 'duplicate' })));
            await queen.push('orders/é', ['new'], 'a b');
            await take('orders/é', ['t1', 't2', 'new'], { consumerGroup: 'g' });
        };
    },

    async 'queue options'() {
        const configured = await queen.configure('options', { leaseTime: 77, retryLimit: 9 }, { namespace: 'shop', task: 'mail' });
        return async () => assertKept(await queen.configure('options'), configured);
    },

    async 'a live lease'() {
        await queen.push('leased', IDS);
        const batch = await take('leased', ['t0', 't1'], { leaseSeconds: 3600 });
        return async () => {
            await queen.nothing('leased');
            succeeded(await queen.extend(batch.leaseId));
            await batch.complete();
            await take('leased', ['t2']);
        };
    },

    async 'dead letters and traces'() {
        await post('/api/v1/push', { items: items('dead').slice(0, 1) });
        const batch = await take('dead', ['t0']);
        await post('/api/v1/traces', { transactionId: 't0', partitionId: batch.partitionId, data: { step: 1 } });
        await batch.ack([['t0', 'dlq', 'the reason']]);
        const letters = await get('/api/v1/dlq?queue=dead');
        const traces = await get(`/api/v1/traces/${batch.partitionId}/t0`);
        return async () => {
            assertKept(await get('/api/v1/dlq?queue=dead'), letters);
            assertKept(await get(`/api/v1/traces/${batch.partitionId}/t0`), traces);
            const { id } = letters.messages[0];
            await post(`/api/v1/dlq/${id}/replay`, {});
            assert.deepEqual((await take('dead', [`dlq:${id}`])).messages[0].data, PAYLOADS[0]);
        };
    },

    async 'keys with their versions'() {
        const put = (more) => post('/api/v1/kv', { operations: [{ op: 'put', ns: 'n', key: 'a/b', ttlSeconds: 3600, ...more }] });
        await put({ value: PAYLOADS[0] });
        const entry = await get('/api/v1/kv/n/a/b');
        return async () => {
            assertKept(await get('/api/v1/kv/n/a/b'), { ...entry, value: PAYLOADS[0] });
            assert.ok((await put({ value: 2, expect: entry.version })).results[0].version > entry.version);
        };
    },

    async 'timers, due and not due'() {
        const timer = (timerKey, delayMs) => ({ op: 'schedule', queue: 'timed', timerKey, delayMs, txn: timerKey, payload: btoa('{"n":1}') });
        await post('/api/v1/system/kv-timers', { timersFire: false });
        await post('/api/v1/timers', { operations: [timer('due', 0), timer('later', 3600000)] });
        const later = await get('/api/v1/timers/timed/later');
        return async () => {
            assertKept(await get('/api/v1/timers/timed/later'), { ...later, found: true });
            await queen.nothing('timed');
            await post('/api/v1/system/kv-timers', { timersFire: true });
            assert.deepEqual((await take('timed', ['due'])).messages[0].data, { n: 1 });
        };
    },

    async 'stream state'() {
        const register = () => post('/streams/v1/queries', { name: 'sum', source_queue: 'source', config_hash: 'h' });
        await queen.push('source', IDS);
        const ids = { query_id: (await register()).query_id, partition_id: (await take('source', IDS)).partitionId };
        const store = (value) => post('/streams/v1/cycle', { ...ids, consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'k', value }] });
        await store({ sum: 1 });
        return async () => {
            assert.equal((await register()).query_id, ids.query_id);
            assertKept(await post('/streams/v1/state/get', ids), { rows: [{ key: 'k', value: { sum: 1 } }] });
            await store({ sum: 2 });
            assertKept(await post('/streams/v1/state/get', ids), { rows: [{ key: 'k', value: { sum: 2 } }] });
        };
    },

    async 'a backlog whose hash rows are purged'() {
        await queen.configure('old', { retryLimit: 1 });
        await post('/api/v1/push', { items: items('old') });
        await queen.push('old', ['t3']);
        await makeOld(queen.instance, 'old');
        return async () => {
            const settle = async (batch, id, status, dlq) => assertKept(await batch.ack([[id, status]]), [{ error: null, success: true, dlq }], `${id} ${status}`);
            const first = await take('old', [...IDS, 't3']);
            await settle(first, 't0', 'completed', false);
            await settle(first, 't1', 'failed', false);
            await settle(await take('old', ['t1', 't2', 't3']), 't1', 'failed', true);
            await settle(await take('old', ['t2', 't3']), 't2', 'dlq', true);
            await settle(await take('old', ['t3']), 't3', 'completed', false);
            await queen.nothing('old');
            assert.deepEqual((await deadLetters('old')).map((letter) => letter.data), [PAYLOADS[2], PAYLOADS[1]]);
        };
    },

    async 'an old backlog that can be searched, paused, limited and scheduled'() {
        const group = { consumerGroup: 'g', leaseSeconds: 3600 };
        await post('/api/v1/push', { items: items('backlog', 'a') });
        await take('backlog', ['t0', 't1'], group);
        await queen.push('backlog', ['b0', 'b1'], 'b');
        await makeOld(queen.instance, 'backlog');
        return async () => {
            const hit = (transactionId, state) => [{ transactionId, groups: [{ name: 'g', state }] }];
            assertKept(await search({ queue: 'backlog', transactionId: 't0' }), hit('t0', 'processing'));
            assertKept(await search({ queue: 'backlog', text: 'compressible' }), hit('t2', 'pending'));

            await queen.configure('backlog', { paused: true });
            await queen.nothing('backlog', group);
            await queen.configure('backlog', { paused: false });
            await post('/api/v1/consumer-groups/g/queues/backlog/pause', {});
            await queen.nothing('backlog', group);
            await post('/api/v1/consumer-groups/g/queues/backlog/resume', {});

            await queen.configure('backlog', { maxConcurrency: 1, rateLimit: { messages: 1, perSeconds: 3600 } });
            await queen.nothing('backlog', group); // the release's lease holds the place
            assertKept(await post('/api/v1/consumer-groups/g/queues/backlog/partitions/a/end-lease', {}), { ended: true, redelivered: 2 });
            const batch = new Batch(queen, await get('/api/v1/pop/queue/backlog/partition/b?consumerGroup=g&batch=10'));
            assertKept(batch.messages, [{ transactionId: 'b0' }]);
            await batch.complete();
            await queen.nothing('backlog', group);

            await schedules.put(queen, 'backlog', 'k', { everySeconds: schedules.NEVER, partition: 'b', payload: 1 });
            await schedules.makeDue(queen.instance, 'backlog', 0);
            await schedules.fired(queen, 'backlog', 'k', 0);
            assertKept(await search({ queue: 'backlog', transactionId: `k@${schedules.past(0)}` }), [{ partition: 'b', offset: 2, data: 1 }]);
        };
    },
};

const SECOND_RELEASE_DATA = {
    async 'grants on queen.push and queen.push_as'() {
        const sql = (text) => queen.instance.psql(text);
        await sql('create role shop; grant usage on schema queen to shop; grant execute on function queen.push, queen.push_as to shop');
        await sql("create function public.notify_shop() returns uuid return queen.push('wrapped', 'p', '1'::text, 't0')");
        await sql(`create function public.notify_tenant() returns uuid return queen.push_as('${TENANT.headers['X-Queen-Tenant']}', 'wrapped', 'p', '1'::text)`);
        return async () => {
            for (const [own, pushing] of [['notify_shop', 'push'], ['notify_tenant', 'push_as']]) {
                await sql(`revoke execute on function queen.${pushing} from shop`);
                await assert.rejects(sql(`set role shop; select public.${own}()`), new RegExp(`permission denied for function ${pushing}\\b`));
                await sql(`grant execute on function queen.${pushing} to shop; set role shop; select public.${own}()`);
            }
            await take('wrapped', ['t0']);
            assert.equal((await get('/api/v1/pop/queue/wrapped?wait=true', TENANT)).messages.length, 1);
            // Only releases before 0.4.0 leave the last two.
            await sql('drop function if exists public.notify_shop, public.notify_tenant, queen.push_without_delay, queen.push_as_without_delay');
            await sql(`set role shop; select queen.push('granted', 'p', '1', 't0'), queen.push_as('${TENANT.headers['X-Queen-Tenant']}', 'granted', 'p', '1')`);
            await take('granted', ['t0']);
        };
    },

    async 'tenants'() {
        const pushed = await post('/api/v1/push', { items: items('private') }, TENANT);
        await post('/api/v1/kv', [{ op: 'put', ns: 'n', key: 'private', value: 1, forever: true }], TENANT);
        return async () => {
            await queen.nothing('private');
            assert.equal((await queen.get('/api/v1/kv/n/private')).json.found, false);
            assertPushed(await get('/api/v1/pop/queue/private', TENANT), pushed);
            assert.equal((await get('/api/v1/kv/n/private', TENANT)).value, 1);
        };
    },

    async 'headers and encrypted payloads, also of dead letters'() {
        await queen.configure('secret', { encryptionEnabled: true });
        const pushed = await post('/api/v1/push', { items: items('secret', 'p', ATTRIBUTES) });
        await (await take('secret', ['t0'], { consumerGroup: 'g' })).ack([['t0', 'dlq']]);
        return async () => {
            const batch = await take('secret', IDS);
            assertPushed(batch, pushed);
            assertKept(batch.messages, IDS.map(() => ATTRIBUTES));
            assertKept(await deadLetters('secret'), [{ ...ATTRIBUTES, data: PAYLOADS[0], isEncrypted: true }]);
        };
    },

    async 'ephemeral queues'() {
        const inbox = ephemeral(queen);
        await inbox.configure({ maxLength: 7 });
        await inbox.push([1, 2, 3]);
        assert.deepEqual(await inbox.take({ group: 'g', batch: 1 }), [1]);
        return async () => {
            assert.equal((await inbox.listed()).options.maxLength, 7);
            assert.deepEqual(await inbox.take({ group: 'g' }), [2, 3]);
        };
    },

    async 'locks and semaphores'() {
        const acquire = (name, owner, limit) => lock({ op: 'acquire', name, owner, limit, ttlSeconds: 3600 });
        const held = await acquire('lock', 'a');
        const permits = [await acquire('semaphore', 'a', 2), await acquire('semaphore', 'b', 2)];
        return async () => {
            assert.equal((await acquire('lock', 'b')).acquired, false);
            const renewed = await lock({ op: 'renew', name: 'lock', owner: 'a', token: held.token, ttlSeconds: 3600 });
            assert.equal((await lock({ op: 'release', name: 'lock', token: renewed.token })).released, true);
            assert.ok((await acquire('lock', 'b')).token > held.token);
            assert.equal((await acquire('semaphore', 'c', 2)).acquired, false);
            for (const { slot, token } of permits) assert.equal((await lock({ op: 'release', name: 'semaphore', slot, token })).released, true);
            assert.equal((await acquire('semaphore', 'c', 2)).acquired, true);
        };
    },

    async 'positions'() {
        await queen.push('moved', IDS);
        await post('/api/v1/transaction', { positions: [{ queue: 'moved', consumerGroup: 'reader', offset: 1, metadata: 'file 7' }] });
        return async () => {
            assert.equal((await get('/api/v1/consumer-groups/reader')).moved.partitions[0].metadata, 'file 7');
            await take('moved', ['t1', 't2'], { consumerGroup: 'reader' });
        };
    },

    async 'a retry pause and the retries used'() {
        const configured = await queen.configure('paused', { enforce: ['retryDelay'], retryDelay: 3600000, retryLimit: 1, retryScope: 'message', maxDeliveries: 9 });
        await queen.push('paused', ['t0']);
        const batch = await take('paused', ['t0']);
        await batch.ack([['t0', 'failed']]);
        return async () => {
            await queen.nothing('paused');
            await queen.instance.psql(`update queen.log_consumers set released_at = now() where partition_id = '${batch.partitionId}'`);
            assertKept(await queen.configure('paused'), configured);
            const again = await take('paused', ['t0']);
            assert.equal(again.messages[0].deliveryAttempt, 2);
            assertKept(await again.ack([['t0', 'failed']]), [{ dlq: true }]);
        };
    },
};

const THIRD_RELEASE_DATA = {
    async 'the pause of a queue and of a group'() {
        const group = { consumerGroup: 'g', subscriptionMode: 'all' };
        for (const queue of ['halted', 'halted-group']) await queen.push(queue, IDS);
        await queen.configure('halted', { paused: true });
        await post('/api/v1/consumer-groups/g/queues/halted-group/pause', {});
        return async () => {
            for (const queue of ['halted', 'halted-group']) await queen.nothing(queue, group);
            await queen.configure('halted', { paused: false });
            await post('/api/v1/consumer-groups/g/queues/halted-group/resume', {});
            for (const queue of ['halted', 'halted-group']) await take(queue, IDS, group);
        };
    },

    async 'what maxConcurrency and rateLimit have counted, and the work list'() {
        await queen.configure('capped', { maxConcurrency: 1, leaseTime: 3600 });
        await queen.configure('throttled', { rateLimit: { messages: 1, perSeconds: 86400 } });
        for (const queue of ['capped', 'throttled']) await queen.push(queue, ['a'], 'a');
        const batch = await take('capped', ['a']);
        await (await take('throttled', ['a'])).complete();
        for (const queue of ['capped', 'throttled']) await queen.push(queue, ['b'], 'b');
        return async () => {
            for (const queue of ['capped', 'throttled']) await queen.nothing(queue);
            await batch.complete();
            await take('capped', ['b']);
        };
    },

    async 'partitions, cursors and keys in a later generation'() {
        const ids = Array.from({ length: 100 }, (_, i) => `m${i}`);
        for (const id of ids) await queen.push('busy', [id]);
        for (const id of ids.slice(0, -1)) await (await take('busy', [id])).complete();
        for (const value of ids) await post('/api/v1/kv', [{ op: 'put', ns: 'n', key: 'busy', value, forever: true }]);
        return async () => {
            await queen.push('busy', ['new']);
            assertKept((await take('busy', ['m99', 'new'])).messages, [{ offset: 99 }, { offset: 100 }]);
            assert.equal((await get('/api/v1/kv/n/busy')).value, 'm99');
        };
    },

    async 'protection, and a removed label'() {
        const configured = await queen.configure('guarded.mail', { protected: true, leaseTime: 7, namespace: '' });
        return async () => assertKept((await queen.configure('guarded.mail', { leaseTime: 8 })).options, configured.options);
    },

    async 'a step that a later one has overtaken'() {
        await queen.push('steps', IDS);
        const { partitionId, leaseId } = await take('steps', IDS, { leaseSeconds: 3600 });
        const step = async (transactionId) => (await queen.post('/api/v1/transaction', {
            operations: [{ type: 'ack', transactionId, partitionId, leaseId }, { type: 'push', queue: 'steps-next', payload: 1 }],
        })).json.success;
        assert.ok(await step('t2'));
        return async () => assert.deepEqual([await step('t0'), await step('t0')], [true, false]);
    },

    async 'the last renewal of a lock'() {
        const renew = { op: 'renew', name: 'renewed', owner: 'a', ttlSeconds: 3600 };
        const { token } = await lock({ ...renew, op: 'acquire' });
        const first = await lock({ ...renew, token });
        return async () => assert.ok((await lock({ ...renew, token })).token > first.token);
    },

    async 'the origin of a replayed copy'() {
        await queen.push('replayed', ['t0']);
        await (await take('replayed', ['t0'], { consumerGroup: 'g' })).ack([['t0', 'dlq']]);
        await (await take('replayed', ['t0'], { consumerGroup: 'h' })).ack([['t0', 'dlq']]);
        const letters = await deadLetters('replayed');
        await post(`/api/v1/dlq/${letters[0].id}/replay`, {});
        return async () => {
            await post(`/api/v1/dlq/${letters[1].id}/replay`, {});
            assertKept((await get('/api/v1/pop/queue/replayed')).messages, [{ transactionId: 't0' }, { replayOf: { transactionId: 't0' } }]);
        };
    },

    async 'the last error, and what a seek has skipped'() {
        await queen.push('sought', ['t0']);
        await take('sought', ['t0'], { consumerGroup: 'g' });
        await post('/api/v1/consumer-groups/g/queues/sought/seek', { toEnd: true });
        await queen.push('sought', ['t1']);
        await (await take('sought', ['t1'], { consumerGroup: 'g' })).ack([['t1', 'failed', 'the reason']]);
        return async () => {
            assertKept(await search({ queue: 'sought', transactionId: 't0' }), [{ groups: [{ name: 'g', state: 'skipped' }] }]);
            assertKept((await get('/api/v1/resources/queues/sought/why')).partitions, [{ lastError: { error: 'the reason', offset: 1 } }]);
        };
    },

    async 'the history of a backlog'() {
        await queen.push('charted', IDS);
        await until(async () => (await post('/api/v1/stats/refresh', {})).queuesUpdated > 0, 'a measurement');
        await queen.instance.psql(`update queen.backlog_minutes set minute = minute - interval '30 minutes';
                                   update queen.backlog_changes set minute = minute - interval '30 minutes'`);
        return async () => {
            const { minutes } = await get('/api/v1/resources/activity?minutes=60&queue=charted');
            assert.equal(minutes.slice(0, 40).findLast(({ pending }) => pending !== null).pending, IDS.length);
        };
    },

    // The timers above have switched firing off until their check.
    async 'a schedule and its due tick'() {
        await schedules.put(queen, 'ticking', 'k');
        await schedules.makeDue(queen.instance, 'ticking', 1);
        return async () => {
            await schedules.fired(queen, 'ticking', 'k', 1);
            await schedules.makeDue(queen.instance, 'ticking', 2);
            await schedules.fired(queen, 'ticking', 'k', 2);
            await take('ticking', [1, 2].map((second) => `k@${schedules.past(second)}`));
        };
    },
};

// upgrade_retries.test.mjs has the stored retries.
const FOURTH_RELEASE_DATA = {
    async 'a delayed push, which a repeat finds'() {
        const item = { queue: 'delayed', transactionId: 't0', payload: 1 };
        await queen.configure('delayed');
        await post('/api/v1/push', { items: [{ ...item, delaySeconds: 3600 }] });
        return async () => {
            assertKept(await post('/api/v1/push', { items: [item] }), [{ status: 'duplicate' }]);
            await queen.nothing('delayed');
        };
    },

    async 'a job queue, whose partitions drain after spread=null'() {
        const { options } = await queen.configure('jobs', { profile: 'jobs' });
        await queen.push('jobs', IDS);
        return async () => {
            assert.deepEqual((await queen.configure('jobs', { profile: 'jobs' })).options, { ...(options.leaseScope && { jobHistory: false }), ...options });
            assertKept(await post('/api/v1/push', { items: items('jobs') }), IDS.map(() => ({ status: 'duplicate' })));
            assertKept((await queen.configure('jobs', { spread: null })).options, { ...options, spread: 0, leaseScope: 'message' });
            await queen.push('jobs', ['new']);
            assert.deepEqual((await workOff(queen, 'jobs', 4)).flat().sort(), ['new', ...IDS]);
            await queen.nothing('jobs');
        };
    },
};

const FIFTH_RELEASE_DATA = {
    async 'jobs in every state'() {
        const states = ['completed', 'retrying', 'dead', 'running', 'cancelled', 'ready', 'scheduled'];
        const next = async (id) => (await take('rows', [id])).messages[0];
        await queen.configure('rows', { profile: 'jobs', leaseTime: HOUR, retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR });
        await post('/api/v1/push', { items: states.map((id) => ({ queue: 'rows', transactionId: id, payload: id, ...id === 'scheduled' && { delaySeconds: HOUR } })) });
        for (const [id, status] of [['completed', 'completed'], ['retrying', 'failed'], ['dead', 'dlq']]) await queen.ack(ackOf(await next(id), status));
        const running = await next('running'), jobs = jobRoutes(queen, 'rows');
        succeeded(await jobs.cancel('cancelled'));
        return async () => {
            for (const id of states) assert.equal(succeeded(await jobs.get(id)).state, id);
            assertKept((await queen.ack(ackOf(running, 'completed'))).json, [{ success: true }]);
            succeeded(await jobs.run('retrying'));
            assert.deepEqual((await workOff(queen, 'rows', 2)).flat().sort(), ['ready', 'retrying']);
            await queen.nothing('rows');
        };
    },
};

const SKIPPING_SCHEDULE = 'a schedule that skips its ticks until its last job has ended';

const SIXTH_RELEASE_DATA = {
    async 'the history, result and progress of jobs'() {
        const queue = 'reported', jobs = jobRoutes(queen, queue);
        const next = async (id) => (await take(queue, [id])).messages[0];
        const show = async (id) => succeeded(await jobs.get(id));
        const outcomes = ({ history }) => history.map(({ outcome }) => outcome);
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR, retryDelay: 0, encryptionEnabled: true });
        await queen.push(queue, ['done']);
        await queen.ack(ackOf(await next('done'), 'failed', { error: 'declined' }));
        await queen.ack(ackOf(await next('done'), 'completed', { result: PAYLOADS }));
        await queen.push(queue, ['cancelled', 'running']);
        await next('cancelled');
        succeeded(await jobs.cancel('cancelled', { running: true }));
        const running = await next('running');
        await post(`/api/v1/jobs/${queue}/running/progress`, { leaseId: running.leaseId, progress: { percent: 40 } });
        const [done, cancelled] = [await show('done'), await show('cancelled')];
        assert.deepEqual([outcomes(done), done.history[0].error, done.result, outcomes(cancelled)], [['failed', 'completed'], 'declined', PAYLOADS, ['cancelled']]);
        return async () => {
            assertKept([await show('done'), await show('cancelled'), await show('running')], [done, cancelled, { state: 'running', progress: { percent: 40 } }]);
            await queen.ack(ackOf(running, 'completed', { result: 7 }));
            const ended = await show('running');
            assert.deepEqual([outcomes(ended), ended.result], [['completed'], 7]);
            await queen.nothing(queue);
        };
    },

    async 'the unique keys of a ready and a delayed job'() {
        const queue = 'keyed';
        const push = (suffix) => post('/api/v1/push', { items: [['ready', 0], ['delayed', HOUR]]
            .map(([uniqueKey, delaySeconds]) => ({ queue, uniqueKey, delaySeconds, transactionId: uniqueKey + suffix, payload: 1 })) });
        await queen.configure(queue, { profile: 'jobs' });
        await push('');
        return async () => {
            assertKept(await push('-2'), ['ready', 'delayed'].map((id) => ({ status: 'duplicate', transaction_id: id })));
            await take(queue, ['ready']);
            assertKept(await push('-3'), [{ status: 'queued' }, { status: 'duplicate' }]);
        };
    },

    async [SKIPPING_SCHEDULE]() {
        const queue = 'nightly';
        const skips = async (count) => {
            await schedules.makeDue(queen.instance, queue, count);
            return schedules.untilSchedule(queen, queue, 'k', ({ skipped }) => skipped === count);
        };
        await queen.configure(queue, { profile: 'jobs' });
        await schedules.put(queen, queue, 'k', { everySeconds: schedules.NEVER, payload: 1, overlap: 'skip' });
        await schedules.makeDue(queen.instance, queue, 0);
        await schedules.fired(queen, queue, 'k', 0);
        const skipping = await skips(1);
        return async () => {
            assertKept(await schedules.show(queen, queue, 'k'), skipping);
            assert.equal((await skips(2)).lastFiredAt, schedules.past(0));
            await (await take(queue, [`k@${schedules.past(0)}`])).complete();
            await schedules.makeDue(queen.instance, queue, 3);
            await schedules.fired(queen, queue, 'k', 3);
        };
    },
};

const SEVENTH_RELEASE_DATA = {
    async 'an SQS queue with its attributes, tags, deduplication ids and receipt handles'() {
        const sqs = new Sqs(queen), tags = { team: 'a' };
        const Attributes = { ContentBasedDeduplication: 'true', FifoQueue: 'true', VisibilityTimeout: '3600' };
        const { QueueUrl } = await sqs.ok('CreateQueue', { QueueName: 'stored.fifo', Attributes, tags });
        const MessageAttributes = { kind: { DataType: 'String', StringValue: 'é' } };
        const send = async (MessageBody) => (await sqs.ok('SendMessage', { QueueUrl, MessageBody, MessageAttributes, MessageGroupId: 'g' })).MessageId;
        const receive = async () => (await sqs.ok('ReceiveMessage', { QueueUrl, MessageAttributeNames: ['All'], WaitTimeSeconds: 20 })).Messages;
        const ids = [await send('first'), await send('second')];
        const [{ ReceiptHandle }] = await receive();
        await ageFifoKeys(queen.instance, ids, '-1 hour'); // however long the upgrade takes
        return async () => {
            assertKept(await sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] }), { Attributes });
            assert.deepEqual([await sqs.ok('ListQueueTags', { QueueUrl }), await send('first')], [{ Tags: tags }, ids[0]]);
            await sqs.ok('DeleteMessage', { QueueUrl, ReceiptHandle });
            assertKept(await receive(), [{ MessageId: ids[1], Body: 'second', MessageAttributes }]);
        };
    },

    async 'postponeByPush'() {
        await queen.configure('unpostponed', { postponeByPush: false });
        return async () => assert.equal((await queen.configure('unpostponed')).options.postponeByPush, false);
    },

    async 'a dead letter whose job a seek has made pending again'() {
        const queue = 'rewound', group = { consumerGroup: 'g', subscriptionMode: 'all' };
        await queen.configure(queue, { profile: 'jobs' });
        await queen.push(queue, ['t0']);
        await (await take(queue, ['t0'], group)).ack([['t0', 'dlq']]);
        await post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: new Date(0) });
        return async () => {
            assert.equal((await deadLetters(queue)).length, 1);
            await (await take(queue, ['t0'], group)).complete();
            assert.deepEqual(await deadLetters(queue), []);
        };
    },
};

const FLOWS = 'the held, open, failed and cooling jobs of flows';
const UNIQUE_RECEIPT = 'the receipt of a job from queen.push_unique';

const EIGHTH_RELEASE_DATA = {
    async [FLOWS]() {
        const queue = 'flowing', jobs = jobRoutes(queen, queue);
        const add = (ids, flow) => post('/api/v1/push', { items: ids.map((id) => ({ queue, transactionId: id, payload: id, flow })) });
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR, encryptionEnabled: true });
        await add(['cooling', 'cooled'], { key: 'rate', concurrency: 1, cooldownSeconds: HOUR });
        await (await take(queue, ['cooling'])).complete();
        await add(['dead', 'open', 'held'], { key: 'batch', concurrency: 1 });
        await add(['last'], { key: 'batch', after: 'completed' });
        await (await take(queue, ['dead'])).ack([['dead', 'dlq']]);
        const open = await take(queue, ['open']);
        return async () => {
            assertKept(await get('/api/v1/flows/batch'), { held: 2, open: 1, failed: 1 });
            await open.complete();
            await (await take(queue, ['held'])).complete();
            assertKept(succeeded(await jobs.get('last')), { state: 'held', flow: { key: 'batch', after: 'completed', waitsFor: 'failure' } });
            succeeded(await jobs.run('dead'));
            await (await take(queue, ['dead'])).complete();
            assertKept((await take(queue, ['last'])).messages, [{ data: 'last' }]);
            assertKept(await get('/api/v1/flows/rate'), { held: 1, open: 0 });
        };
    },

    async [UNIQUE_RECEIPT]() {
        const queue = 'receipted';
        await queen.configure(queue, { profile: 'jobs' });
        await queen.instance.psql(`select queen.push_unique('${queue}', 'key', '1', 't0')`);
        await (await take(queue, ['t0'])).complete();
        return async () => assertKept(await post('/api/v1/push', { items: [{ queue, transactionId: 't0', payload: 1, delaySeconds: HOUR }] }), [{ status: 'duplicate' }]);
    },

    async 'a queue that nobody has configured, which SQS may convert'() {
        await queen.push('unconfigured', ['t0']);
        return async () => {
            await new Sqs(queen).ok('CreateQueue', { QueueName: 'unconfigured' });
            assert.equal((await get('/api/v1/resources/queues/unconfigured')).options.leaseScope, 'message');
        };
    },

    async 'shelved cursors'() {
        const queue = 'shelved', partitions = jobIds(40);
        await post('/api/v1/push', { items: partitions.flatMap((partition) => items(queue, partition).slice(0, 2)) });
        const leases = [];
        for (const partition of partitions) leases.push(succeeded(await queen.popPartition(queue, partition, { batch: 1, leaseSeconds: HOUR })));
        const batch = new Batch(queen, leases[0]); // The youngest leases can miss the shelving, and are then too few for another.
        await until(async () => {
            await queen.nothing(queue);
            return await queen.instance.psql(`select shelved from queen.log_consumers where partition_id = '${batch.partitionId}'`) === 't';
        }, 'a pop shelves the cursor');
        return async () => {
            await queen.nothing(queue);
            await batch.complete();
            await take(queue, ['t1']);
        };
    },

    async 'what an age limit has deleted unread'() {
        const queue = 'unread';
        await queen.configure(queue, { retentionEnabled: true, retentionSeconds: HOUR });
        await queen.push(queue, IDS);
        await ageMessages(queen.instance, queue, '2 days');
        await until(async () => await runSegmentExpiry(queen.instance, queue) === 0, 'the messages are deleted');
        return async () => assert.ok((await get(`/api/v1/resources/queues/${queue}/why`)).findings.some(({ state }) => state === 'no_consumer'));
    },
};

// What each release was the first to store. A last entry without a release is that of the current version.
export const DATA_BY_RELEASE = [DATA, SECOND_RELEASE_DATA, THIRD_RELEASE_DATA, FOURTH_RELEASE_DATA, FIFTH_RELEASE_DATA, SIXTH_RELEASE_DATA, SEVENTH_RELEASE_DATA,
    EIGHTH_RELEASE_DATA];

// The timers above switch firing off, and these need it.
export const WRITTEN_FIRST = [SKIPPING_SCHEDULE, FLOWS, UNIQUE_RECEIPT];

// Written during push maintenance, which keeps it out of the log.
export const UNDRAINED = {
    async 'an undrained spool'() {
        const pushed = await post('/api/v1/push', { items: items('spooled') });
        return async () => assertPushed(await take('spooled', IDS), pushed);
    },
};

export const SECOND_RELEASE_UNDRAINED = {
    async 'spooled messages of a tenant, encrypted and with headers'() {
        await post('/api/v1/configure', { queue: 'spooled', options: { encryptionEnabled: true } }, TENANT);
        const pushed = await post('/api/v1/push', { items: items('spooled', 'p', ATTRIBUTES) }, TENANT);
        return async () => {
            const batch = await get('/api/v1/pop/queue/spooled?wait=true', TENANT);
            assertPushed(batch, pushed);
            assertKept(batch.messages, IDS.map(() => ATTRIBUTES));
        };
    },

    async 'an undrained outbox'() {
        const id = await queen.instance.psql(`select queen.push('outbox', 'p', '{"n":1}', 't0')`);
        return async () => assertKept((await take('outbox', ['t0'])).messages, [{ id, data: { n: 1 } }]);
    },
};
