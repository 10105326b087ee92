// The cleanup of an empty partition keeps its id and its offsets.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRetired } from '../../lib/internals/partitions.mjs';
import { cleanUpIdle } from '../../lib/internals/truncation.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

describe('a partition that was cleaned up', () => {
    const c = useQueen({ workers: 1 });
    const post = (path, body) => c.queen.post(`/api/v1/${path}`, body);
    const read = async (entry) => (await post('fetch', { entries: [entry] })).json.entries[0];
    const shown = ({ error, records }) => error ?? records.map(({ offset, transactionId }) => `${offset}${transactionId}`).join(' ');
    const described = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;

    async function cleanUp(queue) {
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await until(async () => {
            await cleanUpIdle(c.instance, queue);
            return (await described(queue)).partitions.length === 0;
        }, 'the partition is cleaned up');
    }

    /* The place of a reader that has read the messages x and y before the cleanup. */
    async function storedPlace(partition = 'p', options = {}) {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, [...'xy'], partition);
        const { partitionId, nextOffset, records } = await read({ queue, partition, offset: 0 });
        await cleanUp(queue);
        return { queue, partition, offset: nextOffset, partitionId, previousTs: records.at(-1).ts };
    }

    for (const [name, partition, options] of [['a named partition', 'p'], ['Default', 'Default'], ['jobs', 'Default', { leaseScope: 'message' }]]) {
        it(`goes on at the stored offset of a reader of ${name}, also twice`, async () => {
            const place = await storedPlace(partition, options);
            const { queue, offset, partitionId } = place;
            const idle = await read(place);
            assert.deepEqual([shown(idle), idle.logStartOffset, idle.highWatermark, idle.partitionId], ['', 2, 2, partitionId]);
            await c.queen.push(queue, [...'abc'], partition);
            assert.equal(shown(await read({ queue, partition, offset })), '2a 3b 4c');
            assert.equal(shown(await read(place)), '2a 3b 4c');
            assert.equal(shown(await read({ ...place, previousTs: '2020-01-01T00:00:00Z' })), 'HISTORY_CHANGED');
            await cleanUp(queue);
            await c.queen.push(queue, ['d'], partition);
            assert.equal(shown(await read({ queue, partition, partitionId, offset: 5 })), '5d');
            await c.queen.take(queue, ['d']);
        });
    }

    it('keeps the offsets of Default when the queue becomes a job queue', async () => {
        const { queue, partition, offset } = await storedPlace('Default');
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.push(queue, [...'abc']);
        assert.equal(shown(await read({ queue, partition, offset })), '2a 3b 4c');
    });

    it('takes the append of a writer that has read it, and not that of one who thinks it new', async () => {
        const { offset, ...place } = await storedPlace();
        const { queue, partition } = place;
        const stale = await post('push', { items: [{ queue, partition, payload: 1, expectedOffset: 0 }] });
        assert.deepEqual([stale.json.code, stale.json.nextOffset], ['offset_conflict', 2]);
        assert.equal((await post('push', { items: [{ ...place, payload: 1, expectedOffset: offset }] })).json[0].offset, 2);
    });

    it('takes a position and a truncation at its offsets', async () => {
        const { queue, partition, partitionId, offset } = await storedPlace();
        assert.equal((await post(`queues/${queue}/truncate`, { partition, partitionId, beforeOffset: offset })).json.deleted, 0);
        assert.equal((await post(`queues/${queue}/truncate`, { partition, beforeOffset: offset + 1 })).json.code, 'offset_out_of_range');
        const moved = await post('transaction', { positions: [{ queue, partition, consumerGroup: 'g', offset }] });
        assert.equal(moved.json.success, true, moved.text);
        await c.queen.push(queue, [...'abc'], partition);
        await c.queen.take(queue, [...'abc'], { consumerGroup: 'g', batch: 9 });
    });

    for (const [how, remove] of [['an erasure', (queue) => post(`queues/${queue}/erase`, { partition: 'p' })], ['the deletion of its queue', (queue) => c.queen.delete(queue)]]) {
        it(`is forgotten by ${how}`, async () => {
            const place = await storedPlace();
            await remove(place.queue);
            await until(async () => !await isRetired(c.instance, place.partitionId), 'its row is deleted');
            await c.queen.push(place.queue, ['a'], 'p');
            assert.deepEqual([shown(await read(place)), shown(await read({ queue: place.queue, partition: 'p', offset: 0 }))], ['PARTITION_REPLACED', '0a']);
        });
    }
});
