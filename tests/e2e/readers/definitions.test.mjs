// A task whose queue an operator has made a reader.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Jobs } from '../../../app/clients/node/index.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { newQueue, pushEvents } from '../../lib/readers.mjs';

describe('the queue of a task', () => {
    const c = useQueen();
    const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;

    /** Starts a worker with this definition, and stops it when an event has run as a job. */
    async function runEvent(task, definition, source, total) {
        const jobs = new Jobs({ url: c.instance.url }), payloads = [];
        const worker = jobs.work([jobs.define(task, definition).handle((payload) => { payloads.push(payload); })]);
        try {
            await until(worker.healthy, 'the worker polls');
            await pushEvents(c.queen, source, [[unique(), { total: 1, id: 'a' }, 'customer'], [unique(), { total, id: 'a' }, 'customer']]);
            await until(() => payloads.length > 0, 'the job runs');
        } finally {
            await worker.stop();
        }
        assert.deepEqual(payloads, [{ total, id: 'a' }]);
    }

    for (const [kind, options] of [['plain jobs', { profile: 'jobs' }], ['ordered jobs', { profile: 'jobs', partitionBy: 'data.id' }], ['no profile yet', {}]]) {
        it(`goes on reading through each start of a worker, with ${kind}`, async () => {
            const orders = await newQueue(c.queen);
            const reading = { from: [orders], where: 'data.total >= 1000', start: 'all', ...options };
            const task = await newQueue(c.queen, reading, 'task');
            for (const [i, definition] of [{ retryLimit: 7 }, { retryLimit: 7 }, { maxDeliveries: 5 }].entries()) {
                await runEvent(task, definition, orders, 1000 + i);
                const now = await stored(task);
                assert.deepEqual(now, { ...now, ...reading, ...definition, leaseScope: 'message' });
            }
        });
    }

    it('takes no from of a definition, also if the queue reads that source', async () => {
        const orders = await newQueue(c.queen), task = await newQueue(c.queen, { profile: 'jobs', from: orders });
        for (const route of ['definitions', 'definitions/create', `workers/${unique()}/definitions`]) {
            for (const queue of [task, unique()]) {
                const answer = await c.queen.post(`/api/v1/${route}`, { queues: { [queue]: { options: { from: orders, where: [['data', 'exists']] } } } });
                assertError(answer, 400, new RegExp(`^queue "${queue}": options: from does not belong in a definition`));
            }
        }
    });
});
