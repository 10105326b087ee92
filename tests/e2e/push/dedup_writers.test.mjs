// Every writer that asks the dedup index is counted, and what it stores is found by the next push.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('writers of the log', () => {
    const c = useQueen({ workers: 1 });
    const maintenance = async (enabled) => assert.equal((await c.queen.post('/api/v1/system/maintenance', { enabled })).status, 200);
    const statuses = async (queue, ids) =>
        (await c.queen.pushItems(ids.map((transactionId) => ({ queue, transactionId, payload: 1 })))).json.map((result) => result.status);

    /* How many lookups and suspects the work adds to the counters. */
    async function counted(work) {
        const before = await c.queen.counters();
        await work();
        await quiet(c.instance);
        const after = await c.queen.counters();
        return [after.dedup_lookups - before.dedup_lookups, after.dedup_suspects - before.dedup_suspects];
    }

    it('the replay of a dead letter', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await new Batch(c.queen, await c.queen.take(queue, ['a'])).ack([['a', 'dlq', 'broken']]);
        const [{ id }] = (await c.queen.dlq({ queue })).json.messages;
        assert.deepEqual(await counted(async () => {
            assert.equal((await c.queen.post(`/api/v1/dlq/${id}/replay`, '')).json.result, 'moved');
        }), [1, 0]);
        assert.deepEqual(await statuses(queue, [`dlq:${id}`]), ['duplicate']);
    });

    it('the outbox', async () => {
        const queue = unique();
        assert.deepEqual(await counted(async () => {
            await c.instance.psql(`select queen.push('${queue}', null, '{}', id) from unnest(array['a', 'b']) as id`);
            await c.queen.take(queue, ['a', 'b'], {}, { waitMs: 20000 });
        }), [2, 0]);
        assert.deepEqual(await statuses(queue, ['b', 'c']), ['duplicate', 'queued']);
    });

    it('the spool, which sends a segment again without its duplicates', async () => {
        const queue = unique();
        await c.queen.push(queue, ['b', 'd']);
        assert.deepEqual(await counted(async () => {
            await maintenance(true);
            assert.deepEqual(await statuses(queue, [...'abcde']), Array(5).fill('buffered'));
            await maintenance(false);
            await until(async () => (await c.queen.counters()).spool_drained === 5, 'the spool is drained');
        }), [5 + 3, 2]);
        await c.queen.take(queue, [...'bdace']);
        assert.deepEqual(await statuses(queue, ['e', 'f']), ['duplicate', 'queued']);
    });
});
