// The job list with a cause, which has the jobs that the overview counts for that error.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hastenJobs, HOUR, jobQueue, wide } from '../../lib/jobs.mjs';
import { query, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const cause = 'order <*> timed out';
const list = (queue, parameters) => c.queen.get(`/api/v1/jobs/${queue}${query(parameters)}`);

async function fail(queue, ids, partition) {
    await c.queen.pushItems(ids.map((transactionId) => ({ queue, partition, transactionId, payload: 1 })));
    await (await c.queen.take(queue, ids, wide(ids.length))).ack(ids.map((id, i) => [id, 'failed', id === 'other' ? 'no disk' : `order ${i} timed out`]));
}

async function listed(queue, parameters) {
    const { jobs, nextAfter } = (await list(queue, { cause, limit: 2, ...parameters })).json;
    return [...jobs.map((job) => `${job.transactionId} ${job.state}`), ...(nextAfter ? await listed(queue, { ...parameters, after: nextAfter }) : [])].sort();
}

describe('jobs by cause', () => {
    it('are the retries of that error, whether they wait, are due or run', async () => {
        const queue = await jobQueue(c.queen, [], { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR, leaseTime: HOUR }), state = 'retrying';
        await fail(queue, ['a', 'other', 'b', 'c']);
        await fail(queue, ['p'], 'acme');
        assert.deepEqual(await listed(queue, { state }), ['a retrying', 'b retrying', 'c retrying', 'p retrying']);
        assert.deepEqual(await listed(queue, { state, partition: 'acme' }), ['p retrying']);
        await hastenJobs(c.queen, queue);
        assert.deepEqual(await listed(queue, { state, partition: 'Default' }), ['a ready', 'b ready', 'c ready']);
        for (let i = 0; i < 5; i++) await c.queen.pop(queue, wide(9)); // a retry comes alone
        assert.deepEqual(await listed(queue, { state, partition: 'Default' }), ['a running', 'b running', 'c running']);
    });

    it('are the dropped jobs with the state cancelled, and any other state is refused', async () => {
        const queue = await jobQueue(c.queen, [], { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false });
        assert.deepEqual(await listed(queue, { state: 'cancelled' }), []);
        await fail(queue, ['a', 'other']);
        assert.deepEqual([await listed(queue, { state: 'cancelled' }), await listed(queue, { state: 'retrying' })], [['a cancelled'], []]);
        assert.match((await list(queue, { cause })).json.error, /cause needs the state/);
    });
});
