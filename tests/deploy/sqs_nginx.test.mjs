// The SQS endpoint in an operator's nginx and in the bundled one: the prefix, the classes and nginx's own errors.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, run, signal } from '../lib/instance.mjs';
import { Queen, until, useQueen } from '../lib/queen.mjs';
import { rawConnect } from '../lib/raw_socket.mjs';
import { Sqs, useSqs } from '../lib/sqs.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { assertRoundTrip, scratchDirectory } from './lib/setup.mjs';

const c = useSqs({ workers: 1, env: { QUEEN_FRONT_MAX_REQUESTS: '8', QUEEN_MAX_BODY_BYTES: '4096', QUEEN_ACCESS_LOG: 'true' } });
const read = (file) => fs.readFileSync(`${checkout}/${file}`, 'utf8');

async function startOwn(t, runDir, directives = '', prefix = '/mq') {
    const nginx = await startOwnNginx((address) => `
        ${read('nginx/queen-http.conf').replace('/run/queen', runDir)}
        server {
            listen ${address};
            set $queen_prefix ${prefix};
            ${directives}
            location ^~ /mq/api/ { ${read('nginx/location/api.conf')} fastcgi_pass queen_workers; }
            location ^~ /mq { ${read('nginx/location/sqs.conf')} fastcgi_pass queen_workers; }
            location / { return 200 shop; }
            location ~ \\.xml$ { return 200 shop; }
            location ~ /\\. { deny all; }
        }`);
    const queen = new Queen(nginx);
    t.after(() => {
        queen.close();
        return nginx.stop();
    });
    return new Sqs(queen, { path: '/mq' });
}

async function assertError(sqs, action, input, status, code) {
    for (const [encoding, type] of [['json', 'application/x-amz-json-1.0'], ['query', 'text/xml']]) {
        const answer = await sqs.call(action, input, { encoding });
        assert.deepEqual([answer.status, answer.code, answer.headers['content-type'], answer.headers['x-amzn-query-error']], [status, code, type, `${code};${status < 500 ? 'Sender' : 'Receiver'}`]);
    }
}

async function assertEmptyReceive(sqs) {
    const start = performance.now(), { status, json, headers } = await sqs.call('ReceiveMessage', { QueueUrl: 'q' });
    assert.deepEqual([status, json, headers['content-type'], headers['x-amzn-query-error']], [200, {}, 'application/x-amz-json-1.0', undefined]);
    assert.ok(performance.now() - start > 500, 'it has paused');
}

