// Counting, purging and deleting what a queue holds, over SQS.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf } from '../../lib/jobs.mjs';
import { until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const COUNTS = ['', 'NotVisible', 'Delayed'].map((end) => `ApproximateNumberOfMessages${end}`);
const send = ({ QueueUrl }, more) => c.sqs.ok('SendMessage', { QueueUrl, MessageBody: 'm', ...more });
const sendFifo = (queue, MessageGroupId, MessageDeduplicationId) => send(queue, { MessageGroupId, MessageDeduplicationId });
const lease = async ({ name }) => (await c.queen.pop(name, { batch: 1, leaseSeconds: 900 })).json.messages[0];
const exists = async ({ name }) => (await c.queen.get(`/api/v1/resources/queues/${name}`)).status === 200;
const audited = ({ name }, action) => c.instance.log('worker').split('\n').filter((line) => line.includes(action) && line.includes(name));

async function counts({ QueueUrl }) {
    const { Attributes } = await c.sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: COUNTS });
    return COUNTS.map((name) => Number(Attributes[name]));
}

describe('the messages of a queue', { concurrency: true }, () => {
    it('a standard queue counts each state, and a purge removes them all', async () => {
        const [queue, other] = await Promise.all([c.sqs.create(), c.sqs.create()]);
        for (let i = 0; i < 7; i++) await send(queue);
        await Promise.all([queue, other].map((each) => send(each, { DelaySeconds: 900 })));
        assert.deepEqual(await counts(queue), [7, 0, 1]);
        await c.queen.ack(ackOf(await lease(queue), 'completed'));
        await c.queen.ack({ ...ackOf(await lease(queue), 'retry'), delaySeconds: 900 });
        await lease(queue);
        assert.deepEqual(await counts(queue), [4, 2, 1]);

        // More delayed messages than one step deletes.
        await c.queen.pushItems(Array.from({ length: 1000 }, () => ({ queue: queue.name, payload: 1, delaySeconds: 900 })));
        assert.deepEqual(await c.sqs.ok('PurgeQueue', { QueueUrl: queue.QueueUrl }), {});
        assert.deepEqual([await counts(queue), await counts(other)], [[0, 0, 0], [0, 0, 1]]);
        await c.queen.nothing(queue.name);
        assert.match(audited(queue, 'queue.clear').join('\n'), /outcome="started".*\n.*outcome="done".*count="1008"/);
        await send(queue);
        assert.deepEqual(await counts(queue), [1, 0, 0]);
    });

    it('a FIFO queue counts what is leased, and a purge forgets its deduplication ids', async () => {
        const queue = await c.sqs.create({ FifoQueue: 'true' });
        for (const [group, id] of ['a1', 'a2', 'b3']) await sendFifo(queue, group, id);
        assert.deepEqual(await counts(queue), [3, 0, 0]);
        await lease(queue);
        assert.deepEqual(await counts(queue), [2, 1, 0]);
        await c.sqs.ok('PurgeQueue', { QueueUrl: queue.QueueUrl });
        await sendFifo(queue, 'a', '1');
        assert.deepEqual(await counts(queue), [1, 0, 0]);
    });

    it('producers do not bring a deleted queue back', async () => {
        const queue = await c.sqs.create(), { QueueUrl } = queue, trySend = () => c.sqs.call('SendMessage', { QueueUrl, MessageBody: 'm' });
        const sends = () => Promise.all(Array.from({ length: 8 }, trySend));
        await send(queue, { DelaySeconds: 900 });
        await sends();
        const deletion = c.sqs.ok('DeleteQueue', { QueueUrl });
        await until(async () => !await exists(queue), 'the queue is gone');
        for (const { code } of await sends()) assert.equal(code, 'QueueDoesNotExist');
        assert.deepEqual(await deletion, {});
        assert.equal(await exists(queue), false);
        assert.match(audited(queue, 'queue.delete').at(-1), /outcome="done"/);
        for (const action of ['DeleteQueue', 'PurgeQueue', 'GetQueueAttributes']) assert.equal((await c.sqs.call(action, { QueueUrl })).code, 'QueueDoesNotExist');
        await c.sqs.ok('CreateQueue', { QueueName: queue.name, Attributes: { VisibilityTimeout: '5' } });
        assert.deepEqual(await counts(queue), [0, 0, 0]);
    });
});
