// GET /api/v1/messages with toOffset.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { ageSegments } from '../../lib/internals/segments.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { assertError, Batch, unique, useQueen } from '../../lib/queen.mjs';

describe('a list of messages that starts at an offset', () => {
    const c = useQueen(), queue = unique();
    const list = (query) => c.queen.get(`/api/v1/messages?${new URLSearchParams({ queue, partition: 'p', limit: 3, ...query })}`);
    const offsets = async (query) => (await list(query)).json.messages.map(({ offset }) => offset);

    before(async () => {
        for (const prefix of ['a', 'b', 'c']) await c.queen.push(queue, jobIds(5, prefix), 'p');
        await c.queen.push(queue, jobIds(20), 'other');
        await new Batch(c.queen, (await c.queen.popPartition(queue, 'p', { batch: 5 })).json).complete();
        await ageSegments(c.instance, queue, '2 days');
    });

    it('starts inside a segment, whatever its age, and pages from there', async () => {
        assert.deepEqual(await offsets({}), []);
        assert.deepEqual((await list({ toOffset: 6 })).json.messages.map(({ transactionId }) => transactionId), ['b1', 'b0', 'a4']);
        assert.deepEqual(await offsets({ toOffset: 6, offset: 3 }), [3, 2, 1]);
        assert.deepEqual(await offsets({ toOffset: 0 }), [0]);
        assert.deepEqual(await offsets({ toOffset: '9223372036854775807' }), [14, 13, 12]);
    });

    it('obeys the other filters', async () => {
        assert.deepEqual(await offsets({ toOffset: 6, status: 'pending' }), [6, 5]);
        assert.deepEqual(await offsets({ toOffset: 6, status: 'completed' }), [4, 3, 2]);
        assert.deepEqual(await offsets({ toOffset: 6, from: new Date(Date.now() - 3_600_000).toISOString() }), []);
    });

    it('lists jobs', async () => {
        const jobs = await jobQueue(c.queen, jobIds(5));
        assert.deepEqual(await offsets({ queue: jobs, partition: 'Default', toOffset: 1 }), [1, 0]);
    });

    it('refuses an offset that is no offset, or has no partition', async () => {
        for (const toOffset of ['x', '1.5', '-1', '9223372036854775808']) assertError(await list({ toOffset }), 400, /toOffset/);
        for (const without of [{ partition: '' }, { queue: '' }]) assertError(await list({ toOffset: 1, ...without }), 400, /toOffset needs queue and partition/);
    });
});
