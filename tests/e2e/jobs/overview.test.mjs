// GET /api/v1/resources/jobs: what runs and what fails in all job queues.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { assertError, query, unique, until, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all', leaseSeconds: 900 };
const WAITS = { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR };
const c = useQueen();

async function overview(queue, more) {
    const answer = await c.queen.get(`/api/v1/resources/jobs${query({ queue, ...more })}`);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}
const errors = async (queue) => (await overview(queue)).errors.map((e) => [e.cause, e.retrying, e.dead, e.dropped]);
const charted = (queue) => overview(queue).then(({ minutes }) => ['completed', 'failed'].map((key) => minutes.reduce((sum, minute) => sum + minute[key], 0)));
const measure = () => until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');

describe('the report of job queues', () => {
    it('lists the running jobs of each group with their progress, longest first', async () => {
        const queue = await jobQueue(c.queen, jobIds(4)), { leaseId } = await c.queen.take(queue, jobIds(2), { ...A, ...wide(2) });
        await c.queen.take(queue, ['j0'], { ...A, consumerGroup: 'b', batch: 1 });
        await c.queen.push(queue, ['first', 'second', 'third'], 'eu');
        await c.queen.popPartition(queue, 'eu', { ...A, batch: 2 });
        await c.queen.post(`/api/v1/jobs/${queue}/j1/progress`, { leaseId, progress: { step: '"two"' } });
        const all = await overview(queue);
        assert.deepEqual(all.running.map((j) => [j.queue, j.consumerGroup, j.partition, j.offset, j.transactionId, j.attempts, j.progress]), [
            [queue, 'a', 'Default', 0, 'j0', 1, null], [queue, 'a', 'Default', 1, 'j1', 1, { step: '"two"' }], [queue, 'b', 'Default', 0, 'j0', 1, null],
            [queue, 'a', 'eu', 0, 'first', 1, null], [queue, 'a', 'eu', 1, 'second', 1, null]]);
        assert.deepEqual([all.runningTotal, all.runningSampled, all.errors, all.errorsSampled], [5, false, [], false]);
        const few = await overview(queue, { limit: 1 });
        assert.deepEqual([few.running.length, few.runningTotal, few.queues.length, few.queuesTotal], [1, 5, 1, 2]);
    });

    it('groups failures by cause, whether the retry waits, is due or runs', async () => {
        const ids = jobIds(6), queue = await jobQueue(c.queen, ids, WAITS);
        await (await c.queen.take(queue, ids, { ...A, ...wide(6) })).ack([['j0', 'failed', 'card 1 declined'], ['j1', 'failed', 'card 2 declined'],
            ['j2', 'dlq', 'card 3 declined\n  at pay()'], ['j3', 'failed'], ['j4', 'completed']]);
        const expected = [['card <*> declined', 2, 1, 0], ['(no reason)', 1, 0, 0]];
        assert.deepEqual(await errors(queue), expected);
        const [first] = (await overview(queue)).errors;
        assert.deepEqual([first.transactionId, first.offset, first.lastError, first.atLeast], ['j2', 2, 'card 3 declined\n  at pay()', []]);
        await hastenJobs(c.queen, queue);
        assert.deepEqual(await errors(queue), expected);
        const again = await c.queen.take(queue, ['j0'], { ...A, batch: 1 });
        assert.deepEqual(await errors(queue), expected);
        await again.complete();
        assert.deepEqual(await errors(queue), [['card <*> declined', 1, 1, 0], expected[1]]);
    });

    it('counts expired leases, dropped jobs and failures in named partitions, but no postponed or cancelled job', async () => {
        const ids = ['dropped', 'postponed', 'cancelled'], queue = await jobQueue(c.queen, [...ids, 'lost'], { ...WAITS, deadLetterQueue: false, dlqAfterMaxRetries: false });
        const batch = await c.queen.take(queue, ids, { ...A, ...wide(3) });
        await batch.ack([['cancelled', 'failed', 'gone']]);
        await batch.ack([['postponed', 'retry']], { delaySeconds: HOUR });
        await jobRoutes(c.queen, queue).cancel('cancelled');
        await c.queen.take(queue, ['lost'], A);
        await c.queen.push(queue, ['named'], 'eu');
        await (await c.queen.take(queue, ['named'], A)).ack([['named', 'failed', 'in order']]);
        await c.queen.configure(queue, { retryLimit: 0 });
        await batch.ack([['dropped', 'failed', 'no letter']]);
        await hastenJobs(c.queen, queue, 'running');
        assert.deepEqual((await errors(queue)).sort(), [['The lease expired', 1, 0, 0], ['in order', 1, 0, 0], ['no letter', 0, 0, 1]]);
        assert.deepEqual((await overview(queue)).running, []);
    });

    it('has the completed and the failed jobs of each minute, without those that retry or were cancelled', async () => {
        await measure(); // so the keeper does not measure during the cancel
        const ids = jobIds(7), queue = await jobQueue(c.queen, [...ids, 'ready'], WAITS);
        await (await c.queen.take(queue, ids, { ...A, ...wide(7) })).ack(ids.map((id, i) => [id, ['dlq', 'dlq', 'failed', 'failed'][i] ?? 'completed']));
        await jobRoutes(c.queen, queue).cancel('j2');
        await measure();
        const [{ counts }] = (await overview(queue)).queues;
        assert.deepEqual([await charted(queue), counts.ready, counts.retrying, counts.dead], [[3, 2], 1, 1, 2]);
    });

    it('counts a dead job that is run again once it has ended, also between two measurements', async () => {
        const ids = jobIds(5), queue = await jobQueue(c.queen, ids), routes = jobRoutes(c.queen, queue);
        await (await c.queen.take(queue, ids, { ...A, ...wide(5) })).ack(ids.map((id) => [id, 'dlq']));
        await routes.run('j0');
        await (await c.queen.take(queue, ['j0'], A)).complete();
        await measure();
        assert.deepEqual(await charted(queue), [1, 5]);
        await routes.all('run', 'dead');
        await measure();
        assert.deepEqual(await charted(queue), [1, 5]);
        await routes.cancel('j1');
        for (const [id, status] of [['j2', 'dlq'], ['j3', 'completed'], ['j4', 'completed']]) {
            await (await c.queen.take(queue, [id], { ...A, batch: 1 })).ack([[id, status]]);
        }
        await measure();
        assert.deepEqual(await charted(queue), [3, 6]);
    });

    it('leaves out ordered queues, and the id of a job whose segment is too large to read', async () => {
        const ordered = unique(), queue = await jobQueue(c.queen, []);
        await c.queen.push(ordered, ['a']);
        await c.queen.take(ordered, ['a']);
        const none = await overview(ordered);
        assert.deepEqual([none.running, none.queues, (await overview(queue)).queues.map((q) => q.consumerGroup)], [[], [], [null]]);
        await c.queen.pushItems([{ queue, transactionId: 'large', payload: 'x'.repeat(5 << 20) }]);
        await c.queen.push(queue, ['small']);
        for (const id of ['large', 'small']) await c.queen.take(queue, [id], { ...A, batch: 1 });
        assert.deepEqual((await overview(queue)).running.map((job) => job.transactionId), [null, 'small']);
        assertError(await c.queen.get('/api/v1/resources/jobs?limit=many'), 400, /limit/);
    });
});
