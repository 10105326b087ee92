// A location passes on a user and a role: the manual's examples, and the rules for tokens, tenants and SQS.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { finish } from '../e2e/ctl/program.mjs';
import { checkout, startInstance } from '../lib/instance.mjs';
import { skipWithout } from '../lib/release.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { until } from '../lib/wait.mjs';
import { basic, example, include, MARKUP_USER, startSite } from './lib/sign_on.mjs';
import { send } from './lib/site.mjs';

const PUSH = (queue) => ({ body: JSON.stringify({ items: [{ queue, payload: 1 }] }) });
const DELETE = { method: 'DELETE' };

/* The test chooses the parameters through headers, as no real location may. */
const PARAMETERS = 'fastcgi_param QUEEN_USER $http_test_user; fastcgi_param QUEEN_ROLE $http_test_role;';
const TEST_SERVER = `server {
    listen 8090;
    location /both/ { set $queen_prefix /both; ${include('api')} ${PARAMETERS} }
    location /named/ { set $queen_prefix /named; ${include('api')} fastcgi_param QUEEN_USER $http_test_user; }
    location /plain/ { set $queen_prefix /plain; ${include('api')} }
    location /sqs { set $queen_prefix /sqs; ${include('sqs')} ${PARAMETERS} }
}`;
const as = (role, more = {}) => ({ 'Test-User': 'carol', 'Test-Role': role, ...more });
const token = async (claims) => ({ Authorization: `Bearer ${await sign(claims)}` });

/* Returns a function like send() for a path below the API, which adds `json`. */
const apiOf = (url, prefix) => async (path, headers, options = {}) => {
    const answer = await send(url, `${prefix}/api/v1/${path}`, { headers, ...options });
    return { ...answer, json: answer.text ? JSON.parse(answer.text) : null };
};

function useSite(env) {
    const c = {};
    before(async () => {
        c.instance = await startInstance({ workers: 1, env: { QUEEN_LOG_FORMAT: 'json', QUEEN_SQS: 'true', ...env } });
        c.nginx = await startSite(c.instance, TEST_SERVER);
        for (const name of ['both', 'named', 'plain']) c[name] = apiOf(c.nginx.url, `/${name}`);
    });
    after(async () => {
        await c.nginx?.stop();
        await c.instance?.stop();
    });
    c.serve = async (t, ...configuration) => {
        const nginx = await startSite(c.instance, ...configuration);
        t.after(nginx.stop);
        return nginx.url;
    };
    c.auditOf = (answer, log = 'worker') => until(() => c.instance.log(log).split('\n').filter((line) => line.endsWith('}')).map((line) => JSON.parse(line))
        .find((line) => line.request === answer.headers['x-request-id'] && line.outcome === 'done'), 'the audit line');
    return c;
}

/* Which of four requests are admitted: r reads, w pushes, c consumes and a deletes. */
async function rights(api, headers) {
    let admitted = '';
    for (const [letter, path, options] of [['r', 'resources/queues'], ['w', 'push', PUSH('q')], ['c', 'pop/queue/q?autoAck=true'], ['a', 'resources/queues/absent', DELETE]]) {
        const { status, text } = await api(path, headers, options);
        if (status < 300) admitted += letter;
        else assert.ok(status === 401 || status === 403, text);
    }
    return admitted;
}

const RIGHTS = { 'read-only': 'r', 'write-only': 'w', 'read-write': 'rwc', admin: 'rwca', operator: 'rwca' };

