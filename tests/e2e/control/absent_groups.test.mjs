// Until its first pop of a queue, a group that labels or a seek have subscribed only keeps its place and holds retention.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sweepPartitions } from '../../lib/internals/partitions.mjs';
import { passTime } from '../../lib/internals/workers.mjs';
import { jobRoutes, wide } from '../../lib/jobs.mjs';
import { assertError, query, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen();
const WORKERS = { consumerGroup: 'workers' };
const LIMITED = { maxSize: 2 }, JOBS = { profile: 'jobs' };

async function get(path, parameters = {}) {
    const answer = await c.queen.get(`/api/v1/${path}${query(parameters)}`);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

async function post(path, body) {
    const answer = await c.queen.post(`/api/v1/${path}`, body);
    assert.ok(answer.status < 300, answer.text);
    return answer.json;
}

const pendingOf = async (queue) => (await get(`resources/queues/${queue}/depth`)).pending;
const listed = async (queue, group) => (await get('consumer-groups', { queue })).find(({ name }) => name === group);
const isFull = async (queue) => (await c.queen.pushItems([{ queue, payload: 1 }])).status === 429;
const work = async (queue, ids) => (await c.queen.take(queue, ids, { ...WORKERS, ...wide(10) }, { waitMs: 30000 })).complete();
const seek = (queue, group, target) => post(`consumer-groups/${group}/queues/${queue}/seek`, target);

async function pushAndWork(queue, ids) {
    for (const id of ids) {
        await c.queen.push(queue, [id]);
        await work(queue, [id]);
    }
}

async function joinedBy(label, options) {
    const labels = { [label]: unique('label') }, group = unique('absent'), queue = unique();
    await c.queen.popDiscover({ ...labels, consumerGroup: group, subscriptionMode: 'new' });
    await c.queen.configure(queue, options, labels);
    return { queue, group, labels };
}

/* The seek finds only the partition `old`, so the group is absent in Default. */
async function joinedBySeek(options) {
    const group = unique('absent'), queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.push(queue, ['old'], 'old');
    await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`).then(({ status }) => assert.equal(status, 200));
    await seek(queue, group, { toEnd: true });
    return { queue, group };
}

const WAYS = {
    'its namespace': (options) => joinedBy('namespace', options),
    'its task': (options) => joinedBy('task', options),
    'a seek': joinedBySeek,
    async 'a seek and a start time'(options) {
        const joined = await joinedBySeek(options);
        await post(`consumer-groups/${joined.group}/subscription`, { subscriptionTimestamp: new Date(0) });
        return joined;
    },
};

for (const [way, join] of Object.entries(WAYS)) {
    describe(`a group that came to a queue by ${way}`, { concurrency: 3 }, () => {
        for (const [kind, options] of [['messages', LIMITED], ['jobs', { ...JOBS, ...LIMITED }]]) {
            it(`fills maxSize with ${kind} only from its first pop on, and gets them all`, async () => {
                const { queue, group } = await join(options);
                await pushAndWork(queue, ['a', 'b', 'c']);
                assert.equal(await pendingOf(queue), 0);
                const { totalLag, awaitsFirstPop } = await listed(queue, group);
                assert.deepEqual([totalLag, awaitsFirstPop], [3, true]);

                const batch = await c.queen.take(queue, ['a', 'b', 'c'], { consumerGroup: group, subscriptionMode: 'new', ...wide(10) });
                assert.deepEqual([await pendingOf(queue), await isFull(queue), (await listed(queue, group)).awaitsFirstPop], [3, true, undefined]);
                await batch.complete();
                assert.equal(await isFull(queue), false);
            });

            it(`leaves maxSize in force for ${kind}, alone and beside a slow group`, async () => {
                const { queue } = await join(options);
                await c.queen.push(queue, ['a', 'b']);
                assert.equal(await isFull(queue), true);
                await c.queen.take(queue, ['a'], { ...WORKERS, batch: 1 });
                assert.equal(await isFull(queue), true);
            });
        }

        it('stops no flow, and gets its jobs later', async () => {
            const { queue, group } = await join(JOBS);
            const flows = { a: { concurrency: 1 }, b: { concurrency: 1 }, last: { after: 'completed' } };
            await post('push', { items: Object.entries(flows).map(([transactionId, flow]) => ({ queue, transactionId, payload: 1, flow: { key: queue, ...flow } })) });
            for (const id of ['a', 'b', 'last']) await work(queue, [id]);
            await c.queen.take(queue, ['a', 'b', 'last'], { consumerGroup: group, ...wide(10) });
        });

        it('is no choice for the job routes, which still serve it by name', async () => {
            const { queue, group } = await join(JOBS), jobs = jobRoutes(c.queen, queue);
            await pushAndWork(queue, ['done']);
            await c.queen.push(queue, ['unwanted']);
            const { json: job } = await jobs.get('done');
            assert.deepEqual([job.state, job.consumerGroup], ['completed', 'workers']);
            assert.equal((await jobs.cancel('unwanted')).status, 200);
            assert.equal((await jobs.list({ state: 'cancelled' })).json.jobs.length, 1);
            assert.equal((await jobs.get('done', { consumerGroup: group })).json.state, 'ready');

            await c.queen.take(queue, ['done'], { consumerGroup: group });
            assert.equal((await jobs.get('done')).json.code, 'group_required');
        });

        it('lets a cancel before any pop reach every later group, and itself', async () => {
            const { queue, group } = await join(JOBS), jobs = jobRoutes(c.queen, queue);
            await c.queen.push(queue, ['one', 'another']);
            assert.equal((await jobs.cancel('one')).status, 200);
            assert.equal((await jobs.all('cancel', 'ready')).status, 200);
            await c.queen.push(queue, ['wanted']);
            assert.deepEqual([(await jobs.get('one')).json.state, await pendingOf(queue)], ['cancelled', 1]);
            for (const consumerGroup of ['workers', group]) await c.queen.take(queue, ['wanted'], { consumerGroup, ...wide(10) });
        });

        it('becomes the only group if a cancel names it', async () => {
            const { queue, group } = await join(JOBS), jobs = jobRoutes(c.queen, queue);
            await c.queen.push(queue, ['one']);
            assert.equal((await jobs.cancel('one', { consumerGroup: group })).status, 200);
            const { json: job } = await jobs.get('one');
            assert.deepEqual([job.state, job.consumerGroup], ['cancelled', group]);
        });
    });
}

describe('an absent group', () => {
    const join = WAYS['its namespace'];
    const findingsOf = async (queue) => (await get(`resources/queues/${queue}/why`)).findings.map(({ state }) => state);

    it('arrives with any empty pop', async () => {
        const wait = { wait: true, timeout: 1 };
        for (const [byLabels, more] of [[false, {}], [false, wait], [true, {}], [true, wait], [true, { autoAck: true }]]) {
            const { queue, group, labels } = await join(LIMITED), parameters = { consumerGroup: group, ...more };
            assert.equal((await (byLabels ? c.queen.popDiscover({ ...labels, ...parameters }) : c.queen.pop(queue, parameters))).status, 204);
            await quiet(c.instance);
            await pushAndWork(queue, ['a', 'b']);
            assert.equal(await isFull(queue), true, JSON.stringify([byLabels, more]));
        }
    });

    it('counts after a position, and where a seek has placed it', async () => {
        const position = (queue, consumerGroup) => post('transaction', { operations: [], positions: [{ queue, partition: 'Default', consumerGroup, offset: 0 }] });
        for (const place of [position, (queue, group) => seek(queue, group, { timestamp: new Date(0) })]) {
            const { queue, group } = await join(LIMITED);
            await pushAndWork(queue, ['a', 'b']);
            await place(queue, group);
            assert.deepEqual([await pendingOf(queue), await isFull(queue)], [2, true]);
        }
    });

    it('does not count among jobs after a seek, because no worker would join it', async () => {
        const queue = unique(), jobs = jobRoutes(c.queen, queue), flow = { key: queue, concurrency: 1 };
        await c.queen.configure(queue, JOBS);
        await c.queen.push(queue, ['unwanted']);
        await seek(queue, 'sought', { timestamp: new Date(0) });
        assert.equal((await jobs.cancel('unwanted')).status, 200);
        await post('push', { items: ['a', 'b'].map((transactionId) => ({ queue, transactionId, payload: 1, flow })) });
        for (const id of ['a', 'b']) await work(queue, [id]);
    });

    it('counts after a position in a partition that is newer than its seek', async () => {
        const { queue, group } = await joinedBySeek(LIMITED);
        await c.queen.push(queue, ['a', 'b']);
        await post('transaction', { operations: [], positions: [{ queue, partition: 'Default', consumerGroup: group, offset: 1 }] });
        assert.deepEqual([await pendingOf(queue), await isFull(queue)], [1, false]);
    });

    it('does not hide the messages that are older than its start', async () => {
        const { group, labels } = await join(), queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/${group}`);
        await c.queen.popDiscover({ ...labels, consumerGroup: group, subscriptionMode: 'new' });
        await c.queen.configure(queue, {}, labels);
        assert.equal(await pendingOf(queue), 2);
        await until(async () => await sweepPartitions(c.instance, queue) === 0, 'the partition rests');
        assert.equal(await pendingOf(queue), 2);
    });

    it('does not make the first consumer of a job queue a second one', async () => {
        const { queue, group } = await join(JOBS);
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.pop(queue, WORKERS)).headers['queen-warning'], undefined);
        assert.match((await c.queen.pop(queue, { consumerGroup: group })).headers['queen-warning'], /added a consumer group/);
    });

    it('has no say in the status of a message', async () => {
        const { queue } = await join();
        await pushAndWork(queue, ['a']);
        const { messages: [{ status, partitionId }], mode } = await get('messages', { queue });
        const { consumerGroups } = await get(`messages/${partitionId}/a`);
        assert.deepEqual([status, mode.busGroupsCount, consumerGroups.map(({ name }) => name)], ['completed', 1, ['workers']]);
    });

    it("counts in a listing's mode once a seek has placed it", async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await c.queen.post(`/api/v1/consumer-groups/placed/queues/${queue}/seek`, { toEnd: true });
        assert.deepEqual((await get('messages', { queue })).mode, { hasQueueMode: false, busGroupsCount: 1, type: 'bus' });
    });

    it('raises no alarm about workers, and silences none', async () => {
        const [served, unserved, unread] = [await join(JOBS), await join(JOBS), await join()].map(({ queue }) => queue);
        await pushAndWork(served, ['a']);
        for (const queue of [unserved, unread]) await c.queen.push(queue, ['a']);
        await passTime(c.instance, [served, unserved, unread], 1800);
        assert.deepEqual(await findingsOf(served), []);
        assert.ok((await findingsOf(unserved)).includes('no_worker'));
        assert.deepEqual(await findingsOf(unread), ['no_consumer']);
    });

    it('shows its own lag in why, its page and the metrics, and holds back nothing', async () => {
        const { queue, group } = await join();
        await pushAndWork(queue, ['a', 'b']);
        await c.queen.push(queue, ['c']);
        const why = await get(`resources/queues/${queue}/why`), { pending, holdsBack, awaitsFirstPop } = why.groups.find(({ name }) => name === group);
        assert.deepEqual([why.pending, why.heldBackBy, pending, holdsBack, awaitsFirstPop], [1, 'workers', 3, 0, true]);
        assert.match(why.partitions.find(({ consumerGroup }) => consumerGroup === group).explanation, /has not popped this queue yet/);
        assert.equal((await get(`consumer-groups/${group}/queues/${queue}`)).awaitsFirstPop, true);
        assert.match(await c.instance.queenctl('lag', queue), new RegExp(`${group}.*no pop yet`));

        await until(async () => (await post('stats/refresh')).system.systemUpdated, 'the queues are measured');
        const { text } = await c.queen.get('/metrics/prometheus');
        for (const line of [`queen_queue_pending_messages{queue="${queue}"} 1\n`, `queen_group_pending_messages{queue="${queue}",group="${group}"} 3\n`]) {
            assert.ok(text.includes(line), line);
        }
    });

    it('does not make a misspelt group known', async () => {
        const { queue } = await join(JOBS);
        await pushAndWork(queue, ['a']);
        assertError(await jobRoutes(c.queen, queue).get('a', { consumerGroup: 'wrokers' }), 404);
    });
});
