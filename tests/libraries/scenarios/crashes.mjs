// A job that kills its process takes no other job with it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hastenJobs, wide } from '../../lib/jobs.mjs';
import { jobsOf, startedIds } from '../form.mjs';

export function crashScenarios(form) {
    const { context } = form, { add, ended, outcomes } = jobsOf(context);

    async function expire(queue, times) {
        for (let i = 0; i < times; i++) {
            await context.queen.pop(queue, { wait: true, ...wide(10) });
            await hastenJobs(context.queen, queue, 'running');
        }
    }

    for (const maxDeliveries of [3, 2]) it(`lets only the job that kills it die, with maxDeliveries ${maxDeliveries}`, async (t) => {
        const queues = [await form.queue({ maxDeliveries }), await form.queue({ maxDeliveries })];
        const [killer, neighbour] = await add(queues[0], ['crash', 1]), [other] = await add(queues[1], [1]);
        for (const queue of queues) await expire(queue, maxDeliveries - 1);
        const first = form.worker(t, queues);
        await first.until(() => first.code === null, 'the crash');
        for (const queue of queues) await hastenJobs(context.queen, queue, 'running');
        form.worker(t, queues);
        const jobs = [await ended(queues[0], killer), await ended(queues[0], neighbour), await ended(queues[1], other)];
        assert.deepEqual(jobs.map(({ state }) => state), ['dead', 'completed', 'completed']);
    });

    it('runs jobs side by side after one crash', async (t) => {
        const queue = await form.queue(), ids = await add(queue, ['hold', 'hold', 'hold']);
        await expire(queue, 1);
        const worker = form.worker(t, [queue]);
        for (const id of ids) await worker.says(`start ${id} 2`);
    });

    it('runs new jobs beside a long suspect, but no expired job of any queue', async (t) => {
        const [a, b] = [await form.queue(), await form.queue()], [suspect] = await add(a, ['hold']), [expired] = await add(b, [1]);
        await expire(a, 2);
        await expire(b, 1);
        const worker = form.worker(t, [a, b]);
        await worker.says(suspect);
        const [fresh] = await add(b, [1]);
        await worker.says(fresh);
        await worker.until(async () => (await outcomes(b, expired)).includes('postponed'));
        assert.deepEqual(startedIds(worker), [suspect, fresh]);
        form.release(suspect);
        assert.equal((await ended(b, expired)).state, 'completed');
    });
}
