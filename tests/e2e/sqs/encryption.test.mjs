// What PostgreSQL holds of a message to an encrypted queue, on each way that a send can take.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { tablesWithText } from '../../lib/internals/storage.mjs';
import { makeTimersDue, storedTimers } from '../../lib/internals/timers.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';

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
