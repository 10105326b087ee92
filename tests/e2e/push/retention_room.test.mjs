// What a push may take of a queue with retentionBytes.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { enforceSizes } from '../../lib/internals/retention_bytes.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const LIMIT = { retentionEnabled: true, retentionBytes: 10000 };
const noise = (bytes) => randomBytes(bytes * 3 / 4).toString('base64');

const c = useSqs({ workers: 1 });
const post = (path, body) => c.queen.post(path.startsWith('/') ? path : `/api/v1/${path}`, body);
const page = async (queue, partition) => (await post('fetch', { entries: [{ queue, partition, last: 1000 }] })).json.entries[0];
const arrive = (queue, partition, count) => until(async () => (await page(queue, partition)).highWatermark === count, `${count} messages arrive`);
const itemsOf = (queue, payloads, more) => payloads.map((payload) => ({ queue, partition: 'large', payload, ...more }));

/* A queue with one message in the partition "small". */
async function limitedQueue(options = {}) {
    const queue = unique();
    await c.queen.configure(queue, { ...LIMIT, ...options });
    await c.queen.push(queue, ['a'], 'small');
    return queue;
}

async function assertKeepsNewest(store) {
    const queue = await store(Array.from({ length: 18 }, () => noise(1000)));
    await arrive(queue, 'large', 18);
    await enforceSizes(c.instance);
    const { records } = await page(queue, 'large');
    assert.ok(records.length >= 8 && records.length <= 13, `${records.length} messages are left`);
}

