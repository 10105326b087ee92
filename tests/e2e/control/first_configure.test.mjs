// What configure does to a queue that a delayed push has created.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('configure', { concurrency: true }, () => {
    const c = useQueen();
    /** @param {string} queue */
    const delay = async (queue) => (await c.queen.post('/api/v1/push', { items: [{ queue, transactionId: 'later', payload: 1, delaySeconds: 3600 }] })).json[0];

    for (const mode of ['merge', 'create']) {
        it(`treats a queue with only a delayed push as new, once: ${mode}`, async () => {
            const queue = unique();
            await delay(queue);
            assert.equal((await c.queen.post('/api/v1/configure', { queue, mode })).json.options?.leaseTime, 300);
            assert.equal((await delay(queue)).status, 'duplicate');
            assert.equal((await c.queen.post('/api/v1/configure', { queue, mode: 'create' })).status, 409);
        });
    }

    it('does not treat it as new if it was configured before, or has a message', async () => {
        const queues = [unique(), unique()];
        await c.queen.configure(queues[0]);
        await Promise.all(queues.map(delay));
        await c.queen.push(queues[1], ['now']);
        for (const queue of queues) assert.equal((await c.queen.post('/api/v1/configure', { queue, mode: 'create' })).status, 409);
    });
});
