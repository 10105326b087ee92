// Which open messages an ack without a lease id passes although it does not name them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireAll } from '../../lib/expiry.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { HOUR, wide } from '../../lib/jobs.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const IDS = ['a', 'b', 'c', 'd'];
const STATUSES = ['completed', 'failed', 'retry', 'dlq'];

const batchAck = (acks, consumerGroup) => c.queen.ackBatch(acks, consumerGroup);
const transaction = (acks, consumerGroup) => c.queen.post('/api/v1/transaction', { operations: acks.map((ack) => ({ type: 'ack', consumerGroup, ...ack })) });

/* A queue whose messages are delivered in one batch. ack() takes marks such as 'a failed', and sends them in one call. */
async function delivered({ options = {}, consumerGroup, send = batchAck } = {}) {
    const queue = unique(), parameters = { consumerGroup, ...wide(IDS.length) };
    await c.queen.configure(queue, { retryDelay: 0, ...options });
    await c.queen.push(queue, IDS);
    const { messages, partitionId } = await c.queen.take(queue, IDS, parameters);
    const itemOf = ([id, status]) => ({ transactionId: id, partitionId: messages[IDS.indexOf(id)].partitionId, status });
    return {
        queue,
        partitionId,
        pop: () => c.queen.pop(queue, parameters),
        async ack(...marks) {
            const answer = await send(marks.map((mark) => itemOf(mark.split(' '))), consumerGroup);
            const results = answer.json.results ?? answer.json;
            assert.ok(results.every(({ success }) => success), answer.text);
            return { results, warning: answer.headers['queen-warning'] };
        },
        /* Resolves to the ids that come again, and those that are dead. */
        async outcome() {
            await expireLeases(c.instance, queue);
            const again = [];
            for (let answer; (answer = await c.queen.pop(queue, parameters)).status === 200;) {
                again.push(...answer.json.messages.map(({ transactionId }) => transactionId));
                await new Batch(c.queen, answer.json).complete();
            }
            const dead = (await c.queen.dlq({ queue })).json.messages.map(({ transactionId }) => transactionId);
            return { again: again.sort().join(''), dead: dead.sort().join('') };
        },
    };
}

for (const [name, settings] of Object.entries({ 'acks without a group': {}, "a group's transactions": { consumerGroup: 'g', send: transaction } })) {
    describe(`${name}, after a nack has ended the lease`, { concurrency: 4 }, () => {
        for (const nack of ['failed', 'retry']) {
            for (const status of STATUSES) {
                it(`${nack}, then ${status} for the next message, loses neither`, async () => {
                    const { ack, outcome } = await delivered(settings);
                    await ack(`a ${nack}`);
                    const { results: [result], warning } = await ack(`b ${status}`);
                    assert.deepEqual(await outcome(), { again: 'abcd', dead: '' });
                    assert.deepEqual([result.dlq, result.redelivers], [false, status === 'completed' || undefined]);
                    if (status === 'completed' || status === 'dlq') assert.match(warning ?? '', /was not counted/);
                });
            }
        }

        it('dlq does not pass the rest of a batch whose first message is dead', async () => {
            const { ack, outcome } = await delivered(settings);
            await ack('a dlq');
            await ack('c dlq');
            assert.deepEqual(await outcome(), { again: 'bcd', dead: 'a' });
        });

        for (const [marks, expected, options] of [
            [['a retry', 'c retry', 'b completed'], { again: 'abcd', dead: '' }],
            [['b retry', 'a retry', 'a completed', 'c completed'], { again: 'bcd', dead: '' }],
            [['b failed', 'a dlq', 'c completed'], { again: 'bcd', dead: 'a' }],
            [['a dlq', 'c dlq', 'd completed'], { again: 'bcd', dead: 'a' }],
            [['a failed', 'c failed', 'd completed'], { again: 'bcd', dead: '' }, { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }],
            [['b retry', 'a failed', 'c completed'], { again: 'abcd', dead: '' }, { retryMode: 'later' }],
        ]) {
            it(`${marks.join(', ')} loses none of the nacked messages`, async () => {
                const { ack, outcome } = await delivered({ ...settings, options });
                let last;
                for (const mark of marks) last = await ack(mark);
                assert.deepEqual(await outcome(), expected);
                assert.match(last.warning ?? '', /was not counted/);
            });
        }

        it('a call counts up to the nacked message', async () => {
            const { ack, outcome } = await delivered(settings);
            await ack('b failed');
            const { results } = await ack('a completed', 'c completed', 'd dlq');
            assert.deepEqual(results.map(({ redelivers }) => redelivers), [undefined, true, undefined]);
            assert.deepEqual(await outcome(), { again: 'bcd', dead: '' });
        });

        it('a call that names the nacked message passes it', async () => {
            const { ack, outcome } = await delivered(settings);
            await ack('a failed');
            assert.equal((await ack('a completed', 'b completed', 'c dlq')).warning, undefined);
            assert.deepEqual(await outcome(), { again: 'd', dead: 'c' });
        });

        it('a consumer that acks each message by itself gets to the end, and loses none', async () => {
            const { ack, pop, outcome } = await delivered({ ...settings, options: { retryLimit: 1 } });
            for (let round = 0; round < 2; round++) {
                for (const mark of ['a failed', 'b dlq', 'c completed']) await ack(mark);
                await pop();
            }
            assert.deepEqual(await outcome(), { again: 'd', dead: 'ab' });
        });
    });
}

