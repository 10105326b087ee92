// When why offers to remove a group, and whether every move of a cursor predicts and reports its true effect.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageGroup, deleteGroupUsage } from '../../lib/internals/groups.mjs';
import { sweepPartitions } from '../../lib/internals/partitions.mjs';
import { expireLeases } from '../../lib/old_queue.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };

describe('removing groups and moving cursors', { concurrency: 4 }, () => {
    const c = useQueen();
    const why = async (queue, parameters = {}) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why${query(parameters)}`)).json;
    const effect = ({ json }) => [json.skipped, json.redelivered];
    const filled = async (options = {}) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ['a', 'b', 'c']);
        return queue;
    };
    const offersRemoval = async (queue) => {
        const { groups: [{ idle }], partitions } = await why(queue);
        assert.equal(partitions.some((p) => /remove/i.test(p.remedy)), idle);
        return idle;
    };
    /* Consumes all there is, and returns the transaction ids. */
    const drain = async (queue, parameters) => {
        const ids = [];
        for (;;) {
            const answer = await c.queen.pop(queue, { ...parameters, batch: 100 });
            assert.ok(answer.status < 300, answer.text);
            if (answer.status === 204 || answer.json.messages.length === 0) return ids;
            ids.push(...answer.json.messages.map((m) => m.transactionId));
            const { messages, leaseId } = answer.json;
            await c.queen.ackBatch(messages.map(({ transactionId, partitionId }) => ({ transactionId, partitionId, leaseId })), parameters.consumerGroup);
        }
    };
    /* Waits until only `active` partitions of the queue are in the work list. */
    const rest = (queue, active) => until(async () => await sweepPartitions(c.instance, queue) === active, 'partitions rest', 60000);

    it('offers removal once a ready message has been left alone for an hour', async () => {
        const queue = await filled();
        await (await c.queen.take(queue, ['a'], G)).complete();
        await ageGroup(c.instance, queue, 'g', '50 minutes');
        assert.equal(await offersRemoval(queue), false);
        await ageGroup(c.instance, queue, 'g', '20 minutes');
        assert.equal(await offersRemoval(queue), true);
        for (const time of ['first', 'second']) {
            assert.equal((await c.queen.post('/api/v1/system/maintenance/pop', { enabled: false })).status, 200);
            assert.equal(await offersRemoval(queue), true, `after maintenance that was never on is ended a ${time} time`);
        }
    });

    it('does not offer it during a long lease, or between the leases of a crash loop', async () => {
        const queue = await filled();
        await c.queen.push(queue, ['x'], 'waiting');
        await c.queen.take(queue, ['a'], { ...G, leaseSeconds: 10000 });
        await ageGroup(c.instance, queue, 'g');
        assert.equal(await offersRemoval(queue), false);
        await expireLeases(c.instance, queue);
        assert.equal(await offersRemoval(queue), false);
    });

    it('does not offer it for a group that has only polled, or that waits for a delay', async () => {
        const empty = unique();
        await c.queen.nothing(empty, G);
        await ageGroup(c.instance, empty, 'g');
        await c.queen.push(empty, ['a']);
        assert.equal(await offersRemoval(empty), false);

        const delayed = await filled({ delayedProcessing: 86400 });
        await c.queen.nothing(delayed, G);
        await ageGroup(c.instance, delayed, 'g');
        assert.equal(await offersRemoval(delayed), false);

        const old = await filled();
        await ageGroup(c.instance, old, 'g');
        assert.equal((await c.queen.popPartition(old, 'other', G)).status, 204);
        assert.equal(await offersRemoval(old), false);
    });

    it('does not offer it during a pause or a used-up rate, or soon after', async () => {
        const queue = await filled({ rateLimit: { messages: 1, perSeconds: 6000 } });
        await (await c.queen.take(queue, ['a'], G)).complete();
        await ageGroup(c.instance, queue, 'g', '90 minutes');
        assert.equal(await offersRemoval(queue), false);
        await deleteGroupUsage(c.instance, queue);
        assert.equal(await offersRemoval(queue), false);
        await ageGroup(c.instance, queue, 'g');
        assert.equal(await offersRemoval(queue), true);
        for (const action of ['pause', 'resume']) {
            await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/${action}`, {});
            assert.equal(await offersRemoval(queue), false);
        }
    });

    it('does not offer it for a group that works in a partition that rests now', async () => {
        const queue = await filled();
        await (await c.queen.take(queue, ['a'], G)).complete();
        await ageGroup(c.instance, queue, 'g');
        await c.queen.push(queue, ['x'], 'mine');
        await c.queen.popPartition(queue, 'mine', { ...G, autoAck: true });
        await rest(queue, 1);
        assert.equal(await offersRemoval(queue), false);
    });

    it('does not offer it while a queue of higher priority keeps the consumer busy', async () => {
        const namespace = unique();
        const [low, high] = [await filled({ namespace }), await filled({ namespace, priority: 9 })];
        const pop = async (parameters) => assert.equal((await c.queen.get(`/api/v1/pop${query({ ...G, namespace, ...parameters })}`)).status, 200);
        const age = async () => { for (const queue of [low, high]) await ageGroup(c.instance, queue, 'g'); };
        await pop({ leaseSeconds: 10000 });
        await age();
        assert.equal(await offersRemoval(low), false);
        await age();
        assert.equal(await offersRemoval(low), true);
        await pop({ batch: 3, autoAck: true });
        assert.equal(await offersRemoval(low), false);
        await rest(high, 0);
        assert.equal(await offersRemoval(low), false);
    });

    const subscriptions = {
        all: [() => ({ subscriptionMode: 'all' }), [0, 8], [0, 8]],
        new: [() => ({ subscriptionMode: 'new' }), [2, 0], [0, 5]],
        timestamp: [(at) => ({ subscriptionFrom: at }), [0, 5], [0, 5]],
        conflating: [() => ({ subscriptionMode: 'all', conflation: true }), [0, 2], [0, 2]],
    };
    for (const [mode, [subscription, ...expected]] of Object.entries(subscriptions)) {
        for (const deleteMetadata of [true, false]) {
            it(`predicts a removal in mode ${mode}, with deleteMetadata=${deleteMetadata}`, async () => {
                const queue = unique();
                await c.queen.push(queue, ['r1', 'r2'], 'resting');
                await c.queen.push(queue, ['b1'], 'busy');
                await ageGroup(c.instance, queue, 'g');
                const consumer = { consumerGroup: 'g', ...subscription(new Date(Date.now() - 3600000).toISOString()) };
                const seen = await drain(queue, consumer);
                await c.queen.push(queue, ['r3'], 'resting');
                await c.queen.push(queue, ['s1', 's2'], 'second');
                await c.queen.push(queue, ['b2', 'b3'], 'busy');
                seen.push(...await drain(queue, consumer));
                await c.queen.push(queue, ['p1', 'p2'], 'busy');
                await rest(queue, 1);

                const [group] = (await why(queue, { deleteMetadata })).groups;
                const removal = await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}${query({ deleteMetadata, counts: true })}`);
                const after = await drain(queue, consumer);
                const truth = [after.includes('p2') ? 0 : 2, after.filter((id) => seen.includes(id)).length];
                assert.deepEqual(truth, expected[deleteMetadata ? 0 : 1]);
                assert.deepEqual([group.skippedIfRemoved, group.redeliveredIfRemoved, group.removalExact], [...truth, true]);
                assert.deepEqual(effect(removal), truth);
            });
        }
    }

    it('sums a removal over all queues of the group', async () => {
        const consumer = { ...G, consumerGroup: unique() };
        for (const queue of [await filled(), await filled()]) await drain(queue, consumer);
        assert.deepEqual(effect(await c.queen.request('DELETE', `/api/v1/consumer-groups/${consumer.consumerGroup}?counts=true`)), [0, 6]);
    });

    it('answers a seek with the numbers of its dry run', async () => {
        const queue = await filled();
        await c.queen.push(queue, ['x', 'y'], 'other');
        const seek = async (path, target) => {
            const post = (dryRun) => c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}${path}/seek?counts=true`, { ...target, dryRun });
            const predicted = effect(await post(true));
            assert.deepEqual(effect(await post(false)), predicted);
            return predicted;
        };
        assert.deepEqual(await seek('/partitions/other', { toEnd: true }), [2, 0]);
        await (await c.queen.take(queue, ['a'], G)).complete();
        assert.deepEqual(await seek('', { toEnd: true }), [2, 0]);
        assert.deepEqual(await seek('', { timestamp: '2020-01-01T00:00:00Z' }), [0, 5]);
        assert.equal((await drain(queue, G)).length, 5);
    });

    it('says how many pending messages a clear skips, over all its steps', async () => {
        const queue = await filled();
        await drain(queue, G);
        await c.queen.pushItems(Array.from({ length: 60 }, (_, i) => ({ queue, partition: `p${i}`, payload: i })));
        assert.equal((await why(queue)).pending, 60);
        const answer = await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?counts=true`);
        assert.deepEqual([answer.json.cleared, ...effect(answer)], [63, 60, 0]);
    });

    it('names the other groups that receive a replayed dead letter', async () => {
        const queue = await filled();
        await drain(queue, { ...G, consumerGroup: 'audit' });
        const batch = await c.queen.take(queue, ['a'], G);
        await batch.ack([['a', 'dlq']]);
        assert.deepEqual((await c.queen.post(`/api/v1/messages/${batch.partitionId}/a/retry`, {})).json.otherGroups, ['audit']);
        assert.equal((await drain(queue, { consumerGroup: 'audit' })).length, 1);
    });

    it('says that a queue is full exactly when it refuses a push', async () => {
        const queue = await filled({});
        const check = async (expected, maxSize) => {
            const found = await why(queue);
            assert.deepEqual([found.full, found.maxSize, found.findings.map((f) => f.state)], [expected, maxSize, expected ? ['full'] : []]);
            assert.equal((await c.queen.pushItems([{ queue, payload: 1 }])).status, expected ? 429 : 201);
        };
        await check(false, null);
        await c.queen.configure(queue, { maxSize: 5 });
        await check(false, 5);
        await check(true, 5);
    });
});
