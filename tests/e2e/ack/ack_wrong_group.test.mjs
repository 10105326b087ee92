// An ack that names no group, or another one than its lease's, is told the right one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { ERROR_LEASE, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const BILLING = { consumerGroup: 'billing', subscriptionMode: 'all' };
const NAMES_BILLING = /^the lease belongs to the consumer group "billing"/;

const ROUTES = {
    ack: (ack) => c.queen.ack(ack),
    'batch ack': ({ consumerGroup, ...ack }) => c.queen.ackBatch([ack], consumerGroup),
    transaction: (ack) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ack }] }),
    'transaction with requiredLeases': ({ leaseId, ...ack }) => c.queen.post('/api/v1/transaction',
        { operations: [{ type: 'ack', ...ack }], requiredLeases: leaseId ? [leaseId] : [] }),
};

const QUEUES = {
    'ordered queue': async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        return queue;
    },
    'job queue': () => jobQueue(c.queen, ['a']),
};

for (const [kind, makeQueue] of Object.entries(QUEUES)) {
    describe(`the wrong group in a ${kind}`, () => {
        for (const [route, send] of Object.entries(ROUTES)) {
            async function refused(message, rest) {
                const answer = await send(ackOf(message, 'completed', rest));
                const result = answer.json[0] ?? answer.json;
                assert.equal(result.success, false, answer.text);
                return { error: result.error, warning: answer.headers['queen-warning'] ?? '' };
            }

            it(`${route}: keeps its error, and names the lease's group`, async () => {
                const queue = await makeQueue();
                const batch = await c.queen.take(queue, ['a'], BILLING), [message] = batch.messages;
                for (const rest of [{ consumerGroup: undefined }, { consumerGroup: 'biling' }, { consumerGroup: undefined, leaseId: undefined }]) {
                    const { error, warning } = await refused(message, rest);
                    assert.match(error, route.startsWith('transaction') ? /has no cursor in this partition$/ : /^consumer not found$/);
                    assert.match(warning, NAMES_BILLING);
                }

                // Once the default group has read the queue too, the error is another.
                const plain = await c.queen.take(queue, ['a']);
                const { error, warning } = await refused(message, { consumerGroup: undefined });
                assert.ok(error.endsWith(ERROR_LEASE), error);
                assert.match(warning, NAMES_BILLING);
                assert.match((await refused(plain.messages[0], { consumerGroup: 'billing' })).warning, /leave consumerGroup out/);
                assert.equal((await refused(message, { leaseId: 'unknown' })).warning, '');
                await batch.complete();
            });
        }
    });
}
