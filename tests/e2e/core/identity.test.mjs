// The recipes of docs/identity.md, with imitated tokens and key sets on loopback. Only the key set's address and CA are replaced.
import assert from 'node:assert/strict';
import { createPrivateKey, generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { blocksOf, readPage } from '../../lib/markdown.mjs';
import { assertError, Queen, unique, until } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { reload, upWithSettingsFile, writeSettings } from './settings_file.mjs';

const PAGE = 'docs/identity.md';
const PAIRS = { RS256: generateKeyPairSync('rsa', { modulusLength: 2048 }), ES256: generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
const KEYS = Object.entries(PAIRS).map(([alg, { publicKey }]) => ({ ...publicKey.export({ format: 'jwk' }), kid: `clé ${alg}`, use: 'sig' }));

/* The settings under a heading of the page. */
function recipe(heading) {
    const line = readPage(PAGE).split('\n').indexOf(`## ${heading}`);
    assert.notEqual(line, -1, heading);
    const { text } = blocksOf(PAGE).find((block) => block.line > line);
    return Object.fromEntries([...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
}

/* Makes tokens with a provider's usual claims. */
const issuer = (usual, alg = 'RS256') => (claims) =>
    sign({ sub: 'user', name: 'José', exp: Date.now() / 1000 + 600, ...usual, ...claims }, { alg, kid: `clé ${alg}` }, PAIRS[alg].privateKey);

describe('identity providers', () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-identity-'));
    const file = (name) => path.join(folder, name);
    const serve = (request, response) => response.end(JSON.stringify({ keys: published }));
    let instance, queen, plain, secure, published = [];

    /* A recipe with its key set on loopback. */
    function local(heading) {
        const settings = recipe(heading);
        if (!settings.JWT_JWKS_CA_FILE) return { ...settings, JWT_JWKS_URL: `http://127.0.0.1:${plain.address().port}/` };
        return { ...settings, JWT_JWKS_URL: `https://127.0.0.1:${secure.address().port}/`, JWT_JWKS_CA_FILE: file('ca.crt') };
    }

    function apply(settings) {
        published = KEYS;
        return reload(instance, settings);
    }

    /* Resolves to stdout and stderr together. */
    const printed = (env, ...command) => run('sh', ['-c', '"$@" 2>&1', 'sh', ...command], { env });
    const check = (settings) => printed({ QUEEN_CONFIG: writeSettings(file('check.env'), settings) }, path.join(checkout, 'build/bin/queenctl'), 'check');
    const script = (command) => printed(instance.env, path.join(checkout, 'deploy/queen.sh'), command);
    const get = async (target, token) => queen.get(`/api/v1/${target}`, bearer(await token));
    const push = async (token, queue = unique()) => queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, bearer(await token));
    const queues = async (token) => (await get('resources/queues', token)).json.queues.map((queue) => queue.name);
    const health = async () => queen.get('/health').then(({ status, json }) => [status, json.status, json.tokenKeys]);

    async function who(token) {
        const answer = await get('whoami', token);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }

    before(async () => {
        fs.chmodSync(folder, 0o755);
        const certify = (name, ...args) => run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
            '-subj', `/CN=${name}`, '-keyout', file(`${name}.key`), '-out', file(`${name}.crt`), ...args]);
        await certify('ca');
        await certify('stranger');
        await certify('server', '-CA', file('ca.crt'), '-CAkey', file('ca.key'), '-addext', 'subjectAltName=IP:127.0.0.1');
        plain = http.createServer(serve);
        secure = https.createServer({ key: fs.readFileSync(file('server.key')), cert: fs.readFileSync(file('server.crt')) }, serve);
        await Promise.all([plain, secure].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
        instance = await startInstance({ workers: 1, env: { no_proxy: '127.0.0.1' }, up: false });
        await upWithSettingsFile(instance, local('Keycloak'));
        queen = new Queen(instance);
    });

    after(async () => {
        queen?.close();
        await instance?.stop();
        plain?.close();
        secure?.close();
        fs.rmSync(folder, { recursive: true });
    });

    it('a host without token keys is unhealthy, says why, and recovers without a request', async () => {
        assert.deepEqual(await health(), [503, 'unhealthy', 'missing']);
        await assert.rejects(script('status'), /not healthy until the token keys arrive[^]*lists no supported signature key/);
        await assert.rejects(instance.queenctl('doctor'), /error: +authentication: cannot load JWT_JWKS_URL: no supported signature key/);
        published = KEYS;
        await until(async () => (await health())[0] === 200, 'the keys arrive', 30000);
        assert.deepEqual(await health(), [200, 'healthy', 'ready']);
    });

    it('Keycloak', async () => {
        await apply(local('Keycloak'));
        const token = issuer({ iss: 'https://login.example.com/realms/shop', aud: ['queen', 'account'], scope: 'openid profile' });
        const roles = (...names) => token({ realm_access: { roles: ['offline_access', ...names] }, resource_access: { account: { roles: ['queen-admin'] } } });
        assert.equal((await who(roles('queen-admin'))).role, 'admin');
        assert.equal((await push(roles('queen-write-only'))).status, 201);
        assert.deepEqual((await get('system/maintenance', roles('admin', 'queen-read-write'))).json,
            { error: 'Insufficient permissions', detail: 'needs the role admin (queen-admin)' });
        const env = { QUEENCTL_URL: instance.url, QUEENCTL_TOKEN: await roles() };
        await assert.rejects(run(path.join(checkout, 'build/bin/queenctl'), ['queues'], { env }), /needs the role read-only \(queen-read-only\) or/);
    });

    it('Supabase', async () => {
        await apply(local('Supabase'));
        const usual = { iss: 'https://project.supabase.co/auth/v1', aud: 'authenticated', role: 'authenticated' };
        const user = (metadata, claims) => issuer(usual, 'ES256')({ app_metadata: { provider: 'email', ...metadata }, ...claims });
        const [tenant_id, queue] = [randomUUID(), unique()];
        assert.equal((await push(user({ queen_role: 'read-write', tenant_id, queues: [queue] }), queue)).status, 201);
        assertError(await push(user({ queen_role: 'read-write', tenant_id, queues: [queue] })), 403, /queues claim/);
        assert.deepEqual(await queues(user({ queen_role: 'admin', tenant_id })), [queue]);
        assert.deepEqual(await queues(user({ queen_role: 'admin', tenant_id: randomUUID() })), []);
        await assertLimits((name, value) => user({ queen_role: 'read-write', tenant_id, [name]: value }));
        assertError(await push(user({ queen_role: 'admin', tenant_id: null })), 401, /the tenant/);
        assertError(await push(user({ queen_role: 'admin' }, { user_metadata: { tenant_id } })), 401, /JWT_TENANT_CLAIM/);
        for (const target of ['resources/queues', 'status', 'system/maintenance']) {
            assertError(await get(target, user({ queen_role: 'admin' })), 403, /needs the role operator/);
            assert.equal((await get(target, user({ queen_role: 'operator' }))).status, 200);
        }
        assertError(await get('status', user({ queen_role: 'operator', tenant_id })), 403, /Insufficient/);
    });

    it('Entra', async () => {
        await apply(local('Entra'));
        const token = issuer({ iss: 'https://login.microsoftonline.com/DIRECTORY_ID/v2.0', aud: 'APPLICATION_ID', ver: '2.0' });
        assert.equal((await who(token({ scp: 'User.Read Queen.ReadWrite' }))).role, 'read-write');
        assert.equal((await who(token({ roles: ['Queen.Admin'] }))).role, 'admin');
        assertError(await push(token({ scp: 'User.Read Queen.Read' })), 403, /Insufficient/);
    });

    /* tokenWith(name, value) puts a claim where the recipe says. */
    async function assertLimits(tokenWith) {
        const queue = unique();
        for (const token of [tokenWith('queues', [queue]), tokenWith('grants', [{ queue, ops: ['produce'] }]), tokenWith('message_rate', '1/d')]) {
            assert.equal((await push(token, queue)).status, 201);
            assert.match((await push(token)).json.code, /^(scope_denied|client_rate_limited)$/);
        }
    }

    it('Cognito', async () => {
        await apply(local('Cognito'));
        const token = issuer({ iss: 'https://cognito-idp.eu-west-1.amazonaws.com/POOL_ID', token_use: 'access', scope: 'queen/read queen/write' });
        assert.equal((await push(token({ client_id: 'FIRST_CLIENT_ID' }))).status, 201);
        assert.equal((await who(token({ client_id: 'SECOND_CLIENT_ID' }))).role, 'read-only');
        assert.equal((await who(token({ client_id: 'FIRST_CLIENT_ID', 'cognito:groups': ['queen-admins'] }))).role, 'admin');
        assertError(await push(token({ client_id: 'OTHER_CLIENT_ID' })), 401, /audience/);
        await assertLimits((name, value) => token({ client_id: 'FIRST_CLIENT_ID', [`custom:${name}`]: typeof value === 'string' ? value : JSON.stringify(value) }));
    });

    it('Auth0', async () => {
        await apply(local('Auth0'));
        const token = issuer({ iss: 'https://shop.eu.auth0.com/', aud: ['https://queen.example.com', 'https://shop.eu.auth0.com/userinfo'] });
        const member = (org_id, claims) => token({ org_id, permissions: ['queen:read-write'], ...claims });
        const [id, queue] = [(await instance.queenctl('tenant', 'id', 'org_a1b2c3')).trim(), unique()];
        assert.equal((await who(member('org_a1b2c3'))).tenant, id);
        assert.equal((await push(member('org_a1b2c3'), queue)).status, 201);
        assert.deepEqual(await queues(member('org_other')), []);
        assertError(await push(member('org_a1b2c3', { 'https://queen.example.com/queues': ['mail'] }), queue), 403, /queues claim/);
        await assertLimits((name, value) => member('org_limited', { [`https://queen.example.com/${name}`]: value }));
        assertError(await push(token({ permissions: ['queen:operate'], 'https://queen.example.com/org_id': 'a' })), 401, /JWT_TENANT_CLAIM/);
        const { headers } = bearer(await token({ permissions: ['queen:operate'] }));
        const listing = await queen.get('/api/v1/resources/queues', { headers: { ...headers, 'X-Queen-Tenant': id } });
        assert.deepEqual(listing.json.queues.map(({ name }) => name), [queue]);
    });

    it('where the roles are renamed, only a named role is an operator', async () => {
        await apply({ ...local('Auth0'), JWT_ROLE_OPERATOR: '' });
        const token = issuer({ iss: 'https://shop.eu.auth0.com/', aud: 'https://queen.example.com' });
        assertError(await get('resources/queues', token({ permissions: ['queen:admin', 'operator'] })), 403, /org_id claim.*JWT_ROLE_OPERATOR/);
    });

    it('Kubernetes service accounts', async () => {
        const settings = local('Kubernetes service accounts');
        const token = issuer({ iss: 'https://kubernetes.default.svc.cluster.local', aud: ['queen'] });
        const account = (namespace, name) => token({ sub: `system:serviceaccount:${namespace}:${name}`, 'kubernetes.io': { namespace, serviceaccount: { name } } });
        await apply(settings);
        for (const name of ['billing', 'mailer']) assert.equal((await who(account('shop', name))).role, 'read-write');
        assertError(await push(account('other', 'billing')), 403, /Insufficient/);
        await apply({ ...settings, JWT_JWKS_CA_FILE: file('stranger.crt') });
        assertError(await push(account('shop', 'billing')), 503, /token keys/);
        assert.deepEqual(await health(), [503, 'unhealthy', 'missing']);
        await assert.rejects(script('up'), /token keys arrive[^]*certificate is not trusted/);
    });

    it('a certificate on one line serves as the public key', async () => {
        const JWT_PUBLIC_KEY = fs.readFileSync(file('server.crt'), 'utf8').replaceAll('\n', '\\n');
        const token = (name) => sign({ role: 'admin' }, { alg: 'ES256' }, createPrivateKey(fs.readFileSync(file(name))));
        await apply({ JWT_ENABLED: true, JWT_ALGORITHM: 'ES256', JWT_PUBLIC_KEY });
        assert.equal((await push(token('server.key'))).status, 201);
        assertError(await push(token('ca.key')), 401, /signature/);
        const key = PAIRS.RS256.publicKey.export({ type: 'spki', format: 'pem' });
        for (const form of [{ JWT_PUBLIC_KEY: `"${key.replaceAll('\n', '\\r\\n')}"` }, { JWT_PUBLIC_KEY_FILE: file('ca.crt') }]) {
            assert.doesNotMatch(await check({ JWT_ENABLED: true, JWT_ALGORITHM: 'auto', ...form }), /JWT/);
        }
    });

    it('several certificates verify side by side, but not the issuer in a chain', async () => {
        const JWT_PUBLIC_KEY = `"${['server', 'ca', 'stranger'].map((name) => fs.readFileSync(file(`${name}.crt`), 'utf8')).join('')}"`;
        const token = (name) => sign({ role: 'admin' }, { alg: 'ES256' }, createPrivateKey(fs.readFileSync(file(`${name}.key`))));
        await apply({ JWT_ALGORITHM: 'ES256', JWT_PUBLIC_KEY });
        for (const [name, status] of [['server', 201], ['ca', 401], ['stranger', 201]]) assert.equal((await push(token(name))).status, status, name);
    });

    it('queenctl mints tokens that fit the claim settings', async () => {
        const mint = async (...args) => (await instance.queenctl('token', ...args)).trim();
        await apply({
            JWT_ENABLED: true, JWT_SECRET: SECRET, JWT_AUDIENCE: 'one,two', JWT_ROLES_CLAIM: 'sub', JWT_ROLES_ARRAY_CLAIM: 'app.roles',
            JWT_ROLE_OPERATOR: 'ops', JWT_ROLE_READ_WRITE: 'billing, mailer', JWT_TENANT_CLAIM: 'app.org', JWT_TENANT_FROM_NAME: true, JWT_QUEUES_CLAIM: 'app.q',
        });
        const { subject, role, tenant, confined } = await who(mint('--role', 'read-write', '--sub', 'José', '--tenant', 'org_a1b2c3', '--queue', 'a'));
        assert.deepEqual([subject, role, tenant, confined], ['José', 'read-write', '26b74922-3c12-5774-8d8b-bd3c24459f33', true]);
        assert.equal((await who(mint('--role', 'operator'))).operator, true);
        await assert.rejects(mint('--role', 'operator', '--tenant', 'a'), /no --tenant/);
    });

    it('queenctl check passes each recipe, and reports what is unsafe or unreadable', async () => {
        const headings = [...readPage(PAGE).matchAll(/^## (.*)$/gm)].map(([, heading]) => heading).slice(0, -1);
        assert.equal(blocksOf(PAGE).length, 6);
        for (const heading of headings) assert.doesNotMatch(await check(local(heading)), /JWT/, heading);
        await assert.rejects(check({ ...local('Entra'), JWT_AUDIENCE: '' }), /JWT_JWKS_URL needs JWT_AUDIENCE/);
        assert.match(await check({ ...local('Entra'), JWT_JWKS_CA_FILE: file('ca.crt') }), /warning.*JWT_JWKS_CA_FILE has no effect/);
        for (const [JWT_JWKS_CA_FILE, error] of [['ca.crt', /absolute path/], [file('missing'), /No such file/], [instance.env.QUEEN_CONFIG, /no PEM certificate/]]) {
            await assert.rejects(check({ ...local('Kubernetes service accounts'), JWT_JWKS_CA_FILE }), error);
        }
    });
});
