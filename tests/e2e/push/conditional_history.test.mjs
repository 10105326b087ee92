// Items with previousTs and partitionId: a writer that has read events which the log has lost does not append.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';

const LOST_TS = '2020-01-01T00:00:00.000000Z';

describe('an append with previousTs', () => {
    const c = useQueen({ workers: 1 });
    const post = (path, body) => c.queen.post(`/api/v1/${path}`, body);
    const page = async (queue) => (await post('fetch', { entries: [{ queue, partition: 'p', last: 9 }] })).json.entries[0];
    const logOf = async (queue) => (await page(queue)).records.map((record) => record.transactionId).join('');

    /* The next item of a writer that has read the messages a and b. */
    async function nextItem() {
        const queue = unique();
        for (const id of 'ab') await c.queen.push(queue, [id], 'p');
        const { nextOffset, partitionId, records } = await page(queue);
        return { queue, partition: 'p', transactionId: 'c', payload: 1, expectedOffset: nextOffset, partitionId, previousTs: records.at(-1).ts };
    }

    const forms = {
        push: (...items) => post('push', { items }),
        transaction: (...items) => post('transaction', { operations: [{ type: 'push', items }] }),
    };
    for (const [name, send] of Object.entries(forms)) describe(`in a ${name}`, () => {
        it('is stored after the record that it has read, and its answer has the values for the next', async () => {
            const item = await nextItem();
            const { json, headers } = await send(item);
            const [{ offset, ts, partitionId }] = json.results ?? json;
            assert.deepEqual([ts, partitionId, headers['queen-warning']], [(await page(item.queue)).records.at(-1).ts, item.partitionId, undefined]);
            await send({ ...item, transactionId: 'd', expectedOffset: offset + 1, previousTs: ts });
            assert.equal(await logOf(item.queue), 'abcd');
        });

        it('is refused if the log has another record there, or none, whatever its length', async () => {
            const item = await nextItem();
            for (const expectedOffset of [1, 2, 3]) {
                const { status, json, text } = await send({ ...item, partition: 'other', expectedOffset: 0, partitionId: null, previousTs: null },
                    { ...item, expectedOffset, previousTs: LOST_TS });
                assert.deepEqual([status, json.code, json.index ?? json.failedIndex, json.previousTs, json.nextOffset], [409, 'history_changed', 1, LOST_TS, undefined], text);
            }
            assert.equal((await send({ ...item, transactionId: 'b', previousTs: LOST_TS })).json.code, 'history_changed');
            assert.equal(await logOf(item.queue), 'ab');
        });

        it('is an ordinary conflict if a rival has only appended', async () => {
            const item = await nextItem();
            await c.queen.push(item.queue, ['x'], 'p');
            assert.equal((await send(item)).json.code, 'offset_conflict');
        });

        it('is checked after its record was deleted', async () => {
            const item = await nextItem();
            await post(`queues/${item.queue}/truncate`, { partition: 'p', beforeOffset: 2 });
            assert.equal((await send({ ...item, previousTs: LOST_TS })).json.code, 'history_changed');
            await send(item);
            assert.equal(await logOf(item.queue), 'c');
        });

        it('obeys partitionId', async () => {
            const item = await nextItem();
            assert.equal((await send({ ...item, partitionId: ZERO_UUID, previousTs: LOST_TS })).json.code, 'partition_replaced');
        });

        it('gets 400 for a value that cannot be obeyed', async () => {
            const item = await nextItem();
            for (const [items, words] of [
                [[{ ...item, previousTs: 'nope' }], /previousTs/],
                [[{ ...item, previousTs: '' }], /previousTs/],
                [[{ ...item, previousTs: {} }], /previousTs/],
                [[{ ...item, partitionId: 'nope' }], /partitionId must be a UUID/],
                [[{ ...item, expectedPartitionId: ZERO_UUID }], /partitionId and expectedPartitionId differ/],
                [[{ ...item, expectedOffset: 0 }], /no record before offset 0/],
                [[{ ...item, expectedOffset: null, partitionId: null }], /previousTs needs an expectedOffset/],
                [[{ ...item, expectedOffset: null, previousTs: null }], /partitionId needs an expectedOffset/],
                [[item, { ...item, transactionId: 'd', expectedOffset: 3 }], /previousTs belongs in the first item/],
            ]) {
                const { status, text } = await send(...items);
                assert.equal(status, 400, text);
                assert.match(text, words);
            }
            assert.equal(await logOf(item.queue), 'ab');
        });
    });

    it('guards a link', async () => {
        const { queue, partition, expectedOffset, partitionId, previousTs } = await nextItem();
        const from = { queue: (await nextItem()).queue, partition, offset: 0, transactionId: 'a' };
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        const link = (more) => post('transaction', { operations: [{ type: 'link', queue, partition, from, expectedOffset, partitionId, ...more }] });
        assert.equal((await link({ previousTs: LOST_TS })).json.code, 'history_changed');
        const [{ ts }] = (await link({ previousTs })).json.results;
        assert.deepEqual([await logOf(queue), ts], ['aba', (await page(queue)).records.at(-1).ts]);
    });

    it('answers the repeat of a winner with the same values, with and without a dedup window', async () => {
        for (const dedupWindowSeconds of [3600, 0]) {
            const item = await nextItem();
            await c.queen.configure(item.queue, { dedupWindowSeconds });
            const [first] = (await forms.push(item)).json;
            await c.queen.push(item.queue, ['x'], 'p');
            assert.ok(first.ts);
            assert.deepEqual((await forms.push(item)).json, [{ ...first, status: 'duplicate' }]);
        }
    });

    it('is refused beside the items', async () => {
        const item = await nextItem();
        assert.equal((await post('push', { items: [{ ...item, previousTs: undefined }], previousTs: LOST_TS })).json.code, 'unusable_input');
    });
});
