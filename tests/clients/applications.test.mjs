// The Express and Flask examples, and the packages' handlers for the runner, with a broker that requires a token.
import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { startHandler, startWorker } from '../e2e/ctl/worker.mjs';
import { freePort, run } from '../lib/instance.mjs';
import { ackOf } from '../lib/jobs.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { query, unique, until, useQueen } from '../lib/queen.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { checkNodeTypes, nodeProject, pythonProject } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const KEY = randomBytes(24);
const AWKWARD = ' a/b?c#d%e é+\'"';

const FRAMEWORKS = {
    Express: {
        install: nodeProject,
        files: ['docs/examples/express_app.mjs', 'tests/clients/applications/probe.mjs'],
        command: async (name) => [process.execPath, `${name}.mjs`],
        checkTypes: (project) => checkNodeTypes(project, 'express_app.mjs'),
        exception: /^HTTP 500: RangeError: no user <7>\n +at /,
        pages: { throw: /^HTTP 500: RangeError: no user <7>\n +at /, missing: /^HTTP 404: Cannot POST \/bare\/missing$/ },
        otherMode: [{ NODE_ENV: 'production' }, /^HTTP 500: Internal Server Error$/],
    },
    Flask: {
        install: pythonProject,
        worker: async () => [await pythonWith('flask'), '-m', 'flask', '--app', 'flask_app', 'work'],
        files: ['docs/examples/flask_app.py', 'tests/clients/applications/probe.py'],
        command: async (name, port) => [await pythonWith('flask'), '-m', 'flask', '--app', name, 'run', '--no-reload', '--port', port],
        checkTypes: async (cwd) => run(await pythonWith('mypy'), ['-m', 'mypy', '--strict', '--python-executable', await pythonWith('flask'), 'flask_app.py'], { cwd }),
        exception: /^HTTP 500: ValueError: no user <7>\nTraceback /,
        pages: { throw: /^HTTP 500: 500 Internal Server Error: The server [^<]*$/, abort: /^HTTP 400: 400 Bad Request: no user <7>$/ },
        otherMode: [{ FLASK_DEBUG: '1' }, /^HTTP 500: ValueError: no user <7>/],
    },
};

