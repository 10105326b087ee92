// `positions` in a transaction.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ERROR_LEASE, assertError, unique, useQueen } from '../../lib/queen.mjs';

describe('positions', { concurrency: 4 }, () => {
    const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true' } });
    const group = { consumerGroup: 'g' };
    const send = (body, options) => c.queen.post('/api/v1/transaction', body, options);
    const commit = async (body) => {
        const answer = await send(body);
        assert.equal(answer.json.success, true, answer.text);
        return answer.json.results;
    };
    const make = async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c']);
        return queue;
    };
    const move = (queue, offset, rest) => commit({ positions: [{ queue, offset, ...group, ...rest }] });

    it('leaves the conflation policy to the first pop', async () => {
        const [newest, plain] = [await make(), await make()];
        for (const queue of [newest, plain]) await move(queue, 1);
        assert.equal((await c.queen.take(newest, ['c'], { ...group, conflation: true })).json.conflation, true);
        await c.queen.take(plain, ['b', 'c'], group);
        for (const queue of [newest, plain]) await move(queue, 1);
        await c.queen.take(newest, ['c'], group);
        assert.equal((await c.queen.take(plain, ['b', 'c'], { ...group, conflation: true })).json.conflationConflict, true);
    });

    it('moves a group both ways, ends its lease and keeps the metadata', async () => {
        const queue = await make();
        await move(queue, 2, { metadata: 'file "7"' });
        assert.equal((await c.queen.get('/api/v1/consumer-groups/g')).json[queue].partitions[0].metadata, 'file "7"');
        const batch = await c.queen.take(queue, ['c'], group);
        await move(queue, 1);
        assert.equal((await batch.ack([['c']]))[0].error, ERROR_LEASE);
        await (await c.queen.take(queue, ['b', 'c'], group)).complete();
        await Promise.all([c.queen.take(queue, ['a', 'b', 'c'], group, { waitMs: 20000 }), move(queue, null)]);
    });

    it('registers the group, creates the partition and may lie ahead of it', async () => {
        const queue = await make();
        await move(queue, 2, { partition: 'fresh', subscriptionMode: 'new' });
        await c.queen.push(queue, ['x'], 'fresh');
        await c.queen.nothing(queue, group);
        await c.queen.push(queue, ['y', 'z'], 'fresh');
        await c.queen.take(queue, ['z'], group);
    });

    it('follows the acks, and is numbered last', async () => {
        const queue = await make();
        const { partitionId, leaseId } = await c.queen.take(queue, ['a', 'b', 'c'], group);
        const results = await commit({
            operations: [{ type: 'ack', transactionId: 'c', partitionId, leaseId, ...group }],
            kv: [{ op: 'put', ns: 'n', key: queue, value: 1, forever: true }],
            positions: [0, 2].map((offset) => ({ queue, offset, ...group })),
        });
        assert.deepEqual(results[3], { index: 3, opIndex: 1, type: 'position', success: true });
        await c.queen.take(queue, ['c'], group);
    });

    it('commits with the rest or not at all', async () => {
        const queue = await make();
        const good = { queue, offset: 3, ...group };
        for (const [change, reason, transactionId] of [
            [{ queue: unique() }, 'queue_not_found'], [{ metadata: 'x'.repeat(4097) }, 'too_large'], [{}, 'duplicate', 'a'],
            [{ offset: undefined }, 'bad_request'], [{ offset: -1 }, 'bad_request'], [{ consumerGroup: null }, 'bad_request'],
        ]) {
            const answer = await send({ operations: [{ type: 'push', queue, transactionId }], positions: [good, { ...good, ...change }] });
            assert.deepEqual([answer.status, answer.json.reason], [200, reason], answer.text);
        }
        assertError(await send({ positions: good }), 400, /must be an array/);
        assertError(await send({ positions: Array(16385).fill(good) }), 400, /16384/);
        assert.equal((await send({ positions: [good] }, { headers: { 'x-queen-tenant': randomUUID() } })).json.reason, 'queue_not_found');
        await c.queen.take(queue, ['a', 'b', 'c'], group);
    });

    it('concurrent transactions in opposite orders all apply, without a deadlock', async () => {
        const queues = [await make(), await make()];
        const names = Array.from({ length: 20 }, (_, n) => `g${n}`);
        await Promise.all(names.map((consumerGroup, n) => commit({
            operations: [{ type: 'push', queue: queues[n % 2], partition: `p${n % 3}` }],
            positions: [{ queue: queues[1 - (n % 2)], offset: n % 3, ...group }, { queue: queues[0], offset: 2, consumerGroup }],
        })));
        for (const consumerGroup of names) {
            assert.equal((await c.queen.popPartition(queues[0], 'Default', { consumerGroup })).json.messages.length, 1);
        }
        assert.doesNotMatch(c.instance.log('postgres'), /deadlock/);
    });
});
