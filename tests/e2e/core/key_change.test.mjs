// What a key alone turns on, and how two hosts replace it without refusing a request.
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { assertError, Queen, unique } from '../../lib/queen.mjs';
import { bearer, sign } from '../../lib/tokens.mjs';
import { reload, upWithSettingsFile } from './settings_file.mjs';

const [first, second] = [1, 2].map(() => randomBytes(32).toString('hex'));
const signedWith = (secret, claims) => sign({ role: 'read-only', ...claims }, undefined, Buffer.from(secret));
let instance, queen;

const get = async (target, token) => queen.get(target, token && bearer(await token));
const statusOf = async (token) => (await get('/api/v1/resources/queues', token)).status;

before(async () => {
    instance = await startInstance({ workers: 1, up: false });
    await upWithSettingsFile(instance, { JWT_SECRET: first });
    queen = new Queen(instance);
});
after(async () => {
    queen?.close();
    await instance?.stop();
});

test('a secret turns tokens on', async () => {
    assert.deepEqual([await statusOf(), await statusOf(signedWith(first))], [401, 200]);
});

test('metrics need a reading token, and health none', async () => {
    for (const target of ['/metrics', '/metrics/prometheus']) {
        assert.equal((await get(target)).status, 401);
        assert.equal((await get(target, signedWith(first, { role: 'write-only' }))).status, 403);
        assert.equal((await get(target, signedWith(first))).status, 200);
    }
    assert.equal((await get('/health')).status, 200);
});

test('a token for another service is refused, also where no audience is set', async () => {
    assertError(await get('/api/v1/resources/queues', signedWith(first, { aud: 'shop' })), 401, /JWT_AUDIENCE must list the aud/);
});

test('a queues claim that would confine nothing is refused', async () => {
    assertError(await get('/api/v1/resources/queues', signedWith(first, { app: { queues: ['a'] } })), 401, /not at JWT_QUEUES_CLAIM/);
});

test('the role operator has no rights without tenants', async () => {
    assert.equal(await statusOf(signedWith(first, { role: 'operator' })), 403);
});

test('JWT_SKIP_PATHS opens the metrics', async () => {
    const queue = unique();
    await queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, bearer(await signedWith(first, { role: 'write-only' })));
    await reload(instance, { JWT_SECRET: first, JWT_SKIP_PATHS: '/metrics/prometheus' });
    assert.match((await get('/metrics/prometheus')).text, /^queen_http_route_requests_total/m);
    assert.equal(await statusOf(), 401);
});

test('old secrets verify tokens but sign none, until they are removed', async () => {
    const phrase = 'an earlier secret, with $(two) signs and spaces in it';
    await reload(instance, { JWT_SECRET: second, JWT_OLD_SECRETS: `"${first}, ${phrase.replace(',', '\\,')}"` });
    for (const secret of [first, second, phrase]) assert.equal(await statusOf(signedWith(secret)), 200, secret);
    assert.equal(await statusOf(signedWith('x'.repeat(32))), 401);
    assert.ok(!(await instance.queenctl('config')).includes(first));
    const minted = (await instance.queenctl('token', '--role', 'read-only')).trim();
    await reload(instance, { JWT_SECRET: second });
    assert.deepEqual([await statusOf(minted), await statusOf(signedWith(first))], [200, 401]);
});

test('public keys turn tokens on, and several verify side by side', async () => {
    const pairs = [1, 2, 3].map(() => generateKeyPairSync('ed25519'));
    const pem = pairs.slice(0, 2).map(({ publicKey }) => publicKey.export({ type: 'spki', format: 'pem' })).join('');
    await reload(instance, { JWT_ALGORITHM: 'EdDSA', JWT_PUBLIC_KEY: `"${pem}"` });
    const tokens = pairs.map(({ privateKey }) => sign({ role: 'read-only' }, { alg: 'EdDSA' }, privateKey));
    assert.deepEqual(await Promise.all([...tokens, undefined].map(statusOf)), [200, 200, 401, 401]);
});

test('an explicit JWT_ENABLED=false outweighs a key', async () => {
    await reload(instance, { JWT_ENABLED: false, JWT_SECRET: first });
    assert.equal(await statusOf(), 200);
});