describe('without tokens', () => {
    const c = useSite({});

    it("the manual's first location admits only its own host", async (t) => {
        const api = apiOf(await c.serve(t, example('/mq/')), '/mq');
        assert.equal(await rights(api), 'rwca');
        assert.equal(await rights((path, headers, options) => api(path, headers, { ...options, localAddress: '127.0.0.2' })), '');
    });

    it("the manual's first server does not answer to a stranger's name", async (t) => {
        const url = await c.serve(t, example('/mq/'));
        const status = async (Host) => (await send(url, '/mq/api/v1/resources/queues', { headers: { Host } })).status;
        assert.deepEqual([await status('localhost:8090'), await status('page.example:8090'), await status('localhost.page.example')], [200, 421, 421]);
    });

    it("the manual's first dashboard sends a stranger to the server's login page", async (t) => {
        const url = await c.serve(t, example('/mq/').replace('location', () => `
            auth_request /sso;
            error_page 401 = @login;
            location @login { return 302 /login?next=$request_uri; }
            location = /sso { internal; proxy_pass http://127.0.0.1:4180; }
            location ~ \\.js$ { return 200 site; }
            location`));
        for (const path of ['/mq/', '/mq/dashboard/main.js', '/mq/dashboard/libraries/chart.js']) {
            for (const localAddress of ['127.0.0.1', '127.0.0.2']) {
                assert.equal((await send(url, path, { localAddress })).headers.location, `${url}/login?next=${path}`);
            }
            assert.match((await send(url, path, { headers: { Cookie: 'user=carol' } })).headers['content-security-policy'], /default-src/);
        }
        assert.equal((await send(url, '/mq')).headers.location, '/mq/');
        assert.equal((await apiOf(url, '/mq')('whoami')).json.code, 'unauthorized');
    });

    it("the manual's password file gives each user a role", async (t) => {
        const url = await c.serve(t, example('auth_basic')), api = apiOf(url, '/admin');
        assert.equal(await rights(api, basic('alice')), 'rwca');
        for (const user of ['bob', 'Alice']) assert.equal(await rights(api, basic(user)), 'r', user);
        assert.equal(await rights(api, basic('alice', 'wrong')), '');
        assert.equal(await rights(api, { ...basic('alice'), 'Sec-Fetch-Site': 'cross-site' }), '');
        assert.equal(await rights(api, { ...basic('bob'), 'Queen-Role': 'admin', QUEEN_ROLE: 'admin' }), 'r');
        const { json } = await api('whoami', basic(MARKUP_USER));
        assert.deepEqual([json.authenticated, json.subject, json.role], [true, MARKUP_USER, 'read-only']);
        for (const path of ['/admin/', '/admin/api/v1/whoami']) assert.equal((await send(url, path)).headers['www-authenticate'], 'Basic realm="Queen"');
    });

    it('queenctl asks for a password behind a password file', async (t) => {
        const url = `${await c.serve(t, example('auth_basic'))}/admin`;
        const { err } = await finish(c, ['queues', '--url', url], { code: 4 });
        assert.match(err, /USER:PASSWORD@/);
        const credentials = atob(basic('bob').Authorization.slice('Basic '.length)).split(':').map(encodeURIComponent).join(':');
        await finish(c, ['queues', '--url', url.replace('//', `//${credentials}@`)]);
    });

    it('calls only an admin an operator', async () => {
        for (const [role, operator] of [['read-only', false], ['read-write', false], ['admin', true]]) {
            const { json } = await c.both('whoami', as(role));
            assert.deepEqual([json.operator, json.seesHosts], [operator, true], role);
        }
    });

    it('logs the user of a refused request', async () => {
        const { headers } = await c.both('dlq/replay', as('read-only'), { body: '{}' });
        const line = await until(() => c.instance.log('worker').split('\n').find((text) => text.includes(headers['x-request-id']) && text.endsWith('}')), 'the line');
        assert.equal(JSON.parse(line).subject, 'carol');
    });

    it("the manual's password file checks a name even if the http block admits the address", async (t) => {
        const api = apiOf(await c.serve(t, `satisfy any; allow 127.0.0.1; deny all; ${example('auth_basic')}`), '/admin');
        assert.equal(await rights(api, basic('alice', 'wrong')), '');
        assert.equal(await rights(api, basic('alice')), 'rwca');
    });

    it("the manual's sign-on proxy gives each group a role", async (t) => {
        const api = apiOf(await c.serve(t, example('auth_request')), '/admin');
        const member = (groups) => ({ Cookie: `user=carol@example.com; groups=${groups}`, 'X-Auth-Request-Groups': 'queen-admins', 'X-Auth-Request-Email': 'forged' });
        for (const [groups, expected] of [
            ['support,queen-admins', 'rwca'], ['support, queen-admins', 'rwca'], ['staff,support', 'r'], ['staff, support, sales', 'r'],
            ['no-queen-admins', ''], ['former queen-admins', ''], ['Queen-Admins', ''], ['', ''],
        ]) {
            assert.equal(await rights(api, member(groups)), expected, groups);
        }
        assert.equal(await rights(api, { ...member('queen-admins'), 'Sec-Fetch-Site': 'same-site' }), '');
        await api('push', member('queen-admins'), PUSH('by-proxy'));
        assert.equal((await c.auditOf(await api('resources/queues/by-proxy', member('queen-admins'), DELETE))).subject, 'carol@example.com');
    });

    it('works with the queen-http.conf of 1.1.0', { skip: skipWithout('ab1ad7e3', 'its queen-http.conf') }, async (t) => {
        const released = execFileSync('git', ['-C', checkout, 'show', 'ab1ad7e3:nginx/queen-http.conf'], { encoding: 'utf8' });
        assert.equal(await rights(apiOf(await c.serve(t, example('auth_basic'), released), '/admin'), basic('bob')), 'r');
    });

    it('applies the role, and gives an empty or unknown one no rights', async () => {
        for (const [role, expected] of Object.entries(RIGHTS)) assert.equal(await rights(c.both, as(role)), expected, role);
        for (const role of ['', 'Admin', 'admin,read-only', 'x'.repeat(4000), '\xff"']) {
            assert.equal(await rights(c.both, as(role)), '', role);
            assert.match((await c.both('whoami', as(role))).json.detail, /^QUEEN_ROLE from nginx is ".*"; it must be read-only, /);
        }
        assert.equal((await c.both('push', as('read-only'), PUSH('q'))).json.detail,
            'needs the role write-only or read-write or admin, but QUEEN_ROLE from nginx is read-only');
        assert.equal((await send(c.nginx.url, '/both/health', { headers: as('') })).status, 200);
    });

    it('changes no rights without a role, and nothing without a user', async () => {
        assert.equal(await rights(c.named, as('read-only')), 'rwca');
        assert.equal((await c.named('whoami', as(''))).json.subject, 'carol');
        const { json } = await c.plain('whoami', { ...basic('bob'), 'Queen-User': 'bob', 'Queen-Role': 'read-only' });
        assert.deepEqual([json.authenticated, json.subject, json.role], [false, null, 'admin']);
    });

    it('applies the role to what needs more than its route', async () => {
        const cancel = { body: JSON.stringify({ operations: [{ op: 'cancel', queue: 'q', timerKey: 'k' }] }) };
        assert.equal((await c.both('timers', as('write-only'), cancel)).status, 403);
        assert.equal((await c.both('timers', as('read-write'), cancel)).status, 200);
        const configure = (role, body) => c.both('configure', as(role), { body: JSON.stringify({ queue: 'guarded', ...body }) });
        assert.equal((await configure('admin', { options: { protected: true } })).status, 200);
        for (const [role, stays] of [['read-write', true], ['admin', false]]) {
            const { json } = await configure(role, { options: { protected: false }, override: true });
            assert.equal(json.options.protected ?? false, stays, role);
        }
    });

    it('lets a write-only user replace only their own timers', async () => {
        const body = JSON.stringify({ operations: [{ op: 'schedule', queue: 'q', timerKey: 'owned', data: 1, delaySeconds: 600 }] });
        const set = async (role, user) => (await c.both('timers', as(role, { 'Test-User': user }), { body })).status;
        const calls = [['write-only', 'carol'], ['write-only', 'carol'], ['write-only', 'dave'], ['write-only', ''], ['read-write', 'dave'], ['write-only', 'carol']];
        const statuses = [];
        for (const call of calls) statuses.push(await set(...call));
        assert.deepEqual(statuses, [200, 200, 403, 403, 200, 403]);
    });

    it('applies the role to SQS, in both encodings', async () => {
        for (const [role, status] of [['', 403], ['read-only', 403], ['read-write', 200]]) {
            const json = { body: '{"QueueName":"sqs"}', headers: as(role, { 'X-Amz-Target': 'AmazonSQS.CreateQueue' }) };
            const form = { body: 'Action=CreateQueue&QueueName=sqs', headers: as(role, { Authorization: 'AWS4-HMAC-SHA256 Credential=a/b/c/sqs/aws4_request' }) };
            for (const request of [json, form]) {
                const answer = await send(c.nginx.url, '/sqs', request);
                assert.equal(answer.status, status, answer.text);
                assert.match(answer.text, status === 200 ? /QueueUrl/ : /AccessDenied/);
            }
        }
    });

    it("names the user in the keeper's audit line too, but not in messages", async () => {
        const headers = as('admin', { 'Test-User': Buffer.from(MARKUP_USER).toString('latin1') });
        const items = Array.from({ length: 101 }, (_, i) => ({ queue: 'wide', partition: `p${i}`, payload: 1 }));
        await c.both('push', as('admin'), { body: JSON.stringify({ items }) });
        assert.equal((await c.both('pop/queue/wide?autoAck=true', as('admin'))).json.messages[0].producerSub ?? null, null);
        assert.equal((await c.auditOf(await c.both('resources/queues/wide', headers, DELETE), 'keeper')).subject, MARKUP_USER);
    });

    it('refuses a name that is too long or is not UTF-8', async () => {
        assert.equal((await c.both('whoami', as('admin', { 'Test-User': 'x'.repeat(255) }))).status, 200);
        for (const user of ['x'.repeat(256), 'caf\xe9']) {
            const { status, json } = await c.both('whoami', as('admin', { 'Test-User': user }));
            assert.deepEqual([status, json.error], [400, 'QUEEN_USER from nginx must be UTF-8 text of at most 255 bytes']);
        }
    });
});

