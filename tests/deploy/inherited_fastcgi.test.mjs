// The includes work under an http block that sets every inherited FastCGI directive against them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Queen, unique } from '../lib/queen.mjs';
import { Sqs, useSqs } from '../lib/sqs.mjs';
import { until } from '../lib/wait.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { useIncludes } from './lib/site.mjs';

const c = useSqs({ workers: 1 });
const dir = useIncludes();
const httpFile = () => fs.readFileSync(`${dir}/nginx/queen-http.conf`, 'utf8').replace(dir, c.instance.runDir);

const HIDDEN = ['Cache-Control', 'Content-Type', 'ETag', 'Retry-After', 'Queen-Declined', 'Queen-Drained', 'x-amzn-query-error'];
const UNFAVOURABLE = `
    fastcgi_bind 127.0.0.1;
    fastcgi_buffer_size 128;
    fastcgi_buffering off;
    fastcgi_buffers 2 128;
    fastcgi_busy_buffers_size 128;
    fastcgi_catch_stderr "";
    fastcgi_connect_timeout 1ms;
    fastcgi_force_ranges on;
    ${HIDDEN.map((name) => `fastcgi_hide_header ${name};`).join(' ')}
    fastcgi_ignore_client_abort on;
    fastcgi_ignore_headers Cache-Control Expires X-Accel-Buffering;
    fastcgi_index index.php;
    fastcgi_intercept_errors on;
    error_page 400 404 409 /sorry;
    fastcgi_keep_conn off;
    fastcgi_limit_rate 1;
    fastcgi_max_temp_file_size 128;
    fastcgi_next_upstream error timeout http_404 http_503 non_idempotent;
    fastcgi_param REQUEST_URI /index.php;
    fastcgi_pass_request_body off;
    fastcgi_pass_request_headers on;
    fastcgi_read_timeout 1ms;
    fastcgi_request_buffering off;
    fastcgi_send_timeout 1ms;
    fastcgi_split_path_info ^(/api)(.*)$;
    fastcgi_temp_file_write_size 128;`;
// nginx allows only one of these two in a block.
const KEEPING = {
    'a cache': (folder) => `fastcgi_cache_path ${folder} keys_zone=all:1m; fastcgi_cache all; fastcgi_cache_key $request_uri;
        fastcgi_cache_valid any 1h; fastcgi_cache_methods GET POST;`,
    'a store': (folder) => `fastcgi_store ${folder}/answer;`,
};

const include = (name) => `include ${dir}/nginx/${name}.conf;`;
const locations = (lines) => ['api', 'sqs'].map((name) => `
    location /${name} { ${include(`location/${name}`)} ${lines} fastcgi_pass queen_workers; fastcgi_read_timeout 330s; }`).join('');

const startSite = (http, server) => startOwnNginx((address) => `${httpFile()} ${http}
    server { listen ${address}; ${server} location / { return 200 site; } }`);

for (const [keeper, keep] of Object.entries(KEEPING)) {
    describe(`the includes under unfavourable directives and ${keeper}`, () => {
        const folder = `${dir}/${unique()}`;
        let nginx, queen;
        before(async () => {
            nginx = await startSite(UNFAVOURABLE + keep(folder), locations(include('location/defaults')));
            queen = new Queen(nginx);
        });
        after(() => {
            queen?.close();
            return nginx?.stop();
        });

        it('deliver a large message once and whole, and keep no copy', async () => {
            const queue = unique(), payload = 'x'.repeat(300000), pop = `/api/v1/pop/queue/${queue}?autoAck=true`;
            const body = JSON.stringify({ items: [{ queue, payload }] });
            assert.equal((await queen.request('POST', '/api/v1/push', { body: [body] })).status, 201);
            const answer = await queen.get(pop, { headers: { Range: 'bytes=0-9' } });
            assert.equal(answer.json.messages[0].data, payload);
            assert.equal((await queen.get(pop)).status, 204);
            assert.deepEqual(fs.existsSync(folder) ? fs.readdirSync(folder) : [], []);
        });

        it('end the poll of a client that has left', async () => {
            const queue = unique(), client = new AbortController();
            const parked = (count) => until(async () => (await c.queen.servedCounters()).pop_parked === count, `${count} polls are parked`);
            const poll = queen.get(`/api/v1/pop/queue/${queue}?autoAck=true&wait=true&timeout=200000`, { signal: client.signal });
            await parked(1);
            client.abort();
            await assert.rejects(poll);
            await parked(0);
            await c.queen.push(queue, ['a']);
            await c.queen.take(queue, ['a']);
        });

        it("pass on the workers' errors and headers", async () => {
            const refused = await queen.post('/api/v1/push', '{');
            assert.deepEqual([refused.status, refused.text], [400, (await c.queen.post('/api/v1/push', '{')).text]);
            assert.equal(refused.headers['cache-control'], 'no-store');
            assert.match(refused.headers['content-type'], /json/);
            const key = `/api/v1/kv/${unique()}/key`;
            await queen.request('PUT', key, { body: '{"value":1,"ttlSeconds":60}' });
            assert.match((await queen.get(key)).headers.etag, /^"\d+"$/);
            const absent = await new Sqs(queen).call('GetQueueUrl', { QueueName: unique() }, { path: '/sqs' });
            assert.match(absent.headers['x-amzn-query-error'], /NonExistentQueue/);
        });
    });
}

it('a location may set the directives of defaults.conf itself', async (t) => {
    const own = `fastcgi_bind off; fastcgi_store off; fastcgi_pass_request_body on; fastcgi_force_ranges off; fastcgi_limit_rate 0;
        fastcgi_max_temp_file_size 0; fastcgi_temp_file_write_size 64k; fastcgi_ignore_headers X-Accel-Redirect Expires;
        fastcgi_pass_header ETag; fastcgi_hide_header X-Request-Id;`;
    const nginx = await startSite('', locations(own)), queen = new Queen(nginx);
    t.after(nginx.stop);
    t.after(() => queen.close());
    const answer = await queen.pushItems([{ queue: unique(), payload: 1 }]);
    assert.deepEqual([answer.status, answer.headers['x-request-id']], [201, undefined]);
});
