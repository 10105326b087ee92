// A dead job that succeeds or is cancelled after all is no longer dead.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, hastenJobs, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

/** @import {Batch} from '../../lib/queen.mjs' */

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const BACK = { timestamp: '2000-01-01T00:00:00Z' };
const c = useQueen({ env: { RETENTION_INTERVAL: '200' } });

/** @type {(path: string, body: object) => Promise<any>} */
const post = async (path, body) => (await c.queen.post(`/api/v1/${path}`, body)).json;
/** @type {(queue: string, body?: object) => Promise<unknown>} */
const seek = (queue, body = BACK) => post(`consumer-groups/a/queues/${queue}/seek`, body);
/** @param {string} queue */
const jobs = (queue) => jobRoutes(c.queen, queue, { consumerGroup: 'a' });
/** @type {(queue: string) => Promise<string[]>} */
const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages.map((/** @type {{errorMessage: string}} */ m) => m.errorMessage);

/** The look-up, the counts and the lists agree on the state of a queue's only job. @param {string} queue @param {string} state */
async function assertOnly(queue, state) {
    const list = (await jobs(queue).list()).json;
    assert.deepEqual([(await jobs(queue).get('x')).json.state, Object.entries(list.counts).filter(([, count]) => count !== 0),
        list.jobs.map((/** @type {{state: string}} */ job) => job.state)], [state, [[state, 1]], [state]]);
}

/** @param {string} queue @param {string} state */
async function assertEnded(queue, state) {
    await assertOnly(queue, state);
    assert.equal((await post('dlq/replay', { queue })).replayed, 0);
    assert.deepEqual(await letters(queue), []);
    await c.queen.nothing(queue, A);
}

/** A queue whose job x is dead. */
async function dead(partition = 'Default') {
    const queue = await jobQueue(c.queen, []);
    await c.queen.push(queue, ['x'], partition);
    await (await c.queen.take(queue, ['x'], A)).ack([['x', 'dlq', 'broke']]);
    return queue;
}

