// The kinds of data that format 1 was the first to store.
import assert from 'node:assert/strict';
import { makeOld } from '../../../lib/old_queue.mjs';
import { Batch } from '../../../lib/queen.mjs';
import * as schedules from '../../../lib/schedules.mjs';
import { assertKept, assertPushed, deadLetters, get, IDS, items, PAYLOADS, post, queen, search, succeeded, take } from './client.mjs';

export const FORMAT_1 = {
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
