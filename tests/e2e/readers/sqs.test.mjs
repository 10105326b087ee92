// Calls of SQS on reading queues and their sources.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique } from '../../lib/queen.mjs';
import { caughtUp, copies, newQueue, placeOf } from '../../lib/readers.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { arnOf, redriveTo } from '../../lib/sqs_access.mjs';
import { FIFO, SqsQueue, assertSqsError, bodies } from '../../lib/sqs_queue.mjs';

describe('SQS', { concurrency: 4 }, () => {
    const c = useSqs();
    const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;
    const place = async (reader, source, action) =>
        assert.equal((await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, {})).status, 200);

    /** A FIFO queue, and a queue with these attributes that reads it. */
    async function route(attributes) {
        const source = await SqsQueue.create(c.sqs, FIFO), reader = await SqsQueue.create(c.sqs, attributes);
        await c.queen.configure(reader.name, { from: source.name });
        return { source, reader, copied: () => caughtUp(c.queen, source.name, reader.name) };
    }

    async function counts(queue) {
        const { Attributes } = await queue.ok('GetQueueAttributes', { AttributeNames: ['All'] });
        return [Attributes.ApproximateNumberOfMessages, Attributes.ApproximateNumberOfMessagesNotVisible].map(Number);
    }

    it('refuses to delete a source, which stays whole and in use, until its reader is deleted', async () => {
        const { source, reader } = await route();
        await source.send('a1');
        assertSqsError(await source.call('DeleteQueue'), 'InvalidParameterValue', new RegExp(`is read by "${reader.name}"`));
        assert.equal((await source.call('DeleteQueue', {}, { encoding: 'query' })).code, 'InvalidParameterValue');
        await source.send('b1');
        assert.deepEqual(bodies(await source.receive()).sort(), ['a1', 'b1']);
        await reader.ok('DeleteQueue');
        await source.ok('DeleteQueue');
    });

    for (const [kind, attributes] of [['standard', {}], ['FIFO', FIFO]]) {
        it(`counts, purges and changes a source and its ${kind} reader separately`, async () => {
            const { source, reader, copied } = await route(attributes);
            await place(reader.name, source.name, 'pause');
            await source.send('a1', 'b1');
            await source.deleteAll(await source.receive());
            assert.deepEqual([await counts(source), await counts(reader)], [[0, 0], [0, 0]]);
            await place(reader.name, source.name, 'resume');
            await source.send('a2');
            await copied();
            assert.deepEqual([await counts(source), await counts(reader)], [[1, 0], [3, 0]]);
            await source.ok('PurgeQueue');
            assert.deepEqual([await counts(source), await counts(reader)], [[0, 0], [3, 0]]);
            await reader.ok('PurgeQueue');
            for (const queue of [source, reader]) await queue.ok('SetQueueAttributes', { Attributes: { VisibilityTimeout: '900' } });
            await source.send('a3');
            await copied();
            const messages = await reader.receive();
            assert.deepEqual([bodies(messages), await counts(reader)], [['a3'], [0, 1]]);
            await reader.deleteAll(messages);
            assert.deepEqual([await counts(source), await counts(reader)], [[1, 0], [0, 0]]);
        });
    }

    it('redrives from a source and from a reader, into a queue that is read too', async () => {
        const { source, reader, copied } = await route(FIFO);
        for (const queue of [source, reader]) {
            const dead = await SqsQueue.create(c.sqs, FIFO), alerts = await newQueue(c.queen, { from: dead.name });
            await queue.ok('SetQueueAttributes', { Attributes: redriveTo(arnOf(dead.name)) });
            if (queue === source) await source.send('a1');
            await copied();
            assert.deepEqual(bodies(await queue.receive()), ['a1']);
            await queue.expire();
            assert.deepEqual(await queue.receive(), []);
            assert.deepEqual(bodies(await dead.poll()), ['a1']);
            assert.equal((await copies(c.queen, alerts, dead.name)).length, 1);
        }
    });

    it('leaves a source that a push has created as it is, before its reader has copied anything', async () => {
        for (const receives of [false, true]) {
            const queue = new SqsQueue(c.sqs, unique());
            await queue.push('Default', 'a');
            await newQueue(c.queen, { from: queue.name });
            if (receives) await queue.receive();
            const before = await stored(queue.name);
            const { status, text, headers } = await c.sqs.call('CreateQueue', { QueueName: queue.name });
            assert.equal(status, 200, text);
            assert.match(headers['queen-warning'], /left as it is/);
            assert.deepEqual(await stored(queue.name), before);
        }
    });
});
