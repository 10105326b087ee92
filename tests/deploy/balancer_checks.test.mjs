// The balancer and the tenant router avoid a host that accepts connections and never answers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe, it } from 'node:test';
import { until } from '../lib/wait.mjs';
import { EXAMPLES, startExample, startMockHost, TENANT_HOST } from './lib/proxies.mjs';
import { send } from './lib/site.mjs';

const PUSH = { headers: TENANT_HOST, body: '{}' };

/* Resolves to {port, methods, frozen}. While `frozen` is set, it answers no check.
 * It then answers any other request with "frozen", so that a test does not hang. */
async function startFreezingHost(t) {
    const host = { methods: [], frozen: false };
    const server = net.createServer((socket) => socket.on('error', () => {}).once('data', (data) => {
        const [method] = String(data).split(' ');
        host.methods.push(method);
        if (host.frozen && method === 'CHECK') return;
        socket.end(`HTTP/1.1 ${method === 'CHECK' ? 405 : 200} X\r\nConnection: close\r\nContent-Length: 6\r\n\r\n${host.frozen ? 'frozen' : 'thawed'}`);
    }));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    return Object.assign(host, { port: server.address().port });
}

function checksOf(example) {
    async function start(t, ports, options) {
        const front = await startExample(example, ports, options);
        t.after(front.stop);
        return front.url;
    }

    for (const place of [0, 1, 2]) it(`sends nothing to a silent host in place ${place} of three, and uses it again later`, async (t) => {
        const silent = await startFreezingHost(t), ports = [];
        for (const name of ['a', 'b']) ports.push(await startMockHost(t, (request, response) => response.end(name)));
        ports.splice(place, 0, silent.port);
        silent.frozen = true;
        const url = await start(t, ports, { outer: 'proxy_cache_bypass 1; proxy_no_cache 1; proxy_cache_min_uses 100;' });

        // On a slow machine the other hosts can fail a check too, so this may need another round.
        await until(async () => {
            silent.methods.length = 0;
            const served = new Set();
            for (let i = 0; i < 20; i++) served.add((await send(url, '/api/v1/push', PUSH)).text);
            return [...served].sort().join() === 'a,b' && silent.methods.length < 5;
        }, 'both other hosts serve, and most requests need no check');

        silent.frozen = false;
        await until(async () => (await send(url, '/api/v1/push', PUSH)).text === 'thawed', 'the host is used again');
    });

    for (const place of [0, 2]) it(`beside a silent host, avoids one in place ${place} that breaks its connections`, async (t) => {
        const silent = Object.assign(await startFreezingHost(t), { frozen: true });
        const ports = [await startMockHost(t, (request, response) => response.end('a')), silent.port];
        const breaking = net.createServer((socket) => socket.on('error', () => {}).once('data', () => socket.destroy()));
        await once(breaking.listen(0, '127.0.0.1'), 'listening');
        t.after(() => breaking.close());
        ports.splice(place, 0, breaking.address().port);
        const url = await start(t, ports);
        await until(async () => {
            for (let i = 0; i < 40; i++) if ((await send(url, '/api/v1/push', PUSH)).text !== 'a') return false;
            return true;
        }, 'the healthy host serves 40 pushes in a row');
    });

    it('checks the hosts for a caller whom "satisfy any" admits by address', async (t) => {
        const host = await startFreezingHost(t);
        const url = await start(t, [host.port, host.port], { outer: 'satisfy any; allow 127.0.0.1; deny all;' });
        await send(url, '/api/v1/push', PUSH);
        assert.ok(host.methods.includes('CHECK'));
    });

    for (const rules of ['deny all;', 'auth_request /sign-on;', 'satisfy any; auth_basic Queen; auth_basic_user_file /dev/null;']) {
        it(`keeps a stranger out if the http block has "${rules}"`, async (t) => {
            const host = await startFreezingHost(t);
            const url = await start(t, [host.port, host.port], { outer: rules, before: 'location = /sign-on { return 401; }' });
            assert.equal((await send(url, '/api/v1/push', PUSH)).status, rules === 'deny all;' ? 403 : 401);
            assert.deepEqual(host.methods.filter((method) => method !== 'CHECK'), []);
        });
    }

    it('leaves access rules and limits as they are', async (t) => {
        const port = await startMockHost(t, (request, response) => response.end());
        const url = await start(t, [port, port], {
            outer: 'limit_req_zone $http_x_limited zone=limited:1m rate=1r/m; error_page 429 =200 /sorry;',
            after: `satisfy any; allow 127.0.0.2; deny all; auth_request /sign-on; limit_req zone=limited;
                location = /sign-on { if ($http_x_user) { return 204; } return 401; }`,
        });
        const status = async (headers, localAddress) => (await send(url, '/api', { headers: { ...TENANT_HOST, ...headers }, localAddress })).status;
        assert.deepEqual([await status({}), await status({ 'X-User': 'ann' }), await status({}, '127.0.0.2')], [401, 200, 200]);
        assert.deepEqual([await status({ 'X-Limited': '1' }, '127.0.0.2'), await status({ 'X-Limited': '1' }, '127.0.0.2')], [200, 429]);
    });
}

// The tests mostly wait for the next period of checks, so they do it together.
describe('checks of the hosts', { concurrency: true }, () => {
    for (const example of EXAMPLES) describe(example, { concurrency: true }, () => checksOf(example));
});
