// A nack without a lease id acts on an open message that nobody holds.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, wide, workOff } from '../../lib/jobs.mjs';
import { ERROR_UNRESOLVABLE, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const IDS = ['a', 'b', 'c'];

const ROUTES = {
    ack: (ack) => c.queen.ack(ack),
    'batch ack': (ack) => c.queen.ackBatch([ack], ack.consumerGroup),
    transaction: (ack) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ack }] }),
};

const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages.map(({ transactionId, data, errorMessage }) => [transactionId, data?.t, errorMessage]);
const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;

/* The queue's messages were delivered and given back, so no lease is left. */
async function givenBack(options = {}) {
    const queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.push(queue, IDS);
    const batch = await c.queen.take(queue, IDS, { batch: 3 });
    await batch.ack([['a', 'retry']]);
    return { queue, messages: batch.messages };
}

/* The queue has a group, and none of these jobs was delivered. */
async function listedJobs(ids, options) {
    const queue = await jobQueue(c.queen, ['first'], options);
    await (await c.queen.take(queue, ['first'])).complete();
    await c.queen.push(queue, ids);
    const routes = jobRoutes(c.queen, queue);
    return { queue, job: async (id) => ({ transactionId: id, partitionId: (await routes.get(id)).json.partitionId }), state: async (id) => (await routes.get(id)).json.state };
}

