// The API, SQS and the dashboard in one server of a team's nginx, in front of real workers.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Queen, assertError, unique } from '../lib/queen.mjs';
import { rawConnect } from '../lib/raw_socket.mjs';
import { Sqs, useSqs } from '../lib/sqs.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { assertRoundTrip } from './lib/setup.mjs';
import { useIncludes } from './lib/site.mjs';

const c = useSqs({ workers: 1 });
const dir = useIncludes();
const httpFile = () => fs.readFileSync(`${dir}/nginx/queen-http.conf`, 'utf8').replace(dir, c.instance.runDir);
const include = (name) => `include ${dir}/nginx/location/${name}.conf;`;

for (const prefix of ['', '/mq']) describe(`the includes below "${prefix}"`, () => {
    let nginx, queen;
    before(async () => {
        nginx = await startOwnNginx((address) => `${httpFile()}
            server {
                listen ${address};
                set $queen_prefix "${prefix}";
                set $queen_slashes on;
                client_max_body_size 64m;
                location ^~ ${prefix}/api/ { ${include('api')} fastcgi_pass queen_workers; }
                location ^~ ${prefix}/sqs { ${include('sqs')} fastcgi_pass queen_workers; }
                location = ${prefix}/ { ${include('dashboard')} }
                location ^~ ${prefix}/dashboard/ { ${include('dashboard')} }
                location / { return 200 site; }
            }`);
        queen = new Queen(nginx);
    });
    after(() => {
        queen?.close();
        return nginx?.stop();
    });

    it('push, pop and ack', () => assertRoundTrip(nginx.url + prefix, unique()));

    it('pass on a name as the client sent it', async () => {
        for (const [name, encoded] of [['a/b', 'a%2Fb'], ['a b?', 'a%20b%3F'], ['...', '...']]) {
            const queue = unique();
            await c.queen.push(queue, ['m'], name);
            const { json } = await queen.get(`${prefix}/api/v1/pop/queue/${queue}/partition/${encoded}`);
            assert.deepEqual(json.messages.map(({ partition }) => partition), [name]);
        }
    });

    it('serve SQS, with the prefix in queue URLs', async () => {
        const sqs = new Sqs(queen, { path: `${prefix}/sqs` }), { name, QueueUrl } = await sqs.create();
        assert.equal(QueueUrl, `${nginx.url}${prefix}/000000000000/${name}`);
        await sqs.ok('SendMessage', { QueueUrl, MessageBody: 'hello' });
        assert.match(await sqs.ok('ReceiveMessage', { QueueUrl }, { encoding: 'query' }), /<Body>hello</);
    });

    it('serve the dashboard, and leave other paths to the site', async () => {
        for (const [path, type] of [['/', 'text/html'], ['/dashboard/main.js', 'text/javascript'], ['/dashboard/libraries/chart.js', 'text/javascript']]) {
            const { status, headers } = await queen.get(prefix + path);
            assert.deepEqual([status, headers['content-type']], [200, type]);
            assert.match(headers['content-security-policy'], /default-src 'none'/);
        }
        assert.equal((await queen.get(`${prefix}/apiary`)).text, 'site');
        assert.equal((await queen.get(`${prefix}/dashboard/package.json`)).status, 404);
    });

    it('answer errors in JSON', async () => {
        assertError(await queen.get(`${prefix}/api/v1/nothing`), 404);
        for (const [head, status, code] of [['Content-Length: 67108865\r\n', 413, 'body_too_large'], ['Transfer-Encoding: chunked\r\n\r\nzz', 400, 'bad_request']]) {
            const connection = await rawConnect(nginx.url);
            connection.write(`POST ${prefix}/api/v1/push HTTP/1.1\r\nHost: queen\r\n${head}\r\n`);
            const answer = await connection.response().finally(() => connection.close());
            assert.deepEqual([answer.status, JSON.parse(answer.body).code], [status, code]);
        }
    });
});
