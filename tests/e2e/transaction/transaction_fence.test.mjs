// A step commits once, and only while its consumer holds the lease.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { expireLeases } from '../../lib/old_queue.mjs';
import { Batch, QUEUE_MODE, unique, useQueen } from '../../lib/queen.mjs';

const ackOf = ({ transactionId, partitionId }) => ({ type: 'ack', transactionId, partitionId });

describe('the lease of a transaction', { concurrency: 4 }, () => {
    const c = useQueen();
    const far = useFarHost(c, { workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const lease = async (ids, parameters, queue = unique()) => {
        await c.queen.push(queue, ids);
        return c.queen.take(queue, ids, parameters);
    };
    /* Sends the parts with a push and an increment; true if it committed, else the reason. */
    const step = async (batch, { operations = [], ...rest }, host = c, options = {}) => {
        const { queue } = batch.json;
        const { json } = await host.queen.post('/api/v1/transaction', {
            operations: [...operations, { type: 'push', queue: `${queue}-out`, payload: 1 }],
            kv: [{ op: 'incr', ns: 'steps', key: queue, delta: 1, forever: true }],
            requiredLeases: [batch.leaseId],
            ...rest,
        }, options);
        return json.success || json.reason;
    };
    const assertSteps = async ({ json: { queue } }, count) => {
        assert.equal((await c.queen.pop(`${queue}-out`, { wait: true })).json.messages.length, count);
        assert.equal((await c.queen.get(`/api/v1/kv/steps/${queue}`)).json.value, count);
    };
    const settle = {
        'an ack': (batch, m) => ({ operations: [ackOf(m)] }),
        'an ack with its own leaseId': (batch, m) => ({ operations: [{ ...ackOf(m), leaseId: m.leaseId }], requiredLeases: [] }),
        'a position': (batch, m) => ({ positions: [{ queue: batch.json.queue, partition: m.partition, consumerGroup: QUEUE_MODE, offset: m.offset + 1 }] }),
    };

    for (const [what, parts] of Object.entries(settle)) {
        const run = (batch, host, m = batch.messages[0]) => step(batch, parts(batch, m), host);

        it(`${what}: a stalled consumer is rolled back`, async () => {
            const stalled = await lease(['a'], { leaseSeconds: 1 });
            await stalled.expired();
            assert.equal(await run(stalled), 'rejected_ack');
            const successor = await c.queen.take(stalled.json.queue, ['a'], {}, { waitMs: 20000 });
            assert.equal(await run(stalled), 'rejected_ack');
            assert.equal(await run(successor, far), true);
            for (const host of [c, far]) assert.equal(await run(stalled, host), 'rejected_ack');
            await assertSteps(stalled, 1);
        });

        for (const ids of [['a'], ['a', 'b'], ['a', 'b', 'a']]) {
            it(`${what}: copies of the first step of ${ids} commit once`, async () => {
                const queue = unique();
                await c.queen.configure(queue, { dedupWindowSeconds: 0 });
                for (const id of ids) await c.queen.push(queue, [id]);
                const batch = await c.queen.take(queue, [...new Set(ids)]);
                const results = await Promise.all([c, far, c, far].map((host) => run(batch, host)));
                assert.deepEqual(results.sort(), ['rejected_ack', 'rejected_ack', 'rejected_ack', true]);
                await assertSteps(batch, 1);
            });
        }

        it(`${what}: a lease that lives on in another partition does not count`, async () => {
            const queue = unique();
            for (const id of ['a', 'b']) await c.queen.push(queue, [id], id);
            const batch = await c.queen.take(queue, ['a', 'b'], { partitions: 2 });
            const [a, b] = batch.messages;
            assert.equal(await run(batch), true);
            assert.equal(await run(batch), 'rejected_ack');
            const again = parts(batch, a);
            assert.equal(await step(batch, { ...again, operations: [...again.operations ?? [], ackOf(b)] }), 'rejected_ack');
            assert.equal(await run(batch, c, b), true);
            await assertSteps(batch, 2);
        });
    }

    it('a whole batch is rolled back when another host has settled a part', async () => {
        const batch = await lease(['a', 'b']);
        await new Batch(far.queen, batch.json).ack([['a']]);
        assert.equal(await step(batch, { operations: batch.messages.map(ackOf) }), 'rejected_ack');
    });

    for (const what of ['an ack', 'an ack with its own leaseId']) {
        it(`${what}: steps in any order commit once each`, async () => {
            const batch = await lease([...'abcdef']);
            const run = (i, host) => step(batch, settle[what](batch, batch.messages[i]), host);
            const twice = async (i) => assert.deepEqual((await Promise.all([run(i, c), run(i, far)])).sort(), ['rejected_ack', true]);
            for (const i of [2, 0, 5]) await twice(i);
            const next = await lease(['g'], {}, batch.json.queue);
            assert.equal(await step(next, { operations: [ackOf(batch.messages[1])] }), 'rejected_ack');
            await next.complete();
            await Promise.all([1, 3, 4].map(twice));
            await assertSteps(batch, 6);
        });
    }

    it('a position commits once under a lease that spans queues', async () => {
        const namespace = unique();
        for (const task of 'xy') await c.queen.push(`${namespace}.${task}`, ['a']);
        const batch = new Batch(c.queen, { ...(await c.queen.popDiscover({ namespace, partitions: 2 })).json, queue: `${namespace}.x` });
        for (const expected of [true, 'rejected_ack']) assert.equal(await step(batch, settle['a position'](batch, batch.messages[0])), expected);
    });

    it('a position commits once under a lease that spans namespaces', async () => {
        const task = unique();
        for (const namespace of 'xy') await c.queen.push(`${namespace}${task}.${task}`, ['a']);
        const { json } = await c.queen.popDiscover({ task, partitions: 2 });
        assert.equal(json.messages.length, 2);
        const batch = new Batch(c.queen, { ...json, queue: `x${task}.${task}` });
        for (const expected of [true, 'rejected_ack']) assert.equal(await step(batch, settle['a position'](batch, batch.messages[0])), expected);
    });

    it('a step without a lease is rolled back if its ack may be a repeat and leaves the batch open', async () => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        await (await lease(['a'], {}, queue)).complete();
        const batch = await lease(['x', 'a'], {}, queue);
        assert.equal(await step(batch, { operations: [ackOf(batch.messages[1])], requiredLeases: [] }), 'rejected_ack');
    });

    it('a plain ack of a whole batch reports the part that another host has settled', async () => {
        const batch = await lease(['a', 'b']);
        await new Batch(far.queen, batch.json).ack([['a']]);
        assert.deepEqual((await batch.complete()).map((r) => r.noop), [true, false]);
    });

    it('lets the holder repeat a transaction that only acks', async () => {
        const { messages: [a, b], leaseId } = await lease(['a', 'b']);
        for (const m of [a, a, b, b]) {
            const answer = await c.queen.post('/api/v1/transaction', { operations: [ackOf(m)], requiredLeases: [leaseId] });
            assert.equal(answer.json.success, true, answer.text);
        }
    });

    it('guards a step without acks, and positions of another group', async () => {
        const batch = await lease(['a']);
        const positions = [{ queue: batch.json.queue, consumerGroup: 'other', offset: 1 }];
        const all = () => Promise.all([c, far].flatMap((host) => [step(batch, {}, host), step(batch, { kv: [] }, host), step(batch, { positions }, host)]));
        assert.deepEqual(await all(), Array(6).fill(true));
        const headers = { 'x-queen-tenant': '11111111-1111-4111-8111-111111111111' };
        assert.equal(await step(batch, {}, far, { headers }), 'rejected_ack');
        await expireLeases(c.instance, batch.json.queue);
        assert.deepEqual(await all(), Array(6).fill('rejected_ack'));
    });

    it('lets a step name a message of an autoAck pop, alone or beside a leased one', async () => {
        const namespace = unique();
        await (await lease(['earlier'], {}, `${namespace}.auto`)).complete();
        const batch = await lease(['a'], {}, `${namespace}.leased`);
        const auto = await lease(['b'], { autoAck: true }, `${namespace}.auto`);
        assert.equal(await step(auto, { operations: auto.messages.map(ackOf) }), true);
        assert.equal(await step(batch, { operations: [...batch.messages, ...auto.messages].map(ackOf) }), true);
    });
});
