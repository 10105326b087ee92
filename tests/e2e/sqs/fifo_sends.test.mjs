// Sends to FIFO queues: duplicates, order and sequence numbers, on two hosts and with lost connections.
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import os from 'node:os';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { ageFifoKeys, countFifoKeys } from '../../lib/internals/fifo_keys.mjs';
import { storedKeys } from '../../lib/internals/kv.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { appendedCount, dropPartition } from '../../lib/internals/partitions.mjs';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { Sqs, useSqs } from '../../lib/sqs.mjs';

const env = { QUEEN_SQS: 'true', QUEEN_TENANCY_HEADER: 'true', QUEEN_FALLBACK_POLL_MS: '60000' };
const md5 = (text) => createHash('md5').update(text).digest('hex');
const entry = (id, group = 'g', body = id) => ({ MessageBody: body, MessageGroupId: group, MessageDeduplicationId: id });
const identity = ({ MessageId, SequenceNumber }) => ({ MessageId, SequenceNumber });
const assertRising = (results) => results.slice(1).forEach((result, i) => assert.ok(BigInt(result.SequenceNumber) > BigInt(results[i].SequenceNumber)));

/* A FIFO queue, as the client `sqs` reaches it. */
const client = (sqs, { name, QueueUrl }) => ({
    name,
    QueueUrl,
    via: (other) => client(other, { name, QueueUrl }),
    attempt: (...message) => sqs.call('SendMessage', { QueueUrl, ...entry(...message) }),
    send: (...message) => sqs.ok('SendMessage', { QueueUrl, ...entry(...message) }),
    batch: (entries) => sqs.ok('SendMessageBatch', { QueueUrl, Entries: entries.map((each, i) => ({ Id: `e${i}`, ...each })) }),
});
const create = async (sqs, attributes) => client(sqs, await sqs.create({ FifoQueue: 'true', ...attributes }));

