// How why explains a backlog behind consumers that work, and tells those from one that has fallen silent.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { ageActivity, expireLeases, keepAckFresh, storedCursor } from '../../lib/internals/cursors.mjs';
import { reportParkedGroup } from '../../lib/internals/group_history.mjs';
import { STOP_CURSOR_WRITES } from '../../lib/internals/log_locks.mjs';
import { ageSegments } from '../../lib/internals/segments.mjs';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', leaseSeconds: 900 };
const GONE = /gone/;

describe('why on a queue with busy consumers', { concurrency: 6 }, () => {
    const c = useQueen();
    const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const lease = async (queue, partition, batch) => new Batch(c.queen, (await c.queen.popPartition(queue, partition, { ...G, batch })).json);
    const ackFirst = (batch, count = 1) => batch.ack(batch.messages.slice(0, count).map(({ transactionId }) => [transactionId, 'completed']));
    const pass = (queue, seconds) => ageActivity(c.instance, queue, `${seconds} s`);
    const remedies = async (queue) => Object.fromEntries((await why(queue)).partitions.map(({ partition, remedy }) => [partition, remedy]));
    const figures = ({ state, partitions, busyConsumers, idleConsumers }) => [state, partitions, busyConsumers, idleConsumers];

    /* Each partition gets 30 messages that have waited for a minute. */
    async function fill(queue, partitions) {
        for (const partition of partitions) await c.queen.push(queue, Array.from({ length: 30 }, (_, n) => `${partition}${n}`), partition);
        await ageSegments(c.instance, queue, '1 minute');
        return queue;
    }

    async function backlog(partitions, options = {}, labels = {}) {
        const queue = unique();
        await c.queen.configure(queue, options, labels);
        return fill(queue, partitions);
    }

    async function finding(queue) {
        const { findings } = await why(queue);
        assert.equal(findings.length, 1, JSON.stringify(findings));
        return findings[0];
    }

    /* The diagnosis while another host reports waiting polls. It asks again if that report has run out meanwhile. */
    async function withPolls(queue, polls) {
        let found;
        await until(async () => {
            await reportParkedGroup(c.instance, queue, 'g', polls, queue);
            found = await why(queue);
            return found.findings[0]?.idleConsumers === polls;
        }, 'the polls are counted');
        return found;
    }

    /* The rate is rounded to three digits, and the stored times to milliseconds. */
    function assertRate({ messagesPerSecond }, expected) {
        assert.ok(Math.abs(messagesPerSecond / expected - 1) < 0.01, `${messagesPerSecond} is about ${expected}`);
    }

    /* Completes some of a batch after these seconds. Resolves to the rate by the stored times. */
    async function work(queue, batch, count, seconds) {
        const scope = { partitionId: batch.partitionId };
        await ageActivity(c.instance, scope, `${seconds} s`);
        const { leasedAt } = await storedCursor(c.instance, scope);
        await ackFirst(batch, count);
        return 1000 * count / ((await storedCursor(c.instance, scope)).releasedAt - leasedAt);
    }

    for (const way of ['queue', 'namespace']) {
        it(`counts the consumers that wait by ${way} beside a hot partition`, async (t) => {
            const namespace = unique(), queue = await backlog(['hot'], {}, { namespace }), leave = new AbortController();
            t.after(() => leave.abort());
            const batch = await lease(queue, 'hot', 20), waiting = { ...G, wait: true, timeout: 120_000 }, { signal } = leave;
            for (let i = 0; i < 3; i++) {
                (way === 'queue' ? c.queen.pop(queue, waiting, { signal }) : c.queen.popDiscover({ ...waiting, namespace }, { signal })).catch(() => {});
            }
            await until(async () => (await finding(queue)).idleConsumers === 3, 'the polls are counted');
            const first = await finding(queue);
            assert.deepEqual([...figures(first), first.groups, first.messagesPerSecond], ['hot_partition', 1, 1, 3, ['g'], null]);
            assert.match(first.explanation, /1 partition \("hot"\), which keeps 1 consumer busy\. The rate is unknown.* 3 consumers are idle/);
            assert.match(first.remedy, /^More consumers do not help.*more partitions.*faster/);

            const rate = await work(queue, batch, 10, 3);
            assertRate(await finding(queue), rate);
            const { output } = await queenctl('', ['why', queue, '--url', c.instance.url]);
            assert.match(output, /keeps 1 consumer busy\. The rate is about [\d.]+ messages a second\. 3 consumers are idle/);
        });
    }

    it('names the holder during the first batch, and does not call it gone', async () => {
        const queue = await backlog(['hot']);
        await c.queen.pop(queue, { ...G, autopilot: true, consumer: 'web"1' });
        const { holders, explanation } = await finding(queue);
        assert.deepEqual(holders, ['web"1']);
        assert.ok(explanation.endsWith(' The holder is "web\\"1".'), explanation);
        assert.match((await remedies(queue)).hot, /^Wait for the first ack.*end the lease/);
        assert.doesNotMatch((await remedies(queue)).hot, GONE);
    });

    it('takes an ack inside a batch for activity', async () => {
        const queue = await backlog(['hot']), batch = await lease(queue, 'hot', 20);
        const progress = async () => (await c.queen.get(`/api/v1/consumer-groups/g/queues/${queue}`)).json.partitions[0];
        await ackFirst(batch);
        const { groups: [{ lastActiveAt }] } = await why(queue), { lease: { acquiredAt }, lastConsumedAt } = await progress();
        assert.ok(lastActiveAt > acquiredAt, `${lastActiveAt} > ${acquiredAt}`);
        assert.equal(lastConsumedAt, lastActiveAt);
        await work(queue, await lease(await fill(queue, ['slow']), 'slow', 20), 1, 300);
        assert.doesNotMatch((await remedies(queue)).slow, GONE);
    });

    for (const size of [1, 10]) {
        it(`measures batches of ${size} that are acked at their end, and reports one that is overdue`, async () => {
            const queue = await backlog(['hot']);
            const rate = await work(queue, await lease(queue, 'hot', size), size, 100);
            await lease(queue, 'hot', size);
            await pass(queue, 90);
            assertRate(await finding(queue), rate);
            assert.match((await finding(queue)).explanation, /polls without waiting/);
            assert.doesNotMatch((await remedies(queue)).hot, GONE);
            await pass(queue, 600);
            assert.match((await remedies(queue)).hot, GONE);
            assert.deepEqual((await why(queue)).findings, []);
        });
    }

    it('adds up two hot partitions and the polls of another host, and tells the silent consumer from the working one', async () => {
        const queue = await backlog(['a', 'b']), a = await lease(queue, 'a', 20), b = await lease(queue, 'b', 20);
        const rates = [await work(queue, a, 1, 100), await work(queue, b, 4, 100)];
        assert.deepEqual(figures((await withPolls(queue, 2)).findings[0]), ['hot_partition', 2, 2, 2]);
        assertRate(await finding(queue), rates[0] + rates[1]);
        await pass(queue, 120);
        const found = await remedies(queue);
        assert.deepEqual([GONE.test(found.a), GONE.test(found.b), (await finding(queue)).busyConsumers], [false, true, 1]);
    });

    it('does not take the renewal that an ack has caused for a later sign of life', async () => {
        const queue = await backlog(['hot']), batch = new Batch(c.queen, (await c.queen.pop(queue, { ...G, autopilot: true })).json);
        await work(queue, batch, 10, 100);
        await pass(queue, 100);
        assert.match((await remedies(queue)).hot, GONE);
    });

    it('keeps the finding between an ack and the next pop', async () => {
        const queue = await backlog(['hot']);
        await (await lease(queue, 'hot', 1)).complete();
        await keepAckFresh(c.instance, queue);
        const { findings, partitions } = await withPolls(queue, 3);
        assert.deepEqual(findings.map(figures), [['hot_partition', 1, 1, 3]]);
        assert.doesNotMatch(partitions[0].remedy, /add consumers/);
    });

    it('lets an ack speak for all partitions of its lease, and advises narrower pops', async () => {
        const queue = await backlog(['a', 'b']), batch = new Batch(c.queen, (await c.queen.pop(queue, { ...G, batch: 60, partitions: 2 })).json);
        await pass(queue, 100);
        await ackFirst(batch);
        assert.doesNotMatch(JSON.stringify(await remedies(queue)), GONE);
        assert.deepEqual(figures(await finding(queue)), ['hot_partition', 2, 1, 0]);
        assert.match((await finding(queue)).remedy, /fewer partitions/);
    });

    it('advises more consumers while partitions wait for one', async () => {
        const queue = await backlog(['a', 'b', 'c']);
        await lease(queue, 'a', 1);
        assert.deepEqual(figures(await finding(queue)), ['consumers_busy', 3, 1, 0]);
        assert.match((await finding(queue)).remedy, /^Add consumers: 2 partitions/);
    });

    it('names the limit that is the real cause', async () => {
        const narrow = await backlog(['a', 'b'], { maxConcurrency: 1 }), single = await backlog(['a'], { maxConcurrency: 1 });
        const throttled = await backlog(['a'], { rateLimit: { messages: 5, perSeconds: 3600 } });
        await lease(narrow, 'a', 1);
        await lease(single, 'a', 1);
        await work(throttled, await lease(throttled, 'a', 2), 1, 100);
        assert.deepEqual(figures(await finding(narrow)), ['max_concurrency', 2, 1, 0]);
        assert.deepEqual(figures(await finding(throttled)), ['rate_limit', 1, 1, 0]);
        assert.equal((await finding(single)).state, 'hot_partition');
        assert.match((await finding(single)).remedy, /higher maxConcurrency/);
    });

    it('finds nothing in a paused group, behind an expired lease, or while its batch is done again', async () => {
        const queue = await backlog(['hot']), paused = await backlog(['hot']);
        await lease(paused, 'hot', 1);
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${paused}/pause`, {});
        assert.deepEqual((await why(paused)).findings, []);
        await work(queue, await lease(queue, 'hot', 1), 1, 100);
        await expireLeases(c.instance, await lease(queue, 'hot', 1));
        assert.deepEqual((await why(queue)).findings, []);
        await lease(queue, 'hot', 1);
        assert.deepEqual((await why(queue)).findings, []);
        assert.match((await remedies(queue)).hot, GONE);
    });

    for (const partition of ['named', 'Default']) {
        it(`takes renewals in a job queue's partition ${partition} for activity, until they stop`, async () => {
            const queue = await fill(await jobQueue(c.queen, []), [partition]), batch = await lease(queue, partition, 1);
            const leased = async () => (await why(queue)).partitions.find(({ state }) => state === 'leased');
            const activeAt = async () => (await why(queue)).groups[0].lastActiveAt;
            const popped = await activeAt();
            await pass(queue, 100);
            await c.queen.extend(batch.leaseId, { seconds: 900 });
            assert.ok(await activeAt() > popped);
            assert.match((await leased()).explanation, /renews/);
            assert.doesNotMatch((await leased()).remedy, GONE);
            assert.deepEqual((await why(queue)).findings.map(({ state }) => state), partition === 'named' ? ['hot_partition'] : []);
            await pass(queue, 600);
            assert.match((await leased()).remedy, GONE);
            await c.queen.ack(ackOf(batch.messages[0], 'completed'));
            await until(async () => await activeAt() > popped, 'the ack counts');
        });
    }

    it("sends a reading queue's user to the partitions of its source", async () => {
        const source = await backlog([]), reader = unique();
        await c.queen.configure(reader, { from: source });
        await fill(source, ['hot']);
        await until(async () => (await why(reader)).pending === 30, 'the messages are copied');
        await ageSegments(c.instance, reader, '1 minute');
        await lease(reader, 'hot', 1);
        assert.match((await finding(reader)).remedy, /more partitions of its sources/);
        assert.deepEqual((await why(source)).findings, []);
    });
});

describe('the count of waiting polls', () => {
    const c = useQueen({ workers: 1 });

    it('includes a poll whose claim is slow', async (t) => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a'], { ...G, batch: 1 })).complete();
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        t.after(release);
        const poll = c.queen.pop(queue, { ...G, wait: true, timeout: 120_000 });
        await blocked(c.instance, 1);
        await until(async () => (await c.queen.get(`/api/v1/consumer-groups/g/queues/${queue}`)).json.waitingPolls === 1, 'the poll is counted');
        await release();
        await poll;
    });
});
