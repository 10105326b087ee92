// Retry pauses, the budget per message, maxDeliveries, maxSize and priorities.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { endRetryPause, expireLeases, storedCursor } from '../../lib/internals/cursors.mjs';
import { assertError, ERROR_LEASE, unique, useQueen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const HOUR = 3600000;
const PAUSED = { retryDelay: HOUR };
const ids = (answer) => answer.json.messages.map((m) => m.transactionId);

describe('failing work', { concurrency: 4 }, () => {
    // Without the fallback poll, only the end of a pause can wake a parked poll.
    const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000' } });
    const make = async (messages, options) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, messages);
        return queue;
    };
    const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages;
    const fail = async (queue, messages, parameters, queen = c.queen) => {
        const batch = await queen.take(queue, messages, parameters);
        await batch.ack([[messages[0], 'failed']]);
        return batch;
    };
    const expire = ({ leaseId }) => expireLeases(c.instance, { leaseId }, 0);

    /* Ends the partition's pause, and resolves to its length in hours. */
    const endPause = async ({ partitionId }) => Math.round(await endRetryPause(c.instance, { partitionId }) / 3600) || 0; // never -0

    /* Drains the queue with a consumer that crashes on "poison". Resolves to the deliveries. */
    async function drain(queue, parameters, queen = c.queen) {
        const deliveries = [];
        for (let answer; (answer = await queen.pop(queue, parameters)).status === 200;) {
            assert.ok(deliveries.push(ids(answer).join()) < 20, 'the partition is blocked');
            if (ids(answer).includes('poison')) await expire(answer.json);
            else await queen.ackBatch(answer.json.messages);
        }
        return deliveries;
    }

    it('a pause closes the partition to every pop of that group only', async () => {
        const namespace = unique();
        const queue = await make(['a'], { ...PAUSED, namespace });
        await fail(queue, ['a']);
        await c.queen.push(queue, ['b']);
        for (const parameters of [{ batch: 1 }, {}, { autoAck: true }, { partitions: 5 }, { wait: true, timeout: 200 }]) await c.queen.nothing(queue, parameters);
        assert.equal((await c.queen.popPartition(queue, 'Default')).status, 204);
        assert.equal((await c.queen.popDiscover({ namespace })).status, 204);
        const conflating = { consumerGroup: 'g', conflation: true };
        await fail(queue, ['b'], conflating);
        assert.deepEqual(ids(await c.queen.pop(queue, conflating)), []);
        await c.queen.push(queue, ['c'], 'other');
        await c.queen.take(queue, ['c']);
    });

    it('a parked poll wakes when the pause ends', async () => {
        const queue = await make(['a'], { ...PAUSED, retryDelay: 300 });
        let batch = await c.queen.take(queue, ['a']);
        for (let attempt = 2; attempt <= 4; attempt++) {
            [batch] = await Promise.all([c.queen.take(queue, ['a'], {}, { waitMs: 20000 }), batch.ack([['a', 'failed']])]);
            assert.equal(batch.messages[0].deliveryAttempt, attempt);
            const { leasedAt, releasedAt } = await storedCursor(c.instance, batch);
            assert.ok(releasedAt !== null && leasedAt >= releasedAt);
        }
    });

    it('pauses grow up to the cap, and none follows retry, an expiry or a dead letter', async () => {
        const queue = await make(['a', 'b'], { ...PAUSED, retryLimit: 4, retryBackoff: 2, retryDelayMax: 5 * HOUR });
        for (const hours of [1, 2, 4, 5]) assert.equal(await endPause(await fail(queue, ['a', 'b'])), hours);
        await expire(await c.queen.take(queue, ['a', 'b']));
        await (await c.queen.take(queue, ['a', 'b'])).ack([['a', 'retry']]);
        await fail(queue, ['a', 'b']);
        assert.equal(await endPause(await fail(queue, ['b'])), 1);
    });

    it('a failed ack in a transaction pauses too', async () => {
        const queue = await make(['a'], PAUSED);
        const { partitionId, leaseId } = await c.queen.take(queue, ['a']);
        await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', transactionId: 'a', partitionId, leaseId, status: 'failed' }] });
        await c.queen.nothing(queue);
        assert.equal(await endPause({ partitionId }), 1);
    });

    for (const [retryScope, dead] of [['batch', ['b', 'd']], ['message', []]]) {
        it(`retryScope ${retryScope}: ${dead.length} of the messages that fail once are dead-lettered`, async () => {
            const queue = await make(['a', 'b', 'c', 'd'], { retryScope, retryLimit: 1 });
            for (const failing of ['a', 'b', 'c', 'd']) {
                const { messages } = (await c.queen.pop(queue)).json;
                await c.queen.ackBatch(messages.map((m) => ({ ...m, status: m.transactionId === failing ? 'failed' : 'completed' })));
            }
            assert.deepEqual((await letters(queue)).map((m) => m.transactionId).sort(), dead);
        });
    }

    it('retryScope message still dead-letters a message that keeps failing', async () => {
        const queue = await make(['a'], { retryScope: 'message', retryLimit: 1 });
        await fail(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).ack([['a', 'retry']]);
        await fail(queue, ['a']);
        assert.equal((await letters(queue))[0].retryCount, 1);
    });

    it('maxDeliveries isolates the poison, and batches resume behind its batch', async () => {
        const queue = await make(['a'], { maxDeliveries: 2 });
        await c.queen.push(queue, ['poison', 'b', 'c', 'd']);
        assert.deepEqual(await drain(queue, { batch: 3 }), ['a,poison,b', 'a,poison,b', 'a', 'poison', 'poison', 'b', 'c,d']);
        assert.deepEqual((await letters(queue)).map((m) => [m.data, m.errorMessage]),
            [[{ t: 'poison' }, 'maxDeliveries reached: the lease kept expiring']]);
    });

    it('maxDeliveries spares the other partitions of a pop', async () => {
        const queue = await make(['poison'], { maxDeliveries: 1 });
        for (const name of ['a', 'b']) await c.queen.push(queue, [name], name);
        assert.deepEqual((await drain(queue, { partitions: 3 })).slice(1).sort(), ['a', 'b', 'poison']);
        assert.deepEqual((await letters(queue)).map((m) => m.transactionId), ['poison']);
    });

    it('maxDeliveries counts only expiries, and drops when dead letters are off', async () => {
        const queue = await make(['poison', 'a'], { maxDeliveries: 2, deadLetterQueue: false, dlqAfterMaxRetries: false });
        await fail(queue, ['poison'], { batch: 1 });
        assert.deepEqual(await drain(queue, { batch: 1 }), ['poison', 'poison', 'a']);
        assert.deepEqual(await letters(queue), []);
    });

    it('a seek restarts the count of maxDeliveries', async () => {
        const queue = await make(['poison', 'a'], { maxDeliveries: 2 });
        const group = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };
        for (let i = 0; i < 2; i++) await expire(await c.queen.take(queue, ['poison'], group));
        const seek = await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: '2000-01-01T00:00:00Z' });
        assert.equal(seek.status, 200, seek.text);
        for (let i = 0; i < 2; i++) await expire(await c.queen.take(queue, ['poison'], group));
        await c.queen.take(queue, ['a'], group);
    });

    it('a parked poll files the poison and gets the next message', async () => {
        const queue = await make(['poison', 'a'], { maxDeliveries: 1, leaseTime: 1 });
        await c.queen.take(queue, ['poison'], { batch: 1 });
        await c.queen.take(queue, ['a'], { batch: 1 }, { waitMs: 20000 });
    });

    it('a late nack is not taken for the dead letter that its pop has filed', async () => {
        const queue = await make(['m'], { dedupWindowSeconds: 0, maxDeliveries: 1, retryLimit: 0, deadLetterQueue: true });
        const pop = { consumerGroup: 'g', batch: 1 };
        await c.queen.push(queue, ['m']);
        await (await c.queen.take(queue, ['m'], { ...pop, leaseSeconds: 1 })).expired();
        const copy = await c.queen.take(queue, ['m'], pop, { waitMs: 30000 });
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true });
        assert.equal((await copy.ack([['m', 'failed']]))[0].error, ERROR_LEASE);
    });

    it('priority orders the queues of a discovery pop', async () => {
        const namespace = unique();
        await make(['low'], { namespace, priority: -1 });
        await make(['plain'], { namespace });
        await make(['high'], { namespace, priority: 5 });
        for (const id of ['high', 'plain', 'low']) assert.deepEqual(ids(await c.queen.popDiscover({ namespace })), [id]);
        assert.equal((await c.queen.popDiscover({ namespace })).status, 204);
        assert.deepEqual(ids(await c.queen.popDiscover({ namespace, consumerGroup: 'g', partitions: 2 })), ['high', 'plain']);
    });

    it('maxSize refuses a whole request until consumers make room', async () => {
        const queue = await make(['a', 'b'], { maxSize: 3 });
        const free = await make(['a', 'b'], {});
        const items = [{ queue: free, payload: 1 }, { queue, payload: 1 }, { queue, partition: 'other', payload: 1 }];
        const batch = await c.queen.take(queue, ['a', 'b']);
        for (const answer of await Promise.all(Array.from({ length: 8 }, () => c.queen.pushItems(items)))) {
            assertError(answer, 429, /2 pending and 2 new messages exceed maxSize 3/);
            assert.deepEqual([answer.headers['retry-after'], answer.json.queue], ['1', queue]);
        }
        await c.queen.take(free, ['a', 'b']);
        await batch.complete();
        await c.queen.nothing(queue);
        assertError(await c.queen.pushItems([...items, ...items]), 413, /split the request/);
        await c.queen.push(queue, ['c', 'd', 'e']);
    });

    it('maxSize holds for concurrent pushes, and duplicates use no room', async () => {
        const queue = await make(['a'], { maxSize: 10 });
        await c.queen.pushItems([{ queue, payload: 1, transactionId: 'a' }]);
        const answers = await Promise.all(Array.from({ length: 30 }, (_, n) => c.queen.pushItems([{ queue, partition: `p${n % 4}`, payload: n }])));
        assert.deepEqual([201, 429].map((status) => answers.filter((a) => a.status === status).length), [9, 21]);
    });

    it('maxSize refuses a transaction, unless it also acks from that queue', async () => {
        const queue = await make(['a'], { maxSize: 1 });
        const operations = [{ type: 'push', queue, payload: 1, transactionId: 'b' }];
        assertError(await c.queen.post('/api/v1/transaction', { operations }), 429);
        const { partitionId, leaseId } = await c.queen.take(queue, ['a']);
        operations.push({ type: 'ack', transactionId: 'a', partitionId, leaseId });
        await c.queen.post('/api/v1/transaction', { operations });
        await c.queen.take(queue, ['b']);
    });

    describe('defaults of a host', () => {
        const env = { QUEEN_DEFAULT_RETRY_SCOPE: 'message', QUEEN_DEFAULT_MAX_DELIVERIES: '1' };
        const far = useFarHost(c, { workers: 1, env });

        it('apply to queues that do not choose', async () => {
            const queue = await make(['a', 'poison'], { retryDelay: HOUR, retryLimit: 1 });
            assert.equal(await endPause(await fail(queue, ['a', 'poison'], {}, far.queen)), 1);
            await far.queen.configure(queue, { retryDelay: 0 });
            await (await far.queen.take(queue, ['a', 'poison'])).ack([['a', 'completed'], ['poison', 'failed']]);
            assert.deepEqual(await drain(queue, { batch: 1 }, far.queen), ['poison']);
        });

        it('are checked', async () => {
            for (const name of Object.keys(env)) {
                const { code, output } = await queenctl('', ['config'], { [name]: "it's" });
                assert.ok(code !== 0 && output.includes(name), output);
            }
        });
    });

    it('options are checked, reported when set, and warned about when not in effect', async () => {
        const queue = unique();
        const configure = (options) => c.queen.post('/api/v1/configure', { queue, options });
        for (const bad of [{ retryScope: 'x' }, { maxDeliveries: -1 }, { maxDeliveries: 'x' }, { retryBackoff: 0 }]) {
            assertError(await configure(bad), 400, new RegExp(Object.keys(bad)[0]));
        }
        assert.equal((await configure({ retryBackoff: 2 })).json.options.retryBackoff, 2);
        assert.match((await configure({ ttl: 2 })).headers['queen-warning'], /maxWaitTimeSeconds/);
        assert.equal((await configure(PAUSED)).headers['queen-warning'], undefined);
        const { options } = (await configure({ retryBackoff: null })).json;
        assert.equal(options.retryBackoff, undefined);
    });
});
