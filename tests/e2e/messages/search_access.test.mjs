// What a search may see: tenants, the queues claim and encryption, on two hosts. And what the logs may not see.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { assertError, Queen, unique, until } from '../../lib/queen.mjs';
import { search, searchStep, searchTarget } from '../../lib/search.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

let keyed, keyless;
before(async () => {
    const env = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_TENANCY_HEADER: 'true', QUEEN_ACCESS_LOG: 'true', QUEEN_LOG_LEVEL: 'debug' };
    keyed = new Queen(await startInstance({ workers: 1, env: { ...env, QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } }));
    env.QUEEN_DATABASE_URL = `host=${keyed.instance.runDir}/postgres user=queen dbname=queen`;
    keyless = new Queen(await startInstance({ workers: 1, env }));
});
after(async () => {
    for (const host of [keyless, keyed]) {
        host?.close();
        await host?.instance.stop();
    }
});

async function caller(tenant, claims = {}) {
    return { headers: { ...bearer(await sign({ role: 'admin', ...claims })).headers, 'x-queen-tenant': tenant } };
}

async function push(who, queue, ids) {
    const items = ids.map((transactionId) => ({ queue, transactionId, payload: { order: 'José' }, headers: { id: transactionId } }));
    assert.equal((await keyed.post('/api/v1/push', { items }, who)).status, 201);
}

test('a search stays inside its tenant and its claim, and so does its cursor', async () => {
    const tenant = randomUUID();
    const [ours, theirs, confined] = [await caller(tenant), await caller(randomUUID()), await caller(tenant, { queues: ['shop.*'] })];
    await push(ours, 'shop.orders', ['ours1', 'ours2']);
    await push(ours, 'payroll', ['payroll']);
    await push(theirs, 'shop.orders', ['theirs']);
    const found = async (who, parameters) => (await search(keyed, { text: 'josé', ...parameters }, who)).messages.map((m) => `${m.queue} ${m.transactionId}`).sort();
    assert.deepEqual(await found(ours, { limit: 1 }), ['payroll payroll', 'shop.orders ours1', 'shop.orders ours2']);
    assert.deepEqual(await found(ours, { partition: 'Default' }), await found(ours));
    assert.deepEqual(await found(theirs, { queue: 'shop.orders' }), ['shop.orders theirs']);
    assert.deepEqual(await found(confined), ['shop.orders ours1', 'shop.orders ours2']);
    assertError(await keyed.get(searchTarget({ text: 'josé', queue: 'payroll' }), confined), 403);

    const { next: cursor, progress } = await searchStep(keyed, { text: 'josé', limit: 1 }, ours);
    assert.equal(progress.total, 3);
    for (const who of [theirs, confined]) assertError(await keyed.get(searchTarget({ text: 'josé', cursor }), who), 400, /another search/);
    assert.equal((await searchStep(keyless, { text: 'josé', cursor }, ours)).messages.length, 2, 'another host continues');
});

test('a host with the key searches encrypted payloads, and one without says that it cannot', async () => {
    const who = await caller(randomUUID());
    assert.equal((await keyed.post('/api/v1/configure', { queue: 'secret', options: { encryptionEnabled: true } }, who)).status, 200);
    await push(who, 'secret', ['a', 'b']);
    const read = await search(keyed, { text: 'josé' }, who);
    assert.deepEqual(read.messages.map((m) => [m.data, m.isEncrypted]), Array(2).fill([{ order: 'José' }, true]));
    assert.equal(read.unreadable.encrypted, 0);

    const blind = await search(keyless, { text: 'josé' }, who);
    assert.deepEqual([blind.ids, blind.unreadable], [[], { encrypted: 2, damaged: 0 }]);
    assert.equal((await search(keyless, { text: 'josé', header: 'id:a' }, who)).unreadable.encrypted, 1);
    const { messages: [hit], unreadable } = await search(keyless, { transactionId: 'a' }, who);
    assert.deepEqual([hit.data, typeof hit.decryptionError, unreadable.encrypted], [null, 'string', 0]);
});

test('what is searched for reaches no log', async () => {
    const { instance } = keyed;
    const who = await caller(randomUUID());
    const [secret, queue] = [unique('secret'), unique('logged')];
    const logs = () => fs.readdirSync(`${instance.runDir}/log`).map((name) => fs.readFileSync(`${instance.runDir}/log/${name}`, 'utf8')).join('');
    for (const setting of [`log_statement = 'all'`, 'log_parameter_max_length = -1', `log_error_verbosity = 'default'`])
        await instance.psql(`alter system set ${setting}`);
    await instance.psql('select pg_reload_conf()');
    const parameters = { queue, transactionId: secret, header: `h:${secret}`, text: secret };
    assertError(await keyed.get(searchTarget({ ...parameters, text: secret.repeat(100) }), who), 400);
    assertError(await keyed.get(searchTarget({ ...parameters, cursor: 'x' }), who), 400);
    await until(async () => {
        await search(keyed, parameters, who);
        return new RegExp(`search_step_v1.*\n.*${queue}`).test(logs()) && logs().includes('path="/api/v1/messages/search"');
    }, 'PostgreSQL and nginx log the search');
    for (const form of [secret, Buffer.from(secret).toString('hex')]) assert.ok(!logs().includes(form), form);
});

test('nginx does not log what is searched for when it reaches no worker', async () => {
    const { instance } = keyless;
    const secret = unique('secret');
    fs.renameSync(`${instance.runDir}/worker.sock`, `${instance.runDir}/away.sock`);
    signal(instance.pids().worker, 'SIGKILL'); // which closes nginx's kept connections
    await until(async () => (await keyless.get(searchTarget({ text: secret }))).status === 503, 'no worker is reached');
    await until(async () => await keyless.get('/api/v1/dlq?queue=quoted') && instance.log('nginx').includes('queue=quoted'), 'nginx logs');
    assert.ok(!instance.log('nginx').includes(secret));
});
