// An id that is used again after the dedup window leads to its latest job, however many jobs have followed that.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, jobIds, jobQueue, jobRoutes, purgeHashes, wide } from '../../lib/jobs.mjs';
import { assertError, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const OTHERS = jobIds(150);
const c = useQueen();

/** A queue in which a job x has succeeded, and a second x is next. @param {object} [options] */
async function reused(options) {
    const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0, ...options });
    await (await c.queen.take(queue, ['x'], A)).ack([['x', 'completed']], { result: 'first' });
    await c.queen.push(queue, ['x', ...OTHERS]);
    const jobs = jobRoutes(c.queen, queue);
    return {
        queue,
        jobs,
        takeOthers: () => c.queen.take(queue, OTHERS, { ...A, ...wide(150), leaseSeconds: 60 }),
        async shown(more = {}) {
            const { offset, state } = (await jobs.get('x', more)).json;
            return [offset, state];
        },
    };
}

describe('a reused id with 150 jobs behind it', { concurrency: 4 }, () => {
    it('leads look-up, progress, cancel and wait to the running job', async () => {
        const { queue, jobs, takeOthers, shown } = await reused();
        const [{ leaseId }] = (await c.queen.take(queue, ['x'], { ...A, leaseSeconds: HOUR })).messages;
        await takeOthers();
        assert.equal((await c.queen.post(`/api/v1/jobs/${queue}/x/progress`, { leaseId, progress: 40 })).status, 200);
        const { offset, state, progress, result } = (await jobs.get('x')).json;
        assert.deepEqual([offset, state, progress, result], [1, 'running', 40, null]);
        assert.deepEqual(await shown({ wait: true, timeout: 1 }), [1, 'running']);
        const waiting = shown({ wait: true, timeout: 20000 });
        assert.equal((await jobs.cancel('x', { running: true })).json.changed, true);
        assert.deepEqual(await waiting, [1, 'cancelled']);
    });

    it('leads to a job that was cancelled before its turn', async () => {
        const { jobs, takeOthers, shown } = await reused();
        await jobs.cancel('x');
        await takeOthers();
        assert.deepEqual(await shown(), [1, 'cancelled']);
    });

    it('leads run to a job that was set aside before its turn', async () => {
        const { queue, jobs, takeOthers, shown } = await reused();
        const { partitionId } = (await jobs.get('x')).json;
        assert.equal((await c.queen.post(`/api/v1/messages/${partitionId}/x/dlq`, { consumerGroup: 'a' })).status, 200);
        await takeOthers();
        assert.deepEqual(await shown(), [1, 'dead']);
        assert.equal((await jobs.run('x')).json.changed, true);
        await c.queen.take(queue, ['x'], A);
    });

    it('leads to a job that a seek has skipped', async () => {
        const { queue, shown } = await reused();
        await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/seek`, { toEnd: true });
        assert.deepEqual(await shown(), [1, 'completed']);
    });

    it('leads to a job that has succeeded without a history or a result', async () => {
        const { queue, takeOthers, shown } = await reused({ jobHistory: false });
        await (await c.queen.take(queue, ['x'], A)).complete();
        await takeOthers();
        assert.deepEqual(await shown(), [1, 'completed']);
    });
});

describe('a debounced job beside an earlier one with its id', { concurrency: 3 }, () => {
    /** @param {string} queue @param {string} data */
    const debounce = (queue, data) => c.queen.post('/api/v1/timers', [
        { op: 'schedule', queue, timerKey: 'x', txn: 'x', delayMs: HOUR * 1000, payload: btoa(JSON.stringify(data)) }]);

    async function besideRetry() {
        const queue = await jobQueue(c.queen, ['x']), jobs = jobRoutes(c.queen, queue);
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']], { delaySeconds: HOUR });
        await debounce(queue, 'first');
        const { createdAt } = (await jobs.get('x')).json;
        const states = () => Promise.all([{ offset: 0 }, { createdAt }].map(async (place) => (await jobs.get('x', place)).json.state));
        return { queue, jobs, createdAt, states };
    }

    it('keeps its createdAt through a new payload, a move and its cancel', async () => {
        const { queue, jobs, createdAt, states } = await besideRetry();
        await debounce(queue, 'second');
        assert.equal((await c.queen.post(`/api/v1/jobs/${queue}/x/move`, { createdAt, delaySeconds: 2 * HOUR })).status, 200);
        assert.equal((await jobs.get('x', { createdAt })).json.data, 'second');
        for (const changed of [true, false]) assert.equal((await jobs.cancel('x', { createdAt })).json.changed, changed);
        assert.deepEqual(await states(), ['retrying', 'cancelled']);
    });

    it('is still selected by its createdAt once it is ready, and a later one is scheduled', async () => {
        const { queue, jobs, createdAt, states } = await besideRetry();
        await jobs.run('x', { createdAt });
        await debounce(queue, 'later');
        assert.deepEqual(await states(), ['retrying', 'ready']);
        await finish(c, ['jobs', 'cancel', queue, 'x', '--created-at', createdAt, '--yes']);
        assert.deepEqual([...await states(), (await jobs.get('x')).json.state], ['retrying', 'cancelled', 'scheduled']);
    });

    it('is not selected by a createdAt that is wrong, or stands beside another choice', async () => {
        const { jobs, createdAt } = await besideRetry();
        assert.equal((await jobs.cancel('x', { createdAt: '2999-01-01T00:00:00Z' })).status, 404);
        assertError(await jobs.cancel('x', { createdAt: 'soon' }), 400, /createdAt/);
        for (const other of [{ offset: 0 }, { wait: true }, { cancelledId: crypto.randomUUID() }]) {
            assertError(await jobs.get('x', { createdAt, ...other }), 400, /createdAt cannot be combined/);
        }
    });
});

describe('a reused id whose hashes are purged', { concurrency: 2 }, () => {
    for (const earlier of ['dead', 'cancelled']) {
        it(`leads to the job that has succeeded, and not to an earlier ${earlier} one`, async () => {
            const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0 }), jobs = jobRoutes(c.queen, queue);
            const first = await c.queen.take(queue, ['x'], A);
            await (earlier === 'dead' ? first.ack([['x', 'dlq']]) : jobs.cancel('x', { running: true }));
            await c.queen.push(queue, ['x']);
            await (await c.queen.take(queue, ['x'], A)).complete();
            await purgeHashes(c.queen.instance, queue);
            const { offset, state } = (await jobs.get('x')).json;
            assert.deepEqual([offset, state, (await jobs.run('x')).status, (await jobs.get('x', { offset: 0 })).json.state], [1, 'completed', 409, earlier]);
        });

        for (const later of ['dead', 'cancelled']) {
            it(`leads to a ${later} job, and not to an earlier one that was ${earlier} after it`, async () => {
                const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0 }), jobs = jobRoutes(c.queen, queue);
                const end = (state, delivery, offset) => (state === 'dead' ? delivery.ack([['x', 'dlq']]) : jobs.cancel('x', { running: true, offset }));
                const first = await c.queen.take(queue, ['x'], A);
                await c.queen.push(queue, ['x']);
                await end(later, await c.queen.take(queue, ['x'], A), 1);
                await end(earlier, first, 0);
                await purgeHashes(c.queen.instance, queue);
                const { offset, state } = (await jobs.get('x')).json;
                assert.deepEqual([offset, state, (await jobs.get('x', { offset: 0 })).json.state], [1, later, earlier]);
            });
        }
    }
});