describe('with tokens, and tenants from a header', () => {
    const c = useSite({ JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_SKIP_PATHS: '/api/v1/kv/', QUEEN_TENANCY_HEADER: 'true' });

    it('allows only what both the role and the token allow', async () => {
        for (const claim of ['read-only', 'write-only', 'read-write', 'admin', 'unknown']) {
            const bearer = await token({ role: claim }), own = RIGHTS[claim] ?? '';
            for (const role of [...Object.keys(RIGHTS), '']) {
                const both = [...own].filter((letter) => RIGHTS[role]?.includes(letter)).join('');
                assert.equal(await rights(c.both, as(role, bearer)), both, `token ${claim}, role ${role}`);
            }
            assert.equal(await rights(c.plain, bearer), own, 'the cached token keeps its own rights');
        }
        assert.equal(await rights(c.both, as('admin', await token({ role: 'admin', queues: ['other'] }))), 'r');
    });

    it('mints a token with no more than the role, and applies grants beside it', async () => {
        const mint = (headers) => c.both('tokens', headers, { body: '{"sub":"d1"}' });
        const { json } = await mint(as('write-only', await token({ role: 'admin' })));
        assert.equal(await rights(c.plain, { Authorization: `Bearer ${json.token}` }), 'w');
        assert.equal(await rights(c.both, as('read-only', { Authorization: `Bearer ${json.token}` })), '');
        assert.equal(await rights(c.both, as('operator', await token({ role: 'admin', grants: [{ queue: 'q', ops: ['consume'] }] }))), 'c');
    });

    it("lets no client's header replace the scope or tenant that a location sets", async (t) => {
        const scope = (ops) => JSON.stringify({ v: 1, layers: [[{ kind: 'queue', name: '*', partition: '*', group: '*', key: '*', ops }]] });
        const tenant = randomUUID(), bearer = await token({ role: 'admin' });
        const api = apiOf(await c.serve(t, `server { listen 8090; location / { ${include('api')}
            fastcgi_param HTTP_X_QUEEN_SCOPE '${scope(['produce'])}'; fastcgi_param HTTP_X_QUEEN_TENANT ${tenant}; } }`), '');
        assert.equal(await rights(api, { ...bearer, 'X-Queen-Tenant': tenant }), 'w');
        for (const header of [{ 'X-Queen-Scope': scope(['consume']) }, { 'X-Queen-Tenant': randomUUID() }]) {
            const { status, text } = await api('whoami', { ...bearer, ...header });
            assert.deepEqual([status, text.includes(Object.keys(header)[0])], [400, true], text);
        }
    });

    it('still needs a token', async () => {
        for (const headers of [as('operator'), as('operator', basic('alice'))]) {
            assert.equal(await rights(c.both, headers), '');
            assert.match((await c.both('whoami', headers)).json.detail, /JWT_ACCEPT_SIGN_ON/);
            assert.equal((await send(c.nginx.url, '/both/metrics', { headers })).status, 401);
        }
    });

    it('limits a path that needs no token', async () => {
        const put = { method: 'PUT', body: '{"value":1,"ttlSeconds":60}' };
        assert.equal((await c.both('kv/space/key', as('read-only'), put)).status, 403);
        assert.equal((await c.both('kv/space/key', as('read-write'), put)).status, 200);
    });

    it('makes an operator only if both do', async () => {
        const operator = await token({ role: 'operator' });
        assert.equal((await c.both('status', as('operator', operator))).status, 200);
        assert.match((await c.both('status', as('admin', operator))).json.error, /needs the role operator in QUEEN_ROLE/);
        assert.equal((await c.both('status', as('operator', await token({ role: 'admin' })))).status, 403);
    });

    it('logs both the user and the token', async () => {
        const headers = as('admin', await token({ role: 'admin', sub: 'console' }));
        await c.both('push', headers, PUSH('named'));
        assert.equal((await c.both('pop/queue/named?autoAck=true', headers)).json.messages[0].producerSub, 'console');
        const line = await c.auditOf(await c.both('resources/queues/named', headers, DELETE));
        assert.deepEqual([line.subject, line.token_subject], ['carol', 'console']);
    });
});