for (const [route, send] of Object.entries(ROUTES)) {
    /* Resolves to whether the message became a dead letter. */
    async function nack(message, status, rest) {
        const answer = await send(ackOf(message, status, { leaseId: undefined, ...rest }));
        const [result] = answer.json.results ?? answer.json;
        assert.equal(result?.success, true, answer.text);
        return result.dlq;
    }

    describe(`${route} without a lease id, in an ordered partition`, () => {
        for (const retryMode of [undefined, 'later']) {
            it(`dlq files the message${retryMode ? ' under retryMode later' : ''}`, async () => {
                const { queue, messages } = await givenBack({ retryMode });
                assert.equal(await nack(messages[0], 'dlq', { error: 'poison' }), true);
                assert.deepEqual(await letters(queue), [['a', 'a', 'poison']]);
                await c.queen.take(queue, ['b', 'c'], { batch: 3 });
            });
        }

        it('failed uses the retries, and then files it', async () => {
            const { queue, messages } = await givenBack({ retryLimit: 2 });
            assert.deepEqual([await nack(messages[0], 'failed'), await nack(messages[0], 'failed')], [false, false]);
            assert.equal((await why(queue)).partitions[0].retriesUsed, 2);
            assert.equal(await nack(messages[0], 'failed', { error: 'third' }), true);
            assert.deepEqual(await letters(queue), [['a', 'a', 'third']]);
            await c.queen.take(queue, ['b', 'c'], { batch: 3 });
        });

        it('failed steps aside under retryMode later, and the messages before it are kept', async () => {
            const { queue, messages } = await givenBack({ retryMode: 'later', retryDelay: 1000 * HOUR });
            await nack(messages[1], 'failed');
            assert.deepEqual((await workOff(c.queen, queue, 2)).flat().sort(), ['a', 'c']);
            await c.queen.nothing(queue);
            await hastenJobs(c.queen, queue);
            await c.queen.take(queue, ['b'], {}, { waitMs: 60000 });
        });

        it('retry holds the partition for its delay', async () => {
            const { queue, messages } = await givenBack();
            await nack(messages[0], 'retry', { delaySeconds: HOUR });
            assert.deepEqual((await why(queue)).partitions.map(({ state, retriesUsed }) => [state, retriesUsed]), [['retry_pause', 0]]);
            await c.queen.nothing(queue);
        });

        it('dlq beyond an expired batch does not pass it, and warns', async () => {
            const queue = unique();
            await c.queen.push(queue, IDS);
            const { messages: [first] } = await c.queen.take(queue, ['a'], { batch: 1 });
            await expireLeases(c.instance, queue);
            const answer = await send(ackOf(first, 'dlq', { leaseId: undefined, transactionId: 'b', error: 'poison' }));
            assert.match(answer.headers['queen-warning'] ?? '', /was not counted/);
            assert.deepEqual(await letters(queue), []);
            await c.queen.take(queue, IDS, { batch: 3 });
        });

        for (const deadLetterQueue of [true, false]) {
            it(`the last failed does not ${deadLetterQueue ? 'file' : 'drop'} a message behind open ones`, async () => {
                const { queue, messages } = await givenBack({ retryLimit: 0, deadLetterQueue, dlqAfterMaxRetries: deadLetterQueue });
                const answer = await send(ackOf(messages[2], 'failed', { leaseId: undefined }));
                await c.queen.take(queue, IDS, { batch: 3 });
                assert.match(answer.headers['queen-warning'] ?? '', /was not counted/);
            });
        }

        it('a late failed beyond an expired batch does not die of the failures of another message', async () => {
            const { queue, messages } = await givenBack({ retryLimit: 1 });
            await (await c.queen.take(queue, ['a'], { batch: 1 })).ack([['a', 'failed']]);
            await c.queen.take(queue, ['a'], { batch: 1 });
            await expireLeases(c.instance, queue);
            assert.equal(await nack(messages[2], 'failed'), false);
            await c.queen.take(queue, ['a'], { batch: 1 });
        });

        it('the last failed within an expired batch warns of what it passes', async () => {
            const { queue, messages } = await givenBack({ retryLimit: 0 });
            await c.queen.take(queue, IDS, { batch: 3 });
            await expireLeases(c.instance, queue);
            const answer = await send(ackOf(messages[1], 'failed', { leaseId: undefined }));
            assert.match(answer.headers['queen-warning'] ?? '', /also completed the open messages before/);
            await c.queen.take(queue, ['c'], { batch: 3 });
        });

        it('a batch that is failed message by message uses one retry, and loses nothing', async () => {
            const { queue, messages } = await givenBack({ retryLimit: 1 });
            await nack(messages[0], 'failed');
            for (const message of messages.slice(1)) {
                const answer = await send(ackOf(message, 'failed', { leaseId: undefined }));
                assert.match(answer.headers['queen-warning'] ?? '', /was not counted/);
            }
            assert.equal((await why(queue)).partitions[0].retriesUsed, 1);
            await c.queen.take(queue, IDS, { batch: 3 });
        });
    });

    describe(`${route} without a lease id, in a job queue`, () => {
        it('failed counts for a job that waits for its retry, and then files it', async () => {
            const queue = await jobQueue(c.queen, ['a'], { retryLimit: 2, retryDelay: 1000 * HOUR });
            const batch = await c.queen.take(queue, ['a']), [job] = batch.messages;
            await batch.ack([['a', 'failed']]);
            assert.deepEqual([await nack(job, 'failed'), await nack(job, 'failed', { error: 'third' })], [false, true]);
            assert.deepEqual(await letters(queue), [['a', 'a', 'third']]);
            assert.equal((await why(queue)).pending, 0);
        });

        it('retry sets the time of a waiting job, and takes back no attempt', async () => {
            const queue = await jobQueue(c.queen, ['a'], { retryDelay: 1000 * HOUR });
            const batch = await c.queen.take(queue, ['a']);
            await batch.ack([['a', 'failed']]);
            await nack(batch.messages[0], 'retry', { unstarted: true });
            assert.equal((await c.queen.take(queue, ['a'])).messages[0].deliveryAttempt, 2);
        });

        it('dlq files a job that was never delivered, and no other', async () => {
            const { queue, job, state } = await listedJobs(IDS);
            const b = await job('b');
            assert.equal(await nack(b, 'dlq', { error: 'poison' }), true);
            assert.deepEqual([await letters(queue), await state('b'), (await why(queue)).pending], [[['b', 'b', 'poison']], 'dead', 2]);
            assert.deepEqual((await workOff(c.queen, queue, 2)).flat(), ['a', 'c']);
            await c.queen.nothing(queue, wide(3));
        });

        it('failed pauses a job that was never delivered, and the others keep their order', async () => {
            const { queue, job, state } = await listedJobs([...IDS, 'd'], { retryDelay: 1000 * HOUR });
            await nack(await job('c'), 'failed', { error: 'early' });
            assert.deepEqual([await state('a'), await state('c'), (await why(queue)).pending], ['ready', 'retrying', 4]);
            assert.deepEqual((await workOff(c.queen, queue, 3)).flat(), ['a', 'b', 'd']);
            await hastenJobs(c.queen, queue);
            const batch = await c.queen.take(queue, ['c'], {}, { waitMs: 60000 });
            assert.deepEqual([batch.messages[0].deliveryAttempt, batch.messages[0].lastError], [1, 'early']);
            await batch.complete();
            await c.queen.nothing(queue, wide(3));
            assert.equal((await why(queue)).pending, 0);
        });
    });
}

describe('a job far behind the next one', () => {
    it('refuses failed, and takes dlq', async () => {
        const { queue, job } = await listedJobs(jobIds(1001));
        const last = await job('j1000');
        assert.equal((await c.queen.ack({ ...last, status: 'failed' })).json[0].error, ERROR_UNRESOLVABLE);
        assert.equal((await c.queen.ack({ ...last, status: 'dlq' })).json[0].dlq, true);
        assert.equal((await why(queue)).pending, 1000);
    });
});

describe('a message far behind the next one, under retryMode later', () => {
    it('does not make retries of all those before it', async () => {
        const { queue, messages: [first] } = await givenBack({ retryMode: 'later' });
        await c.queen.push(queue, jobIds(1001));
        const answer = await c.queen.ack(ackOf(first, 'failed', { leaseId: undefined, transactionId: 'j1000' }));
        await c.queen.take(queue, IDS, { batch: 3 });
        assert.match(answer.headers['queen-warning'] ?? '', /was not counted/);
    });
});
