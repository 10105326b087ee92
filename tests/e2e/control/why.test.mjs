// Finding what is stuck: the diagnosis of a queue, searchable listings, and the preview of a seek.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageSegments } from '../../lib/internals/segments.mjs';
import { assertError, query, QUEUE_MODE, TIME, unique, useQueen } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };

describe('finding what is stuck', { concurrency: 4 }, () => {
    const c = useQueen();
    const get = async (path, parameters = {}) => {
        const answer = await c.queen.get(`/api/v1/${path}${query(parameters)}`);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    };
    const why = (queue, parameters) => get(`resources/queues/${queue}/why`, parameters);
    const cursor = async (queue) => (await why(queue)).partitions[0];
    const filled = async (options = {}, queue = unique()) => {
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ['a', 'b', 'c']);
        return queue;
    };

    it('follows the head message through lease, failure and expiry', async () => {
        const queue = await filled({ retryLimit: 5 });
        const brief = async () => {
            const { state, attempts, retriesUsed, retryLimit, head, leasedUntil } = await cursor(queue);
            assert.deepEqual([head.offset, head.transactionId, head.data, retryLimit], [1, 'b', { t: 'b' }, 5]);
            assert.equal(TIME.test(leasedUntil), state === 'leased');
            return [state, attempts, retriesUsed];
        };
        await (await c.queen.take(queue, ['a'], G)).complete();
        assert.deepEqual(await brief(), ['waiting', 0, 0]);
        const batch = await c.queen.take(queue, ['b'], G);
        assert.deepEqual(await brief(), ['leased', 1, 0]);
        await batch.ack([['b', 'failed']]);
        assert.deepEqual(await brief(), ['retrying', 1, 1]);
        await (await c.queen.take(queue, ['b'], { ...G, leaseSeconds: 1 })).expired();
        assert.deepEqual(await brief(), ['lease_expired', 2, 1]);
    });

    it('shows a retry pause, and lists failing partitions first', async () => {
        const queue = await filled({ retryDelay: 600000 });
        await c.queen.take(queue, ['a'], G);
        await c.queen.push(queue, ['x', 'y'], 'later');
        await (await c.queen.take(queue, ['x', 'y'], { ...G, batch: 2 })).ack([['x', 'completed'], ['y', 'failed']]);
        const { total, partitions: [first, ...rest] } = await why(queue, { limit: 1 });
        assert.deepEqual([total, rest, first.state, first.head.transactionId, first.attempts], [2, [], 'retry_pause', 'y', 1]);
        assert.match(first.pausedUntil, TIME);
        assert.deepEqual((await why(queue, { partition: 'Default' })).partitions.map((p) => p.state), ['leased']);
    });

    it("dead-letters a named group's head by request, which ends its pause", async () => {
        const queue = await filled({ retryDelay: 600000 });
        const batch = await c.queen.take(queue, ['a'], G);
        const remove = (id, consumerGroup) => c.queen.post(`/api/v1/messages/${batch.partitionId}/${id}/dlq`, { consumerGroup });
        assertError(await remove('a', 'g'), 409, /leased/);
        await batch.ack([['a', 'failed']]);
        assertError(await remove('b', 'g'), 409, /another message/);
        assertError(await remove('a', 'other'), 409, /does not consume/);
        assert.equal((await remove('a', 'g')).status, 200);
        await c.queen.take(queue, ['b'], G, { waitMs: 10000 });
        assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.consumerGroup), ['g']);
    });

    for (const [option, state] of [['delayedProcessing', 'delayed'], ['windowBuffer', 'window_buffer']]) {
        it(`shows until when ${option} holds the head`, async () => {
            const queue = await filled({ [option]: 600 });
            await c.queen.nothing(queue, G);
            const found = await cursor(queue);
            assert.deepEqual([found.state, Date.parse(found.delayedUntil) - Date.parse(found.head.createdAt)], [state, 600000]);
        });
    }

    it('names the group that holds back pending and retention', async () => {
        const queue = await filled({ retentionEnabled: true, completedRetentionSeconds: 60 });
        const stray = await c.queen.take(queue, ['a'], { batch: 1 });
        await stray.complete();
        await (await c.queen.take(queue, ['a', 'b', 'c'], { ...G, batch: 3 })).complete();
        await ageSegments(c.instance, stray, '1 hour');
        const before = await why(queue);
        assert.deepEqual([before.pending, before.heldBackBy], [2, QUEUE_MODE]);
        assert.deepEqual(before.groups.map((g) => [g.queueMode, g.holdsBack, g.holdsRetention]), [[true, 2, true], [false, 0, false]]);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/${QUEUE_MODE}/queues/${queue}`);
        const after = await why(queue);
        assert.deepEqual([after.pending, after.heldBackBy], [0, null]);
    });

    it('creates neither a cursor nor a queue', async () => {
        const queue = await filled();
        await why(queue, { consumerGroup: 'g' });
        const { pending, groups } = await why(queue);
        assert.deepEqual([pending, groups], [3, []]);
        assertError(await c.queen.get(`/api/v1/resources/queues/${unique()}/why`), 404);
    });

    it('searches, sorts and counts queues, partitions and groups', async () => {
        const prefix = unique();
        const [small, queue] = [await filled({}, `${prefix}-a`), await filled({}, `${prefix}-b`)];
        for (const name of [small, queue]) await c.queen.take(name, ['a'], G);
        await c.queen.push(queue, ['w', 'x', 'y', 'z'], 'z100%');
        const page = { search: prefix.toUpperCase(), count: true, limit: 1 };
        assert.equal((await get('resources/queues', page)).queues[0].name, small);
        const queues = await get('resources/queues', { ...page, sort: 'pending' });
        assert.deepEqual([queues.total, queues.queues.map((q) => q.messages)], [2, [{ total: 7, pending: 7, processing: 1, deadLetter: 0 }]]);
        const groups = await get('consumer-groups', { ...page, sort: 'pending' });
        assert.deepEqual([groups.total, groups.groups.map((g) => g.totalLag)], [2, [7]]);
        assert.deepEqual((await get('consumer-groups', { queue: small })).map((g) => g.totalLag), [3]);
        const partitions = await get('resources/partitions', { queue, count: true, sort: 'pending' });
        assert.deepEqual([partitions.total, partitions.partitions.map((p) => p.messages.pending)], [2, [4, 3]]);
        assert.deepEqual((await get('resources/partitions', { queue, search: '%' })).partitions.map((p) => p.name), ['z100%']);
    });

    it('previews a seek without moving the cursor', async () => {
        const queue = await filled();
        await (await c.queen.take(queue, ['a'], G)).complete();
        const batch = await c.queen.take(queue, ['b'], G);
        const preview = async (target) => {
            const { json } = await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { ...target, dryRun: true });
            return [json.skipped, json.redelivered, json.leases];
        };
        assert.deepEqual(await preview({ toEnd: true }), [2, 0, 1]);
        assert.deepEqual(await preview({ timestamp: '2020-01-01T00:00:00Z' }), [0, 2, 1], 'the completed message and the leased one');
        await batch.complete();
    });
});
