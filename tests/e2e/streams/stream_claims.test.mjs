// Leases on quiet partitions of a stream, and the listing of partitions with state.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { ageStreamState } from '../../lib/internals/streams.mjs';
import { assertError, ERROR_LEASE, unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';

describe('stream claims', () => {
    const c = useQueen();
    const post = (route, body) => caller(c.queen).ok('POST', `/streams/v1/${route}`, body);
    const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };

    /* A query that has read each of these partitions to its end and has state there. */
    async function quiet(partitions) {
        const queue = unique();
        const { query_id } = await post('queries', { name: queue, source_queue: queue, config_hash: 'h' });
        const cycle = (partition_id, leaseId, count, type) => post('cycle', {
            query_id, partition_id, consumer_group: 'g', state_ops: [{ type, key: 'window', value: 1 }],
            ack: { transactionId: '', leaseId, status: 'completed', count },
        });
        const ids = [];
        for (const partition of partitions) {
            await c.queen.push(queue, ['first'], partition);
            const batch = await c.queen.take(queue, ['first'], GROUP);
            await cycle(batch.partitionId, batch.leaseId, 1, 'upsert');
            ids.push(batch.partitionId);
        }
        return {
            queue, ids,
            claim: (partition_ids = ids) => post('claim', { query_id, consumer_group: 'g', partition_ids, lease_seconds: 600 }),
            close: (id, lease) => cycle(id, lease, 0, 'delete'),
            list: (more) => post('state/partitions', { query_id, ...more }),
        };
    }

    it('gives the status of each partition', async () => {
        const s = await quiet('abc');
        await s.claim([s.ids[1]]);
        await c.queen.push(s.queue, ['unread'], 'c');
        const { partitions } = await s.claim([...s.ids, ZERO_UUID]);
        assert.deepEqual(partitions.map((p) => [p.partition, p.status]), [['a', 'claimed'], ['b', 'busy'], ['c', 'backlog'], ['', 'missing']]);
    });

    it('lets one runner close a window, and keeps a message that arrives meanwhile', async () => {
        const s = await quiet('a');
        const claims = await Promise.all([s.claim(), s.claim(), s.claim()]);
        const [loser, , winner] = claims.sort((a, b) => a.partitions[0].status.localeCompare(b.partitions[0].status));
        assert.deepEqual(claims.map((r) => r.partitions[0].status), ['busy', 'busy', 'claimed']);
        await c.queen.push(s.queue, ['late'], 'a');
        await c.queen.nothing(s.queue, GROUP);
        assert.equal((await s.close(s.ids[0], loser.lease_id)).error, ERROR_LEASE);
        assert.equal((await s.close(s.ids[0], winner.lease_id)).success, true);
        await c.queen.take(s.queue, ['late'], GROUP);
        assert.deepEqual((await s.list()).partitions, []);
    });

    it('takes over an expired lease', async () => {
        const s = await quiet('a');
        const first = await s.claim();
        await expireLeases(c.instance, s.queue);
        const second = await s.claim();
        assert.equal(second.partitions[0].status, 'claimed');
        assert.equal((await s.close(s.ids[0], first.lease_id)).error, ERROR_LEASE);
        assert.equal((await s.close(s.ids[0], second.lease_id)).success, true);
    });

    it('does not charge an expired claim to the next message', async () => {
        const s = await quiet('a');
        await c.queen.configure(s.queue, { maxDeliveries: 1 });
        const { lease_id } = await s.claim();
        await expireLeases(c.instance, { leaseId: lease_id });
        assert.equal((await s.close(s.ids[0], lease_id)).error, ERROR_LEASE);
        await c.queen.push(s.queue, ['x', 'y'], 'a');
        await c.queen.take(s.queue, ['x', 'y'], { ...GROUP, batch: 2 });
    });

    it('lists partitions with state by page and by age', async () => {
        const s = await quiet('abc');
        const first = await s.list({ limit: 2 });
        const second = await s.list({ limit: 2, after: first.next });
        assert.deepEqual([...first.partitions, ...second.partitions].map((p) => p.partition_id), [...s.ids].sort());
        assert.equal(second.next, null);
        await ageStreamState(c.instance, s.ids[1], 60);
        assert.deepEqual((await s.list({ untouched_for_ms: 2 ** 32 })).partitions, [{ partition_id: s.ids[1], partition: 'b' }]);
    });

    it('refuses what it cannot use', async () => {
        assertError(await c.queen.post('/streams/v1/claim', { query_id: ZERO_UUID, partition_ids: ['x'] }), 400, /partition_ids/);
        assertError(await c.queen.post('/streams/v1/state/partitions', {}), 400, /query_id/);
        assert.equal((await post('claim', { query_id: ZERO_UUID, partition_ids: [] })).error, 'query not found');
    });
});
