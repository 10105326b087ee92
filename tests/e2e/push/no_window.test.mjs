// A worker skips the search for duplicates in a queue without a dedup window, and must notice when the queue changes.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

const NO_WINDOW = { dedupWindowSeconds: 0 };
const statuses = async (queen, queue, ids) => (await queen.pushItems(ids.map((transactionId) => ({ queue, transactionId, payload: 1 })))).json.map(({ status }) => status);

describe('a queue without a dedup window', () => {
    const c = useQueen();

    it('finds what was pushed without a window as soon as it has one', async () => {
        const queue = unique();
        await c.queen.configure(queue, NO_WINDOW);
        for (const id of ['a', 'b', 'c']) await c.queen.push(queue, [id]);
        await c.queen.configure(queue, { dedupWindowSeconds: 3600 });
        assert.deepEqual(await statuses(c.queen, queue, ['b']), ['duplicate']);
        assert.deepEqual(await statuses(c.queen, queue, ['a', 'c', 'd']), ['duplicate', 'duplicate', 'queued']);
    });

    it('is made again by a push after its deletion', async () => {
        const queue = unique();
        await c.queen.configure(queue, NO_WINDOW);
        await c.queen.push(queue, ['a']);
        await c.queen.delete(queue);
        await c.queen.push(queue, ['b']);
        await c.queen.take(queue, ['b']);
    });
});
