// A job tells what happened: its attempts, result and progress, and a cancel while it runs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedJobNotes } from '../../lib/internals/job_rows.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, purgeHashes, wide } from '../../lib/jobs.mjs';
import { assertError, ERROR_LEASE, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen({ env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), RETENTION_INTERVAL: '200' } });
const ELSEWHERE = /applies only to jobs without a partition/;

const jobs = (queue) => jobRoutes(c.queen, queue);
const show = async (queue, id = 'x', more = {}) => (await jobs(queue).get(id, more)).json;
const take = async (queue, id = 'x', more = {}) => (await c.queen.take(queue, [id], more)).messages[0];
const ack = (message, status, rest) => c.queen.ack(ackOf(message, status, rest));
const outcomes = (job) => job.history.map(({ outcome, error }) => (error ? `${outcome}: ${error}` : outcome));
const report = ({ queue, transactionId, leaseId }, progress, rest) => c.queen.post(`/api/v1/jobs/${queue}/${transactionId}/progress`, { leaseId, progress, ...rest });

describe('history', { concurrency: 4 }, () => {
    it('tells why a job failed before it succeeded', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        for (const [status, error] of [['failed', 'first'], ['retry'], ['failed', 'second']]) {
            const message = await take(queue);
            for (let i = 0; i < 2; i++) await ack(message, status, { error });
        }
        await take(queue);
        await hastenJobs(c.queen, queue, 'running');
        const before = ['failed: first', 'postponed', 'failed: second', 'expired'];
        assert.deepEqual(outcomes(await show(queue)), before);
        await ack(await take(queue), 'completed');
        const job = await show(queue), [listed] = (await jobs(queue).list()).json.jobs, last = job.history.at(-1);
        assert.deepEqual([outcomes(job), job.attempts, listed.attempts, listed.endedAt], [[...before, 'completed'], 5, 5, last.endedAt]);
        assert.ok(Math.abs(listed.durationMs - (Date.parse(last.endedAt) - Date.parse(last.startedAt))) <= 1);
        assert.equal((await c.queen.get(`/api/v1/messages/${job.partitionId}/x`)).json.retryCount, 2);
    });

    it('goes on through a dead letter and a run, and leaves out the claim that only files a job', async () => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 0, maxDeliveries: 1 });
        await ack(await take(queue), 'failed', { error: 'fatal' });
        await jobs(queue).run('x');
        await take(queue);
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.nothing(queue);
        const job = await show(queue);
        assert.deepEqual([job.state, outcomes(job), job.endedAt], ['dead', ['failed: fatal', 'expired'], job.failedAt]);
    });

    it('keeps the last 20 attempts', async () => {
        const queue = await jobQueue(c.queen, ['x']), errors = jobIds(41, unique());
        for (const error of errors) await ack(await take(queue), 'retry', { error });
        assert.deepEqual((await show(queue)).history.map(({ error }) => error), errors.slice(-20));
        assert.ok(!(await storedJobNotes(c.instance)).includes(errors[0]));
    });

    for (const error of [undefined, 'busy']) {
        it(`keeps the last error through postponements ${error ? 'with' : 'without'} a text`, async () => {
            const queue = await jobQueue(c.queen, ['x']), postponed = error ? `postponed: ${error}` : 'postponed';
            for (const text of ['first', 'last']) await ack(await take(queue), 'failed', { error: text });
            for (let i = 0; i < 38; i++) await ack(await take(queue), 'retry', { error });
            assert.deepEqual(outcomes(await show(queue)), ['failed: last', ...Array(19).fill(postponed)]);
            await take(queue);
            await hastenJobs(c.queen, queue, 'running');
            assert.deepEqual(outcomes(await show(queue)), ['failed: last', ...Array(18).fill(postponed), 'expired']);
        });
    }

    it('can be off, and warns in an ordered queue', async () => {
        const queue = await jobQueue(c.queen, ['x'], { jobHistory: false });
        for (const status of ['failed', 'completed']) await ack(await take(queue), status);
        const { state, history, attempts } = await show(queue);
        assert.deepEqual([state, history, attempts], ['completed', [], null]);
        assert.match((await c.queen.post('/api/v1/configure', { queue: unique(), options: { jobHistory: true } })).headers['queen-warning'], ELSEWHERE);
    });

    for (const [what, path] of [['message', 'queues/Q/clear'], ['group', 'consumer-groups/a/queues/Q'], ['queue', 'resources/queues/Q']]) {
        it(`is deleted with its ${what}`, async () => {
            const queue = await jobQueue(c.queen, ['x']), isStored = async () => (await storedJobNotes(c.instance)).includes(queue);
            await ack(await take(queue, 'x', { consumerGroup: 'a', subscriptionMode: 'all' }), 'failed', { error: queue });
            assert.ok(await isStored());
            await c.queen.request('DELETE', `/api/v1/${path.replace('Q', queue)}`);
            await until(async () => !await isStored(), 'it is deleted');
        });
    }
});

