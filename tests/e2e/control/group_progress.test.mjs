// One group in one queue: its partitions, its last pop and ack, its waiting polls and its lag over time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { endRetryPause, expireLeases } from '../../lib/internals/cursors.mjs';
import { reportParkedGroup } from '../../lib/internals/group_history.mjs';
import { isOnWorkList, sweepPartitions } from '../../lib/internals/partitions.mjs';
import { ageSegments } from '../../lib/internals/segments.mjs';
import { ackOf, jobQueue, wide } from '../../lib/jobs.mjs';
import { assertError, Batch, query, QUEUE_MODE, TIME, unique, until, useQueen } from '../../lib/queen.mjs';

const NAME = unique('g');
const GROUP = { consumerGroup: NAME, subscriptionMode: 'all', leaseSeconds: 900 };
const route = (queue, group = NAME) => `/api/v1/consumer-groups/${encodeURIComponent(group)}/queues/${queue}`;

describe("a group's progress in a queue", { concurrency: 12 }, () => {
    const c = useQueen({ env: { QUEEN_ADMIT_WAIT_MS: '50000' } }); // on a busy machine, twelve reports at once would get 429

    async function ok(request) {
        const answer = await request;
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }

    const progress = (queue, parameters = {}, group) => ok(c.queen.get(route(queue, group) + query(parameters)));
    const names = async (queue, parameters) => (await progress(queue, parameters)).partitions.map(({ partition }) => partition);
    const lease = async (queue, partition, batch) => new Batch(c.queen, await ok(c.queen.popPartition(queue, partition, { ...GROUP, batch })));

    /* The time in the first partition, on which both routes that show it must agree. */
    async function lastConsumed(queue) {
        const [{ lastConsumedAt }] = (await progress(queue)).partitions;
        assert.equal((await ok(c.queen.get(`/api/v1/consumer-groups/${NAME}`)))[queue].partitions[0].lastConsumedAt, lastConsumedAt);
        return lastConsumedAt;
    }

    async function reported(queue, field, group) {
        await until(async () => (await progress(queue, {}, group))[field], `${field} is reported`);
        return progress(queue, {}, group);
    }

    it('shows the cursor, the end, the lag and the lease of each partition', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c', 'd', 'e'], 'busy');
        await c.queen.push(queue, ['f'], 'done');
        await (await lease(queue, 'done', 1)).complete();
        await (await lease(queue, 'busy', 1)).complete();
        const batch = await lease(queue, 'busy', 3);
        await ageSegments(c.instance, queue, '2 hours');
        const found = await progress(queue), [busy, done] = found.partitions;
        assert.deepEqual([found.totalLag, found.partitionsWithLag, found.partitionCount, found.hasMore], [4, 1, 2, false]);
        assert.deepEqual([busy.partition, busy.partitionId, busy.jobs, busy.cursor, busy.highWatermark, busy.offsetLag], ['busy', batch.partitionId, false, 1, 5, 4]);
        assert.ok(busy.timeLagSeconds >= 7200 && found.maxTimeLag >= 7200);
        assert.deepEqual([busy.lease.messages, Date.parse(busy.lease.expiresAt) - Date.parse(busy.lease.acquiredAt)], [3, 900_000]);
        assert.deepEqual([done.cursor, done.highWatermark, done.offsetLag, done.timeLagSeconds, done.lease], [1, 1, 0, 0, null]);
        assert.ok(!JSON.stringify(found).includes(batch.leaseId), 'a lease id would let a reader ack');
    });

    it('sorts, and reaches the partitions without lag by paging and by search', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a'], 'Idle-1');
        await c.queen.push(queue, ['a'], 'Idle-2');
        await c.queen.nothing(queue, { ...GROUP, subscriptionMode: 'new' });
        await c.queen.push(queue, ['a'], 'Old');
        await c.queen.push(queue, ['a', 'b'], 'Wide');
        assert.deepEqual(await names(queue), ['Wide', 'Old', 'Idle-1', 'Idle-2']);
        assert.deepEqual(await names(queue, { sort: 'time' }), ['Old', 'Wide', 'Idle-1', 'Idle-2']);
        assert.deepEqual(await names(queue, { sort: 'name' }), ['Idle-1', 'Idle-2', 'Old', 'Wide']);
        for (const [offset, name] of ['Wide', 'Old', 'Idle-1', 'Idle-2'].entries()) {
            const { partitions, hasMore } = await progress(queue, { limit: 1, offset });
            assert.deepEqual([partitions.map(({ partition }) => partition), hasMore], [[name], offset < 3]);
        }
        assert.deepEqual(await names(queue, { offset: 4 }), []);
        assert.deepEqual(await names(queue, { search: 'iD' }), ['Wide', 'Idle-1', 'Idle-2']);
        assert.deepEqual(await names(queue, { search: '%' }), []);
    });

    it('finds a partition by its exact name', async () => {
        const queue = await jobQueue(c.queen, ['a']);
        await c.queen.push(queue, ['a'], 'customer-1');
        await c.queen.push(queue, ['a', 'b'], 'customer-10');
        await lease(queue, 'customer-10', 1);
        await lease(queue, 'customer-1', 1);
        for (const partition of ['customer-1', 'Default']) assert.deepEqual(await names(queue, { partition }), [partition]);
        for (const other of [{ partition: 'Customer-1' }, { search: '10' }, { offset: 1 }]) {
            assert.deepEqual(await names(queue, { partition: 'customer-1', ...other }), []);
        }
        assert.equal((await progress(queue, { partition: 'customer-1' })).totalLag, (await progress(queue)).totalLag);
    });

    it('has no figures where the group has no position', async () => {
        const queue = unique();
        for (const partition of ['other', 'sought']) await c.queen.push(queue, ['a'], partition);
        await ok(c.queen.post(`${route(queue)}/partitions/sought/seek`, { timestamp: new Date(0) }));
        await ok(c.queen.post(`${route(queue, 'held back')}/pause`, {}));
        const paused = await progress(queue, {}, 'held back');
        assert.deepEqual([paused.paused, paused.queuePaused, paused.totalLag, paused.lastPopAt, paused.lastAckAt], [true, false, 0, null, null]);
        assert.deepEqual(paused.partitions.map((row) => [row.cursor, row.highWatermark, row.offsetLag, row.timeLagSeconds]), Array(2).fill([null, 1, null, null]));
        const sought = await progress(queue);
        assert.deepEqual([sought.partitions[0].partition, sought.partitions[0].cursor, sought.lastAckAt], ['sought', 0, null]);
    });

    it('refuses bad parameters, and does not find an unknown or removed group', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await c.queen.take(queue, ['a'], GROUP);
        assertError(await c.queen.get(`${route(queue)}?sort=size`), 400, /sort must be lag, time or name/);
        assertError(await c.queen.get(`${route(queue)}?limit=x`), 400, /limit/);
        assertError(await c.queen.get(`${route(queue)}/lag?minutes=x`), 400, /minutes/);
        assertError(await c.queen.get(`${route(queue)}/lag?minutes=1441`), 400, /minutes.*1,?440/);
        await ok(c.queen.request('DELETE', route(queue)));
        for (const target of [route(queue), route(queue, 'unknown'), route(unique())]) {
            for (const rest of ['', '/lag']) assertError(await c.queen.get(target + rest), 404, /not found/);
        }
    });

    it('lastConsumedAt follows acks, and no pop, nack, seek or clear', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryDelay: 3_600_000 });
        await c.queen.push(queue, ['a', 'b', 'c', 'd'], 'p');
        const first = await lease(queue, 'p', 1);
        assert.equal(await lastConsumed(queue), null);
        await first.complete();
        const acked = await lastConsumed(queue);
        assert.match(acked, TIME);
        const lagging = await ok(c.queen.get('/api/v1/consumer-groups/lagging?minLagSeconds=0'));
        assert.equal(lagging.find((row) => row.queue_name === queue).last_consumed_at, acked);
        const second = await lease(queue, 'p', 1);
        assert.equal(await lastConsumed(queue), acked);
        await second.ack([['b', 'failed']]);
        assert.equal(await lastConsumed(queue), acked);
        await endRetryPause(c.instance, queue);
        await ok(c.queen.post(`${route(queue)}/seek`, { timestamp: new Date(0) }));
        assert.equal(await lastConsumed(queue), acked);

        const again = await lease(queue, 'p', 3);
        await again.ack([['a', 'completed']]);
        const inside = await lastConsumed(queue);
        assert.ok(inside > acked);
        await again.ack([['b', 'completed'], ['c', 'failed']]);
        const beforePause = await lastConsumed(queue);
        assert.ok(beforePause > inside);
        assert.equal(await lastConsumed(queue), beforePause, 'the end of the pause is not the time of the ack');
        await ok(c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`));
        assert.equal(await lastConsumed(queue), beforePause);
    });

    it('a seek keeps lastConsumedAt after autoAck, and so does a clear', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b'], 'p');
        for (const move of [() => c.queen.post(`${route(queue)}/seek`, { timestamp: new Date(0) }), () => c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`)]) {
            await ok(c.queen.pop(queue, { ...GROUP, batch: 1, autoAck: true }));
            const acked = await lastConsumed(queue);
            assert.match(acked, TIME);
            await ok(move());
            assert.equal(await lastConsumed(queue), acked);
        }
    });

    it('lastConsumedAt keeps an ack inside a batch after a redelivery, and follows one without a lease', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c', 'd', 'e'], 'p');
        await (await lease(queue, 'p', 1)).complete();
        const whole = await lastConsumed(queue);
        await (await lease(queue, 'p', 2)).ack([['b', 'completed']]);
        const inside = await lastConsumed(queue);
        assert.ok(inside > whole);
        await expireLeases(c.instance, queue);
        const again = await lease(queue, 'p', 1);
        assert.equal(await lastConsumed(queue), inside);

        await again.complete();
        const leased = await lastConsumed(queue);
        await ok(c.queen.ack({ transactionId: 'd', partitionId: again.partitionId, consumerGroup: NAME, status: 'completed' }));
        assert.ok(await lastConsumed(queue) > leased);
    });

    it('takes no failure for an ack under retryMode "later", but the completion of a retry', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: 0, retryLimit: 9 });
        await c.queen.push(queue, ['a'], 'p');
        for (const delivery of ['first', 'retry']) {
            await (await lease(queue, 'p', 1)).ack([['a', 'failed']]);
            assert.deepEqual([await lastConsumed(queue), (await progress(queue)).lastAckAt], [null, null], delivery);
        }
        await (await lease(queue, 'p', 1)).complete();
        assert.match(await lastConsumed(queue), TIME);
    });

    const CONSUMERS = {
        'an ack': async (queue) => (await c.queen.take(queue, ['a'])).complete(),
        'autoAck': (queue) => ok(c.queen.pop(queue, { autoAck: true })),
        'a stream cycle': async (queue) => {
            const { query_id } = await ok(c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' }));
            const { messages: [{ partitionId }], leaseId } = await c.queen.take(queue, ['a']);
            const ack = { transactionId: 'a', leaseId, status: 'completed', count: 1 };
            await ok(c.queen.post('/streams/v1/cycle', { query_id, partition_id: partitionId, consumer_group: QUEUE_MODE, ack }));
        },
        'a transaction': async (queue) => {
            const { messages: [message], leaseId } = await c.queen.take(queue, ['a']);
            await ok(c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(message, 'completed') }], requiredLeases: [leaseId] }));
        },
    };
    for (const [way, consume] of Object.entries(CONSUMERS)) {
        it(`remembers the default group's pop and ${way} when the partition is at rest`, async () => {
            const queue = unique(), partition = unique('p');
            await c.queen.push(queue, ['a'], partition);
            await consume(queue);
            await until(async () => {
                await sweepPartitions(c.instance, queue);
                return !await isOnWorkList(c.instance, partition);
            }, 'the partition is at rest');
            await reported(queue, 'lastPopAt', QUEUE_MODE);
            const { lastAckAt, partitionCount, partitions: [{ cursor, lastConsumedAt }] } = await reported(queue, 'lastAckAt', QUEUE_MODE);
            assert.deepEqual([partitionCount, cursor], [1, 1]);
            for (const time of [lastAckAt, lastConsumedAt]) assert.match(time, TIME);
        });
    }

    it('counts an empty pop as a pop', async () => {
        const queue = unique();
        await c.queen.configure(queue);
        await c.queen.nothing(queue, GROUP);
        assert.equal((await reported(queue, 'lastPopAt')).lastAckAt, null);
    });

    it('shows running jobs, and takes only the completion of one for an ack', async () => {
        const queue = await jobQueue(c.queen, ['a', 'b', 'c', 'd']);
        const { messages } = await c.queen.take(queue, ['a', 'b', 'c'], { ...GROUP, ...wide(3) });
        await ok(c.queen.ack(ackOf(messages[0], 'failed')));
        const running = await reported(queue, 'lastPopAt'), [row] = running.partitions;
        assert.deepEqual([row.partition, row.jobs, row.cursor, row.highWatermark, row.offsetLag, row.lease.messages], ['Default', true, 3, 4, 4, 2]);
        assert.deepEqual([running.lastAckAt, await lastConsumed(queue)], [null, null]);
        await ok(c.queen.ack(ackOf(messages[1], 'completed')));
        const { lastAckAt, totalLag } = await reported(queue, 'lastAckAt');
        assert.deepEqual([totalLag, await lastConsumed(queue)], [3, lastAckAt]);
    });

    it("takes a stream cycle's completion of a job for an ack", async () => {
        const queue = await jobQueue(c.queen, ['a']);
        await CONSUMERS['a stream cycle'](queue);
        await reported(queue, 'lastAckAt', QUEUE_MODE);
    });

    it("counts the group's waiting polls on all hosts, also those by namespace", async () => {
        const queue = unique(), namespace = unique('n'), wait = { ...GROUP, wait: true, timeout: 120_000 };
        await c.queen.configure(queue, {}, { namespace });
        const leaving = new AbortController(), options = { signal: leaving.signal };
        const polls = Promise.allSettled([c.queen.pop(queue, wait, options), c.queen.popDiscover({ ...wait, namespace }, options),
            c.queen.pop(queue, { ...wait, consumerGroup: 'other' }, options)]);
        const waiting = async (group) => (await c.queen.get(route(queue, group))).json.waitingPolls;
        try {
            await until(async () => await waiting(NAME) === 2 && await waiting('other') === 1, 'the polls are counted');
            await until(async () => {
                await reportParkedGroup(c.instance, queue, NAME, 5);
                return await waiting(NAME) === 7;
            }, 'those of another host are added');
        } finally {
            leaving.abort();
            await polls;
            await reportParkedGroup(c.instance, queue, NAME, 0);
        }
    });

    it('has the lag of each measurement', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c']);
        const batch = await c.queen.take(queue, ['a', 'b', 'c'], { ...GROUP, batch: 3 });
        const measured = (lag) => until(async () => {
            await ok(c.queen.post('/api/v1/stats/refresh', {}));
            return (await ok(c.queen.get(`${route(queue)}/lag`))).points.at(-1)?.totalLag === lag;
        }, `a lag of ${lag} is measured`);
        await measured(3);
        await batch.complete();
        await measured(0);
    });
});
