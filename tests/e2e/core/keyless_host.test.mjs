// A host without an encryption key, first alone and then beside a host with a key. The tests run in order.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, it } from 'node:test';
import { binaryPush, binaryTransaction } from '../../lib/binary_body.mjs';
import { AS_LAST_RESORT } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { checkout, run, signal, startInstance } from '../../lib/instance.mjs';
import { ephemeralPayloads } from '../../lib/internals/ephemeral.mjs';
import { storedDeadLetters } from '../../lib/internals/letters.mjs';
import { STOP_QUEUE_READS } from '../../lib/internals/log_locks.mjs';
import { appendedCount, storedPartitions } from '../../lib/internals/partitions.mjs';
import { lastObstacle } from '../../lib/internals/readers.mjs';
import { timerCount } from '../../lib/internals/timers.mjs';
import { assertError, Queen, unique, until, useQueen } from '../../lib/queen.mjs';

const KEY = { QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) };
const SECRET = 'secret', PLAIN = 'plain';
const SCHEDULE = { everySeconds: 3600, payload: 1 };

let keyed;
async function stopKeyed() {
    keyed?.close();
    await keyed?.instance.stop();
    keyed = undefined;
}
after(stopKeyed);
const c = useQueen({ workers: 1, env: { QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });

const post = (route, body) => c.queen.post(`/api/v1/${route}`, body);
const push = (queue, more) => c.queen.post('/api/v1/push', { items: [{ queue, payload: 'text', ...more }] }, AS_LAST_RESORT);
const timer = (queue) => ({ op: 'schedule', queue, timerKey: unique(), txn: unique(), delayMs: 3600000, payload: Buffer.from('1').toString('base64') });
const messages = async (queue) => (await c.queen.get(`/api/v1/messages?queue=${queue}`)).json.messages;
const pushEphemeral = () => post('ephemeral/push', { queue: SECRET, messages: [{ payload: 1 }] });
const refusingEphemeral = () => until(async () => (await pushEphemeral()).status === 503, 'the host refuses ephemeral messages');
const written = () => Promise.all([appendedCount, timerCount, storedDeadLetters, ephemeralPayloads].map((read) => read(c.instance)));
const hasPartition = async (wanted) => (await storedPartitions(c.instance)).some(({ name }) => name === wanted);

const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, c.instance.runDir], { env: c.instance.env });

function assertRefused(answer, what, queue = SECRET) {
    assert.deepEqual([answer.status, answer.json.code, answer.headers['retry-after']], [503, 'encryption_key_missing', '1'], `${what}: ${answer.text}`);
    assertError(answer, 503, new RegExp(`"${queue}" is encrypted.*QUEEN_ENCRYPTION_KEY`));
}

async function assertNotSpooled() {
    for (const queue of [SECRET, PLAIN]) {
        const answer = await push(queue);
        assertError(answer, 503, /which queues are encrypted.*QUEEN_ENCRYPTION_KEY.*nothing was stored/);
        assert.deepEqual([answer.json.code, answer.headers['retry-after']], ['spool_off', '1']);
    }
}

async function restartWorker() {
    const [old] = c.instance.pids().worker;
    signal([old], 'SIGKILL');
    await until(() => c.instance.pids().worker.some((pid) => pid !== old), 'a new worker runs');
    await until(async () => (await c.queen.get('/api/v1/whoami')).status === 200, 'a new worker serves');
}

it('a deployment that has never had a key spools in an outage, also with a new worker', async () => {
    await until(async () => (await push('early')).json[0].status === 'queued', 'the host stores a push');
    await postgres('stop');
    await restartWorker();
    await until(async () => (await push('early', { partition: 'outage' })).json[0]?.status === 'buffered', 'a push is spooled');
    await postgres('start');
    await until(() => hasPartition('outage'), 'the spool drains');
});