describe('a result', { concurrency: 4 }, () => {
    const senders = {
        'an ack': (items) => c.queen.ackBatch(items.map((item) => ({ ...item, consumerGroup: undefined }))),
        'a transaction': (items) => c.queen.post('/api/v1/transaction', { operations: items.map((item) => ({ type: 'ack', ...item })) }),
    };
    for (const [name, send] of Object.entries(senders)) {
        it(`of ${name} is stored encrypted, also without history, and one that is too large is dropped`, async () => {
            const results = [{ url: `${unique()}\0<b>` }, 0, undefined, 'x'.repeat(65534), 'x'.repeat(65535)], ids = jobIds(5);
            const queue = await jobQueue(c.queen, ids, { jobHistory: false, encryptionEnabled: true });
            const { messages } = await c.queen.take(queue, ids, wide(5));
            assert.match((await send(messages.map((m, i) => ackOf(m, 'completed', { result: results[i] })))).headers['queen-warning'], /65537 bytes, the limit is 65536/);
            for (const [i, id] of ids.entries()) {
                const { state, result, resultDropped } = await show(queue, id);
                assert.deepEqual([state, result, resultDropped], ['completed', i === 4 ? null : results[i] ?? null, i === 4]);
            }
            assert.ok(!(await storedJobNotes(c.instance)).includes(results[0].url.slice(0, 12)));
        });
    }
});

describe('a wait', () => {
    async function waitAround(queue, action) {
        const answer = show(queue, 'x', { wait: true, timeout: 60000 });
        await until(async () => (await c.queen.counters()).pop_parked === 1, 'it waits');
        await quiet(c.instance); // so its first look is over
        await action();
        return answer;
    }
    const complete = async (queue) => ack(await take(queue, 'x', { wait: true }), 'completed', { result: 7 });

    it('ends with the job that it found, although its id is used again', async () => {
        const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0 });
        assert.equal((await show(queue, 'x', { wait: true, timeout: 30 })).state, 'ready');
        const job = await waitAround(queue, () => c.queen.push(queue, ['x']).then(() => complete(queue)));
        assert.deepEqual([job.offset, job.result, (await show(queue)).offset], [0, 7, 1]);
    });

    for (const old of [false, true]) {
        it(`finds a job that is pushed later${old ? ', behind old ones' : ''}`, async () => {
            const queue = await jobQueue(c.queen, ['other']);
            await take(queue, 'other');
            if (old) await purgeHashes(c.instance, queue);
            assertError(await jobs(queue).get('x', { wait: true, timeout: 30 }), 404);
            assert.equal((await waitAround(queue, () => c.queen.push(queue, ['x']).then(() => complete(queue)))).result, 7);
        });
    }

    for (const when of ['before', 'during']) {
        it(`keeps the first group, which came ${when} it, when a second appears`, async () => {
            const queue = await jobQueue(c.queen, ['x']), takeAs = (consumerGroup) => take(queue, 'x', { consumerGroup, subscriptionMode: 'all' });
            let message = when === 'before' ? await takeAs('first') : null;
            const job = await waitAround(queue, async () => {
                message ??= await takeAs('first');
                await ack(await takeAs('a-second'), 'dlq');
                await ack(message, 'completed', { result: 7 });
            });
            assert.deepEqual([job.consumerGroup, job.state, job.result], ['first', 'completed', 7]);
            assertError(await jobs(queue).get('x', { wait: true }), 400, /consumerGroup is required/);
        });
    }

    const arrivals = {
        'queen.push puts into a named partition': (queue) => c.instance.psql(`select queen.push('${queue}', 'named', '1', 'x')`).then(() => complete(queue)),
        'is pushed to a named partition': (queue) => c.queen.push(queue, ['x'], 'named').then(() => complete(queue)),
        'is scheduled and cancelled at once': (queue) =>
            c.queen.pushItems([{ queue, transactionId: 'x', payload: 1, delaySeconds: HOUR }]).then(() => jobs(queue).cancel('x')),
    };
    for (const [how, arrive] of Object.entries(arrivals)) {
        it(`ends with a job that ${how}`, async () => {
            const queue = await jobQueue(c.queen, []);
            const job = await waitAround(queue, async () => {
                await arrive(queue);
                await until(async () => (await c.queen.counters()).pop_parked === 0, 'the wait ends before its timeout');
            });
            assert.equal(job.state, how.includes('cancelled') ? 'cancelled' : 'completed');
        });
    }

    it('follows an old job to its death, and a scheduled one to its run or cancel', async () => {
        const old = await jobQueue(c.queen, ['x']);
        await purgeHashes(c.instance, old);
        assert.equal((await waitAround(old, async () => ack(await take(old), 'dlq'))).state, 'dead');
        const queue = await jobQueue(c.queen, []), schedule = () => c.queen.pushItems([{ queue, transactionId: 'x', payload: 1, delaySeconds: HOUR }]);
        await schedule();
        assert.equal((await waitAround(queue, () => jobs(queue).cancel('x').then(schedule))).state, 'cancelled');
        assert.equal((await waitAround(queue, () => jobs(queue).run('x').then(() => complete(queue)))).result, 7);
    });
});

