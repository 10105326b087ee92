// A named partition of a job queue keeps its order, and its waiting retry is still a job.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { retryLaterAsReleased } from '../../lib/internals/released_jobs.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { makeOld } from '../../lib/old_queue.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

// Without the fallback poll, a missing wake-up fails the test.
const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000' } });
const ALL = { batch: 10 }, PAUSE_MS = 1000 * HOUR;

/** The named partition has completed `open`, and `deposit` waits for its retry. @param {object} [options] @param {object} [nack] */
async function afterFailure(options, nack) {
    const queue = await jobQueue(c.queen, [], { retryDelay: PAUSE_MS, retryDelayMax: 100 * PAUSE_MS, ...options });
    await c.queen.push(queue, ['open', 'deposit', 'withdraw'], 'ada');
    const { messages: [open, deposit] } = await c.queen.take(queue, ['open', 'deposit', 'withdraw'], ALL);
    await c.queen.ack(ackOf(open, 'completed'));
    await c.queen.ack(ackOf(deposit, 'failed', { error: 'no bank', ...nack }));
    return { queue, jobs: jobRoutes(c.queen, queue) };
}

/** @param {{runAt: string}} job */
const hoursUntil = ({ runAt }) => Math.round((Date.parse(runAt) - Date.now()) / PAUSE_MS);

describe('a named partition of a job queue', () => {
    it('waits for a failed message, while other jobs go on', async () => {
        const { queue } = await afterFailure();
        await c.queen.nothing(queue, ALL);
        await c.queen.push(queue, ['first', 'second']);
        await (await c.queen.take(queue, ['first'], { batch: 1 })).ack([['first', 'failed']]);
        await c.queen.take(queue, ['second'], ALL);
    });

    it('goes on if retryMode later was chosen', async () => {
        await c.queen.take((await afterFailure({ retryMode: 'later' })).queue, ['withdraw'], ALL);
    });

    it('shows the waiting retry by its id, in the lists and in why', async () => {
        const { queue, jobs } = await afterFailure(), job = (await jobs.get('deposit')).json;
        assert.deepEqual([job.state, job.attempts, job.lastError, job.canCancel, hoursUntil(job)], ['retrying', 1, 'no bank', true, 1]);
        for (const [state, id] of [['completed', 'open'], ['retrying', 'deposit'], ['ready', 'withdraw']]) {
            const { json } = await jobs.list({ state });
            assert.deepEqual([json.counts[state], json.jobs.map(({ transactionId }) => transactionId)], [1, [id]], state);
        }
        assert.match((await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).text, /retry_pause/);
    });

    it('runs the retry on request, alone, and with its own attempts and backoff', async () => {
        const { queue, jobs } = await afterFailure({ retryLimit: 2 });
        const poll = c.queen.pop(queue, { ...ALL, wait: true, timeout: 30000 });
        await quiet(c.instance);
        assert.equal((await jobs.run('deposit')).json.changed, true);
        const { messages } = (await poll).json;
        assert.deepEqual(messages.map((m) => [m.transactionId, m.deliveryAttempt]), [['deposit', 2]]);
        assert.equal(messages[0].lastError, 'no bank');
        await c.queen.ack(ackOf(messages[0], 'failed'));
        assert.equal(hoursUntil((await jobs.get('deposit')).json), 10);
        assert.equal((await jobs.all('run', 'retrying')).json.count, 1);
        await (await c.queen.take(queue, ['deposit'], ALL)).complete();
        await c.queen.take(queue, ['withdraw'], ALL);
        const next = (await jobs.get('withdraw')).json;
        assert.deepEqual([next.attempts, next.retriesLeft], [1, 2]);
    });

    it('gives each message its own retries', async () => {
        const queue = await jobQueue(c.queen, [], { retryLimit: 1 });
        await c.queen.push(queue, ['a', 'b'], 'ada');
        await (await c.queen.take(queue, ['a', 'b'], ALL)).ack([['a', 'failed']]);
        for (const [id, status] of [['a', 'completed'], ['b', 'failed'], ['b', 'failed']]) await (await c.queen.take(queue, [id], ALL)).ack([[id, status]]);
        assert.equal((await jobRoutes(c.queen, queue).get('b')).json.state, 'dead');
    });

    it('obeys the delay of a nack, and a move', async () => {
        const { queue, jobs } = await afterFailure({}, { status: 'retry', delaySeconds: 3 * HOUR });
        assert.equal(hoursUntil((await jobs.get('deposit')).json), 3);
        await c.queen.post(`/api/v1/jobs/${queue}/deposit/move`, { delaySeconds: 5 * HOUR });
        assert.equal(hoursUntil((await jobs.get('deposit')).json), 5);
        await c.queen.nothing(queue, ALL);
        await jobs.run('deposit');
        assert.equal((await c.queen.take(queue, ['deposit'], ALL)).messages[0].deliveryAttempt, 2);
    });

    for (const inBulk of [false, true]) {
        it(`goes on after a cancel of ${inBulk ? 'all retries' : 'the retry'}`, async () => {
            const { queue, jobs } = await afterFailure();
            assert.equal((await jobs.cancel('withdraw')).json.code, 'job_is_ordered');
            await makeOld(c.instance, queue); // the id must still lead to the retry
            if (inBulk) assert.equal((await jobs.all('cancel', 'retrying', { dryRun: true })).json.count, 1);
            assert.equal((await (inBulk ? jobs.all('cancel', 'retrying') : jobs.cancel('deposit'))).status, 200);
            const job = (await jobs.get('deposit')).json;
            assert.deepEqual([job.state, job.attempts, job.lastError], ['cancelled', 1, 'no bank']);
            await (await c.queen.take(queue, ['withdraw'], ALL)).complete();
            const { counts } = (await jobs.list()).json;
            assert.deepEqual([counts.completed, counts.cancelled, counts.retrying, counts.ready], [2, 1, 0, 0]);
        });
    }
});

describe("the retryMode of an earlier release's job queue", () => {
    /** @param {string} queue */
    const modeOf = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options.retryMode;
    /** @param {string} path @param {object} body */
    const post = async (path, body) => {
        const answer = await c.queen.post(`/api/v1/${path}`, body);
        assert.equal(answer.status, 200, answer.text);
    };
    /** @param {string} queue @param {object} options */
    const define = (queue, options) => post('definitions', { queues: { [queue]: { options } } });

    async function releasedQueue() {
        const queue = await jobQueue(c.queen, []);
        await retryLaterAsReleased(c.instance, queue);
        return queue;
    }

    it('outlasts every call that does not name it, and no new queue gets it', async () => {
        for (const [queue, mode] of [[await releasedQueue(), 'later'], [unique(), undefined]]) {
            await c.queen.configure(queue, { profile: 'jobs' }, { mode: 'replace' });
            await define(queue, { retryLimit: 5 });
            await post('apply', { queues: { [queue]: { options: { profile: 'jobs' } } } });
            assert.equal(await modeOf(queue), mode);
        }
    });

    it('ends with null, with the profile, or by a definition', async () => {
        const [reset, ordered, defined] = [await releasedQueue(), await releasedQueue(), await releasedQueue()];
        await c.queen.configure(reset, { retryMode: null });
        await c.queen.configure(reset, {}, { mode: 'replace' });
        await c.queen.configure(ordered, { profile: 'none' });
        await c.queen.configure(ordered, { profile: 'jobs' });
        await define(defined, {});
        await define(defined, { retryMode: 'inOrder' });
        assert.deepEqual(await Promise.all([reset, ordered, defined].map(modeOf)), [undefined, undefined, 'inOrder']);
    });
});
