// A job's state stays true whatever ends it, and the calls of ordered queues work on jobs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageLetters } from '../../lib/internals/letters.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { ERROR_UNRESOLVABLE, unique, until, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const WAIT = { waitMs: 20000 };

// Without the fallback poll, a missing wake-up fails the test.
const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000', RETENTION_INTERVAL: '200', QUEEN_DLQ_RETENTION_DAYS: '1' } });

const get = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
const post = async (path, body) => (await c.queen.post(`/api/v1/${path}`, body)).json;
const jobs = (queue) => jobRoutes(c.queen, queue, { consumerGroup: 'a' });
const seek = (queue, body = { timestamp: '2000-01-01T00:00:00Z' }) => post(`consumer-groups/a/queues/${queue}/seek`, body);
const counts = async (queue) => Object.fromEntries(Object.entries((await jobs(queue).list()).json.counts).filter(([, count]) => count !== 0));
const listed = async (queue, state) => (await jobs(queue).list({ state })).json.jobs.map((job) => job.transactionId);

async function shown(queue, id) {
    const { state, reason, lastError } = (await jobs(queue).get(id)).json;
    return [state, reason, lastError];
}

describe('a job that did not succeed is cancelled', { concurrency: 4 }, () => {
    for (const [how, reason, end] of [
        ['is purged', 'purged', (queue) => c.queen.request('DELETE', `/api/v1/dlq?queue=${queue}`)],
        ['is deleted', 'purged', (_, letter) => c.queen.request('DELETE', `/api/v1/messages/${letter.partitionId}/x`)],
        ['is replayed with others', 'replayed', (queue) => post('dlq/replay', { queue, onlyFailedGroup: false })],
        ['is replayed', 'replayed', (_, letter) => post(`dlq/${letter.id}/replay`, {})],
        ['ages out', 'expired', (queue) => ageLetters(c.instance, queue, '2 days', 'failed_at')],
    ]) {
        for (const partition of ['Default', 'named']) {
            it(`when its dead letter in ${partition} ${how}, until a seek goes back`, async () => {
                const queue = await jobQueue(c.queen, []);
                await c.queen.push(queue, ['x'], partition);
                const batch = await c.queen.take(queue, ['x'], A);
                await batch.ack([['x', 'dlq', 'broke']]);
                await end(queue, (await c.queen.dlq({ queue })).json.messages[0]);
                await until(async () => !(await counts(queue)).dead, 'the dead letter is gone');
                assert.deepEqual(await shown(queue, 'x'), ['cancelled', reason, 'broke']);
                assert.deepEqual(await counts(queue), { cancelled: 1, ...reason === 'replayed' && { ready: 1 } });
                assert.deepEqual([await listed(queue, 'cancelled'), await listed(queue, 'completed')], [['x'], []]);
                assert.equal((await get(`messages/${batch.partitionId}/x`)).status, 'cancelled');
                await seek(queue);
                await (await c.queen.take(queue, ['x'], { ...A, batch: 1 })).complete();
                assert.deepEqual(await shown(queue, 'x'), ['completed', null, null]);
            });
        }
    }

    it('when a queue without dead letters drops it', async () => {
        const queue = await jobQueue(c.queen, ['fails', 'crashes'], { retryLimit: 0, maxDeliveries: 1, deadLetterQueue: false, dlqAfterMaxRetries: false });
        await (await c.queen.take(queue, ['fails'], A)).ack([['fails', 'failed', 'broke']]);
        await c.queen.take(queue, ['crashes'], A);
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.nothing(queue, A);
        assert.deepEqual(await shown(queue, 'fails'), ['cancelled', 'dropped', 'broke']);
        assert.match(String(await shown(queue, 'crashes')), /^cancelled,dropped,maxDeliveries/);
    });
});

