// autopilot=true: the server chooses the knobs that a pop leaves out, never the others.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('autopilot', { concurrency: 4 }, () => {
    const c = useQueen();
    /* `partitions` partitions of `each` messages. */
    const backlog = async (queue, partitions, each) => {
        const items = [];
        for (let p = 0; p < partitions; p++)
            for (let i = 0; i < each; i++) items.push({ queue, partition: `p${p}`, transactionId: `p${p}-${i}`, payload: i });
        assert.equal((await c.queen.pushItems(items)).status, 201);
    };
    const auto = { autopilot: true, consumerGroup: 'g' };

    it('chooses both, and says so', async () => {
        const queue = unique();
        await backlog(queue, 5, 60);
        const { status, json } = await c.queen.pop(queue, auto);
        assert.equal(status, 200);
        assert.deepEqual(json.autopilot, { partitions: 1, batch: 100, waitMs: 100 });
        assert.deepEqual(Object.keys(json.autopilot), ['partitions', 'batch', 'waitMs']);
        assert.equal(Object.keys(json).at(-1), 'autopilot');
        assert.deepEqual([json.partitionsClaimed, json.messages.length], [1, 60]);
    });

    it('never overrides what is sent', async () => {
        const queue = unique();
        await backlog(queue, 5, 60);
        const batch = await c.queen.pop(queue, { ...auto, batch: 50 });
        assert.deepEqual([batch.json.autopilot, batch.json.partitionsClaimed, batch.json.messages.length], [{ partitions: 1, batch: 50, waitMs: 100 }, 1, 50]);
        const partitions = await c.queen.pop(queue, { ...auto, consumerGroup: 'h', partitions: 2 });
        assert.deepEqual([partitions.json.autopilot, partitions.json.messages.length], [{ partitions: 2, batch: 100, waitMs: 100 }, 100]);
        const both = await c.queen.pop(queue, { ...auto, consumerGroup: 'i', partitions: 1, batch: 3 });
        assert.deepEqual([both.json.autopilot, both.json.messages.length], [undefined, 3]);
    });

    it('works on a parked poll, with small choices when little is ready', async () => {
        const queue = unique();
        const poll = c.queen.pop(queue, { ...auto, wait: true, timeout: 30000 });
        await quiet(c.instance);
        await c.queen.push(queue, ['a', 'b']);
        const { json } = await poll;
        assert.deepEqual([json.messages.length, json.autopilot.batch, json.autopilot.waitMs], [2, 100, 100]);
    });

    it('is bounded: 64 partitions, 1000 messages', async () => {
        const wide = unique();
        let many;
        await backlog(wide, 100, 1);
        await until(async () => { // a stall narrows the batches for a while
            many = await c.queen.pop(wide, auto);
            await c.queen.pushItems(many.json.messages.map(() => ({ queue: wide, partition: unique(), payload: 0 })));
            await new Batch(c.queen, many.json).complete();
            return many.json.partitionsClaimed >= 64;
        }, 'a quick consumer gets many partitions');
        assert.deepEqual([many.json.autopilot, many.json.partitionsClaimed], [{ partitions: 64, batch: 100, waitMs: 100 }, 64]);
        const deep = unique();
        await backlog(deep, 1, 1200);
        await new Batch(c.queen, (await c.queen.pop(deep, auto)).json).complete();
        const long = await c.queen.pop(deep, auto);
        assert.deepEqual([long.json.autopilot, long.json.messages.length], [{ partitions: 1, batch: 1000, waitMs: 100 }, 1000]);
    });

    it('shares a burst among the polls that wait, also after quick batches', async () => {
        const queue = unique();
        await backlog(queue, 31, 1);
        for (let answer; (answer = await c.queen.pop(queue, auto)).status === 200;) await new Batch(c.queen, answer.json).complete();
        const polls = Array.from({ length: 10 }, () => c.queen.pop(queue, { ...auto, wait: true, timeout: 10000 }));
        await c.queen.pushItems(Array.from({ length: 50 }, (_, p) => ({ queue, partition: `job${p}`, payload: p })));
        assert.deepEqual((await Promise.all(polls)).map(({ json }) => json.partitionsClaimed), Array(10).fill(1));
    });

    it('an empty queue is 204', async () => {
        assert.equal((await c.queen.pop(unique(), auto)).status, 204);
    });

    it('reports no choice without a group, on the other routes, and for a conflating group', async () => {
        const queue = unique();
        await c.queen.configure(queue, {}, { namespace: queue });
        await backlog(queue, 3, 2);
        const answers = [await c.queen.pop(queue, { autopilot: true }), await c.queen.popPartition(queue, 'p0', { ...auto, consumerGroup: 'a' }),
            await c.queen.popDiscover({ namespace: queue, ...auto, consumerGroup: 'b' }), await c.queen.pop(queue, { consumerGroup: 'c', autopilot: false })];
        for (const { status, json } of answers) assert.deepEqual([status, json.autopilot, json.messages.length], [200, undefined, 2]);
        const conflating = await c.queen.pop(queue, { ...auto, consumerGroup: 'd', conflation: true });
        assert.deepEqual([conflating.json.autopilot, conflating.json.conflation, conflating.json.messages.length], [undefined, true, 3]);
        assertError(await c.queen.pop(queue, { consumerGroup: 'g', autopilot: 'x' }), 400, /autopilot/);
    });
});
