// Batches that the broker sized: acks keep their lease alive, and they shrink after a failure or an expiry.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { ageLeases } from '../../lib/internals/cursors.mjs';
import { expireLeases } from '../../lib/old_queue.mjs';
import { Batch, ERROR_LEASE, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const HOUR = 3600;
const AUTO = { autopilot: true, consumerGroup: 'g' };
const names = (count, prefix = 'm') => Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);
const ids = (batch) => batch.messages.map((m) => m.transactionId);

describe('leases of autopilot', { concurrency: 4 }, () => {
    const c = useQueen();
    const far = useFarHost(c, { workers: 1 });
    const filled = async (partitions, options = {}) => {
        const queue = unique();
        await c.queen.configure(queue, { leaseTime: HOUR, namespace: queue, ...options });
        for (const [partition, messages] of Object.entries(partitions)) await c.queen.push(queue, messages, partition);
        return queue;
    };
    /* The queue's leases become older by this part of their length. */
    const pass = (queue, part) => ageLeases(c.instance, queue, `${part * HOUR} s`);
    const routes = {
        'a group': (queue) => c.queen.pop(queue, AUTO),
        'no group': (queue) => c.queen.pop(queue, { autopilot: true }),
        'one partition': (queue) => c.queen.popPartition(queue, 'p', AUTO),
        'a namespace': (queue) => c.queen.popDiscover({ ...AUTO, namespace: queue }),
    };
    /* Pops until nothing is left. Resolves to the batches' ids. */
    async function drain(pop, handle) {
        const batches = [];
        for (let answer; (answer = await pop()).status === 200;) {
            const batch = new Batch(c.queen, answer.json);
            assert.ok(batches.push(ids(batch)) < 200, 'the queue is drained');
            await handle(batch);
        }
        return batches;
    }
    const failAll = (batch) => batch.ack(ids(batch).map((id) => [id, 'failed']));
    const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages.map((m) => m.transactionId);

    const acks = {
        'acks': (m) => c.queen.ack(m).then(({ json }) => json[0].success),
        'acks on another host': (m) => far.queen.ack(m).then(({ json }) => json[0].success),
        'acks without the lease id': (m) => c.queen.ack({ ...m, leaseId: undefined }).then(({ json }) => json[0].success),
        'transactions': (m) => c.queen.post('/api/v1/transaction', { operations: [{ ...m, type: 'ack' }] }).then(({ json }) => json.success),
        'dead letters': (m, last) => c.queen.ack({ ...m, status: last ? 'dlq' : 'completed' }).then(({ json }) => json[0].success),
    };
    for (const [name, ack] of Object.entries(acks)) {
        it(`${name} renew every partition of the lease, until they stop`, async () => {
            const queue = await filled({ a: ['a1', 'a2'], b: ['b1'], c: ['c1'], d: ['d1'] });
            const batch = await c.queen.take(queue, ['a1', 'a2', 'b1', 'c1', 'd1'], { ...AUTO, partitions: 4 });
            for (const i of [3, 0, 1, 2]) {
                await pass(queue, 0.9);
                await c.queen.nothing(queue, AUTO);
                const { transactionId, partitionId, leaseId, consumerGroup } = batch.messages[i];
                assert.ok(await ack({ transactionId, partitionId, leaseId, consumerGroup }, i > 0), transactionId);
            }
            await pass(queue, 1.001);
            await c.queen.take(queue, ['d1'], AUTO);
        });
    }

    it('a repeated ack renews nothing, and neither does one of a batch that the client sized', async () => {
        for (const parameters of [AUTO, { ...AUTO, batch: 2, partitions: 1 }, { consumerGroup: 'g' }]) {
            const queue = await filled({ p: ['m1', 'm2'] });
            const batch = await c.queen.take(queue, ['m1', 'm2'], parameters);
            if (parameters === AUTO) await batch.ack([['m1']]);
            await pass(queue, 0.6);
            await batch.ack([['m1']]);
            await pass(queue, 0.6);
            assert.equal((await batch.ack([['m2']]))[0].error, ERROR_LEASE);
        }
    });

    for (const [route, pop] of Object.entries(routes)) {
        it(`with ${route}, slow jobs run once and a failing one takes no other with it`, async () => {
            const queue = await filled({ p: ['first'] });
            await drain(() => pop(queue), (batch) => batch.complete());
            await c.queen.push(queue, names(3), 'p');
            assert.deepEqual(await drain(() => pop(queue), async (batch) => {
                for (const id of ids(batch)) await pass(queue, 0.6).then(() => batch.ack([[id]]));
            }), [names(3)]);

            await c.queen.push(queue, ['a', 'poison', 'b'], 'p');
            const batches = await drain(() => pop(queue), async (batch) => {
                if (batch.messages.length === 3) await c.queen.push(queue, ['c', 'd'], 'p');
                await (ids(batch).includes('poison') ? failAll(batch) : batch.complete());
            });
            assert.deepEqual(batches.map(String), ['a,poison,b', 'a', 'poison', 'poison', 'poison', 'poison', 'b', 'c,d']);
            assert.deepEqual(await letters(queue), ['poison']);
        });
    }

    it('a poll that waited has its lease renewed too', async () => {
        const queue = await filled({ p: ['first'] });
        await drain(() => routes['no group'](queue), (batch) => batch.complete());
        for (let round = 0; round < 3; round++) {
            const messages = names(2, `r${round}-`);
            const poll = c.queen.take(queue, messages, { autopilot: true }, { waitMs: 30000 });
            await quiet(c.instance);
            await c.queen.push(queue, messages, 'p');
            const batch = await poll;
            for (const id of messages) assert.ok((await pass(queue, 0.6).then(() => batch.ack([[id]])))[0].success);
        }
    });

    it('partitions that failed together come back apart, and a batch that the client set keeps its size', async () => {
        const queue = await filled({ a: ['a1'], p: ['poison'], b: ['b1', 'b2'] });
        await c.queen.push(queue, ['b3'], 'b');
        await failAll(await c.queen.take(queue, ['a1', 'poison', 'b1', 'b2', 'b3'], { ...AUTO, partitions: 3 }));
        const batches = await drain(() => c.queen.pop(queue, { ...AUTO, batch: 10 }), (batch) => (ids(batch).includes('poison') ? failAll(batch) : batch.complete()));
        assert.deepEqual(batches.map(String).sort(), ['a1', 'b1,b2,b3', 'poison', 'poison', 'poison']);

        await c.queen.push(queue, ['c1', 'c2'], 'c');
        await c.queen.push(queue, ['d1'], 'd');
        await failAll(await c.queen.take(queue, ['c1', 'c2', 'd1'], { ...AUTO, partitions: 2 }));
        const apart = await drain(() => c.queen.pop(queue, { ...AUTO, partitions: 2 }), (batch) => batch.complete());
        assert.deepEqual(apart.map(String).sort(), ['c1', 'c2', 'd1']);
    });

    it('neither a retry nor a failure before a seek shrinks the batch', async () => {
        const queue = await filled({ p: names(4) });
        await (await c.queen.take(queue, names(4), AUTO)).ack([['m1', 'retry']]);
        await (await c.queen.take(queue, names(4), AUTO)).ack([['m1'], ['m2', 'failed']]);
        await (await c.queen.take(queue, ['m2'], AUTO)).ack([['m2', 'failed']]);
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: '2020-01-01T00:00:00Z' });
        await c.queen.take(queue, names(4), AUTO);
    });

    it('a slow batch handler loses one lease, and then gets batches that it can finish', async () => {
        const queue = await filled({ p: names(40) });
        const batches = await drain(() => c.queen.pop(queue, AUTO), async (batch) => {
            await pass(queue, batch.messages.length / 10);
            await batch.ack(ids(batch).map((id) => [id]));
        });
        assert.deepEqual(batches.map((batch) => batch.length), [40, 1, 2, 4, 6, 6, 6, 6, 6, 3]);
    });

    it('and so does one that sets partitions', async () => {
        const queue = await filled(Object.fromEntries(names(4, 'p').map((partition) => [partition, names(5, partition)])));
        const batches = await drain(() => c.queen.pop(queue, { ...AUTO, partitions: 4 }), async (batch) => {
            await pass(queue, batch.messages.length / 7);
            await batch.ack(ids(batch).map((id) => [id]));
        });
        assert.equal(batches.flat().length, 2 * 20);
    });

    it('maxDeliveries gives up only the message that crashes its consumer', async () => {
        const queue = await filled({ p: ['a', 'b', 'poison', 'c'] }, { maxDeliveries: 2 });
        const batches = await drain(() => c.queen.pop(queue, AUTO), (batch) => (ids(batch).includes('poison') ? expireLeases(c.instance, queue) : batch.complete()));
        assert.deepEqual(batches.map(String), ['a,b,poison,c', 'a', 'b,poison', 'b', 'poison,c', 'poison', 'poison', 'c']);
        assert.deepEqual(await letters(queue), ['poison']);
    });
});
