// ReceiveMessage: what it gives, what it waits for, and what it refuses.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, bodies, FIFO, HOUR, receiveCounts, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs();
const create = (attributes) => SqsQueue.create(c.sqs, attributes);

test('a receive gives one message by default and at most MaxNumberOfMessages, and leaves out what is empty', async () => {
    const q = await create();
    assert.deepEqual(await q.ok('ReceiveMessage'), {});
    await q.send('a', 'b', 'c', 'd', 'e');
    const { Messages: [first, ...others] } = await q.ok('ReceiveMessage');
    assert.deepEqual([Object.keys(first).sort(), others], [['Body', 'MD5OfBody', 'MessageId', 'ReceiptHandle'], []]);
    assert.match(first.ReceiptHandle, /^A[\w-]+$/);
    assert.deepEqual(bodies(await q.receive({ MaxNumberOfMessages: 3 })), ['b', 'c', 'd']);
    assert.match(await q.ok('ReceiveMessage', { AttributeNames: ['All'] }, { encoding: 'query' }), /<Body>e<\/Body>.*<Name>ApproximateReceiveCount<\/Name><Value>1</s);
    assert.deepEqual(await q.receive(), []);
});

test('the options of the default group apply', async () => {
    const q = await create();
    await q.queen.post(`/api/v1/consumer-groups/__QUEUE_MODE__/queues/${q.name}/configure`, { options: { maxConcurrency: 1, leaseTime: 3 * HOUR } });
    await q.send('a', 'b');
    const received = await q.receive();
    assert.deepEqual([bodies(received), await q.receive()], [['a'], []]);
    assert.ok(Date.parse((await q.why()).partitions.find((entry) => entry.leasedUntil).leasedUntil) > Date.now() + 2 * HOUR * 1000);
    await q.deleteAll(received);
    assert.deepEqual(bodies(await q.receive()), ['b']);
});

test('bad input is refused, and receives nothing', async () => {
    const q = await create();
    await q.send('a');
    for (const [field, values, limit] of [['MaxNumberOfMessages', [0, 11, 1.5, 'x'], /10|whole|number/], ['VisibilityTimeout', [-1, 43201], /43200/],
        ['WaitTimeSeconds', [-1, 21], /20/], ['AttributeNames', ['All', [1]]], ['MessageSystemAttributeNames', [{ a: 1 }]], ['MessageAttributeNames', ['All', [null]]]]) {
        for (const value of values) {
            const answer = await q.call('ReceiveMessage', { [field]: value });
            assertSqsError(answer, 'InvalidParameterValue', new RegExp(field));
            assert.match(answer.json.message, limit ?? /array|strings/);
        }
    }
    const answer = await q.call('ReceiveMessage', { VisibilityTimeout: 43200, ReceiveRequestAttemptId: 'x', AttributeNames: ['Colour', 'ApproximateReceiveCount'] });
    assert.deepEqual(receiveCounts(answer.json.Messages), [1]);
    assert.match(answer.headers['queen-warning'], /Colour.*ReceiveRequestAttemptId/);
});

