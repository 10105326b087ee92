// Authentication with public keys: every algorithm, a static key, and a JWKS that rotates and fails.
import assert from 'node:assert/strict';
import { constants, generateKeyPairSync, publicDecrypt, sign as signBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { reload, upWithSettingsFile, writeSettings } from './settings_file.mjs';

const pairs = {
    rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
    ec: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
    ed: generateKeyPairSync('ed25519'),
    p384: generateKeyPairSync('ec', { namedCurve: 'P-384' }),
    p521: generateKeyPairSync('ec', { namedCurve: 'P-521' }),
    next: generateKeyPairSync('ed25519'),
};
const pem = pairs.rsa.publicKey.export({ type: 'spki', format: 'pem' });
const jwk = (kid, extra) => ({ ...pairs[kid].publicKey.export({ format: 'jwk' }), kid, ...extra });
const token = (alg, kid, key = pairs[kid].privateKey) => sign({ groups: ['viewers'], aud: 'queen' }, { alg, kid }, key);

let instance, queen, serve, downloads = 0;
const provider = http.createServer((request, response) => {
    downloads++;
    serve(response);
});
const publish = (...keys) => { serve = (response) => response.end(`${JSON.stringify({ keys })}\n`); };

/* 'accepted', or the error text. */
async function verdict(text) {
    const answer = await queen.get('/api/v1/kv/space/key', bearer(await text));
    return answer.status === 200 ? 'accepted' : answer.json.error;
}

const AUTO = { JWT_ALGORITHM: 'auto' };

async function restart(settings, env) {
    await instance.down();
    writeSettings(instance.env.QUEEN_CONFIG, settings);
    Object.assign(instance.env, env);
    await instance.up();
}

before(async () => {
    await once(provider.listen(0, '127.0.0.1'), 'listening');
    publish(jwk('rsa'), jwk('ec'), jwk('ed'), jwk('p384', { alg: 'ES384' }), jwk('p521'), jwk('next', { use: 'enc' }), { kty: 'RSA' }, null);
    instance = await startInstance({
        workers: 1,
        env: {
            JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_ROLES_ARRAY_CLAIM: 'groups', JWT_ROLE_READ_ONLY: 'viewers', JWT_AUDIENCE: 'queen',
            JWT_JWKS_URL: `http://127.0.0.1:${provider.address().port}/keys`, JWT_JWKS_TIMEOUT_MS: '60000', no_proxy: '127.0.0.1',
        },
        up: false,
    });
    await upWithSettingsFile(instance, AUTO);
    queen = new Queen(instance);
});

after(async () => {
    queen?.close();
    await instance?.stop();
    provider.close();
});

test('every algorithm verifies its signature', async () => {
    for (const [alg, kid, key] of [
        ['RS256', 'rsa'], ['RS384', 'rsa'], ['RS512', 'rsa'], ['ES256', 'ec'], ['EdDSA', 'ed'], ['EdDSA', undefined, pairs.ed.privateKey],
        ['PS256', 'rsa'], ['PS384', 'rsa'], ['PS512', 'rsa'], ['ES384', 'p384'], ['ES512', 'p521'],
        ...['HS256', 'HS384', 'HS512'].map((name) => [name, undefined, Buffer.from(SECRET)]),
    ]) {
        const text = await token(alg, kid, key);
        assert.equal(await verdict(text), 'accepted', alg);
        assert.equal(await verdict(text.replace(/\..*\./, '.e30.')), 'Invalid token signature', alg);
    }
    assert.equal(await verdict(token('HS256', 'rsa', Buffer.from(pem))), 'Invalid token signature');
});

test('a new key is fetched on first use while other requests go on, and a removed key stops working', async () => {
    const old = await token('EdDSA', 'ed');
    const download = new Promise((resolve) => { serve = resolve; });
    const waiting = verdict(token('EdDSA', 'next'));
    const response = await download;
    assert.equal(await verdict(old), 'accepted');
    publish(jwk('next'), jwk('rsa', { alg: 'RS256' }));
    serve(response);
    assert.equal(await waiting, 'accepted');
    assert.equal(await verdict(token('RS512', 'rsa')), 'Unknown key ID');
    for (let i = 0; i < 30; i++) assert.equal(await verdict(old), 'Unknown key ID');
    assert.ok(downloads < 15, `${downloads} downloads`);
});

test('a failing provider gives 503 at start and leaves the last good keys later', async () => {
    const text = await token('ES256', 'ec');
    serve = (response) => response.writeHead(500).end('{"keys":[]}');
    await restart({ ...AUTO, JWT_JWKS_REFRESH_INTERVAL: '1' });
    assert.equal((await queen.get('/status', bearer(text))).status, 503);
    publish(jwk('ec'));
    await until(async () => await verdict(text) === 'accepted', 'the keys are loaded');
    serve = (response) => response.end('<html>');
    await until(() => instance.log('worker').includes('keeping 1 keys'), 'a refresh fails');
    assert.equal(await verdict(token('ES256', 'ec')), 'accepted');
});

test('a token that no known key verifies gets 503 while the provider fails, and 401 once it answers', async () => {
    const status = async (text) => (await queen.get('/status', bearer(await text))).status;
    const unverified = [token('EdDSA', 'next'), token('ES256', 'ec', generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)];
    for (const text of unverified) assert.equal(await status(text), 503);
    assert.equal(await status(token('HS256', undefined, Buffer.from(`${SECRET}?`))), 401);
    assert.equal(await status(sign({ exp: 1 }, { alg: 'ES256', kid: 'ec' }, pairs.ec.privateKey)), 401);
    publish(jwk('ec'));
    for (const text of unverified) await until(async () => await status(text) === 401, 'the key set is current');
});

for (const [name, kid] of [['keeps', 'same'], ['omits', undefined]]) {
    test(`a rotation that ${name} the kid is noticed on first use`, async () => {
        const [old, next] = await Promise.all(['ed', 'next'].map((pair) => token('EdDSA', kid, pairs[pair].privateKey)));
        publish(jwk('ed', { kid }));
        await reload(instance, AUTO);
        assert.equal(await verdict(old), 'accepted');
        publish(jwk('next', { kid }));
        assert.equal(await verdict(next), 'accepted');
        const earlier = downloads;
        for (let i = 0; i < 30; i++) assert.equal(await verdict(old), 'Invalid token signature');
        assert.ok(downloads - earlier < 15, `${downloads - earlier} downloads`);
    });
}

test('a key with key_ops verifies only if they include verify', async () => {
    publish(jwk('rsa', { key_ops: ['encrypt', 'wrapKey'] }), jwk('p384', { key_ops: [] }), jwk('ec', { key_ops: ['sign', 'verify'] }),
        jwk('ed', { alg: 'Ed25519' }), jwk('next', { alg: 'EdDSA' }));
    await reload(instance, AUTO);
    assert.equal(await verdict(token('ES256', 'ec')), 'accepted');
    assert.equal(await verdict(token('RS256', 'rsa')), 'Unknown key ID');
    assert.equal(await verdict(token('ES384', 'p384')), 'Unknown key ID');
});

test('Ed25519 is another name for EdDSA, in a token, a key and JWT_ALGORITHM', async () => {
    const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
    for (const setting of ['EdDSA', 'Ed25519']) {
        await reload(instance, { JWT_ALGORITHM: setting });
        for (const [alg, kid] of [['Ed25519', 'ed'], ['Ed25519', 'next'], ['EdDSA', 'ed']]) {
            const text = `${encode({ alg, kid })}.${encode({ groups: ['viewers'], aud: 'queen' })}`;
            assert.equal(await verdict(`${text}.${signBytes(null, Buffer.from(text), pairs[kid].privateKey).toString('base64url')}`), 'accepted', `${setting} ${alg} ${kid}`);
        }
    }
});

// With that exponent, the padded digest is a valid signature, and anyone can compute it.
test('a published RSA key with the exponent 1 verifies nothing', async () => {
    const [header, claims, signature] = (await token('RS256', 'rsa')).split('.');
    const digest = publicDecrypt({ key: pem, padding: constants.RSA_NO_PADDING }, Buffer.from(signature, 'base64url'));
    publish(jwk('rsa', { e: 'AQ' }), jwk('next'));
    await reload(instance, AUTO);
    assert.equal(await verdict(token('EdDSA', 'next')), 'accepted');
    assert.equal(await verdict(`${header}.${claims}.${digest.toString('base64url')}`), 'Unknown key ID');
});

test('a static public key accepts its own algorithms only', async () => {
    await restart({ JWT_ALGORITHM: 'RS256' }, { JWT_PUBLIC_KEY: pem });
    assert.equal(await verdict(token('RS256', 'rsa')), 'accepted');
    assert.equal(await verdict(token('RS512', 'rsa')), 'accepted');
    for (const [alg, kid, key] of [['HS256', 'rsa', Buffer.from(pem)], ['HS256', 'rsa', Buffer.from(SECRET)], ['PS256', 'rsa'], ['ES256', 'ec']]) {
        assert.equal(await verdict(token(alg, kid, key)), 'Unsupported token algorithm');
    }
});

test('CORS is off unless origins are listed', async () => {
    const answer = await queen.get('/health', { headers: { Origin: 'https://app.example' } });
    assert.equal(answer.headers['access-control-allow-origin'], undefined);
});
