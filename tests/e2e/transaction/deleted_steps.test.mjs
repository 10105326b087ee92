// A step commits once, even if retention deletes its message and an earlier ack has passed another one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { CLOCK_SETTINGS, passHours } from '../../lib/internals/clock.mjs';
import { segmentCount } from '../../lib/internals/segments.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';

const OPTIONS = { dedupWindowSeconds: 0, retentionEnabled: true, completedRetentionSeconds: 3600 };
const LONG = { leaseSeconds: 100000 };

describe('a step whose message is deleted', () => {
    const c = useQueen({ env: CLOCK_SETTINGS });
    const far = useFarHost(c, { workers: 1, env: { ...CLOCK_SETTINGS, QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0' } });

    /* Leases the ids, each from its own segment, after `settled` other messages. */
    async function lease(ids, { settled = 0, ...options } = {}) {
        const queue = unique();
        await c.queen.configure(queue, { ...OPTIONS, ...options });
        for (let i = 0; i < settled; i++) {
            await c.queen.push(queue, ['other']);
            await (await c.queen.take(queue, ['other'])).complete();
        }
        for (const id of ids) await c.queen.push(queue, [id]);
        return c.queen.take(queue, [...ids], LONG);
    }

    /* Acks one message and pushes its id; true if it committed, else the reason. */
    async function step({ json: { queue }, leaseId, partitionId }, transactionId, offset) {
        const { json } = await c.queen.post('/api/v1/transaction', {
            operations: [{ type: 'ack', transactionId, partitionId, offset }, { type: 'push', queue: `${queue}-out`, payload: 1 }],
            requiredLeases: [leaseId],
        });
        return json.success || json.reason;
    }

    async function deleteSettled({ json: { queue }, messages }) {
        for (const hours of [3, 1]) await passHours(c.instance, hours);
        assert.ok(await segmentCount(c.instance, queue) < messages.length, 'retention has deleted messages');
    }

    for (const [what, ids, offsets] of [
        ['it has passed the other', 'ab', [1]],
        ['it came after the passing step', 'abc', [1, 2]],
        ['it came before the passing step', 'abc', [0, 2]],
        ['it was passed too', 'abc', [2, 1]],
        ['its lease is still live', 'abc', [1]],
        ['the other is still open', 'abc', [0]],
    ]) {
        it(`is not repeated if ${what}`, async () => {
            const batch = await lease(ids);
            const steps = async () => {
                const results = [];
                for (const offset of offsets) results.push(await step(batch, ids[offset], offset));
                return results;
            };
            assert.deepEqual(await steps(), offsets.map(() => true));
            assert.deepEqual(await steps(), offsets.map(() => 'rejected_ack'));
            await deleteSettled(batch);
            assert.deepEqual(await steps(), offsets.map(() => 'rejected_ack'));
        });
    }

    for (const [what, host, marks, options] of [
        ['an ack through the flusher', c, [['d']]],
        ['an ack by hash', far, [['d']]],
        ['a dead letter', c, [['d', 'dlq']]],
        ['a retry for later', c, [['c'], ['d', 'failed']], { retryMode: 'later' }],
    ]) {
        it(`is not repeated after ${what} has passed the other`, async () => {
            const batch = await lease('axbcd', options);
            assert.equal(await step(batch, 'a', 0), true);
            await new Batch(host.queen, batch.json).ack(marks);
            assert.equal(await step(batch, 'b', 2), true);
            await deleteSettled(batch);
            assert.deepEqual([await step(batch, 'a', 0), await step(batch, 'x', 1)], ['rejected_ack', true]);
        });
    }

    it('goes by its id if its offset is outside the lease, or that of another passed message', async () => {
        for (const offset of [0, 99, 2]) {
            const batch = await lease('abcd', { settled: 1 });
            assert.deepEqual([await step(batch, 'd', 4), await step(batch, 'c', 3)], [true, true]);
            await deleteSettled(batch);
            assert.deepEqual([await step(batch, 'a', offset), await step(batch, 'a', offset)], [true, 'rejected_ack']);
        }
    });
});
