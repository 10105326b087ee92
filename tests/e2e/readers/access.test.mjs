// Reading queues with tokens, tenants and encryption.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { lastObstacle } from '../../lib/internals/readers.mjs';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { assertError, Queen, unique, until } from '../../lib/queen.mjs';
import { copies, groupsOf, lagOf, newQueue, pushEvents } from '../../lib/readers.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const MARKER = 'confidential-marker';
const ENV = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_TENANCY_HEADER: 'true' };
const clients = [];

async function clientOf(instance, claims, headers = {}) {
    const client = new Queen(instance), signed = { ...bearer(await sign(claims)).headers, ...headers };
    client.request = (method, target, options) => Queen.prototype.request.call(client, method, target, { ...options, headers: { ...options?.headers, ...signed } });
    clients.push(client);
    return client;
}

let keyed, keyless, admin;
before(async () => {
    keyed = await startInstance({ workers: 1, env: { ...ENV, QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
    admin = await clientOf(keyed, { role: 'admin', sub: 'billing' });
});
after(async () => {
    for (const client of clients) client.close();
    await keyless?.stop();
    await keyed?.stop();
});

const send = (client, queue, options) => client.post('/api/v1/configure', { queue, options });
const inPlainText = async (queue) => (await segmentBytes(keyed, queue)).some((bytes) => bytes.includes(MARKER));

test('a token must cover each source to begin or change an intake, but not to repeat or end it', async () => {
    const [source, reader] = [await newQueue(admin), unique()];
    const narrow = await clientOf(keyed, { role: 'admin', queues: [reader] }), wide = await clientOf(keyed, { role: 'read-write', queues: [reader, source] });
    const refused = async (options) => assertError(await send(narrow, reader, options), 403, /token does not cover/);
    await refused({ from: source });
    await refused({ from: 'no-such-queue' });
    await wide.configure(reader, { from: source, where: 'data.public = true' });
    await refused({ where: null });
    await refused({ partitionBy: 'data.secret' });
    await narrow.configure(reader, { leaseTime: 5 });
    await narrow.configure(reader, { from: null });
    assert.deepEqual(await groupsOf(admin, source), []);

    await wide.configure(reader, { from: source });
    assert.equal((await narrow.delete(reader)).status, 200);
    assert.deepEqual(await groupsOf(admin, source), []);
});

test('the queue list shows a token no reader that it may not see', async () => {
    const source = await newQueue(admin), [seen, hidden] = [await newQueue(admin, { from: source }), await newQueue(admin, { from: source })];
    const routeFor = async (queues) => {
        const client = await clientOf(keyed, { role: 'read-only', queues }), answer = await client.get('/api/v1/resources/queues');
        assert.ok(!answer.text.includes(hidden), answer.text);
        return answer.json.queues.find((row) => row.name === source).route;
    };
    assert.equal(await routeFor([source]), null);
    assert.deepEqual((await routeFor([source, seen])).readers, [{ queue: seen, where: '' }]);
});

test('a tenant reads only its own queue of that name', async () => {
    const [one, two] = await Promise.all([1, 2].map(() => clientOf(keyed, { role: 'admin' }, { 'X-Queen-Tenant': randomUUID() })));
    const [source, reader] = [await newQueue(admin), unique()];
    assert.equal((await send(one, reader, { from: source })).json.code, 'source_not_found');
    for (const tenant of [one, two]) {
        await tenant.configure(source);
        assert.deepEqual((await tenant.configure(reader, { from: source, where: `queue = '${source}'` })).route.from.map((from) => from.queue), [source]);
    }
    for (const [client, id] of [[admin, 'default'], [one, 'one'], [two, 'two']]) await pushEvents(client, source, [[id]]);
    for (const [tenant, id] of [[one, 'one'], [two, 'two']]) assert.deepEqual((await copies(tenant, reader, source)).map((copy) => copy.transactionId), [id]);
    assert.equal((await admin.delete(source)).status, 200);
    assert.equal((await one.delete(source)).status, 409);
});

test('a copy keeps its producer, and is encrypted if its message or its reader is', async () => {
    const [secret, plain] = [await newQueue(admin, { encryptionEnabled: true }), await newQueue(admin)];
    const where = `data.text = '${MARKER}'`;
    const readers = [[secret, {}, false], [plain, { encryptionEnabled: true }, false], [plain, {}, true]];
    for (const entry of readers) entry.push(await newQueue(admin, { from: entry[0], where, ...entry[1] }));
    for (const source of [secret, plain]) await pushEvents(admin, source, [['1', { text: MARKER }], ['2', { text: 'other' }]]);
    for (const [source, , readable, reader] of readers) {
        assert.deepEqual((await copies(admin, reader, source)).map((copy) => [copy.data.text, copy.producerSub]), [[MARKER, 'billing']]);
        assert.equal(await inPlainText(reader), readable);
    }
});

test('a keeper without the key leaves the work to one that has it', async () => {
    const [secret, plain] = [await newQueue(admin, { encryptionEnabled: true }), await newQueue(admin)];
    keyless = await startInstance({ workers: 1, env: { ...ENV, QUEEN_DATABASE_URL: `host=${keyed.runDir}/postgres user=queen dbname=queen` } });
    const readers = [[secret, await newQueue(admin, { from: secret })], [plain, await newQueue(admin, { from: plain, encryptionEnabled: true })]];
    const [keeper] = keyed.pids().keeper;
    process.kill(keeper, 'SIGSTOP');
    try {
        for (const [source, reader] of readers) {
            await pushEvents(admin, source, [['1', { text: MARKER }]]);
            await until(async () => (await lastObstacle(keyed, reader)).startsWith('no_key'), 'the other keeper gives up');
            assert.equal(await lagOf(admin, source, reader), 1);
        }
    } finally {
        process.kill(keeper, 'SIGCONT');
    }
    for (const [source, reader] of readers) {
        assert.deepEqual((await copies(admin, reader, source)).map((copy) => copy.data.text), [MARKER]);
        assert.equal(await inPlainText(reader), false);
    }
});
