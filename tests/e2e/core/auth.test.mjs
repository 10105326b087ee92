// Authentication with a shared secret: roles, claims, minted tokens, CORS and start-up checks.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { jwtVerify, UnsecuredJWT } from 'jose';
import { checkout } from '../../lib/instance.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const ORIGIN = 'https://app.example';
const secretFile = path.join(os.tmpdir(), unique('queen-secret'));
fs.writeFileSync(secretFile, `${SECRET}\n`);
after(() => fs.rmSync(secretFile));

const context = useQueen({
    workers: 1,
    env: {
        JWT_SECRET_FILE: secretFile, JWT_ISSUER: 'issuer', JWT_AUDIENCE: 'queen',
        JWT_SKIP_PATHS: '/api/v1/kv/open/, /api/v1/kv/one/key,/', QUEEN_CORS_ORIGINS: `https://other.example, ${ORIGIN}`,
        QUEEN_WORKER_MEMORY_MB: '64', QUEEN_ADMIT_HOLD_MS: '100',
    },
});
const CLAIMS = { iss: 'issuer', aud: 'queen', role: 'admin' };
const token = (claims, ...rest) => sign({ ...CLAIMS, ...claims }, ...rest);
const now = () => Date.now() / 1000;
const probe = (text) => context.queen.get('/api/v1/kv/closed/key', bearer(text));

const ROLES = ['admin', 'read-write', 'read-only', 'write-only', 'stranger'];
const ALLOWED = {
    PUBLIC: [...ROLES, 'no token'],
    ANY_ROLE: ['admin', 'read-write', 'write-only', 'read-only'],
    READ: ['admin', 'read-write', 'read-only'],
    WRITE: ['admin', 'read-write', 'write-only'],
    READ_WRITE: ['admin', 'read-write'],
    ADMIN: ['admin'],
};

const source = fs.readFileSync(path.join(checkout, 'app/worker/routes.c'), 'utf8');
const routes = [...source.matchAll(/\{"([A-Z]+)",\s*"([^"]*)",\s*ACCESS_(\w+),([^}]*)\}/g)].map(([, method, pattern, level, rest]) => ({
    method, level,
    target: `/${pattern.replace(/[:*]/g, 'x')}`,
    matcher: new RegExp(`^/${pattern.replace('*', '.*').replaceAll(':', '[^/]*')}$`),
    methods: method === 'GET' && !rest.includes('NO_HEAD') ? ['GET', 'HEAD'] : [method],
}));

