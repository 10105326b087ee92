// Messages whose hashes were purged can be settled in every form, on any host.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { storeOptions } from '../../lib/internals/host_knowledge.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { damageSegments, repeatSegment } from '../../lib/internals/segments.mjs';
import { deleteOld, expireLeases, makeOld } from '../../lib/old_queue.mjs';
import { ackMixed } from '../../lib/mixed_acks.mjs';
import { Batch, ERROR_COMMITTED, ERROR_UNRESOLVABLE, unique, useQueen } from '../../lib/queen.mjs';

const ABC = ['a', 'b', 'c'];
const NO_LEASE = { leaseId: undefined };
const WAIT = { waitMs: 20000 };
const names = (count) => Array.from({ length: count }, (_, i) => `m${i}`);
const verdict = (r) => r.error ?? (r.noop ? 'noop' : r.dlq ? 'dlq' : r.leaseReleased ? 'released' : 'acked');
const ack = async (batch, id, status, extra) => verdict((await batch.ack([[id, status]], extra))[0]);

describe('an old backlog', { concurrency: 4 }, () => {
    const c = useQueen();
    const far = useFarHost(c, { workers: 1 });
    const old = async (segments = [['a', 'b'], ['c']], options = {}) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        for (const ids of segments) await c.queen.push(queue, ids);
        await makeOld(c.instance, queue);
        return queue;
    };
    const commit = async (messages, status) => {
        const answer = await far.queen.post('/api/v1/transaction', {
            operations: messages.map(({ transactionId, partitionId }) => ({ type: 'ack', transactionId, partitionId, status })),
            requiredLeases: [messages[0].leaseId],
        });
        assert.equal(answer.json.success, true, answer.text);
    };
    const deadLetters = async (queue) => (await c.queen.dlq({ queue })).json.messages.map((m) => m.data.t).sort();
    const pending = async (queue) => (await storedCursors(c.instance, queue)).map((cursor) => cursor.pending).reduce((a, b) => a + b);

    for (const [how, extra] of [['under its lease', {}], ['without the lease', NO_LEASE]]) {
        it(`is acked one by one ${how}`, async () => {
            const queue = await old();
            const batch = await c.queen.take(queue, ABC);
            assert.equal(await ack(batch, 'a', 'completed', extra), 'acked');
            assert.equal(await ack(batch, 'a', 'completed', extra), 'noop');
            assert.equal(await ack(batch, 'a', 'failed', extra), ERROR_COMMITTED);
            assert.equal(await ack(batch, 'ghost', 'completed', extra), ERROR_UNRESOLVABLE);
            assert.equal(await ack(batch, 'c', 'completed', extra), 'released');
            assert.equal(await pending(queue), 0);
        });

        for (const status of ['failed', 'retry', 'dlq']) {
            it(`takes ${status} ${how}`, async () => {
                const queue = await old();
                assert.equal(await ack(await c.queen.take(queue, ABC), 'a', status, extra), status === 'dlq' ? 'dlq' : 'released');
                await c.queen.take(queue, status === 'dlq' ? ['b', 'c'] : ABC);
                assert.deepEqual(await deadLetters(queue), status === 'dlq' ? ['a'] : []);
            });
        }
    }

    it('is acked without a lease after a smaller redelivery has expired too', async () => {
        const ids = names(300);
        const queue = await old([ids.slice(0, 150), ids.slice(150)]);
        const batch = await c.queen.take(queue, ids, { batch: 300, leaseSeconds: 1 });
        await c.queen.take(queue, ['m0'], { batch: 1 }, WAIT);
        await expireLeases(c.instance, queue);
        assert.equal(await ack(batch, 'm299', 'completed', NO_LEASE), 'released');
        assert.equal(await pending(queue), 0);
    });

    it('is acked whole on another host, and again', async () => {
        const queue = await old([names(10000)]);
        const batch = new Batch(far.queen, (await c.queen.pop(queue, { batch: 10000 })).json);
        assert.deepEqual(await batch.complete(), await batch.complete());
        assert.equal(await pending(queue), 0);
    });

    it('answers the repeat of a recognised batch, and acks after autoAck', async () => {
        const batch = await c.queen.take(await old(), ABC);
        assert.deepEqual(await batch.complete(), await batch.complete());
        await commit((await c.queen.pop(await old([names(3000)]), { autoAck: true, batch: 3000 })).json.messages);
    });

    it('is acked when its messages take several restore steps', async () => {
        const queue = unique();
        const payload = randomBytes(1 << 20).toString('hex');
        await c.queen.pushItems(names(10).map((transactionId) => ({ queue, transactionId, payload })));
        await makeOld(c.instance, queue);
        assert.equal(await ack(await c.queen.take(queue, names(10)), 'm9'), 'released');
    });

    it('is settled in transactions: over many partitions, side by side, and as a dead letter', async () => {
        const queue = unique();
        await c.queen.pushItems(names(41).map((t) => ({ queue, partition: t, transactionId: t, payload: { t } })));
        await makeOld(c.instance, queue);
        const [poison, ...messages] = (await c.queen.pop(queue, { partitions: 41 })).json.messages;
        await commit(messages.slice(0, 20));
        await Promise.all(messages.slice(20).map((m) => commit([m])));
        await commit([poison], 'dlq');
        assert.deepEqual([await pending(queue), await deadLetters(queue)], [0, [poison.transactionId]]);
    });

    it('is acked after a seek into it', async () => {
        const queue = await old();
        await c.queen.take(queue, ABC, { consumerGroup: 'g', autoAck: true });
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: '2020-01-01T00:00:00Z' });
        assert.equal(await ack(await c.queen.take(queue, ABC, { consumerGroup: 'g' }, WAIT), 'c'), 'released');
    });

    it('is acked by a conflating group, however long', async () => {
        const queue = await old([names(12000)]);
        const { partitionId, leaseId } = await c.queen.take(queue, ['m11999'], { consumerGroup: 'g', conflation: true });
        const answer = await far.queen.ack({ transactionId: 'm11999', partitionId, leaseId, consumerGroup: 'g' });
        assert.equal(answer.json[0].conflated, 11999, answer.text);
    });

    it('keeps its failure when a young message of the call is completed', async () => {
        const queue = await old([['a']]);
        await c.queen.push(queue, ['b']);
        await ackMixed(await c.queen.take(queue, ['a', 'b']), [['a', 'failed'], ['b', 'completed']]);
        await c.queen.take(queue, ['a', 'b']);
    });

    it('is not mistaken for a young message with the same id, and is no duplicate of one', async () => {
        const queue = await old();
        await c.queen.push(queue, ['a']);
        assert.equal(await ack(await c.queen.take(queue, ABC), 'a'), 'acked');
        assert.equal(await pending(queue), 3);
        await c.queen.push(queue, ['b']);
        await far.queen.push(queue, ['c']);
    });

    it('is acked around a damaged segment', async () => {
        const queue = await old([['a'], ['b'], ['c']]);
        await damageSegments(c.instance, queue, [1]);
        assert.equal(await ack(await c.queen.take(queue, ['a', 'c']), 'c'), 'released');
    });

    it('is settled after retention has deleted the leased messages', async () => {
        const queue = await old();
        const batch = await c.queen.take(queue, ABC);
        await deleteOld(c, queue);
        assert.equal(await ack(batch, 'ghost'), ERROR_UNRESOLVABLE);
        assert.equal(await ack(batch, 'a'), 'acked');
        await commit([batch.messages[2]], 'dlq');
        assert.equal((await c.queen.dlq({ queue })).json.messages[0].transactionId, 'c');
    });

    it("is deleted without a lock that conflicts with a cursor's foreign key check", async () => {
        const queue = await old();
        const release = await hold(c.instance, lockPartitionsSql(queue, { mode: 'key share' }));
        await deleteOld(c, queue).finally(release);
        await c.queen.nothing(queue);
    });

    it('shows and dead-letters the head of a group behind 5,000 segments', async () => {
        const queue = await old([['a'], ['b'], ['c'], ['filler']]);
        const { partitionId } = await c.queen.take(queue, ['a', 'b'], { consumerGroup: 'g', batch: 2, autoAck: true });
        await repeatSegment(c.instance, { partitionId }, 3, 5100);
        for (const t of ['a', 'c']) assert.deepEqual((await c.queen.get(`/api/v1/messages/${partitionId}/${t}`)).json.data, { t });
        for (const t of ['c', 'filler', 'filler']) {
            const answer = await c.queen.post(`/api/v1/messages/${partitionId}/${t}/dlq`, { consumerGroup: 'g' });
            assert.equal(answer.status, 200, answer.text);
        }
        assert.deepEqual(await deadLetters(queue), ['c', 'filler', 'filler']);
    });

    describe('the message after a failed one has no pause and its own retries', () => {
        const options = { retryDelay: 3600000, retryLimit: 1 };
        const fail = (queue, batch) => ack(batch, 'a', 'failed');
        const expire = (queue) => deleteOld(c, queue, options);
        const complete = (queue, batch) => ack(batch, 'a', 'completed', NO_LEASE);
        for (const steps of [[fail, expire], [expire, fail], [fail, complete]]) {
            it(steps.map((step) => step.name).join(', then '), async () => {
                const queue = unique();
                await c.queen.configure(queue, options);
                await c.queen.push(queue, ['a']);
                const batch = await c.queen.take(queue, ['a']);
                for (const step of steps) {
                    if (step === expire) await makeOld(c.instance, queue);
                    await step(queue, batch);
                }
                await c.queen.push(queue, ['b']);
                assert.equal(await ack(await c.queen.take(queue, ['b'], {}, WAIT), 'b', 'failed'), 'released');
            });
        }

        it('a parked poll gets it', async () => {
            const queue = await old([['a']], options);
            await c.queen.push(queue, ['b']);
            assert.equal(await fail(queue, await c.queen.take(queue, ['a', 'b'])), 'released');
            await c.queen.nothing(queue);
            const poll = c.queen.take(queue, ['b'], {}, WAIT);
            await storeOptions(c.instance, queue, { maxWaitTimeSeconds: 86400 });
            await poll;
        });
    });
});
