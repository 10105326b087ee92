// The dedup index: every repeat is found, with the id of its original, whoever stored that and whatever the
// host remembers; and the log is not searched for what the host can know.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen, unique, until, useQueen } from '../../lib/queen.mjs';

/* What has been stored, by partition and id: a push of anything must be answered as this says. */
class Model {
    constructor(queue) {
        this.queue = queue;
        this.ids = new Map();
    }

    async push(queen, partition, transactionIds) {
        const items = transactionIds.map((t) => ({ queue: this.queue, partition, transactionId: t, payload: t }));
        const answer = await queen.pushItems(items);
        assert.equal(answer.status, 201, answer.text);
        for (const r of answer.json) {
            const key = `${partition}/${r.transaction_id}`;
            const original = this.ids.get(key);
            assert.deepEqual([r.status, r.message_id], [original ? 'duplicate' : 'queued', original ?? r.message_id], key);
            this.ids.set(key, r.message_id);
        }
    }
}

const range = (from, count) => Array.from({ length: count }, (_, i) => `t${from + i}`);

/* Starts hosts on the database of `near`. */
async function withHosts(near, count, env, run) {
    const QUEEN_DATABASE_URL = `host=${near.instance.runDir}/postgres user=queen dbname=queen`;
    const hosts = [];
    try {
        while (hosts.length < count) hosts.push(await startInstance({ workers: 2, env: { ...env, QUEEN_DATABASE_URL } }));
        const queens = hosts.map((h) => new Queen(h));
        await run(hosts, queens);
        queens.forEach((q) => q.close());
    } finally {
        for (const host of hosts.reverse()) await host.stop();
    }
}

describe('dedup index', { concurrency: 1 }, () => {
    const c = useQueen({ workers: 2 });
    const withDefaults = (run) => run([c.instance], [c.queen]);

    it('after a restart of the host: repeats are found at once, and what was there is read up', { timeout: 120000 }, () =>
        withDefaults(async ([host], [queen]) => {
            const model = new Model(unique());
            // More than one push is told of, in two partitions.
            for (let i = 0; i < 12000; i += 1000) await model.push(queen, i % 2000 ? 'odd' : 'even', range(i, 1000));
            await host.down();
            await host.up();
            await model.push(queen, 'even', ['t5', 't10999', 't10001', 'new']);
            await model.push(queen, 'odd', ['new']);
            await until(async () => (await queen.servedCounters()).dedup_read_up >= 11900, 'the keeper reads up on both');
            await until(async () => (await queen.servedCounters()).dedup_messages >= 12000, 'the index has them');
            const before = await queen.servedCounters();
            await model.push(queen, 'odd', range(1000, 1000));
            await model.push(queen, 'even', range(0, 1000));
            const after = await queen.servedCounters();
            assert.equal(after.dedup_suspects - before.dedup_suspects, 2000, 'now it knows where the originals are');
        }));

    it('two hosts whose keepers die: every answer is as if one remembered everything', { timeout: 120000 }, () =>
        withHosts(c, 2, { QUEEN_DEDUP_CACHE_MB: '1' }, async (hosts, queens) => {
            const model = new Model(unique());
            let seed = 4711;
            const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
            const partition = async (name) => {
                for (let round = 0; round < 50; round++) {
                    const ids = new Set(Array.from({ length: 1 + random(random(10) ? 10 : 300) }, () => `t${random(5000)}`));
                    await model.push(queens[random(2)], name, [...ids]);
                    const [keeper] = random(30) ? [] : hosts[random(2)].pids().keeper;
                    if (keeper) process.kill(keeper, 'SIGKILL');
                }
            };
            await Promise.all(['a', 'b', 'c', 'd'].map(partition));
        }));

    it('more messages than the memory holds: the forgotten ones are searched for', { timeout: 120000 }, () =>
        withHosts(c, 1, { QUEEN_DEDUP_CACHE_MB: '1' }, async ([host], [queen]) => {
            const model = new Model(unique());
            for (let i = 0; i < 120000; i += 5000) await model.push(queen, 'p', range(i, 5000));
            const state = (await queen.get('/api/v1/system/shared-state')).json.dedup;
            assert.ok(state.forgotten > 0, JSON.stringify(state));
            assert.ok(state.bytes <= 1 << 20, JSON.stringify(state));
            await model.push(queen, 'p', ['t3', 't60000', 't119999', 'new']);
            assert.match(host.log('worker'), /forgotten inside their dedup window/);
        }));

    it('more partitions than the memory holds: a partition that loses its place during a push is searched', { timeout: 120000 }, () =>
        withHosts(c, 1, { QUEEN_DEDUP_CACHE_MB: '1' }, async (hosts, [queen]) => {
            const queue = unique(), partitions = range(0, 1500);
            for (const [transactionId, status] of [['a', 'queued'], ['b', 'queued'], ['a', 'duplicate']]) {
                const { json } = await queen.pushItems(partitions.map((partition) => ({ queue, partition, transactionId, payload: 1 })));
                assert.equal(json.filter((r) => r.status === status).length, partitions.length, `${transactionId}: ${status}`);
            }
        }));

    it('without the cache every push searches, and finds', { timeout: 120000 }, () =>
        withHosts(c, 1, { QUEEN_DEDUP_CACHE: '0' }, async (_, [queen]) => {
            const model = new Model(unique());
            await model.push(queen, 'p', range(0, 500));
            await model.push(queen, 'p', range(400, 200));
            assert.equal((await queen.servedCounters()).dedup_lookups, 0);
        }));

    it('what timers and transactions store is known to pushes, and to transactions what pushes store', { timeout: 120000 }, () =>
        withDefaults(async (_, [queen]) => {
            const before = await queen.servedCounters();
            const queue = unique();
            const model = new Model(queue);
            const transaction = async (transactionId) =>
                (await queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [{ queue, partition: 'p', transactionId, payload: 1 }] }] })).json;
            const timer = (txn) => ({ op: 'schedule', queue, timerKey: txn, partition: 'p', delayMs: 0, payload: 'MQ==', txn });
            await model.push(queen, 'p', ['a', 'b']);
            assert.equal((await transaction('c')).success, true);
            assert.equal((await transaction('a')).reason, 'duplicate');
            const scheduled = await queen.post('/api/v1/timers', { operations: [timer('b'), timer('c'), timer('d')] });
            assert.equal(scheduled.status, 200, scheduled.text);
            await until(async () => (await queen.get(`/api/v1/timers/${queue}`)).json.rows.length === 0, 'they have fired');
            assert.equal((await transaction('d')).reason, 'duplicate');
            const again = await queen.pushItems(['c', 'd', 'e'].map((t) => ({ queue, partition: 'p', transactionId: t, payload: 1 })));
            assert.deepEqual(again.json.map((r) => r.status), ['duplicate', 'duplicate', 'queued']);
            await queen.take(queue, ['a', 'b', 'c', 'b', 'c', 'd', 'e'], { autoAck: true }); // timers look for no duplicates
            assert.ok((await queen.servedCounters()).dedup_suspects - before.dedup_suspects >= 2);
        }));
});
