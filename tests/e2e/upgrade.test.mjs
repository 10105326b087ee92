// The released version writes data. The current build stops it, starts on its run directory and must find all the data.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Instance } from './lib/instance.mjs';
import { Queen, until } from './lib/queen.mjs';
import { buildRelease } from './lib/release.mjs';

const RELEASE = '14fe627';
// The long one makes its segment compressed.
const PAYLOADS = [{ text: 'żółć \u0000 "😀"' }, null, { long: 'compressible '.repeat(2000) }];
const IDS = ['t0', 't1', 't2'];

let queen;
const items = (queue, partition) => PAYLOADS.map((payload, i) => ({ queue, partition, transactionId: IDS[i], payload }));
const post = async (target, body) => succeeded(await queen.post(target, body));
const get = async (target) => succeeded(await queen.get(target));
const take = (queue, ids, parameters) => queen.take(queue, ids, { batch: ids.length, ...parameters }, { waitMs: 20000 });

function succeeded(answer) {
    assert.ok(answer.status < 300 && answer.json.success !== false, answer.text);
    return answer.json;
}

/* Deep equality, except that objects may have gained members. */
function assertKept(now, then, where = 'answer') {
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

    // Stays last: it leaves push maintenance on.
    async 'an undrained spool'() {
        await post('/api/v1/system/maintenance', { enabled: true });
        const pushed = await post('/api/v1/push', { items: items('spooled') });
        return async () => assertPushed(await take('spooled', IDS), pushed);
    },
};

describe(`an upgrade from ${RELEASE} keeps`, () => {
    const checks = {};

    before(async () => {
        const release = await import(path.join(await buildRelease(RELEASE), 'tests/e2e/lib/instance.mjs'));
        queen = new Queen(await release.startInstance({ env: { QUEEN_BUILD_DIR: '' } }));
        for (const [name, write] of Object.entries(DATA)) checks[name] = await write();

        queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
        assert.match(await queen.instance.up(), /already up/);
        await queen.instance.down();
        await queen.instance.up();
        const spoolHolds = (count) => until(async () => (await get('/api/v1/system/maintenance')).bufferedMessages === count, `${count} spooled messages`);
        await spoolHolds(IDS.length);
        await post('/api/v1/system/maintenance', { enabled: false });
        await spoolHolds(0);
    }, { timeout: 600000 });

    after(async () => {
        queen?.close();
        await queen?.instance.stop();
    });

    for (const name of Object.keys(DATA)) it(name, () => checks[name]());
});
