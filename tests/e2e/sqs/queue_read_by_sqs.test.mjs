// CreateQueue on a queue that a push has created, and that SQS clients read.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sweepPartitions } from '../../lib/internals/partitions.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const Attributes = { VisibilityTimeout: '700', ReceiveMessageWaitTimeSeconds: '1' };
const tags = { team: 'mail' };

const call = (action, name, input) => c.sqs.ok(action, { QueueUrl: c.sqs.url(name), ...input });
const create = (QueueName) => c.sqs.call('CreateQueue', { QueueName, Attributes, tags });

async function optionsOf(name) {
    const { json } = await c.queen.get(`/api/v1/resources/queues/${name}`);
    return json.options;
}

async function receive(name, input) {
    const { Messages } = await call('ReceiveMessage', name, { WaitTimeSeconds: 20, ...input });
    return { ReceiptHandle: Messages[0].ReceiptHandle };
}

const STEPS = {
    receive,
    peek: (name) => receive(name, { VisibilityTimeout: 0 }),
    delete: async (name) => call('DeleteMessage', name, await receive(name)),
    purge: (name) => call('PurgeQueue', name),
    async rest(name) {
        await until(async () => (await sweepPartitions(c.instance, name)) === 0, 'the sweep', 60000);
    },
    'native lease': (name) => c.queen.pop(name, { batch: 1 }),
    'native autoAck': (name) => c.queen.pop(name, { batch: 1, autoAck: true }),
    'native group': (name) => c.queen.pop(name, { consumerGroup: 'g', subscriptionMode: 'all' }),
    async 'native ack'(name) {
        const lease = await c.queen.take(name, ['b']);
        await lease.complete();
    },
};

async function queueAfter(steps) {
    const name = unique();
    await c.queen.push(name, ['a', 'b']);
    for (const step of steps.split(', ')) await STEPS[step](name);
    return name;
}

describe('CreateQueue converts a queue that only SQS has read', { concurrency: true }, () => {
    const histories = ['receive', 'peek', 'delete, delete, rest', 'delete, purge', 'purge'];
    for (const steps of histories) {
        it(`after: ${steps}`, async () => {
            const name = await queueAfter(steps);
            assert.match((await create(name)).headers['queen-warning'], /was converted/);
            const AttributeNames = Object.keys(Attributes);
            const stored = await call('GetQueueAttributes', name, { AttributeNames });
            assert.deepEqual(stored, { Attributes });
            assert.deepEqual(await call('ListQueueTags', name), { Tags: tags });
            assert.equal((await optionsOf(name)).leaseScope, 'message');
        });
    }
});

describe('CreateQueue keeps the order for a native consumer too', { concurrency: true }, () => {
    const histories = [
        'native autoAck, delete',
        'delete, native lease',
        'delete, native autoAck',
        'delete, native ack, rest',
        'delete, native group',
    ];
    for (const steps of histories) {
        it(`after: ${steps}`, async () => {
            const name = await queueAfter(steps);
            const before = await optionsOf(name);
            assert.match((await create(name)).headers['queen-warning'], /left as it is/);
            assert.deepEqual(await optionsOf(name), before);
        });
    }
});
