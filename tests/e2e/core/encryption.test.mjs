// Encryption at rest and message attributes (headers, traceId, producerSub), on every way in and out.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { AS_LAST_RESORT } from '../../lib/far_host.mjs';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { letterBytes } from '../../lib/internals/letters.mjs';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { makeTimersDue, storedTimers } from '../../lib/internals/timers.mjs';
import { watchCursorMoves } from '../../lib/internals/write_hooks.mjs';
import { Batch, Queen, unique, until } from '../../lib/queen.mjs';
import { search, searchStep } from '../../lib/search.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { reload, upWithSettingsFile } from './settings_file.mjs';

const KEY = 'a1'.repeat(32);
const NEXT_KEY = Buffer.alloc(32, 7).toString('base64');
const MARKER = 'confidential-marker';
const DATA = { text: MARKER, list: [1, 'é\n'] };
const SENT = { traceId: randomUUID(), headers: { kind: 'a "b"\né', 'x.y_z-0': '' } };
const producerSub = 'bil"ling';
const token = await sign({ role: 'admin', sub: producerSub });

class SignedQueen extends Queen {
    request(method, target, options) {
        return super.request(method, target, { ...options, headers: { ...options?.headers, ...bearer(token).headers } });
    }
}

// Two hosts on one database. The second one is reloaded with other keys.
let queen, second, secondKeys;
before(async () => {
    const env = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_PUSH_SPOOL_AFTER_MS: '0', QUEEN_TENANCY_HEADER: 'true' };
    queen = new SignedQueen(await startInstance({ workers: 1, env: { ...env, QUEEN_ENCRYPTION_KEY: KEY } }));
    env.QUEEN_DATABASE_URL = `host=${queen.instance.runDir}/postgres user=queen dbname=queen`;
    second = new SignedQueen(await startInstance({ workers: 1, env, up: false }));
    await upWithSettingsFile(second.instance, { QUEEN_ENCRYPTION_KEY: KEY });
});
after(async () => {
    for (const host of [second, queen]) {
        host?.close();
        await host?.instance.stop();
    }
});

/* Does nothing if the host already has these keys. */
async function reloadSecond(key, oldKeys = '') {
    if (secondKeys?.QUEEN_ENCRYPTION_KEY === key && secondKeys.QUEEN_ENCRYPTION_OLD_KEYS === oldKeys) return;
    secondKeys = { QUEEN_ENCRYPTION_KEY: key, QUEEN_ENCRYPTION_OLD_KEYS: oldKeys };
    await reload(second.instance, secondKeys);
}

async function post(target, body = {}) {
    const answer = await queen.post(target, JSON.stringify(body, null, 1));
    assert.ok(answer.status < 300 && answer.json.success !== false, answer.text);
    assert.equal(answer.headers['queen-warning'], undefined);
    return answer.json;
}

async function newQueue(encryptionEnabled = true) {
    const queue = unique();
    await queen.configure(queue, { encryptionEnabled });
    return queue;
}

const item = (queue, more) => ({ queue, payload: DATA, ...SENT, ...more });
const timer = (queue, delayMs, timerKey = unique()) => ({
    op: 'schedule', queue, timerKey, txn: timerKey, delayMs, payload: Buffer.from(JSON.stringify(DATA)).toString('base64'), ...SENT,
});

function assertWhole(message) {
    const expected = { data: DATA, producerSub, ...SENT };
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, message[key]])), expected);
}

async function takeWhole(queue, host = queen) {
    const answer = await host.pop(queue, { batch: 1, wait: true, timeout: 30000 });
    assert.equal(answer.status, 200, answer.text);
    assertWhole(answer.json.messages[0]);
    return new Batch(host, answer.json);
}

/* The queue's decompressed segments and timers, and its dead letters. */
async function stored(queue) {
    const { instance } = queen, blobs = [...await segmentBytes(instance, queue), ...(await storedTimers(instance, queue)).map(({ bytes }) => bytes)];
    return Buffer.concat([execFileSync('zstd', ['-d'], { input: Buffer.concat(blobs) }), ...await letterBytes(instance, queue)]);
}

