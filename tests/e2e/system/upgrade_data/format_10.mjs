// What 0.10.0 was the first to store.
import { assertKept, get, post } from './client.mjs';

export const FORMAT_10 = {
    async 'a worker that is stuck on one of its queues'() {
        const queues = [{ queue: 'served' }, { queue: 'stuck', stuck: true }];
        await post('/api/v1/workers/stuck', { kind: 'test', host: 'h', queues });
        return async () => {
            const [worker] = (await get('/api/v1/workers?queue=stuck')).workers;
            const stuckQueues = worker.state === 'lost' ? [] : ['stuck']; // after a slow upgrade
            assertKept(worker, { queues: ['served', 'stuck'], stuckQueues });
        };
    },
};
