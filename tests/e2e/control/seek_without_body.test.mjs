// A partition's seek without a body goes to the end, and says so.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

describe("a partition's seek", () => {
    const c = useQueen();

    it('warns that it skips the backlog, unless its body asks for that', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a'], 'p');
        await c.queen.take(queue, ['a'], { consumerGroup: 'g', subscriptionMode: 'all' });
        const target = `/api/v1/consumer-groups/g/queues/${queue}/partitions/p/seek`;
        assert.match((await c.queen.request('POST', target)).headers['queen-warning'], /without a body skips the partition's backlog/);
        const asked = await c.queen.post(target, { toEnd: true });
        assert.deepEqual([asked.status, asked.headers['queen-warning']], [200, undefined]);
    });
});
