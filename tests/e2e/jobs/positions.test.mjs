// A transaction's `positions` on jobs and retries.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, hastenJobs, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { Batch, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const c = useQueen();

const take = (queue, ids) => c.queen.take(queue, ids, { ...A, ...wide(ids.length) });
const expire = (queue) => hastenJobs(c.queen, queue, 'running');
const endLease = (queue, body) => c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/partitions/Default/end-lease`, body);
const metadata = async (queue) => (await c.queen.get('/api/v1/consumer-groups/a')).json[queue].partitions.map((p) => p.metadata);

async function commits(queue, positions, batches = []) {
    return (await c.queen.post('/api/v1/transaction', {
        positions: positions.map((position) => ({ queue, consumerGroup: 'a', ...position })), requiredLeases: batches.map(({ leaseId }) => leaseId),
    })).json.success;
}

/* What the group receives if all its consumers die now. */
async function unfinished(queue) {
    await expire(queue);
    const ids = [];
    for (let answer; (answer = await c.queen.pop(queue, { ...A, ...wide(9) })).status === 200;) {
        ids.push(...answer.json.messages.map((m) => m.transactionId));
        await new Batch(c.queen, answer.json).complete();
    }
    return ids.sort().join(' ');
}

describe('a position on a job queue', { concurrency: 4 }, () => {
    // j0 to j2 are one batch, j3 was completed by another consumer, and j4 is new.
    for (const [lease, named, offset, success, left] of [
        ['live', true, 2, true, 'j2 j4'],
        ['live', false, 2, true, 'j2 j4'],
        ['live', true, 0, true, 'j0 j1 j2 j3 j4'],
        ['live', false, null, true, 'j0 j1 j2 j3 j4'],
        ['live', false, 5, true, 'j0 j1 j2'],
        ['expired', true, 2, false, 'j0 j1 j2 j4'],
        ['expired', false, 2, true, 'j0 j1 j2 j3 j4'],
        ['expired', false, 3, true, 'j0 j1 j2 j3 j4'],
        ['ended', false, 2, true, 'j0 j1 j2 j3 j4'],
        ['nacked', false, 2, true, 'j0 j1 j2 j3 j4'],
        ['completed', false, 2, true, 'j2 j3 j4'],
    ]) {
        it(`at ${offset}, with a lease that is ${lease} and ${named ? 'required' : 'not named'}, leaves ${left}`, async () => {
            const queue = await jobQueue(c.queen, jobIds(5)), batch = await take(queue, jobIds(3));
            await (await take(queue, ['j3'])).complete();
            await {
                expired: () => expire(queue),
                ended: () => endLease(queue, {}),
                nacked: () => batch.ack(jobIds(3).map((id) => [id, 'failed'])),
                completed: () => batch.complete(),
            }[lease]?.();
            assert.equal(await commits(queue, [{ offset, metadata: 'file "7"' }], named ? [batch] : []), success);
            const kept = [success && offset !== null ? 'file "7"' : undefined];
            assert.deepEqual([await metadata(queue), await unfinished(queue), await metadata(queue)], [kept, left, kept]);
        });
    }

    it('keeps the metadata of the last one for a cursor, or none', async () => {
        const queue = await jobQueue(c.queen, jobIds(6)), batch = await take(queue, jobIds(5));
        for (const [positions, kept] of [
            [[{ offset: 2, metadata: 'first' }, { offset: 1, metadata: 'last' }], 'last'],
            [[{ offset: 3 }], undefined],
            [[{ offset: 5, metadata: 'settles' }, { offset: 6, metadata: 'moves' }], 'moves'],
        ]) {
            assert.ok(await commits(queue, positions, [batch]));
            assert.deepEqual(await metadata(queue), [kept]);
        }
        await c.queen.push(queue, ['j6']);
        assert.ok(await commits(queue, [{ offset: 9, metadata: 'moves' }, { offset: 7, metadata: 'settles' }], [await take(queue, ['j6'])]));
        assert.deepEqual(await metadata(queue), ['settles']);
    });

    it('completes its job beside another lease of the group', async () => {
        const queue = await jobQueue(c.queen, jobIds(2));
        await take(queue, ['j0']);
        assert.ok(await commits(queue, [{ offset: 1 }], [await take(queue, ['j1'])]));
        assert.equal(await unfinished(queue), 'j1');
    });

    for (const [past, end] of Object.entries({
        'was postponed': (queue, batch) => batch.ack([['j0', 'retry']], { delaySeconds: 0 }),
        'has failed': (queue, batch) => batch.ack([['j0', 'failed']]),
        'had an expired lease': expire,
        'had its lease ended': (queue) => endLease(queue, {}),
    })) {
        it(`completes a running job that ${past}, and repeats no other`, async () => {
            const queue = await jobQueue(c.queen, jobIds(3)), first = await take(queue, ['j0']);
            await (await take(queue, ['j1', 'j2'])).ack([['j1', 'completed'], ['j2', 'dlq']]);
            await end(queue, first);
            await take(queue, ['j0']);
            assert.ok(await commits(queue, [{ offset: 1 }]));
            assert.equal(await unfinished(queue), '');
        });
    }

    it("completes its job beside another queue's lease", async () => {
        const [queue, other] = [await jobQueue(c.queen, jobIds(3)), await jobQueue(c.queen, jobIds(1))];
        await take(queue, ['j0']);
        await (await take(queue, ['j1', 'j2'])).complete();
        assert.ok(await commits(queue, [{ offset: 1 }], [await take(other, ['j0'])]));
        assert.equal(await unfinished(queue), '');
    });

    it('does not complete a job that its lease has lost', async () => {
        const queue = await jobQueue(c.queen, jobIds(3)), batch = await take(queue, jobIds(3));
        assert.equal((await endLease(queue, { partitionId: batch.messages[1].partitionId })).json.ended, true);
        assert.ok(await commits(queue, [{ offset: 2 }], [batch]));
        assert.equal(await unfinished(queue), 'j1 j2');
    });
});

describe('a position after a retry keeps the retry and its metadata', { concurrency: 4 }, () => {
    for (const [lease, named] of [['live', true], ['live', false], ['expired', false], ['absent', false]]) {
        it(`if its lease is ${lease} and ${named ? 'required' : 'not named'}`, async () => {
            const queue = await jobQueue(c.queen, [], { retryMode: 'later' });
            await c.queen.push(queue, ['m0', 'm1'], 'named');
            const { messages } = await take(queue, ['m0', 'm1']);
            await c.queen.ackBatch([ackOf(messages[0], 'failed'), ackOf(messages[1], 'completed')], 'a');
            const retry = lease !== 'absent' && await take(queue, ['m0']);
            if (lease === 'expired') await expire(queue);
            assert.ok(await commits(queue, [{ partition: 'named', offset: 1, metadata: 'kept' }], named ? [retry] : []));
            assert.deepEqual([await metadata(queue), await unfinished(queue)], [['kept'], 'm0 m1']);
        });
    }
});
