// SendMessage and SendMessageBatch: what they refuse, and what a native consumer gets.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasQueueRow } from '../../lib/internals/stored_queue.mjs';
import { fireAllTimers, makeTimersDue, timerCount } from '../../lib/internals/timers.mjs';
import { jobQueue, wide } from '../../lib/jobs.mjs';
import { unique, until, UUID } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { attributesMd5, binaryAttribute, md5, stringAttribute } from '../../lib/sqs_messages.mjs';

const MIB = 1 << 20;
const INVALID = 'InvalidParameterValue';
const nested = (levels) => '['.repeat(levels) + ']'.repeat(levels);
const attribute = (value, name = 'a') => ({ MessageAttributes: { [name]: value } });
const entries = (list) => list.map((entry, i) => ({ Id: `e${i}`, MessageBody: `m${i}`, ...entry }));

describe('a send', () => {
    const c = useSqs();
    const send = ({ QueueUrl }, input) => c.sqs.ok('SendMessage', { QueueUrl, MessageBody: 'm', ...input });
    const sendBatch = ({ QueueUrl }, list) => c.sqs.call('SendMessageBatch', { QueueUrl, Entries: entries(list) });
    async function popped({ name }) {
        const answer = await c.queen.pop(name, wide(100));
        return answer.status === 204 ? [] : answer.json.messages;
    }

    it('stores a JSON object or array as it is, and any other body as a string', async () => {
        const queue = await c.sqs.create();
        const json = ['{"a": [1, "]"]}', '[]', nested(100), `["${'['.repeat(200)}\\""]`], texts = ['plain', ' {}', '{}\n', '{', '12', '"x"', 'null', nested(101)];
        const ids = [];
        for (const MessageBody of [...json, ...texts]) {
            const { MessageId, ...rest } = await send(queue, { MessageBody });
            assert.match(MessageId, UUID);
            assert.deepEqual(rest, { MD5OfMessageBody: md5(MessageBody) });
            ids.push(MessageId);
        }
        const messages = await popped(queue);
        assert.deepEqual(messages.map((m) => m.transactionId), ids);
        assert.deepEqual(messages.map((m) => m.data), [...json.map((text) => JSON.parse(text)), ...texts]);
        assert.ok(messages.every((m) => m.headers === undefined));
    });

    it('makes headers of plain attributes, and keeps the others with their types', async () => {
        const queue = await c.sqs.create(), trace = { AWSTraceHeader: stringAttribute('Root=1-2-3') };
        const others = { Upper: stringAttribute('u'), n: stringAttribute('1.50', 'Number.float'), b: binaryAttribute([0, 255]), s: stringAttribute('x', 'String.x'),
            ['l'.repeat(65)]: stringAttribute('long') };
        const MessageAttributes = { ...others, 'content-type': stringAttribute('text/é') };
        const answer = await send(queue, { MessageAttributes, MessageSystemAttributes: trace, MessageGroupId: 'g' });
        assert.deepEqual([answer.MD5OfMessageAttributes, answer.MD5OfMessageSystemAttributes], [attributesMd5(MessageAttributes), attributesMd5(trace)]);
        const [{ data, partition, headers: { 'aws.attributes': listed, ...headers } }] = await popped(queue);
        assert.deepEqual([data, partition, JSON.parse(listed)], ['m', 'Default', others]);
        assert.deepEqual(headers, { 'content-type': 'text/é', 'aws.group': 'g', 'aws.trace-header': 'Root=1-2-3' });
    });

    it('wraps the body with attributes that do not fit into headers', async () => {
        const queue = await c.sqs.create(), MessageAttributes = { a: stringAttribute('x'.repeat(9000)), b: stringAttribute('y') };
        await send(queue, { MessageBody: '{"k":1}', MessageAttributes });
        const [{ data, headers }] = await popped(queue);
        assert.deepEqual([data, headers], [{ body: { k: 1 }, attributes: MessageAttributes }, { 'aws.wrapped': 'true' }]);
    });

    it('gives an attribute with a reserved name no effect', async () => {
        const queue = await c.sqs.create();
        for (const name of ['queen-unique-key', 'queen-unique-key', 'Queen-Unique-Key']) await send(queue, attribute(stringAttribute('k'), name));
        assert.deepEqual((await popped(queue)).map((m) => Object.keys(m.headers)), Array(3).fill(['aws.attributes']));
    });

    it('refuses bad input with the error of SQS, and stores nothing', async () => {
        const queue = await c.sqs.create({ MaximumMessageSize: '1024' }), text = stringAttribute('v');
        const cases = [
            ...[undefined, ''].map((MessageBody) => [{ MessageBody }, 'MissingParameter', /MessageBody/]),
            ...['a\0', '\x1b', '\ufffe', 'é\uffff', '\ud800'].map((MessageBody) => [{ MessageBody }, 'InvalidMessageContents', /MessageBody/]),
            [{ MessageBody: { a: 1 } }, INVALID, /MessageBody must be a string/],
            [{ MessageBody: 'é'.repeat(513) }, INVALID, /1026 bytes.*MaximumMessageSize is 1024/],
            [{ MessageBody: 'x'.repeat(1017), ...attribute(text) }, INVALID, /1025 bytes/],
            ...[-1, 901, 1.5, 'soon'].map((DelaySeconds) => [{ DelaySeconds }, INVALID, /DelaySeconds/]),
            ...['', 'a b', '§', '\uffff', 'x'.repeat(257), '.a', 'a.', 'a..b', 'AWS.x', 'aws.attributes', 'amazon.x'].map((name) => [attribute(text, name), INVALID, /MessageAttributes: .*name/]),
            ...[undefined, 'string', 'Strings', 'String.', `String.${'x'.repeat(250)}`, 'String.\0'].map((DataType) => [attribute({ DataType, StringValue: 'v' }), INVALID, /"a": DataType/]),
            ...['', 'a\x01'].map((value) => [attribute(stringAttribute(value)), INVALID, /StringValue/]),
            ...['x', '-', '.', '1e', '1.2.3', ' 1', 'NaN', '1'.repeat(39), '2e126', '9e-129', '1e99999999999999999999'].map((value) => [attribute(stringAttribute(value, 'Number.x')), INVALID, /38 digits/]),
            ...['', '!'].map((BinaryValue) => [attribute({ DataType: 'Binary', BinaryValue }), INVALID, /BinaryValue/]),
            [attribute({ ...text, BinaryValue: 'AA==' }), INVALID, /only a StringValue/],
            [attribute({ ...text, StringListValues: ['a'] }), INVALID, /not supported/],
            [attribute('v'), INVALID, /"a"/],
            [{ MessageAttributes: [text] }, INVALID, /MessageAttributes: expected an object/],
            [{ MessageAttributes: Object.fromEntries([...'abcdefghijk'].map((name) => [name, text])) }, INVALID, /limit is 10/],
            ...[{ Other: text }, { AWSTraceHeader: binaryAttribute('x') }, { AWSTraceHeader: stringAttribute('x'.repeat(1025)) }].map((MessageSystemAttributes) => [{ MessageSystemAttributes }, INVALID, /AWSTraceHeader/]),
            ...['', 'a b', 'é', 'x'.repeat(129)].map((MessageGroupId) => [{ MessageGroupId }, INVALID, /MessageGroupId must have 1 to 128/]),
            [{ MessageDeduplicationId: 'd' }, INVALID, /only for a FIFO queue/],
        ];
        for (const [input, code, message] of cases) {
            const answer = await c.sqs.call('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody: 'm', ...input });
            assert.deepEqual([answer.status, answer.code], [400, code], JSON.stringify(input));
            assert.match(answer.json.message, message);
        }
        assert.deepEqual([await popped(queue), await timerCount(c.instance, queue.name)], [[], 0]);
        await send(queue, { MessageBody: 'x'.repeat(1016), ...attribute({ ...text, StringListValues: [], BinaryListValues: [] }), MessageSystemAttributes: { AWSTraceHeader: text } });
        for (const value of ['0', '-0.0', '+1.', '.5', '1e126', '1E-128', '1'.repeat(38), `001${'0'.repeat(60)}`]) await send(queue, attribute(stringAttribute(value, 'Number')));
    });

    it('checks the parameters of a FIFO queue', async () => {
        const queue = await c.sqs.create({ FifoQueue: 'true' });
        for (const [input, code, message] of [
            [{ MessageGroupId: undefined }, 'MissingParameter', /MessageGroupId/],
            [{ MessageGroupId: '__QUEEN_JOBS__' }, INVALID, /reserved/],
            [{ MessageDeduplicationId: undefined }, INVALID, /ContentBasedDeduplication/],
            [{ MessageDeduplicationId: 'x'.repeat(129) }, INVALID, /MessageDeduplicationId must have/],
            [{ DelaySeconds: 1 }, INVALID, /DelaySeconds must be 0/],
        ]) {
            const answer = await c.sqs.call('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody: 'm', MessageGroupId: 'g', MessageDeduplicationId: 'd', ...input });
            assert.equal(answer.code, code);
            assert.match(answer.json.message, message);
        }
        assert.deepEqual(await popped(queue), []);
    });

    it('warns about a field that it does not know', async () => {
        const { QueueUrl } = await c.sqs.create();
        const { headers } = await c.sqs.call('SendMessage', { QueueUrl, MessageBody: 'm', Delay: 5, ...attribute({ ...stringAttribute('v'), Kind: 1 }) });
        assert.match(headers['queen-warning'], /"Delay".*"Kind"/);
    });

    it('stores the valid entries of a batch in order, and names the others', async () => {
        const queue = await c.sqs.create(), MessageAttributes = { A: stringAttribute('v') };
        const { json: { Successful, Failed } } = await sendBatch(queue, [{ MessageBody: '\0', MessageAttributes }, {}, { DelaySeconds: 901 }, { MessageAttributes }]);
        const messages = await popped(queue);
        assert.deepEqual(Failed.map(({ Id, Code, SenderFault }) => [Id, Code, SenderFault]), [['e0', 'InvalidMessageContents', true], ['e2', INVALID, true]]);
        assert.deepEqual(messages.map((m) => m.data), ['m1', 'm3']);
        assert.deepEqual(Successful, [{ Id: 'e1', MessageId: messages[0].transactionId, MD5OfMessageBody: md5('m1') },
            { Id: 'e3', MessageId: messages[1].transactionId, MD5OfMessageBody: md5('m3'), MD5OfMessageAttributes: attributesMd5(MessageAttributes) }]);
        const { status, json } = await sendBatch(queue, [{ MessageBody: '' }]);
        assert.deepEqual([status, json.Successful, json.Failed.length], [200, [], 1]);
    });

    it('refuses a batch of more than 1 MiB', async () => {
        const queue = await c.sqs.create(), half = { MessageBody: 'x'.repeat(MIB / 2) };
        assert.equal((await sendBatch(queue, [half, half, {}])).code, 'BatchRequestTooLong');
        assert.deepEqual(await popped(queue), []);
        assert.equal((await sendBatch(queue, [half, half])).json.Successful.length, 2);
    });

    it('is delayed by its own DelaySeconds, even 0, or else by that of the queue', async () => {
        const queue = await c.sqs.create({ DelaySeconds: '900' });
        const { json: { Successful } } = await sendBatch(queue, [{}, { DelaySeconds: 0 }, { DelaySeconds: 800 }]);
        assert.deepEqual((await popped(queue)).map((m) => m.data), ['m1']);
        await makeTimersDue(c.instance, queue.name);
        await fireAllTimers(c.instance, queue.name);
        const later = [];
        await until(async () => later.push(...await popped(queue)) === 2, 'the delayed messages');
        assert.deepEqual(later.map((m) => m.transactionId).sort(), [Successful[0].MessageId, Successful[2].MessageId]);
    });

    it('delays a body of 1 MiB that escaping doubles', async () => {
        const queue = await c.sqs.create(), MessageBody = '"'.repeat(MIB);
        assert.equal((await c.sqs.call('SendMessage', { QueueUrl: queue.QueueUrl, MessageBody: `${MessageBody}x` })).code, INVALID);
        await send(queue, { MessageBody, DelaySeconds: 900 });
        await makeTimersDue(c.instance, queue.name);
        await fireAllTimers(c.instance, queue.name);
        const { data } = await until(async () => (await popped(queue))[0], 'the message');
        assert.equal(md5(data), md5(MessageBody));
    });

    it('uses the group as the partition of a native ordered queue', async () => {
        const name = unique(), queue = { name, QueueUrl: c.sqs.url(name) };
        await c.queen.configure(name);
        await sendBatch(queue, [{ MessageGroupId: 'g' }, {}]);
        assert.deepEqual((await popped(queue)).map((m) => [m.data, m.partition]).sort(), [['m0', 'g'], ['m1', 'Default']]);
    });

    it('is refused whole by maxSize', async () => {
        const name = await jobQueue(c.queen, ['a'], { maxSize: 2 }), queue = { name, QueueUrl: c.sqs.url(name) };
        const full = await sendBatch(queue, [{}, {}]);
        assert.deepEqual([full.status, full.code], [503, 'RequestThrottled'], full.text);
        assert.match(full.json.message, /maxSize/);
        assert.equal((await sendBatch(queue, [{}, {}, {}])).code, INVALID);
        await send(queue);
        assert.equal((await popped(queue)).length, 2);
    });

    it('creates no queue', async () => {
        const name = unique(), deleted = await c.sqs.create();
        await Promise.all(Array.from({ length: 8 }, () => send(deleted)));
        await c.sqs.ok('DeleteQueue', { QueueUrl: deleted.QueueUrl });
        for (const queue of [{ name, QueueUrl: c.sqs.url(name) }, deleted]) {
            const answers = await Promise.all(Array.from({ length: 8 }, () => sendBatch(queue, [{}])));
            assert.deepEqual(answers.map(({ code }) => code), Array(8).fill('QueueDoesNotExist'));
            assert.equal(await hasQueueRow(c.instance, queue.name), false);
        }
    });
});
