// POST /api/v1/tokens, and what its tokens may do.
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { V1, assertDenied, assertRefusal, uncoveredRequests, withClaims, withToken } from '../../lib/grants.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const ask = (who, body) => who.send('POST', `${V1}/tokens`, body);
const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
const now = () => Math.floor(Date.now() / 1000);

async function mint(c, who, body, headers) {
    const answer = await ask(who, body);
    assert.equal(answer.status, 201, answer.text);
    return { ...answer.json, ...withToken(c, answer.json.token, headers) };
}

const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const PROVIDER = { JWT_ALGORITHM: 'auto', JWT_PUBLIC_KEY: publicKey.export({ type: 'spki', format: 'pem' }) };
const providersToken = () => sign({ role: 'read-write' }, { alg: 'EdDSA' }, privateKey);

describe('client tokens', () => {
    const OLD_SECRET = 'an-earlier-secret-'.repeat(4);
    const c = useQueen({ workers: 1, env: {
        ...PROVIDER, JWT_SECRET: SECRET, JWT_OLD_SECRETS: OLD_SECRET, JWT_SKIP_PATHS: '/health,/api/v1/tokens', QUEEN_TENANCY_HEADER: 'true',
    } });

    it("mints from an identity provider's token, but not for a caller that is admitted without one", async () => {
        const device = await mint(c, withToken(c, await providersToken()), { sub: 'd1' });
        assert.equal((await device.push({ queue: unique() })).status, 201);
        assertRefusal(await c.queen.post(`${V1}/tokens`, { sub: 'd1' }), 403, 'forbidden', /needs a token/);
    });

    it('gives each sub its own part of the grants', async () => {
        const queue = unique(), backend = await withClaims(c, { sub: 'backend', grants: [{ queue, partition: '{sub}', ops: ['produce', 'consume'] }] });
        const device = await mint(c, backend, { sub: 'd1', key: 'backend' });
        assert.match(device.token, /^qt_eyJ/);
        assert.deepEqual([device.sub, device.key, device.expiresIn], ['d1', 'backend', 3600]);
        assert.equal(Date.parse(device.expiresAt), claimsOf(device.token).exp * 1000);
        assert.equal((await device.push({ queue, partition: 'd1' })).status, 201);
        assertDenied(await device.push({ queue, partition: 'd10' }));
        for (const partition of ['backend', '{sub}']) assertDenied(await backend.push({ queue, partition }), /\{sub\}/);
        assert.equal((await device.ok('GET', `${V1}/pop/queue/${queue}/partition/d1`)).messages[0].producerSub, 'backend/~d1');
    });

    it('gives its messages a producerSub that nobody else can produce', async () => {
        const queue = unique(), admin = await withClaims(c, {});
        const pairs = [['auth0|1', 'user:7'], ['a', 'b:c'], ['a:b', 'c'], ['spiffe://x/a', 'auth0|2'], [undefined, 'van'], [undefined, 'van']];
        for (const [minter, sub] of pairs) await (await mint(c, await withClaims(c, { sub: minter, jti: unique() }), { sub })).push({ queue });
        const producers = (await admin.ok('GET', `${V1}/pop/queue/${queue}`)).messages.map((message) => message.producerSub);
        assert.deepEqual(producers.slice(0, 4), ['auth0|1/~user:7', 'a/~b:c', 'a:b/~c', 'spiffe://x/a/~auth0|2']);
        assert.match(producers[4], /^token:[0-9a-f]{16}\/~van$/);
        assert.notEqual(producers[4], producers[5]);
        assertError(await (await withClaims(c, { sub: 'a/~b:c' })).push({ queue }), 401, /sub must/);
        assert.equal((await (await withClaims(c, { sub: 'https://example.com/~ada/' })).push({ queue })).status, 201);
    });

    it("keeps a sub with a colon out of others' prefixes and timers", async () => {
        const queue = unique(), ops = ['produce'];
        assertRefusal(await ask(await withClaims(c, { grants: [{ queue, partition: '{sub}:*', ops }] }), { sub: 'user:7' }), 400, 'invalid_request', /sub cannot have/);
        const backend = await withClaims(c, {});
        assertRefusal(await ask(backend, { sub: 'a|b', allow: [{ queue, partition: '{sub}-|*', ops }] }), 400, 'invalid_request', /sub cannot have/);
        await mint(c, backend, { sub: 'user:7', allow: [{ queue, partition: '{sub}/*', ops }] });

        const body = { operations: [{ op: 'schedule', queue, timerKey: 'k', delayMs: 3600000, data: 1 }] };
        const client = async (sub, minter) => mint(c, await withClaims(c, { role: 'write-only', sub: minter }), { sub });
        await (await client('a', 'b:c')).ok('POST', `${V1}/timers`, body);
        assert.equal((await (await client('a:b', 'c')).send('POST', `${V1}/timers`, body)).json.reason, 'timers_not_owner');
    });

    it('refuses to sign a wildcard or placeholder that would be taken literally', async () => {
        const token = (...args) => c.instance.queenctl('token', '--role', 'admin', ...args);
        await assert.rejects(token('--queue', '*.events'), /--queue may have \* only at its end/);
        await assert.rejects(token('--queue', 'tel.{sub}'), /--queue has \{sub\}/);
        for (const partition of ['{user}', '${USER}', '{{ van }}', '{sub}/{Sub}']) await assert.rejects(token('--grant', `queue=q,partition=${partition},ops=produce`), /partition has \{/);
        await token('--queue', '{def*', '--grant', 'queue=q,partition={sub}/*,ops=produce');
        assertRefusal(await ask(await withClaims(c, {}), { sub: 'd1', allow: [{ queue: 'q', partition: '{user}', ops: ['produce'] }] }), 400, 'invalid_request', /\{user\}/);
    });

    it("has at most its minter's role, queues, tenant and lifetime", async () => {
        const [queue, tenant, exp] = [unique(), randomUUID(), now() + 600];
        const backend = await withClaims(c, { role: 'write-only', queues: [`${queue}*`], exp }, { 'x-queen-tenant': tenant });
        const device = await mint(c, backend, { sub: 'd1', allow: [{ queue: '*', partition: '{sub}/*', ops: ['produce', 'consume'] }] });
        assert.equal(claimsOf(device.token).exp, exp);
        const own = { queue, partition: 'd1/a' };
        assert.equal((await device.push(own)).status, 201);
        for (const item of [{ ...own, queue: 'other' }, { queue, partition: 'd2/a' }]) assertDenied(await device.push(item));
        assertError(await device.send('GET', `${V1}/pop/queue/${queue}/partition/d1%2Fa`), 403, /Insufficient/);
        assertError(await withToken(c, device.token, { 'x-queen-tenant': randomUUID() }).push(own), 403, /differs/);
        await (await withClaims(c, {}, { 'x-queen-tenant': tenant })).ok('GET', `${V1}/resources/queues/${queue}`);
        assertRefusal(await ask(await withClaims(c, { exp: now() - 1 }), { sub: 'd1' }), 401, 'token_expired');
    });

    it('cannot mint, configure or call any other route that grants do not cover', async () => {
        const queue = unique(), device = await mint(c, await withClaims(c, { queues: [queue] }), { sub: 'd1' });
        const wide = await mint(c, await withClaims(c, {}), { sub: 'd1' });
        for (const who of [device, wide]) {
            assert.equal((await who.push({ queue })).status, 201);
            assertRefusal(await ask(who, { sub: 'd2' }), 403, 'forbidden');
            assertRefusal(await who.send('POST', `${V1}/configure`, { queue }), 403, 'forbidden');
            for (const request of uncoveredRequests()) assert.equal((await who.send(...request)).status, 403, request[1]);
        }
    });

    it('is no ordinary token without its prefix, and has the secret of its minter', async () => {
        const token = await sign({ role: 'admin' }, undefined, Buffer.from(OLD_SECRET));
        const device = await mint(c, withToken(c, token), { sub: 'd1' });
        for (const changed of [device.token.slice(3), `qt_${token}`]) assertError(await withToken(c, changed).push({ queue: 'q' }), 401, /signature/);
        const end = device.token.lastIndexOf('.');
        assert.equal(device.token.slice(end + 1), createHmac('sha256', OLD_SECRET).update(device.token.slice(0, end)).digest('base64url'));
    });

    it('ends at its exp, also in the cache and for a waiting poll', async () => {
        const queue = unique(), device = await mint(c, await withClaims(c, {}), { sub: 'd1', ttlSeconds: 2 });
        const polls = await Promise.all([device.send('GET', `${V1}/pop/queue/${queue}?wait=true&timeout=25000`),
            device.send('POST', `${V1}/fetch`, { entries: [{ queue, offset: 0 }], maxWaitMs: 25000 })]);
        for (const { status } of polls) assert.ok([200, 204, 401].includes(status));
        assert.ok(now() < claimsOf(device.token).exp + 20, 'the polls have outlived the token');
        await until(() => now() >= claimsOf(device.token).exp, 'the token expires');
        assertRefusal(await device.push({ queue }), 401, 'token_expired');
    });

    it('does not take over the timers of the sub that it names', async () => {
        const body = { operations: [{ op: 'schedule', queue: unique(), timerKey: 'k', delayMs: 3600000, data: 1 }] };
        await (await withClaims(c, { role: 'write-only', sub: 'shop' })).ok('POST', `${V1}/timers`, body);
        const device = await mint(c, await withClaims(c, { role: 'write-only', sub: 'other' }), { sub: 'shop' });
        assert.equal((await device.send('POST', `${V1}/timers`, body)).json.reason, 'timers_not_owner');
    });

    it('names the minter in the audit lines of its changes', async () => {
        const ns = unique(), device = await mint(c, await withClaims(c, { sub: 'backend' }), { sub: 'd1' });
        await device.ok('PUT', `${V1}/kv/${ns}/k`, { value: 1, forever: true });
        await device.ok('DELETE', `${V1}/kv/${ns}/k`);
        await until(() => new RegExp(`kv.delete.*d1.*minted_by\\W+backend.*${ns}`).test(c.instance.log('worker')), 'the line is logged');
        await device.send('GET', `${V1}/resources/kv/namespaces`);
        await until(() => /request failed.*subject\W+d1.*minted_by/.test(c.instance.log('worker')), 'the refusal is logged');
    });

    it('names the field of a bad request', async () => {
        const backend = await withClaims(c, { sub: 'backend' }), grant = { queue: 'q', ops: ['produce'] };
        for (const [field, values] of Object.entries({ sub: [undefined, '', 'a/b', '*', 'x'.repeat(129)], ttlSeconds: [0, 86401, 'x'], role: ['admin'],
            allow: [[], [{ queue: 'q' }], Array(17).fill(grant), grant] })) {
            for (const value of values) assertRefusal(await ask(backend, { sub: 'd1', [field]: value }), 400, 'invalid_request', new RegExp(field));
        }
        assertRefusal(await ask(backend, { sub: 'd1', key: 'devices' }), 404, 'key_unknown');
        const allow = Array(16).fill({ ...grant, queue: 'q'.repeat(250), partition: 'p'.repeat(250) });
        assertRefusal(await ask(backend, { sub: 'd1', allow }), 400, 'invalid_request', /bytes/);
    });
});

describe('a host without a secret', () => {
    const c = useQueen({ workers: 1, env: PROVIDER });

    it('names the settings that minting needs', async () => {
        assertRefusal(await ask(withToken(c, await providersToken()), { sub: 'd1' }), 409, 'minting_off', /JWT_SECRET.*JWT_ALGORITHM=auto/);
    });
});

describe('a host without authentication', () => {
    const c = useQueen();

    it('mints nothing, because no token would confine', async () => {
        assertRefusal(await c.queen.post(`${V1}/tokens`, { sub: 'd1' }), 409, 'minting_off', /authentication is off/);
    });
});