/* The rules of docs/security.md, stated apart from the route table. The first match decides. */
const RULES = [
    [/^GET \/health$/, 'PUBLIC'],
    [/ \/api\/v1\/(system|stats)\//, 'ADMIN'],
    [/^DELETE \/api\/v1\/(consumer-groups|resources|queues|dlq$)/, 'ADMIN'],
    [/\/(end-lease|erase|truncate)$/, 'ADMIN'],
    [/^(POST|DELETE) \/api\/v1\/blocks$/, 'ADMIN'],
    [/^GET \/api\/v1\/whoami$/, 'ANY_ROLE'],
    [/^POST \/api\/v1\/tokens$/, 'ANY_ROLE'],
    [/^GET \/api\/v1\/(ephemeral\/)?pop/, 'READ_WRITE'],
    [/^GET |\/(kv\/list|state\/get|state\/partitions|fetch|fetch\/offsets|partitions\/changed|feed)$/, 'READ'],
    [/^POST .*\/(push|timers|definitions\/create)$/, 'WRITE'],
    [/./, 'READ_WRITE'],
];

test('every route has the documented access level', () => {
    assert.equal(routes.length, source.match(/\{"[A-Z]+",/g).length);
    for (const { method, target, level } of routes) {
        assert.equal(level, RULES.find(([rule]) => rule.test(`${method} ${target}`))[1], `${method} ${target}`);
    }
});

test('each role reaches exactly its routes, with every method and spelling', async () => {
    const callers = [['no token', {}]];
    for (const role of ROLES) callers.push([role, bearer(await token({ role }))]);
    const requests = new Set(routes.flatMap(({ method, target }) => [
        ...['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'].map((other) => `${other} ${target}`),
        ...[
            `${target}/`, `${target}?next=/health`, `/health/..${target}`, `/metrics/%2e%2e${target}`,
            target.replace('/v1/', '/v1//'), target.replace('/v1/', '/v1/./'), target.replace('/v1/', '/V1/'),
            target.replace('/v1/', '/%761/'), target.replace('/v1/', '/v1%2F'),
        ].map((spelling) => `${method} ${spelling}`),
    ]));
    for (const request of requests) {
        const [method, target] = request.split(' ');
        const route = routes.find((r) => r.methods.includes(method) && r.matcher.test(target.split('?')[0]));
        await Promise.all(callers.map(async ([role, options]) => {
            const answer = await context.queen.request(method, target, options);
            const label = `${role}: ${request} gave ${answer.status} ${answer.text}`;
            if (!ALLOWED[route?.level ?? 'READ_WRITE'].includes(role)) {
                const [status, error] = role === 'no token' ? [401, 'Authentication required'] : [403, 'Insufficient permissions'];
                assert.equal(answer.status, status, label);
                const detail = `needs the role ${ALLOWED[route?.level ?? 'READ_WRITE'].slice().reverse().join(' or ')}`;
                if (method !== 'HEAD') assert.deepEqual(answer.json, status === 401 ? { error, code: 'unauthorized' } : { error, detail });
            } else if (route) assert.ok(![401, 403, 405].includes(answer.status), label);
            else assert.ok([404, 405].includes(answer.status), label);
        }));
    }
});

test('an invalid token is refused with its reason', async () => {
    const [header, , signature] = (await token({ role: 'read-only' })).split('.');
    const good = await token({});
    for (const [text, error] of [
        ['garbage', /^Bad token header$/],
        ['..', /^Bad token header$/],
        [await token({}, { alg: 'HS256', crit: ['x'], x: 1 }, undefined, { crit: { x: true } }), /^Bad token header$/],
        [new UnsecuredJWT(CLAIMS).encode(), /^Unsupported token algorithm$/],
        [await token({}, { alg: 'HS512' }), /^Unsupported token algorithm$/],
        [await token({}, undefined, Buffer.alloc(32)), /^Invalid token signature$/],
        [`${header}.${good.split('.')[1]}.${signature}`, /^Invalid token signature$/],
        [good.slice(0, -3), /^Invalid token signature$/],
        [good.replace(/[^.]*$/, ''), /^Invalid token signature$/],
        [`${good}=`, /^Invalid token signature$/],
        [await token({ exp: now() - 31 }), /^Token has expired$/],
        [await token({ nbf: now() + 600 }), /^Token not yet valid$/],
        [await token({ iat: now() + 600 }), /^Token issued in the future$/],
        [await token({ iss: undefined }), /^Invalid token issuer$/],
        [await token({ aud: ['other'] }), /^Invalid token audience$/],
        [await token({ exp: 'never' }), /numeric exp/],
        [await token({ sub: 'x'.repeat(256) }), /sub .* 255 bytes/],
        [await token({ sub: 'a\0b' }), /sub must be text/],
        [await token({ queues: 'orders' }), /queues must be an array/],
        [await token({ queues: null }), /queues must be an array/],
        [await token({ queues: ['orders', 7] }), /queues must be an array/],
    ]) {
        const answer = await probe(text);
        assert.equal(answer.status, 401, String(error));
        assert.match(answer.json.error, error);
        assert.match(answer.headers['www-authenticate'], /^Bearer/);
        assert.equal((await context.queen.get('/health', bearer(text))).status, 200);
    }
    assert.ok(!context.instance.log('worker').includes(signature));
});

test('role arrays, audience arrays, clock skew and bare tokens are accepted', async () => {
    const text = await token({ role: undefined, roles: ['x', 'read-only'], aud: ['x', 'queen'], exp: now() - 1, nbf: now() + 20 });
    for (const Authorization of [text, `bEaReR  ${text}`]) {
        assert.equal((await context.queen.get('/api/v1/kv/closed/key', { headers: { Authorization } })).status, 200);
    }
});

test('a cached token expires', async () => {
    let text;
    await until(async () => (await probe(text = await token({ exp: now() - 29.7 }))).status === 200, 'a token is accepted');
    await until(async () => (await probe(text)).json.error === 'Token has expired', 'it expires');
});

test('more tokens than the cache holds keep their own roles', async () => {
    const tokens = await Promise.all(Array.from({ length: 1100 }, (_, i) => token({ jti: `${i}`, role: i % 3 ? 'admin' : 'read-only' })));
    for (const i of [...tokens.keys(), 0, 1, 1098, 1099]) {
        assert.equal((await context.queen.get('/api/unknown', bearer(tokens[i]))).status, i % 3 ? 404 : 403);
    }
});

test('a large body without a token is refused, and the next request is served', async () => {
    const body = { items: [{ queue: unique(), payload: 'x'.repeat(1500000) }] };
    assert.equal((await context.queen.post('/api/v1/push', body)).status, 401);
    assert.equal((await context.queen.post('/api/v1/push', body, bearer(await token({})))).status, 201);
});

test('a body without a token takes no admission memory', async (t) => {
    // nginx passes complete requests only, so the unfinished one is written in FastCGI records.
    const record = (type, body) => Buffer.concat([Buffer.from([1, type, 0, 1, body.length >> 8, body.length & 255, 0, 0]), Buffer.from(body)]);
    const parameters = Object.entries({ REQUEST_METHOD: 'POST', REQUEST_URI: '/api/v1/push', CONTENT_LENGTH: `${64 << 20}` })
        .map(([name, value]) => String.fromCharCode(name.length, value.length) + name + value).join('');
    const socket = net.connect(path.join(context.instance.runDir, 'worker.sock'));
    t.after(() => socket.destroy());
    // This exceeds the socket's buffer, so the write ends only when the worker is past the head.
    const records = [record(1, [0, 1, 0, 0, 0, 0, 0, 0]), record(4, parameters), record(4, ''), ...Array(64).fill(record(5, Buffer.alloc(32768)))];
    assert.ifError(await new Promise((resolve) => { socket.write(Buffer.concat(records), resolve); }));
    assert.equal((await context.queen.post('/api/v1/push', { items: [] }, bearer(await token({})))).status, 201);
});

test('a write-only token schedules timers and cancels none', async () => {
    const [writer, owner] = [bearer(await token({ role: 'write-only', sub: 'shop' })), bearer(await token({ role: 'read-write' }))];
    const queue = unique();
    const schedule = (timerKey, op = 'schedule') => ({ op, queue, timerKey, txn: timerKey, delayMs: 600000, payload: 'e30=' });
    const cancel = { op: 'cancel', queue, timerKey: 'kept' };
    const send = (who, ...operations) => context.queen.post('/api/v1/timers', { operations }, who);
    assert.equal((await send(writer, schedule('kept'))).json.results[0].status, 'scheduled');
    assert.equal((await send(writer, schedule('kept', 'reschedule'))).json.results[0].status, 'rescheduled');
    for (const answer of [
        await send(writer, cancel),
        await send(writer, schedule('other'), cancel),
        await context.queen.post('/api/v1/timers', [cancel], writer),
        await context.queen.post('/api/v1/transaction', { operations: [], timers: [cancel] }, writer),
        await context.queen.request('DELETE', `/api/v1/timers/${queue}/kept`, writer),
    ]) {
        assert.deepEqual([answer.status, answer.json.error], [403, 'Insufficient permissions']);
        assert.match(answer.json.detail, /needs the role read-write or admin$/);
    }
    const { results } = (await send(owner, cancel, { ...cancel, timerKey: 'other' })).json;
    assert.deepEqual(results.map((result) => result.status), ['cancelled', 'absent']);
});

test('JWT_SKIP_PATHS opens exact paths and prefixes', async () => {
    for (const [rest, status] of [['open/a', 200], ['one/key', 200], ['one/key2', 401], ['opener/a', 401]]) {
        assert.equal((await context.queen.get(`/api/v1/kv/${rest}`)).status, status, rest);
    }
});

test('queenctl mints a token that jose and the broker accept', async () => {
    const mint = async (...args) => (await context.instance.queenctl('token', ...args)).trim();
    const text = await mint('--role', 'read-write', '--sub', 'bil"ling', '--ttl', '30d');
    const { payload } = await jwtVerify(text, Buffer.from(SECRET));
    assert.deepEqual(payload, { ...CLAIMS, role: 'read-write', sub: 'bil"ling', iat: payload.iat, exp: payload.iat + 30 * 86400 });
    assert.equal((await probe(text)).status, 200);
    const confined = await jwtVerify(await mint('--role', 'admin', '--queue', 'a', '--queue', 'b.*'), Buffer.from(SECRET));
    assert.deepEqual(confined.payload.queues, ['a', 'b.*']);
    await assert.rejects(mint('--role', 'root'), /--role must be/);
    await assert.rejects(mint('--role', 'admin', '--ttl', '30'), /--ttl must be/);
    await assert.rejects(mint('--role', 'admin', '--tenant', 'a'), /--tenant needs/);
    await assert.rejects(mint('--role', 'admin', '--queue', ''), /queues must be/);
    assert.ok(!(await context.instance.queenctl('config')).includes(SECRET));
});

test('CORS answers listed origins only', async () => {
    const preflight = (Origin) => context.queen.request('OPTIONS', '/api/v1/push', { headers: { Origin, 'Access-Control-Request-Method': 'POST' } });
    const summary = (answer) => [answer.status, answer.headers['access-control-allow-origin'], answer.headers.vary];
    const allowed = await preflight(ORIGIN);
    assert.deepEqual(summary(allowed), [204, ORIGIN, 'Origin']);
    assert.match(allowed.headers['access-control-allow-headers'], /Authorization/);
    assert.match(allowed.headers['access-control-allow-headers'], /\*/, 'covers If-Match');
    assert.deepEqual(summary(await preflight(`${ORIGIN}.example`)), [403, undefined, 'Origin']);
    assert.deepEqual(summary(await context.queen.get('/status', { headers: { Origin: ORIGIN } })), [401, ORIGIN, 'Origin']);
});

test('bad key material is named at start', () => {
    const weak = generateKeyPairSync('rsa', { modulusLength: 1024 });
    const pem = (key) => key.export({ type: key.type === 'public' ? 'spki' : 'pkcs8', format: 'pem' });
    const rsa = (JWT_PUBLIC_KEY) => ({ JWT_ALGORITHM: 'RS256', JWT_PUBLIC_KEY });
    for (const [env, message] of [
        [{}, /HS256 needs JWT_SECRET/],
        [{ JWT_ALGORITHM: 'none' }, /JWT_ALGORITHM="none" is not one of/],
        [{ JWT_ALGORITHM: 'EdDSA', JWT_SECRET: SECRET }, /needs JWT_PUBLIC_KEY or JWT_JWKS_URL/],
        [{ JWT_ALGORITHM: 'auto', JWT_JWKS_URL: 'keys.json' }, /JWT_JWKS_URL must begin/],
        [{ JWT_JWKS_URL: 'https://login.example/keys', JWT_AUDIENCE: 'queen' }, /HS256 takes only JWT_SECRET.*set it to the alg/],
        [{ JWT_ALGORITHM: 'RS256', JWT_JWKS_URL: 'https://login.example/keys' }, /JWT_JWKS_URL needs JWT_AUDIENCE.*Set it to the aud/],
        [{ JWT_SECRET: 'x'.repeat(31) }, /JWT_SECRET has fewer than 32 bytes.*openssl rand -hex 32/],
        [{ JWT_SECRET: '$(openssl rand -hex 32)' }, /JWT_SECRET is shell syntax/],
        [{ JWT_SECRET: '$(head -c 32 /dev/urandom | base64 -w 0)' }, /JWT_SECRET is shell syntax/],
        [{ JWT_SECRET: '$THE_SECRET_OF_THE_PRODUCTION_BROKER' }, /JWT_SECRET is shell syntax/],
        [{ JWT_SECRET: '$queen_jwt_secret_for_production_env' }, /JWT_SECRET is shell syntax/],
        [{ JWT_SECRET: 'production-$(openssl rand -hex 32)' }, /JWT_SECRET is shell syntax/],
        [{ JWT_SECRET: '{{ vault_queen_jwt_secret_production }}' }, /JWT_SECRET is shell syntax or a placeholder/],
        [{ JWT_SECRET: 'secret   # replace this before going to production' }, /JWT_SECRET has fewer than 32 bytes before its comment/],
        [{ JWT_ALGORITHM: 'RS256', JWT_AUDIENCE: 'queen', JWT_JWKS_URL: 'http://login.example/keys' }, /must begin with https/],
        [{ JWT_ALGORITHM: 'RS256', JWT_AUDIENCE: 'queen', JWT_JWKS_URL: 'http://127.0.0.1@login.example/' }, /must begin with https/],
        [{ JWT_SECRET: '# put the output of openssl rand -hex 32 here' }, /JWT_SECRET is a comment/],
        [{ JWT_SECRET: '/run/secrets/a-secret-with-a-long-name' }, /JWT_SECRET is a file's name/],
        [{ JWT_SECRET: SECRET, JWT_OLD_SECRETS: `${SECRET},short` }, /an entry of JWT_OLD_SECRETS has fewer than 32 bytes/],
        [{ JWT_OLD_SECRETS: SECRET, JWT_ENABLED: '' }, /JWT_OLD_SECRETS needs JWT_SECRET/],
        [{ JWT_SECRET: pem(weak.publicKey) }, /JWT_SECRET holds a PEM key/],
        [{ JWT_SECRET_FILE: `${secretFile}.missing` }, /JWT_SECRET_FILE.*No such file/],
        [{ JWT_SECRET_FILE: '/dev/null' }, /JWT_SECRET_FILE.*1 to 65536 bytes/],
        [{ JWT_SECRET_FILE: secretFile, JWT_SECRET: SECRET }, /both set/],
        [{ JWT_SECRET: SECRET, QUEEN_ENCRYPTION_KEY: 'short' }, /QUEEN_ENCRYPTION_KEY: a key must be 32 bytes/],
        [rsa('nonsense'), /must be a PEM public key/],
        [{ JWT_ALGORITHM: 'auto', JWT_PUBLIC_KEY: `${pem(generateKeyPairSync('ed25519').publicKey)}-----BEGIN PUBLIC KEY-----\ncut` }, /must be a PEM public key/],
        [rsa(pem(weak.publicKey)), /at least 2048 bits/],
        [rsa(pem(weak.privateKey)), /holds a private key/],
        [rsa(pem(generateKeyPairSync('ed25519').publicKey)), /not a key for JWT_ALGORITHM=RS256/],
    ]) {
        for (const [program, ...args] of [['queenctl', 'check'], ['queen-worker']]) {
            const result = spawnSync(path.join(checkout, 'build/bin', program), args, { env: { JWT_ENABLED: 'true', ...env }, encoding: 'utf8' });
            assert.equal(result.status, 1);
            assert.match(result.stderr, message);
        }
    }
});