describe('a job that its group has skipped says so', () => {
    it('after a seek, and before the subscription', async () => {
        const queue = await jobQueue(c.queen, ['early']);
        await c.queen.nothing(queue, { ...A, subscriptionMode: 'new' });
        await c.queen.push(queue, ['done', 'passed']);
        await (await c.queen.take(queue, ['done'], A)).complete();
        await seek(queue, { toEnd: true });
        assert.deepEqual(await Promise.all(['early', 'done', 'passed'].map(async (id) => (await shown(queue, id))[1])), ['skipped', null, 'skipped']);
    });
});

describe('a cancel', { concurrency: 4 }, () => {
    it('outlasts a seek back', async () => {
        const queue = await jobQueue(c.queen, [...'xyz']);
        await jobs(queue).cancel('y');
        await (await c.queen.take(queue, ['x', 'z'], { ...A, ...wide(9) })).complete();
        assert.equal((await seek(queue, { timestamp: '2000-01-01T00:00:00Z', dryRun: true })).redelivered, 2);
        await seek(queue);
        assert.deepEqual(await counts(queue), { ready: 2, cancelled: 1 });
        await c.queen.take(queue, ['x', 'z'], { ...A, ...wide(9) });
    });

    it('ends one job of an id at a time, and the id then leads to the next', async () => {
        const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0 });
        for (const ids of [['x'], ['x', 'other'], ['x']]) await c.queen.push(queue, ids);
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']], { delaySeconds: HOUR });
        await c.queen.pushItems([{ queue, transactionId: 'x', payload: 1, delaySeconds: HOUR }]);
        for (const [before, offset] of [null, 0, 4, 2, 1].entries()) {
            assert.equal((await jobRoutes(c.queen, queue).get('x')).json.offset, offset);
            assert.equal((await jobRoutes(c.queen, queue).cancel('x')).json.changed, true);
            assert.equal((await counts(queue)).cancelled, before + 1);
        }
        assert.equal((await jobRoutes(c.queen, queue).cancel('x')).json.changed, false);
        await c.queen.take(queue, ['other'], { ...A, ...wide(9) });
    });

    it('with an offset means only that copy', async () => {
        const queue = await jobQueue(c.queen, ['x'], { dedupWindowSeconds: 0 });
        await c.queen.push(queue, ['x']);
        await jobs(queue).cancel('x', { offset: 0 });
        assert.deepEqual(await counts(queue), { ready: 1, cancelled: 1 });
    });
});

describe('a message comes again', { concurrency: 4 }, () => {
    const senders = { alone: (timers) => post('timers', timers), 'in a transaction': (timers) => post('transaction', { timers }) };
    for (const [name, send] of Object.entries(senders)) {
        it(`only to its own group if the timer of its retry is rescheduled ${name}`, async () => {
            const queue = await jobQueue(c.queen, [], { retryMode: 'later' });
            await c.queen.push(queue, ['x'], 'named');
            await (await c.queen.take(queue, ['x'], B)).complete();
            await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']], { delaySeconds: HOUR });
            const [{ timerKey }] = (await get(`timers/${queue}`)).rows, poll = c.queen.take(queue, ['x'], A, WAIT);
            const reschedule = async () => (await send([{ op: 'reschedule', queue, timerKey, txn: 'x', delayMs: 0, data: 2 }])).results[0].status;
            assert.equal(await reschedule(), 'rescheduled');
            const batch = await poll;
            assert.deepEqual([batch.messages[0].data, batch.messages[0].deliveryAttempt, await reschedule()], [2, 2, 'too_late']);
            await batch.complete();
            await c.queen.nothing(queue, B);
            assert.deepEqual(await counts(queue), { completed: 1 });
        });
    }

    for (const profile of ['none', 'jobs']) {
        it(`each time that its consumer pushes it with a delay and acks, profile ${profile}`, async () => {
            const queue = await jobQueue(c.queen, ['x'], { profile }), later = { queue, transactionId: 'x', payload: 1, delaySeconds: 0.01 };
            const push = async () => (await c.queen.pushItems([later])).json[0].status;
            assert.equal(await push(), 'duplicate', 'it was not delivered yet');
            await (await c.queen.take(queue, ['x'], A)).complete();
            assert.equal(await push(), 'queued');
            const second = await c.queen.take(queue, ['x'], A, WAIT);
            assert.deepEqual([await push(), await push()], ['queued', 'duplicate']);
            await second.complete();
            const [third] = (await c.queen.take(queue, ['x'], A, WAIT)).messages;
            assert.ok((await post('transaction', { operations: [{ type: 'ack', ...ackOf(third, 'completed') }, { type: 'push', ...later }] })).success);
            await c.queen.take(queue, ['x'], A, WAIT);
        });
    }
});

