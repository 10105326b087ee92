// Fields of 2.x clients on the existing routes: each is served or refused by name.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ERROR_UNRESOLVABLE, assertError, unique, useQueen } from '../../lib/queen.mjs';

describe('fields of newer clients', { concurrency: 4 }, () => {
    const c = useQueen();

    it('messages carry their offset, and commitOnDelivery commits on every pop route', async () => {
        const namespace = unique();
        const queue = `${namespace}.task`;
        await c.queen.push(queue, ['a', 'b', 'c']);
        await c.queen.push(queue, ['d', 'e']);
        const commit = { batch: 2, commitOnDelivery: true, autoAck: false };
        const answers = [await c.queen.pop(queue, commit), await c.queen.popPartition(queue, 'Default', commit),
            await c.queen.popDiscover({ namespace, ...commit })];
        assert.deepEqual(answers.map((a) => [a.json.leaseId, ...a.json.messages.map((m) => m.offset)]), [['', 0, 1], ['', 2, 3], ['', 4]]);
        assertError(await c.queen.pop(queue, { ...commit, consumerGroup: 'g', conflation: true }), 400, /conflation/);
    });

    it('both ack routes answer with counts', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        const { partitionId, leaseId } = await c.queen.take(queue, ['a', 'b']);
        const item = (transactionId) => ({ transactionId, partitionId, leaseId });
        const single = await c.queen.ack({ ...item('a'), answer: 'counts' });
        assert.deepEqual([single.json, single.headers['queen-warning']], [{ count: 1, success: 1, failed: 0, error: null }, undefined]);
        const batch = await c.queen.post('/api/v1/ack/batch', { acknowledgments: [item('b'), item('x')], answer: 'counts' });
        assert.deepEqual(batch.json, { count: 2, success: 1, failed: 1, error: ERROR_UNRESOLVABLE });
        assert.match((await c.queen.ack({ ...item('b'), answer: 'sums' })).json.error, /answer/);
    });

    it('includePartitions=false gives the totals and the number of partitions', async () => {
        const queue = unique();
        for (const partition of ['a', 'b']) await c.queen.push(queue, ['m'], partition);
        const status = async (value) => (await c.queen.get(`/api/v1/status/queues/${queue}?includePartitions=${value}`)).json;
        const full = await status(true);
        assert.equal(full.partitions.length, 2);
        assert.deepEqual(await status(false), { ...full, partitions: [], partitionCount: 2 });
        assert.match((await status('perhaps')).error, /includePartitions/);
    });

    it('the listing of stream queries and system/link are not served', async () => {
        assert.equal((await c.queen.get('/streams/v1/queries')).status, 405);
        assert.equal((await c.queen.get('/api/v1/system/link')).json.code, 'no_such_route');
    });
});
