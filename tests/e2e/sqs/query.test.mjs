// Every action in the Query encoding.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique } from '../../lib/queen.mjs';
import { formOf, useSqs } from '../../lib/sqs.mjs';
import { attributesMd5, md5, parseXml, stringAttribute, xmlMap } from '../../lib/sqs_messages.mjs';

const MARKUP = '</Value>&amp;\r\n]]>+%é';
const ids = (list) => list.map(({ Id }) => Id);

describe('the Query encoding', () => {
    const c = useSqs();
    const post = (form) => c.sqs.call('', form, { encoding: 'query' });

    /* Gives the result, or undefined for an action without one. more: parameters as they are sent. */
    async function ok(action, input, more = '') {
        const { status, text, headers } = await post(formOf(action, input) + more);
        assert.deepEqual([status, headers['queen-warning']], [200, undefined], text);
        const { ResponseMetadata, [`${action}Result`]: result, ...rest } = parseXml(text)[`${action}Response`];
        assert.deepEqual([ResponseMetadata.RequestId, rest], [headers['x-amzn-requestid'], {}]);
        return result;
    }

    it('serves the actions on queues', async () => {
        const QueueName = unique('sqs'), { QueueUrl } = await ok('CreateQueue', { QueueName, Attributes: { VisibilityTimeout: 7, DelaySeconds: 3 }, tags: { a: '1', b: '' } });
        const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${QueueName}`, maxReceiveCount: 2 });
        const source = await ok('CreateQueue', { QueueName: `${QueueName}-source`, Attributes: { RedrivePolicy } });
        assert.deepEqual([QueueUrl, await ok('GetQueueUrl', { QueueName })], [c.sqs.url(QueueName), { QueueUrl }]);
        assert.deepEqual(await ok('ListQueues', { QueueNamePrefix: QueueName }), { QueueUrl: [QueueUrl, source.QueueUrl] });
        const { NextToken } = await ok('ListQueues', { QueueNamePrefix: QueueName, MaxResults: 1 });
        assert.equal((await ok('ListQueues', { QueueNamePrefix: QueueName, MaxResults: 1, NextToken })).QueueUrl, source.QueueUrl);
        assert.deepEqual(await ok('ListDeadLetterSourceQueues', { QueueUrl }), source);

        assert.equal(await ok('SetQueueAttributes', { QueueUrl }, '&Attribute.Name=DelaySeconds&Attribute.Value=4'), undefined);
        const { Attribute } = await ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['VisibilityTimeout', 'DelaySeconds'] });
        assert.deepEqual(xmlMap(Attribute), { VisibilityTimeout: '7', DelaySeconds: '4' });

        assert.equal(await ok('TagQueue', { QueueUrl, Tags: { Messages: 'x + y' } }), undefined);
        assert.equal(await ok('UntagQueue', { QueueUrl, TagKeys: ['a'] }), undefined);
        const { Tag } = await ok('ListQueueTags', { QueueUrl });
        assert.deepEqual(Tag.sort((a, b) => (a.Key < b.Key ? -1 : 1)), [{ Key: 'Messages', Value: 'x + y' }, { Key: 'b', Value: '' }]);

        for (const action of ['PurgeQueue', 'DeleteQueue']) assert.equal(await ok(action, source), undefined);
        assert.equal(await ok('ListQueues', { QueueNamePrefix: `${QueueName}-` }), '');
    });

    it('serves the actions on messages', async () => {
        const { QueueUrl } = await c.sqs.create({ VisibilityTimeout: '3600' }), MessageAttributes = { A: stringAttribute(MARKUP) };
        const { MessageId, ...digests } = await ok('SendMessage', { QueueUrl, MessageBody: MARKUP, DelaySeconds: 0, MessageAttributes });
        assert.deepEqual(digests, { MD5OfMessageBody: md5(MARKUP), MD5OfMessageAttributes: attributesMd5(MessageAttributes) });
        const [message] = (await ok('ReceiveMessage', { QueueUrl, AttributeNames: ['All'] }, '&MessageAttributeNames=')).Message;
        assert.deepEqual([message.MessageId, message.Body, xmlMap(message.Attribute).ApproximateReceiveCount, message.MessageAttribute], [MessageId, MARKUP, '1', undefined]);
        assert.equal(await ok('ChangeMessageVisibility', { QueueUrl, ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 600 }), undefined);
        assert.equal(await ok('DeleteMessage', { QueueUrl, ReceiptHandle: message.ReceiptHandle }), undefined);

        const Entries = Array.from({ length: 10 }, (_, i) => ({ Id: `e${i}`, MessageBody: i === 4 ? '\x01' : `m${i}`, MessageAttributes }));
        const sent = await ok('SendMessageBatch', { QueueUrl, Entries }), valid = Entries.filter((_, i) => i !== 4);
        assert.deepEqual(ids(sent.SendMessageBatchResultEntry), ids(valid));
        assert.deepEqual(sent.BatchResultErrorEntry.map(({ Id, Code, SenderFault }) => [Id, Code, SenderFault]), [['e4', 'InvalidMessageContents', 'true']]);
        const { Message } = await ok('ReceiveMessage', { QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['A'] });
        assert.deepEqual(Message.map((m) => [m.Body, xmlMap(m.MessageAttribute)]), valid.map((entry) => [entry.MessageBody, MessageAttributes]));

        const handles = [...Message, { ReceiptHandle: '<' }].map(({ ReceiptHandle }, i) => ({ Id: `h${i}`, ReceiptHandle }));
        for (const [action, more] of [['ChangeMessageVisibilityBatch', { VisibilityTimeout: 600 }], ['DeleteMessageBatch', {}]]) {
            const result = await ok(action, { QueueUrl, Entries: handles.map((handle) => ({ ...handle, ...more })) });
            assert.deepEqual([ids(result[`${action}ResultEntry`]), ids(result.BatchResultErrorEntry)], [ids(handles.slice(0, 9)), ['h9']]);
        }
        assert.equal(await ok('ReceiveMessage', { QueueUrl }), '');
    });

    it('serves a FIFO queue', async () => {
        const { QueueUrl } = await c.sqs.create({ FifoQueue: 'true' });
        const { SequenceNumber } = await ok('SendMessage', { QueueUrl, MessageBody: 'm', MessageGroupId: '<g>', MessageDeduplicationId: '&' });
        const [{ Attribute }] = (await ok('ReceiveMessage', { QueueUrl, MessageSystemAttributeNames: ['SequenceNumber', 'MessageGroupId', 'MessageDeduplicationId'] })).Message;
        assert.deepEqual(xmlMap(Attribute), { SequenceNumber, MessageGroupId: '<g>', MessageDeduplicationId: '&' });
    });

    it('answers a bad form with an error that parses, and names the parameter', async () => {
        const { name, QueueUrl } = await c.sqs.create(), start = formOf('SendMessage', { QueueUrl });
        for (const [form, code, message] of [
            ['', 'MissingParameter', /Action/],
            ['Action=%3Cb%3E%00', 'InvalidAction', /"<b>/],
            [`${start}&MessageBody=%ff`, 'InvalidParameterValue', /MessageBody is not valid UTF-8/],
            [`${start}&MessageBody=100%`, 'InvalidParameterValue', /MessageBody has a malformed/],
            [`${start}&MessageBody=m&<%01>=1&<%01>=2`, 'InvalidParameterValue', /<\ufffd> is given twice/],
            [`${start}&MessageBody=m&MessageAttribute.1.Name=a`, 'InvalidParameterValue', /MessageAttribute\.1\.Name has no Value/],
            [`${formOf('SendMessageBatch', { QueueUrl })}&Entries=`, 'AWS.SimpleQueueService.EmptyBatchRequest', /Entries/],
            [formOf('AddPermission', { QueueUrl }), 'AWS.SimpleQueueService.UnsupportedOperation', /AddPermission/],
        ]) {
            const { status, text } = await post(form), { Error: error } = parseXml(text).ErrorResponse;
            assert.deepEqual([status, error.Type, error.Code], [400, 'Sender', code], form);
            assert.match(error.Message, message);
        }
        await c.queen.nothing(name);
        assert.match((await post(`${start}&MessageBody=m&Delay.1=5`)).headers['queen-warning'], /"Delay\.1" is not used/);
    });
});
