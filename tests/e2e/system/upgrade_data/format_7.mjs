// The kinds of data that format 7 was the first to store.
import assert from 'node:assert/strict';
import { ageFifoKeys } from '../../../lib/internals/fifo_keys.mjs';
import { Sqs } from '../../../lib/sqs.mjs';
import { assertKept, deadLetters, get, post, queen, take } from './client.mjs';

export const FORMAT_7 = {
    async 'an SQS queue with its attributes, tags, deduplication ids and receipt handles'() {
        const sqs = new Sqs(queen), tags = { team: 'a' };
        const Attributes = { ContentBasedDeduplication: 'true', FifoQueue: 'true', VisibilityTimeout: '3600' };
        const { QueueUrl } = await sqs.ok('CreateQueue', { QueueName: 'stored.fifo', Attributes, tags });
        const MessageAttributes = { kind: { DataType: 'String', StringValue: 'é' } };
        const send = async (MessageBody) => (await sqs.ok('SendMessage', { QueueUrl, MessageBody, MessageAttributes, MessageGroupId: 'g' })).MessageId;
        const receive = async () => (await sqs.ok('ReceiveMessage', { QueueUrl, MessageAttributeNames: ['All'], WaitTimeSeconds: 20 })).Messages;
        const ids = [await send('first'), await send('second')];
        const [{ ReceiptHandle }] = await receive();
        await ageFifoKeys(queen.instance, ids, '-1 hour'); // however long the upgrade takes
        return async () => {
            assertKept(await sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] }), { Attributes });
            assert.deepEqual([await sqs.ok('ListQueueTags', { QueueUrl }), await send('first')], [{ Tags: tags }, ids[0]]);
            await sqs.ok('DeleteMessage', { QueueUrl, ReceiptHandle });
            assertKept(await receive(), [{ MessageId: ids[1], Body: 'second', MessageAttributes }]);
        };
    },

    async 'the protections that SQS attributes asked for'() {
        const denyAll = { RedriveAllowPolicy: '{"redrivePermission":"denyAll"}' };
        const queues = [ // the name, the attributes, and afterwards encryptionEnabled and the option sqs
            ['asked-sse', { SqsManagedSseEnabled: 'true' }, true, undefined],
            ['asked-plain', { SqsManagedSseEnabled: 'false', ...denyAll }, false, { attributes: denyAll }],
        ];
        for (const [QueueName, Attributes] of queues) await new Sqs(queen).ok('CreateQueue', { QueueName, Attributes });
        await queen.configure('asked-sse', { encryptionEnabled: true }); // the changelog's step
        return async () => {
            for (const [name, , ...expected] of queues) {
                const { options } = await get(`/api/v1/resources/queues/${name}`);
                assert.deepEqual([options.encryptionEnabled, options.sqs], expected, name);
            }
        };
    },

    async 'postponeByPush'() {
        await queen.configure('unpostponed', { postponeByPush: false });
        return async () => assert.equal((await queen.configure('unpostponed')).options.postponeByPush, false);
    },

    async 'a dead letter whose job a seek has made pending again'() {
        const queue = 'rewound', group = { consumerGroup: 'g', subscriptionMode: 'all' };
        await queen.configure(queue, { profile: 'jobs' });
        await queen.push(queue, ['t0']);
        await (await take(queue, ['t0'], group)).ack([['t0', 'dlq']]);
        await post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: new Date(0) });
        return async () => {
            assert.equal((await deadLetters(queue)).length, 1);
            await (await take(queue, ['t0'], group)).complete();
            assert.deepEqual(await deadLetters(queue), []);
        };
    },
};
