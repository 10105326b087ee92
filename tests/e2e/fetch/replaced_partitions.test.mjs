// Offsets start again in a partition that was erased, or deleted with its queue. Its id tells a reader so.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dropPartition } from '../../lib/internals/partitions.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { jsonLines, start } from '../ctl/program.mjs';

describe('a reader with a stored offset', () => {
    const c = useQueen();
    const send = (entry, more) => c.queen.post('/api/v1/fetch', { entries: [entry], ...more });
    const read = async (...request) => (await send(...request)).json.entries[0];
    const ids = (entry) => entry.records.map((record) => record.transactionId).join('');

    /* The reader's place after it has read three messages. */
    async function storedPlace(partition = 'p') {
        const queue = unique();
        await c.queen.push(queue, [...'abc'], partition);
        const { partitionId, highWatermark } = await read({ queue, partition, offset: 0 });
        return { queue, partition, partitionId, offset: highWatermark };
    }

    it('gets the id that pops and the other reads have, and continues with it', async () => {
        const place = await storedPlace();
        const { queue, partition, partitionId } = place;
        assert.equal((await c.queen.take(queue, [...'abc'], { batch: 3 })).partitionId, partitionId);
        const found = await c.queen.post('/api/v1/fetch/offsets', { entries: [{ queue, partition, timestamp: 0 }, { queue, partition: 'other', timestamp: 0 }] });
        assert.deepEqual(found.json.entries.map((entry) => entry.partitionId), [partitionId, null]);
        await c.queen.push(queue, ['d'], partition);
        const answer = await send(place);
        assert.deepEqual([ids(answer.json.entries[0]), answer.headers['queen-warning']], ['d', undefined]);
    });

    for (const [how, remove] of [['erased', ({ queue, partition }) => c.queen.post(`/api/v1/queues/${queue}/erase`, { partition })], ['deleted with its queue', ({ queue }) => c.queen.delete(queue)]]) {
        it(`is told that its partition was ${how}, and then gets every new message`, async () => {
            const place = await storedPlace();
            await remove(place);
            await c.queen.push(place.queue, [...'vwxyz'], 'p');
            const told = await read(place, { maxWaitMs: 30000, minBytes: 1000000 });
            assert.deepEqual([told.error, told.records, told.logStartOffset, told.highWatermark], ['PARTITION_REPLACED', [], 0, 5]);
            assert.equal(ids(await read({ ...place, partitionId: told.partitionId, offset: told.logStartOffset })), 'vwxyz');
            assert.equal(ids(await read({ ...place, partitionId: null })), 'yz');
        });
    }

    it('is told before the partition exists again', async () => {
        const place = await storedPlace();
        await dropPartition(c.instance, place.partitionId);
        const { error, partitionId } = await read(place);
        assert.deepEqual([error, partitionId], ['PARTITION_REPLACED', null]);
    });

    it('continues where a job partition takes over the offsets of Default', async () => {
        const place = await storedPlace('Default');
        await c.queen.configure(place.queue, { leaseScope: 'message' });
        await c.queen.pushItems([{ queue: place.queue, transactionId: 'd', payload: 1 }]);
        const next = await read(place);
        assert.deepEqual([ids(next), next.error], ['d', undefined]);
        assert.notEqual(next.partitionId, place.partitionId);
        assert.equal(ids(await read({ ...place, partitionId: next.partitionId })), 'd');
    });

    it('is refused for an id that is no UUID', async () => {
        const answer = await send({ ...await storedPlace(), partitionId: 7, offset: 1 });
        assert.equal(answer.status, 400);
        assert.match(answer.json.error, /partitionId must be a UUID/);
    });

    it('misses nothing in queenctl tail', async (t) => {
        const { queue, partitionId } = await storedPlace();
        const tail = start(c, ['tail', queue, '--follow', '--json']);
        t.after(() => tail.child.kill('SIGKILL'));
        const shown = () => jsonLines(tail.out).map((message) => message.transactionId).join('');
        await until(() => shown() === 'abc', 'tail shows the first messages');
        await dropPartition(c.instance, partitionId);
        await c.queen.push(queue, [...'vwxyz'], 'p');
        await until(() => shown().endsWith('z'), 'tail shows the last message');
        assert.equal(shown(), 'abcvwxyz');
    });
});
