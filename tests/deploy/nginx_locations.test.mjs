// The includes for a team's own locations obey those locations. The manual's example is the main case.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect } from 'node:http2';
import { after, before, beforeEach, describe, it } from 'node:test';
import { checkout, freePort, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until } from '../lib/wait.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { send, startRecorder, useIncludes } from './lib/site.mjs';

const dir = useIncludes();
const first = await startRecorder(`${dir}/worker.sock`), second = await startRecorder(`${dir}/second.sock`);
after(() => [first, second].forEach(({ close }) => close()));
beforeEach(() => [first, second].forEach(({ targets }) => targets.splice(0)));

const include = (name) => `include ${dir}/nginx/${name}.conf;`;
const API = `${include('location/api')} fastcgi_pass queen_workers;`, SQS = `${include('location/sqs')} fastcgi_pass queen_workers;`;
const SEND = { body: '{}', headers: { 'X-Amz-Target': 'AmazonSQS.SendMessage' } };
const logged = (file, text) => until(() => fs.readFileSync(`${dir}/${file}`, 'utf8').includes(text), `${text} in ${file}`);
const errorOf = ({ status, text }) => [status, JSON.parse(text).code ?? JSON.parse(text).__type.split('#')[1]];

/* Resolves to a function like send(), without its first argument. */
async function startServer(t, directives) {
    const nginx = await startOwnNginx((address) => `${include('queen-http')}
        limit_req_zone $arg_limited zone=slow:1m rate=1r/m;
        server { listen ${address}; set $queen_prefix /mq; ${directives} }`);
    t.after(nginx.stop);
    return (...request) => send(nginx.url, ...request);
}

it('the include files are assembled from the current sources', async () => {
    await run(`${checkout}/nginx/source/assemble.sh`, [`${dir}/assembled`]);
    const names = fs.readdirSync(`${dir}/assembled`, { recursive: true }).filter((name) => name.endsWith('.conf'));
    assert.ok(names.includes('location/api.conf'));
    for (const name of names) {
        assert.equal(fs.readFileSync(`${checkout}/nginx/${name}`, 'utf8'), fs.readFileSync(`${dir}/assembled/${name}`, 'utf8'), `${name}: run nginx/source/assemble.sh`);
    }
});

describe("the manual's example", () => {
    const CALLERS = {
        stranger: {},
        service: { localAddress: '127.10.0.1' },
        prometheus: { localAddress: '127.10.0.5' },
        user: { headers: { Cookie: 'signed=in' } },
    };
    let nginx;
    before(async () => {
        const signOn = `127.0.0.1:${await freePort()}`;
        const example = blocksOf('docs/nginx.md').find(({ text }) => text.includes('auth_request')).text
            .replaceAll(/\/usr\/share\/queen|\/var\/www\/html|\/var\/log\/nginx/g, dir)
            .replace('10.0.0.0/8', '127.10.0.0/16').replace('10.0.0.5', '127.10.0.5').replace('127.0.0.1:4180', signOn);
        fs.writeFileSync(`${dir}/index.html`, 'the site');
        nginx = await startOwnNginx((address) => `${include('queen-http')}
            ${example.replace('listen 8090', `listen ${address}`)}
            server { listen ${signOn}; if ($cookie_signed = in) { return 204; } return 401; }`);
    });
    after(() => nginx?.stop());

    for (const [path, expected] of [
        ['/', [200, 200, 200, 200]],
        ['/mq/api/v1/pop/queue/a%2Fb', [403, 200, 200, 403]],
        ['/mq/metrics', [403, 403, 200, 403]],
        ['/mq/metrics/prometheus', [403, 403, 200, 403]],
        ['/admin/', [302, 302, 302, 200]],
        ['/admin/dashboard/main.js', [302, 302, 302, 200]],
        ['/admin/dashboard/libraries/chart.js', [302, 302, 302, 200]],
        ['/admin/dashboard/package.json', [404, 404, 404, 404]],
        ['/admin/api/v1/resources/queues', [401, 401, 401, 200]],
        ['/admin/metrics/prometheus', [403, 403, 403, 403]],
    ]) it(`admits the right callers to ${path}`, async () => {
        const statuses = [];
        for (const caller of Object.values(CALLERS)) statuses.push((await send(nginx.url, path, caller)).status);
        assert.deepEqual(statuses, expected);
        assert.equal(first.targets.length, /api|metrics/.test(path) ? expected.filter((status) => status === 200).length : 0);
    });

    it('lets another site link to the dashboard', async () => {
        const headers = { ...CALLERS.user.headers, 'Sec-Fetch-Site': 'cross-site' };
        const page = await send(nginx.url, '/admin/', { headers });
        assert.deepEqual([page.status, page.headers['content-type']], [200, 'text/html']);
        assert.match(page.headers['content-security-policy'], /default-src 'none'/);
    });

    it("writes answers, refusals and errors to the location's log", async () => {
        for (const [queue, caller, status] of [['served', 'service', 200], ['refused', 'stranger', 403], ['a%3Fb-die', 'service', 503]]) {
            await send(nginx.url, `/mq/api/v1/pop/queue/${queue}`, CALLERS[caller]);
            await logged('queen.log', `path="/mq/api/v1/pop/queue/${queue}" status="${status}"`);
        }
        assert.equal(first.targets.length, 2);
    });
});

