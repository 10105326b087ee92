// Runs each task of the guide to jobs twice, unedited, with the installed packages.
// The broker is set up as the guide says: in the application's database, without a superuser, and with a read-write token.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { finish, start } from '../e2e/ctl/program.mjs';
import { startInstance } from '../lib/instance.mjs';
import { blocksOf, proseOf } from '../lib/markdown.mjs';
import { databaseUrl, psql, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { quiet } from '../lib/quiet.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { GUIDE, programsOf } from './guide.mjs';
import { nodeProject, pythonProject } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const LANGUAGES = {
    js: { install: nodeProject, interpreter: () => process.execPath, extension: 'mjs', callTest: '' },
    python: { install: pythonProject, interpreter: () => pythonWith('flask'), extension: 'py', callTest: 'test_signup()\n' },
};
const ADA = 'Mailed ada@example.com', BOB = 'Mailed bob@example.com';
const PATIENCE_MS = 120000;
const quoted = (pattern) => pattern.exec(proseOf(GUIDE))[1];

it('the guide has no other blocks than these tests and packages.test.mjs run', () => {
    assert.deepEqual(blocksOf(GUIDE).map(({ language }) => language).filter((language) => !LANGUAGES[language]), ['console', 'console', 'sql', 'sql']);
});

for (const [language, { install, interpreter, extension, callTest }] of Object.entries(LANGUAGES)) describe(`the guide in ${language}`, { timeout: 900000 }, () => {
    const programs = programsOf(language), context = {}, workers = [];
    let postgres, queen, project, program, env;

    before(async () => {
        [project, program, postgres] = [await install(), await interpreter(), await startPostgres()];
        const [role, grants] = blocksOf(GUIDE).filter((block) => block.language === 'sql');
        const url = quoted(/`QUEEN_DATABASE_URL=(.+?)`/).replace('HOST', `127.0.0.1:${postgres.port}`);
        for (const sql of ['create role shop login', 'create database shop owner shop', role.text]) await postgres.psql(sql);
        context.instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url, JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
        queen = new Queen(context.instance);
        const token = await sign({ sub: 'shop', role: quoted(/needs the role `(.+?)`/) });
        env = { QUEEN_URL: context.instance.url, QUEEN_TOKEN: token, QUEENCTL_TOKEN: token, PYTHONUNBUFFERED: '1',
            DATABASE_URL: databaseUrl([postgres], { user: 'shop', database: 'shop' }) };
        await psql(url, grants.text);
        await psql(env.DATABASE_URL, quoted(/`(create table .+?)`/));
    });
    after(async () => {
        queen?.close();
        await context.instance?.stop();
        await postgres?.remove();
        if (project) fs.rmSync(project, { recursive: true });
    });

    const get = async (path) => (await queen.get(`/api/v1/${path}`, bearer(env.QUEEN_TOKEN))).json;
    const post = async (path, body = {}) => assert.ok((await queen.post(`/api/v1/${path}`, body, bearer(env.QUEEN_TOKEN))).status < 300, path);

    function command(name, text) {
        const file = `${project}/${name}.${extension}`;
        fs.writeFileSync(file, text);
        return [context, [file], { program, env }];
    }

    async function runApp(text, output = '') {
        const { out, err } = await finish(...command('app', text));
        assert.deepEqual([out, err], [output, '']);
    }

    /* Runs a worker until it has printed that many lines, and the queue has no job left to run. Resolves to the lines. */
    async function work(text, queue, count, meanwhile = () => {}) {
        const worker = start(...command('worker', text));
        const lines = () => worker.out.split(/\n|(?=Mailed)/).filter(Boolean); // Python's threads write a line and its end separately.
        workers.push(worker);
        const counts = async () => (await get(`jobs/${queue}`)).counts, log = () => worker.out + worker.err;
        await until(counts, log, PATIENCE_MS);
        await meanwhile();
        await until(() => lines().length >= count, log, PATIENCE_MS);
        await until(() => counts().then(({ ready, running, retrying }) => ready + running + retrying === 0), log, PATIENCE_MS);
        worker.child.kill('SIGTERM');
        await worker.ended;
        await quiet(context.instance, postgres); // The poll of the ended worker must not get the next task's job.
        return lines();
    }
    const mails = (count, meanwhile) => work(programs['Run a worker'].worker, 'mail', count, meanwhile);
    const push = (queue, to, count = 1) => post('push', { items: Array(count).fill({ queue, payload: { to } }) });

    /* The application leaves one delayed mail, which is due that long after its last call. */
    async function assertDelays(app, id, seconds) {
        const began = Date.now();
        await runApp(app);
        const { jobs } = await get('jobs/mail?state=scheduled');
        assert.deepEqual(jobs.map((job) => job.transactionId), [id]);
        const called = Date.parse(jobs[0].runAt) - seconds * 1000;
        assert.ok(began <= called && called <= Date.now(), jobs[0].runAt);
    }

    const TASKS = {
        async 'Run a worker'() {
            assert.deepEqual(await mails(1, () => push('mail', 'ada@example.com')), [ADA]);
            assert.deepEqual([workers[0].code, workers[0].err], [0, '']);
        },
        async 'Add a job'({ app }) {
            assert.deepEqual(await mails(1, () => runApp(app)), [ADA]);
        },
        async 'Add a job in your transaction'({ app }, round) {
            assert.deepEqual(await mails(1, () => runApp(app)), [ADA]);
            assert.equal(await psql(env.DATABASE_URL, 'select count(*) from orders'), String(round));
        },
        async 'Retry and replay'({ worker, app }, round) {
            assert.deepEqual(await work(worker, 'charges', 2, () => runApp(app, 'dead\n')), ['Giving up', 'Giving up']);
            assert.equal((await get('jobs/charges')).counts.dead, round);
        },
        async 'Delay or move a job'({ app }, round) {
            await assertDelays(app, 'reminder-7', 7200);
            if (round === 2) assert.deepEqual(await mails(1, () => post('jobs/mail/reminder-7/run')), [ADA]);
        },
        async 'Run a job every night'({ worker }) {
            const lines = await work(worker, 'reports', 1, async () => {
                await until(async () => (await get('schedules/reports/nightly')).overlap === 'skip', 'the schedule', PATIENCE_MS);
                await finish(context, quoted(/`queenctl (schedule .+?)`/).split(' '), { env });
            });
            assert.equal(lines[0], 'sales');
        },
        'Show progress and a result': ({ worker, app }) => work(worker, 'exports', 0, () => runApp(app, '/downloads/orders.csv\n')),
        async 'Run once after many edits'({ app }, round) {
            await assertDelays(app, 'page-7', 600);
            if (round === 2) assert.deepEqual(await mails(1, () => post('jobs/mail/page-7/run')), [ADA]);
        },
        async 'Limit each customer'({ app }) {
            await runApp(app);
            for (const [key, held] of [['ada', 7], ['bob', 5]]) await until(async () => (await get(`flows/${key}`)).held === held, key, PATIENCE_MS);
            const began = Date.now();
            assert.deepEqual((await mails(20)).sort(), [...Array(10).fill(ADA), ...Array(10).fill(BOB)]);
            assert.ok(Date.now() - began >= 1000, "Bob's sixth job waits for a cooldown");
        },
        async 'Put urgent jobs first'({ worker }) {
            await work(worker, 'urgent', 0);
            await push('mail', 'bob@example.com', 10);
            await push('urgent', 'ada@example.com', 10);
            assert.equal((await work(worker, 'mail', 20))[0], ADA);
        },
        async 'Run a job after many others'({ worker, app }) {
            assert.match((await work(worker, 'albums', 1, () => runApp(app))).join(), /^Published without \[ ?'b.txt' ?\]$/);
        },
        'Write a unit test': ({ test }) => finish(context, command('signup', test + callTest)[1], { program, env: { QUEEN_URL: 'none' } }),
        async Deploy({ worker }, round) {
            if (round === 2) return assert.deepEqual(await work(worker, 'mail', 1), [ADA]);
            // The first worker's handler outlasts the grace time, so the second gets its job.
            const stubborn = start(...command('worker', worker.replace('25', '0').replace(/console\.log\(.*\)/, 'new Promise(() => setInterval(() => {}, 1000, $&))')
                .replace(/print\(.*\)/, '$&; import time; time.sleep(3600)')));
            workers.push(stubborn);
            await push('mail', 'ada@example.com');
            await until(() => stubborn.out.includes(ADA), () => stubborn.err, PATIENCE_MS);
            stubborn.child.kill('SIGTERM');
            await until(() => stubborn.code === 0, 'the worker exits');
            await quiet(context.instance, postgres);
        },
    };

    it('has a test for each task', () => assert.deepEqual(Object.keys(programs), Object.keys(TASKS)));

    for (const [heading, check] of Object.entries(TASKS)) for (const round of [1, 2]) {
        it(`${heading}, run ${round}`, async (t) => {
            t.after(() => workers.splice(0).forEach(({ child }) => child.kill('SIGKILL')));
            await check(programs[heading], round);
        });
    }
});
