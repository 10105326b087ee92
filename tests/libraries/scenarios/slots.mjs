// Which jobs a worker takes, and how many.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { unique } from '../../lib/queen.mjs';
import { jobsOf, startedIds, stop } from '../form.mjs';

export function slotScenarios(form) {
    const { context } = form, { add, get, ended, outcomes, counts } = jobsOf(context);

    it('serves queues in their order, with one request for each job at most', async (t) => {
        const queues = [await form.queue(), await form.queue()], routes = [];
        const late = await add(queues[1], [1, 2, 3]), early = await add(queues[0], [1, 2, 3]);
        const QUEEN_URL = await startRelay(t, context.instance.url, (request) => void routes.push(routeOf(request)));
        const worker = form.worker(t, queues, { concurrency: 1 }, { QUEEN_URL });
        await worker.says(late[2]);
        await stop(worker);
        assert.deepEqual(startedIds(worker), [...early, ...late]);
        assert.deepEqual(routes.filter((route) => ['pop', 'ack', 'jobs'].includes(route)).slice(0, 7), ['pop', ...Array(6).fill('ack')]);
    });

    it('fills its slots and no more, while slow jobs hold some', async (t) => {
        const queue = await form.queue(), ids = await add(queue, ['hold', 'hold', ...Array(30).fill(1), 'hold', 'hold', 'hold']);
        const worker = form.worker(t, [queue], { concurrency: 4 });
        await worker.until(() => worker.starts().length >= 34);
        const { counts } = (await context.queen.get(`/api/v1/jobs/${queue}?limit=0`)).json;
        assert.deepEqual([counts.completed, counts.running, counts.ready], [30, 4, 1]);
        form.release(ids[0]);
        await worker.says(ids[34]);
    });

    it('runs a named partition in order, and creates a missing queue', async (t) => {
        const queues = [await form.queue({ retryLimit: 1 }), await form.queue({ retryLimit: 1, retryMode: 'inOrder' })], missing = unique();
        const worker = form.worker(t, [...queues, missing]);
        for (const queue of queues) {
            const ids = await add(queue, ['hold', 'fail', 'progress', 'permanent', 2], { partition: 'p' });
            const order = () => startedIds(worker).filter((id) => ids.includes(id)).map((id) => ids.indexOf(id));
            await worker.says(ids[0]);
            assert.equal((await ended(missing, ...await add(missing, [1]))).state, 'completed');
            assert.deepEqual(order(), [0]);
            form.release(ids[0]);
            for (const [i, id] of ids.entries()) assert.equal((await ended(queue, id)).state, i % 2 ? 'dead' : 'completed');
            await worker.until(() => order().length >= 6);
            assert.deepEqual([[...new Set(order())], order().length], [[0, 1, 2, 3, 4], 6]);
        }
    });

    it('polls only for its free slots', async (t) => {
        const queues = [await form.queue(), await form.queue()];
        await add(queues[0], ['hold', 'hold']);
        const worker = form.worker(t, queues, { concurrency: 3 });
        await worker.until(() => worker.starts().length === 2);
        const [first, ...others] = await add(queues[1], ['hold', 'hold', 'hold']);
        await worker.says(first);
        for (const id of others) {
            const { state, history } = await get(queues[1], id);
            assert.deepEqual([state, history ?? []], ['ready', []]);
        }
    });

    it('acks the jobs of two groups that end together', async (t) => {
        const queues = [await form.queue(), await form.queue()], ids = [];
        for (const queue of queues) {
            await context.queen.pop(queue, { consumerGroup: `of-${queue}`, subscriptionMode: 'all' });
            ids.push(await add(queue, ['hold', 'hold']));
        }
        const worker = form.worker(t, queues, { concurrency: 4, graceSeconds: 0 });
        await worker.until(() => worker.starts().length === 4);
        await stop(worker);
        for (const [i, queue] of queues.entries()) for (const id of ids[i]) assert.deepEqual(await outcomes(queue, id), ['postponed']);
    });

    it('keeps the slots of timed-out handlers with holdSlots, and is not healthy while all hang', async (t) => {
        const queue = await form.queue({ retryLimit: 0 }), hung = await add(queue, ['deaf', 'deaf']), later = await add(queue, [1, 2]);
        const worker = form.worker(t, [queue], { concurrency: 2, timeoutSeconds: 0.5, holdSlots: true }, { HEALTH: '1' });
        for (const id of hung) assert.match((await ended(queue, id)).lastError, /ran longer than/);
        await worker.becomesHealthy(false);
        assert.equal((await counts(queue)).ready, 2);
        form.release(hung[0]);
        for (const id of later) await worker.says(`start ${id} 1`);
        await worker.becomesHealthy(true);
    });
}
