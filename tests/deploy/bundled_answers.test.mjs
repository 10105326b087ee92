// The bundled nginx is built on the files for locations. It answers as that of 1.1.0, which had those for a server block.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect } from 'node:http2';
import { createServer } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { after, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { checkout, freePort, run } from '../lib/instance.mjs';
import { rawConnect } from '../lib/raw_socket.mjs';
import { skipWithout } from '../lib/release.mjs';
import { until } from '../lib/wait.mjs';
import { curl, makeCertificate, scratchDirectory } from './lib/setup.mjs';
import { startRecorder } from './lib/site.mjs';

const RELEASE = 'ab1ad7e3', MAX_BODY = 2000;
const dir = scratchDirectory();
fs.chmodSync(dir, 0o777);
const recorder = await startRecorder(`${dir}/worker.sock`);
after(() => {
    recorder.close();
    fs.rmSync(dir, { recursive: true });
});

/* Starts the bundled nginx of the release, or with no release that of the checkout. Resolves to {url, runDir}. */
async function startBundled(t, release, settings) {
    const runDir = fs.mkdtempSync(`${dir}/run-`), port = await freePort();
    fs.chmodSync(runDir, 0o755);
    fs.mkdirSync(`${runDir}/bin`);
    if (release) {
        await run('git', ['-C', checkout, 'archive', '-o', `${runDir}/files.tar`, release, 'nginx', 'deploy/front-end.sh']);
        await run('tar', ['-xf', `${runDir}/files.tar`, '-C', `${runDir}/bin`, '--transform', 's,^deploy/,,']);
    } else {
        fs.cpSync(`${checkout}/nginx`, `${runDir}/bin/nginx`, { recursive: true });
        fs.cpSync(`${checkout}/deploy/front-end.sh`, `${runDir}/bin/front-end.sh`);
    }
    const env = {
        PATH: `${process.env.PATH}:/usr/sbin`, QUEEN_RUN_DIR: runDir, QUEEN_BIND: '127.0.0.1', QUEEN_PORT: String(port),
        QUEEN_SOCKET: `${dir}/worker.sock`, QUEEN_MAX_BODY_BYTES: String(MAX_BODY), ...settings,
    };
    await run(`${runDir}/bin/front-end.sh`, ['write'], { env });
    const nginx = spawn('nginx', ['-e', 'stderr', '-p', runDir, '-c', 'nginx.conf', '-g', 'daemon off; master_process off;'], { env, stdio: 'ignore' });
    t.after(() => nginx.kill('SIGKILL'));
    await until(async () => (await curl(`http://127.0.0.1:${port}/`)).status !== 0, 'nginx listens');
    return { url: `http://127.0.0.1:${port}`, runDir };
}

const request = (method, target, headers = '', body = '') => `${method} ${target} HTTP/1.1\r\nHost: queen\r\nX-Request-Id: same\r\n${headers}${body && `Content-Length: ${body.length}\r\n`}\r\n${body}`;
const LARGE = 'x'.repeat(MAX_BODY + 1), SEND = 'X-Amz-Target: AmazonSQS.SendMessage\r\n', SIGNED = 'Authorization: a/sqs/aws4_request\r\n';
const NAMES = ['q', '..', '../../../..', '%2e%2e', 'a%2Fb', 'a//b', '%71', 'a%3Fb%0A', 'a#b', '../../../../dashboard/main.js', '../../../../.queen/error'];
const TARGETS = [
    '/', '/?a', '/nothing', '//', '/apiary', '/api', '/api/', '/health', '/health/x', '/metrics/prometheus', '/streams/v1/cycle',
    '/api/v1/push', '/api/v1/push?a', '/api/v1/transaction', '/api/v1/ack', '/api/v1/ack/batch',
    '/dashboard/', '/dashboard/style.css', '/dashboard/absent.js', '/dashboard/package.json', '/dashboard/libraries/chart.js',
    '/sqs', '/000000000000/a%20b', '/.queen/',
    ...NAMES.flatMap((name) => [`/api/v1/pop/queue/${name}`, `/api/v1/kv/n/${name}`, `/api/v1/kv/n/${name}?die`]),
];
const REQUESTS = [
    ...TARGETS.flatMap((target) => [
        request('GET', target),
        request('GET', target, 'Queen-Balancer: 1\r\n'),
        request('TRACE', target),
        request('DELETE', target),
        ...['', SEND, SIGNED].flatMap((headers) => [request('POST', target, headers, '{}'), request('POST', target, headers, LARGE)]),
        request('POST', target, 'Transfer-Encoding: chunked\r\n') + 'zz\r\n',
        request('POST', target, 'Transfer-Encoding: chunked\r\n') + `${LARGE.length.toString(16)}\r\n${LARGE}\r\n0\r\n\r\n`,
    ]),
    ...['api', 'error', 'method', 'full', 'dashboard', 'sqs', 'sqs/error/empty'].flatMap((name) => [
        request('GET', `/.queen/${name}`),
        request('POST', `/.queen/${name}`, SEND, '{}'),
    ]),
    request('GET', '/x/../api/v1/pop/queue/q'),
    request('GET', '/%61pi/v1/pop/queue/q'),
    'nonsense\r\n\r\n',
    'GET /health HTTP/9.9\r\n\r\n',
    'GET /health HTTP/1.1\r\n\r\n',
    'GET /health HTTP/1.0\r\n\r\n',
    request('GET', '/../x'),
    request('GET', 'http://queen/api/v1/pop/queue/q'),
    request('GET', `/api/v1/${'x'.repeat(20000)}`),
    request('GET', '/health', `X-Long: ${'x'.repeat(20000)}\r\n`),
    request('GET', '/health', ['Authorization', 'Origin', 'Content-Type', 'If-Match', 'If-None-Match'].map((name) => `${name}: ${'x'.repeat(14000)}\r\n`).join('')),
    request('POST', '/api/v1/push', 'Transfer-Encoding: gzip\r\n'),
];

/* What the client and the worker see of one request, without the values that differ each time or in each release. */
async function outcomeOf({ url }, text) {
    const connection = await rawConnect(url);
    connection.write(text);
    const { status, headers, body } = await connection.response().finally(() => connection.close());
    for (const name of ['date', 'last-modified', 'etag', 'retry-after', 'x-request-id']) headers[name] &&= 'present';
    const isFile = 'content-security-policy' in headers;
    if (isFile) delete headers['content-length'];
    return { status, headers, body: isFile ? '' : String(body), targets: recorder.targets.splice(0) };
}

describe('the bundled nginx answers as that of 1.1.0', { skip: skipWithout(RELEASE, 'the comparison of the bundled nginx') }, () => {
    const startBoth = (t, settings) => Promise.all([RELEASE, null].map((release) => startBundled(t, release, settings)));

    for (const [situation, settings, status] of [
        ['by default', {}, 200],
        ['with SQS', { QUEEN_SQS: 'true' }, 200],
        ['without workers', { QUEEN_SQS: 'true', QUEEN_SOCKET: `${dir}/absent.sock` }, 503],
    ]) it(situation, async (t) => {
        const [released, current] = await startBoth(t, settings);
        assert.equal((await outcomeOf(current, request('GET', '/api/v1/pop/queue/..'))).status, status);
        const differences = [];
        for (const text of REQUESTS) {
            const before = await outcomeOf(released, text), now = await outcomeOf(current, text);
            if (!isDeepStrictEqual(before, now)) differences.push(JSON.stringify([text.slice(0, 120), before, now]));
        }
        assert.deepEqual(differences, []);
    });

    it('for a large body over HTTP/2', async (t) => {
        const { certificate, key } = await makeCertificate(dir);
        for (const { url } of await startBoth(t, { QUEEN_TLS_CERTIFICATE: certificate, QUEEN_TLS_KEY: key })) {
            const session = connect(url.replace('http', 'https'), { rejectUnauthorized: false });
            t.after(() => session.destroy());
            const stream = session.request({ ':method': 'POST', ':path': '/api/v1/push', 'content-length': LARGE.length });
            await once(stream.end(LARGE), 'response');
            assert.equal(await readText(stream), `{"error":"request body over ${MAX_BODY} bytes","code":"body_too_large"}`);
        }
    });
});

it('names the line of a write by its route, size and credentials', async (t) => {
    const bundled = await startBundled(t, null, { QUEEN_MAX_BODY_BYTES: '200000' });
    const end = 'e'.repeat(22), credentials = `X-Queen-Tenant: acme\r\nAuthorization: Bearer start.${end}\r\n`;
    for (const [line, ...parts] of [
        ['push.small..', 'POST', '/api/v1/push', '', '{}'],
        [`transaction.medium.acme.${end}`, 'POST', '/api/v1/transaction', credentials, ' '.repeat(10000)],
        ['cycle.large..', 'POST', '/streams/v1/cycle', '', ' '.repeat(100000)],
        ['ephemeral.small..', 'POST', '/api/v1/ephemeral/push', '', '{}'],
        [`PUT.small.acme.${end}`, 'PUT', '/api/v1/kv/a/b?c', credentials, '{}'],
        [undefined, 'POST', '/api/v1/push', `${credentials}Origin: http://page.example\r\n`, '{}'],
        [undefined, 'POST', '/api/v1/push?a', '', '{}'],
        [undefined, 'POST', '/api/v1/ack', '', '{}'],
        [undefined, 'GET', '/api/v1/push'],
    ]) {
        assert.deepEqual((await outcomeOf(bundled, request(...parts))).targets, [parts[1]]);
        assert.equal(recorder.lines.at(-1), line, `${parts[0]} ${parts[1]}`);
    }
});

it('a push that a worker took stays of unknown outcome, even if its line has become full', async (t) => {
    const socket = `${dir}/dying.sock`, started = Math.floor(Date.now() / 100);
    const { url, runDir } = await startBundled(t, null, { QUEEN_SOCKET: socket });
    const worker = createServer((connection) => connection.once('data', () => {
        for (let tenth = started; tenth <= Date.now() / 100; tenth++) fs.writeFileSync(`${runDir}/nginx/marks/full.${tenth}.push.small..`, '');
        connection.destroy();
    }));
    await once(worker.listen({ path: socket, writableAll: true }), 'listening');
    t.after(() => worker.close());
    assert.match((await curl(`${url}/api/v1/push`, '-d', '{}')).text, /outcome_unknown/);
});

it('the bundled nginx loads the files for locations', async (t) => {
    const { runDir } = await startBundled(t, null, { QUEEN_SQS: 'true' });
    const loaded = await run('/usr/sbin/nginx', ['-T', '-q', '-e', 'stderr', '-p', runDir, '-c', 'nginx.conf']);
    const sources = [...loaded.matchAll(/^# Generated from nginx\/source\/(\S+)/gm)].map(([, name]) => name);
    assert.deepEqual(sources, ['location/api.conf', 'location/dashboard.conf', 'location/sqs.conf']);
});
