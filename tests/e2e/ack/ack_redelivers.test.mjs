// A completion after a nack in the same call is a success, and says that its message comes again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobQueue, wide } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const IDS = ['a', 'b', 'c'];
const acksOf = (batch, statuses, rest) => batch.messages.map((message, i) => ackOf(message, statuses[i], rest));
const flags = (results) => results.map(({ success, redelivers }) => (success ? redelivers ?? 'no field' : 'refused'));

const ROUTES = {
    'batch ack': async (acks) => (await c.queen.ackBatch(acks, acks[0].consumerGroup)).json,
    transaction: async (acks) => (await c.queen.post('/api/v1/transaction', { operations: acks.map((ack) => ({ type: 'ack', ...ack })) })).json.results,
};

async function delivered(options = {}) {
    const queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.push(queue, IDS);
    return { queue, batch: await c.queen.take(queue, IDS, { batch: 3 }) };
}

for (const [route, send] of Object.entries(ROUTES)) {
    describe(`redelivers in a ${route}`, () => {
        for (const [name, status, options, again] of [
            ['a failure', 'failed', {}, ['b', 'c']],
            ['a retry', 'retry', {}, ['b', 'c']],
            ['a dead letter', 'dlq', {}, ['c']],
            ['a dropped message', 'failed', { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }, ['c']],
            ['a retry that stays in order under retryMode later', 'retry', { retryMode: 'later' }, ['b', 'c']],
        ]) {
            it(`marks a completion that comes again after ${name}`, async () => {
                const { queue, batch } = await delivered(options);
                const settles = route === 'transaction' && !again.includes('b');
                assert.deepEqual(flags(await send(acksOf(batch, ['completed', status, 'completed']))), ['no field', 'no field', settles ? 'no field' : true]);
                await (settles ? c.queen.nothing(queue) : c.queen.take(queue, again, { batch: 3 }));
            });
        }

        it('marks it without lease ids too', async () => {
            const { batch } = await delivered();
            assert.deepEqual(flags(await send(acksOf(batch, ['failed', 'completed', 'completed'], { leaseId: undefined }))), ['no field', true, true]);
        });

        it('marks nothing where the failure steps aside, or among jobs', async () => {
            const { batch } = await delivered({ retryMode: 'later' });
            const jobs = await c.queen.take(await jobQueue(c.queen, IDS), IDS, wide(3));
            for (const one of [batch, jobs]) {
                assert.deepEqual(flags(await send(acksOf(one, ['completed', 'failed', 'completed']))), ['no field', 'no field', 'no field']);
            }
        });
    });
}

describe('a completion that comes again', () => {
    it('is marked in the repeat of a batch ack too', async () => {
        const { batch } = await delivered();
        const acks = acksOf(batch, ['completed', 'failed', 'completed']);
        await ROUTES['batch ack'](acks);
        assert.deepEqual(flags(await ROUTES['batch ack'](acks)), ['no field', 'no field', true]);
    });
});
