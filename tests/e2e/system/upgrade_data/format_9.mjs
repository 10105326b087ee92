// What 0.9.0 was the first to store.
import assert from 'node:assert/strict';
import { HOUR, jobRoutes } from '../../../lib/jobs.mjs';
import { assertKept, get, post, queen, succeeded, take } from './client.mjs';

export const STRICT_FLOW = 'the held replay and the fixed turns of a strict flow';

export const FORMAT_9 = {
    async 'a definition and a receipt'() {
        const define = (defined) => post('/api/v1/definitions', { queues: { defined } });
        await define({ options: { retryLimit: 7 }, schedules: { rare: { everySeconds: 1000 * HOUR, payload: 1 } } });
        await queen.push('defined', ['a']);
        const batch = await take('defined', ['a']), [{ partitionId, offset, consumerGroup }] = batch.messages;
        const once = () => queen.instance.psql(`select queen.once('${partitionId}', ${offset}, '${consumerGroup}', 'a')`);
        assert.equal(await once(), 't');
        await batch.complete();
        return async () => {
            assert.equal(await once(), 'f');
            assertKept((await define({})).changes, [{ name: 'retryLimit', to: 3 }, { name: 'rare', to: null }]);
        };
    },

    async [STRICT_FLOW]() {
        const queue = 'strict', jobs = jobRoutes(queen, queue), lock = { concurrency: 1 }, step = { after: 'completed' };
        const item = (id, flow, delaySeconds) => ({ queue, transactionId: id, payload: id, flow: { key: queue, strict: true, ...flow }, delaySeconds });
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR });
        await post('/api/v1/push', { items: [item('dead', lock), item('open', lock), item('delayed', step, HOUR), item('last', step)] });
        await (await take(queue, ['dead'])).ack([['dead', 'dlq']]);
        const open = await take(queue, ['open']);
        succeeded(await jobs.run('dead'));
        return async () => {
            assertKept(await get(`/api/v1/flows/${queue}`), { scheduled: 1, held: 2, open: 1, failed: 0 });
            await open.complete();
            await (await take(queue, ['dead'])).complete();
            await post(`/api/v1/jobs/${queue}/delayed/move`, { delaySeconds: 0 });
            for (const id of ['delayed', 'last']) await (await take(queue, [id])).complete();
        };
    },
};
