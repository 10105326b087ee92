// In a queue with more than 5,000 partitions, the keeper finishes a clear and the removal of a group.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addPartitions } from '../../lib/internals/partitions.mjs';
import { holdCleanup } from '../../lib/internals/removals.mjs';
import { segmentCount } from '../../lib/internals/segments.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const PARTITIONS = 5001;

describe('a large queue', () => {
    const c = useQueen({ workers: 1 }); // its own, because the test replaces a function

    it('is cleared and loses a group at once, and shows its cleanup', async () => {
        const queue = unique();
        const shown = async () => (await c.queen.get(`/api/v1/resources/queues/${queue}?limit=1`)).json;
        const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 10 };
        await addPartitions(c.instance, queue, PARTITIONS);
        await c.queen.push(queue, ['a', 'b'], 'p1');
        const leased = await c.queen.take(queue, ['a', 'b'], G, { waitMs: 30000 });
        const resume = await holdCleanup(c.instance);

        const removed = await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}`);
        assert.deepEqual([removed.json.deletedPartitions, removed.json.metadataDeleted], [PARTITIONS, true]);
        assert.equal((await leased.ack([['a', 'completed']]))[0].success, false, 'its lease has ended');
        await c.queen.take(queue, ['a', 'b'], G, { waitMs: 30000 });

        const cleared = await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?counts=true`);
        assert.deepEqual(cleared.json, { success: true, queue, cleared: 2, skipped: 2, redelivered: 0 });
        const { totals, cleanup } = await shown();
        assert.deepEqual([totals.total, totals.pending], [0, 0]);
        assert.deepEqual(cleanup, { clearing: true, removedGroups: ['g'], partitionsDone: 0, partitions: PARTITIONS });
        await c.queen.push(queue, ['c'], 'p1');
        await (await c.queen.take(queue, ['c'], G, { waitMs: 30000 })).complete();

        await resume();
        await until(async () => (await shown()).cleanup === undefined, 'the cleanup ends', 60000);
        assert.equal(await segmentCount(c.instance), 1);
        await c.queen.push(queue, ['d'], 'p2');
        await c.queen.take(queue, ['d'], G, { waitMs: 30000 });
    });
});