test('a receive gives the attributes that it names', async () => {
    const q = await create(), text = (StringValue) => ({ DataType: 'String', StringValue }), began = Date.now();
    await q.ok('SendMessage', { MessageBody: 'a', MessageGroupId: 'g', MessageAttributes: { 'x.a': text('1'), 'x.b': text('2'), Y: text('3') },
        MessageSystemAttributes: { AWSTraceHeader: text('Root=1') } });
    const peek = async (input) => (await q.ok('ReceiveMessage', { VisibilityTimeout: 0, ...input })).Messages[0];
    const { SentTimestamp, ApproximateFirstReceiveTimestamp, ...rest } = (await peek({ MessageSystemAttributeNames: ['All'] })).Attributes;
    assert.deepEqual(rest, { SenderId: '000000000000', ApproximateReceiveCount: '1', MessageGroupId: 'g', AWSTraceHeader: 'Root=1' });
    for (const time of [SentTimestamp, ApproximateFirstReceiveTimestamp]) assert.ok(time >= began - 1 && time <= Date.now(), time);
    assert.deepEqual((await peek({ AttributeNames: ['SentTimestamp'], MessageSystemAttributeNames: ['ApproximateReceiveCount'] })).Attributes,
        { SentTimestamp, ApproximateReceiveCount: '2' });
    assert.equal((await peek({ AttributeNames: ['SequenceNumber'] })).Attributes, undefined);
    for (const [MessageAttributeNames, names] of [[['All'], ['Y', 'x.a', 'x.b']], [['x.*'], ['x.a', 'x.b']], [['Y', 'z'], ['Y']], [[], []]]) {
        assert.deepEqual(Object.keys((await peek({ MessageAttributeNames })).MessageAttributes ?? {}).sort(), names);
    }
    const fifo = await create(FIFO), sent = await fifo.ok('SendMessage', { MessageBody: 'a', MessageGroupId: 'g', MessageDeduplicationId: 'd' });
    const [{ MessageId, Attributes }] = await fifo.receive();
    assert.deepEqual([MessageId, Attributes.SequenceNumber, Attributes.MessageGroupId, Attributes.MessageDeduplicationId], [sent.MessageId, sent.SequenceNumber, 'g', 'd']);
});

test('expired messages return together with new ones, with exact counts, and never become dead letters', async () => {
    const q = await create();
    await q.send('a', 'b', 'c');
    assert.deepEqual(receiveCounts(await q.receive()), [1, 1, 1]);
    for (let count = 2; count <= 7; count++) {
        await q.expire();
        assert.deepEqual(receiveCounts(await q.receive()), [count, count, count]);
    }
    await q.send('d');
    await q.expire();
    assert.deepEqual(bodies([...await q.receive(), ...await q.receive()]).sort(), ['a', 'b', 'c', 'd']);
    assert.deepEqual((await c.queen.dlq({ queue: q.name })).json.messages, []);
});

test('the visibility of the receive replaces that of the queue, and 0 hides nothing', async () => {
    for (const kind of [{}, FIFO]) {
        const q = await create({ ...kind, VisibilityTimeout: '0' });
        await q.send('a', 'b');
        for (const count of [1, 2, 3]) assert.deepEqual(receiveCounts(await q.receive()), [count, count]);
        assert.deepEqual(receiveCounts(await q.receive({ VisibilityTimeout: HOUR })), [4, 4]);
        assert.deepEqual(await q.receive(), []);
    }
    const q = await create();
    await q.send('a');
    assert.deepEqual(receiveCounts([...await q.receive({ VisibilityTimeout: 1 }), ...await q.poll()]), [1, 2]);
});

test('a poll waits for a message, by its own time or by that of the queue', async () => {
    const q = await create({ ReceiveMessageWaitTimeSeconds: '20' });
    assert.deepEqual(await q.receive({ WaitTimeSeconds: 0 }), []);
    const waiting = q.receive();
    await quiet(c.instance);
    await q.send('a');
    assert.deepEqual(bodies(await waiting), ['a']);
    const began = performance.now();
    assert.deepEqual(await q.receive({ WaitTimeSeconds: 1 }), []);
    assert.ok(performance.now() - began > 900);
});

test('a poll whose client has left takes nothing', async () => {
    const q = await create(), leaving = new AbortController();
    const left = assert.rejects(q.poll({}, { signal: leaving.signal }));
    await quiet(c.instance);
    leaving.abort();
    await left;
    await quiet(c.instance);
    await q.send('a');
    assert.deepEqual(receiveCounts(await q.poll()), [1]);
});

