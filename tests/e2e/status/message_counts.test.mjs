// The Prometheus counters of the messages that queues have stored, and groups have completed and failed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { signal } from '../../lib/instance.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { measureCounts } from '../../lib/internals/message_counts.mjs';
import { holding, SCRAPE } from '../../lib/internals/named_timers.mjs';
import { appendedCount, dropPartition, sweepPartitions } from '../../lib/internals/partitions.mjs';
import { ackOf, wide } from '../../lib/jobs.mjs';
import { QUEUE_MODE, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, newQueue, placeOf } from '../../lib/readers.mjs';
import { fired, makeDue, NEVER, put } from '../../lib/schedules.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { arnOf, redriveTo } from '../../lib/sqs_access.mjs';
import { FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };

describe('the counters of queues and groups', () => {
    const c = useQueen({ workers: 1, env: { ...holding(SCRAPE), QUEEN_SQS: 'true' } });
    const far = useFarHost(c, { workers: 1, env: holding(SCRAPE) });
    const scrape = async (host = c) => (await host.queen.get('/metrics/prometheus')).text;
    const take = (queue, ids, more) => c.queen.take(queue, [...ids], { ...GROUP, batch: ids.length, ...more });
    async function ok(request) {
        const answer = await request;
        assert.ok(answer.status < 300, answer.text);
        return answer.json;
    }
    /** A new queue with one message for each letter. */
    async function filled(ids, options) {
        const queue = await newQueue(c.queen, { leaseTime: 3600, ...options });
        await c.queen.push(queue, [...ids]);
        return queue;
    }
    /** [pushed, completed, failed], with undefined for a missing series. */
    async function shown(queue, group = 'g', host = c) {
        const lines = (await scrape(host)).split('\n');
        return [
            `queen_queue_pushed_messages_total{queue="${queue}"} `,
            `queen_group_completed_messages_total{queue="${queue}",group="${group}"} `,
            `queen_group_failed_messages_total{queue="${queue}",group="${group}"} `,
        ].map((series) => lines.find((line) => line.startsWith(series))).map((line) => line && Number(line.split(' ').at(-1)));
    }
    async function expect(queue, counts, group) {
        await measureCounts(c.instance);
        assert.deepEqual(await shown(queue, group), counts);
    }

    it('follow within seconds, and count each group apart', async () => {
        const queue = await filled('abc');
        await (await take(queue, 'abc')).ack([['b', 'completed'], ['c', 'failed']]);
        await (await take(queue, 'a', { consumerGroup: 'other' })).complete();
        await until(async () => `${await shown(queue)}` === '3,2,1', 'the keeper has counted');
        await expect(queue, [3, 1, 0], 'other');
    });

    it('start at 0, and escape names', async () => {
        const queue = await newQueue(c.queen);
        await c.queen.nothing(queue, { consumerGroup: 'a"b\\c' });
        assert.deepEqual(await shown(queue, 'a\\"b\\\\c'), [0, 0, 0]);
        const input = (await scrape()).split('\n').filter((line) => /_(pushed|completed|failed)_messages_total/.test(line)).join('\n');
        const check = spawnSync('promtool', ['check', 'metrics'], { input: `${input}\n`, encoding: 'utf8' });
        assert.ok(check.error?.code === 'ENOENT' || check.status === 0, check.stderr);
    });

    it('count each stored message once', async () => {
        const queue = await filled('ab'), reader = await newQueue(c.queen, { from: queue });
        const item = (transactionId, more) => ({ queue, transactionId, payload: 1, ...more });
        await ok(c.queen.pushItems([item('a'), item('c', { partition: 'p' }), item('soon', { delaySeconds: 0.001 }), item('late', { delaySeconds: 3600 })]));
        const transact = async (...items) => (await c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }] })).json.success;
        assert.deepEqual([await transact(item('d')), await transact(item('refused'), item('a'))], [true, false]);
        await c.instance.psql(`select queen.push(queue => '${queue}', partition => 'Default', payload => '1')`);
        await until(async () => await appendedCount(c.instance, queue) === 6, 'the timer and the outbox');
        await caughtUp(c.queen, queue, reader);
        await measureCounts(c.instance);
        const [pushed, completed] = await shown(queue, placeOf(reader));
        assert.deepEqual([pushed, completed], [6, (await shown(reader))[0]]);
        assert.ok(completed >= 4);
    });

    it('are the same on two hosts, and after a restart', async () => {
        const queue = await filled('ab');
        await far.queen.push(queue, ['c']);
        await (await take(queue, 'a')).complete();
        await (await far.queen.take(queue, ['b', 'c'], { ...GROUP, batch: 2 })).ack([['b', 'completed'], ['c', 'failed']]);
        await far.instance.down();
        await far.instance.up();
        await expect(queue, [3, 2, 1]);
        assert.deepEqual(await shown(queue, 'g', far), [3, 2, 1]);
    });

    it("count a schedule's tick, and a spooled push once it is drained", async () => {
        const queue = await newQueue(c.queen), maintenance = (enabled) => ok(c.queen.post('/api/v1/system/maintenance', { enabled }));
        await put(c.queen, queue, 's', { everySeconds: NEVER, payload: 1 });
        await makeDue(c.instance, queue, 0);
        await fired(c.queen, queue, 's', 0);
        await maintenance(true);
        const [{ status }] = await ok(c.queen.pushItems([{ queue, payload: 1 }]));
        await measureCounts(c.instance);
        const [pushed] = await shown(queue);
        await maintenance(false);
        assert.deepEqual([status, pushed], ['buffered', 1]);
        await until(async () => await appendedCount(c.instance, queue) === 2, 'the spool is drained');
        await expect(queue, [2, undefined, undefined]);
    });

    it('count messages, however they are acked', async () => {
        const queue = await filled('abcdefghijklm');
        const whole = await take(queue, 'ab');
        await whole.complete();
        await whole.ack([['a', 'completed'], ['b', 'completed']]);
        await (await take(queue, 'cde')).ack([['e', 'completed']]);
        await expect(queue, [13, 5, 0]);
        const parts = await take(queue, 'fgh');
        await parts.ack([['f', 'completed']]);
        await parts.ack([['g', 'completed']], { leaseId: 'another' });
        await expect(queue, [13, 6, 0]);
        await parts.ack([['g', 'completed']], { leaseId: undefined });
        await parts.ack([['h', 'completed']]);
        await take(queue, 'ij', { autoAck: true });
        await expect(queue, [13, 10, 0]);
        const { messages } = await take(queue, 'klm');
        await ok(c.queen.post('/api/v1/transaction', {
            operations: ['dlq', 'dlq', 'completed'].map((status, i) => ({ type: 'ack', ...ackOf(messages[i], status) })),
        }));
        await expect(queue, [13, 11, 2]);
    });

    it('count what a conflated message stands for', async () => {
        const queue = await filled('abc');
        await ok(c.queen.ack(ackOf((await take(queue, 'c', { conflation: true })).messages[0], 'completed')));
        await expect(queue, [3, 3, 0]);
    });

    it('count the acks of stream cycles', async () => {
        const queue = await filled('abc');
        const { query_id } = await ok(c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' }));
        const { partitionId, leaseId } = await take(queue, 'abc');
        const cycle = (count, release_lease) => ok(c.queen.post('/streams/v1/cycle', {
            query_id, partition_id: partitionId, consumer_group: 'g', release_lease, ack: { transactionId: '', leaseId, status: 'completed', count },
        }));
        await cycle(1, false);
        await expect(queue, [3, 1, 0]);
        await cycle(2, true);
        await expect(queue, [3, 3, 0]);
    });

    for (const leaseScope of ['partition', 'message']) {
        for (const deadLetterQueue of [true, false]) {
            const options = { leaseScope, retryLimit: 1, deadLetterQueue, dlqAfterMaxRetries: deadLetterQueue };
            it(`count failed and dlq, but no retry, expiry or repeat, with ${JSON.stringify(options)}`, async () => {
                const queue = await filled('a', options);
                await (await take(queue, 'a')).ack([['a', 'retry']]);
                await take(queue, 'a', { leaseSeconds: 1 });
                await expireLeases(c.instance, queue);
                for (const failures of [1, 2]) {
                    const batch = await c.queen.take(queue, ['a'], GROUP, { waitMs: 30000 });
                    await batch.ack([['a', 'failed']]);
                    await batch.ack([['a', 'failed']]);
                    await expect(queue, [1, 0, failures]);
                }
                await c.queen.push(queue, ['b']);
                await (await take(queue, 'b')).ack([['b', 'dlq']]);
                await expect(queue, [2, 0, 3]);
            });
        }
    }

    it('count a message that steps aside when its retry completes', async () => {
        const queue = await filled('abcd', { retryMode: 'later', retryDelay: 0 });
        await (await take(queue, 'abcd')).ack([['a', 'completed'], ['b', 'failed'], ['c', 'completed'], ['d', 'failed']]);
        await expect(queue, [4, 2, 2]);
        await (await take(queue, 'b')).complete();
        await take(queue, 'd', { autoAck: true });
        await expect(queue, [4, 4, 2]);
    });

    it('count a job when it completes, not when it starts', async () => {
        const queue = await filled('abcdef', { leaseScope: 'message' });
        const jobs = await take(queue, 'abcd', wide(4));
        await expect(queue, [6, 0, 0]);
        await jobs.ack([['a', 'completed'], ['b', 'completed']]);
        await jobs.ack([['a', 'completed']]);
        await jobs.ack([['c', 'completed']], { result: 1 });
        await take(queue, 'ef', { ...wide(2), autoAck: true });
        await ok(c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`));
        await expect(queue, [6, 5, 0]);
    });

    for (const attributes of [{}, FIFO]) {
        it(`count SQS deletes, but no redrive, with ${JSON.stringify(attributes)}`, async () => {
            const sqs = new Sqs(c.queen), dead = await SqsQueue.create(sqs, attributes);
            const queue = await SqsQueue.create(sqs, { ...attributes, ...redriveTo(arnOf(dead.name)) });
            await queue.send('a', 'b');
            const [first, second] = await queue.receive();
            await queue.delete(first);
            await queue.delete(first);
            await queue.hide(second, 0);
            await until(async () => (await queue.receive(), (await dead.receive()).length === 1), 'the redrive');
            await expect(queue.name, [2, 1, 0], QUEUE_MODE);
            await expect(dead.name, [1, 0, 0], QUEUE_MODE);
        });
    }

    it('neither fall nor rise when messages, positions or partitions go', async () => {
        const queue = await filled('abcdefgh'), seek = (target) => ok(c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, target));
        await (await take(queue, 'a')).complete();
        await ok(c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'Default', beforeOffset: 3, force: true }));
        const batch = await take(queue, 'de');
        await batch.ack([['e', 'completed']]);
        await seek({ toEnd: true });
        await until(async () => await sweepPartitions(c.instance, queue) === 0, 'the partition rests');
        await expect(queue, [8, 3, 0]);

        await seek({ timestamp: new Date(0) });
        await expect(queue, [8, 3, 0]);
        await (await take(queue, 'd')).complete();
        await ok(c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`));
        await c.queen.push(queue, ['i']);
        await (await take(queue, 'i')).complete();
        await dropPartition(c.instance, batch.partitionId);
        await expect(queue, [9, 5, 0]);

        await c.queen.push(queue, ['j']);
        await (await take(queue, 'j')).complete();
        await ok(c.queen.post(`/api/v1/queues/${queue}/erase`, { partition: 'Default' }));
        await expect(queue, [10, 6, 0]);
    });

    it('keep what was answered just before the workers were killed', async () => {
        const queue = await filled('ab');
        await (await take(queue, 'ab')).ack([['a', 'completed'], ['b', 'failed']]);
        signal([...c.instance.pids().worker, ...c.instance.pids().flusher], 'SIGKILL');
        await until(async () => (await shown(queue))[0] !== undefined, 'the worker is replaced');
        await expect(queue, [2, 1, 1]);
    });

    it('are in a scrape that a new worker takes before it has connected', async (t) => {
        const queue = await filled('ab');
        await expect(queue, [2, undefined, undefined]);
        far.relay.latencyMs = 50; // so the scrape arrives first
        t.after(() => { far.relay.latencyMs = 0; });
        await until(async () => {
            const workers = far.instance.pids().worker;
            signal(workers, 'SIGKILL');
            await until(() => workers.every((pid) => !existsSync(`/proc/${pid}`)), 'the worker has ended');
            return (await shown(queue, 'g', far))[0] === 2;
        }, 'the first scrape of a new worker is whole');
    });

    it('end with their group and their queue', async () => {
        const queue = await filled('ab');
        await (await take(queue, 'ab')).ack([['a', 'completed'], ['b', 'failed']]);
        await expect(queue, [2, 1, 1]);
        await ok(c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}`));
        assert.deepEqual(await shown(queue), [2, undefined, undefined]);
        await (await take(queue, 'ab')).complete();
        await expect(queue, [2, 2, 0]);
        await ok(c.queen.delete(queue));
        assert.deepEqual(await shown(queue), [undefined, undefined, undefined]);
    });
});