describe("an operator's nginx", () => {
    it('serves SQS below a prefix, and leaves the site alone', async (t) => {
        for (const prefix of ['/mq', '/mq/']) {
            const sqs = await startOwn(t, c.instance.runDir, '', prefix), { origin } = sqs.queen.url;
            const { name, QueueUrl } = await sqs.create();
            assert.equal(QueueUrl, `${origin}/mq/000000000000/${name}`);
            await sqs.ok('SendMessage', { MessageBody: 'hello' }, { path: new URL(QueueUrl).pathname, encoding: 'query' });
            assert.equal((await sqs.ok('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20 })).Messages[0].Body, 'hello');
            for (const path of ['/mq', '/mq/']) assert.equal((await sqs.call('ReceiveMessage', {}, { path })).code, 'MissingParameter');
            assert.equal((await sqs.queen.post('/', 'Action=ListQueues')).text, 'shop');
            assert.equal((await sqs.queen.post('/mq/', 'Action=ListQueues')).json.code, 'no_such_route');
            await assertRoundTrip(`${origin}/mq`, `${name}-native`);
        }
    });

    it('gives every action the class that the workers give it, and a form that of a receive', async (t) => {
        const classes = Object.fromEntries([...read('app/worker/admission/work.c').matchAll(/\[(WORK_\w+)\] =[^[]*?CLASS_(\w+)/g)].map(([, work, name]) => [work, name.toLowerCase()]));
        const actions = [...read('app/worker/sqs/actions.c').matchAll(/ACTION\(([A-Z]\w+),\s*ACCESS_\w+,\s*(WORK_\w+)/g)];
        assert.ok(actions.length >= 18);
        const sqs = await startOwn(t, c.instance.runDir, 'add_header Class $queen_class always;');
        for (const [, action, work] of actions) assert.equal((await sqs.call(action)).headers.class, classes[work], action);
        assert.equal((await sqs.call('SendMessage', {}, { encoding: 'query' })).headers.class, 'waiting');
    });

    it('does not look for SQS in a native request', async (t) => {
        const sqs = await startOwn(t, c.instance.runDir, 'uninitialized_variable_warn off; add_header Looked $queen_sqs always;');
        assert.match((await sqs.call('ListQueues')).headers.looked, /^POST /);
        assert.equal((await sqs.queen.post('/mq/api/v1/push', { items: [{ queue: 'native', payload: 1 }] })).headers.looked, undefined);
    });

    it('answers for workers that are away, whatever access rules the server has', async (t) => {
        for (const directives of ['', 'satisfy any; allow 127.0.0.1; deny all;']) {
            const sqs = await startOwn(t, `${c.instance.runDir}/missing`, directives);
            await assertError(sqs, 'SendMessage', {}, 503, 'ServiceUnavailable');
            await assertEmptyReceive(sqs);
        }
    });

    it("obeys the server's access rules", async (t) => {
        await assertError(await startOwn(t, c.instance.runDir, 'deny all;'), 'ReceiveMessage', {}, 403, 'AccessDenied');
    });
});

describe('the bundled nginx', () => {
    it('refuses a large body', () => assertError(c.sqs, 'SendMessage', { MessageBody: 'x'.repeat(5000) }, 400, 'InvalidParameterValue'));

    it('logs the action as the path', async () => {
        const actions = ['SendMessageBatch', 'ReceiveMessage', 'DeleteMessage', 'TagQueue'];
        for (const action of actions) await c.sqs.call(action, {}, { headers: { 'X-Request-Id': action } });
        await c.sqs.call('TagQueue', {}, { encoding: 'query', headers: { 'X-Request-Id': 'form' } });
        for (const [id, path] of [...actions.map((action) => [action, action]), ['form', '']]) {
            await until(() => c.instance.log('access').includes(`request_id="${id}" method="POST" path="/sqs/${path}"`), id);
        }
    });

    it('hides a full class from a receive, counts the refusals, and leaves room for sends and deletes', async (t) => {
        const { QueueUrl } = await c.sqs.create(), { keeper } = c.instance.pids();
        signal(keeper, 'SIGSTOP'); // it may miss a refusal that is written while it reads
        t.after(() => signal(keeper, 'SIGCONT'));
        for (let i = 0; i < 8; i++) {
            const connection = await rawConnect(c.instance.url);
            t.after(() => connection.close());
            connection.write('POST / HTTP/1.1\r\nHost: queen\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n');
            assert.equal((await connection.response()).status, 100);
        }
        await c.sqs.ok('SendMessage', { QueueUrl, MessageBody: 'a' });
        assert.equal((await c.sqs.call('DeleteMessage', { QueueUrl, ReceiptHandle: '!' })).code, 'ReceiptHandleIsInvalid');
        await assertEmptyReceive(c.sqs);
        const form = await c.sqs.call('ListQueues', {}, { encoding: 'query' });
        assert.deepEqual([form.status, form.code], [503, 'RequestThrottled']);
        await until(() => fs.readFileSync(`${c.instance.runDir}/nginx/refusals`, 'utf8') === 'waiting\nwaiting\n', 'the refusals are written');
        signal(keeper, 'SIGCONT');
        await until(async () => (await c.queen.get('/metrics/prometheus')).text.includes('queen_refusals_total{class="waiting",reason="front"} 2\n'), 'the refusals are counted');
    });
});

describe('with QUEEN_SQS off', () => {
    const dir = scratchDirectory(), settings = `${dir}/queen.env`;
    fs.writeFileSync(settings, '');
    const off = useQueen({ workers: 1, migrated: true, env: { QUEEN_CONFIG: settings } });
    after(() => fs.rmSync(dir, { recursive: true }));

    it('the bundled nginx knows nothing of SQS', async () => {
        const { runDir } = off.instance;
        for (const file of ['nginx.conf', ...fs.readdirSync(`${runDir}/nginx`).filter((name) => name.endsWith('.conf')).map((name) => `nginx/${name}`)]) {
            assert.doesNotMatch(fs.readFileSync(`${runDir}/${file}`, 'utf8').replaceAll(runDir, ''), /sqs/i, file);
        }
        assert.equal((await new Sqs(off.queen).call('ListQueues')).json.code, 'no_such_route');
    });

    it("a request through an operator's nginx is told of the setting", async (t) => {
        const sqs = await startOwn(t, off.instance.runDir);
        for (const encoding of ['json', 'query']) {
            const { status, code, text } = await sqs.call('ReceiveMessage', { QueueUrl: 'q' }, { encoding });
            assert.equal(status, 400);
            assert.match(code, /UnsupportedOperation$/);
            assert.match(text, /QUEEN_SQS=true/);
        }
    });

    it('a reload turns it on', async () => {
        fs.writeFileSync(settings, 'QUEEN_SQS=true\n');
        await run(`${checkout}/deploy/queen.sh`, ['reload'], { env: off.instance.env });
        await until(async () => (await new Sqs(off.queen).call('ListQueues').catch(() => ({}))).status === 200, 'the endpoint');
    });
});