it('configure accepts encryptionEnabled without a key, and the next push is refused', async () => {
    for (const queue of [SECRET, PLAIN]) {
        for (const id of ['a', 'b', 'c']) {
            await until(async () => (await push(queue, { transactionId: id })).json[0].status !== 'buffered', 'the push is stored');
            await (await c.queen.take(queue, [id])).ack([[id, 'dlq']]);
        }
    }
    const answer = await post('configure', { queue: SECRET, options: { encryptionEnabled: true } });
    assert.deepEqual([answer.status, answer.headers['queen-warning']], [200, undefined]);
    assertRefused(await push(SECRET), 'push');
});

it('every way of storing plain text is refused whole', async () => {
    const { partitionId } = (await messages(PLAIN))[0];
    const { query_id } = (await c.queen.post('/streams/v1/queries', { name: 'q', source_queue: PLAIN, config_hash: 'h' })).json;
    const cycle = (item) => c.queen.post('/streams/v1/cycle', { query_id, partition_id: partitionId, consumer_group: 'g', push_items: [item] });
    const letter = async (queue) => (await c.queen.dlq({ queue })).json.messages[0];
    const ways = {
        push: (queue) => c.queen.pushItems([{ queue: PLAIN, payload: 1 }, { queue, payload: 2 }]),
        binaryPush: (queue) => post('push', binaryPush(0, [queue, 'p', [{ payload: '1' }]])),
        transaction: (queue) => post('transaction', { operations: [{ type: 'push', queue, payload: 1 }] }),
        binaryTransaction: (queue) => post('transaction', binaryTransaction(0, null, [queue, 'p', [{ payload: '1' }]])),
        timer: (queue) => post('timers', [timer(queue)]),
        transactionTimer: (queue) => post('transaction', { operations: [], timers: [timer(queue)] }),
        link: (queue) => post('transaction', { operations: [{ type: 'link', queue, partition: 'links', from: { partitionId, offset: 0 } }] }),
        sink: (queue) => cycle({ queue, payload: 1 }),
        sinkLink: (queue) => cycle({ queue, partition: 'links', link: { offset: 1 } }),
        replay: async (queue) => post(`dlq/${(await letter(PLAIN)).id}/replay`, { queue }),
        retry: (queue) => letter(queue).then((m) => post(`messages/${m.partitionId}/${m.transactionId}/retry`, {})),
        bulkReplay: (queue) => post('dlq/replay', { queue }),
        delayedPush: (queue) => push(queue, { delaySeconds: 3600 }),
        schedule: (queue) => c.queen.request('PUT', `/api/v1/schedules/${queue}/k`, { body: JSON.stringify(SCHEDULE) }),
        queueFile: (queue) => post('apply', { queues: { [queue]: { schedules: { k: SCHEDULE } } } }),
        definition: (queue) => post('definitions', { queues: { [queue]: { schedules: { k: SCHEDULE } } } }),
    };
    const before = await written();
    for (const [name, way] of Object.entries(ways)) assertRefused(await way(SECRET), name);
    await assert.rejects(c.instance.psql(`select queen.push('${SECRET}', null, '1')`), /is encrypted/);
    assert.deepEqual(await written(), before);
    for (const [name, way] of Object.entries(ways)) {
        const answer = await way(PLAIN);
        assert.ok(answer.status < 300 && answer.json.success !== false, `${name}: ${answer.text}`);
    }
});