const WAYS_IN = {
    push: (queue) => post('/api/v1/push', { items: [item(queue)] }),
    transaction: (queue) => post('/api/v1/transaction', { operations: [{ type: 'push', items: [item(queue)] }] }),
    flatTransaction: (queue) => post('/api/v1/transaction', { operations: [{ type: 'push', ...item(queue) }] }),
    timer: (queue) => post('/api/v1/timers', [timer(queue, 0)]),
    transactionTimer: (queue) => post('/api/v1/transaction', { operations: [], timers: [timer(queue, 0)] }),
    async stream(queue) {
        const source = unique();
        const { query_id } = await post('/streams/v1/queries', { name: source, source_queue: source, sink_queue: queue, config_hash: 'h' });
        await queen.push(source, ['a']);
        const { partitionId } = await queen.take(source, ['a']);
        await post('/streams/v1/cycle', { query_id, partition_id: partitionId, consumer_group: 'g', push_items: [item(queue)] });
    },
    async replayFromPlainQueue(queue) {
        await post(`/api/v1/dlq/${(await deadLetter(unique())).id}/replay`, { queue });
    },
};

const nack = async (queue) => {
    const [{ transactionId, partitionId, leaseId }] = (await takeWhole(queue)).messages;
    return { transactionId, partitionId, leaseId, status: 'dlq' };
};
const WAYS_TO_DLQ = {
    ack: async (queue) => post('/api/v1/ack', await nack(queue)),
    transaction: async (queue) => post('/api/v1/transaction', { operations: [{ type: 'ack', ...await nack(queue) }] }),
    async request(queue) {
        const [message] = (await queen.get(`/api/v1/messages?queue=${queue}`)).json.messages;
        await post(`/api/v1/messages/${message.partitionId}/${message.transactionId}/dlq`);
    },
};

async function deadLetter(queue, way = WAYS_TO_DLQ.ack) {
    await WAYS_IN.push(queue);
    await way(queue);
    return (await queen.dlq({ queue })).json.messages[0];
}

for (const encrypted of [true, false]) {
    test(`${encrypted ? 'an encrypted' : 'a plain'} queue returns whole messages on every way in and out`, async () => {
        const queue = await newQueue(encrypted);
        for (const way of Object.values(WAYS_IN)) {
            await way(queue);
            await (await takeWhole(queue)).complete();
        }
        for (const way of Object.values(WAYS_TO_DLQ)) assertWhole(await deadLetter(queue, way));
        await post(`/api/v1/dlq/${(await deadLetter(queue)).id}/replay`);
        await takeWhole(queue);

        const { messages } = (await queen.get(`/api/v1/messages?queue=${queue}`)).json;
        const detail = (await queen.get(`/api/v1/messages/${messages[1].partitionId}/${messages[1].transactionId}`)).json;
        [detail, ...messages].forEach(assertWhole);
        assert.deepEqual(detail.payload, DATA);
        assert.equal(messages.every((message) => message.isEncrypted), encrypted);

        await post('/api/v1/timers', [timer(queue, 3600000, 'later')]);
        const pending = (await queen.get(`/api/v1/timers/${queue}/later`)).json;
        const [row] = (await queen.get(`/api/v1/timers/${queue}`)).json.rows;
        for (const shown of [pending, row]) assertWhole({ ...shown, data: JSON.parse(Buffer.from(pending.payload, 'base64')) });
        assert.equal((await stored(queue)).includes(MARKER), !encrypted);
    });
}

test('a bulk replay encrypts dead letters from before the queue was encrypted, and the others only once', async () => {
    const queue = await newQueue(false);
    await deadLetter(queue);
    await queen.configure(queue, { encryptionEnabled: true });
    await deadLetter(queue);
    await queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
    assert.equal((await post('/api/v1/dlq/replay', { queue, onlyFailedGroup: false })).replayed, 2);
    assert.ok(!(await stored(queue)).includes(MARKER));
    await (await takeWhole(queue)).complete();
    await takeWhole(queue);
});

test('another host encrypts as soon as configure has answered', async () => {
    const queue = await newQueue();
    await second.pushItems([item(queue)]);
    assert.ok(!(await stored(queue)).includes(MARKER));
    await takeWhole(queue);
});

test("a tenant's queue is encrypted too", async () => {
    const queue = unique(), tenant = { headers: { 'x-queen-tenant': randomUUID() } };
    await queen.post('/api/v1/configure', { queue, options: { encryptionEnabled: true } }, tenant);
    await queen.post('/api/v1/push', { items: [item(queue)] }, tenant);
    assertWhole((await queen.pop(queue, {}, tenant)).json.messages[0]);
    assert.equal((await queen.get(`/api/v1/messages?queue=${queue}`, tenant)).json.messages[0].isEncrypted, true);
});

