// retryMode "later", delaySeconds on an ack, and replays to the group that failed.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { deadOffsets } from '../../lib/internals/segments.mjs';
import { ackOf, hastenJobs, HOUR, jobRoutes, purgeHashes, retryPauses, workOff } from '../../lib/jobs.mjs';
import { ackMixed } from '../../lib/mixed_acks.mjs';
import { assertError, query, unique, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const WAIT = { waitMs: 20000 };

// Without the fallback poll, a missing wake-up fails the test.
const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

async function make(messages, options, partition) {
    const queue = unique();
    await c.queen.configure(queue, { retryMode: 'later', retryDelay: 0, ...options });
    await c.queen.push(queue, messages, partition);
    return queue;
}
const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages;
const depth = async (queue, group) => (await c.queen.get(`/api/v1/resources/queues/${queue}/depth${query({ group })}`)).json;
const waits = (queue) => retryPauses(c.instance, queue);
const hasten = (queue) => hastenJobs(c.queen, queue);
const deliveries = (queue, count, parameters) => workOff(c.queen, queue, count, { partitions: 10, ...parameters });

describe('retryMode later', { concurrency: 4 }, () => {
    it('takes no ack of another message for that of a running retry', async () => {
        const queue = await make(['m0', 'm1', 'm2'], { retryDelay: 1000 * HOUR });
        const { messages } = await c.queen.take(queue, ['m0', 'm1', 'm2'], { batch: 3 });
        const leaseless = async (i, status) => (await c.queen.ack(ackOf(messages[i], status, { leaseId: undefined }))).json[0];
        await leaseless(1, 'failed');
        const passed = await c.queen.take(queue, ['m0'], { batch: 3 });
        await leaseless(2, 'dlq');
        await leaseless(2, 'completed');
        assert.deepEqual(await letters(queue), []);
        await passed.ack([['m0', 'retry']]);
        await (await c.queen.take(queue, ['m2'], { batch: 3 })).complete();
        await c.queen.take(queue, ['m0'], { batch: 3 });
    });

    it('lets the partition go on, and returns the message to its group alone', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: 1000 * HOUR });
        const traceId = '0193f0a0-0000-7000-8000-000000000001';
        await c.queen.pushItems([{ queue, partition: 'p', transactionId: 'x', payload: { n: 1 }, traceId, headers: { h: 'v' } }]);
        await c.queen.push(queue, ['y'], 'p');
        await (await c.queen.take(queue, ['x', 'y'], { ...B, batch: 5 })).complete();
        const first = await c.queen.take(queue, ['x', 'y'], { ...A, batch: 5 });
        const [result] = await first.ack([['x', 'failed', 'line 1\n"line 2"']]);
        assert.deepEqual([result.success, result.leaseReleased, result.dlq], [true, true, false]);
        await (await c.queen.take(queue, ['y'], { ...A, batch: 5 })).complete();
        await c.queen.nothing(queue, A);

        await hasten(queue);
        for (const other of [B, { ...B, batch: 5, partitions: 5 }, { ...B, autoAck: true }]) await c.queen.nothing(queue, other);
        assert.deepEqual(await deliveries(queue, 2, { consumerGroup: 'late', subscriptionMode: 'all' }), [['x', 'y']]);
        await c.queen.nothing(queue, { consumerGroup: 'late' });
        assert.deepEqual([(await depth(queue, 'a')).pending, (await depth(queue, 'b')).pending, (await depth(queue)).pending], [1, 0, 1]);
        const again = await c.queen.take(queue, ['x'], A, WAIT);
        const kept = ({ id, data, traceId: trace, headers, partition, partitionId, offset, createdAt }) =>
            ({ id, data, trace, headers, partition, partitionId, offset, createdAt });
        assert.deepEqual(kept(again.messages[0]), kept(first.messages[0]));
        assert.deepEqual([again.json.partition, again.messages[0].deliveryAttempt, again.messages[0].lastError], ['p', 2, 'line 1\n"line 2"']);
        await again.complete();
        assert.equal((await depth(queue)).pending, 0);
        const changed = await c.queen.post('/api/v1/partitions/changed', { entries: [{ queue }] });
        assert.deepEqual(changed.json.entries[0].partitions.map((p) => p.name), ['p']);
    });

    it('counts retries for each message, and ends in one dead letter at the place of the original', async () => {
        const queue = await make(['ok', 'x'], { retryLimit: 2 }, 'p');
        await (await c.queen.take(queue, ['ok'], { ...A, batch: 1 })).complete();
        let origin;
        for (let attempt = 1; attempt <= 3; attempt++) {
            const batch = await c.queen.take(queue, ['x'], A, WAIT);
            origin ??= batch.partitionId;
            assert.equal(batch.messages[0].deliveryAttempt, attempt);
            for (let repeat = 0; repeat < 2; repeat++) {
                const [{ success, dlq }] = await batch.ack([['x', 'failed', `try ${attempt}`]]);
                assert.deepEqual([success, dlq], [true, attempt === 3]);
            }
        }
        assert.deepEqual((await letters(queue)).map((l) => [l.transactionId, l.partitionId, l.partition, l.errorMessage, l.retryCount, l.data]),
            [['x', origin, 'p', 'try 3', 2, { t: 'x' }]]);
        assert.deepEqual(await deadOffsets(c.instance, { partitionId: origin }), [1]);
        assert.deepEqual([await waits(queue), (await depth(queue)).pending], [[], 0]);
        await c.queen.post('/api/v1/dlq/replay', { queue });
        const [copy] = (await c.queen.pop(queue, A)).json.messages;
        assert.deepEqual([copy.deliveryAttempt, copy.lastError], [1, undefined]);
    });

    it('pauses grow, and differ between messages', async () => {
        const ids = ['1', '2', '3', '4', '5'];
        const queue = await make(ids, { retryDelay: 100000, retryBackoff: 10, retryDelayMax: 10000000 });
        await (await c.queen.take(queue, ids, { batch: 5 })).ack(ids.map((id) => [id, 'failed']));
        const first = await waits(queue);
        assert.ok(first.every((s) => s >= 100 && s < 130) && new Set(first).size === 5, String(first));
        await hasten(queue);
        const { json } = await c.queen.pop(queue, { wait: true });
        await c.queen.ack(ackOf(json.messages[0], 'failed'));
        const [second] = await waits(queue);
        assert.ok(second >= 1000 && second < 1255, String(second));
    });

    it('obeys every item of a batch, and delivers the retries one at a time', async () => {
        const ids = [...'abcdefgh'];
        const queue = await make(ids, { retryDelay: 1000 * HOUR });
        const results = await (await c.queen.take(queue, ids, { batch: 8 })).ack(
            [['a'], ['b', 'failed'], ['c'], ['d', 'dlq', 'bad'], ['e', 'dlq'], ['g', 'failed']]);
        assert.deepEqual(results.map((r) => r.dlq), [false, false, false, true, true, false]);
        assert.deepEqual((await letters(queue)).map((l) => l.transactionId).sort(), ['d', 'e']);
        // f was not named, so it is neither lost nor charged.
        assert.deepEqual(await deliveries(queue, 2), [['f'], ['h']]);
        await hasten(queue);
        assert.deepEqual((await deliveries(queue, 2)).sort(), [['b'], ['g']]);
    });

    it('loses no running message between a nack and a completion', async () => {
        const queue = await make(['a', 'b', 'c'], { retryDelay: 1000 * HOUR });
        await (await c.queen.take(queue, ['a', 'b', 'c'], { batch: 3 })).ack([['a', 'failed'], ['c']]);
        assert.deepEqual(await deliveries(queue, 1), [['b']]);
    });

    it('finds such a message by its id, also after the hashes are purged', async () => {
        const queue = await make(['a', 'b', 'c'], { leaseScope: 'message', retryDelay: 1000 * HOUR }, 'p');
        await (await c.queen.take(queue, ['a', 'b', 'c'], { batch: 3 })).ack([['a', 'failed'], ['c']]);
        await purgeHashes(c.instance, queue);
        assert.equal((await jobRoutes(c.queen, queue).cancel('b')).json.state, 'cancelled');
    });

    it('counts a message once, and as pending for maxSize, however often it fails', async () => {
        const queue = await make(['x'], { retryDelay: 1000 * HOUR, retryLimit: 1, maxSize: 1 }, 'p');
        const totals = async () => {
            const { total, pending, completed, deadLetter } = (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.totals;
            return [total, pending, completed, deadLetter];
        };
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']]);
        assert.deepEqual(await totals(), [1, 1, 0, 0]);
        assert.equal((await c.queen.pushItems([{ queue, payload: 1 }])).status, 429);
        const { groups } = (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
        assert.deepEqual([groups[0].skippedIfRemoved, groups[0].redeliveredIfRemoved], [0, 0], 'it stays pending, as the head of an ordered partition would');
        await hasten(queue);
        assert.deepEqual(await totals(), [1, 1, 0, 0]);
        await (await c.queen.take(queue, ['x'], A, WAIT)).ack([['x', 'failed']]);
        assert.deepEqual(await totals(), [1, 0, 0, 1]);
    });

    it('treats a partition whose name begins with __RETRY_ like any other', async () => {
        const queue = await make(['x'], {}, '__RETRY_7__p');
        await c.instance.psql(`select queen.push('${queue}', '__RETRY_7__p', '1'::json, 'y')`);
        for (const group of [A, B]) assert.deepEqual((await deliveries(queue, 2, group)).flat(), ['x', 'y']);
    });

    it('never runs a retry beside another message of its partition', async () => {
        const queue = await make(['x', 'y', 'z'], { retryDelay: 1000 * HOUR }, 'p');
        await (await c.queen.take(queue, ['x'], { batch: 1 })).ack([['x', 'failed']]);
        const running = await c.queen.take(queue, ['y'], { batch: 1 });
        await hasten(queue);
        await c.queen.nothing(queue);
        await running.complete();
        const retry = await c.queen.take(queue, ['x'], { batch: 5 });
        await c.queen.nothing(queue);
        assert.equal((await c.queen.extend(retry.leaseId)).json.renewed, 1);
        await hastenJobs(c.queen, queue, 'running');
        const next = await c.queen.take(queue, ['z'], { batch: 5 });
        await c.queen.nothing(queue);
        await next.complete();
        const again = await c.queen.take(queue, ['x'], { batch: 5 });
        assert.deepEqual([again.messages[0].deliveryAttempt, (await retry.ack([['x']]))[0].success], [3, false]);
        for (let repeat = 0; repeat < 2; repeat++) await again.complete();
        await c.queen.nothing(queue);
    });

    it('keeps one budget when retryMode changes', async () => {
        const queue = await make(['x'], { retryMode: 'inOrder', retryLimit: 2 }, 'p'), dead = [];
        for (const retryMode of ['later', 'inOrder', 'later']) {
            dead.push((await (await c.queen.take(queue, ['x'], {}, WAIT)).ack([['x', 'failed']]))[0].dlq);
            await c.queen.configure(queue, { retryMode });
        }
        assert.deepEqual(dead, [false, false, true]);
    });

    it('is cleared with its partition', async () => {
        const queue = await make(['x'], { retryDelay: 1000 * HOUR }, 'p');
        await (await c.queen.take(queue, ['x'])).ack([['x', 'failed']]);
        await hasten(queue);
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?partition=p`);
        await c.queen.nothing(queue);
    });

    it('delivers retries singly from the ready board too', async () => {
        const ids = Array.from({ length: 30 }, (_, i) => `m${i}`);
        const queue = await make(ids);
        await (await c.queen.take(queue, ids, { batch: 30 })).ack(ids.map((id) => [id, 'failed']));
        assert.equal((await deliveries(queue, 30, { partitions: 1 })).length, 30);
    });

    it('keeps a retry without a delay in its place', async () => {
        const queue = await make(['a', 'b', 'c']);
        await ackMixed(await c.queen.take(queue, ['a', 'b', 'c'], { batch: 3 }), [['a', 'retry'], ['b', 'failed'], ['c']]);
        await c.queen.take(queue, ['a', 'b', 'c'], { batch: 3 });
    });

    it('drops a message at its last failure if dead letters are off', async () => {
        const queue = await make(['a', 'b'], { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false });
        await (await c.queen.take(queue, ['a', 'b'], { batch: 2 })).ack([['a', 'failed'], ['b', 'dlq']]);
        assert.deepEqual([(await letters(queue)).map((l) => l.transactionId), (await depth(queue)).pending], [['b'], 0]);
    });

    it('steps aside with its transaction, or not at all', async () => {
        const queue = await make(['a', 'b'], { retryDelay: 1000 * HOUR }), next = unique();
        await c.queen.push(queue, ['c'], 'other');
        const { messages } = (await c.queen.pop(queue, { batch: 3, partitions: 2 })).json;
        const acks = messages.map((m) => ({ type: 'ack', ...ackOf(m, m.transactionId === 'b' ? 'dlq' : 'failed') }));
        const run = (transactionId) => c.queen.post('/api/v1/transaction', { operations: [...acks, { type: 'push', items: [{ queue: next, transactionId, payload: 1 }] }] });
        await c.queen.push(next, ['taken']);
        assert.equal((await run('taken')).json.success, false);
        assert.deepEqual([await waits(queue), await letters(queue)], [[], []]);
        const { json } = await run('free');
        assert.deepEqual(json.results.filter((r) => r.dlq).map((r) => r.transactionId), ['b']);
        await hasten(queue);
        assert.deepEqual((await deliveries(queue, 2)).sort(), [['a'], ['c']]);
    });

    it('returns to a poll that names its partition, also under a limit', async () => {
        for (const limit of [{}, { maxConcurrency: 1 }]) {
            const queue = await make(['x'], { retryDelay: 100, ...limit }, 'p');
            const pop = () => c.queen.popPartition(queue, 'p', { ...A, wait: true, timeout: 20000 });
            const [first] = (await pop()).json.messages;
            const [again] = await Promise.all([pop(), c.queen.ack(ackOf(first, 'failed'))]);
            assert.equal(again.json.messages[0].id, first.id);
        }
    });

    it('is pending for depth, why and search while it waits', async () => {
        const queue = await make(['x'], { retryDelay: 1000 * HOUR });
        await (await c.queen.take(queue, ['x'], B)).complete();
        await (await c.queen.take(queue, ['x'], A)).ack([['x', 'failed']]);
        const { pending, ready, waitingRetries } = await depth(queue, 'a');
        assert.deepEqual([pending, ready, waitingRetries, (await depth(queue, 'b')).pending, (await depth(queue)).pending], [1, 0, 1, 0, 1]);
        const why = (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
        assert.deepEqual([why.pending, why.findings.map((f) => f.state), why.groups.map((g) => [g.name, g.pending, g.waitingRetries])],
            [1, ['retries_waiting'], [['a', 1, 1], ['b', 0, undefined]]]);
        const { messages } = (await c.queen.get(`/api/v1/messages/search${query({ queue, transactionId: 'x' })}`)).json;
        assert.deepEqual(messages[0].groups, [{ name: 'a', state: 'retrying' }, { name: 'b', state: 'completed' }]);
    });

    it('a seek back, a clear and the removal of the group drop them', async () => {
        const queue = await make(['x']);
        const fail = async (rest) => c.queen.ack(ackOf((await c.queen.take(queue, ['x'], A, WAIT)).messages[0], 'failed', rest));
        const rewind = async () => assert.equal((await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/seek`, { timestamp: '2020-01-01T00:00:00Z' })).status, 200);
        await fail({ delaySeconds: HOUR });
        await rewind();
        assert.deepEqual([(await depth(queue, 'a')).pending, await waits(queue)], [1, []]);
        await fail({ delaySeconds: HOUR });
        await c.queen.request('DELETE', `/api/v1/consumer-groups/a/queues/${queue}`);
        await hasten(queue);
        await fail({ delaySeconds: HOUR });
        await c.queen.nothing(queue, A);
        assert.equal((await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`)).status, 200);
        assert.deepEqual(await waits(queue), []);
    });

    it('returns an encrypted payload and a large one', async () => {
        const queue = await make(['x'], { encryptionEnabled: true, retryDelay: 1000 * HOUR });
        const payload = randomBytes(1500000).toString('hex');
        await c.queen.pushItems([{ queue, transactionId: 'large', payload }]);
        await (await c.queen.take(queue, ['x', 'large'], { batch: 2 })).ack([['x', 'failed', 'e'.repeat(100000)], ['large', 'failed']]);
        await hasten(queue);
        const data = {};
        for (let i = 0; i < 2; i++) {
            const answer = await c.queen.pop(queue, { wait: true });
            assert.equal(answer.status, 200, answer.text);
            const [message] = answer.json.messages;
            data[message.transactionId] = [message.data, message.lastError];
            await c.queen.ack(ackOf(message, 'completed'));
        }
        assert.deepEqual(data, { x: [{ t: 'x' }, 'e'.repeat(2000)], large: [payload, undefined] });
    });

    it('takes thousands of nacks in one call, also of messages whose hashes are purged', async () => {
        const ids = Array.from({ length: 2000 }, (_, i) => `m${i}`);
        const queue = await make(ids, { retryDelay: 1000 * HOUR });
        const batch = await c.queen.take(queue, ids, { batch: 2000 });
        await purgeHashes(c.instance, batch);
        assert.ok((await batch.ack(ids.map((id) => [id, 'failed', 'down']))).every((r) => r.success));
        assert.equal((await depth(queue)).waitingRetries, 2000);
    });
});

describe('delaySeconds of an ack', { concurrency: 4 }, () => {
    for (const retryMode of ['inOrder', 'later']) {
        for (const status of ['failed', 'retry']) {
            it(`postpones a ${status} under ${retryMode}`, async () => {
                const queue = await make(['x', 'y'], { retryMode, retryLimit: 1 });
                const first = await c.queen.take(queue, ['x'], { batch: 1 });
                const began = Date.now();
                await first.ack([['x', status]], { delaySeconds: 0.4 });
                if (retryMode === 'later') assert.deepEqual((await deliveries(queue, 1, { batch: 1 })), [['y']]);
                const second = await c.queen.take(queue, ['x'], { batch: 1 }, WAIT);
                assert.ok(Date.now() - began >= 400);
                assert.equal(second.messages[0].deliveryAttempt, 2);
                const { json } = await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(second.messages[0], 'failed', { delaySeconds: HOUR }) }] });
                assert.equal(json.results[0].dlq, status === 'failed', 'only failed uses a retry');
                if (status === 'retry') await c.queen.nothing(queue);
            });
        }
    }

    it('refuses a value outside its range, and leaves the lease', async () => {
        const queue = await make(['x'], { retryMode: 'inOrder' });
        const [message] = (await c.queen.take(queue, ['x'])).messages;
        for (const delaySeconds of [-1, 1e12]) {
            const answer = await c.queen.ack(ackOf(message, 'retry', { delaySeconds }));
            assert.deepEqual([answer.status, /delaySeconds must be from 0/.test(answer.text)], [400, true]);
        }
        assert.equal((await c.queen.ack(ackOf(message, 'completed'))).json[0].success, true);
    });
});

describe('a replay with onlyFailedGroup', { concurrency: 4 }, () => {
    const only = { onlyFailedGroup: true };
    const ways = {
        'by id': (queue, letter) => c.queen.post(`/api/v1/dlq/${letter.id}/replay`, only),
        'by filter': (queue) => c.queen.post('/api/v1/dlq/replay', { queue, consumerGroup: 'a', ...only }),
        'by queenctl': (queue) => c.instance.queenctl('dlq', 'replay', queue, '--group', 'a', '--only-failed-group', '--yes', '--url', c.instance.url),
    };
    async function dead() {
        const queue = await make(['x'], { retryMode: 'inOrder' }, 'p');
        for (const group of [B, A]) await (await c.queen.take(queue, ['x'], group)).ack([['x', 'dlq']]);
        return [queue, (await letters(queue)).find((l) => l.consumerGroup === 'a')];
    }
    const replayed = async (queue, group) => (await c.queen.pop(queue, { ...group, wait: true, timeout: 20000 })).json.messages;

    for (const [name, replay] of Object.entries(ways)) {
        it(`${name} reaches no other group, and leaves its dead letter`, async () => {
            const [queue, letter] = await dead();
            await replay(queue, letter);
            const [copy] = await replayed(queue, A);
            assert.deepEqual([copy.data, copy.partition, copy.replayOf.transactionId, copy.deliveryAttempt], [{ t: 'x' }, 'p', 'x', 1]);
            await c.queen.nothing(queue, B);
            await c.queen.ack(ackOf(copy, 'dlq'));
            assert.deepEqual((await letters(queue)).map((l) => `${l.consumerGroup} ${l.partition}`).sort(), ['a p', 'b p']);
        });
    }

    it('gives each group that failed its own copy', async () => {
        const [queue] = await dead();
        const { json } = await c.queen.post('/api/v1/dlq/replay', { queue, ...only });
        assert.deepEqual([json.replayed, json.copies, json.remaining], [2, 2, 0]);
        for (const group of [A, B]) await c.queen.ack(ackOf((await replayed(queue, group))[0], 'completed'));
        assert.equal((await depth(queue)).pending, 0);
    });

    it('keeps the dead letter of a removed group, and takes no destination', async () => {
        const [queue, letter] = await dead();
        assertError(await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, { ...only, partition: 'q' }), 400, /onlyFailedGroup/);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/a/queues/${queue}`);
        for (const way of ['by id', 'by filter']) assertError(await ways[way](queue, letter), 400, /group "a" does not read/);
        assert.equal((await letters(queue)).length, 2);
    });
});
