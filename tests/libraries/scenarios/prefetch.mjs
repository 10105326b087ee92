// Prefetch changes neither the order of jobs nor their attempts.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { sleep } from '../../lib/wait.mjs';
import { jobsOf, startedIds, stop } from '../form.mjs';

/** A slow broker makes jobs quick by comparison, on any machine. */
async function slowBroker(t, { instance }) {
    const QUEEN_URL = await startRelay(t, instance.url, (request, response, forward) => {
        if (routeOf(request) !== 'ack') return false;
        forward(async (reply) => {
            await sleep(20); // the broker's slow disk
            reply.pipe(response.writeHead(reply.statusCode, reply.headers));
        });
        return true;
    });
    return { QUEEN_URL };
}

/** The form runs a task driver. */
export function prefetchScenarios(form) {
    const { add, get, counts } = jobsOf(form.context);
    const SLOW = 100;

    /** Resolves when the one slow job among 300 has started. */
    async function blocked(t, taskOptions, workOptions) {
        const queue = await form.queue();
        const ids = await add(queue, Array.from({ length: 300 }, (_, i) => (i === SLOW ? 'hold' : 0)));
        const worker = form.worker(t, { [queue]: taskOptions }, workOptions, await slowBroker(t, form.context));
        await worker.says(ids[SLOW]);
        return { queue, ids, worker };
    }

    const ONE_SLOT = { worker: [{}, { concurrency: 1 }], task: [{ concurrency: 1 }, {}] };
    for (const [owner, options] of Object.entries(ONE_SLOT)) {
        it(`keeps the push order and the attempts behind a slow job, in a ${owner} with one slot`, async (t) => {
            const { queue, ids, worker } = await blocked(t, ...options);
            await worker.until(async () => (await counts(queue)).running === 1, 'the waiting jobs are given back');
            form.release(ids[SLOW]);
            await worker.until(() => worker.starts().length === ids.length);
            assert.deepEqual(worker.starts(), ids.map((id) => `${id} 1`));
            assert.doesNotMatch(worker.out, /logged/);
        });
    }

    it('counts an attempt for the job that a stop interrupts, but none for a prefetched one', async (t) => {
        const { queue, ids, worker } = await blocked(t, {}, { concurrency: 1, graceSeconds: 0 });
        await stop(worker);
        const jobs = [await get(queue, ids[SLOW]), await get(queue, ids[SLOW + 1])];
        assert.deepEqual(jobs.map(({ attempts, history }) => [attempts, history?.length ?? 0]), [[1, 1], [0, 0]]);
    });
}

/** The form runs a driver of handlers by queue name. */
export function cancelScenarios(form) {
    const { add, ended } = jobsOf(form.context);

    it('starts no cancelled job while it runs fewer than 50 jobs a second', async (t) => {
        const queue = await form.queue();
        const ids = await add(queue, [...Array(45).fill(1), 'hold', 1, 1]);
        const [held, cancelled, last] = ids.slice(-3);
        const worker = form.worker(t, [queue], { concurrency: 1 }, await slowBroker(t, form.context));
        await worker.says(held);
        await form.context.queen.post(`/api/v1/jobs/${queue}/${cancelled}/cancel`, { running: true });
        form.release(held);
        await worker.says(last);
        assert.equal((await ended(queue, cancelled)).state, 'cancelled');
        assert.ok(!startedIds(worker).includes(cancelled));
    });
}