it("a job's progress and result, and a reader's copies, are not stored as plain text", async () => {
    await c.queen.configure('jobs', { profile: 'jobs' });
    await c.queen.push('jobs', ['job']);
    const [job] = (await c.queen.pop('jobs')).json.messages;
    await Promise.all([c.queen.configure('jobs', { encryptionEnabled: true }), c.queen.configure('reader', { from: PLAIN, encryptionEnabled: true })]);
    const progress = await post('jobs/jobs/job/progress', { leaseId: job.leaseId, progress: 'text' });
    assert.equal(progress.json.code, 'encryption_key_missing', progress.text);
    const { transactionId, partitionId, leaseId } = job;
    const ack = { transactionId, partitionId, leaseId, status: 'completed' }, withResult = { ...ack, result: 'in plain text' };
    for (const [route, body] of Object.entries({
        ack: withResult,
        'ack/batch': { acknowledgments: [withResult] },
        transaction: { operations: [{ type: 'ack', ...withResult }, { type: 'push', queue: PLAIN, partition: 'refused', payload: 1 }] },
    })) assertRefused(await post(route, body), route, 'jobs');
    assert.equal(await hasPartition('refused'), false);
    assert.equal((await c.queen.get('/api/v1/jobs/jobs/job')).json.state, 'running');
    assert.equal((await post('ack', ack)).json[0].success, true);
    await push(PLAIN);
    await until(async () => (await lastObstacle(c.instance, 'reader')).startsWith('no_key'), 'the reader waits for a key');
    assert.deepEqual(await messages('reader'), []);
    await Promise.all(['jobs', 'reader'].map((queue) => c.queen.delete(queue)));
});

it('the start, doctor and why name the queue and the remedy', async () => {
    for (const command of ['migrate', 'doctor']) {
        assert.match(await c.instance.queenctl(command).catch((error) => error.message), /warning: encryption: .*QUEEN_ENCRYPTION_KEY.*encryptionEnabled.*"secret"/);
    }
    const finding = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json.findings.find(({ state }) => state === 'no_key');
    assert.match((await finding(SECRET)).remedy, /QUEEN_ENCRYPTION_KEY/);
    assert.equal(await finding(PLAIN), undefined);
});

