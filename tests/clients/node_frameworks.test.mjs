// The installed Node package with real database libraries, TypeScript, Zod, OpenTelemetry and Jest.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';
import { npmInstall } from './installed.mjs';
import { projectOf } from './node_project.mjs';

const LIBRARIES = ['pg', 'postgres.js', 'Drizzle on pg', 'Drizzle on postgres.js', 'Prisma', 'Kysely', 'Knex'];
const PAYLOAD = { text: '\'"\\ ? $1 :a é\0' }, WAIT_SECONDS = 300;
// What `nest new` writes.
const JEST = {
    moduleFileExtensions: ['js', 'json', 'ts'], testRegex: '.*\\.spec\\.ts$', transform: { '^.+\\.(t|j)s$': 'ts-jest' }, testEnvironment: 'node',
};
const COMPILER = { module: 'nodenext', target: 'es2023', isolatedModules: true, esModuleInterop: true, skipLibCheck: true, strict: true,
    declaration: true, lib: ['es2023'], types: ['node', 'jest'] };

describe('the Node package', () => {
    let project, require, imported, jobs, database, typeErrors;
    after(() => database?.close()); // Hooks run in order, and the pools must close before PostgreSQL stops.
    const c = useQueen({ workers: 1 });
    const tool = (name, args, env) => run(`${project}/../node_modules/.bin/${name}`, args, { cwd: project, env: { ...process.env, ...env } });
    const work = (t, handler, options) => t.after(jobs.work([handler], options).stop);

    before(async () => {
        project = await projectOf('tests/clients/frameworks');
        for (const name of ['libraries.mts', 'types.cts', 'mail.spec.ts', 'schema.prisma']) {
            fs.copyFileSync(`${checkout}/tests/clients/frameworks/${name}`, `${project}/${name}`);
        }
        fs.writeFileSync(`${project}/package.json`, JSON.stringify({ jest: JEST }));
        fs.writeFileSync(`${project}/tsconfig.json`, JSON.stringify({ compilerOptions: COMPILER }));
        await npmInstall(project, '--install-links', `${checkout}/app/clients/node`); // packages.test.mjs checks the tarball's types.
        // Prisma downloads each engine that has no path, although this client needs none.
        await tool('prisma', ['generate', '--no-hints'],
            { CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false', PRISMA_QUERY_ENGINE_LIBRARY: '/bin/false' });
        typeErrors = await tool('tsc', []).catch(String);
        fs.rmSync(`${project}/mail.spec.js`);
        require = createRequire(`${project}/`);
        imported = await import(`${project}/node_modules/queen-jobs/index.mjs`);
        jobs = new imported.Jobs({ url: c.instance.url });
        await c.instance.psql(`create role shop login; grant usage on schema queen to shop;
            grant execute on function queen.add, queen.once, queen.push, queen.push_unique, queen.push_flow to shop`);
        database = (await import(`${project}/libraries.mjs`)).connect({ host: `${c.instance.runDir}/postgres`, user: 'shop', database: 'queen' });
    });
    after(() => project && fs.rmSync(project, { recursive: true }));

    it('has types that refuse wrong payloads and options', () => assert.equal(typeErrors, ''));

    for (const name of LIBRARIES) {
        const commit = (body) => database.libraries[name].transaction(body);
        const rollBack = (body) => assert.rejects(commit((tx) => body(tx).then(() => assert.fail('undo'))), { message: 'undo' });

        it(`adds jobs only at a commit of ${name}`, async () => {
            const task = jobs.define(unique('tx')), named = jobs.define(unique('named'));
            const runAt = new Date('2020-01-01'), headers = { a: 'b' };
            const variants = () => [{}, { runAt }, { delaySeconds: 0.001 }, { uniqueKey: unique() }, { flow: { key: unique() } }];
            async function addAll(tx, ids) {
                ids.push(await task.add(PAYLOAD, { tx, headers }));
                for (const { id } of await task.addMany(variants().map((job) => ({ payload: PAYLOAD, ...job })), { tx })) ids.push(id);
                for (const options of variants()) ids.push(await jobs.addInTransaction(tx, named.name, PAYLOAD, options));
            }
            const undone = [], kept = [], find = async (id) => await task.get(id) ?? named.get(id);
            await jobs.createQueue(named.name);
            await rollBack((tx) => addAll(tx, undone));
            await commit((tx) => addAll(tx, kept));
            for (const id of kept) assert.deepEqual((await until(() => find(id), 'the job appears')).payload, PAYLOAD);
            for (const id of undone) assert.equal(await find(id), null);
            assert.deepEqual((await task.get(kept[0])).headers, headers);
            assert.equal((await c.queen.get(`/api/v1/resources/queues/${task.name}`)).json.options.leaseScope, 'message');
        });

        it(`warns if tx is a pool of ${name}`, async (t) => {
            const task = jobs.define(unique('pool')), { mock } = t.mock.method(console, 'warn', () => {});
            const warnings = () => mock.calls.filter((call) => /got a pool/.test(call.arguments[0])).length;
            await commit((tx) => task.add(1, { tx }));
            assert.equal(warnings(), 0);
            await task.add(2, { tx: database.libraries[name].outside });
            assert.equal(warnings(), 1);
        });

        it(`stores a receipt only at a commit of ${name}`, async (t) => {
            const task = jobs.define(unique('once'), { retryLimit: 0 }), id = await task.add(1), firsts = [];
            work(t, task.handle(async (_, job) => {
                await assert.rejects(job.once(database.libraries[name].outside), /needs an open transaction/);
                for (const end of [rollBack, commit]) await end(async (tx) => firsts.push(await job.once(tx)));
                if (firsts.length === 2) job.postpone(0);
            }));
            assert.deepEqual([(await task.wait(id, WAIT_SECONDS)).lastError, firsts], [null, [true, true, false, false]]);
        });
    }

    it('checks a payload with Zod when it is added and before it runs', async (t) => {
        const { z } = require('zod'), schema = z.object({ n: z.number().transform((n) => n + 1), day: z.date().optional() });
        const task = jobs.define(unique('zod'), { schema: schema.refine(async () => true) });
        for (const call of [() => task.add({}), () => task.addMany([{ payload: { n: 1 } }, { payload: {} }]),
            () => task.debounce('a', {}, { delaySeconds: 1 }), () => task.schedule('a', {}, { everySeconds: 60 }),
            async () => jobs.define('a', { schema, schedules: { a: { everySeconds: 60, payload: {} } } })]) {
            await assert.rejects(call, { name: 'TypeError', message: /schema of .*: n: / });
        }
        await assert.rejects(task.add({ n: 1, day: new Date() }), /day: .*received string/);
        assert.deepEqual((await task.list()).jobs, []);
        const ids = [await task.add({ n: 1 }), await jobs.add(task.name, {})];
        work(t, task.handle(({ n }) => n));
        const [good, bad] = await Promise.all(ids.map((id) => task.wait(id, WAIT_SECONDS)));
        assert.deepEqual([good.payload, good.result, bad.state, bad.attempts], [{ n: 1 }, 2, 'dead', 1]);
    });

    it('continues a trace in a job, also through tx', async (t) => {
        const { context, propagation, trace, SpanKind, SpanStatusCode } = require('@opentelemetry/api'), sdk = require('@opentelemetry/sdk-trace');
        const { AsyncLocalStorageContextManager } = require('@opentelemetry/context-async-hooks');
        const { W3CTraceContextPropagator } = require('@opentelemetry/core');
        const exporter = new sdk.InMemorySpanExporter(), task = jobs.define(unique('traced'), { retryLimit: 0 });
        trace.setGlobalTracerProvider(new sdk.TracerProvider({ spanProcessors: [new sdk.SimpleSpanProcessor({ exporter })] }));
        context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
        propagation.setGlobalPropagator(new W3CTraceContextPropagator());
        await task.add(1, { id: 'untraced' });
        const { traceId, spanId } = await trace.getTracer('shop').startActiveSpan('request', async (span) => {
            await task.addMany(['failed', 'postponed'].map((id) => ({ id, payload: 1 })));
            await task.debounce('debounced', 1, { delaySeconds: 0 });
            await database.libraries.pg.transaction((tx) => task.add(1, { id: 'tx', tx }));
            work(t, task.handle((_, job) => {
                assert.notEqual(job.id, 'failed');
                return job.id === 'postponed' ? job.postpone(3600) : trace.getActiveSpan().spanContext().traceId;
            }));
            return span.spanContext();
        });
        assert.equal((await task.wait('tx', WAIT_SECONDS)).result, traceId);
        await until(() => exporter.getFinishedSpans().length === 5, 'each job has a span');
        const spans = exporter.getFinishedSpans(), { ERROR, UNSET } = SpanStatusCode;
        assert.deepEqual(spans.map((span) => [span.attributes['messaging.message.id'], span.parentSpanContext?.spanId, span.status.code]).sort(), [
            ['debounced', spanId, UNSET], ['failed', spanId, ERROR], ['postponed', spanId, UNSET], ['tx', spanId, UNSET], ['untraced', undefined, UNSET]]);
        assert.equal(spans[0].kind, SpanKind.CONSUMER);
    });

    it("runs under Jest with NestJS's configuration", () =>
        tool('jest', ['--runInBand', '--cacheDirectory', `${project}/cache`], { QUEEN_URL: c.instance.url }));

    it('works beside a second copy of itself', async (t) => {
        const root = `${project}/node_modules/queen-jobs`, required = require(`${root}/dist`);
        assert.deepEqual(Object.keys(require('queen-jobs')).sort(), Object.keys(imported));
        class Bounced extends required.PermanentError {}
        const task = new required.Jobs({ url: c.instance.url }).define(unique('both')), id = await task.add(1);
        work(t, task.handle(() => Promise.reject(new Bounced())));
        assert.equal((await task.wait(id, WAIT_SECONDS)).attempts, 1);
        await assert.rejects(task.list({ state: 'none' }), imported.QueenError);
        assert.deepEqual([new Bounced(), new required.PermanentError(), null].map((error) => error instanceof Bounced), [true, false, false]);

        const { exit } = process, workers = [imported, required].map(({ Jobs }) => new Jobs({ url: c.instance.url }).work({ [task.name]() {} }));
        for (const worker of workers) await worker.stop();
        assert.equal(process.exit, exit);
    });
});
