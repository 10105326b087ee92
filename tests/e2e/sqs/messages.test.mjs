// What ReceiveMessage returns of a body and its attributes, whoever has stored them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useSqs } from '../../lib/sqs.mjs';
import { attributesMd5, binaryAttribute, md5, parseXml, stringAttribute, xmlMap } from '../../lib/sqs_messages.mjs';

const strings = (headers) => Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, stringAttribute(value)]));
const listing = (attributes) => ({ 'aws.attributes': JSON.stringify(attributes) });
const WRAPPED = { 'aws.wrapped': 'true' };
const MIXED = { plain: stringAttribute('p\r\n<&>'), Plain: stringAttribute('P'), n: stringAttribute('01.0', 'Number.int'), b: binaryAttribute([0, 1, 255], 'Binary.gz'),
    'queen-unique-key': stringAttribute('k') };
const LARGE = { ...MIXED, large: stringAttribute('"'.repeat(10000)) };

/* [body, attributes] */
const SENT = [['{ "a" : 1.0, "a":"\\u00e9\\ud800" }', MIXED], ['[\n]', LARGE], ['"quoted"', LARGE], [' ]]> <a>&amp;\r\n\t😀\u0085 ', {}], ['1e3', {}],
    ['{"body":"x","attributes":{}}', {}], ['{}\n,"_queen":{"headers":{"a":"b"}}\n', {}], ['{"body":"x","attributes":{}}', LARGE]];
const MANY = Object.fromEntries(Array.from({ length: 64 }, (_, i) => [`h${i}`, 'v'.repeat(120)]));
/* [payload as JSON, headers, body, attributes]. By default, the body is the payload and every header is an attribute. */
const NATIVE = [
    ['{"a": 1}', { k: 'v', empty: '' }], ['7', {}], ['null', MANY], ['"a\\nb"', {}, 'a\nb'], ['""', {}, ''], ['"\\ud800"', {}, '\ufffd'],
    ['1', { k: 'v', ...listing({ K: MIXED.n }) }, '1', { k: stringAttribute('v'), K: MIXED.n }],
    ...['{', '[1]', '{"a":1}', '{"a b":{"DataType":"String"}}', '{"a":{"DataType":"Binary","BinaryValue":"!"}}'].map((text) => ['1', { 'aws.attributes': text }]),
    ['1', { k: 'v', ...listing({ k: MIXED.n }) }],
    ['1', listing(Object.fromEntries(Array.from({ length: 129 }, (_, i) => [`a${i}`, { DataType: 'String' }])))],
    ...['1', '{"body":"x"}', '{"attributes":{}}', '{"body":"x","attributes":{},"more":1}', '{"body":"x","attributes":{"a":1}}'].map((payload) => [payload, WRAPPED]),
    ['{"body":"x","attributes":{}}', { 'aws.wrapped': 'no' }],
    ['1', { 'aws.sent': 'x', 'aws.receives': '-1', 'aws.group': 'g'.repeat(1025), 'aws.other': 'o' }],
    ['1', { 'aws.receives': '9223372036854775807', 'aws.sent': '1e30' }],
];

describe('a received message', () => {
    const c = useSqs();

    async function receive({ QueueUrl }, input, encoding = 'json') {
        const answer = await c.sqs.ok('ReceiveMessage', { QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'], ...input }, { encoding });
        if (encoding === 'json') return answer.Messages ?? [];
        return (parseXml(answer).ReceiveMessageResponse.ReceiveMessageResult.Message ?? []).map((m) => ({ ...m, MessageAttributes: m.MessageAttribute && xmlMap(m.MessageAttribute) }));
    }

    function assertMessage(message, body, attributes) {
        const any = Object.keys(attributes).length > 0;
        assert.deepEqual([message.Body, message.MD5OfBody, message.MessageAttributes, message.MD5OfMessageAttributes],
            [body, md5(body), any ? attributes : undefined, any ? attributesMd5(attributes) : undefined]);
    }

    const push = ({ name }, payload, headers) => c.queen.post('/api/v1/push', `{"items":[{"queue":"${name}","payload":${payload},"headers":${JSON.stringify(headers)}}]}`);

    /* Stores each case of SENT and NATIVE, and calls check(body, attributes) after it. */
    async function eachCase(queue, check, encoding) {
        for (const [MessageBody, MessageAttributes] of SENT) {
            await c.sqs.ok('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody, MessageAttributes }, { encoding });
            await check(MessageBody, MessageAttributes);
        }
        for (const [payload, headers, body = payload, attributes = strings(headers)] of NATIVE) {
            assert.equal((await push(queue, payload, headers)).headers['queen-warning'], undefined);
            await check(body, attributes);
        }
    }

    for (const encoding of ['json', 'query']) {
        it(`has the bytes that were stored, in the encoding ${encoding}`, async () => {
            const queue = await c.sqs.create({ VisibilityTimeout: '3600' });
            await eachCase(queue, async (...expected) => assertMessage((await receive(queue, {}, encoding))[0], ...expected), encoding);
        });
    }

    it('is the same after redrive', async () => {
        const target = await c.sqs.create({ VisibilityTimeout: '3600' });
        const queue = await c.sqs.create({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${target.name}`, maxReceiveCount: 1 }) });
        await eachCase(queue, async (...expected) => {
            assert.equal((await receive(queue, { VisibilityTimeout: 0 })).length, 1);
            assert.deepEqual(await receive(queue), []);
            assertMessage((await receive(target, { WaitTimeSeconds: 20 }))[0], ...expected);
        }, 'json');
    });

    it('has U+FFFD in XML for a character that XML cannot hold, and MD5s that agree', async () => {
        const queue = await c.sqs.create({ VisibilityTimeout: '3600' });
        for (const [encoding, shown] of [['json', 'a\0\x1b\uffff'], ['query', 'a\ufffd\ufffd\ufffd']]) {
            await push(queue, '"a\\u0000\\u001b\uffff"', {});
            await push(queue, '1', { k: 'a\0\x1b\uffff', ...listing({ b: MIXED.b }) });
            const [first, second] = await receive(queue, {}, encoding);
            assertMessage(first, shown, {});
            assertMessage(second, '1', { k: stringAttribute(shown), b: MIXED.b });
        }
    });

    it('has the attributes that were asked for, with the MD5 of those', async () => {
        const queue = await c.sqs.create({ VisibilityTimeout: '3600' }), all = ['a', 'a.x', 'a.y', 'B'], of = (names) => strings(Object.fromEntries(names.map((name) => [name, name])));
        for (const [MessageAttributeNames, names] of [[undefined, []], [[], []], [['b'], []], [['B', 'a', 'a'], ['a', 'B']], [['a.*'], ['a', 'a.x', 'a.y']], [['.*'], all], [['*'], all]]) {
            await c.sqs.ok('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody: 'm', MessageAttributes: of(all) });
            assertMessage((await receive(queue, { MessageAttributeNames }))[0], 'm', of(names));
        }
    });

    it('has its group and trace header', async () => {
        const queue = await c.sqs.create();
        await c.sqs.ok('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody: 'm', MessageGroupId: 'g', MessageAttributes: LARGE, MessageSystemAttributes: { AWSTraceHeader: stringAttribute('Root=1') } });
        const [message] = await receive(queue, { AttributeNames: ['MessageGroupId', 'AWSTraceHeader'] });
        assert.deepEqual(message.Attributes, { MessageGroupId: 'g', AWSTraceHeader: 'Root=1' });
        assertMessage(message, 'm', LARGE);
    });
});