describe('a running job', { concurrency: 4 }, () => {
    it('reports progress while it holds its lease', async () => {
        const queue = await jobQueue(c.queen, ['x', 'y'], { encryptionEnabled: true }), step = unique();
        const [x, y] = (await c.queen.take(queue, ['x', 'y'], wide(2))).messages;
        assert.deepEqual([(await report(x, 40)).json.stored, (await report(y, { step })).status], [true, 200]);
        assert.deepEqual([(await show(queue)).progress, (await show(queue, 'y')).progress], [40, { step }]);
        assert.ok(!(await storedJobNotes(c.instance)).includes(step));
        assertError(await report(x, 'x'.repeat(1023)), 413, /progress has 1025 bytes, the limit is 1024/);
        assertError(await report(x), 400, /progress is required/);
        assertError(await report({ ...x, queue: unique() }, 1), 409);
        await hastenJobs(c.queen, queue, 'running');
        assertError(await report(x, 50), 409);
        await take(queue);
        assert.equal((await show(queue)).progress, null);
    });

    it('is cancelled only on request, and then frees its place and refuses every ack', async () => {
        const queue = await jobQueue(c.queen, [...'xyz'], { maxConcurrency: 2 });
        const [x, y] = (await c.queen.take(queue, ['x', 'y'], wide(2))).messages;
        assertError(await jobs(queue).cancel('x'), 409);
        for (const changed of [true, false]) assert.equal((await jobs(queue).cancel('x', { running: true })).json.changed, changed);
        for (const status of ['completed', 'failed', 'retry', 'dlq']) {
            for (const leaseId of [x.leaseId, undefined]) assert.equal((await ack(x, status, { leaseId })).json[0].error, ERROR_LEASE);
        }
        assertError(await report(x, 1), 409);
        await take(queue, 'z');
        assert.ok((await ack(y, 'completed')).json[0].success);
        const job = await show(queue);
        assert.deepEqual([job.state, outcomes(job)], ['cancelled', ['cancelled']]);
    });

    it('gets warnings in a named partition, which a list can select', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.push(queue, ['x', 'waits'], 'named');
        const x = await take(queue, 'x', { batch: 1 });
        await c.queen.push(queue, ['plain']);
        for (const [partition, expected] of [['named', 'x:false,waits:false'], ['Default', 'plain:true'], ['none', '']]) {
            const page = (await jobs(queue).list({ partition })).json;
            assert.deepEqual([page.hasPartitions, String(page.jobs.map((job) => `${job.transactionId}:${job.canCancel}`))], [true, expected]);
        }
        const answers = [await report(x, 1), await jobs(queue).cancel('x', { running: true }), await ack(x, 'completed', { result: 1 })];
        assert.deepEqual(answers.map((answer) => [answer.status, ELSEWHERE.test(answer.headers['queen-warning'])]), [[200, true], [409, true], [200, true]]);
    });
});
