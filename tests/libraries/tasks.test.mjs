// The calls of a task in Node, against a broker and against the fakes. tests/clients/node_frameworks.test.mjs adds other libraries.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, Jobs, PermanentError } from '../../app/clients/node/index.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';

const HOUR = { delaySeconds: 3600 }, YEARLY = { cron: '0 3 1 7 *' };
const offline = () => new Jobs({ fetch: () => assert.fail('a request was made') });

describe('a task', () => {
    const c = useQueen();
    const connect = (options) => new Jobs({ url: c.instance.url, ...options });
    const optionsOf = async ({ name }) => (await c.queen.get(`/api/v1/resources/queues/${name}`)).json.options;

    it('creates its queue once, at the first use that reaches the broker', async () => {
        let creations = 0;
        const send = (url, request) => (url.endsWith('/create') && ++creations === 1 ? assert.fail('down') : fetch(url, request));
        const task = connect({ fetch: send }).define(unique('task'), { retryLimit: 7 });
        assert.deepEqual([await task.list(), await task.get('a'), creations], [{ jobs: [], nextAfter: null }, null, 0]);
        await assert.rejects(task.add(0), /down/);
        const payload = {}, ids = await Promise.all([1, 2].map((n) => task.add(Object.assign(payload, { n }))));
        const { retryLimit, leaseScope } = await optionsOf(task);
        assert.deepEqual([creations, retryLimit, leaseScope, (await task.get(ids[0])).payload], [2, 7, 'message', { n: 1 }]);
    });

    it('runs inside around, with its headers and timeout, and patches nothing', async (t) => {
        const jobs = connect(), { exit } = process;
        const mail = jobs.define(unique('mail')), slow = jobs.define(unique('slow'), { timeoutSeconds: 0.01, retryLimit: 0 });
        const ids = [await mail.add(1, { headers: { Tenant: 'a' } }), await slow.add(2)];
        const worker = jobs.work([mail.handle((n, job) => [n, job.headers, process.exit === exit]),
            slow.handle((_, { signal }) => new Promise((resolve) => { signal.onabort = resolve; }))],
        { around: async (job, run) => [job.payload, await run()] });
        t.after(worker.stop);
        assert.deepEqual((await mail.wait(ids[0], 300)).result, [1, [1, { tenant: 'a' }, true]]);
        assert.match((await slow.wait(ids[1], 300)).lastError, /timeoutSeconds, 0.01/);
    });

    it("gets its options and schedules from a starting worker, which leaves an operator's alone", async () => {
        const jobs = connect(), task = jobs.define(unique('task'));
        async function deploy(options) {
            const worker = jobs.work([jobs.define(task.name, options).handle(() => {})]);
            await until(worker.healthy, 'the worker polls').finally(worker.stop);
            const { retryLimit, paused } = await optionsOf(task);
            return [retryLimit, Boolean(paused), (await c.queen.get(`/api/v1/schedules/${task.name}/yearly`)).status];
        }
        assert.deepEqual(await deploy({ retryLimit: 9, schedules: { yearly: YEARLY } }), [9, false, 200]);
        await task.pause();
        assert.deepEqual(await deploy({}), [3, true, 404]);
        await task.resume();
        assert.ok(!(await optionsOf(task)).paused);
    });

    for (const [name, create] of Object.entries({ broker: connect, fake: () => new FakeJobs() })) {
        it(`has the calls of its queue, with a ${name}`, async () => {
            const task = create().define(unique('task')), headers = { tenant: 'a' };
            await task.addMany([{ payload: 1, id: 'a' }, { payload: 2, id: 'b' }], { headers });
            assert.deepEqual(await task.addOrFind(3, { id: 'a' }), { id: 'a', duplicate: true });
            const first = await task.list({ state: 'ready', limit: 1 }), rest = await task.list({ state: 'ready', after: first.nextAfter });
            assert.deepEqual([...first.jobs, ...rest.jobs].map((job) => [job.id, job.payload, job.headers]).sort(), [['a', 1, headers], ['b', 2, headers]]);
            await task.debounce('d', 4, HOUR);
            const debounced = await task.get(await task.debounce('d', 5, { ...HOUR, headers }));
            assert.deepEqual([debounced.id, debounced.payload, debounced.headers, 'data' in debounced], ['d', 5, headers, false]);
            assert.deepEqual([await task.move('d', HOUR), await task.retry('d'), await task.cancel('a')], [true, true, true]);
            assert.equal((await task.get(await task.add(6, { flow: { key: task.name, concurrency: 1 } }))).flow.concurrency, 1);
            await task.schedule('yearly', 7, { ...YEARLY, headers });
            assert.deepEqual([await task.unschedule('yearly'), await task.unschedule('yearly')], [true, false]);
        });
    }

    it('follows its Jobs into a fake and back', async () => {
        const jobs = offline(), task = jobs.define('mail', { retryLimit: 0, schedules: { yearly: YEARLY } }), fake = jobs.fake();
        const id = await task.add(1, { tx: {}, headers: { a: 'b' } });
        await task.pause();
        await fake.run([task.handle(assert.fail)]);
        await task.resume();
        await assert.rejects(fake.run([task.handle(() => Promise.reject(new PermanentError('no')))]), PermanentError);
        await task.retry(id);
        await fake.run([task.handle(async (n, job) => [job.headers.a, job.lastAttempt, await job.once({})])], { around: async (_, run) => [await run()] });
        assert.deepEqual((await task.wait(id)).result, [['b', true, true]]);
        assert.deepEqual([fake.added(task).length, fake.schedules()[0].key, jobs.fake().added()], [1, 'yearly', []]);
        fake.restore();
        await assert.rejects(task.add(1), /a request was made/);
    });

    it('lets an application start its worker in a fake, which runs it on request', async () => {
        const jobs = new FakeJobs(), task = jobs.define('mail'), id = await task.add(1), handlers = [task.handle((n) => n + 1)];
        assert.throws(() => jobs.work(handlers, { concurency: 1 }), /unknown option/);
        const worker = jobs.work(handlers, { around: async (_, run) => [await run()] });
        assert.deepEqual([(await task.get(id)).state, worker.healthy()], ['ready', true]);
        await jobs.run();
        await worker.stop();
        assert.deepEqual([(await task.get(id)).result, worker.healthy()], [[2], false]);
        await assert.rejects(jobs.run(), /handlers/);
    });

    it('names each mistake without a request', async () => {
        const jobs = offline(), task = jobs.define('mail');
        for (const [call, message] of [
            [() => jobs.define({}), /name of its queue/],
            [() => jobs.define('a', { retries: 1 }), /unknown option retries/],
            [() => jobs.define('a', { retryLimit: NaN }), /retryLimit must be a finite/],
            [() => jobs.define('a', { concurrency: 0 }), /concurrency .* 1 to 1000/],
            [() => jobs.define('a', { schema: {} }), /Standard Schema/],
            [() => jobs.define('a', { schedules: [YEARLY] }), /an object for each key/],
            [() => jobs.define('a', { schedules: { a: {} } }), /cron or everySeconds/],
            [() => jobs.define('a', { encryptionEnabled: true }).add(1, { tx: {} }), /encrypted/],
            [() => jobs.work([task]), /mail.handle\(send\)/],
            [() => jobs.work(task.handle(() => {})), /a list/],
            [() => jobs.work({ mail() {} }, { around() {} }), /a list/],
            [() => task.add(), /needs a payload/],
            [() => task.add(1, { trx: {} }), /unknown option trx.* tx/],
            [() => task.add(1, { tx: {} }), /must be of pg/],
            [() => task.addMany([{ payload: 1, tx: {} }]), /unknown option tx/],
            [() => task.add(1, { headers: { a: 1 } }), /header a must be a string/],
            [() => task.add(1, { headers: { 'a b': '' } }), /header name "a b"/],
            [() => task.add(1, { headers: { a: 'é'.repeat(4096) } }), /8192 bytes/],
        ]) await assert.rejects(async () => call(), { message });
    });
});