for (const [name, framework] of Object.entries(FRAMEWORKS)) describe(`jobs in ${name}`, { timeout: 600000, concurrency: 4 }, () => {
    const context = useQueen({ workers: 1, defaultPause: true, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
    const servers = [];
    let project, token, env, app, worker, probe;

    async function serve(program, more = {}) {
        const port = String(await freePort());
        const server = start(context, ['-C', project, ...await framework.command(program, port)], { program: 'env', env: { ...env, PORT: port, ...more } });
        servers.push(server);
        server.url = `http://127.0.0.1:${port}`;
        server.send = async (method, path, body, headers) => {
            const response = await fetch(server.url + path, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json', ...headers } });
            return response.ok ? response.json() : response.status;
        };
        await until(() => server.code !== undefined || server.send('GET', '/').catch(() => false), () => server.err, 120000);
        return server;
    }
    async function jobQueue(options = {}, queue = unique(AWKWARD.trim())) {
        assert.equal((await context.queen.post('/api/v1/configure', { queue, options: { profile: 'jobs', ...options } }, bearer(token))).status, 200);
        return queue;
    }
    const work = (t, queue, url, ...args) => startWorker(t, context, queue, ['--post', url, '--keep-result', '--dead-on', '422', ...args], { env });
    async function call(method, args, more) {
        const { value, error } = await probe.send('POST', '/call', { method, args, ...more });
        if (error) throw new Error(error);
        return value;
    }
    const add = (queue, payload, options, end) => call('add', [queue, payload], { options, end });

    before(async () => {
        project = await framework.install(...framework.files);
        token = await sign({ sub: 'shop', role: 'admin' });
    });
    // The hooks of a suite may start together.
    before(async () => {
        await until(() => context.queen && token, 'the broker and the packages', 300000);
        await context.instance.psql(blocksOf('docs/recipes/sql-outbox.md')[0].text);
        env = { QUEEN_URL: context.instance.url, QUEEN_TOKEN: token, QUEENCTL_TOKEN: token, QUEENCTL_WORK_SECRET: `whsec_${KEY.toString('base64')}`,
            DATABASE_URL: `postgresql://shop@/queen?host=${context.instance.runDir}/postgres` };
        [app, probe] = await Promise.all([serve(`${name.toLowerCase()}_app`, { QUEENCTL_WORK_SECRET: '' }),
            serve('probe', { QUEENCTL_WORK_SECRET: `${env.QUEENCTL_WORK_SECRET} whsec_b2xk\n` })]);
        worker = app;
        if (framework.worker) servers.push(worker = start(context, ['-C', project, ...await framework.worker()], { program: 'env', env }));
        await until(async () => (await context.queen.get('/api/v1/jobs/exports', bearer(token))).status === 200, () => worker.err, 120000);
    });
    after(async () => {
        for (const { child } of servers) child.kill('SIGKILL');
        await Promise.all(servers.map(({ ended }) => ended));
        if (project) fs.rmSync(project, { recursive: true });
    });

    it('passes the strict type check', () => framework.checkTypes(project));

    async function exportsRun() {
        const begin = async (pages, headers) => (await app.send('POST', '/exports', { pages }, headers)).id;
        for (let i = 0; i < 2; i++) assert.equal(await begin(2, { 'Idempotency-Key': 'first' }), 'first');
        assert.deepEqual(await app.send('GET', '/exports/first?wait'), { state: 'completed', progress: null, result: { link: '/downloads/first.csv' } });
        assert.deepEqual(await app.send('DELETE', '/exports/first'), { cancelled: false });
        const invalid = await call('wait', ['exports', await begin('many')]);
        assert.deepEqual([invalid.state, invalid.attempts], ['dead', 1]);
        assert.match(invalid.lastError, /^\S*PermanentError: pages must be a whole number\n/);
        const long = `/exports/${await begin(1e6)}`;
        await until(async () => (await app.send('GET', long)).progress === 0, 'progress');
        assert.deepEqual(await app.send('DELETE', long), { cancelled: true });
        assert.equal((await app.send('GET', `${long}?wait`)).state, 'cancelled');
        assert.equal(await app.send('GET', '/exports/none'), 404);
    }

    async function ordersCommit() {
        assert.equal(await app.send('POST', '/orders', {}), 500);
        const { id } = await app.send('POST', '/orders', { total: 30 });
        assert.equal((await call('wait', ['receipts', `receipt-${id}`])).state, 'completed');
        await until(() => worker.out.includes(`Sent the receipt for order ${id}\n`), () => worker.out);
        assert.equal(await context.instance.psql('select total from public.orders'), '30');
    }

    it('the application, which has no secret,', async (t) => {
        await t.test('runs, reports and cancels exports', exportsRun);
        await t.test('commits an order with its job', ordersCommit);
        await t.test('finishes a running job after SIGTERM', async () => {
            const id = await add('exports', { pages: 20 });
            await until(async () => (({ progress, result }) => progress ?? result)(await call('get', ['exports', id])), 'the job starts');
            worker.child.kill();
            assert.equal((await worker.ended).code, 0, worker.err);
            const { state, attempts } = await call('get', ['exports', id]);
            assert.deepEqual([state, attempts], ['completed', 1]);
        });
    });

    it('tells the runner of a permanent error and a postponement, and a job of its last attempt', async (t) => {
        const queue = await jobQueue({ retryLimit: 0 }), ended = async (payload) => call('wait', [queue, await add(queue, payload)]);
        work(t, queue, `${probe.url}/jobs/probe`);
        assert.match((await ended('permanent')).lastError, /^HTTP 422: \S*PermanentError: no user\n/);
        assert.deepEqual((await ended('postpone')).history.map(({ outcome }) => outcome), ['postponed', 'completed']);
        if (name === 'Express') {
            assert.equal((await ended('unawaited')).state, 'completed');
            assert.match((await ended('circular')).lastError, /Circular/);
        }
        assert.deepEqual((await ended('last')).result, [queue, true]);
    });

    for (const form of name === 'Flask' ? ['Jobs', 'AsyncJobs'] : []) {
        it(`runs an async function in the handler of ${form}`, async (t) => {
            const queue = await jobQueue();
            work(t, queue, `${probe.url}/jobs/${form}`);
            assert.equal((await call('wait', [queue, await add(queue, 1)])).result, 'ran');
        });
    }

    for (const [way, end] of [['over HTTP', undefined], ['in a transaction', 'commit']]) {
        it(`adds jobs with an id, a delay or a key ${way}`, async (t) => {
            const queue = await jobQueue(), payload = ['é', { text: '\0%s $1' }];
            const rolledBack = await add(queue, 0, {}, 'rollback');
            assert.equal(await add(queue, payload, { id: AWKWARD }, end), AWKWARD);
            const later = await add(queue, null, { delaySeconds: 3600 }, end);
            const keyed = await add(queue, 'key', { uniqueKey: 'k' }, end);
            await until(async () => await call('get', [queue, keyed]) && call('get', [queue, later]), 'the jobs appear');
            assert.equal(await add(queue, 'key again', { uniqueKey: 'k' }), keyed);
            work(t, queue, `${probe.url}/jobs/probe`);
            assert.deepEqual((await call('wait', [queue, AWKWARD])).result, { payload, id: AWKWARD, attempt: 1 });
            assert.equal((await call('wait', [queue, later, 0.05])).state, 'scheduled');
            assert.deepEqual([await call('cancel', [queue, later]), await call('cancel', [queue, rolledBack])], [true, false]);
            assert.deepEqual([await call('get', [queue, rolledBack]), await call('wait', [queue, rolledBack, 0.05])], [null, null]);
        });
    }

    it("keeps an exception's text, leaves the retry to the runner, and outlasts a refused progress report", async (t) => {
        const queue = await jobQueue({ retryDelay: 1 });
        work(t, queue, `${probe.url}/jobs/probe`);
        const { result, history } = await call('wait', [queue, await add(queue, 'throw')]);
        assert.equal(result.attempt, 2);
        assert.match(history[0].error, framework.exception);
        assert.equal((await call('wait', [queue, await add(queue, 'large progress')])).result.attempt, 1);
        await until(() => /progress of a job was not stored/.test(probe.err), 'the warning');
    });

    it('keeps the group of a wait from one poll to the next', async (t) => {
        const { queen } = context, queue = await jobQueue({}, unique()), id = await add(queue, 1);
        const take = async (consumerGroup) =>
            (await queen.get(`/api/v1/pop/queue/${queue}${query({ consumerGroup, subscriptionMode: 'all' })}`, bearer(token))).json.messages[0];
        const message = await take('a&b');
        const afterPolls = [() => take('second'), () => queen.post('/api/v1/ack', ackOf(message, 'completed'), bearer(token))];
        const { url } = await startHandler(t, async ({ url: path, response }) => {
            const { status, json } = await queen.get(path.replace(/timeout=\d+/, 'timeout=1'), bearer(token));
            await afterPolls.shift()?.();
            response.writeHead(status).end(JSON.stringify(json));
        });
        const job = await call('wait', [queue, id], { client: { url: new URL(url).origin } });
        assert.deepEqual([job.consumerGroup, job.state], ['a&b', 'completed']);
    });

    it('completes a job whose result is not JSON', async (t) => {
        const queue = await jobQueue({ retryLimit: 0 });
        work(t, queue, `${probe.url}/jobs/probe`);
        assert.equal((await call('wait', [queue, await add(queue, 'odd result')])).state, 'completed');
        await until(() => /result of a job was not stored/.test(probe.err), 'the warning');
    });

    it('stops a cancelled handler at its next progress report', async (t) => {
        const queue = await jobQueue(), id = await add(queue, 'loop');
        const runner = work(t, queue, `${probe.url}/jobs/probe`);
        await until(async () => (await call('get', [queue, id])).progress === 1, 'progress');
        runner.child.kill('SIGSTOP'); // So it cannot close the request.
        assert.equal(await call('cancel', [queue, id]), true);
        await until(() => probe.out.includes(`stopped ${id}`), 'the handler stops');
    });

    if (name === 'Express') {
        it('aborts the signal when the runner closes the request', async (t) => {
            const queue = await jobQueue({ retryDelay: 1 }), id = await add(queue, 'hang');
            work(t, queue, `${probe.url}/jobs/probe`, '--timeout', '1s');
            await until(() => probe.out.includes(`stopped ${id}`), 'the handler stops');
        });
        it('says when a body parser has taken the body', async (t) => assert.match(await errorAt(t, `${probe.url}/jobs/parsed`), /before the body parser/));
    }

    it('refuses a request without a current signature, and does not start without a secret', async () => {
        const now = Math.floor(Date.now() / 1000);
        const signed = (key, time, body = '1') => ({
            'Webhook-Id': 'a', 'Webhook-Timestamp': time, 'Webhook-Signature': `v1,b2xk v1,${createHmac('sha256', key).update(`a.${time}.${body}`).digest('base64')}`,
            ...Object.fromEntries(['Queue', 'Transaction-Id', 'Attempt', 'Lease-Id', 'Group', 'Offset'].map((field) => [`Queen-Job-${field}`, '1'])),
        });
        assert.equal((await probe.send('POST', '/jobs/probe', 1, signed(KEY, now))).payload, 1);
        for (const headers of [{}, signed('other', now), signed(KEY, now - 3600), signed(KEY, 'soon'), signed(KEY, now, '2')]) {
            assert.equal(await probe.send('POST', '/jobs/probe', 1, headers), 401);
        }
        const unsigned = await serve('probe', { QUEENCTL_WORK_SECRET: '' });
        assert.match(unsigned.err, /QUEENCTL_WORK_SECRET must be/);
        assert.equal(unsigned.code, 1);
    });

    it('reports bad input, a wrong token and a wrong URL', async () => {
        await assert.rejects(add('q', 1, { id: '..' }), /cannot be empty/);
        await assert.rejects(add('q', 1, { delay: 5 }), /delay/);
        await assert.rejects(add('q', 1, { delaySeconds: 1e12 }), /Queen answered 400/);
        await assert.rejects(call('get', ['q', 'a'], { client: { token: 'wrong' } }), /Queen answered 401/);
        await assert.rejects(call('get', ['q', 'a'], { client: { url: `${context.instance.url}/api/v1` } }), /Queen answered 404/);
    });

    async function errorAt(t, url) {
        const queue = await jobQueue({ retryLimit: 0 });
        work(t, queue, url);
        return (await call('wait', [queue, await add(queue, {})])).lastError;
    }

    it("keeps the text of the framework's own error pages", async (t) => {
        for (const [kind, expected] of Object.entries({ ...framework.pages, json: /^HTTP 400: no user <7>\n\{/ })) {
            assert.match(await errorAt(t, `${probe.url}/bare/${kind}`), expected);
        }
        const [mode, expected] = framework.otherMode;
        assert.match(await errorAt(t, `${(await serve('probe', mode)).url}/bare/throw`), expected);
    });
});
