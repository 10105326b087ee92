// A job that kills its process takes no other job with it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { hastenJobs } from '../../lib/jobs.mjs';
import { until } from '../../lib/wait.mjs';
import { jobsOf, startedIds } from '../form.mjs';

export function crashScenarios(form) {
    const { context } = form, { add, get, ended } = jobsOf(context);

    /* An expiry counts only for a job that has its lease to itself. */
    async function expire(queue, times, jobs = 1) {
        for (let i = 0; i < times; i++) {
            for (let job = 0; job < jobs; job++) await context.queen.pop(queue, { wait: true });
            await hastenJobs(context.queen, queue, 'running');
        }
    }

    /* A relay that lists the requests, and the jobs that were given back unstarted, which leaves no history. */
    async function watch(t) {
        const requests = [];
        const givenBack = [];
        const QUEEN_URL = await startRelay(t, context.instance.url, (request, response, forward) => {
            requests.push(request.url);
            if (routeOf(request) !== 'ack') return false;
            const chunks = [];
            request.on('data', (chunk) => chunks.push(chunk));
            forward((reply) => {
                const acks = JSON.parse(Buffer.concat(chunks)).acknowledgments;
                givenBack.push(...acks.filter((ack) => ack.unstarted).map((ack) => ack.transactionId));
                reply.pipe(response.writeHead(reply.statusCode, reply.headers));
            });
            return true;
        });
        return { QUEEN_URL, requests, givenBack };
    }

    for (const maxDeliveries of [3, 2]) it(`lets only the job that kills it die, with maxDeliveries ${maxDeliveries}`, async (t) => {
        const queues = [await form.queue({ maxDeliveries }), await form.queue({ maxDeliveries })];
        const [neighbour, killer] = await add(queues[0], ['hold', 'crash']), [other] = await add(queues[1], [1]);
        await expire(queues[0], maxDeliveries - 1, 2);
        await expire(queues[1], maxDeliveries - 1);
        const { QUEEN_URL, givenBack } = await watch(t);
        const first = form.worker(t, queues, {}, { QUEEN_URL });
        await first.until(() => first.code === null || givenBack.includes(killer));
        form.release(neighbour);
        await first.until(() => first.code === null, 'the crash');
        let worker = first;
        await until(async () => { // The killer gets further deliveries if the broker sees its neighbour out.
            if (worker.code === null) {
                for (const queue of queues) await hastenJobs(context.queen, queue, 'running');
                worker = form.worker(t, queues);
            }
            return (await get(queues[0], killer)).state === 'dead';
        }, 'the killer is dead', 60000);
        const jobs = [await ended(queues[0], killer), await ended(queues[0], neighbour), await ended(queues[1], other)];
        assert.deepEqual(jobs.map(({ state }) => state), ['dead', 'completed', 'completed']);
    });

    it('keeps the suspects of two workers in one process apart', async (t) => {
        const queues = [await form.queue(), await form.queue()], ids = [];
        for (const queue of queues) {
            ids.push(...await add(queue, ['hold']));
            await expire(queue, 2);
        }
        const { QUEEN_URL, givenBack } = await watch(t);
        const worker = form.worker(t, [queues[0]], {}, { QUEEN_URL, SECOND_QUEUE: queues[1] });
        const later = 1 - ids.indexOf(await worker.until(() => startedIds(worker)[0]));
        await worker.until(() => worker.starts().length > 1 || givenBack.includes(ids[later]));
        assert.equal(worker.starts().length, 1);
        for (const id of ids) form.release(id);
        assert.equal((await ended(queues[later], ids[later])).state, 'completed');
    });

    it('runs jobs side by side after one crash', async (t) => {
        const queue = await form.queue(), ids = await add(queue, ['hold', 'hold', 'hold']);
        await expire(queue, 1, 3);
        const worker = form.worker(t, [queue]);
        for (const id of ids) await worker.says(`start ${id} 2`);
    });

    it('starts a suspect only when no poll is open, and fetches nothing meanwhile', async (t) => {
        const [a, b] = [await form.queue(), await form.queue()], [suspect] = await add(a, [1]), [first, second] = await add(b, ['hold', 'hold']);
        await expire(a, 1);
        await context.queen.pop(a, { wait: true });
        let poll;
        const QUEEN_URL = await startRelay(t, context.instance.url, (request, response) => !poll && request.url.includes('timeout=30000') && (poll = response));
        const worker = form.worker(t, [a, b], {}, { QUEEN_URL });
        await worker.until(() => poll && worker.starts().length === 2);
        await hastenJobs(context.queen, a, 'running');
        form.release(first); // Its ack fetches the suspect.
        await worker.until(async () => (await get(a, suspect)).attempts === 3);
        const [fresh] = await add(b, [1]);
        form.release(second);
        await ended(b, second);
        assert.deepEqual([worker.starts().length, (await get(b, fresh)).state], [2, 'ready']);
        poll.writeHead(204).end();
        await worker.says(fresh);
        assert.deepEqual(startedIds(worker).slice(2), [suspect, fresh]);
    });

    it('runs new jobs beside a long suspect, but no expired job of any queue', async (t) => {
        const [a, b] = [await form.queue(), await form.queue()], [suspect] = await add(a, ['hold']), [expired] = await add(b, [1]);
        await expire(a, 2);
        await expire(b, 1);
        const { QUEEN_URL, requests, givenBack } = await watch(t);
        const worker = form.worker(t, [a, b], {}, { QUEEN_URL });
        await worker.says(suspect);
        requests.length = 0; // The suspect itself may have come through a long poll.
        const [fresh] = await add(b, [1]);
        await worker.says(fresh);
        await worker.until(() => givenBack.filter((id) => id === expired).length >= 2);
        assert.deepEqual(startedIds(worker), [suspect, fresh]);
        assert.ok(!requests.some((url) => url.includes('timeout=30000')), 'a frozen process would get jobs through a long poll');
        form.release(suspect);
        assert.equal((await ended(b, expired)).state, 'completed');
    });
}
