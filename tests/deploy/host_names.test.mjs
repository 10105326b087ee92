// Without tokens, the bundled nginx serves only local names and those of QUEEN_HOST_NAMES, which defeats DNS rebinding.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { startBalancer } from './lib/balancer.mjs';
import { curl, makeCertificate, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), file = `${dir}/queen.env`;
const QUEUES = '/api/v1/resources/queues';
let instance;

/** @param {string} host @param {string} url @param {string[]} options for curl */
const ask = (host, url = instance.url + QUEUES, ...options) => curl(url, '-k', '-H', `Host: ${host}`, ...options);

/** @param {Awaited<ReturnType<typeof curl>>} answer @param {string} what */
function assertRefused({ status, type, text }, what) {
    assert.deepEqual([status, type], [403, 'application/json'], what);
    assert.equal(JSON.parse(text).code, 'forbidden');
    assert.match(JSON.parse(text).error, /QUEEN_HOST_NAMES/);
}

/** Reloads, and waits until nginx has only its new processes. @param {string} settings */
async function reloadWith(settings) {
    const old = instance.pids().nginx.slice(1);
    fs.writeFileSync(file, settings);
    assert.match(await instance.queenctl('reload'), /nginx: new configuration/);
    await until(() => !instance.pids().nginx.some((pid) => old.includes(pid)), 'the old nginx to end');
}

before(async () => {
    fs.writeFileSync(file, '');
    instance = await startInstance({ workers: 1, migrated: true, env: { QUEEN_CONFIG: file, QUEEN_SQS: 'true' } });
});
after(async () => {
    await instance?.stop();
    fs.rmSync(dir, { recursive: true });
});

it('refuses a foreign name on the API, the dashboard and the SQS endpoint', async () => {
    for (const [path, ...options] of [
        [QUEUES], ['/api/v1/pop/queue/a'], ['/api/v1/ack', '-d', '{}'], ['/api/v1/push', '-d', '{}'], ['/metrics'], ['/'],
        ['/dashboard/main.js'], ['/', '-H', 'X-Amz-Target: AmazonSQS.ListQueues', '-d', '{}'],
    ]) {
        assertRefused(await ask('page.example', instance.url + path, ...options), path);
    }
});

it('refuses names that only resemble local ones', async () => {
    for (const host of ['PAGE.example:6632', 'page.example.', 'localhost.example', '127.0.0.1.example', 'a.notlocalhost', '1.a1', 'a.internal.example']) {
        assertRefused(await ask(host), host);
    }
});

it('serves local names, addresses and a request without a name', async () => {
    for (const host of ['localhost', 'LOCALHOST.:1', 'mq.localhost', 'queen:6632', 'host.docker.internal', '127.1', '10.0.0.11:6632', '[::1]:1', '[::ffff:127.0.0.1]']) {
        assert.equal((await ask(host)).status, 200, host);
    }
    assert.equal((await curl(instance.url + QUEUES, '--http1.0', '-H', 'Host:')).status, 200);
});

it('serves the names of the setting after a reload, also through a balancer', async (t) => {
    const long = `${'a'.repeat(60)}.`.repeat(4) + 'example';
    const balancer = await startBalancer([instance.port], ['mq.example', 'a.b.shop.example', long, 'a.mq.example', 'myshop.example']);
    t.after(() => balancer.stop());
    assertRefused(await ask('mq.example', balancer.url + QUEUES), 'before the reload');
    await reloadWith(`QUEEN_HOST_NAMES=MQ.example, *.shop.example,localhost,mq.example,${long}\n`);
    for (const url of [instance.url + QUEUES, balancer.url + QUEUES]) {
        for (const host of ['mq.example:8080', 'a.b.shop.example', long, 'localhost']) assert.equal((await ask(host, url)).status, 200, host);
        for (const host of ['a.mq.example', 'myshop.example']) assertRefused(await ask(host, url), host);
    }
    assert.doesNotMatch(instance.log('nginx'), /\[warn\]/);
});

it('refuses a foreign name over TLS, whatever name the handshake had', async () => {
    const { certificate, key } = await makeCertificate(dir);
    await reloadWith(`QUEEN_TLS_CERTIFICATE=${certificate}\nQUEEN_TLS_KEY=${key}\n`);
    const secure = (name) => `https://${name}:${instance.port}${QUEUES}`;
    for (const version of ['--http1.1', '--http2']) {
        const options = [version, '--noproxy', '*', '--resolve', `page.example:${instance.port}:127.0.0.1`];
        assertRefused(await ask('page.example', secure('page.example'), ...options), version);
        assertRefused(await ask('page.example', secure('127.0.0.1'), ...options), version);
        assert.equal((await ask('localhost', secure('127.0.0.1'), ...options)).status, 200);
    }
});

it('serves every name once a key has turned tokens on', async () => {
    await reloadWith(`JWT_SECRET=${'x'.repeat(32)}\nQUEEN_HOST_NAMES=mq.example\n`);
    assert.equal((await ask('page.example')).status, 401);
});

/** @param {string[]} args @param {NodeJS.ProcessEnv} env */
const queenctl = (args, env) => run(`${checkout}/build/bin/queenctl`, args, { env });

it('applies beyond loopback and in the images too', async () => {
    const names = (env) => queenctl(['config', '--host-names'], { JWT_ENABLED: 'false', ...env });
    assert.equal(await names({ QUEEN_BIND: '0.0.0.0' }), '');
    assert.equal(await names({ QUEEN_CONFIG: `${checkout}/deploy/container/defaults.env` }), '');
    assert.equal(await names({ QUEEN_BIND: 'web1.example' }), 'web1.example\n');
    assert.equal(await names({ QUEEN_HOST_NAMES: '*' }), '*\n');
});

it('queenctl check refuses what is not a name', async () => {
    for (const QUEEN_HOST_NAMES of ['a;b', 'http://mq.example', 'mq.example:80', 'mq.*', '*mq.example', '~.', '.example', 'a..b', 'a.', '*.', 'a'.repeat(254)]) {
        await assert.rejects(queenctl(['check'], { QUEEN_HOST_NAMES }), /QUEEN_HOST_NAMES: .*without a port/, QUEEN_HOST_NAMES);
    }
});
