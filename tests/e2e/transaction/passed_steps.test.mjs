// A message that a plain ack passed without naming it still gets its step, once.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { agePassedRanges, passedRangeCount, purgePassedRanges } from '../../lib/internals/passed_ranges.mjs';
import { expireLeases, makeOld } from '../../lib/old_queue.mjs';
import { ackMixed } from '../../lib/mixed_acks.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';

describe('a step after a plain ack', { concurrency: 4 }, () => {
    const c = useQueen();
    const far = useFarHost(c, { workers: 1, env: { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0' } });
    const lease = async (ids, queue = unique()) => {
        await c.queen.push(queue, [...ids]);
        return c.queen.take(queue, [...ids]);
    };
    /* Acks one message and pushes its id; true if it committed, else the reason. */
    const step = async (batch, id, { queen } = c, ownLease = false) => {
        const { leaseId, partitionId } = batch;
        const { json } = await queen.post('/api/v1/transaction', {
            operations: [
                { type: 'ack', transactionId: id, partitionId, leaseId: ownLease ? leaseId : undefined },
                { type: 'push', queue: `${batch.json.queue}-out`, payload: id },
            ],
            requiredLeases: ownLease ? [] : [leaseId],
        });
        return json.success || json.reason;
    };
    const commitsOnce = async (batch, id) => {
        const results = await Promise.all([step(batch, id, c), step(batch, id, far), step(batch, id, c, true), step(batch, id, far, true)]);
        assert.deepEqual(results.sort(), ['rejected_ack', 'rejected_ack', 'rejected_ack', true], `the steps of ${id}`);
    };
    const assertSteps = async (batch, passed) => {
        for (const { transactionId: id } of batch.messages) {
            if (passed.includes(id)) await commitsOnce(batch, id);
            else assert.equal(await step(batch, id), 'rejected_ack', `the step of ${id}`);
        }
        const { json } = await c.queen.pop(`${batch.json.queue}-out`, { wait: true });
        assert.equal(json.messages.map((m) => m.data).join(''), passed);
    };

    for (const [path, host] of [['through the flusher', c], ['by hash', far]]) {
        const on = (batch) => new Batch(host.queen, batch.json);

        it(`${path}: while the lease is live`, async () => {
            const batch = await lease('abc');
            await on(batch).ack([['b']]);
            await commitsOnce(batch, 'a');
            assert.equal(await step(batch, 'b'), 'rejected_ack');
            assert.equal(await step(batch, 'c'), true);
        });

        it(`${path}: after the lease has ended, and later leases too`, async () => {
            const batch = await lease('abcdefg');
            for (const ids of ['b', 'c', 'eg']) await on(batch).ack([...ids].map((id) => [id]));
            const next = await lease('xy', batch.json.queue);
            await on(next).ack([['y']]);
            await (await lease('z', batch.json.queue)).complete();
            assert.equal(await step(next, 'a'), 'rejected_ack');
            assert.equal(await step(batch, 'x'), 'rejected_ack');
            await assertSteps(batch, 'adf');
        });

        it(`${path}: acks that pass nothing leave no record and no step`, async () => {
            const batch = await lease('abcdef');
            for (const marks of [[['a']], [['c'], ['b']], [['d'], ['e', 'dlq'], ['f']]]) await ackMixed(on(batch), marks);
            await on(await c.queen.take(batch.json.queue, ['f'])).complete();
            await on(await lease('xyz', batch.json.queue)).complete();
            assert.equal(await passedRangeCount(c.instance, batch.json.queue), 0);
            for (const id of 'abcdef') assert.equal(await step(batch, id), 'rejected_ack');
        });
    }

    for (const [what, options, status] of [
        ['a dead letter', {}, 'dlq'],
        ['a failure without retries', { retryLimit: 0 }, 'failed'],
        ['a dropped message', { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }, 'failed'],
    ]) {
        it(`after ${what}`, async () => {
            const queue = unique();
            await c.queen.configure(queue, options);
            const batch = await lease('abcde', queue);
            await batch.ack([['b'], ['d', status]]);
            await (await c.queen.take(queue, ['e'])).complete();
            await assertSteps(batch, 'ac');
        });
    }

    it('after a nack, only for what is not delivered again', async () => {
        const batch = await lease('abcd');
        await batch.ack([['b'], ['d', 'failed']]);
        await (await c.queen.take(batch.json.queue, ['c'], { batch: 1 })).complete();
        await assertSteps(batch, 'a');
    });

    it('after an ack without a lease id, or with a repeated or unknown id', async () => {
        const batch = await lease('abcdef');
        await batch.ack([['b']], { leaseId: undefined });
        await batch.ack([['d'], ['d']]);
        await batch.ack([['unknown'], ['f']]);
        await assertSteps(batch, 'ace');
    });

    it('after acks that arrive together', async () => {
        const batch = await lease('abcdefgh');
        await Promise.all([...'bdfh'].map((id) => batch.ack([[id]])));
        for (const id of 'aceg') await commitsOnce(batch, id);
    });

    it('after the hashes were purged', async () => {
        const batch = await lease('abc');
        await batch.ack([['c']]);
        await makeOld(c.instance, batch.json.queue);
        await assertSteps(batch, 'ab');
    });

    it('is refused an hour after its lease, when the keeper has purged the record', async () => {
        const [kept, purged] = [await lease('ab'), await lease('ab')];
        for (const batch of [kept, purged]) await batch.ack([['b']]);
        await agePassedRanges(c.instance, purged.leaseId, 61);
        await until(async () => {
            await purgePassedRanges(c.instance);
            return await passedRangeCount(c.instance, purged.json.queue) === 0;
        }, 'the purge');
        assert.deepEqual([await step(kept, 'a'), await step(purged, 'a')], [true, 'rejected_ack']);
    });

    it('is refused if its lease went to another consumer', async () => {
        const stalled = await lease('abc');
        await expireLeases(c.instance, stalled.json.queue);
        const successor = await c.queen.take(stalled.json.queue, ['a', 'b'], { batch: 2 }, { waitMs: 20000 });
        await successor.ack([['b']]);
        assert.equal(await step(stalled, 'a'), 'rejected_ack');
        await assertSteps(successor, 'a');
    });
});
