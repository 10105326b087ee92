// A nack of a deleted job or retry can give neither a retry nor a dead letter, and its answer says so.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireAll } from '../../lib/expiry.mjs';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { ackOf, HOUR } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const LOSS = /has been deleted.*no retry and no dead letter/;
const c = useQueen({ workers: 1 });

const warningOf = (answer) => answer.headers['queen-warning'] ?? '';

const KINDS = {
    'a job': { options: { leaseScope: 'message' }, partition: 'Default' },
    'a first delivery under retryMode later': { options: { retryMode: 'later' }, partition: 'p' },
    'a retry under retryMode later': { options: { retryMode: 'later' }, partition: 'p', isRetry: true },
};
const NACKS = {
    dlq: (message) => c.queen.ack(ackOf(message, 'dlq')),
    failed: (message) => c.queen.ackBatch([ackOf(message, 'failed')], 'g'),
    transaction: (message) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(message, 'dlq') }] }),
};

async function leased({ options, partition, isRetry }) {
    const queue = unique();
    await c.queen.configure(queue, { maxWaitTimeSeconds: HOUR, leaseTime: HOUR, retryDelay: 0, ...options });
    await c.queen.pushItems([{ queue, partition, transactionId: 'a', payload: 1 }]);
    const take = async () => (await c.queen.take(queue, ['a'], G)).messages[0];
    if (isRetry) await c.queen.ack(ackOf(await take(), 'failed'));
    return { queue, message: await take() };
}

for (const [kind, setup] of Object.entries(KINDS)) {
    describe(`a nack of ${kind}`, () => {
        for (const [name, nack] of Object.entries(NACKS)) {
            it(`warns that the message has expired: ${name}`, async () => {
                const { queue, message } = await leased(setup);
                await expireAll(c.instance, queue);
                const answer = await nack(message);
                assert.match(warningOf(answer), LOSS);
                assert.doesNotMatch(answer.text, /"dlq":true/);
                assert.deepEqual((await c.queen.dlq({ queue })).json.messages, []);
            });
        }

        it('does not warn while the message is stored, or at a repeat that finds its dead letter', async () => {
            const { queue, message } = await leased(setup);
            assert.equal(warningOf(await NACKS.dlq(message)), '');
            await expireAll(c.instance, queue);
            assert.equal(warningOf(await NACKS.dlq(message)), '');
        });
    });
}

describe('a nack of a deleted retry, before a stored message that has a dead letter', () => {
    it('does not claim that dead letter', async () => {
        const queue = unique();
        await c.queen.configure(queue, { maxWaitTimeSeconds: 30 * HOUR, leaseTime: HOUR, retryMode: 'later', retryDelay: 0 });
        await c.queen.push(queue, ['a'], 'p');
        await ageMessages(c.instance, queue, '20 hours');
        await c.queen.push(queue, ['b'], 'p');
        const [a, b] = (await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 })).messages;
        await c.queen.ackBatch([ackOf(a, 'failed'), ackOf(b, 'dlq')], 'g');
        const [retry] = (await c.queen.take(queue, ['a'], G)).messages;
        await ageMessages(c.instance, queue, '20 hours');
        await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'only b is stored');

        const answer = await NACKS.dlq(retry);
        assert.equal(answer.json[0].dlq, false);
        assert.match(warningOf(answer), LOSS);
        await c.queen.push(queue, ['c'], 'p');
        await c.queen.take(queue, ['c'], G);
    });
});
