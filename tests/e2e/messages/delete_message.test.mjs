// DELETE of a message deletes only its dead letters, and says so.
import assert from 'node:assert/strict';
import { it, describe } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('deleting a message', () => {
    const c = useQueen();

    it('warns that the message stays in the log', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const batch = await c.queen.take(queue, ['a']);
        await batch.ack([['a', 'dlq']]);
        const answer = await c.queen.request('DELETE', `/api/v1/messages/${batch.partitionId}/a`);
        assert.equal(answer.status, 200);
        assert.match(answer.headers['queen-warning'] ?? '', /only the dead letters were deleted: the message stays in the log/);
        await c.queen.take(queue, ['a'], { consumerGroup: 'late', subscriptionMode: 'all' });
    });
});