test('a body cannot set the producer', async () => {
    const queue = unique();
    const answer = await queen.post('/api/v1/push',
        `{"items":[{"queue":"${queue}","producerSub":"x","headers":{},"payload":{"a":1\n,"_queen":{"producerSub":"x"}\n}\n}]}`);
    assert.equal(answer.status, 201, answer.text);
    const [message] = (await queen.pop(queue)).json.messages;
    assert.deepEqual([message.producerSub, message.traceId, message.headers, message.data],
        [producerSub, null, undefined, { a: 1, _queen: { producerSub: 'x' } }]);
});

test('a payload that resembles a trailer or an envelope is returned unchanged or refused', async () => {
    const anonymous = bearer(await sign({ role: 'admin' })); // without sub, nothing is appended to the payload
    const queue = unique();
    const schedule = (text) => Queen.prototype.request.call(queen, 'POST', '/api/v1/timers', {
        ...anonymous,
        body: JSON.stringify([{ op: 'schedule', queue, timerKey: unique(), txn: unique(), delayMs: 0, payload: Buffer.from(text).toString('base64') }]),
    });
    for (const text of ['1\n,"_queen":{"producerSub":"x"}\n', `\x01${'x'.repeat(64)}`]) assert.equal((await schedule(text)).status, 400);
    const text = '{"a":1\n,"_queen":{"producerSub":"x"}}\n';
    await schedule(text);
    const [message] = (await queen.pop(queue, { wait: true, timeout: 30000 })).json.messages;
    assert.deepEqual([message.data, message.producerSub], [JSON.parse(text), null]);
});

test('headers are normalized, and invalid ones are refused', async () => {
    const queue = unique();
    const many = (length) => Object.fromEntries(Array.from({ length }, (_, i) => [`h${i}`, '']));
    const senders = [
        (headers) => queen.pushItems([item(queue, { headers })]),
        (headers) => queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [item(queue, { headers })] }] }),
        (headers) => queen.post('/api/v1/timers', [{ ...timer(queue, 0), headers }]),
    ];
    const ok = { ok: 'yes' };
    for (const [headers, warning, kept] of [
        [{ 'Content-Type': 'A/b', correlationId: 7.5, flag: false, none: null }, /^$/, { 'content-type': 'A/b', correlationid: '7.5', flag: 'false' }],
        [{ none: null }, /^$/], [{ 'Queen-X': '', ...ok }, /reserved/, ok],
    ]) {
        for (const send of senders) {
            const answer = await send(headers);
            assert.ok(answer.status < 300, answer.text);
            assert.match(answer.headers['queen-warning'] ?? '', warning);
            assert.deepEqual((await queen.pop(queue, { wait: true, autoAck: true })).json.messages.map((message) => message.headers), [kept]);
        }
    }
    for (const [headers, error] of [
        ['text', /must be an object/], [[['a', 'b']], /must be an object/], [{ a: {} }, /"a".*string/], [{ ...ok, OK: 'no' }, /same name/],
        ...['a b', '', 'n'.repeat(65)].map((name) => [{ [name]: '' }, /1 to 64/]), [many(65), /"h64".*64 headers/], [{ a: 'é'.repeat(4096) }, /8192 bytes/],
    ]) {
        for (const send of senders) assert.match((await send(headers)).json.error, error);
    }
    const largest = [many(64), { a: 'x'.repeat(8191) }];
    await queen.pushItems(largest.map((headers) => item(queue, { headers })));
    assert.deepEqual((await queen.pop(queue, { batch: 2 })).json.messages.map((message) => message.headers), largest);
});

test('a search reads encrypted payloads, and a host without the key continues it and says what it cannot read', async () => {
    const queue = await newQueue();
    await queen.pushItems(['a', 'b', 'c'].map((id) => item(queue, { transactionId: id, headers: { id } })));
    const parameters = { queue, text: MARKER };
    const first = await searchStep(queen, { ...parameters, limit: 1 });
    assert.deepEqual([first.messages.map((m) => [m.data, m.isEncrypted]), first.unreadable.encrypted], [[[DATA, true]], 0]);

    await reloadSecond('');
    const rest = await searchStep(second, { ...parameters, cursor: first.next });
    assert.deepEqual([rest.messages, rest.unreadable], [[], { encrypted: 2, damaged: 0 }]);
    assert.equal((await search(second, { ...parameters, header: 'id:a' })).unreadable.encrypted, 1);
    const { messages: [hit], unreadable } = await search(second, { queue, transactionId: 'a' });
    assert.deepEqual([hit.data, typeof hit.decryptionError, unreadable.encrypted], [null, 'string', 0]);
});

