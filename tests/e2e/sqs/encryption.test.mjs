// What PostgreSQL holds of a message to an encrypted queue, on each way that a send can take.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { tablesWithText } from '../../lib/internals/storage.mjs';
import { makeTimersDue, storedTimers } from '../../lib/internals/timers.mjs';
import { unique } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

/* Those of the texts that can be read in the database without the key. */
async function readable({ name }, texts) {
    const blobs = [...await segmentBytes(c.instance, name), ...(await storedTimers(c.instance, name)).map(({ bytes }) => bytes)];
    const frames = execFileSync('zstd', ['-d'], { input: Buffer.concat(blobs) }), found = [];
    for (const text of texts) if (frames.includes(text) || (await tablesWithText(c.instance, text)).length > 0) found.push(text);
    return found;
}

describe('the body and the attributes that are wrapped with it', { concurrency: true }, () => {
    for (const [kind, attributes, fields] of [['standard', {}, {}], ['delayed', {}, { DelaySeconds: 900 }], ['FIFO', FIFO, { MessageGroupId: 'g' }]]) {
        for (const encryptionEnabled of [true, false]) {
            it(`of a ${kind} message are ${encryptionEnabled ? 'encrypted' : 'readable without encryptionEnabled'}`, async () => {
                const queue = await SqsQueue.create(c.sqs, attributes), secrets = [randomUUID(), randomUUID()], [MessageBody, value] = secrets;
                const MessageAttributes = { large: { DataType: 'String', StringValue: value.padEnd(9000, '.') } };
                await c.queen.configure(queue.name, { encryptionEnabled }, { mode: 'merge' });
                await queue.ok('SendMessage', { MessageBody, MessageAttributes, ...fields });
                if (fields.DelaySeconds) {
                    assert.deepEqual(await readable(queue, secrets), encryptionEnabled ? [] : secrets);
                    await makeTimersDue(c.instance, queue.name);
                }
                const [message] = await queue.poll({ MessageAttributeNames: ['All'] });
                assert.deepEqual([message.Body, message.MessageAttributes], [MessageBody, MessageAttributes]);
                assert.deepEqual(await readable(queue, secrets), encryptionEnabled ? [] : secrets);
            });
        }
    }
});

describe('SqsManagedSseEnabled', { concurrency: true }, () => {
    const [ON, OFF] = [{ SqsManagedSseEnabled: 'true' }, { SqsManagedSseEnabled: 'false' }];
    const reported = async (queue) => (await queue.ok('GetQueueAttributes', { AttributeNames: ['SqsManagedSseEnabled'] })).Attributes;
    const create = (queue, Attributes) => c.sqs.call('CreateQueue', { QueueName: queue.name, Attributes });

    async function assertEncrypts(queue, expected = true) {
        const secret = randomUUID();
        await queue.send(secret);
        assert.deepEqual(await readable(queue, [secret]), expected ? [] : [secret]);
        assert.deepEqual(await reported(queue), expected ? ON : OFF);
    }

    for (const [kind, attributes] of [['standard', {}], ['FIFO', FIFO]]) {
        it(`encrypts the first message of a new ${kind} queue`, async () => {
            const queue = await SqsQueue.create(c.sqs, { ...attributes, ...ON });
            await assertEncrypts(queue);
            assert.equal((await queue.poll()).length, 1);
        });
    }

    it('encrypts a queue that CreateQueue converts', async () => {
        const queue = new SqsQueue(c.sqs, unique());
        await queue.push('Default', 'earlier');
        assert.equal((await create(queue, ON)).status, 200);
        await assertEncrypts(queue);
    });

    it('is turned on and off by SetQueueAttributes, and by nothing that omits it', async () => {
        const queue = await SqsQueue.create(c.sqs);
        await queue.ok('SetQueueAttributes', { Attributes: { SqsManagedSseEnabled: 'True' } });
        await queue.ok('SetQueueAttributes', { Attributes: { DelaySeconds: '0' } });
        await assertEncrypts(queue);
        assert.match((await queue.call('SetQueueAttributes', { Attributes: OFF })).headers['queen-warning'], /encryptionEnabled was turned off/);
        await assertEncrypts(queue, false);
    });

    it('reports encryptionEnabled, which CreateQueue leaves on', async () => {
        const queue = await SqsQueue.native(c.sqs, { profile: 'jobs', encryptionEnabled: true });
        for (const attributes of [ON, OFF]) assert.equal((await create(queue, attributes)).status, 200);
        await assertEncrypts(queue);
    });

    it('is refused where CreateQueue leaves a plain queue as it is', async () => {
        const read = new SqsQueue(c.sqs, unique());
        await read.push('Default', 'a');
        await c.queen.take(read.name, ['a']);
        for (const queue of [read, await SqsQueue.create(c.sqs)]) assertSqsError(await create(queue, ON), 'QueueNameExists', /SqsManagedSseEnabled/);
    });
});