describe('an ack without a lease id still commits an offset', { concurrency: 4 }, () => {
    const STATES = {
        'in a live batch': () => {},
        'in an expired batch': ({ queue }) => expireLeases(c.instance, queue),
        'in a batch that a failure has brought back': async ({ ack, pop }) => {
            await ack('a failed');
            await pop();
        },
    };
    for (const [state, reach] of Object.entries(STATES)) {
        for (const status of ['completed', 'dlq']) {
            it(`${status} ${state}`, async () => {
                const batch = await delivered();
                await reach(batch);
                await batch.ack(`c ${status}`);
                assert.deepEqual(await batch.outcome(), { again: 'd', dead: status === 'dlq' ? 'c' : '' });
            });
        }
    }

    it('completed over messages that have not been delivered', async () => {
        const { queue, partitionId, ack, outcome } = await delivered();
        await ack('d dlq');
        await c.queen.push(queue, ['e', 'f', 'g']);
        const answer = await c.queen.ack({ transactionId: 'f', partitionId, status: 'completed' });
        assert.equal(answer.headers['queen-warning'], undefined);
        assert.deepEqual(await outcome(), { again: 'g', dead: 'd' });
    });

    it('completed for each message before a nacked one', async () => {
        const { ack, outcome } = await delivered();
        await ack('c failed');
        for (const mark of ['a completed', 'b completed']) assert.equal((await ack(mark)).warning, undefined);
        assert.deepEqual(await outcome(), { again: 'cd', dead: '' });
    });

    for (const status of ['completed', 'dlq']) {
        it(`${status} over a nacked message that has been deleted`, async () => {
            const { queue, partitionId, ack, outcome } = await delivered({ options: { maxWaitTimeSeconds: HOUR } });
            await ack('a retry');
            await expireAll(c.instance, queue);
            await c.queen.push(queue, ['e', 'f']);
            const answer = await c.queen.ack({ transactionId: 'e', partitionId, status });
            assert.equal(answer.headers['queen-warning'], undefined);
            assert.deepEqual(await outcome(), { again: 'f', dead: status === 'dlq' ? 'e' : '' });
        });
    }
});

describe('where messages are retried by themselves', { concurrency: 4 }, () => {
    for (const [kind, options] of Object.entries({ jobs: { profile: 'jobs' }, 'retryMode later': { retryMode: 'later' } })) {
        it(`${kind}: acks after a failure act, and keep the failed message`, async () => {
            const { ack, outcome } = await delivered({ options });
            for (const mark of ['a failed', 'b dlq', 'c completed', 'd completed']) await ack(mark);
            assert.deepEqual(await outcome(), { again: 'a', dead: 'b' });
        });
    }

    it('retryMode later: a message that was given back is kept too', async () => {
        const { ack, outcome } = await delivered({ options: { retryMode: 'later' } });
        await ack('a retry');
        await ack('b completed', 'c failed');
        await ack('d dlq');
        assert.deepEqual(await outcome(), { again: 'abc', dead: 'd' });
    });
});