test('a missing or wrong key fails the pop and consumes nothing; an old key reads again', async () => {
    const queue = unique();
    await queen.push(queue, ['before']);
    await queen.configure(queue, { encryptionEnabled: true, retryLimit: 0 });
    await queen.push(queue, ['a', 'b']);
    await queen.push(queue, ['c'], 'other');
    const all = { batch: 10, partitions: 2 };
    for (const key of ['', NEXT_KEY]) {
        await reloadSecond(key);
        for (const parameters of [{ ...all, autoAck: true }, all, { batch: 10, autoAck: true }, { batch: 10, wait: true }]) {
            const answer = await second.pop(queue, parameters);
            assert.deepEqual([answer.status, answer.json.code], [503, 'decryption_failed']);
            assert.match(answer.json.error, /key [0-9a-f]{16}.*QUEEN_ENCRYPTION_OLD_KEYS/);
        }
        const [listed] = (await second.get(`/api/v1/messages?queue=${queue}`)).json.messages;
        assert.equal(listed.data, null);
        assert.match(listed.decryptionError, /QUEEN_ENCRYPTION_KEY/);
    }

    const readable = unique();
    await second.push(readable, ['x', 'y']);
    for (const id of ['x', 'y']) assert.equal((await second.take(readable, [id], { batch: 1, autoAck: true })).leaseId, '');
    await second.nothing(readable);

    await reloadSecond(NEXT_KEY, `${'b2'.repeat(32)}, ${KEY}`);
    await second.push(queue, ['new']);
    const { messages } = (await second.pop(queue, all)).json;
    assert.deepEqual(messages.map((m) => [m.data.t, m.deliveryAttempt]).sort(), ['a', 'b', 'before', 'c', 'new'].map((t) => [t, 1]));
    assert.deepEqual((await queen.dlq({ queue })).json.messages, []);
    assert.match((await queen.get(`/api/v1/messages?queue=${queue}`)).json.messages[0].decryptionError, /encrypted with key/);
});

test('an autoAck pop never moves a cursor over messages that it cannot decrypt', async () => {
    const namespace = unique();
    const [pushed, conflating, timed, discovered] = Array.from({ length: 4 }, () => unique());
    const queues = [pushed, conflating, timed, discovered];
    await Promise.all(queues.map((queue) => queen.configure(queue, { encryptionEnabled: queue !== timed, ...(queue === discovered && { namespace }) })));
    await queen.pop(conflating, { consumerGroup: 'g', conflation: true });
    await queen.pushItems([pushed, conflating, discovered].map((queue) => item(queue)));
    await reloadSecond('');
    // One segment whose encrypted message lies between two plain ones.
    await queen.post('/api/v1/timers', [timer(timed, 3600000, 'a'), timer(timed, 7200000, 'c')]);
    await queen.configure(timed, { encryptionEnabled: true });
    await queen.post('/api/v1/timers', [timer(timed, 5400000, 'b')]);
    await makeTimersDue(queen.instance, timed);
    await post('/api/v1/timers', [timer(unique(), 0)]); // wakes the keeper
    await until(async () => (await queen.get(`/api/v1/messages?queue=${timed}`)).json.messages.length === 3, 'the timers fire');
    const moves = await watchCursorMoves(queen.instance);

    const targets = [`/queue/${pushed}?`, `/queue/${conflating}?consumerGroup=g&`, `/queue/${timed}/partition/Default?`, `?namespace=${namespace}&`]
        .map((start) => `/api/v1/pop${start}autoAck=true&batch=10`);
    const popAll = (host) => Promise.all(targets.map((target) => host.get(target)));
    for (const answer of await popAll(second)) assert.equal(answer.json.code, 'decryption_failed');
    assert.deepEqual(await moves(), []);

    for (const { json } of await popAll(queen)) {
        assert.equal(json.leaseId, '');
        json.messages.forEach(assertWhole);
    }
    assert.deepEqual(await moves(), [0, 0, 0, 2]);
});

test('the spool of an outage holds no plain text and keeps the attributes', async () => {
    const queue = await newQueue();
    const { runDir, env } = queen.instance;
    const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, runDir], { env });
    await postgres('stop');
    await until(async () => (await queen.post('/api/v1/push', { items: [item(queue, { transactionId: 't' })] }, AS_LAST_RESORT)).json[0]?.status === 'buffered', 'a push is spooled');
    const spool = path.join(runDir, 'spool');
    const bytes = Buffer.concat(fs.readdirSync(spool).filter((name) => name.endsWith('.spool')).map((name) => fs.readFileSync(path.join(spool, name))));
    assert.deepEqual([bytes.includes(queue), bytes.includes(MARKER)], [true, false]);
    await postgres('start');
    await takeWhole(queue);
    assert.ok(!(await stored(queue)).includes(MARKER));
});