it('no spelling of a path leads into a laxer location', async (t) => {
    const ask = await startServer(t, `
        location /mq/ { deny all; ${API} }
        location = /mq/health { set $queen_slashes on; ${API} }
        location /mq/api/v1/kv/public/ { ${API} }
        location = /mq/api/v1/pop/queue/public { ${API} }
        location /mq/api/v1/jobs/public/ { limit_except POST { allow all; } ${API} }
        location /sqs { ${SQS} }`);
    const climbs = ['../', '..%2F', '%2e%2E%2f', '.%2e/', '..//'].flatMap((up) => [
        `kv/secret/${up.repeat(4)}health`, `kv/secret/${up}public/key`, `pop/queue/secret/partition/${up.repeat(2)}public`,
        `kv/secret/${up.repeat(2)}jobs/public/id`, `kv/secret/${up.repeat(5)}sqs`,
    ]);
    for (const path of [...climbs, 'kv/public%2Fsecret/key', 'kv/./public/key', 'kv//public/key', 'pop/queue/%2fpublic', 'pop/queue/public#x', 'pop/queue/%70ublic', 'jobs/public%2Fx/id']) {
        const { status } = await ask(`/mq/api/v1/${path}`);
        assert.deepEqual(first.targets.filter(Boolean), [], path); // a worker refuses an empty target
        if (!path.includes('jobs')) assert.equal(status, path.endsWith('sqs') ? 404 : 400, path);
    }
    for (const target of ['/health', '/api/v1/kv/public/a..b%20%C3%BC%3F%23%0A?c=/../%2F//', '/api/v1/jobs/public/...']) {
        assert.equal((await ask(`/mq${target}`)).status, 200, target);
        assert.equal(first.targets.pop(), target);
    }
    assert.match((await ask('/mq/api/v1/kv/public/a%2Fb')).text, /queen_slashes/);
});

it('no subrequest reaches SQS, whatever the path or limit_except', async (t) => {
    for (const rules of ['', 'limit_except POST { allow all; }']) {
        const ask = await startServer(t, `location / { deny all; ${rules} ${SQS} } location /pub { auth_request /other; }`);
        first.targets.splice(0); // limit_except has admitted the GET that waits for nginx's start
        for (const path of ['/pub', '/%70ub', '//pub', '//pub/000000000000/q', '/000000000000/%2e%2e/pub']) await ask(path, SEND);
        assert.deepEqual(first.targets.filter(Boolean), []);
    }
});

it("the dashboard works beside an if, and its refusals stay out of the site's locations", async (t) => {
    const ask = await startServer(t, `location / { return 200 site; } location /mq/ { deny 127.0.0.2; ${API}
        location /mq/dashboard/ { if ($host) { expires off; } ${include('location/dashboard')} } }`);
    for (const path of ['/mq/dashboard/main.js', '/mq/dashboard/libraries/chart.js']) {
        assert.equal((await ask(path)).status, 200);
        assert.deepEqual(errorOf(await ask(path, { localAddress: '127.0.0.2' })), [403, 'forbidden']);
    }
});

it('the includes leave the site the groups of its server_name', async (t) => {
    const ask = await startServer(t, `server_name ~^(\\w+)\\.test$; location /mq/ { ${API} } location / { return 200 $1; }`);
    assert.equal((await ask('/page', { headers: { Host: 'shop.test' } })).text, 'shop');
});

