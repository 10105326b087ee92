// Items with expectedPartitionId: a writer that has read an earlier partition of the same name loses.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';
import { sendTogether } from '../../lib/together.mjs';
import { finish } from '../ctl/program.mjs';

describe('an append with expectedPartitionId', () => {
    const c = useQueen({ workers: 1 });
    const post = (path, body) => c.queen.post(`/api/v1/${path}`, body);
    const page = async (queue, partition = 'p') => (await post('fetch', { entries: [{ queue, partition, offset: 0 }] })).json.entries[0];
    const logOf = async (...where) => (await page(...where)).records.map((record) => record.transactionId).join('');
    const erase = async (queue) => assert.equal((await post(`queues/${queue}/erase`, { partition: 'p' })).status, 200);

    /* The next item of a writer that has read the message a. */
    async function nextItem(queue = unique(), partition = 'p') {
        await c.queen.push(queue, ['a'], partition);
        const { nextOffset, partitionId } = await page(queue, partition);
        return { queue, partition, transactionId: 'b', payload: 1, expectedOffset: nextOffset, expectedPartitionId: partitionId };
    }

    async function staleItem() {
        const item = await nextItem();
        await erase(item.queue);
        await c.queen.push(item.queue, ['x'], 'p');
        return item;
    }

    function assertReplaced({ status, json, text }, item, index = 0) {
        assert.deepEqual([status, json.code, json.index ?? json.failedIndex, json.queue, json.partition, json.expectedPartitionId, json.nextOffset],
            [409, 'partition_replaced', index, item.queue, item.partition, item.expectedPartitionId, undefined], text);
    }

    const forms = {
        push: (items) => ({ target: '/api/v1/push', body: { items } }),
        transaction: (items) => ({ target: '/api/v1/transaction', body: { operations: [{ type: 'push', items }] } }),
    };
    for (const [name, form] of Object.entries(forms)) describe(`in a ${name}`, () => {
        const send = (...items) => c.queen.post(form(items).target, form(items).body);

        it('is stored in the partition that it has read, once, and at its offset', async () => {
            const item = await nextItem();
            assert.equal((await send(item)).headers['queen-warning'], undefined);
            assert.match((await send(item)).text, /duplicate/);
            const { json } = await send({ ...item, transactionId: 'c' });
            assert.deepEqual([json.code, json.nextOffset], ['offset_conflict', 2]);
            await send({ ...item, partition: 'new', expectedOffset: 0, expectedPartitionId: null });
            assert.deepEqual([await logOf(item.queue), await logOf(item.queue, 'new')], ['ab', 'b']);
        });

        it('loses after an erasure, at the same offset and as a duplicate', async () => {
            const item = await staleItem(), other = await nextItem();
            assertReplaced(await send(other, item), item, 1);
            assertReplaced(await send({ ...item, expectedOffset: 0, transactionId: 'x' }), item);
            assertReplaced(await send({ ...other, expectedOffset: 0, transactionId: 'a' }, item), item, 1);
            assert.deepEqual([await logOf(item.queue), await logOf(other.queue)], ['x', 'a']);
        });

        it('creates neither the partition nor its queue again', async () => {
            const item = { ...await nextItem(), expectedOffset: 0 };
            await erase(item.queue);
            assertReplaced(await send(item), item);
            assert.equal((await page(item.queue)).partitionId, null);
            await c.queen.delete(item.queue);
            assertReplaced(await send(item), item);
            assert.equal((await page(item.queue)).error, 'UNKNOWN_TOPIC_OR_PARTITION');
        });

        it('loses if a later item expects another id, even one that repeats an earlier item', async () => {
            const item = await nextItem(), wrong = { ...item, expectedPartitionId: ZERO_UUID };
            assertReplaced(await send(item, { ...wrong, transactionId: 'c', expectedOffset: 2 }), wrong, 1);
            assertReplaced(await send({ ...item, expectedPartitionId: null }, wrong), wrong);
            assert.equal(await logOf(item.queue), 'a');
        });

        it('takes no request with it that shares its statement', async () => {
            const stale = await staleItem(), fresh = await nextItem();
            const plain = { queue: stale.queue, partition: 'p', transactionId: 'y', payload: 1 };
            const [lost] = await sendTogether(c.instance, [form([stale]), form([fresh, plain])]);
            assert.equal(lost.code, 'partition_replaced');
            assert.deepEqual([await logOf(stale.queue), await logOf(fresh.queue)], ['xy', 'ab']);
        });

        it('is refused if it is no UUID or has no offset', async () => {
            const item = await nextItem();
            for (const expectedPartitionId of ['x', '', 7, {}]) assertError(await send({ ...item, expectedPartitionId }), 400, /expectedPartitionId must be a UUID/);
            assertError(await send({ ...item, expectedOffset: null }), 400, /expectedPartitionId needs an expectedOffset/);
        });
    });

    it('guards a link', async () => {
        const source = await nextItem(), from = { queue: source.queue, partition: 'p', offset: 0, transactionId: 'a' };
        const link = ({ queue, partition, expectedOffset, expectedPartitionId }) => post('transaction', {
            operations: [{ type: 'link', queue, partition, from, expectedOffset, expectedPartitionId }],
        });
        const stale = await staleItem();
        assertReplaced(await link(stale), stale);
        await link({ ...stale, expectedPartitionId: (await page(stale.queue)).partitionId });
        assert.equal(await logOf(stale.queue), 'xa');
    });

    it('is refused where it is misspelled or misplaced', async () => {
        const stale = await staleItem(), { expectedPartitionId: id, ...item } = stale;
        for (const [path, body] of [
            ['push', { items: [{ ...item, expected_partition_id: id }] }],
            ['push', { items: [item], expectedPartitionId: id }],
            [`push?expected-partition-id=${id}`, { items: [item] }],
            [`push?expected_offset=1&expectedPartitionID=${id}`, { items: [{ ...item, expectedOffset: undefined }] }],
            ['transaction', { operations: [{ type: 'push', items: [item], expectedPartitionId: id }] }],
        ]) {
            assertError(await post(path, body), 400, /expected(PartitionId|Offset)/);
        }
        assertError(await post('ephemeral/push', { queue: unique(), messages: [{ payload: 1, expectedPartitionId: id }] }), 400, /expectedPartitionId is not supported/);
        assert.equal(await logOf(item.queue), 'x');
    });

    it('keeps queenctl push from storing a part of its list', async () => {
        const stale = await staleItem(), plain = { queue: stale.queue, partition: 'q', payload: 1 };
        for (const [item, text] of [[stale, /deleted or replaced/], [{ ...stale, expectedOffset: undefined }, /needs an expectedOffset/]]) {
            const { err } = await finish(c, ['push', stale.queue, '--items'], { input: JSON.stringify([plain, item]), code: 1 });
            assert.match(err, text);
        }
        assert.deepEqual([await logOf(stale.queue), await logOf(stale.queue, 'q')], ['x', '']);
    });
});
