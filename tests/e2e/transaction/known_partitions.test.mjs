// A transaction that pushes to partitions whose messages this host knows needs no search, and still obeys every rule.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { watchPushSearches } from '../../lib/internals/push_searches.mjs';
import { deleteQueueRow } from '../../lib/internals/stored_queue.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const push = (queue, transactionId, more = {}) => ({ type: 'push', queue, transactionId, payload: 1, ...more });

describe('a transaction that pushes to known partitions', () => {
    const c = useQueen();
    const send = async (...operations) => (await c.queen.post('/api/v1/transaction', { operations })).json;
    const offsets = (answer) => answer.reason ?? answer.results.map(({ offset }) => offset);

    /* Two queues, each with the messages 'a' and 'b'. */
    async function known() {
        const queues = [unique(), unique()];
        for (const id of ['a', 'b']) assert.equal((await send(...queues.map((queue) => push(queue, id)))).success, true);
        return queues;
    }

    it('stores them without a search, and remembers their ids', async (t) => {
        const [first, second] = await known();
        const searches = await watchPushSearches(c.instance);
        t.after(searches.end);
        assert.deepEqual(offsets(await send(push(first, 'c'), push(second, 'c'), push(first, 'd'))), [2, 2, 3]);
        assert.deepEqual(offsets(await send(push(second, 'd'), push(first, 'e'))), [3, 4]);
        assert.equal(await searches.count(), 0);
        assert.equal(offsets(await send(push(first, 'f'), push(second, 'c'))), 'duplicate');
        await c.queen.take(first, ['a', 'b', 'c', 'd', 'e'], { batch: 10 });
    });

    it('checks conditions', async () => {
        const [first, second] = await known();
        assert.equal((await send(push(first, 'c'), push(second, 'c', { expectedOffset: 1 }))).success, false);
        assert.equal(offsets(await send(push(second, 'c', { expectedOffset: 2, partitionId: randomUUID() }))), 'partition_replaced');
        assert.deepEqual(offsets(await send(push(first, 'c'), push(second, 'c', { expectedOffset: 2 }))), [2, 2]);
    });

    it('stores no message for a delayed push', async () => {
        const [first, second] = await known();
        assert.equal((await send(push(first, 'c'), push(second, 'later', { delaySeconds: 3600 }))).success, true);
        assert.equal(offsets(await send(push(first, 'd'), push(second, 'later'))), 'duplicate');
        assert.deepEqual([await appendedCount(c.instance, first), await appendedCount(c.instance, second)], [3, 2]);
    });

    it('stores each message once if one of the queues is being deleted', async () => {
        const [first, second] = await known();
        await deleteQueueRow(c.instance, second);
        assert.deepEqual(offsets(await send(push(first, 'c'), push(second, 'c'))), [2, 0]);
    });

    it('waits for a partition that is locked', async () => {
        const [first, second] = await known();
        const release = await hold(c.instance, lockPartitionsSql(second));
        const answer = send(push(first, 'c'), push(second, 'c'));
        await blocked(c.instance, 1).finally(release);
        assert.deepEqual(offsets(await answer), [2, 2]);
    });
});
