// Node's fake behaves like the broker, and lets no test pass falsely.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, Jobs, PermanentError } from '../../app/clients/node/index.mjs';
import { useQueen } from '../lib/queen.mjs';
import { fakeScenarios } from './scenarios/fakes.mjs';
import { queueCallScenarios } from './scenarios/queue_calls.mjs';

function open(jobs, name, options) {
    const task = jobs.define(name, options);
    const handler = task.handle(async (payload, job) => {
        await job.progress(50);
        if (payload === 'fail' && job.attempt === 1) throw new Error('no user');
        if (payload === 'die') throw new PermanentError('no user');
        if (payload === 'postpone') job.postpone(3600);
        if (payload === 'cancel') await task.cancel(job.id);
        return payload;
    });
    const isFake = jobs instanceof FakeJobs;
    let worker;
    return Object.assign(task, {
        isFake,
        flow: (key, query) => jobs.flow(key, query),
        async start() {
            worker = jobs.work([handler], { logger: { warn() {} } });
            if (isFake) await jobs.run().catch((error) => assert.equal(error.message, 'no user'));
        },
        stop: () => worker.stop(),
    });
}

describe('the broker', { concurrency: 4 }, () => {
    const context = useQueen();
    const define = async (name, options) => open(new Jobs({ url: context.instance.url }), name, options);
    fakeScenarios(define);
    queueCallScenarios(context, define);

    it('warns of the jobs that clear cannot cancel', async (t) => {
        const warn = t.mock.method(console, 'warn', () => {});
        const task = await define('ordered', {});
        await task.add(1);
        await context.queen.post('/api/v1/push', { items: [{ queue: task.name, partition: 'p', payload: 2 }] });
        assert.equal(await task.clear(), 1);
        const warnings = warn.mock.calls.map((call) => call.arguments[0]);
        assert.match(warnings.join('\n'), /1 ready jobs of the queue ordered cannot be cancelled/);
    });
});

describe('the fake', () => {
    fakeScenarios(async (name, options) => open(new FakeJobs(), name, options));

    it('lists a worker for its tasks, until it stops', async () => {
        const jobs = new FakeJobs();
        const mail = jobs.define('mail');
        const worker = jobs.work([mail.handle(() => {})], { concurrency: 3 });
        const [{ pid, concurrency }] = await mail.workers();
        assert.deepEqual([pid, concurrency, await jobs.define('other').workers()], [process.pid, 3, []]);
        await worker.stop();
        assert.deepEqual(await mail.workers(), []);
    });

    it('refuses a filter for clear, which would cancel all jobs', async () => {
        await assert.rejects(new FakeJobs().define('mail').clear({ state: 'dead' }), /clear takes no arguments/);
    });

    it('finds added jobs by a task, its name or its handler, and refuses anything else', async () => {
        const jobs = new FakeJobs();
        const mail = jobs.define('mail');
        const send = () => {};
        await mail.add(1);
        await jobs.add('other', 2);
        for (const given of [mail, 'mail', mail.handle(send)]) {
            assert.deepEqual(jobs.added(given).map((job) => job.payload), [1]);
        }
        for (const given of [send, [mail], { mail }, 7]) {
            assert.throws(() => jobs.added(given), /takes a task or the name of a queue/);
        }
    });

    it('warns that it cannot see the jobs of a task of another client', (t) => {
        const warn = t.mock.method(console, 'warn', () => {});
        const jobs = new FakeJobs();
        jobs.added(jobs.define('own'));
        jobs.added(new Jobs().define('mail'));
        assert.equal(warn.mock.callCount(), 1);
        assert.match(warn.mock.calls[0].arguments[0], /task mail belongs to another client/);
    });

    it('is emptied by fake() and by its restore()', async () => {
        const jobs = new FakeJobs();
        await jobs.schedule('mail', 'daily', 1, { everySeconds: 86400 });
        const fake = jobs.fake();
        await jobs.addInTransaction(null, 'mail', 1);
        assert.deepEqual([jobs.schedules().length, jobs.added().length], [0, 1]);
        fake.restore();
        assert.deepEqual(jobs.added(), []);
    });

    it('runs no job of a paused queue', async () => {
        const jobs = new FakeJobs();
        await jobs.createQueue('mail', { paused: true });
        await jobs.add('mail', 1);
        await jobs.run({ mail() {} });
        assert.equal(jobs.added()[0].state, 'ready');
    });

    it('tells a handler that its job is cancelled', async () => {
        const jobs = new FakeJobs();
        await jobs.add('mail', 1);
        let aborted;
        await jobs.run({
            async mail(_payload, job) {
                await jobs.cancel('mail', job.id);
                aborted = job.signal.aborted;
            },
        });
        assert.equal(aborted, true);
    });

    it('keeps the last progress and error of a completed job in added()', async () => {
        const jobs = new FakeJobs();
        const task = open(jobs, 'mail');
        await task.add('fail');
        await task.start();
        await jobs.run();
        const [job] = jobs.added();
        assert.deepEqual([job.state, job.progress], ['completed', 50]);
        assert.match(job.lastError, /no user/);
    });
});
