// Details in which the endpoint follows Amazon: trace headers, names of attributes, and FIFO queues.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { attributesMd5, stringAttribute } from '../../lib/sqs_messages.mjs';
import { assertSqsError, FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs();
const traced = (id) => ({ headers: { 'X-Amzn-Trace-Id': id } });
const entry = (Id, rest) => ({ Id, MessageBody: Id, MessageGroupId: Id, ...rest });

describe('as at Amazon', { concurrency: true }, () => {
    for (const [kind, attributes, encoding] of [['standard', {}, 'json'], ['FIFO', FIFO, 'query']]) {
        it(`X-Amzn-Trace-Id is the AWSTraceHeader of each ${kind} message that has none`, async () => {
            const queue = await SqsQueue.create(c.sqs, attributes), own = { MessageSystemAttributes: { AWSTraceHeader: stringAttribute('own') } };
            await queue.ok('SendMessageBatch', { Entries: [entry('a'), entry('b', own)] }, { encoding, ...traced('Root=1') });
            const send = (MessageBody, id) => queue.call('SendMessage', { MessageBody, MessageGroupId: MessageBody }, traced(id));
            assert.equal((await send('c', 'Root=2')).json.MD5OfMessageSystemAttributes, undefined);
            assert.match((await send('d', 'x'.repeat(1025))).headers['queen-warning'], /X-Amzn-Trace-Id.*1024/);
            assert.deepEqual(Object.fromEntries((await queue.receive()).map((m) => [m.Body, m.Attributes.AWSTraceHeader])),
                { a: 'Root=1', b: 'own', c: 'Root=2', d: undefined });
        });
    }

    it('the name of an attribute may have letters beyond ASCII', async () => {
        const queue = await SqsQueue.create(c.sqs), MessageAttributes = { größe: stringAttribute('1'), grün: stringAttribute('2'), 色: stringAttribute('3') };
        for (const encoding of ['json', 'query']) await queue.ok('SendMessage', { MessageBody: 'm', MessageAttributes }, { encoding });
        assert.deepEqual((await queue.receive({ MessageAttributeNames: ['gr.*', '色'] })).map((m) => [m.MessageAttributes, m.MD5OfMessageAttributes]),
            Array(2).fill([MessageAttributes, attributesMd5(MessageAttributes)]));
    });

    it('a FIFO batch is refused whole if an entry lacks its deduplication id, but not for a missing group', async () => {
        const queue = await SqsQueue.create(c.sqs, { FifoQueue: 'true' });
        const send = (bad) => queue.call('SendMessageBatch', { Entries: [entry('a', { MessageDeduplicationId: 'a' }), bad] });
        assertSqsError(await send(entry('b')), 'InvalidParameterValue', /entry b: MessageDeduplicationId/);
        assert.deepEqual(await queue.receive(), []);
        const { json } = await send(entry('b', { MessageDeduplicationId: 'b', MessageGroupId: undefined }));
        assert.deepEqual([json.Successful, json.Failed].map((list) => list.map(({ Id }) => Id)), [['a'], ['b']]);
    });

    it('a standard queue has no attribute FifoQueue', async () => {
        const queue = await SqsQueue.create(c.sqs), refused = (answer) => assertSqsError(answer, 'InvalidAttributeName', /FifoQueue/);
        for (const QueueName of [unique(), queue.name]) refused(await c.sqs.call('CreateQueue', { QueueName, Attributes: { FifoQueue: 'false' } }));
        for (const FifoQueue of ['true', 'false']) refused(await queue.call('SetQueueAttributes', { Attributes: { FifoQueue } }));
    });

    it('a FIFO dead letter has its message id as its deduplication id', async () => {
        const target = await SqsQueue.create(c.sqs, FIFO), deadLetterTargetArn = `arn:aws:sqs:us-east-1:000000000000:${target.name}`;
        const source = await SqsQueue.create(c.sqs, { ...FIFO, RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 1 }) });
        await source.send('a');
        const [{ MessageId }] = await source.receive({ VisibilityTimeout: 0 });
        assert.deepEqual(await source.receive(), []);
        assert.equal((await target.receive())[0].Attributes.MessageDeduplicationId, MessageId);
    });
});
