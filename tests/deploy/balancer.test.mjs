// The balancer repeats a request that no worker has taken, and no other.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { it } from 'node:test';
import { blocksOf } from '../lib/markdown.mjs';
import { freePort } from '../lib/ports.mjs';
import { EXAMPLE, startBalancer } from './lib/balancer.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { send, useIncludes } from './lib/site.mjs';

const dir = useIncludes();
const REQUESTS = [{ path: '/api/v1/pop/queue/..%2Fq?autoAck=true', method: 'GET', body: '' }, { path: '/api/v1/push', method: 'POST', body: 'x'.repeat(500000) }];
const DECLINES = { drains: 'draining', stopped: '1' };
const ANSWERS = {
    stopped: (response) => response.writeHead(503).end('{}'),
    serves: (response) => response.end('{}'),
    drains: (response) => response.end('{}'),
    dies: (response) => response.destroy(),
    fails: (response) => response.writeHead(502).end(),
    refuses: (response) => response.writeHead(413).end('{"code":"name_too_long"}'),
};

/* Resolves to {url, taken}: the balancer's address, and what its hosts have taken. */
async function start(t, kinds, otherPorts = []) {
    const taken = [], ports = [...otherPorts];
    for (const kind of kinds) {
        ports.push(await freePort());
        if (kind === 'down') continue;
        const server = http.createServer(async (request, response) => {
            const body = await readText(request);
            if (request.url === '/') return response.end();
            if (DECLINES[kind] && request.headers['queen-balancer'] === '1') return response.writeHead(504, { 'Queen-Declined': DECLINES[kind] }).end();
            taken.push({ kind, path: request.url, method: request.method, body });
            return ANSWERS[kind](response);
        });
        await once(server.listen(ports.at(-1), '127.0.0.1'), 'listening');
        t.after(() => server.close());
    }
    const { url, stop } = await startBalancer(ports);
    t.after(stop);
    return { url, taken };
}

it('the manual shows the example', () => assert.ok(EXAMPLE.endsWith(blocksOf('docs/scaling.md').find(({ language }) => language === 'nginx').text)));

for (const [kinds, taker, status, codes] of [
    [['down', 'serves'], 'serves', 200],
    [['serves', 'drains', 'down'], 'serves', 200],
    [['drains', 'down', 'drains', 'serves'], 'serves', 200],
    [['drains', 'down'], 'drains', 200],
    [['stopped', 'drains', 'stopped'], 'drains', 200],
    [['drains', 'drains'], 'drains', 200],
    [['refuses', 'refuses'], 'refuses', 413, ['name_too_long', 'name_too_long']],
    [['dies', 'dies'], 'dies', 503, ['timeout', 'outcome_unknown']],
    [['dies', 'drains', 'dies', 'down'], 'dies', 503, ['timeout', 'outcome_unknown']],
    [['fails', 'fails'], 'fails', 503, ['timeout', 'outcome_unknown']],
    [Array(12).fill('down'), undefined, 503, ['unavailable', 'unavailable']],
]) it(`gives ${status}, and sends nothing twice, with the hosts ${kinds}`, async (t) => {
    const { url, taken } = await start(t, kinds);
    for (let round = 0; round < 4; round++) for (const [i, request] of REQUESTS.entries()) {
        const answer = await send(url, request.path, request);
        assert.deepEqual([answer.status, JSON.parse(answer.text).code], [status, codes?.[i]]);
        assert.deepEqual(taken.splice(0), taker ? [{ kind: taker, ...request }] : []);
        if (status === 503 && request.method === 'GET') assert.match(answer.text, /timeout/, 'consumers keep polling only after this word');
    }
});

it('passes an nginx without workers', async (t) => {
    const include = (name) => `include ${dir}/nginx/${name}.conf;`;
    const locations = `location /api { ${include('location/api')} fastcgi_pass queen_workers; } location / { ${include('location/sqs')} fastcgi_pass queen_workers; }`;
    const requests = [...REQUESTS.slice(1), { path: '/sqs', body: '{}', headers: { 'X-Amz-Target': 'AmazonSQS.SendMessage' } }];
    const host = await startOwnNginx((address) => `${include('queen-http')} server { listen ${address}; ${locations} }`);
    t.after(host.stop);
    for (const request of requests) {
        const { url, taken } = await start(t, ['serves'], [new URL(host.url).port]);
        for (let i = 0; i < 4; i++) assert.equal((await send(url, request.path, request)).status, 200);
        assert.equal(taken.length, 4);
    }
    const alone = await start(t, ['down'], [new URL(host.url).port]);
    for (const request of requests) {
        const [direct, balanced] = await Promise.all([host, alone].map(({ url }) => send(url, request.path, request)));
        assert.deepEqual([direct.status, balanced.status, balanced.text], [503, 503, direct.text]);
    }
});
