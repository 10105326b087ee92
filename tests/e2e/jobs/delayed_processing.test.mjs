// A job that delayedProcessing holds is scheduled.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, jobIds, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const HELD = { delayedProcessing: HOUR };
const c = useQueen();

/** @typedef {ReturnType<typeof jobRoutes>} Routes */

/** @param {Routes} jobs */
const counts = async (jobs) => Object.fromEntries(Object.entries((await jobs.list()).json.counts).filter(([, count]) => count !== 0));

/** The ids in a state, read in pages of one. @param {Routes} jobs @param {string} state */
async function listed(jobs, state) {
    const ids = [];
    for (let after; after !== null;) {
        /** @type {{jobs: {transactionId: string, state: string}[], nextAfter: string | null}} */
        const page = (await jobs.list({ state, limit: 1, after })).json;
        for (const job of page.jobs) ids.push(job.state === state ? job.transactionId : job.state);
        after = page.nextAfter;
    }
    return ids;
}

/** A queue with two held jobs, one more in a named partition, and one with a delay of its own. @param {object[]} groups */
async function held(groups) {
    const queue = await jobQueue(c.queen, ['x', 'y'], HELD);
    await c.queen.push(queue, ['named'], 'p');
    await c.queen.pushItems([{ queue, transactionId: 'timer', payload: 1, delaySeconds: HOUR }]);
    for (const group of groups) await c.queen.nothing(queue, group);
    return { queue, jobs: jobRoutes(c.queen, queue) };
}

describe('a job that delayedProcessing holds', { concurrency: 4 }, () => {
    for (const [name, groups] of Object.entries({ 'with a group': [A], 'without a group': [] })) {
        it(`is scheduled until the delay ends, ${name}`, async () => {
            const { queue, jobs } = await held(groups);
            const job = (await jobs.get('x')).json;
            assert.deepEqual([job.state, Date.parse(job.runAt) - Date.parse(job.createdAt), job.canCancel], ['scheduled', 1000 * HOUR, true]);
            assert.deepEqual([await counts(jobs), await listed(jobs, 'scheduled'), await listed(jobs, 'ready')],
                [{ scheduled: 4 }, ['timer', 'x', 'y', 'named'], []]);
            const depth = (await c.queen.get(`/api/v1/resources/queues/${queue}/depth`)).json;
            assert.deepEqual([depth.pending, depth.ready, depth.partitionsReady, depth.partitions[0].ready], [3, 0, 0, 0]);
            await c.queen.configure(queue, { delayedProcessing: 0 });
            assert.deepEqual([await counts(jobs), await listed(jobs, 'ready')], [{ scheduled: 1, ready: 3 }, ['x', 'y', 'named']]);
        });

        it(`is cancelled with the scheduled jobs, and not with the ready ones, ${name}`, async () => {
            const { queue, jobs } = await held(groups);
            assert.equal((await jobs.cancel('x')).json.state, 'cancelled');
            for (const dryRun of [true, false]) assert.equal((await jobs.all('cancel', 'ready', { dryRun })).json.count, 0);
            const plan = (await jobs.all('cancel', 'scheduled', { dryRun: true })).json;
            await c.queen.push(queue, ['later']);
            const done = (await jobs.all('cancel', 'scheduled', { cutoff: plan.cutoff })).json;
            assert.deepEqual([plan.count, plan.skipped, done.count, done.skipped], [2, 1, 2, 1]);
            assert.deepEqual([await counts(jobs), await listed(jobs, 'scheduled')], [{ scheduled: 2, cancelled: 3 }, ['later', 'named']]);
            assert.equal((await jobs.cancel('named')).json.code, 'job_is_ordered');
        });
    }

    it('is cancelled in steps, and only for the group that is named', async () => {
        const queue = await jobQueue(c.queen, jobIds(1500), HELD);
        for (const group of [A, B]) await c.queen.nothing(queue, group);
        const [a, b] = ['a', 'b'].map((consumerGroup) => jobRoutes(c.queen, queue, { consumerGroup }));
        const { count, skipped } = (await jobRoutes(c.queen, queue).all('cancel', 'scheduled')).json;
        assert.deepEqual([count, skipped, (await a.all('cancel', 'scheduled')).json.count], [0, 1500, 1500]);
        assert.deepEqual([await counts(a), await counts(b)], [{ cancelled: 1500 }, { scheduled: 1500 }]);
    });

    it('cannot be run early, and the answer says so', async () => {
        const { jobs } = await held([A]);
        const answer = await jobs.run('x');
        assert.deepEqual([answer.status, answer.json.state, answer.json.changed], [200, 'scheduled', false]);
        assert.match(JSON.stringify([answer.headers, answer.json]), /delayedProcessing/);
        const { count, skipped } = (await jobs.all('run', 'scheduled')).json;
        assert.deepEqual([count, skipped], [1, 3]);
    });

    it('still absorbs pushes with its unique key', async () => {
        const queue = await jobQueue(c.queen, [], HELD);
        for (const transactionId of ['x', 'y']) await c.queen.pushItems([{ queue, transactionId, payload: 1, uniqueKey: 'key' }]);
        assert.deepEqual(await counts(jobRoutes(c.queen, queue)), { scheduled: 1 });
    });

    it('is counted apart from running jobs and due retries', async () => {
        const queue = await jobQueue(c.queen, ['runs', 'fails', 'waits']), jobs = jobRoutes(c.queen, queue);
        await (await c.queen.take(queue, ['runs', 'fails'], { ...A, ...wide(2) })).ack([['fails', 'failed']]);
        await c.queen.configure(queue, HELD);
        assert.deepEqual([await counts(jobs), await listed(jobs, 'ready')], [{ scheduled: 1, ready: 1, running: 1 }, ['fails']]);
    });
});
