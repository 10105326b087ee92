// The kinds of data that format 5 was the first to store.
import assert from 'node:assert/strict';
import { ackOf, HOUR, jobRoutes, workOff } from '../../../lib/jobs.mjs';
import { assertKept, post, queen, succeeded, take } from './client.mjs';

export const FORMAT_5 = {
    async 'jobs in every state'() {
        const states = ['completed', 'retrying', 'dead', 'running', 'cancelled', 'ready', 'scheduled'];
        const next = async (id) => (await take('rows', [id])).messages[0];
        await queen.configure('rows', { profile: 'jobs', leaseTime: HOUR, retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR });
        await post('/api/v1/push', { items: states.map((id) => ({ queue: 'rows', transactionId: id, payload: id, ...id === 'scheduled' && { delaySeconds: HOUR } })) });
        for (const [id, status] of [['completed', 'completed'], ['retrying', 'failed'], ['dead', 'dlq']]) await queen.ack(ackOf(await next(id), status));
        const running = await next('running'), jobs = jobRoutes(queen, 'rows');
        succeeded(await jobs.cancel('cancelled'));
        return async () => {
            for (const id of states) assert.equal(succeeded(await jobs.get(id)).state, id);
            assertKept((await queen.ack(ackOf(running, 'completed'))).json, [{ success: true }]);
            succeeded(await jobs.run('retrying'));
            assert.deepEqual((await workOff(queen, 'rows', 2)).flat().sort(), ['ready', 'retrying']);
            await queen.nothing('rows');
        };
    },
};