describe('as in an ordered queue', { concurrency: 4 }, () => {
    it('an offset of Default keeps its message when the queue gets the profile', async () => {
        const queue = unique(), copies = unique(), entry = { queue, partition: 'Default' };
        await c.queen.push(queue, ['o0', 'o1']);
        await c.queen.configure(queue, { profile: 'jobs' });
        await c.queen.push(queue, ['j2']);
        const { entries } = await post('fetch', { entries: [0, 2].map((offset) => ({ ...entry, offset })) });
        assert.deepEqual(entries.map((e) => [e.logStartOffset, e.highWatermark, ...e.records.map((r) => `${r.transactionId}@${r.offset}`)]),
            [[0, 3, 'o0@0', 'o1@1'], [0, 3, 'j2@2']]);
        assert.equal((await post('fetch/offsets', { entries: [{ ...entry, timestamp: '2000-01-01T00:00:00Z' }] })).entries[0].offset, 0);
        assert.deepEqual((await post('partitions/changed', { entries: [{ queue }] })).entries[0].partitions.map((p) => [p.logStart, p.lastOffset]), [[0, 2]]);
        await post('transaction', { operations: [1, 2].map((offset) => ({ type: 'link', queue: copies, from: { ...entry, offset } })) });
        assert.deepEqual((await c.queen.pop(copies)).json.messages.map((m) => m.data.t), ['o1', 'j2']);
        assert.equal((await c.queen.pushItems([{ queue, transactionId: 'j2', payload: 1 }])).json[0].status, 'duplicate');
    });

    it('a position settles a job, and leaves those of other consumers alone', async () => {
        const queue = await jobQueue(c.queen, jobIds(5));
        const before = await c.queen.take(queue, ['j0'], A), own = await c.queen.take(queue, ['j1', 'j2'], { ...A, ...wide(2) });
        const after = await c.queen.take(queue, ['j3'], A);
        const positions = own.messages.map(({ partition, offset }) => ({ queue, partition, consumerGroup: 'a', offset: offset + 1 }));
        for (const success of [true, false]) assert.equal((await post('transaction', { positions, requiredLeases: [own.leaseId] })).success, success);
        assert.deepEqual(await counts(queue), { running: 2, completed: 2, ready: 1 });
        for (const batch of [before, after]) await batch.complete();
    });

    it('an ack without a lease id completes a listed job', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.nothing(queue, A);
        await c.queen.push(queue, [...'xyz']);
        const { partitionId } = (await get(`messages?queue=${queue}`)).messages.find((m) => m.transactionId === 'y');
        const ack = async (transactionId) => (await c.queen.ack({ transactionId, partitionId, consumerGroup: 'a', status: 'completed' })).json[0];
        assert.equal((await ack('z')).error, ERROR_UNRESOLVABLE);
        assert.deepEqual([await ack('y'), await ack('y')].map((r) => [r.success, r.noop]), [[true, false], [true, true]]);
        for (const others of ['ready', 'running']) {
            assert.deepEqual([await counts(queue), await listed(queue, 'completed'), await listed(queue, 'cancelled')], [{ [others]: 2, completed: 1 }, ['y'], []]);
            assert.deepEqual([(await shown(queue, 'y'))[0], (await get(`messages/${partitionId}/y`)).status], ['completed', 'completed']);
            await c.queen.pop(queue, { ...A, ...wide(9) });
        }
    });
});
