// The Node package's own HTTP client, in front of a broker.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Broker } from '../../app/clients/node/http/broker.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';
import { scratchWith } from '../clients/installed.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { jobQueue } from '../lib/jobs.mjs';
import { freePort } from '../lib/ports.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { startRelay } from './relay.mjs';

/* A forward proxy for one target. `methods` has that of each request or tunnel. */
async function startProxy(t, target) {
    const methods = [], { hostname, port } = new URL(target);
    const server = http.createServer((request, response) => {
        const { method, headers } = request;
        methods.push(method);
        request.pipe(http.request(target + new URL(request.url).pathname, { method, headers, agent: false },
            (answer) => answer.pipe(response.writeHead(answer.statusCode))));
    });
    server.on('connect', ({ method }, socket) => {
        methods.push(method);
        const onward = net.connect(port, hostname, () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
        for (const [from, to] of [[socket, onward], [onward, socket]]) from.on('error', () => to.destroy()).pipe(to);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const url = `http://127.0.0.1:${server.address().port}`;
    return { methods, env: { http_proxy: url, https_proxy: url, no_proxy: '', NO_PROXY: '', NODE_USE_ENV_PROXY: '' } };
}

async function certificate(t) {
    const cwd = scratchWith();
    t.after(() => fs.rmSync(cwd, { recursive: true }));
    await run('openssl', 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert'.split(' '), { cwd });
    return { tls: { key: fs.readFileSync(`${cwd}/key`), cert: fs.readFileSync(`${cwd}/cert`) }, env: { NODE_EXTRA_CA_CERTS: `${cwd}/cert` } };
}

describe("the Node package's transport", () => {
    const context = useQueen();

    async function setUp(t, options, tls) {
        const relay = await startRelay(t, context.instance.url, tls), queue = await jobQueue(context.queen, [], options);
        const jobs = new Jobs({ url: relay.url, token: 'secret' });
        const program = (first, env) => run(process.execPath, ['--input-type=module', '-e', `${first};
            const { Jobs } = await import('${checkout}/app/clients/node/index.mjs');
            await new Jobs({ url: '${relay.url}' }).add('${queue}', 1);
            setImmediate(() => console.log(process.getActiveResourcesInfo()));`], { env: { ...process.env, ...env } });
        return { relay, jobs, program, add: () => jobs.add(queue, 1), count: async () => (await jobs.define(queue).list()).jobs.length };
    }

    it('needs no global fetch and no global agent', async (t) => {
        const { program, count } = await setUp(t);
        await program("delete globalThis.fetch; process.getBuiltinModule('http').globalAgent.addRequest = null");
        assert.equal(await count(), 1);
    });

    it('checks certificates, trusts extra ones, and lets an idle process exit', async (t) => {
        const { tls, env } = await certificate(t), { add, program } = await setUp(t, {}, tls);
        await assert.rejects(add(), ({ cause }) => cause.code === 'DEPTH_ZERO_SELF_SIGNED_CERT');
        assert.doesNotMatch(await program('', env), /TCP|Timeout/);
    });

    it("uses the environment's proxy only if Node is told to", async (t) => {
        const { relay, program } = await setUp(t), proxy = await startProxy(t, relay.url);
        for (const [env, isUsed] of [
            [{}, false],
            [{ NODE_USE_ENV_PROXY: '1' }, true],
            [{ NODE_OPTIONS: '--use-env-proxy' }, true],
            [{ NODE_USE_ENV_PROXY: '1', NODE_OPTIONS: '--no-use-env-proxy' }, false],
            [{ NODE_USE_ENV_PROXY: '1', no_proxy: '127.0.0.1' }, false],
        ]) {
            await program('', { ...proxy.env, ...env });
            assert.equal(proxy.methods.splice(0).includes('POST'), isUsed, JSON.stringify(env));
        }
    });

    it("stops counting the seconds for connecting when a proxy's tunnel is open", async (t) => {
        const { tls, env } = await certificate(t), { relay, program } = await setUp(t, {}, tls), proxy = await startProxy(t, relay.url);
        // The seconds pass as soon as the request is sent.
        const clock = `const ticks = new Set();
            globalThis.setInterval = (tick) => ticks.add(tick) && tick;
            globalThis.clearInterval = (tick) => ticks.delete(tick);
            process.getBuiltinModule('diagnostics_channel').subscribe('http.client.request.created', ({ request }) =>
                request.on('finish', () => { for (let second = 0; second < 30; second++) ticks.forEach((tick) => tick()); }))`;
        await program(clock, { ...env, ...proxy.env, NODE_USE_ENV_PROXY: '1' });
        assert.deepEqual([proxy.methods[0], relay.pushes.length], ['CONNECT', 1]);
    });

    it('reads a compressed answer', async (t) => {
        const { relay, add, count } = await setUp(t);
        relay.onPush = async ({ response, forward }) => response.writeHead(201, { 'Content-Encoding': 'gzip' }).end(gzipSync((await forward()).content));
        await add();
        assert.equal(await count(), 1);
    });

    it('refuses a URL that it cannot use, and does not quote it', async (t) => {
        const { host } = new URL((await setUp(t)).relay.url);
        for (const url of [host, `ftp://${host}`, `http://ada:secret@${host}`, `http://secret@${host}:port`]) {
            await assert.rejects(new Jobs({ url }).add('mail', 1), new TypeError("the broker's URL must be an http or https URL without a user or password"));
        }
    });

    it('throws what fetch throws', async (t) => {
        const { relay } = await setUp(t), nowhere = `http://127.0.0.1:${await freePort()}`;
        for (const send of [fetch, undefined]) {
            const push = (url, limits) => new Broker(url, '', send).request('POST', 'push', {}, limits), controller = new AbortController();
            await assert.rejects(push(nowhere), (error) => `${error} ${error.cause.code}` === 'TypeError: fetch failed ECONNREFUSED');
            relay.onPush = ({ response }) => response.write('[', () => response.socket.end());
            await assert.rejects(push(relay.url), /TypeError: terminated/);
            relay.onPush = () => controller.abort();
            await assert.rejects(push(relay.url, { controller }), { name: 'AbortError' });
            await assert.rejects(push(relay.url, { seconds: 0.05 }), { name: 'TimeoutError' });
        }
    });

    it('avoids a connection that was closed while the loop was blocked', async (t) => {
        const { relay, add, count } = await setUp(t, { dedupWindowSeconds: 0 });
        await add();
        relay.server.closeAllConnections();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
        await add();
        assert.equal(await count(), 2);
    });

    it('adds if the server closes its connections as they are used', async (t) => {
        const { relay, jobs, add, count } = await setUp(t);
        for (const last of [add, () => jobs.define(unique()).add(1)]) {
            await Promise.all([add(), add()]);
            for (const { socket } of relay.pushes) socket.doomed = true;
            await last();
        }
        assert.equal(await count(), 5);
    });

    it('repeats a push once, and only if the queue drops repeats', async (t) => {
        for (const [dedupWindowSeconds, pushes] of [[3600, 2], [0, 1]]) {
            const { relay, add, count } = await setUp(t, { dedupWindowSeconds });
            relay.onPush = ({ response, forward }) => forward().then(() => response.destroy());
            await assert.rejects(add(), /fetch failed/);
            assert.deepEqual([relay.pushes.length, await count()], [pushes, 1]);
        }
    });
});
