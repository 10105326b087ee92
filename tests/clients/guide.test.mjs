// Runs each example of the guide to jobs twice, unedited, with the installed packages.
// The broker is set up as the guide says: in the application's database, without a superuser, and with a read-write token.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { finish, start } from '../e2e/ctl/program.mjs';
import { run, startInstance } from '../lib/instance.mjs';
import { blocksOf, proseOf } from '../lib/markdown.mjs';
import { databaseUrl, postgresBin, psql, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { quiet } from '../lib/quiet.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { allTasksOf, GUIDE, programsOf } from './guide.mjs';
import { nodeProject, pythonProject } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const LANGUAGES = {
    js: { install: nodeProject, interpreter: () => process.execPath, extension: 'mjs', callTest: '' },
    python: { install: pythonProject, interpreter: () => pythonWith('django'), extension: 'py', callTest: 'test_signup()\n' },
};
const ADA = 'Mailed ada@example.com', BOB = 'Mailed bob@example.com';
const PATIENCE_MS = 120000;
const [role, grants] = blocksOf(GUIDE).filter((block) => block.language === 'sql');
const backupGrants = blocksOf('docs/database.md').find((block) => block.text.includes('select on tables to shop'));
const quoted = (pattern) => pattern.exec(proseOf(GUIDE))[1];

it('the guide has no other blocks than these tests and packages.test.mjs run', () => {
    assert.deepEqual(blocksOf(GUIDE).map(({ language }) => language).filter((language) => !LANGUAGES[language]),
        ['console', 'console', 'sql', 'sql', 'console']);
});

for (const [language, { install, interpreter, extension, callTest }] of Object.entries(LANGUAGES)) describe(`the guide in ${language}`, { timeout: 900000 }, () => {
    const programs = programsOf(language), context = {}, workers = [];
    let postgres, queen, project, program, env, url;

    before(async () => {
        [project, program, postgres] = [await install(), await interpreter(), await startPostgres()];
        url = quoted(/`QUEEN_DATABASE_URL=(.+?)`/).replace('HOST', `127.0.0.1:${postgres.port}`);
        for (const sql of ['create role shop login', 'create database shop owner shop', role.text]) await postgres.psql(sql);
        context.instance = await startInstance({ workers: 1, defaultPause: true, env: { QUEEN_DATABASE_URL: url, JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
        queen = new Queen(context.instance);
        const token = await sign({ sub: 'shop', role: quoted(/needs the role `(.+?)`/) });
        env = { QUEEN_URL: context.instance.url, QUEEN_TOKEN: token, QUEENCTL_URL: undefined, PYTHONUNBUFFERED: '1',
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
        await quiet(context.instance, postgres); // The poll of the ended worker must not get the next example's job.
        return lines();
    }
    const mails = (count, meanwhile) => work(programs['Run a first task'].worker, 'mail', count, meanwhile);
    /* Like a task's first add, it waits until the whole broker knows a new queue for a job queue. */
    async function push(queue, payload, count = 1, fields = {}) {
        await post('definitions/create', { queues: { [queue]: { options: {} } } });
        await post('push', { items: Array(count).fill({ queue, payload, ...fields }) });
    }
    const orders = async (total) => Number(await psql(env.DATABASE_URL, `select count(*) from orders where total = ${total}`));

    /* The first worker's handler outlasts the grace time, so the second gets its job. */
    async function deploy({ worker }, round) {
        const tasks = allTasksOf(language), grace = round === 1 ? '0' : '25';
        command('tasks', round === 2 ? tasks : tasks.replace(/console\.log\(.*\)/, 'new Promise(() => setInterval(() => {}, 1000, $&))')
            .replace(/print\(.*\)/, '$&; import time; time.sleep(3600)'));
        const args = blocksOf(GUIDE).at(-1).text.replace('25', grace).trim().split(' ').slice(2);
        const running = worker ? start(...command('worker', worker.replace('25', grace))) : start(context, ['-C', project, program, ...args], { program: 'env', env });
        workers.push(running);
        if (round === 1) await push('mail', { to: 'ada@example.com' });
        await until(() => running.out.includes(ADA), () => running.err, PATIENCE_MS);
        running.child.kill('SIGTERM');
        assert.equal((await running.ended).code, 0, running.err);
        await quiet(context.instance, postgres);
    }

    const EXAMPLES = {
        async 'Run a first task'({ app }) {
            await runApp(app);
            assert.deepEqual(await mails(1), [ADA]);
            assert.equal(workers[0].err, '');
        },
        async 'Check payloads'({ worker, app }, round) {
            assert.deepEqual(await work(worker, 'invoices', 1, () => push('invoices', {}).then(() => runApp(app))), ['Billed 7']);
            assert.deepEqual((await get('jobs/invoices?state=dead')).jobs.map((job) => job.attempts), Array(round).fill(1));
        },
        async 'Run many tasks'({ worker }, round) {
            if (round === 1) return work(worker, 'urgent', 0, () => until(async () => (await get('jobs/news')).counts, 'the queue', PATIENCE_MS));
            for (const [queue, count] of [['news', 100], ['mail', 1], ['urgent', 10]]) await push(queue, { to: queue }, count);
            const lines = await work(worker, 'news', 111);
            assert.deepEqual([lines[0], lines.at(-1)], ['Mailed urgent', 'Mailed news']);
        },
        async 'Add a job in your transaction'({ app }, round) {
            assert.deepEqual(await mails(1, () => runApp(app)), [ADA]);
            assert.equal(await orders(30), round);
        },
        async 'Write only once'({ worker }, round) {
            // The first attempt is postponed after its commit, so the second run gets the same job.
            if (round === 1) {
                const postponing = worker.replace(/\]\)(;?\n)$/, language === 'js' ? '], { around: async (job, run) => { await run(); job.postpone(3600); } })$1'
                    : '], around=lambda job, run: (run(), job.postpone(3600)))$1');
                workers.push(start(...command('worker', postponing)));
                await until(async () => (await get('jobs/orders')).counts, () => workers[0].err, PATIENCE_MS);
                await push('orders', 40, 1, { transactionId: 'order' });
                await until(async () => (await get('jobs/orders/order')).state === 'retrying', () => workers[0].err, PATIENCE_MS);
                workers[0].child.kill('SIGTERM');
                await workers[0].ended;
                await quiet(context.instance, postgres);
            } else {
                await work(worker, 'orders', 0, () => post('jobs/orders/order/run'));
                assert.deepEqual((await get('jobs/orders/order')).history.map(({ outcome }) => outcome), ['postponed', 'completed']);
            }
            assert.equal(await orders(40), 1);
        },
        async 'Delay or move a job'({ app }, round) {
            const began = Date.now(), delays = { 'page-7': 600, 'reminder-7': 7200 };
            await runApp(app);
            const { jobs } = await get('jobs/mail?state=scheduled');
            assert.deepEqual(jobs.map((job) => job.transactionId).sort(), Object.keys(delays));
            for (const { runAt, transactionId } of jobs) {
                const called = Date.parse(runAt) - delays[transactionId] * 1000;
                assert.ok(began <= called && called <= Date.now(), runAt);
                if (round === 2) await post(`jobs/mail/${transactionId}/run`);
            }
            if (round === 2) assert.deepEqual(await mails(2), [ADA, ADA]);
        },
        async 'Run a job every night'({ worker }) {
            const lines = await work(worker, 'reports', 1, async () => {
                await until(async () => (await get('schedules/reports/nightly')).overlap === 'skip', 'the schedule', PATIENCE_MS);
                await finish(context, quoted(/`queenctl (schedule .+?)`/).split(' '), { env });
            });
            assert.equal(lines[0], 'sales');
        },
        async 'Limit each customer'({ app }) {
            await runApp(app);
            for (const [key, held] of [['ada', 7], ['bob', 5]]) await until(async () => (await get(`flows/${key}`)).held === held, key, PATIENCE_MS);
            const began = Date.now();
            assert.deepEqual((await mails(20)).sort(), [...Array(10).fill(ADA), ...Array(10).fill(BOB)]);
            assert.ok(Date.now() - began >= 1000, "Bob's sixth job waits for a cooldown");
        },
        async 'Run a job after many others'({ app }) {
            await runApp(app);
            await until(async () => (await get('jobs/mail')).counts.held === 1, 'the final job is held', PATIENCE_MS);
            assert.equal((await mails(3))[2], 'Mailed editor');
        },
        async 'Log and trace jobs'({ worker }, round) {
            if (round === 1) return assert.deepEqual(await work(worker, 'mail', 2, () => push('mail', { to: 'ada@example.com' })), ['Starting mail', ADA]);
            await post('configure', { queue: 'mail', options: { retryLimit: 0 } });
            assert.match((await work(worker, 'mail', 2, () => push('mail', null))).join(), /^Starting mail,Attempt 1 failed: .*(null|None)/);
        },
        // Without a token, any request would fail.
        'Write a unit test': ({ test }) => finish(context, command('signup', test + callTest)[1], { program, env: { QUEEN_URL: env.QUEEN_URL } }),
        Deploy: deploy,
    };

    it('has a test for each example', () => assert.deepEqual(Object.keys(programs).filter((heading) => !EXAMPLES[heading]), []));

    for (const [heading, check] of Object.entries(EXAMPLES)) for (const round of [1, 2]) {
        it(`${heading}, run ${round}`, async (t) => {
            t.after(() => workers.splice(0).forEach(({ child }) => child.kill('SIGKILL')));
            const files = programs[heading] ?? {};
            if (files.tasks) command('tasks', files.tasks);
            await check(files, round);
        });
    }

    if (language === 'js') {
        it("lets the application's role dump its tables together with the receipts, also after a migration", async () => {
            const file = `${project}/shop.dump`, dump = () => run(`${postgresBin}/pg_dump`, ['-Fc', '-Z0', '-f', file, env.DATABASE_URL]);
            await assert.rejects(dump(), /permission denied/);
            await psql(url, backupGrants.text.repeat(2));
            await psql(url, 'create table queen.of_a_later_release (id serial)');
            await dump();
            await postgres.psql('create database restored owner shop');
            const restored = (user) => databaseUrl([postgres], { user, database: 'restored' });
            await run(`${postgresBin}/pg_restore`, ['--single-transaction', '-d', restored('queen'), file]);
            assert.equal(await psql(restored('shop'), 'select count(*) from queen.job_receipts, orders where total = 40'), '1');
        });
    }
});
