// A repeated ack must not settle other messages when its id occurs again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { makeOld } from './lib/old_queue.mjs';
import { unique, useQueen } from './lib/queen.mjs';

const NO_LEASE = { leaseId: undefined };

describe('acks of an id that occurs again', { concurrency: 4 }, () => {
    const c = useQueen();
    const make = async (ids) => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        for (const id of ids) await c.queen.push(queue, [id]);
        return queue;
    };
    const committed = async (batch) =>
        Number(await c.instance.psql(`select committed from queen.log_consumers where partition_id = '${batch.partitionId}'`));

    // Each letter is an id: the batch, the calls, and what is left.
    for (const [ids, calls, left] of [
        ['aba', 'a a', 'ba'],
        ['aba', 'a a b a', ''],
        ['abca', 'a b a', 'ca'],
        ['abca', 'a ab', 'ca'],
        ['abac', 'ab ab', 'ac'],
        ['abac', 'a c', ''],
        ['aba', 'a aba', ''],
        ['aaab', 'aa aa', 'ab'],
    ]) {
        for (const [how, extra, aged] of [['leased', {}], ['without the lease', NO_LEASE], ['old', {}, true]]) {
            it(`${how}: acks "${calls}" of ${ids} leave "${left}"`, async () => {
                const queue = await make(ids);
                if (aged) await makeOld(c.instance, queue);
                const batch = await c.queen.take(queue, [...ids]);
                for (const call of calls.split(' '))
                    for (const result of await batch.ack([...call].map((id) => [id]), extra)) assert.equal(result.error, null);
                assert.equal(ids.slice(await committed(batch) + 1), left);
            });
        }
    }

    it('copies of one ack that arrive together complete one message', async () => {
        const batch = await c.queen.take(await make('aba'), [...'aba']);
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