describe('sends to a FIFO queue', () => {
    const c = useSqs({ env: { ...env, QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const far = useFarHost(c, { workers: 1, env });
    const fromFar = (queue) => queue.via(new Sqs(far.queen));
    const stored = (queue) => appendedCount(c.instance, queue.name);
    const read = async (queue, group) => (await c.queen.popPartition(queue.name, group, { batch: 1000, autoAck: true })).json.messages;

    it('answers a duplicate from any group with the original\'s ids and its own digests', async () => {
        const queue = await create(c.sqs), first = await queue.send('a');
        const again = await c.sqs.ok('SendMessage', { QueueUrl: queue.QueueUrl, ...entry('a', 'other', 'changed'), MessageAttributes: { k: { DataType: 'String', StringValue: 'v' } } });
        assert.deepEqual(identity(again), identity(first));
        assert.equal(again.MD5OfMessageBody, md5('changed'));
        assert.match(again.MD5OfMessageAttributes, /^[0-9a-f]{32}$/);
        assert.equal(await stored(queue), 1);
        assert.notEqual((await (await create(c.sqs)).send('a')).MessageId, first.MessageId);

        const [received] = (await c.sqs.ok('ReceiveMessage', { QueueUrl: queue.QueueUrl, AttributeNames: ['All'] })).Messages;
        assert.deepEqual(identity({ ...received, ...received.Attributes }), identity(first));
        await c.sqs.ok('DeleteMessage', { QueueUrl: queue.QueueUrl, ReceiptHandle: received.ReceiptHandle });
        assert.deepEqual(identity(await queue.send('a')), identity(first));
    });

    it('finds duplicates by group or by content if the queue says so', async () => {
        const grouped = await create(c.sqs, { DeduplicationScope: 'messageGroup' });
        const ids = (await grouped.batch([entry('bc', 'a'), entry('c', 'ab'), entry('bc', 'b'), entry('bc', 'a')])).Successful.map((r) => r.MessageId);
        assert.deepEqual(ids.map((id) => ids.indexOf(id)), [0, 1, 2, 0]);
        assert.equal((await grouped.send('bc', 'b')).MessageId, ids[2]);

        const hashed = await create(c.sqs, { ContentBasedDeduplication: 'true' }), first = await hashed.send(undefined, 'g', 'body');
        assert.equal((await hashed.send(undefined, 'h', 'body')).MessageId, first.MessageId);
        assert.equal((await hashed.send(createHash('sha256').update('body').digest('hex'))).MessageId, first.MessageId);
        await hashed.send('own', 'g', 'body');
        assert.equal(await stored(hashed), 2);
    });

    it('stores the rest of a batch in order, beside duplicates and a bad entry', async () => {
        const queue = await create(c.sqs), old = await queue.send('old');
        const { Successful: ok, Failed } = await queue.batch([entry('a'), entry('old', 'h'), entry('x', 'h'), { MessageBody: 'no group' },
            entry('b'), entry('a', 'h', 'repeat'), entry('old'), entry('c')]);
        assert.deepEqual(Failed.map((r) => r.Id), ['e3']);
        assert.deepEqual([ok[1], ok[4], ok[5]].map(identity), [old, ok[0], old].map(identity));
        assert.equal(ok[4].MD5OfMessageBody, md5('repeat'));
        assertRising([old, ok[0], ok[3], ok[6]]);
        assert.deepEqual((await read(queue, 'g')).map((m) => [m.data, m.transactionId]),
            [['old', old.MessageId], ['a', ok[0].MessageId], ['b', ok[3].MessageId], ['c', ok[6].MessageId]]);
        assert.deepEqual((await read(queue, 'h')).map((m) => m.data), ['x']);
    });

    it('makes a send wait for an uncommitted one with its id on another host', async () => {
        const queue = await create(c.sqs);
        await queue.send('first');
        const release = await hold(c.instance, lockPartitionsSql(queue.name));
        const sends = [queue.send('a'), fromFar(queue).send('a')];
        await blocked(c.instance, 1).finally(release);
        const [one, other] = await Promise.all(sends);
        assert.deepEqual(identity(one), identity(other));
        assert.equal(await stored(queue), 2);
    });

    it('stores each id once when two hosts send overlapping batches', async () => {
        const queue = await create(c.sqs), hosts = [queue, fromFar(queue)], seen = new Map();
        await Promise.all(Array.from({ length: 60 }, async (_, n) => {
            const ids = Array.from({ length: 10 }, (__, i) => `k${(n * 7 + (n % 2 ? i : 9 - i) * 13) % 150}`);
            const { Successful } = await hosts[n % 2].batch(ids.map((id, i) => entry(id, `g${(n + i) % 3}`)));
            ids.forEach((id, i) => {
                assert.deepEqual(identity(Successful[i]), identity(seen.get(id) ?? Successful[i]));
                seen.set(id, Successful[i]);
            });
        }));
        assert.equal(await stored(queue), seen.size);
        for (const group of ['g0', 'g1', 'g2']) {
            const messages = await read(queue, group);
            assert.deepEqual(messages.map((m) => m.transactionId), messages.map((m) => seen.get(m.data).MessageId));
            assertRising(messages.map((m) => seen.get(m.data)));
        }
    });

    for (const when of ['before', 'during', 'after']) {
        it(`stores a batch once and wakes a poll if the connection breaks ${when} its statement`, async () => {
            const queue = fromFar(await create(c.sqs));
            const poll = new Sqs(far.queen).ok('ReceiveMessage', { QueueUrl: queue.QueueUrl, WaitTimeSeconds: 20 });
            await quiet(c.instance, far.instance);
            const before = (await far.queen.servedCounters()).push_messages;
            far.relay.cut('sqs_fifo_send', when);
            const { Successful } = await queue.batch([entry('a'), entry('b')]);
            assert.equal(far.relay.hits, 1);
            assertRising(Successful);
            assert.equal(await stored(queue), 2);
            assert.equal((await poll).Messages[0].MessageId, Successful[0].MessageId);
            assert.equal((await far.queen.servedCounters()).push_messages, before + 2);
        });
    }

    it('forgets an id after five minutes, and deletes its key', async () => {
        const queue = await create(c.sqs), first = await queue.send('a');
        await ageFifoKeys(c.instance, [first.MessageId], '200 seconds');
        assert.equal((await queue.send('a')).MessageId, first.MessageId);
        await ageFifoKeys(c.instance, [first.MessageId], '100 seconds');
        const second = await queue.send('a');
        assertRising([first, second]);
        assert.deepEqual(identity(await queue.send('a')), identity(second));
        await ageFifoKeys(c.instance, [second.MessageId], '300 seconds');
        await until(async () => await countFifoKeys(c.instance, [second.MessageId]) === 0, 'a keeper deletes the key');
    });

    it('forgets the ids at a purge, and the sequence numbers go on rising', async () => {
        const queue = await create(c.sqs), results = [await queue.send('a'), await queue.send('b')];
        await c.sqs.ok('PurgeQueue', { QueueUrl: queue.QueueUrl });
        results.push(await queue.send('a'));
        const [message, ...rest] = await read(queue, 'g');
        assert.deepEqual([message.transactionId, rest], [results[2].MessageId, []]);
        await dropPartition(c.instance, message.partitionId);
        assertRising([...results, await queue.send('c')]);
    });

    it('deletes the keys with their queue or tenant, and does not create the queue again', async () => {
        const queue = await create(c.sqs), kept = await (await create(c.sqs)).send('a'), { MessageId } = await fromFar(queue).send('a');
        await c.queen.delete(queue.name);
        assert.equal((await fromFar(queue).attempt('b')).code, 'QueueDoesNotExist');
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue.name}`)).status, 404);

        const tenant = randomUUID(), own = await (await create(c.sqs.with({ headers: { 'X-Queen-Tenant': tenant } }))).send('a');
        await c.instance.queenctl('tenant', 'delete', '--yes', tenant);
        assert.equal(await countFifoKeys(c.instance, [MessageId, own.MessageId]), 0);
        assert.equal(await countFifoKeys(c.instance, [kept.MessageId]), 1);
    });

    it('uses no key/value entries', async () => {
        const queue = await create(c.sqs), turn = (kv) => c.queen.post('/api/v1/system/kv-timers', { kv });
        assert.equal((await turn(false)).status, 200);
        await queue.send('a').finally(() => turn(true));
        assert.deepEqual(await storedKeys(c.instance), []);
    });

    it('refuses a whole batch at maxSize, and keeps no key of it', async () => {
        const queue = await create(c.sqs);
        await c.queen.configure(queue.name, { maxSize: 2 }, { mode: 'merge' });
        await queue.send('a');
        const refused = await c.sqs.call('SendMessageBatch', { QueueUrl: queue.QueueUrl, Entries: ['b', 'c'].map((Id) => ({ Id, ...entry(Id) })) });
        assert.deepEqual([refused.status, refused.code], [503, 'RequestThrottled']);
        assert.match(refused.text, /maxSize 2/);
        await queue.send('c');
        assert.deepEqual((await read(queue, 'g')).map((m) => m.data), ['a', 'c']);
    });

    it('encrypts, and is refused by a host without the key', async () => {
        const queue = await create(c.sqs), secret = randomUUID();
        await c.queen.configure(queue.name, { encryptionEnabled: true }, { mode: 'merge' });
        const refused = await fromFar(queue).attempt('a', 'g', secret);
        assert.deepEqual([refused.status, /QUEEN_ENCRYPTION_KEY/.test(refused.text)], [503, true]);
        await queue.send('a', 'g', secret);
        assert.deepEqual((await segmentBytes(c.instance, queue.name)).map((bytes) => bytes.includes(secret)), [false]);
        assert.deepEqual((await read(queue, 'g')).map((m) => m.data), [secret]);
    });

    it('answers 503 in an outage, and spools nothing', async () => {
        const queue = await create(c.sqs);
        await fromFar(queue).send('a');
        await far.relay.close();
        const refused = await fromFar(queue).attempt('b');
        assert.deepEqual([refused.status, refused.code], [503, 'ServiceUnavailable']);
        assert.match(refused.text, /safe to send again/);
        await queue.send('b');
        assert.equal(await stored(queue), 2);
    });

    // This follows the tests that use the far host, which may go on seeing the switch for a second.
    it('is refused during push maintenance', async () => {
        const queue = await create(c.sqs), turn = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
        await turn(true);
        const refused = await queue.attempt('a').finally(() => turn(false));
        assert.deepEqual([refused.status, refused.code, await stored(queue)], [503, 'ServiceUnavailable', 0]);
        await queue.send('a');
        assert.equal(await stored(queue), 1);
    });

    describe('on a full disk', () => {
        const full = useFarHost(c, { workers: 1, env: { ...env, QUEEN_DATA_DIR: os.tmpdir(), QUEEN_DISK_RESERVE_MB: '16777216' } });

        it('is refused', async () => {
            const queue = await create(c.sqs), refused = await queue.via(new Sqs(full.queen)).attempt('a');
            assert.deepEqual([refused.status, refused.code, await stored(queue)], [503, 'ServiceUnavailable', 0]);
        });
    });
});
