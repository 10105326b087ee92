// A consumer that keeps crashing or failing: what why says about it, and that the remedy works.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { expireLeases } from '../../lib/old_queue.mjs';
import { Batch, TIME, unique, useQueen } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const ORDERS = Array.from({ length: 12 }, (_, i) => `m${i + 1}`);

describe('crash loops and last errors', { concurrency: 4 }, () => {
    const c = useQueen();
    const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const cursor = async (queue) => (await why(queue)).partitions[0];
    const filled = async (options = {}) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ORDERS);
        return queue;
    };
    /* A consumer that dies on m7. Returns false when there was nothing to pop. */
    const consume = async (queue, parameters, done = [], acksEach = false) => {
        const answer = await c.queen.pop(queue, { ...G, ...parameters });
        if (answer.status === 204) return false;
        const batch = new Batch(c.queen, answer.json);
        const ids = batch.messages.map((m) => m.transactionId);
        const dies = ids.includes('m7');
        const handled = !dies ? ids : acksEach ? ids.slice(0, ids.indexOf('m7')) : [];
        if (handled.length > 0) await batch.ack(handled.map((id) => [id, 'completed']));
        done.push(...handled);
        if (dies) await expireLeases(c.instance, queue);
        return true;
    };

    for (const maxDeliveries of [0, 9]) {
        it(`recognises the loop between and during leases, with maxDeliveries ${maxDeliveries}`, async () => {
            const queue = await filled({ maxDeliveries });
            await consume(queue, { batch: 10 });
            assert.equal((await cursor(queue)).state, 'lease_expired');
            await consume(queue, { batch: 10 });
            const between = await cursor(queue);
            await c.queen.pop(queue, { ...G, batch: 10 });
            const during = await cursor(queue);
            assert.deepEqual([between.leasedUntil, TIME.test(during.leasedUntil)], [null, true]);
            for (const found of [between, during]) {
                assert.deepEqual([found.state, found.expiries, found.batchSize, found.suspects],
                    ['crash_loop', 2, 10, { from: 0, to: 9, otherPartitions: 0, headOnly: false }]);
                assert.match(found.remedy, maxDeliveries ? /lower maxDeliveries/ : /^Set maxDeliveries/);
                assert.doesNotMatch(found.remedy, /dead-letter the head|remove/);
            }
            assert.equal((await why(queue)).maxDeliveries, maxDeliveries || null);
        });
    }

    for (const [name, parameters, acksEach] of [
        ['acks whole batches', { batch: 10 }, false],
        ['acks each message', { batch: 10 }, true],
        ['pops several partitions', { batch: 20, partitions: 3 }, false],
    ]) {
        it(`sets aside only the poison when maxDeliveries is set in mid-loop, and the consumer ${name}`, async () => {
            const queue = await filled();
            const others = parameters.partitions ? ['x', 'y'] : [];
            for (const id of others) await c.queen.push(queue, [id], id);
            const done = [];
            for (let i = 0; i < 4; i++) await consume(queue, parameters, done, acksEach);
            const looping = (await why(queue)).partitions;
            assert.deepEqual(looping.map((p) => [p.state, p.suspects.otherPartitions, p.suspects.headOnly]),
                [0, ...others].map(() => ['crash_loop', others.length, false]));

            await c.queen.configure(queue, { maxDeliveries: 2 });
            for (let pops = 0; (await why(queue)).pending > 0; pops++) {
                assert.ok(pops < 30, 'the loop ends');
                await consume(queue, parameters, done, acksEach);
            }
            assert.deepEqual(done.filter((id) => !others.includes(id)), ORDERS.filter((id) => id !== 'm7'));
            assert.deepEqual(done.filter((id) => others.includes(id)).sort(), others);
            assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.transactionId), ['m7']);
        });
    }

    it('blames the head if it is delivered alone, and gives it its tries after maxDeliveries is set', async () => {
        const queue = await filled();
        for (let i = 0; i < 9; i++) await consume(queue, { batch: 1 });
        const found = await cursor(queue);
        assert.deepEqual([found.head.transactionId, found.expiries, found.suspects.headOnly], ['m7', 3, true]);
        assert.match(found.remedy, /dead-letter the head/);
        await c.queen.configure(queue, { maxDeliveries: 2 });
        await (await c.queen.take(queue, ['m7'], { ...G, batch: 1 })).complete();
        assert.deepEqual([(await cursor(queue)).state, (await cursor(queue)).expiries], ['waiting', 0]);
    });

    it('does not offer maxDeliveries to a conflating group', async () => {
        const queue = unique();
        await c.queen.push(queue, ['m6', 'm7']);
        for (let i = 0; i < 2; i++) await consume(queue, { conflation: true });
        const found = await cursor(queue);
        assert.deepEqual([found.state, found.suspects], ['crash_loop', { from: 1, to: 1, otherPartitions: 0, headOnly: false }]);
        assert.doesNotMatch(found.remedy, /maxDeliveries/);
    });

    const lateAcks = {
        ack: (batch) => batch.ack([['m1', 'completed']]),
        transaction: ({ partitionId, leaseId }) => c.queen.post('/api/v1/transaction', {
            operations: [{ type: 'ack', consumerGroup: 'g', transactionId: 'm1', partitionId, leaseId }],
        }),
    };
    for (const [route, ackLate] of Object.entries(lateAcks)) {
        it(`tells a slow consumer by its late ${route}, until two more leases expire in silence`, async () => {
            const queue = await filled();
            const take = () => c.queen.take(queue, ['m1', 'm2'], { ...G, batch: 2 });
            const states = [];
            const after = async (step) => {
                const result = await step;
                const { state, slowConsumer, remedy } = await cursor(queue);
                assert.equal(/^Raise leaseTime/.test(remedy), slowConsumer === true, remedy);
                states.push(slowConsumer ? `${state}, slow` : state);
                return result;
            };
            const first = await take();
            await after(ackLate(new Batch(c.queen, { ...first.json, leaseId: '0198f2c1-9a7b-7d20-8e31-4c5d6e7f8a90' })));
            await expireLeases(c.instance, queue);
            const second = await take();
            await after(ackLate(first));
            await after(expireLeases(c.instance, queue));
            await ackLate(second);
            await after(take());
            await expireLeases(c.instance, queue);
            const last = await after(take());
            await ackLate(second);
            await last.complete();
            await after(c.queen.take(queue, ['m3'], { ...G, batch: 1 }));
            assert.deepEqual(states, ['leased', 'leased, slow', 'lease_expired, slow', 'leased, slow', 'crash_loop', 'leased']);
        });
    }

    it('takes a late transaction for all its partitions', async () => {
        const queue = unique();
        for (const id of ['a', 'b']) await c.queen.push(queue, [id], id);
        const { messages } = await c.queen.take(queue, ['a', 'b'], { ...G, partitions: 2 });
        await expireLeases(c.instance, queue);
        await c.queen.post('/api/v1/transaction', {
            operations: messages.map(({ transactionId, partitionId, leaseId }) => ({ type: 'ack', consumerGroup: 'g', transactionId, partitionId, leaseId })),
        });
        assert.deepEqual((await why(queue)).partitions.map((p) => p.slowConsumer), [true, true]);
    });

    it('does not take nacks for crashes', async () => {
        const queue = await filled();
        for (const status of ['retry', 'failed', 'retry']) await (await c.queen.take(queue, ['m1'], { ...G, batch: 1 })).ack([['m1', status]]);
        await c.queen.take(queue, ['m1'], { ...G, batch: 1 });
        const { state, attempts, expiries } = await cursor(queue);
        assert.deepEqual([state, attempts, expiries], ['leased', 4, 0]);
    });

    const detail = async (batch, id) => (await c.queen.get(`/api/v1/messages/${batch.partitionId}/${id}`)).json;
    const item = ({ partitionId, leaseId }, transactionId, status, error) => ({ partitionId, leaseId, consumerGroup: 'g', transactionId, status, error });
    const nacks = {
        ack: async (batch, error) => {
            await c.queen.ack(item(batch, 'm1', 'completed'));
            await c.queen.ack(item(batch, 'm2', 'failed', error));
        },
        batch: (batch, error) => batch.ack([['m3', 'failed', 'a later one'], ['m1', 'completed'], ['m2', 'retry', error]]),
        transaction: (batch, error) => c.queen.post('/api/v1/transaction', {
            operations: [item(batch, 'm1', 'completed'), item(batch, 'm3', 'failed', 'a later one'), item(batch, 'm2', 'failed', error)]
                .map((ack) => ({ type: 'ack', ...ack })),
        }),
    };
    for (const [route, nack] of Object.entries(nacks)) {
        it(`shows the error of a nack by ${route} until the message is completed`, async () => {
            const queue = await filled();
            const first = await c.queen.take(queue, ['m1', 'm2', 'm3'], { ...G, batch: 3 });
            await nack(first, 'card "declined"\n<b>');
            const { lastError } = await cursor(queue);
            assert.deepEqual([lastError.error, lastError.offset, TIME.test(lastError.at)], ['card "declined"\n<b>', 1, true]);
            assert.deepEqual((await detail(first, 'm2')).lastErrors, [{ consumerGroup: 'g', ...lastError }]);
            assert.equal((await detail(first, 'm3')).lastErrors, undefined);

            const second = await c.queen.take(queue, ['m2'], { ...G, batch: 1 });
            assert.deepEqual((await cursor(queue)).lastError, lastError);
            await second.complete();
            assert.deepEqual([(await cursor(queue)).lastError, (await detail(first, 'm2')).lastErrors], [null, undefined]);
            assert.deepEqual((await storedCursors(c.instance, queue)).filter(({ lastError }) => lastError !== null), []);
        });
    }

    it('cuts a long error, and forgets it at a seek', async () => {
        const queue = await filled();
        await (await c.queen.take(queue, ['m1'], { ...G, batch: 1 })).ack([['m1', 'failed', `\0${'€'.repeat(50000)}`]]);
        assert.equal((await cursor(queue)).lastError.error, `\ufffd${'€'.repeat(499)}`);
        await c.queen.take(queue, ['m1'], { ...G, batch: 1, autoAck: true });
        assert.equal((await cursor(queue)).lastError, null);
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: '2020-01-01T00:00:00Z' });
        assert.equal((await cursor(queue)).lastError, null);
    });
});
