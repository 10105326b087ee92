// The ready board serves autopilot until each consumer's share of the backlog is two partitions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobIds } from '../../lib/jobs.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POLL = { consumerGroup: 'g', autopilot: true, wait: true, timeout: 50000 };

describe('a backlog before busy consumers', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });
    const add = (queue, count) => c.queen.pushItems(Array.from({ length: count }, () => ({ queue, partition: unique(), payload: 0 })));
    const taken = async () => (await c.queen.status()).board.taken;

    /* Resolves to the batch, and to whether the board named its partition. */
    async function pop(queue, parameters) {
        await quiet(c.instance);
        const before = await taken(), { json } = await c.queen.pop(queue, { ...POLL, ...parameters });
        return { batch: new Batch(c.queen, json), named: await taken() > before };
    }

    /* An empty queue that the board serves. */
    async function caughtUp() {
        const queue = unique();
        await until(async () => {
            await add(queue, 1);
            const { batch, named } = await pop(queue);
            await batch.complete();
            // A refresh that raced with the claim may have left its partition on the board. An empty pop removes it.
            await c.queen.nothing(queue, { consumerGroup: 'g', batch: 1 });
            return named;
        }, 'the board serves the group');
        return queue;
    }

    it('needs no search below twice their number', async () => {
        const queue = await caughtUp();
        await add(queue, 9);
        for (let busy = 0; busy < 9; busy++) assert.equal((await pop(queue)).batch.messages.length, 1);
        await add(queue, 19);
        const { batch, named } = await pop(queue);
        assert.deepEqual([batch.messages.length, named], [1, true]);
        await batch.complete();
        await add(queue, 2);
        assert.equal((await pop(queue)).named, false);
    });

    it('counts a lease of many partitions as one consumer', async () => {
        const queue = await caughtUp();
        await add(queue, 14);
        assert.equal((await pop(queue, { partitions: 10 })).batch.messages.length, 10);
        assert.deepEqual([(await pop(queue)).named, (await pop(queue)).named], [false, true]);
    });

    it('does so too if the board has named them', async () => {
        const queue = await caughtUp();
        await add(queue, 10);
        for (let busy = 0; busy < 2; busy++) assert.equal((await pop(queue, { partitions: 2, batch: 2 })).named, true);
        assert.deepEqual([(await pop(queue)).named, (await pop(queue)).named], [false, true]);
    });

    it("keeps a partition on the board if autopilot's batch ends before it", () => until(async () => {
        const queue = await caughtUp(), parameters = { ...POLL, namespace: queue, partitions: 2 };
        await c.queen.configure(queue, {}, { namespace: queue });
        assert.equal((await c.queen.popDiscover({ ...parameters, timeout: 1 })).status, 204);
        for (let p = 0; p < 9; p++) await c.queen.push(queue, jobIds(101), `p${p}`);
        await quiet(c.instance);
        const before = (await c.queen.status()).board, { json } = await c.queen.popDiscover(parameters);
        const after = (await c.queen.status()).board;
        assert.deepEqual([json.messages.length, after.missed], [100, before.missed]);
        return after.taken === before.taken + 2;
    }, 'the board names two partitions'));
});
