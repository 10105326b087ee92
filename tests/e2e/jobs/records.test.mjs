// An id leads to its job's outcome for completedRetentionSeconds after the job's end, although the message goes by its push time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CLOCK_SETTINGS, passHours } from '../../lib/internals/clock.mjs';
import { storedJobNotes } from '../../lib/internals/job_rows.mjs';
import { rebuiltHashRows } from '../../lib/internals/txns.mjs';
import { ackOf, HOUR, jobIds, jobQueue, jobRoutes, wide, workOff } from '../../lib/jobs.mjs';
import { assertError, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen({ env: CLOCK_SETTINGS });
const LONG = { leaseSeconds: 20 * HOUR };

const jobs = (queue) => jobRoutes(c.queen, queue);
const make = (ids, options) => jobQueue(c.queen, ids, { completedRetentionSeconds: 3 * HOUR, ...options });
const show = async (queue, id = 'x', more = {}) => (await jobs(queue).get(id, more)).json;
const take = async (queue, id = 'x', more = {}) => (await c.queen.take(queue, [id], { ...LONG, ...more })).messages[0];
const ack = (message, status, rest) => c.queen.ack(ackOf(message, status, rest));
const end = async (queue, status, rest) => ack(await take(queue), status, rest);
const pass = (hours) => passHours(c.instance, hours);
const outcomes = (job) => job.history.map(({ outcome }) => outcome).join();
const isGone = async (queue, id = 'x') => assertError(await jobs(queue).get(id), 404, /Job not found/);

/* Moves the group's cursor past the jobs that were cancelled before their delivery. */
const passCancelled = (queue) => c.queen.nothing(queue);

/* What a record has in common with the stored job. Times move with the clock. */
const lasting = ({ transactionId, state, attempts, lastError, reason, durationMs, partition, partitionId, offset, result, createdAt, endedAt, history }) =>
    ({ transactionId, state, attempts, lastError, reason, durationMs, partition, partitionId, offset, result,
        took: endedAt && Date.parse(endedAt) - Date.parse(createdAt), history: outcomes({ history }) });

describe('a job that ends late', () => {
    it('is shown from its end, however it ended', async () => {
        const complete = (queue, message) => ack(message, 'completed');
        const cancel = (queue) => jobs(queue).cancel('x', { running: true });
        // Each has a step before four hours pass, and one after them.
        const ways = {
            'it ran long': [take, complete],
            'it ran long, with a result': [take, (queue, message) => ack(message, 'completed', { result: 7 })],
            'it ran long in a batch': [async (queue) => {
                await c.queen.push(queue, ['y']);
                const { messages } = await c.queen.take(queue, ['x', 'y'], { ...LONG, ...wide(2) });
                await ack(messages[1], 'completed');
                return messages[0];
            }, complete],
            'it waited long': [() => {}, (queue) => end(queue, 'completed')],
            'it waited long, with a result': [() => {}, (queue) => end(queue, 'completed', { result: 7 })],
            'it was cancelled while it ran': [take, cancel],
            'it was cancelled before its retry': [(queue) => end(queue, 'failed', { error: 'no', delaySeconds: 20 * HOUR }), cancel],
            'it was cancelled before its delivery': [() => {}, (queue) => cancel(queue).then(() => passCancelled(queue))],
            'its dead letter was purged': [take, async (queue, message) => {
                await ack(message, 'dlq', { error: 'no' });
                await c.queen.request('DELETE', `/api/v1/messages/${message.partitionId}/x`);
            }],
            'it was dropped': [take, (queue, message) => ack(message, 'failed', { error: 'no' }),
                { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }],
        };
        const cases = [];
        for (const [way, [begin, finishJob, options]] of Object.entries(ways)) {
            const queue = await make(['x'], { retryDelayMax: 20 * HOUR * 1000, ...options });
            cases.push({ way, queue, finishJob, message: await begin(queue) });
        }
        await pass(4);
        for (const each of cases) {
            await each.finishJob(each.queue, each.message);
            each.stored = await show(each.queue);
            assert.match(each.stored.state, /completed|cancelled/, each.way);
        }
        await pass(2);
        for (const { way, queue, stored } of cases) {
            for (const query of [{}, { wait: true }, { partition: 'Default', offset: 0, wait: true }]) {
                const job = await show(queue, 'x', query);
                assert.deepEqual([job.data, job.id, job.groups?.[0].state], [null, null, stored.state], way);
                assert.deepEqual(lasting(job), lasting(stored), way);
            }
            assertError(await jobs(queue).get('other', { offset: 0 }), 404);
            assertError(await jobs(queue).get('x', { partition: 'named' }), 404);
            assertError(await jobs(queue).run('x'), 409, new RegExp(stored.state));
            assert.equal((await jobs(queue).cancel('x')).json.state, stored.state);
            const { jobs: listed, counts } = (await jobs(queue).list()).json;
            assert.deepEqual([listed, counts[stored.state]], [[], 0], way);
        }
        await pass(2);
        for (const { queue } of cases) await isGone(queue);
        assert.equal((await storedJobNotes(c.instance)).trim(), '');
    });

    it('is found after a cancel of all ready jobs', async () => {
        const queue = await make(['x', 'y']);
        await pass(2);
        await jobs(queue).all('cancel', 'ready');
        await passCancelled(queue);
        await pass(2);
        const job = await show(queue, 'y');
        assert.deepEqual([job.state, job.offset, job.data], ['cancelled', 1, null]);
    });

    it('gives its result to push --wait', async () => {
        const queue = await make([]);
        const pushed = finish(c, ['push', queue, '--items', '--wait'], { input: ['x', 'y'].map((id) => `{"transactionId":"${id}","payload":1}\n`).join('') });
        const x = await take(queue, 'x', { wait: true }), y = await take(queue, 'y', { wait: true });
        await until(async () => (await c.queen.counters()).pop_parked === 1, 'it waits');
        await pass(4);
        await ack(y, 'completed', { result: 2 });
        await ack(x, 'completed', { result: 1 });
        await pass(0);
        assert.equal((await pushed).out, '1\n2\n');
        assert.match((await finish(c, ['jobs', 'show', queue, 'y'])).out, /Job y, [^]*completed[^]*result: +2/);
        const copied = await finish(c, ['push', await make([]), '--items'], { code: 1, input: (await finish(c, ['jobs', 'show', queue, 'y', '--json'])).out });
        assert.match(copied.err, /lacks this payload, because the job's message is deleted/);
    });

    it('is not counted when a limit cuts the count of retries short', async () => {
        const queue = await make(['x']);
        await end(queue, 'failed', { delaySeconds: HOUR });
        const counted = async (countLimit) => (({ counts, atLeast }) => [counts.retrying, counts.completed, atLeast])((await jobs(queue).list({ countLimit })).json);
        assert.deepEqual([await counted(1), await counted(2), await counted(0)], [[1, null, ['retrying']], [1, 0, []], [1, 0, undefined]]);
    });

    it('is found behind a backlog whose hashes are purged', async () => {
        const queue = await make(['x']);
        await c.queen.push(queue, ['y']);
        await pass(4);
        await end(queue, 'completed');
        await pass(0);
        for (const wait of [false, true]) assert.deepEqual((({ state, data }) => [state, data])(await show(queue, 'x', { wait })), ['completed', null]);
        await isGone(queue, 'z');
    });

    it('ends with a clear, its group and the age limits', async () => {
        const remove = (path) => (queue) => c.queen.request('DELETE', `/api/v1/${path.replace('Q', queue)}`);
        const limit = (option) => (queue) => c.queen.configure(queue, { [option]: 3 * HOUR });
        const cases = [];
        for (const act of [remove('queues/Q/clear'), remove('queues/Q/clear?partition=Default'), remove('consumer-groups/g/queues/Q'),
            limit('retentionSeconds'), limit('maxWaitTimeSeconds')]) {
            const queue = await make(['x']);
            cases.push({ act, queue, message: await take(queue, 'x', { consumerGroup: 'g', subscriptionMode: 'all' }) });
        }
        await pass(4);
        for (const { queue, message } of cases) {
            await ack(message, 'completed', { result: queue });
            await c.queen.push(queue, ['other'], 'named');
            await remove('queues/Q/clear?partition=named')(queue);
        }
        await pass(0);
        for (const { act, queue } of cases) {
            assert.equal((await show(queue)).result, queue);
            await act(queue);
            await isGone(queue);
        }
        await pass(0);
        const notes = await storedJobNotes(c.instance);
        assert.deepEqual(cases.filter(({ queue }) => notes.includes(queue)), []);
    });
});

describe('an old job that a position completes', () => {
    it('is found by its id after its message is gone', async () => {
        const queue = await make(['x', 'y']);
        await pass(4);
        const { messages: [{ leaseId, consumerGroup }] } = await c.queen.take(queue, ['x', 'y'], { ...wide(2), ...LONG });
        const { json } = await c.queen.post('/api/v1/transaction', {
            positions: [{ queue, partition: 'Default', consumerGroup, offset: 2 }], requiredLeases: [leaseId] });
        assert.equal(json.success, true);
        await pass(1);
        for (const id of ['x', 'y']) {
            const { state, data } = await show(queue, id);
            assert.deepEqual([state, data ?? null], ['completed', null]);
        }
    });

    it('costs no restore of the jobs between it and another of its lease', async () => {
        const restored = [];
        for (const between of [100, 200]) {
            const queue = await make(['x']), ids = jobIds(between);
            for (const id of [...ids, 'y']) await c.queen.push(queue, [id]);
            await pass(4);
            const { messages } = await c.queen.take(queue, ['x', ...ids, 'y'], { ...wide(between + 2), ...LONG });
            await c.queen.ackBatch(messages.slice(1, -1).map((message) => ackOf(message, 'completed')));
            const before = await rebuiltHashRows(c.instance);
            const { json } = await c.queen.post('/api/v1/transaction', {
                positions: [{ queue, partition: 'Default', consumerGroup: messages[0].consumerGroup, offset: between + 2 }] });
            assert.equal(json.success, true);
            restored.push(await rebuiltHashRows(c.instance) - before);
        }
        assert.deepEqual(restored, [2, 2]);
    });
});

describe('an old dead job', () => {
    it('keeps its history, and is shown from the end of its replay', async () => {
        const [queue, limited] = [await make(['x']), await make(['x'], { maxWaitTimeSeconds: 2 * HOUR })];
        for (const each of [queue, limited]) await end(each, 'dlq', { error: 'no' });
        await pass(10);
        for (const each of [queue, limited]) {
            const dead = await show(each);
            assert.deepEqual([dead.state, outcomes(dead)], ['dead', 'failed']);
            await jobs(each).run('x');
        }
        await pass(1);
        for (const each of [queue, limited]) {
            const waiting = show(each, 'x', { wait: true });
            await end(each, 'completed', { result: 7 });
            const job = await waiting;
            assert.deepEqual([job.state, job.result, outcomes(job), job.transactionId], ['completed', 7, 'failed,completed', 'x']);
        }
        await pass(2);
        assert.equal((await show(queue)).result, 7);
        await isGone(limited);
        await pass(2);
        await isGone(queue);
    });

    it('gives way to a later job with its id, and not to an earlier one', async () => {
        const cases = [];
        for (const statuses of [['dlq', 'completed'], ['completed', 'dlq'], ['completed', 'completed']]) {
            const queue = await make(['x'], { dedupWindowSeconds: 0 }), first = await take(queue);
            await c.queen.push(queue, ['x']);
            cases.push({ queue, statuses, messages: [first, await take(queue)] });
        }
        await pass(4);
        for (const { statuses, messages } of cases) for (const i of [1, 0]) await ack(messages[i], statuses[i]);
        await pass(0);
        for (const { queue, statuses } of cases) {
            const job = await show(queue);
            assert.deepEqual([job.offset, job.state], [1, statuses[1] === 'dlq' ? 'dead' : 'completed']);
            await c.queen.push(queue, ['x']);
            assert.equal((await show(queue)).state, 'ready');
            await workOff(c.queen, queue, 1);
        }
    });

    it('gives way to a later job, and not to an earlier one, after its replay was cancelled', async () => {
        const cases = [];
        for (const statuses of [['dlq', 'completed'], ['completed', 'dlq'], ['dlq', 'dlq', 'completed']]) {
            const queue = await make([], { dedupWindowSeconds: 0 }), messages = [];
            while (messages.length < statuses.length) messages.push(await c.queen.push(queue, ['x']).then(() => take(queue)));
            cases.push({ queue, statuses, messages });
        }
        await pass(4);
        for (const { statuses, messages } of cases) for (const [i, status] of statuses.entries()) await ack(messages[i], status);
        await pass(0);
        for (const { queue, statuses } of cases) {
            const offset = statuses.lastIndexOf('dlq');
            await jobs(queue).run('x', { offset });
            assert.equal((await jobs(queue).cancel('x', { offset })).json.changed, true);
            const job = await show(queue);
            assert.deepEqual([job.offset, job.state], [statuses.length - 1, statuses.at(-1) === 'dlq' ? 'cancelled' : 'completed']);
        }
    });
});