it('ephemeral queues work until a host has a key', async () => {
    assert.equal((await pushEphemeral()).status, 201);
    keyed = new Queen(await startInstance({ workers: 1, env: { ...KEY, QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen` } }));
    await refusingEphemeral();
    assertRefused(await pushEphemeral(), 'ephemeral');
    assert.doesNotMatch((await keyed.get(`/api/v1/resources/queues/${SECRET}/why`)).text, /no_key/);
});

it('encrypted messages are copied and timers are cancelled without the key', async () => {
    await keyed.push(SECRET, ['sealed'], 'source');
    const copied = await post('transaction', { operations: [{ type: 'link', queue: SECRET, partition: 'copy', from: { queue: SECRET, partition: 'source', offset: 0 } }] });
    assert.equal(copied.json.success, true, copied.text);
    assert.equal((await post('timers', [{ op: 'cancel', queue: SECRET, timerKey: 'k' }])).status, 200);
});

it('the refusal begins and ends with the answer of configure, on either host', async () => {
    await keyed.configure('late', { encryptionEnabled: true });
    assert.equal((await push('late')).status, 503);
    await c.queen.configure('late', { encryptionEnabled: false });
    assert.equal((await push('late')).status, 201);
    await c.queen.configure('late', { encryptionEnabled: true });
    assert.equal((await push('late')).status, 503);
});

it('a new worker stores nothing before it knows, although the host with the key is down', async () => {
    await stopKeyed();
    const release = await hold(c.instance, STOP_QUEUE_READS);
    let scheduling;
    try {
        await restartWorker();
        scheduling = post('timers', [timer(SECRET)]);
        await blocked(c.instance, 1);
        await c.queen.get('/api/v1/whoami');
    } finally {
        await release();
    }
    assertRefused(await scheduling, 'timer');
});

it('queenctl forget-key ends the refusal of ephemeral messages only, and the upgrade finds a key by its messages', async () => {
    const warns = async (command) => /warning: encryption: .*ephemeral.*forget-key/.test(await c.instance.queenctl(command).catch((error) => error.message));
    assert.deepEqual([await warns('migrate'), await warns('doctor')], [true, true]);
    await c.instance.queenctl('forget-key');
    assert.deepEqual([await warns('migrate'), await warns('doctor')], [false, false]);
    await until(async () => (await pushEphemeral()).status === 201, 'the host stores ephemeral messages');
    assertRefused(await push(SECRET), 'push');
    await c.instance.psql(fs.readFileSync(path.join(checkout, 'sql/migrations/0311_encryption_key.sql'), 'utf8'));
    await refusingEphemeral();
});

it('what is spooled in an outage enters an encrypted queue only encrypted, and holds up no other queue', async () => {
    const { runDir, env } = c.instance;
    await postgres('stop');
    await until(async () => (await push(PLAIN)).json[0]?.status === 'buffered', 'a push is spooled');
    assertRefused(await push(SECRET), 'a worker that knows the queue');
    await restartWorker();
    await assertNotSpooled();

    // A host that was cut off while the deployment got its first key still has this note.
    fs.writeFileSync(path.join(runDir, 'spool', 'needs-no-key'), '');
    assert.equal((await push(SECRET, { partition: 'spooled', headers: { h: 'v' } })).json[0].status, 'buffered');
    assert.equal((await push(PLAIN, { partition: 'behind' })).json[0].status, 'buffered');
    await postgres('start');
    await until(() => hasPartition('behind'), 'the other queue drains');
    assert.match(c.instance.log('keeper'), /put aside .*no QUEEN_ENCRYPTION_KEY/);
    assert.equal(await hasPartition('spooled'), false);

    await c.instance.down();
    const spool = path.join(runDir, 'spool'), failed = path.join(spool, 'failed');
    for (const file of fs.readdirSync(failed)) fs.renameSync(path.join(failed, file), path.join(spool, file));
    Object.assign(env, KEY);
    await c.instance.up();
    const spooled = async () => (await messages(SECRET)).filter((m) => m.partition === 'spooled');
    await until(async () => (await spooled()).length > 0, 'the spool drains');
    assert.deepEqual((await spooled()).map((m) => [m.data, m.headers, m.isEncrypted]), [['text', { h: 'v' }, true]]);
});

it('a host with the key spools in an outage with a new worker, and has lost the note that it needs none', async (t) => {
    const { runDir } = c.instance;
    await postgres('stop');
    t.after(() => postgres('start'));
    await restartWorker();
    await until(async () => (await push(SECRET)).json[0]?.status === 'buffered', 'a push is spooled');
    assert.equal(fs.existsSync(path.join(runDir, 'spool', 'needs-no-key')), false);
});

it('a worker that has never reached the database answers as one that lost it', async () => {
    const { runDir, env } = c.instance;
    await c.instance.down();
    Object.assign(env, { QUEEN_ENCRYPTION_KEY: '', QUEEN_REQUEST_TIMEOUT_MS: '1000' });
    await c.instance.up();
    await c.instance.queenctl('forget-key');
    await until(async () => (await push(PLAIN)).json[0]?.status === 'queued', 'the host stores a push');
    await run(path.join(checkout, 'deploy/private-postgres.sh'), ['stop', runDir], { env });
    await until(async () => (await c.queen.get('/health')).status === 503, 'the host has lost the database');
    const id = '01900000-0000-7000-8000-000000000000';
    const answers = async () => (await Promise.all([
        post('transaction', { operations: [{ type: 'push', queue: PLAIN, partition: 'never', payload: 1 }] }),
        post('transaction', { operations: [], timers: [timer(PLAIN)] }),
        post('timers', [timer(PLAIN)]),
        post('timers', 'malformed'),
        post('ephemeral/push', { queue: PLAIN, messages: [{ payload: 1 }] }),
        post(`dlq/${id}/replay`, {}),
        post('dlq/replay', { queue: PLAIN }),
        c.queen.post('/streams/v1/cycle', { query_id: id, partition_id: id, consumer_group: 'g', push_items: [{ queue: PLAIN, partition: 'never', payload: 1 }] }),
    ])).map(({ status, json }) => [status, json]);
    const lost = await answers();
    assert.deepEqual(lost.map(([status]) => status), [503, 503, 503, 400, 503, 503, 503, 503]);
    await restartWorker();
    assert.deepEqual(await answers(), lost);
});