describe('a push to a queue with retentionBytes', { concurrency: true }, () => {
    it('gets 413 for a message that can never fit, and stores nothing', async () => {
        const queue = await limitedQueue();
        const large = { queue, partition: 'large', payload: noise(20000) };
        const items = [{ queue, partition: 'large', payload: 1 }, large];
        const { partitionId } = await c.queen.take(queue, ['a'], { consumerGroup: 'g', subscriptionMode: 'all' });
        const { query_id } = (await c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' })).json;
        for (const [path, body] of [
            ['/streams/v1/cycle', { query_id, partition_id: partitionId, consumer_group: 'g', push_items: items }],
            ['timers', { operations: [{ op: 'schedule', queue, timerKey: 'k', delayMs: 1, txn: 't', payload: btoa(JSON.stringify(large.payload)) }] }],
            ['push', { items }],
            ['push', { items: [{ ...large, delaySeconds: 1 }] }],
            ['push', { items: [{ ...large, expectedOffset: 0 }] }],
            ['transaction', { operations: [{ type: 'push', items }] }],
            ['transaction', { operations: [{ type: 'push', items: [{ ...large, delaySeconds: 1 }] }] }],
        ]) {
            const { status, json, text } = await post(path, body);
            assert.deepEqual([status, json.code], [413, 'message_too_large'], text);
            assert.match(json.error, /retentionBytes.* 10000/);
        }
        assert.equal((await page(queue, 'large')).highWatermark, 0);
        await c.queen.configure(queue, { retentionBytes: 30000 });
        assert.equal((await post('push', { items })).status, 201);
    });

    it('gets 413 for a schedule whose message can never fit', async () => {
        const path = `/api/v1/schedules/${await limitedQueue()}/k`;
        const { status, json, text } = await c.queen.request('PUT', path, { body: JSON.stringify({ everySeconds: 60, payload: noise(20000) }) });
        assert.deepEqual([status, json.code], [413, 'message_too_large'], text);
        assert.equal((await c.queen.get(path)).status, 404);
    });

    for (const suffix of ['', '.fifo']) it(`fails only that entry of an SQS batch${suffix && ' for a FIFO queue'}`, async () => {
        const QueueName = unique() + suffix;
        const Attributes = suffix ? { FifoQueue: 'true', ContentBasedDeduplication: 'true' } : {};
        const { QueueUrl } = await c.sqs.ok('CreateQueue', { QueueName, Attributes });
        await c.queen.configure(QueueName, LIMIT);
        const Entries = ['small', noise(20000)].map((MessageBody, n) => ({ Id: `e${n}`, MessageBody, MessageGroupId: suffix ? 'g' : undefined }));
        const { Successful, Failed } = await c.sqs.ok('SendMessageBatch', { QueueUrl, Entries });
        assert.deepEqual([Successful.map(({ Id }) => Id), Failed?.map(({ Id }) => Id)], [['e0'], ['e1']]);
        assert.match(Failed[0].Message, /retentionBytes is 10000/);
    });

    it('is stored if it fits after compression', async () => {
        const queue = await limitedQueue();
        const items = Array.from({ length: 200 }, (_, n) => ({ queue, partition: 'large', transactionId: `m${n}`, payload: 'x'.repeat(n ? 200 : 20000) }));
        assert.equal((await post('push', { items })).status, 201);
        await enforceSizes(c.instance);
        assert.deepEqual([(await page(queue, 'small')).records.length, (await page(queue, 'large')).records.length], [1, 200]);
    });

    /* Each way stores the payloads together in the partition "large" of a new limited queue, and returns that queue. */
    const ways = {
        async 'a push'(payloads) {
            const queue = await limitedQueue();
            await post('push', { items: itemsOf(queue, payloads) });
            return queue;
        },
        async 'delayed pushes'(payloads) {
            const queue = await limitedQueue();
            await post('push', { items: itemsOf(queue, payloads, { delaySeconds: 0.2 }) });
            return queue;
        },
        async 'queen.push'(payloads) {
            const queue = await limitedQueue();
            await c.instance.psql(`select count(queen.push(queue => '${queue}', partition => 'large', payload => payload))
                                   from jsonb_array_elements('${JSON.stringify(payloads)}') as payload`);
            return queue;
        },
        async 'a reading queue'(payloads) {
            const from = unique(), queue = unique();
            await c.queen.push(from, ['a'], 'small');
            await c.queen.configure(queue, { ...LIMIT, from, start: 'all' });
            await arrive(queue, 'small', 1);
            await post('push', { items: itemsOf(from, payloads) });
            return queue;
        },
    };
    for (const [name, store] of Object.entries(ways)) it(`keeps the newest messages of a batch that is too large, from ${name}`, () => assertKeepsNewest(store));

    it('loses only the message that can never fit, where it cannot be refused', async () => {
        const queue = await ways['a reading queue']([noise(20000), 'after']);
        await arrive(queue, 'large', 2);
        await enforceSizes(c.instance);
        assert.deepEqual([(await page(queue, 'small')).records.length, (await page(queue, 'large')).records.map(({ payload }) => payload)], [1, ['after']]);
    });

    it('keeps the messages before such a one in its partition, but not for any number of them', async () => {
        const queue = await ways['a reading queue'](['before', noise(20000), 'after']);
        await arrive(queue, 'large', 3);
        await enforceSizes(c.instance);
        assert.deepEqual([(await page(queue, 'small')).records.length, (await page(queue, 'large')).records.length], [1, 3]);
        const flooded = await ways['a reading queue'](['before', ...Array.from({ length: 30 }, () => noise(20000))]);
        await arrive(flooded, 'large', 31);
        await enforceSizes(c.instance);
        assert.deepEqual([(await page(flooded, 'small')).records.length, (await page(flooded, 'large')).records.length], [1, 0]);
    });
});

// Maintenance holds for the whole broker, so this runs after the others.
describe('the spool of a queue with retentionBytes', () => {
    it('keeps the newest messages of a batch that is too large', () => assertKeepsNewest(async (payloads) => {
        const queue = await limitedQueue();
        await post('system/maintenance', { enabled: true });
        assert.equal((await post('push', { items: itemsOf(queue, [noise(20000)]) })).status, 413);
        assert.equal((await post('push', { items: itemsOf(queue, payloads) })).json[0].status, 'buffered');
        await post('system/maintenance', { enabled: false });
        return queue;
    }));
});
