// Erasing a partition: what goes, what stays, and what meets an erase under way.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { dropPartition } from '../../lib/internals/partitions.mjs';
import { KEEP_ERASED_IDS, rowsHolding, STOP_ERASE_AFTER_DROP } from '../../lib/internals/whole_schema.mjs';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { assertError, unique, until } from '../../lib/queen.mjs';
import { NEVER, put } from '../../lib/schedules.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1, leaseSeconds: 900 };
const DAY = 86400, DAY_MS = 1000 * DAY;
const NOTHING = {
    messages: 0, retries: 0, deadLetters: 0, timers: 0, schedules: 0, outbox: 0, traces: 0, cursors: 0, streamState: 0, jobHistory: 0, dedupRecords: 0,
};

describe('erasing a partition', () => {
    const c = useSqs({ workers: 1 });
    const far = useFarHost(c, { workers: 1 });

    const ok = async (target, body) => {
        const answer = await c.queen.post(target, body);
        assert.ok(answer.status < 300 && answer.json.success !== false, `${target}: ${answer.status} ${answer.text}`);
        return answer.json;
    };
    const send = (queue, body) => c.queen.post(`/api/v1/queues/${queue}/erase`, body);
    const erase = async (queue, partition, dryRun) => (await ok(`/api/v1/queues/${queue}/erase`, { partition, dryRun })).counts;
    const pop = async (queue, partition, queen = c.queen, more = {}) =>
        (await queen.popPartition(queue, partition, { ...G, wait: true, ...more })).json.messages[0];
    const ack = async (message, status, rest) => (await c.queen.ack(ackOf(message, status, rest))).json[0];
    const trace = ({ partitionId, transactionId }) =>
        c.queen.post('/api/v1/traces', { partitionId, transactionId, data: transactionId, traceNames: [transactionId] });
    const pushOne = async (item, queen = c.queen) => (await queen.pushItems([{ payload: item.transactionId, ...item }])).json[0].status;

    /** Fails if any table has one of the texts, or if one has the id that is not known to keep it. */
    async function assertGone(texts, partitionId) {
        assert.deepEqual(await rowsHolding(c.instance, texts), {});
        const withId = await rowsHolding(c.instance, [partitionId.slice(0, 23)]); // the ids of jobs begin alike
        assert.deepEqual(Object.keys(withId).filter((table) => !KEEP_ERASED_IDS.includes(table)), []);
    }

    /** Gives a new partition one of everything. Its name is part of each id, payload and error. Returns a message that is leased. */
    async function populate(queue) {
        const partition = unique('customer');
        const id = (word) => `${partition}-${word}`;
        await c.queen.push(queue, ['dead', 'replayed', 'retried', 'passed', 'acked', 'open'].map(id), partition);
        for (const status of ['dlq', 'dlq', 'failed']) await ack(await pop(queue, partition), status, { error: id('error') });
        const batch = (await c.queen.popPartition(queue, partition, { ...G, batch: 3 })).json.messages;
        assert.equal((await ack(batch[1], 'completed')).success, true);
        const { partitionId } = batch[2];
        await ok(`/api/v1/messages/${partitionId}/${id('replayed')}/retry`, {});
        assert.equal((await trace(batch[2])).status, 201);
        await pushOne({ queue, partition, transactionId: id('delayed'), delaySeconds: DAY });
        await ok('/api/v1/timers', { operations: [{ op: 'schedule', queue, partition, timerKey: id('timer'), txn: id('timer'), delayMs: DAY_MS, payload: 'MQ==' }] });
        await put(c.queen, queue, id('schedule'), { everySeconds: NEVER, partition, payload: partition });
        const { query_id } = await ok('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' });
        await ok('/streams/v1/cycle', { query_id, partition_id: partitionId, consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'k', value: partition }] });
        return batch[2];
    }

    async function populatedQueue() {
        const queue = unique();
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: DAY_MS, retryDelayMax: DAY_MS });
        return { queue, held: await populate(queue) };
    }

    it('leaves nothing in any table, counts as its dry run did, and spares its neighbour', async () => {
        const { queue, held } = await populatedQueue();
        const neighbour = await populate(queue);
        const other = unique();
        await c.queen.push(other, ['same-name'], neighbour.partition);
        const before = await rowsHolding(c.instance, [held.partition]);
        const expected = await erase(queue, held.partition, true);
        assert.deepEqual(expected, { ...NOTHING, messages: expected.messages, dedupRecords: expected.dedupRecords,
            retries: expected.retries, deadLetters: 1, timers: 2, schedules: 1, traces: 1, cursors: 1, streamState: 1 });
        assert.ok(expected.messages >= 6 && expected.retries >= 1 && expected.dedupRecords >= 1, JSON.stringify(expected));
        assert.deepEqual(await rowsHolding(c.instance, [held.partition]), before);

        assert.deepEqual(await erase(queue, held.partition), expected);
        await assertGone([held.partition], held.partitionId);
        assert.deepEqual(await erase(queue, held.partition), NOTHING);

        assert.deepEqual(await erase(other, neighbour.partition), { ...NOTHING, messages: 1, dedupRecords: 1 });
        assert.deepEqual(await erase(queue, neighbour.partition, true), expected);
        assert.deepEqual(await rowsHolding(c.instance, [neighbour.partition]), before);
        const { totals } = (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;
        assert.deepEqual([totals.total, totals.deadLetter], [expected.messages, 1]);
        assert.equal((await ack(neighbour, 'completed')).success, true);
    });

    it('refuses the late ack, renewal and trace of a consumer', async () => {
        const queue = unique(), partition = unique('customer');
        await c.queen.push(queue, [partition], partition);
        const message = await pop(queue, partition);
        await erase(queue, partition);
        for (const status of ['completed', 'dlq', 'failed']) assert.equal((await ack(message, status, { error: partition })).success, false);
        assert.equal((await c.queen.extend(message.leaseId)).json.success, false);
        assertError(await trace(message), 400, /erased/);
        await assertGone([partition], message.partitionId);
    });

    it('takes the same ids again on every host, also that of a delayed push that was delivered', async () => {
        const queue = unique(), partition = 'a/../b';
        const delayed = (name) => ({ queue, partition: name, transactionId: 'delayed', delaySeconds: 0.05 });
        const take = async (queen) => (await queen.pop(queue, { ...G, wait: true, autoAck: true })).json.messages[0];
        for (const name of [partition, 'neighbour']) {
            await pushOne(delayed(name));
            await take(c.queen);
        }
        for (const queen of [c.queen, far.queen, c.queen, far.queen]) {
            const item = { queue, partition, transactionId: 'again' };
            assert.equal(await pushOne(item, queen), 'queued');
            assert.deepEqual([await pushOne(item, c.queen), await pushOne(item, far.queen)], ['duplicate', 'duplicate']);
            assert.equal((await take(queen)).transactionId, 'again');
            await erase(queue, partition);
        }
        assert.deepEqual([await pushOne(delayed(partition)), await pushOne(delayed('neighbour'))], ['queued', 'duplicate']);
    });

    it('forgets the deduplication ids of one message group of an SQS FIFO queue', async () => {
        const queue = `${unique()}.fifo`;
        const { QueueUrl } = await c.sqs.ok('CreateQueue', { QueueName: queue, Attributes: { FifoQueue: 'true' } });
        const sendBoth = () => Promise.all(['erased', 'kept'].map(async (group) =>
            (await c.sqs.ok('SendMessage', { QueueUrl, MessageBody: 'x', MessageGroupId: group, MessageDeduplicationId: group })).MessageId));
        const first = await sendBoth();
        assert.deepEqual(await erase(queue, 'erased'), { ...NOTHING, messages: 1, dedupRecords: 2 });
        assert.deepEqual((await sendBoth()).map((id, i) => id === first[i]), [false, true]);
    });

    it('erases the jobs of Default with their history, keys and receipts, and fails their flows', async () => {
        const mark = unique('job'), key = unique('flow');
        const queue = await jobQueue(c.queen, [], { jobHistory: true }), waiting = await jobQueue(c.queen, []);
        const push = (word, more) => pushOne({ queue, transactionId: `${mark}-${word}`, ...more });
        const take = async () => (await c.queen.pop(queue, { ...G, wait: true })).json.messages[0];
        await push('done');
        const done = await take();
        await c.instance.psql(`select queen.once('${done.partitionId}', ${done.offset}, 'g', '${done.transactionId}')`);
        await trace(done);
        await ack(done, 'completed', { result: mark });
        await push('dead');
        await ack(await take(), 'dlq', { error: mark });
        await push('running', { flow: { key } });
        const running = await take();
        await push('held', { flow: { key }, delaySeconds: DAY });
        await push('unique', { uniqueKey: mark });
        await push('cancelled', { delaySeconds: DAY });
        await ok(`/api/v1/jobs/${queue}/${mark}-cancelled/cancel`, {});
        await pushOne({ queue: waiting, transactionId: 'last', flow: { key, after: 'completed' } });
        await c.queen.push(queue, ['named'], 'neighbour');

        const counts = await erase(queue, 'Default');
        assert.deepEqual([counts.messages, counts.deadLetters, counts.timers, counts.traces], [4, 1, 2, 1]);
        assert.ok(counts.jobHistory >= 2, JSON.stringify(counts));
        assert.equal((await ack(running, 'dlq')).success, false);
        await assertGone([mark], done.partitionId);
        assert.deepEqual(await erase(queue, 'Default'), NOTHING);
        await until(async () => (await c.queen.get(`/api/v1/flows/${key}`)).json.failed === 2, 'both jobs of the flow have failed');
        assert.equal((await c.queen.get(`/api/v1/jobs/${waiting}/last`)).json.state, 'held');

        assert.equal(await push('done', { uniqueKey: mark }), 'queued');
        const { state, history } = (await c.queen.get(`/api/v1/jobs/${queue}/${mark}-done`)).json;
        assert.deepEqual([state, history], ['ready', []]);
        assert.equal((await pop(queue, 'neighbour')).transactionId, 'named');
    });

    it('finds the traces of a partition that was cleared, cleaned up or deleted with its queue', async () => {
        const queue = unique(), partition = unique('customer');
        for (const remove of [
            ({ partitionId }) => dropPartition(c.instance, partitionId),
            () => c.queen.delete(queue),
            () => c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`),
        ]) {
            await c.queen.push(queue, [partition], partition);
            const message = await pop(queue, partition);
            await trace(message);
            await remove(message);
        }
        assert.equal((await erase(queue, partition, true)).traces, 3);
        assert.equal((await erase(queue, partition)).traces, 3);
        assert.deepEqual(await rowsHolding(c.instance, [partition]), {});
    });

    it('erases timers and outbox rows before their queue exists, and waits for the spool', async () => {
        const queue = unique(), partition = unique('customer');
        await ok('/api/v1/timers', { operations: [{ op: 'schedule', queue, partition, timerKey: 'k', txn: 't', delayMs: DAY_MS, payload: 'MQ==' }] });
        await ok('/api/v1/system/maintenance', { enabled: true });
        try {
            await c.instance.psql(`select queen.push('${queue}', '${partition}', '1'::json)`);
            const answer = await send(queue, { partition });
            assert.deepEqual(answer.json, { success: true, dryRun: false, queue, partition, counts: { ...NOTHING, timers: 1, outbox: 1 }, complete: true });
            assert.match(answer.headers['queen-warning'], /queue does not exist/);
            assert.equal(await pushOne({ queue, partition, transactionId: 'spooled' }), 'buffered');
            assertError(await send(queue, { partition }), 503, /still in the spool until maintenance ends/);
        } finally {
            await ok('/api/v1/system/maintenance', { enabled: false });
        }
        const answer = await until(async () => {
            const tried = await send(queue, { partition });
            return tried.status === 200 && tried;
        }, 'the spool has drained');
        assert.equal(answer.json.counts.messages, 1);
        assert.deepEqual(await rowsHolding(c.instance, [partition]), {});
    });

    it('covers the readers that come while it runs, and refuses to leave one unnamed', async () => {
        const [queue, mirror, keyed] = [unique(), unique(), unique()];
        await pushOne({ queue, partition: 'p', transactionId: 'a' });
        await pushOne({ queue: mirror, partition: 'p', transactionId: 'a' });
        await trace(await pop(queue, 'p')); // for the erase to stop at
        const release = await hold(c.instance, STOP_ERASE_AFTER_DROP), erasing = send(queue, { partition: 'p' });
        try {
            await blocked(c.instance, 1);
            await far.queen.configure(mirror, { from: queue });
            await far.queen.configure(keyed, { from: queue, partitionBy: 'data.id' });
        } finally {
            await release();
        }
        const answer = await erasing;
        assertError(answer, 409, /partition was erased, but/);
        assert.deepEqual([answer.json.readers, await erase(mirror, 'p', true)], [[keyed], NOTHING]);
    });

    it('erases or keeps each push that races with it, and fails none', async () => {
        const queue = unique();
        let pushed = 0, erased = 0, erasing = true;
        const pushers = [c.queen, far.queen, c.queen, far.queen].map(async (queen) => {
            while (erasing) await queen.push(queue, [`m${pushed++}`], 'busy');
        });
        try {
            for (let round = 0; round < 8; round++) erased += (await erase(queue, 'busy')).messages;
        } finally {
            erasing = false;
            await Promise.all(pushers);
        }
        const kept = (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.totals.total;
        assert.equal(erased + kept, pushed);
    });

    it('refuses what it cannot obey, and erases nothing then', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a'], 'p');
        for (const [body, error] of [
            [{}, /partition is required/],
            [{ partition: ['p'] }, /partition is required/],
            [{ partition: '' }, /partition/],
            [{ partition: '__QUEEN_JOBS__' }, /reserved/],
            [{ partition: 'p', dry_run: true }, /dry_run/],
            [{ partition: 'p', dryRun: 'yes' }, /dryRun/],
            [{ partition: 'p', before: '2020-01-01' }, /before is unknown/],
            [{ partition: 'p', consumerGroup: 'g' }, /consumerGroup is unknown/],
        ]) assertError(await send(queue, body), 400, error);
        for (const typo of [{ dry: true }, { 'dry run': true }, { dryRun: null }])
            assertError(await send(queue, { partition: 'Default', ...typo }), 400, /dry/);
        assertError(await c.queen.post(`/api/v1/queues/${queue}/erase?dry=true`, { partition: 'Default' }), 400, /dry is unknown/);
        const spread = unique();
        await c.queen.configure(spread, { spread: 4 });
        assertError(await send(spread, { partition: 'Default' }), 400, /Default-0/);
        assertError(await send(queue, { partition: 'p'.repeat(513) }), 413, /partition.*512/);
        assert.equal((await ok(`/api/v1/queues/${queue}/erase?dryRun=true`, { partition: 'p' })).dryRun, true);
        await c.queen.take(queue, ['a'], G);
    });

    it('is confirmed in queenctl as a clear is', async () => {
        const queue = unique();
        await c.queen.configure(queue, { protected: true });
        await c.queen.push(queue, ['a'], 'p');
        const ctl = (flags, code) => finish(c, ['erase', queue, '--partition', 'p', ...flags], { code, warns: true });
        assert.match((await ctl(['--dry-run'])).err, /^To erase permanently: messages 1, dedupRecords 1\.$/m);
        assert.match((await ctl(['--yes'], 1)).err, /is protected/);
        assert.match((await ctl(['--override'], 1)).err, /--yes/);
        assert.deepEqual(JSON.parse((await ctl(['--override', '--yes', '--json'])).out).counts, { ...NOTHING, messages: 1, dedupRecords: 1 });
        assert.equal((await ctl(['--override', '--yes'])).out, 'Erased: nothing.\n');
        assert.match((await finish(c, ['erase', queue], { code: 2 })).err, /--partition/);
        assert.match((await finish(c, ['erase', unique(), '--partition', 'p', '--yes'], { code: 5 })).err, /queue/);
    });

    for (const [when, lock] of [['before', lockCursorsSql], ['after', () => STOP_ERASE_AFTER_DROP]]) {
        it(`is finished by a repeat if its worker is killed ${when} the partition is dropped`, async () => {
            const { queue, held } = await populatedQueue();
            const release = await hold(c.instance, lock(queue));
            try {
                const answer = send(queue, { partition: held.partition });
                await blocked(c.instance, 1);
                await c.instance.killAll('worker');
                assert.equal((await answer).status, 503);
            } finally {
                await release();
            }
            const repeat = await far.queen.post(`/api/v1/queues/${queue}/erase`, { partition: held.partition });
            assert.deepEqual([repeat.json.counts.timers, repeat.json.counts.deadLetters], [0, when === 'before' ? 1 : 0]);
            await assertGone([held.partition], held.partitionId);
            await until(async () => (await c.queen.get('/health')).status === 200, 'a worker is back');
        });
    }
});
