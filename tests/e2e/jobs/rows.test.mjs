// A job queue leases, acks, retries and renews each job by itself.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { countOrphanedJobRows, jobLeaseLeft, jobPartition, lockJobCursorsSql, setJobLeaseLeft } from '../../lib/internals/job_rows.mjs';
import { deleteHashes } from '../../lib/internals/txns.mjs';
import { ackOf, countJobRows, hastenJobs, HOUR, jobIds, jobQueue, purgeHashes, retryPauses, transactBehindCursor, wide, workOff } from '../../lib/jobs.mjs';
import { Batch, ERROR_COMMITTED, ERROR_LEASE, ERROR_UNRESOLVABLE, unique, until, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const WAIT = { waitMs: 20000 };

// Without the fallback poll, a missing wake-up fails the test.
const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), RETENTION_INTERVAL: '200' } });

const make = (ids, options) => jobQueue(c.queen, ids, options);
const ack = async (message, status, rest) => (await c.queen.ack(ackOf(message, status, rest))).json[0];
const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages;
const transact = async (operations, rest) => (await c.queen.post('/api/v1/transaction', { operations, ...rest })).json;
const seek = (queue, body) => c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/seek`, body);

describe('a pop of jobs', { concurrency: 4 }, () => {
    it('follows push order, and gives each job a partitionId of its own', async () => {
        const ids = jobIds(700), queue = await make(ids.slice(0, 3));
        await c.queen.push(queue, ids.slice(3));
        const first = await c.queen.take(queue, ids.slice(0, 600), { ...A, ...wide(600) });
        assert.equal(new Set(first.messages.map((m) => m.partitionId)).size, 600);
        assert.deepEqual([first.json.partitionsClaimed, first.json.partition, first.json.partitionId], [600, 'Default', first.messages[0].partitionId]);
        assert.ok(first.messages.every((m, i) => m.partition === 'Default' && m.offset === i && m.deliveryAttempt === 1));
        assert.deepEqual((await workOff(c.queen, queue, 100, { ...A, ...wide(7) })).flat(), ids.slice(600));
        assert.ok((await first.complete()).every((r) => !r.noop));
        await c.queen.nothing(queue, A);
        assert.equal(await countJobRows(c.instance, queue), 0);
        await c.queen.take(queue, ['j0'], B);
    });

    it('gives one job for a batch without partitions, and says why', async () => {
        const answer = await c.queen.pop(await make(jobIds(3)), { batch: 3 });
        assert.equal(answer.json.messages.length, 1);
        assert.match(answer.headers['queen-warning'], /each job is a partition of its own/);
    });

    it('gives each job to one of many simultaneous pops', async () => {
        const ids = jobIds(120), queue = await make(ids);
        await (await c.queen.take(queue, ['j0'], A)).complete();
        const answers = await Promise.all(jobIds(40).map(() => c.queen.pop(queue, { ...A, ...wide(3), wait: true, timeout: 20000 })));
        assert.deepEqual(answers.flatMap((a) => a.json.messages).map((m) => m.offset).sort((x, y) => x - y), ids.map((_, i) => i).slice(1));
    });

    it('wakes polls of the queue, of Default and of the namespace', async () => {
        const namespace = unique(), queue = await make([], { namespace }), wait = { wait: true, timeout: 20000 };
        const polls = [() => c.queen.pop(queue, wait), () => c.queen.popPartition(queue, 'Default', wait), () => c.queen.popDiscover({ namespace, ...wait })];
        for (const [i, poll] of polls.entries()) {
            await c.queen.nothing(queue);
            const [answer] = await Promise.all([poll(), c.queen.push(queue, [`j${i}`])]);
            assert.equal(answer.json.messages[0].transactionId, `j${i}`);
            const [again] = await Promise.all([poll(), ack(answer.json.messages[0], 'retry', { delaySeconds: 0.1 })]);
            await new Batch(c.queen, again.json).complete();
        }
    });

    it('takes turns with named partitions, which stay ordered', async () => {
        const queue = await make(['j0']);
        await c.queen.push(queue, ['n0', 'n1'], 'named');
        await c.queen.push(queue, ['j1']);
        await c.queen.take(queue, ['j0'], { batch: 1 });
        await c.queen.take(queue, ['n0'], { batch: 1 });
        await c.queen.take(queue, ['j1'], { batch: 1 });
        await c.queen.nothing(queue);
    });

    it('commits with autoAck, also encrypted jobs and retries', async () => {
        for (const encryptionEnabled of [false, true]) {
            const queue = await make(jobIds(3), { encryptionEnabled });
            await (await c.queen.take(queue, ['j0'])).ack([['j0', 'failed']]);
            await c.queen.take(queue, ['j0'], { autoAck: true, ...wide(5) });
            await c.queen.take(queue, ['j1', 'j2'], { autoAck: true, ...wide(5) });
            assert.equal(await countJobRows(c.instance, queue), 0);
        }
    });

    it('counts jobs for maxConcurrency and rateLimit', async () => {
        const queue = await make(jobIds(9));
        const early = await c.queen.take(queue, ['j0']);
        await c.queen.configure(queue, { maxConcurrency: 3 });
        await c.queen.take(queue, ['j1', 'j2'], wide(5));
        await c.queen.nothing(queue);
        await Promise.all([c.queen.take(queue, ['j3'], wide(5), WAIT), early.complete()]);
        await c.queen.configure(queue, { maxConcurrency: 0, rateLimit: { messages: 2, perSeconds: HOUR } });
        await c.queen.take(queue, ['j4', 'j5'], wide(5));
        await c.queen.nothing(queue);
    });

    it('obeys paused and delayedProcessing', async () => {
        const queue = await make(['j0'], { paused: true });
        await c.queen.nothing(queue);
        await c.queen.configure(queue, { paused: false, delayedProcessing: HOUR });
        await c.queen.nothing(queue);
        await c.queen.configure(queue, { delayedProcessing: 1 });
        await c.queen.take(queue, ['j0'], {}, WAIT);
    });

    it('widens under autopilot while jobs are quick, beyond 64', async () => {
        const ids = jobIds(3000), queue = await make(ids);
        const batches = await workOff(c.queen, queue, ids.length, { ...A, autopilot: true, batch: undefined, partitions: undefined });
        assert.deepEqual([batches[0].length, batches.flat()], [1, ids]);
        assert.ok(batches.some((b) => b.length > 64), String(batches.map((b) => b.length)));
    });

    it('serves a conflating group and a stream query in order', async () => {
        const queue = await make(jobIds(3));
        const newest = await c.queen.take(queue, ['j2'], { ...A, conflation: true });
        assert.deepEqual([newest.json.partition, (await ack(newest.messages[0], 'completed')).conflated], ['Default', 2]);
        const all = await c.queen.take(queue, jobIds(3), { consumerGroup: 'streams.sum', subscriptionMode: 'all', batch: 5 });
        assert.equal(new Set(all.messages.map((m) => m.partitionId)).size, 1);
        await all.complete();
    });

    it('waits for a busy cursor, while completions pass it', async () => {
        const queue = await make(jobIds(2)), first = await c.queen.take(queue, ['j0']);
        const release = await hold(c.instance, lockJobCursorsSql(first.partitionId));
        const second = c.queen.take(queue, ['j1'], {}, WAIT);
        await first.complete().finally(release);
        await second;
    });

    it('drains the job partition after leaseScope has changed', async () => {
        const queue = await make(jobIds(2));
        await c.queen.configure(queue, { leaseScope: 'partition' });
        await c.queen.push(queue, ['o0', 'o1']);
        assert.deepEqual(await workOff(c.queen, queue, 4, { batch: 5, partitions: 1 }), [['j0'], ['o0', 'o1'], ['j1']]);
    });
});

describe('an ack of a job', { concurrency: 4 }, () => {
    it('completes and repeats no other job, in any order', async () => {
        const ids = jobIds(40), queue = await make(ids);
        const { messages } = await c.queen.take(queue, ids, wide(40));
        const fails = (m) => m.offset % 10 === 3;
        const results = await Promise.all(messages.slice(1).reverse().map((m) => ack(m, fails(m) ? 'failed' : 'completed', { error: 'why' })));
        assert.ok(results.every((r) => r.success && r.leaseReleased && !r.noop));
        assert.deepEqual((await workOff(c.queen, queue, 4)).sort(), messages.filter(fails).map((m) => [m.transactionId]).sort());
        await c.queen.nothing(queue);
        await hastenJobs(c.queen, queue, 'running');
        assert.equal((await ack(messages[0], 'completed')).error, ERROR_LEASE);
        await c.queen.take(queue, ['j0'], wide(40));
    });

    it('keeps place, time and budget through all attempts, and charges a repeated nack once', async () => {
        const queue = await make(['ok', 'x'], { retryLimit: 2 });
        await (await c.queen.take(queue, ['ok'])).complete();
        const seen = [];
        for (let attempt = 1; attempt <= 3; attempt++) {
            const [m] = (await c.queen.take(queue, ['x'])).messages;
            seen.push([m.partitionId, m.offset, m.createdAt, m.id].join());
            assert.deepEqual([m.deliveryAttempt, m.lastError], [attempt, attempt > 1 ? `try ${attempt - 1}` : undefined]);
            for (let repeat = 0; repeat < 2; repeat++) {
                const { success, dlq } = await ack(m, 'failed', { error: attempt < 3 ? `try ${attempt}` : undefined });
                assert.deepEqual([success, dlq], [true, attempt === 3]);
            }
        }
        assert.equal(new Set(seen).size, 1);
        assert.deepEqual((await letters(queue)).map((l) => [l.transactionId, l.errorMessage, l.retryCount, l.data]), [['x', 'try 2', 2, { t: 'x' }]]);
    });

    it('answers each item of a call by itself', async () => {
        const queue = await make(jobIds(5), { retryDelay: 1000 * HOUR });
        const { messages: m } = await c.queen.take(queue, jobIds(5), wide(5));
        await ack(m[0], 'completed');
        const items = [ackOf(m[0], 'completed'), ackOf(m[0], 'failed'), ackOf(m[1], 'completed', { transactionId: 'j2' }), ackOf(m[2], 'dlq'),
            ackOf(m[3], 'completed', { leaseId: m[3].id }), ackOf(m[4], 'failed', { leaseId: undefined })];
        const { json } = await c.queen.ackBatch(items.map((item) => ({ ...item, consumerGroup: undefined })));
        assert.deepEqual(json.map((r) => [r.error, r.noop, r.dlq]), [[null, true, false], [ERROR_COMMITTED, false, false],
            [ERROR_UNRESOLVABLE, false, false], [null, false, true], [ERROR_LEASE, false, false], [null, false, false]]);
        assert.equal((await retryPauses(c.instance, queue)).length, 1);
        assert.equal((await ack(m[1], 'completed', { consumerGroup: 'nobody' })).error, 'consumer not found');
    });

    it('tells jobs with one id apart, also after their hashes are purged', async () => {
        const queue = await make(['x'], { dedupWindowSeconds: 0 });
        await c.queen.push(queue, ['x']);
        await deleteHashes(c.instance, queue);
        const { messages } = await c.queen.take(queue, ['x', 'x'], wide(2));
        assert.ok((await ack(messages[1], 'completed')).success && (await ack(messages[0], 'failed')).success);
        assert.equal((await c.queen.take(queue, ['x'], wide(2))).messages[0].offset, 0);
    });

    it('gives a due retry before new jobs, but a job that is handed back again and again starves none', async () => {
        const queue = await make(jobIds(3)), order = [];
        for (let i = 0; i < 6; i++) {
            const [m] = (await c.queen.pop(queue)).json.messages;
            order.push(m.transactionId);
            await ack(m, m.offset === 0 ? 'retry' : 'completed');
        }
        assert.deepEqual(order, ['j0', 'j0', 'j1', 'j0', 'j2', 'j0']);
    });

    it('lets a thousand jobs fail and die in one call each', async () => {
        const ids = jobIds(1000), queue = await make(ids, { retryLimit: 0 });
        const results = await (await c.queen.take(queue, ids, wide(1000))).ack(ids.map((id) => [id, 'failed', `e-${id}`]));
        assert.ok(results.every((r) => r.success && r.dlq));
        const dead = (await c.queen.dlq({ queue, limit: 1000 })).json.messages;
        assert.deepEqual(dead.map((l) => `${l.errorMessage} ${l.data.t}`).sort(), ids.map((id) => `e-${id} ${id}`).sort());
    });

    it('counts an expiry for maxDeliveries only if the job was alone', async () => {
        const queue = await make(['crash', 'ok'], { maxDeliveries: 2 });
        await c.queen.take(queue, ['crash', 'ok'], wide(2));
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.take(queue, ['crash'], wide(2));
        await (await c.queen.take(queue, ['ok'], wide(2))).complete();
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.take(queue, ['crash'], wide(2));
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.nothing(queue);
        assert.deepEqual((await letters(queue)).map((l) => [l.transactionId, l.data]), [['crash', { t: 'crash' }]]);
    });

    it('renews the jobs that still run', async () => {
        const queue = await make(jobIds(3)), batch = await c.queen.take(queue, jobIds(3), wide(3));
        await batch.ack([['j0'], ['j1', 'failed']]);
        const { json } = await c.queen.extend(batch.leaseId, { seconds: HOUR });
        assert.ok(json.renewed === 1 && Date.parse(json.expiresAt) > Date.now() + 1000 * HOUR / 2, JSON.stringify(json));
        assert.deepEqual(json.jobs, [batch.messages[2].partitionId]);
        await hastenJobs(c.queen, queue, 'running');
        assert.equal((await c.queen.extend(batch.leaseId)).json.success, false);
    });

    it('renews the rest of a lease that autopilot has sized', async () => {
        const queue = await make(jobIds(3)), batch = await c.queen.take(queue, jobIds(3), { ...A, autopilot: true, partitions: 3 });
        for (const [id, status] of [['j0', 'completed'], ['j1', 'failed']]) {
            await setJobLeaseLeft(c.instance, batch.leaseId, 100);
            await batch.ack([[id, status]]);
            assert.ok(await jobLeaseLeft(c.instance, batch.leaseId) > 200);
        }
    });
});

describe('a transaction with jobs', { concurrency: 4 }, () => {
    const step = (queue, transactionId) => ({ type: 'push', items: [{ queue, transactionId, payload: 1 }] });
    const op = (message, status, rest) => ({ type: 'ack', ...ackOf(message, status, rest) });

    it('commits each step once, in any order', async () => {
        const queue = await make(jobIds(3)), next = unique(), batch = await c.queen.take(queue, jobIds(3), wide(3));
        const [first, second, third] = batch.messages, named = { requiredLeases: [batch.leaseId] };
        assert.ok((await transact([op(third, 'completed'), step(next, 'a')])).success);
        assert.equal((await transact([op(third, 'completed'), step(next, 'b')])).reason, 'rejected_ack');
        assert.equal((await transact([op(third, 'completed', { leaseId: undefined }), step(next, 'b')], named)).reason, 'rejected_ack');
        assert.ok((await transact([op(third, 'completed')])).success, 'acks alone may be repeated');
        assert.ok((await transact([op(first, 'completed', { leaseId: undefined }), step(next, 'c')], named)).success);
        assert.ok((await transact([step(next, 'd')], named)).success);
        await hastenJobs(c.queen, queue, 'running');
        assert.equal((await transact([step(next, 'e')], named)).success, false);
        assert.equal((await transact([op(second, 'completed'), step(next, 'f')])).success, false);
        await c.queen.take(next, ['a', 'c', 'd'], { batch: 9 });
    });

    it('commits no step of a job whose queue is gone', async () => {
        const queue = await make(['x']), { messages } = await c.queen.take(queue, ['x']);
        await c.queen.delete(queue);
        assert.equal((await transact([op(messages[0], 'completed'), step(unique(), 'a')])).reason, 'rejected_ack');
    });

    it('nacks with its pushes, or not at all', async () => {
        const queue = await make(jobIds(3), { retryDelay: 1000 * HOUR }), next = unique();
        const { messages } = await c.queen.take(queue, jobIds(3), wide(3));
        const acks = ['failed', 'dlq', 'completed'].map((status, i) => op(messages[i], status));
        await c.queen.push(next, ['taken']);
        assert.equal((await transact([...acks, step(next, 'taken')])).success, false);
        assert.deepEqual([await retryPauses(c.instance, queue), await letters(queue)], [[], []]);
        assert.deepEqual((await transact([...acks, step(next, 'free')])).results.filter((r) => r.dlq).map((r) => r.transactionId), ['j1']);
        assert.equal((await transact([acks[0], step(next, 'again')])).success, false);
        assert.deepEqual([(await retryPauses(c.instance, queue)).length, (await letters(queue)).map((l) => l.data)], [1, [{ t: 'j1' }]]);
    });
});

describe('open jobs', { concurrency: 4 }, () => {
    async function opened(options) {
        const queue = await make(jobIds(3), { retryDelay: 1000 * HOUR, ...options });
        await (await c.queen.take(queue, ['j0', 'j1'], { ...A, ...wide(2) })).ack([['j0', 'failed']]);
        return queue;
    }

    it('end with a seek to the end, and come again once after a seek back', async () => {
        const queue = await opened();
        assert.equal((await seek(queue, { timestamp: '2020-01-01T00:00:00Z' })).status, 200);
        await (await c.queen.take(queue, jobIds(3), { ...A, ...wide(5) })).ack([['j0', 'failed']]);
        await seek(queue, { toEnd: true });
        assert.equal(await countJobRows(c.instance, queue), 0);
        await c.queen.nothing(queue, A);
    });

    it('end with a clear', async () => {
        const queue = await opened();
        assert.equal((await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?partition=Default`)).status, 200);
        assert.equal(await countJobRows(c.instance, queue), 0);
        await c.queen.nothing(queue, A);
    });

    it('end with their group', async () => {
        const queue = await opened();
        await c.queen.request('DELETE', `/api/v1/consumer-groups/a/queues/${queue}`);
        await c.queen.take(queue, jobIds(3), { ...A, ...wide(5) });
        await until(async () => await countOrphanedJobRows(c.instance) === 0, 'the rows are purged');
    });

    for (const [what, path] of [['group', 'consumer-groups/a/queues'], ['queue', 'resources/queues']]) {
        it(`satisfy no requiredLeases once their ${what} is removed`, async () => {
            const queue = await make(['job']), { leaseId } = await c.queen.take(queue, ['job'], A);
            const step = () => transact([{ type: 'push', items: [{ queue: `${queue}-out`, payload: 1 }] }], { requiredLeases: [leaseId] });
            assert.equal((await step()).success, true);
            assert.equal((await c.queen.request('DELETE', `/api/v1/${path}/${queue}`)).status, 200);
            assert.equal((await step()).reason, 'rejected_ack');
        });
    }

    it('hold back completedRetentionSeconds, but not a limit by age', async () => {
        const queue = await make(['done'], { retryDelay: 1000 * HOUR });
        for (const id of ['open', 'later']) await c.queen.push(queue, [id]);
        const batch = await c.queen.take(queue, ['done', 'open', 'later'], wide(3));
        await batch.ack([['done'], ['open', 'failed'], ['later']]);
        await c.queen.configure(queue, { completedRetentionSeconds: 1 });
        const start = async () => (await jobPartition(c.instance, batch)).firstOffset;
        await until(async () => await start() !== 0, 'retention deletes a job');
        await until(async () => (await jobPartition(c.instance, batch)).idleSeconds > 1.5, 'all are old enough');
        assert.equal(await start(), 1);
        await c.queen.configure(queue, { maxWaitTimeSeconds: 1 });
        await until(async () => await start() === 3, 'all are deleted');
        assert.equal(await countJobRows(c.instance, queue), 0);
    });

    it('come back when an admin ends their leases', async () => {
        const queue = await opened();
        const answer = await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/partitions/Default/end-lease`, {});
        assert.equal(answer.status, 200, answer.text);
        await c.queen.take(queue, ['j1'], { ...A, ...wide(5) });
    });

    it('keep a replay without an original when a position goes back to the start', async () => {
        const queue = await make(['x']);
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'dlq']]);
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await c.queen.post('/api/v1/dlq/replay', { queue, keepId: false });
        assert.ok((await transact([], { positions: [{ queue, partition: 'Default', consumerGroup: 'a', offset: 0 }] })).success);
        assert.equal((await c.queen.pop(queue, A)).json?.messages[0].replayOf.transactionId, 'x');
    });

    it('refuse the late ack of a replay once a seek has brought back its original, also without its hash', async () => {
        for (const [purged, error] of [[false, ERROR_UNRESOLVABLE], [true, ERROR_LEASE]]) {
            const queue = await make(['x']);
            await (await c.queen.take(queue, ['x'], A)).ack([['x', 'dlq']]);
            await c.queen.post('/api/v1/dlq/replay', { queue, keepId: false });
            const [copy] = (await c.queen.pop(queue, A)).json.messages;
            await ack(copy, 'completed');
            if (purged) await purgeHashes(c.instance, queue);
            await seek(queue, { timestamp: '2000-01-01T00:00:00Z' });
            const original = await c.queen.take(queue, ['x'], A);
            assert.equal((await ack(copy, 'completed')).error, error);
            assert.equal((await original.complete())[0].noop, false);
        }
    });

    it('include a replay to the group that failed, which outlasts its original', async () => {
        const queue = await make(['x']);
        const [original] = (await c.queen.take(queue, ['x'], A)).messages;
        await ack(original, 'dlq');
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await c.queen.post('/api/v1/dlq/replay', { queue, keepId: false });
        await c.queen.nothing(queue, B);
        const [copy] = (await c.queen.pop(queue, A)).json.messages;
        const kept = ({ partitionId, offset, createdAt, data, deliveryAttempt }) => [partitionId, offset, createdAt, data, deliveryAttempt];
        assert.deepEqual([kept(copy), copy.replayOf.transactionId], [kept(original), 'x']);
        assert.ok((await ack(copy, 'dlq')).dlq);
        assert.deepEqual((await letters(queue)).map((l) => l.data), [{ t: 'x' }]);
    });
});

describe('a transaction with a nack locks the cursor before any job, as a seek does,', () => {
    const nackOf = (batch) => [{ type: 'ack', ...ackOf(batch.messages[0], 'failed') }];

    it('if it sets a position', async () => {
        const queue = await make(['j']), other = unique(), batch = await c.queen.take(queue, ['j'], A);
        await c.queen.push(other, ['m']);
        const { locked, answer } = await transactBehindCursor(c.queen, queue,
            { operations: nackOf(batch), requiredLeases: [batch.json.leaseId], positions: [{ queue: other, consumerGroup: 'a', offset: 1 }] });
        assert.deepEqual([locked, answer.success], [0, true]);
    });

    it('if it cancels the timer of a retry', async () => {
        const queue = await make(['waits', 'j']);
        await ack((await c.queen.take(queue, ['waits'], A)).messages[0], 'failed', { delaySeconds: HOUR });
        const [{ timerKey }] = (await c.queen.get(`/api/v1/timers/${queue}`)).json.rows;
        const { locked, answer } = await transactBehindCursor(c.queen, queue,
            { operations: nackOf(await c.queen.take(queue, ['j'], A)), timers: [{ op: 'cancel', queue, timerKey }] });
        assert.deepEqual([locked, answer.results.at(-1).status], [0, 'cancelled']);
        assert.deepEqual(await retryPauses(c.instance, queue), []);
    });
});
