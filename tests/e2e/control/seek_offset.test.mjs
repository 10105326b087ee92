// The seek of a partition to an offset, over HTTP and in queenctl, and what its dry run predicts.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, HOUR, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { assertError, ERROR_LEASE, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const TEN = jobIds(10, 'm');
const range = (from, end) => Array.from({ length: end - from }, (_, i) => from + i);

describe('a seek to an offset', { concurrency: 4 }, () => {
    const c = useQueen();
    const groupPath = (queue) => `/api/v1/consumer-groups/g/queues/${queue}`;
    const send = (queue, body, partition = 'p') => c.queen.post(`${groupPath(queue)}/partitions/${partition}/seek?counts=true`, body);

    /* Seeks after a dry run. Both must report these counts and this next offset. */
    async function seek(queue, offset, { skipped = 0, redelivered = 0, leases = 0, next = Number(offset), partition }) {
        const plan = await send(queue, { offset, dryRun: true }, partition), done = await send(queue, { offset }, partition);
        for (const { status, text, json } of [plan, done]) {
            assert.equal(status, 200, text);
            assert.deepEqual([json.skipped, json.redelivered, json.targetOffset], [skipped, redelivered, next], text);
        }
        assert.equal(plan.json.leases, leases);
        return { plan, done };
    }

    /* Consumes all that the group can get, and returns the offsets. */
    async function drain(queue, parameters) {
        const offsets = [];
        for (;;) {
            const answer = await c.queen.pop(queue, { ...G, ...wide(100), autoAck: true, ...parameters });
            if (answer.status === 204) return offsets.sort((a, b) => a - b);
            offsets.push(...answer.json.messages.map(({ offset }) => offset));
        }
    }

    /* A queue with one batch of ten in partition p, which the group has consumed. */
    async function consumed(options = {}) {
        const queue = unique();
        await c.queen.configure(queue, { leaseTime: HOUR, ...options });
        await c.queen.push(queue, TEN, 'p');
        assert.deepEqual(await drain(queue), range(0, 10));
        return queue;
    }

    it('is exact inside a batch, backwards and forwards', async () => {
        const queue = await consumed();
        const { done } = await seek(queue, 5, { redelivered: 5 });
        assert.deepEqual(done.json, {
            success: true, consumerGroup: 'g', queueName: queue, partitionName: 'p', seekToEnd: false, targetTimestamp: null,
            targetOffset: 5, updated: true, skipped: 0, redelivered: 5,
        });
        assert.equal(done.headers['queen-warning'], undefined);
        assert.deepEqual(await drain(queue), range(5, 10));
        await seek(queue, 0, { redelivered: 10 });
        await seek(queue, '7', { skipped: 7 });
        await seek(queue, 7, {});
        assert.deepEqual(await drain(queue), range(7, 10));
    });

    it('moves no other partition or group, and nothing in a dry run', async () => {
        const queue = await consumed();
        await c.queen.push(queue, ['x', 'y'], 'other');
        await drain(queue);
        await drain(queue, { consumerGroup: 'h' });
        await send(queue, { offset: 0, dryRun: true });
        await seek(queue, 1, { redelivered: 1, partition: 'other' });
        assert.deepEqual([await drain(queue), await drain(queue, { consumerGroup: 'h' })], [[1], []]);
    });

    it('wakes a waiting poll', async () => {
        const queue = await consumed();
        const waiting = c.queen.take(queue, ['m9'], G, { waitMs: 60000 });
        await seek(queue, 9, { redelivered: 1 });
        await waiting;
    });

    it('takes the end, and refuses what lies beyond it', async () => {
        const queue = await consumed();
        await seek(queue, 8, { redelivered: 2 });
        for (const dryRun of [true, false]) assertError(await send(queue, { offset: 11, dryRun }), 400, /^offset must be at most 10, .*found 11/);
        await seek(queue, 10, { skipped: 2 });
        await c.queen.push(queue, ['next'], 'p');
        assert.deepEqual(await drain(queue), [10]);
    });

    it('starts at the oldest stored message if the offset is deleted, and says so', async () => {
        const queue = await consumed();
        assert.equal((await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`)).status, 200);
        await c.queen.push(queue, ['a', 'b'], 'p');
        await drain(queue);
        for (const { headers } of Object.values(await seek(queue, 3, { redelivered: 2, next: 10 }))) {
            assert.match(headers['queen-warning'], /offset 3 is no longer stored.* 10$/);
        }
        assert.deepEqual(await drain(queue), [10, 11]);
    });

    it('refuses a bad offset, a second target and a whole queue', async () => {
        const queue = await consumed();
        for (const offset of [-1, 1.5, 'five', true, [5], 2 ** 53, 1e30]) assertError(await send(queue, { offset }), 400, /offset must be /);
        for (const other of [{ toEnd: true }, { timestamp: '2020-01-01' }]) {
            assertError(await send(queue, { offset: 0, ...other }), 400, /offset cannot be combined with toEnd or timestamp/);
            assertError(await c.queen.post(`${groupPath(queue)}/seek`, { offset: 0, ...other }), 400, /offset needs a partition/);
        }
        assertError(await c.queen.post(`${groupPath(queue)}/seek`, { offset: 0 }), 400, /offset needs a partition/);
        for (const dryRun of [true, false]) assertError(await send(queue, { offset: 5, dryRun }, 'absent'), 404, /Partition not found/);
        assert.deepEqual(await drain(queue), []);
    });

    it('still serves another target beside an offset that selects nothing', async () => {
        const queue = await consumed();
        for (const offset of [null, '', '*', [], {}]) {
            for (const answer of [await send(queue, { toEnd: true, offset }), await c.queen.post(`${groupPath(queue)}/seek`, { toEnd: true, offset })]) {
                assert.deepEqual([answer.status, answer.json.seekToEnd, answer.json.targetOffset], [200, true, undefined], answer.text);
                assert.equal(/offset/.test(answer.headers['queen-warning'] ?? ''), offset !== null);
            }
        }
        assert.equal((await send(queue, { offset: 9, toEnd: false, timestamp: '' })).json.targetOffset, 9);
    });

    it('ends a live lease, whose ack then moves nothing', async () => {
        const queue = await consumed();
        await seek(queue, 4, { redelivered: 6 });
        const batch = await c.queen.take(queue, TEN.slice(4, 8), { ...G, batch: 4 });
        await seek(queue, 6, { skipped: 2, redelivered: 2, leases: 1 });
        assert.equal((await batch.ack([['m7', 'completed']]))[0].error, ERROR_LEASE);
        assert.deepEqual(await drain(queue), range(6, 10));
    });

    it('creates a group that the queue lacks, unless it is refused', async () => {
        const queue = unique();
        await c.queen.push(queue, TEN, 'p');
        assertError(await send(queue, { offset: 11 }), 400);
        const { plan, done } = await seek(queue, 4, { skipped: 4 });
        assert.match(plan.headers['queen-warning'], /would create/);
        assert.match(done.headers['queen-warning'], /created/);
        assert.deepEqual(await drain(queue, { subscriptionMode: 'new' }), range(4, 10));
    });

    it('gives a group that started later the messages before its start', async () => {
        const queue = unique();
        await c.queen.push(queue, TEN, 'p');
        assert.deepEqual(await drain(queue, { subscriptionMode: 'new' }), []);
        await seek(queue, 7, { redelivered: 3 });
        assert.deepEqual(await drain(queue), range(7, 10));
    });

    it('keeps the retries of jobs before the offset, and runs the others once', async () => {
        const queue = await jobQueue(c.queen, TEN, { retryDelay: HOUR * 1000 });
        const { messages } = await c.queen.take(queue, TEN, { ...G, ...wide(10) });
        const status = ({ offset }) => ([2, 7].includes(offset) ? 'failed' : 'completed');
        for (const job of messages.slice(0, 9)) await c.queen.ack(ackOf(job, status(job)));
        await seek(queue, 5, { redelivered: 4, leases: 1, partition: 'Default' }); // of the open 7 and 9, only the leased one counts
        assert.deepEqual(await drain(queue), range(5, 10));
        assert.equal((await c.queen.get(`/api/v1/jobs/${queue}/m2`)).json.state, 'retrying');
    });

    it('neither counts nor runs a cancelled job, also for a new group', async () => {
        const queue = await jobQueue(c.queen, TEN);
        assert.equal((await c.queen.post(`/api/v1/jobs/${queue}/m6/cancel`, {})).status, 200);
        await seek(queue, 4, { skipped: 4, partition: 'Default' });
        assert.deepEqual(await drain(queue), [4, 5, 7, 8, 9]);
        await seek(queue, 6, { redelivered: 3, partition: 'Default' });
        await seek(queue, 8, { skipped: 1, partition: 'Default' });
        assert.deepEqual(await drain(queue), [8, 9]);
    });

    it('is audited with its offset', async () => {
        const queue = await consumed();
        await seek(queue, 5, { redelivered: 5 });
        const isAudit = (line) => line.includes('group.seek') && line.includes(queue);
        assert.match(await until(() => c.instance.log('worker').split('\n').find(isAudit), 'the seek is logged'), / to="5"/);
    });

    it('delivers a dead letter that is being replayed only once', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c'], 'p');
        await (await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 })).ack([['a', 'completed'], ['b', 'dlq']]);
        assert.equal((await c.queen.post('/api/v1/dlq/replay', { queue, onlyFailedGroup: true })).json.replayed, 1);
        await seek(queue, 0, { redelivered: 1 });
        assert.deepEqual(await drain(queue), [0, 1, 2]);
    });

    it('covers both the ordered messages and the jobs of Default', async () => {
        const queue = unique();
        await c.queen.push(queue, TEN.slice(0, 5));
        await drain(queue);
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.push(queue, TEN.slice(5));
        assert.deepEqual(await drain(queue), range(5, 10));
        for (const offset of [3, 5, 8]) {
            await seek(queue, offset, { redelivered: 10 - offset, partition: 'Default' });
            assert.deepEqual(await drain(queue), range(offset, 10));
        }
    });

    it('is made by queenctl, which first says what it repeats or skips', async () => {
        const queue = await consumed(), words = ['seek', queue, '-g', 'g', '-p', 'p'];
        assert.match((await finish(c, [...words, '--offset', '5', '--dry-run'])).err, /Messages to skip: 0\. To deliver again: 5\./);
        assert.equal((await finish(c, [...words, '--offset', '5', '--yes'])).out, 'Cursors moved: 1. Messages skipped: 0. Delivered again: 5.\n');
        const { out, err } = await finish(c, [...words, '--offset', '8', '--yes', '--json']);
        assert.match(err, /Messages to skip: 3\. To deliver again: 0\./);
        assert.equal(JSON.parse(out).targetOffset, 8);
        assert.match((await finish(c, [...words, '--offset', '5000000000', '--yes'], { code: 1 })).err, /at most 10/);
        for (const [args, reason] of [
            [words, /--offset or --to is required/],
            [[...words, '--offset', '1', '--to', 'end'], /not both/],
            [[...words, '--offset', '-1'], /--offset must be a whole number/],
            [['seek', queue, '-g', 'g', '--offset', '1'], /--offset needs --partition/],
        ]) {
            assert.match((await finish(c, args, { code: 2 })).err, reason);
        }
        assert.deepEqual(await drain(queue), [8, 9]);
    });
});
