// What the Node package leaves as it is in the application that loads it, and what it accepts from it.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { exit } from 'node:process';
import { describe, it } from 'node:test';
import { Broker } from '../../app/clients/node/http/broker.mjs';
import { FakeJobs, Jobs } from '../../app/clients/node/index.mjs';
import { jobQueue } from '../lib/jobs.mjs';
import { useQueen } from '../lib/queen.mjs';

const globals = () => [process.exit, exit, queueMicrotask, ...['uncaughtExceptionMonitor', 'uncaughtException', 'unhandledRejection'].map((name) => process.listeners(name))];

function warningsOf(t) {
    const warnings = [];
    t.mock.method(console, 'warn', (text) => warnings.push(text));
    return warnings;
}

describe('the Node package', () => {
    const context = useQueen();

    /* Resolves when a new worker has ended a job. */
    async function work(t, options, handler = () => {}) {
        const jobs = new Jobs({ url: context.instance.url }), queue = await jobQueue(context.queen, ['a']), worker = jobs.work({ [queue]: handler }, options);
        t.after(worker.stop);
        return { stop: worker.stop, job: await jobs.wait(queue, 'a') };
    }

    it('patches the process only while a worker with guards runs', async (t) => {
        const before = globals(), first = await work(t), second = await work(t);
        await Promise.all([first.stop(), first.stop()]);
        assert.notEqual(process.exit, before[0]);
        await second.stop();
        assert.deepEqual(globals(), before);
        await work(t, { contain: false });
        await new FakeJobs().run({ q() {} });
        assert.deepEqual(globals(), before);
    });

    it('keeps a patch that the application has made since', async (t) => {
        const original = process.exit, worker = await work(t), own = process.exit = () => {};
        t.after(() => { process.exit = original; });
        await worker.stop();
        assert.equal(process.exit, own);
    });

    it('gives a job the context in which the worker was started', async (t) => {
        const storage = new AsyncLocalStorage(), { job } = await storage.run('shop', () => work(t, {}, () => storage.getStore()));
        assert.equal(job.result, 'shop');
    });

    it('refuses a switch that is no boolean', () => {
        const jobs = new Jobs({ url: context.instance.url });
        for (const name of ['contain', 'holdSlots']) assert.throws(() => jobs.work({ q() {} }, { [name]: 'false' }).stop(), { message: `${name} must be true or false` });
    });

    it('warns of a second parameter that does not expect the job', async (t) => {
        const warnings = warningsOf(t);
        await new FakeJobs().run({
            a: (payload, dryRun = false) => [payload, dryRun],
            async b({ to, cc = [] }, tries = 3) { return [to, cc, tries]; },
            c: (payload, job = {}) => [payload, job],
            d: (payload, running) => [payload, running],
            e: ({ to, cc = [] }) => [to, cc],
        });
        assert.deepEqual(warnings, [['a', 'dryRun'], ['b', 'tries']].map(([queue, name]) => `Queen warns: the handler of ${queue} gets the job as its second parameter, ${name}`));
    });

    it('adds a job whose options are a value without fields', async (t) => {
        const warnings = warningsOf(t), jobs = new FakeJobs();
        for (const options of [false, 0, '', 60, []]) await jobs.add('q', 1, options);
        assert.deepEqual([jobs.added().length, warnings.filter((text) => text.includes('are ignored')).length], [5, 2]);
        await assert.rejects(jobs.add('q', 1, 'soon'), /must be an object/);
    });

    it("waits for a token only within the request's time limit", async () => {
        const broker = new Broker(context.instance.url, () => new Promise(() => {}), async () => new Response('{}'));
        await assert.rejects(broker.request('GET', 'workers', undefined, { seconds: 0.01 }), { name: 'TimeoutError' });
    });
});