describe('with JWT_ACCEPT_SIGN_ON, and tenants from a claim', () => {
    const c = useSite({ JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_ACCEPT_SIGN_ON: 'true', JWT_TENANT_CLAIM: 'tenant' });
    const tenant = randomUUID();

    it('admits a named user with a role, and nobody else without a token', async () => {
        assert.equal(await rights(c.both, as('operator')), 'rwca');
        assert.equal(await rights(c.both, as('operator', basic('alice'))), 'rwca');
        assert.equal(await rights(c.both, as('operator', { 'Test-User': '' })), '');
        assert.equal(await rights(c.both, as('operator', { Authorization: 'Bearer invalid' })), '');
        assert.equal(await rights(c.named, as('operator')), '');
        assert.equal(await rights(c.plain, basic('alice')), '');
    });

    it('does not mint for a user without a token', async () => {
        assert.equal((await c.both('tokens', as('operator'), { body: '{"sub":"d1"}' })).json.code, 'forbidden');
    });

    it('gives a tenant only to an operator or a token', async () => {
        const chosen = { 'X-Queen-Tenant': tenant };
        assert.equal((await c.both('whoami', as('operator', chosen))).json.tenant, tenant);
        assert.equal(await rights(c.both, as('admin', chosen)), '');
        const { json } = await c.both('whoami', as('operator', await token({ role: 'read-only', tenant })));
        assert.deepEqual([json.role, json.tenant, json.operator], ['read-only', tenant, false]);
        assert.equal(await rights(c.both, as('operator', { ...chosen, ...await token({ role: 'admin', tenant: randomUUID() }) })), '');
    });
});
