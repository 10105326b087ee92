// A repeated ack must not settle other messages when its id occurs again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedCursor } from '../../lib/internals/cursors.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const NO_LEASE = { leaseId: undefined };

describe('acks of an id that occurs again', { concurrency: 4 }, () => {
    const c = useQueen();
    const make = async (ids) => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0, retryDelay: 0 });
        for (const id of ids) await c.queen.push(queue, [id]);
        return queue;
    };
    const committed = async ({ partitionId }) => (await storedCursor(c.instance, { partitionId })).committed;

    it('copies of one ack that arrive together complete one message', async () => {
        const batch = await c.queen.take(await make('aba'), [...'ab']);
        const results = await Promise.all(Array.from({ length: 8 }, () => batch.ack([['a']])));
        assert.deepEqual([results.filter(([r]) => !r.noop).length, await committed(batch)], [1, 0]);
    });

    it('a repeat without a lease does not reach what was never delivered', async () => {
        const queue = await make('aab');
        const batch = await c.queen.take(queue, ['a'], { batch: 1 });
        await batch.ack([['a']], NO_LEASE);
        assert.equal((await batch.ack([['a']], NO_LEASE))[0].noop, true);
        await c.queen.take(queue, ['a', 'b']);
    });

    it('nor does the repeat of a large batch', async () => {
        const ids = Array.from({ length: 1500 }, (_, i) => `m${i}`);
        const queue = await make('');
        for (const part of [ids, ['x', 'm0']]) await c.queen.push(queue, part);
        const batch = await c.queen.take(queue, ids, { batch: 1500 });
        for (let i = 0; i < 2; i++) await batch.ack(ids.map((id) => [id]), NO_LEASE);
        await c.queen.take(queue, ['x', 'm0']);
    });

    it('a late repeat without a lease does not pass a failing message', async () => {
        const queue = await make('aba');
        let batch = await c.queen.take(queue, [...'ab']);
        await batch.ack([['a']], NO_LEASE);
        for (let i = 0; i < 2; i++) {
            await batch.ack([['b', 'failed']]);
            batch = await c.queen.take(queue, [...'ba']);
        }
        await batch.ack([['a']], NO_LEASE);
        assert.equal(await committed(batch), 0);
    });

    it('the repeat of a nack is answered like the first', async () => {
        const batch = await c.queen.take(await make('abc'), [...'abc']);
        await batch.ack([['a']]);
        const marks = [['a'], ['c', 'failed']];
        assert.deepEqual(await batch.ack(marks), await batch.ack(marks));
    });

    for (const status of ['completed', 'dlq']) {
        it(`a repeat of ${status} without a lease leaves the next batch alone, until that is redelivered`, async () => {
            const queue = await make('aba');
            const first = await c.queen.take(queue, ['a'], { batch: 1 });
            await first.ack([['a', status]], NO_LEASE);
            const next = await c.queen.take(queue, ['b', 'a']);
            await first.ack([['a', status]], NO_LEASE);
            await next.ack([['b', 'retry']]);
            await (await c.queen.take(queue, ['b', 'a'])).ack([['a', status]], NO_LEASE);
            assert.equal(await committed(first), 2);
        });
    }
});