const ORDERED = {
    'a FIFO queue': [() => create(FIFO), (q, _, ...texts) => q.send(...texts)],
    'a native ordered queue': [() => SqsQueue.native(c.sqs), (q, ...rest) => q.push(...rest)],
    'the named partitions of a standard queue': [() => create(), (q, ...rest) => q.push(...rest)],
};
for (const [kind, [make, put]] of Object.entries(ORDERED)) {
    test(`${kind}: one message of each group is in flight, so no delete completes another`, async () => {
        const q = await make(), waiting = q.poll();
        await quiet(c.instance);
        await put(q, 'a', 'a1', 'a2', 'a3');
        const first = await waiting;
        assert.deepEqual(bodies(first), ['a1']);
        for (const group of 'bcd') await put(q, group, `${group}1`, `${group}2`, `${group}3`);
        const two = await q.receive({ MaxNumberOfMessages: 2 }), rest = await q.receive();
        assert.deepEqual([two.length, bodies([...two, ...rest]).sort()], [2, ['b1', 'c1', 'd1']]);
        await q.deleteAll([...first, ...two, ...rest].reverse());
        for (const [n, input] of [[2, {}], [3, { WaitTimeSeconds: 20 }]]) {
            const got = [];
            await until(async () => got.push(...await q.receive(input)) >= 4, 'each group gives a message');
            assert.deepEqual(got.map((m) => [m.Body, m.Attributes.MessageGroupId]).sort(), [...'abcd'].map((group) => [group + n, group]));
            await q.deleteAll(got);
        }
        assert.deepEqual(await q.receive(), []);
    });
}

test('a standard queue gives its jobs beside the first message of a named partition', async () => {
    const q = await create();
    await q.push('p', 'p1', 'p2');
    await q.send('a', 'b', 'c');
    assert.deepEqual(bodies([...await q.receive(), ...await q.receive()]).sort(), ['a', 'b', 'c', 'p1']);
});

test('a pause, maxConcurrency and rateLimit apply', async () => {
    for (const kind of [{}, FIFO]) {
        const q = await create(kind);
        await q.send('a', 'b', 'c', 'd', 'e', 'f');
        await c.queen.configure(q.name, { paused: true });
        assert.deepEqual(await q.receive(), []);
        await c.queen.configure(q.name, { paused: false, maxConcurrency: 2 });
        const held = await q.receive();
        assert.deepEqual([held.length, await q.receive()], [2, []]);
        await q.deleteAll(held);
        await c.queen.configure(q.name, { maxConcurrency: 0, rateLimit: { messages: 3, perSeconds: HOUR } });
        assert.deepEqual([(await q.receive()).length, await q.receive()], [3, []]);
    }
});

test('no receive brings a deleted queue back, whether it waits or comes right after', async () => {
    for (const kind of [{}, FIFO]) {
        const q = await create(kind);
        await q.send('a');
        await q.deleteAll(await q.receive());
        const waiting = [1, 2, 3].map(() => q.call('ReceiveMessage', { WaitTimeSeconds: 2 }));
        await quiet(c.instance);
        assert.equal((await c.queen.delete(q.name)).status, 200);
        for (const answer of await Promise.all([0, 0, 1, 1].map((WaitTimeSeconds) => q.call('ReceiveMessage', { WaitTimeSeconds })))) {
            if (answer.text !== '{}') assertSqsError(answer, 'QueueDoesNotExist');
        }
        await Promise.all(waiting);
        assertSqsError(await q.call('ReceiveMessage'), 'QueueDoesNotExist');
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${q.name}`)).status, 404);
    }
});

test('a receive moves at most 100 messages to the dead-letter queue, and then answers', async () => {
    const dead = await create();
    const q = await create({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${dead.name}`, maxReceiveCount: 1 }) });
    await q.push('Default', ...Array.from({ length: 103 }, (_, i) => `m${i}`));
    await c.queen.pop(q.name, { batch: 103, partitions: 103 });
    await q.expire();
    const moved = async () => (await dead.ok('GetQueueAttributes', { AttributeNames: ['ApproximateNumberOfMessages'] })).Attributes.ApproximateNumberOfMessages;
    assert.deepEqual(await q.poll(), []);
    await until(async () => await moved() === '100', 'the first receive has moved 100');
    const waiting = q.poll();
    await until(async () => await moved() === '103', 'the second has moved the rest');
    await q.send('new');
    assert.deepEqual(bodies(await waiting), ['new']);
    assert.deepEqual(receiveCounts(await dead.receive({ MaxNumberOfMessages: 1 })), [2]);
});
