// The balancer and the tenant router work whatever the http block or their own server block has set.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { buildRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { until } from '../lib/wait.mjs';
import { EXAMPLES, startExample, startMockHost, TENANT_HOST } from './lib/proxies.mjs';
import { send } from './lib/site.mjs';

const CACHE = 'proxy_cache_path site keys_zone=site:1m;';
const UNFAVOURABLE = `
    proxy_ignore_client_abort on; proxy_request_buffering off; proxy_buffering off; proxy_method PUT;
    proxy_pass_request_headers off; proxy_pass_request_body off; proxy_force_ranges on; proxy_limit_rate 1;
    proxy_send_timeout 1ms; proxy_intercept_errors on; recursive_error_pages off; error_page 404 405 429 502 503 504 =200 /sorry;
    proxy_next_upstream error timeout invalid_header http_502 http_503 http_429 non_idempotent;
    proxy_next_upstream_tries 1; proxy_next_upstream_timeout 1ms; proxy_busy_buffers_size 256k;
    proxy_cache_valid any 1h; proxy_cache_methods GET POST; proxy_cache_key same; proxy_cache_lock on; proxy_cache_min_uses 1;
    proxy_cache_use_stale error timeout http_503; proxy_ignore_headers Cache-Control; expires 1h;
    proxy_hide_header Cache-Control; proxy_hide_header Retry-After; proxy_hide_header Content-Type; proxy_hide_header Queen-Declined;`;
// The include or the example has always set these in the server block.
const ONLY_OUTSIDE = `proxy_http_version 1.0; proxy_buffer_size 128k; proxy_buffers 4 256k; proxy_connect_timeout 1ms; proxy_read_timeout 1ms;
    proxy_set_header Queen-Balancer ""; client_max_body_size 1;`;
const RELEASE = 'ab1ad7e3';
const PLACES = {
    'an http block with a cache': () => ({ outer: `${CACHE} proxy_cache site; ${UNFAVOURABLE} ${ONLY_OUTSIDE}` }),
    'an http block that stores answers': () => ({ outer: `proxy_store stored; ${UNFAVOURABLE} ${ONLY_OUTSIDE}` }),
    'its server block': () => ({ outer: CACHE, after: `proxy_cache site; ${UNFAVOURABLE}` }),
    'the released example and queen-http.conf': async (example) => {
        const tree = await buildRelease(RELEASE);
        return { outer: CACHE, before: `proxy_cache site; ${UNFAVOURABLE}`, from: { 'queen-http.conf': tree, [`examples/${example}.conf`]: tree } };
    },
};

for (const example of EXAMPLES) for (const [place, optionsOf] of Object.entries(PLACES)) {
    describe(`${example} with ${place}`, { skip: place.includes('released') && skipUnlessBuilt(RELEASE, 'its files') }, () => {
        // If both hosts decline, the request also passes through the second of the include's locations.
        for (const declining of [1, 2]) it(`serves while ${declining} of 2 hosts decline`, async (t) => {
            const taken = [], ports = [];
            let polls = 0;
            for (let i = 0; i < 2; i++) ports.push(await startMockHost(t, async (request, response) => {
                if (i < declining && request.headers['queen-balancer'] === '1') return response.writeHead(504, { 'Queen-Declined': 'draining' }).end();
                taken.push([request.method, request.headers.authorization, (await readText(request)).length]);
                if (request.url === '/die') return response.destroy();
                if (request.url !== '/poll') {
                    const headers = { 'Cache-Control': 'no-store', 'Retry-After': '1', 'Content-Type': 'application/json', 'Content-Length': 1000 };
                    return response.writeHead(Number(request.url.slice(1)), headers).end('x'.repeat(1000));
                }
                polls++;
                return response.on('close', () => polls--);
            }));
            const { url, stop } = await startExample(example, ports, await optionsOf(example));
            t.after(stop);
            const headers = { ...TENANT_HOST, Authorization: 'token', Range: 'bytes=0-1' };

            for (const [status, body] of [[201, 'x'.repeat(3 << 20)], [200, ''], [200, ''], [429, 'x'], [503, '']]) {
                const { status: got, text, headers: answered } = await send(url, `/${status}`, { headers, body });
                assert.deepEqual([got, text.length, answered['cache-control'], answered['retry-after'], answered['content-type']], [status, 1000, 'no-store', '1', 'application/json']);
                assert.deepEqual(taken.splice(0), [[body ? 'POST' : 'GET', 'token', body.length]]);
            }
            assert.equal((await send(url, '/die', { headers })).status, 503);
            assert.equal(taken.length, 1);

            const poll = http.get(`${url}/poll`, { headers, agent: false });
            await until(() => polls === 1, 'the poll waits');
            await once(poll.destroy(), 'error');
            await until(() => polls === 0, 'the poll has ended with its client');
        });
    });
}