it('the includes send the version that the workers expect', () => {
    const [, version] = /QUEEN_INCLUDES_VERSION (\d+)/.exec(fs.readFileSync(`${checkout}/app/base/version.h`, 'utf8'));
    assert.ok(fs.readFileSync(`${dir}/nginx/location/api.conf`, 'utf8').includes(`HTTP_QUEEN_INCLUDES ${version};`));
});

it('two instances fit into one server', async (t) => {
    const ask = await startServer(t, `
        location /mq/ { ${API} }
        auth_request /yes;
        location = /yes { return 204; }
        location /second/ { set $queen_prefix /second; ${include('location/api')} fastcgi_pass unix:${dir}/second.sock; }
        location = /second/ { set $queen_prefix /second; ${include('location/dashboard')} }`);
    await ask('/mq/health');
    await ask('/second/status');
    assert.deepEqual([first.targets.splice(0), second.targets.splice(0)], [['/health'], ['/status']]);
    assert.match((await ask('/second/')).text, /<title>Queen/);
});

it('a refusal by limit_req is a 429', async (t) => {
    const locations = (rules) => `
        location /mq/ { ${rules} ${API} location = /mq/ { ${include('location/dashboard')} } }
        location /sqs { ${rules} ${SQS} }`;
    const limit = 'limit_req zone=slow;';
    for (const form of [locations(limit), locations(`${limit} limit_req_status 429;`)]) {
        const ask = await startServer(t, form);
        assert.equal((await ask('/mq/health?limited=1')).status, 200);
        const refused = await ask('/mq/api/v1/pop/queue/q?limited=1');
        assert.deepEqual(errorOf(refused), [429, 'overloaded']);
        assert.match(refused.headers['retry-after'], /^[1-5]$/);
        assert.deepEqual(errorOf(await ask('/sqs?limited=1', SEND)), [503, 'RequestThrottled']);
        assert.notEqual((await ask('/mq/?limited=1')).status, 200);
        assert.equal(first.targets.splice(0).length, 1);
    }
});

it("nginx's errors are those of the API and of SQS, and repeat no request", async (t) => {
    const absent = `fastcgi_pass unix:${dir}/absent.sock;`, http2 = `127.0.0.1:${await freePort()}`;
    const ask = await startServer(t, `
        listen ${http2} http2;
        client_max_body_size 100;
        recursive_error_pages on;
        location /mq/ { ${API} if ($arg_closed) { return 503; } }
        location = /mq/health { ${include('location/api')} ${absent} }
        location /mq/api/v1/kv/ { limit_except GET { allow all; } ${API} }
        location ^~ /sqs { access_log ${dir}/sqs.log queen_text; ${include('location/sqs')} ${absent} }
        location ~ /\\. { deny all; }`);
    const large = 'x'.repeat(200000);
    for (const [path, options, ...expected] of [
        ['/mq/health', {}, 503, 'unavailable'],
        ['/mq/status?closed=1', {}, 503, 'unavailable'],
        ['/mq/other.html', {}, 404, 'no_such_route'],
        ['/mq/api/v1/pop/queue/die', { headers: { 'Queen-Balancer': 1 } }, 503, 'timeout'],
        ['/mq/api/v1/kv/a/die', { body: '{}' }, 503, 'outcome_unknown'],
        ['/mq/api/v1/push', { body: large }, 413, 'body_too_large'],
        ['/sqs', SEND, 503, 'ServiceUnavailable'],
        ['/sqs/', { ...SEND, body: large }, 400, 'InvalidParameterValue'],
        ['/sqs/', {}, 404, 'no_such_route'],
    ]) {
        const answer = await ask(path, options);
        assert.deepEqual(errorOf(answer), expected, path);
        assert.match(answer.headers['content-type'], /json/, path);
        assert.equal(answer.headers['cache-control'], 'no-store', path);
    }
    assert.deepEqual(first.targets, ['/api/v1/pop/queue/die', '/api/v1/kv/a/die']);
    assert.equal((await ask('/sqs', { body: '{}', headers: { 'X-Amz-Target': 'AmazonSQS.ReceiveMessage' } })).text, '{}');
    await logged('sqs.log', 'path="/sqs/SendMessage" status="503"');
    // nginx may answer before the body arrives, and then resets the stream. curl would take that for a failure.
    const session = connect(`http://${http2}`);
    try {
        const stream = session.request({ ':method': 'POST', ':path': '/mq/api/v1/push', 'content-length': 200 });
        const [headers] = await once(stream.end('x'.repeat(200)), 'response');
        assert.equal(headers[':status'], 413);
    } finally {
        session.destroy();
    }
});