describe('a dead job that a seek brings back', { concurrency: 4 }, () => {
    /** @type {[string, (batch: Batch) => Promise<unknown>][]} */
    const acks = [
        ['an ack', (batch) => batch.complete()],
        ['an ack with a result', (batch) => batch.ack([['x', 'completed']], { result: 1 })],
        ['a transaction', (batch) => post('transaction', { operations: [{ type: 'ack', ...ackOf(batch.messages[0], 'completed') }] })],
    ];
    for (const [how, complete] of acks) {
        it(`is completed by ${how}`, async () => {
            const queue = await dead();
            await seek(queue);
            await assertOnly(queue, 'ready');
            await complete(await c.queen.take(queue, ['x'], A));
            assert.deepEqual(await letters(queue), []);
            await assertEnded(queue, 'completed');
        });
    }

    it('is completed by autoAck', async () => {
        const queue = await dead();
        await seek(queue);
        await c.queen.take(queue, ['x'], { ...A, autoAck: true });
        await assertEnded(queue, 'completed');
    });

    it('is completed in a named partition, and its dead letter goes without a request', async () => {
        const queue = await dead('named');
        await seek(queue);
        await (await c.queen.take(queue, ['x'], A)).complete();
        await assertOnly(queue, 'completed');
        await until(async () => (await letters(queue)).length === 0, 'the dead letter is gone');
        await assertEnded(queue, 'completed');
    });

    it('is completed after a position, too', async () => {
        const queue = await dead();
        assert.equal((await post('transaction', { positions: [{ queue, partition: 'Default', consumerGroup: 'a', offset: 0 }] })).success, true);
        await (await c.queen.take(queue, ['x'], A)).complete();
        await assertEnded(queue, 'completed');
    });

    it('is completed after its group was removed and has started anew', async () => {
        const queue = await dead();
        await c.queen.request('DELETE', `/api/v1/consumer-groups/a/queues/${queue}`);
        await (await c.queen.take(queue, ['x'], A)).complete();
        await assertEnded(queue, 'completed');
    });

    for (const state of ['ready', 'running', 'retrying']) {
        it(`can be cancelled while it is ${state}`, async () => {
            const queue = await dead();
            await seek(queue);
            const batch = state === 'ready' ? null : await c.queen.take(queue, ['x'], A);
            if (state === 'retrying') await batch?.ack([['x', 'failed']], { delaySeconds: HOUR });
            await assertOnly(queue, state);
            await jobs(queue).cancel('x', { running: true });
            assert.deepEqual(await letters(queue), []);
            await assertEnded(queue, 'cancelled');
        });
    }

    for (const partition of ['Default', 'named']) {
        it(`has one dead letter when it dies again in ${partition}`, async () => {
            const queue = await dead(partition);
            await seek(queue);
            await (await c.queen.take(queue, ['x'], A)).ack([['x', 'dlq', 'again']]);
            await assertOnly(queue, 'dead');
            assert.deepEqual(await letters(queue), ['again']);
        });
    }

    for (const [how, skip] of Object.entries({
        'a seek skips it': (/** @type {string} */ queue) => seek(queue, { toEnd: true }),
        'its message is deleted': (/** @type {string} */ queue) => c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`),
    })) {
        it(`is dead again when ${how}`, async () => {
            const queue = await dead();
            await seek(queue);
            await skip(queue);
            await until(async () => (await jobs(queue).list()).json.counts.dead === 1, 'it is dead');
            await assertOnly(queue, 'dead');
            assert.deepEqual(await letters(queue), ['broke']);
        });
    }

    it('stays dead in a conflating group, which skips it', async () => {
        const queue = await jobQueue(c.queen, []), conflating = { ...A, conflation: true };
        await c.queen.push(queue, ['x'], 'named');
        await post('ack', ackOf((await c.queen.take(queue, ['x'], conflating)).messages[0], 'dlq'));
        await c.queen.push(queue, ['y'], 'named');
        await seek(queue);
        await post('ack', ackOf((await c.queen.take(queue, ['y'], conflating)).messages[0], 'completed'));
        assert.equal((await post('dlq/replay', { queue })).replayed, 1);
    });

    it('stays dead in another group', async () => {
        const queue = await dead();
        await (await c.queen.take(queue, ['x'], B)).ack([['x', 'dlq', 'of b']]);
        await seek(queue);
        await (await c.queen.take(queue, ['x'], A)).complete();
        assert.deepEqual(await letters(queue), ['of b']);
    });

    it('keeps its dead letter in a queue without jobs', async () => {
        const queue = unique();
        await c.queen.push(queue, ['x']);
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'dlq', 'broke']]);
        await seek(queue);
        await (await c.queen.take(queue, ['x'], A)).complete();
        assert.equal((await post('dlq/replay', { queue, dryRun: true })).remaining, 1);
    });
});

describe('a replay with keepId', { concurrency: 4 }, () => {
    /** @type {Record<string, (queue: string, letter: {id: string, partitionId: string}) => [string, object]>} */
    const routes = {
        'of a selection': (queue) => ['dlq/replay', { queue }],
        'of one dead letter': (_, { id }) => [`dlq/${id}/replay`, {}],
        'of one message': (_, { partitionId }) => [`messages/${partitionId}/x/retry`, {}],
    };
    for (const [name, route] of Object.entries(routes)) {
        it(`${name} runs the job under its id`, async () => {
            const queue = await dead(), [path, body] = route(queue, (await c.queen.dlq({ queue })).json.messages[0]);
            assert.match((await post(path, { ...body, keepId: true, onlyFailedGroup: false })).error, /keepId cannot be combined/);
            await post(path, { ...body, keepId: true });
            await (await c.queen.take(queue, ['x'], A)).complete();
            await assertEnded(queue, 'completed');
        });
    }
});

describe('a late ack', { concurrency: 4 }, () => {
    /** A job whose only lease has expired, so that it has ended. @param {object} [options] */
    async function outlasted(options) {
        const queue = await jobQueue(c.queen, ['x'], { maxDeliveries: 1, ...options });
        const [message] = (await c.queen.take(queue, ['x'], A)).messages;
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.nothing(queue, A);
        return { queue, ack: ackOf(message, 'completed', { result: 'late' }) };
    }

    for (const [state, options] of Object.entries({ dead: {}, cancelled: { deadLetterQueue: false, dlqAfterMaxRetries: false } })) {
        it(`completes a job that maxDeliveries has left ${state}, and may be repeated`, async () => {
            const { queue, ack } = await outlasted(options);
            await assertOnly(queue, state);
            for (let i = 0; i < 2; i++) assert.equal((await post('ack', ack))[0].success, true);
            await assertEnded(queue, 'completed');
            const { result, history } = (await jobs(queue).get('x')).json;
            assert.deepEqual([result, history.map((/** @type {{outcome: string}} */ entry) => entry.outcome)], ['late', ['expired', 'completed']]);
        });
    }

    it('leaves the job dead if it names another id', async () => {
        const { queue, ack } = await outlasted();
        await post('ack', { ...ack, transactionId: 'y' });
        await assertOnly(queue, 'dead');
    });

    it('needs a lease id', async () => {
        const { queue, ack } = await outlasted();
        await post('ack', { ...ack, leaseId: undefined });
        await assertOnly(queue, 'dead');
    });

    for (const [state, options] of Object.entries({ dead: {}, cancelled: { deadLetterQueue: false, dlqAfterMaxRetries: false } })) {
        it(`leaves a job ${state} if none of its leases has expired`, async () => {
            const queue = await jobQueue(c.queen, ['x'], { retryLimit: 1, ...options });
            const [first] = (await c.queen.take(queue, ['x'], A)).messages;
            await post('ack', ackOf(first, 'failed', { delaySeconds: HOUR }));
            await jobs(queue).run('x');
            await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']]);
            await post('ack', ackOf(first, 'completed'));
            await assertOnly(queue, state);
        });
    }

    it('does not undo the nack of its own lease', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        const [message] = (await c.queen.take(queue, ['x'], A)).messages;
        for (const status of ['dlq', 'completed']) assert.equal((await post('ack', ackOf(message, status)))[0].success, true);
        await assertOnly(queue, 'dead');
    });
});
