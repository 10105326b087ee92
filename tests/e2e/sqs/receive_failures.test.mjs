// Consumers among tenants and limits, and when a client, a worker or a key goes away.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, bodies, FIFO, receiveCounts, SqsQueue } from '../../lib/sqs_queue.mjs';

const KEY = '0123456789abcdef'.repeat(4);
const c = useSqs({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_TENANT_MAX_POLLS: '1', QUEEN_ENCRYPTION_KEY: KEY } });
const create = (attributes) => SqsQueue.create(c.sqs, attributes);

async function restartWith(env) {
    await c.instance.down();
    Object.assign(c.instance.env, env);
    await c.instance.up();
}

/* Resolves to the first `count` messages that the queue gives. */
async function collect(q, count) {
    const got = [];
    await until(async () => got.push(...await q.receive()) >= count, `${count} messages are visible`);
    return got;
}

/* Starts a receive from two groups, and stops it in its second pop until release(). */
async function stopInSecondPop(t, options) {
    const q = await create(FIFO);
    await q.send('a', 'b', 'c');
    await c.instance.psql('drop sequence if exists public.leases; create sequence public.leases');
    t.after(await beforeWrites(c.instance, [WRITES.lease], "perform pg_advisory_xact_lock(7) where nextval('public.leases') = 2"));
    const release = await hold(c.instance, 'select pg_advisory_xact_lock(7)'), receiving = q.receive({}, options);
    receiving.catch(() => {});
    await blocked(c.instance, 1);
    return { q, receiving, release };
}

test('a handle of another tenant gets the answer to a damaged one, and changes nothing', async () => {
    for (const attributes of [{}, FIFO]) {
        const q = await create(attributes), stranger = q.via(c.sqs.with({ headers: { 'X-Queen-Tenant': randomUUID() } }));
        await stranger.sqs.ok('CreateQueue', { QueueName: q.name, Attributes: attributes });
        await q.send('a');
        assert.deepEqual(await stranger.receive(), []);
        const [m] = await q.receive(), damaged = await stranger.delete({ ReceiptHandle: 'x' });
        assertSqsError(damaged, 'ReceiptHandleIsInvalid');
        for (const answer of [await stranger.delete(m), await stranger.hide(m, 0)]) assert.equal(answer.text, damaged.text);
        await stranger.send('b');
        assert.equal((await stranger.hide((await stranger.receive())[0], 0)).status, 200);
        assert.deepEqual([receiveCounts(await stranger.receive()), await q.receive()], [[2], []]);
        assert.equal((await q.hide(m, 0)).status, 200);
    }
});

test('a poll counts against QUEEN_TENANT_MAX_POLLS, and a receive without a wait does not', async () => {
    const q = await create(), waiting = q.poll();
    await quiet(c.instance);
    assert.deepEqual(await q.receive(), []);
    const refused = await q.call('ReceiveMessage', { WaitTimeSeconds: 20 });
    assert.deepEqual([refused.status, refused.json], [200, {}]);
    assert.match(refused.headers['queen-warning'], /QUEEN_TENANT_MAX_POLLS/);
    await q.send('a');
    assert.deepEqual(bodies(await waiting), ['a']);
});

test('a delete counts as a refused ack only if it leaves its message', async () => {
    const [standard, fifo] = await Promise.all([create(), create(FIFO)]), received = [];
    for (const q of [standard, fifo]) {
        await q.send('a');
        received.push(...await q.receive());
        await q.expire();
    }
    const earlier = await c.queen.servedCounters();
    assert.deepEqual([(await standard.delete(received[0])).status, (await fifo.delete(received[1])).status], [200, 400]);
    const later = await c.queen.servedCounters();
    assert.deepEqual([later.ack_items - earlier.ack_items, later.ack_failed - earlier.ack_failed], [2, 1]);
    await until(() => c.instance.log('worker').includes(received[1].MessageId), 'the refusal is logged');
    assert.ok(!c.instance.log('worker').includes(received[0].MessageId));
});

test('pop maintenance delivers nothing, and keeps a poll from spinning', async () => {
    const q = await create(), maintain = (enabled) => c.queen.post('/api/v1/system/maintenance/pop', { enabled });
    await q.send('a');
    await maintain(true);
    const began = performance.now();
    assert.deepEqual([await q.poll(), await q.receive()], [[], []]);
    assert.ok(performance.now() - began > 900);
    await maintain(false);
    assert.deepEqual(receiveCounts(await q.receive()), [1]);
});

test('a client that leaves between two pops has received nothing', async (t) => {
    const leaving = new AbortController(), { q, release } = await stopInSecondPop(t, { signal: leaving.signal });
    leaving.abort();
    await quiet(c.instance);
    await release();
    assert.deepEqual(receiveCounts(await collect(q, 3)), [1, 1, 1]);
});

test('a client that leaves during a move to the dead-letter queue has received nothing', async () => {
    const dead = await create(), leaving = new AbortController();
    const q = await create({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${dead.name}`, maxReceiveCount: 2 }) });
    await dead.send('x');
    await q.send('a');
    await q.receive({ VisibilityTimeout: 0 });
    const [a] = await q.receive();
    await q.send('b');
    await q.receive({ VisibilityTimeout: 0 });
    await q.hide(a, 0);
    const release = await hold(c.instance, lockPartitionsSql(dead.name)), left = assert.rejects(q.receive({}, { signal: leaving.signal }));
    await blocked(c.instance, 1);
    leaving.abort();
    await left;
    await quiet(c.instance);
    await release();
    assert.deepEqual(bodies(await collect(dead, 2)), ['x', 'a']);
    assert.deepEqual((await collect(q, 1)).map((m) => [m.Body, m.Attributes.ApproximateReceiveCount]), [['b', '2']]);
});

test('a worker that stops answers its polls, and a receive with what it has', async (t) => {
    const idle = await create(FIFO), { q, receiving, release } = await stopInSecondPop(t), waiting = idle.poll();
    await quiet(c.instance);
    signal(c.instance.pids().worker, 'SIGTERM');
    assert.deepEqual(await waiting, []);
    await release();
    const got = await receiving;
    assert.equal(got.length, 2);
    await until(async () => (await c.queen.get('/health')).status === 200, 'a new worker serves');
    assert.deepEqual(bodies([...got, ...await q.poll()]).sort(), ['a', 'b', 'c']);
});

test('a host without the key receives nothing, and says why', async () => {
    const queues = [await create(), await create(FIFO)];
    for (const q of queues) {
        await c.queen.configure(q.name, { encryptionEnabled: true });
        await q.send('secret');
    }
    await restartWith({ QUEEN_ENCRYPTION_KEY: 'f'.repeat(64) });
    for (const answer of await Promise.all(queues.map((q) => q.call('ReceiveMessage')))) {
        assert.deepEqual([answer.status, answer.json], [200, {}]);
        assert.match(answer.headers['queen-warning'], /key.*nothing was received/i);
    }
    await restartWith({ QUEEN_ENCRYPTION_KEY: KEY });
    for (const q of queues) assert.deepEqual((await q.poll()).map((m) => [m.Body, m.Attributes.ApproximateReceiveCount]), [['secret', '1']]);
});
