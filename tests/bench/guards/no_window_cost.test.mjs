// A queue without a dedup window takes the same short paths as one with a window.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consume, loadCost, LOOK_MS, MESSAGES, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { countLoad } from '../../lib/internals/load_counts.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { unique, until } from '../../lib/queen.mjs';

const NO_WINDOW = { dedupWindowSeconds: 0 };
const statuses = async (queen, queue, ids) => (await queen.pushItems(ids.map((transactionId) => ({ queue, transactionId, payload: 1 })))).json.map(({ status }) => status);

describe('a queue without a dedup window', () => {
    const c = useCountedHosts(1);

    it('costs a push and an ack for each job, also with maxSize', async (t) => {
        const queues = [await jobQueue(c.queen, []), await jobQueue(c.queen, [], NO_WINDOW), await jobQueue(c.queen, [], { ...NO_WINDOW, maxSize: 100 })];
        const tooMany = ['probe', ...Array(101).fill(queues[2])].map((queue) => ({ queue, payload: 1 }));
        await until(async () => (await c.queen.pushItems(tooMany)).status === 413, 'the host knows the limit');
        const rows = [];
        for (const queue of queues) {
            await t.test(queue, async (load) => {
                const done = consume(load, queue, Array(2).fill({ queen: c.queen, parameters: { batch: 1 } }));
                const cost = await loadCost(c, { done, push: () => c.queen.pushItems([{ queue, payload: 1 }]) });
                const { looks = 0, ...statements } = cost.statements, { pushes, acks } = cost.byKind;
                load.diagnostic(JSON.stringify({ statements, total: cost.total }));
                assert.deepEqual(statements, { pushes: MESSAGES, acks: MESSAGES });
                assert.ok(looks <= timesAtMost(cost.seconds, LOOK_MS), `${looks} looks in ${cost.seconds} s`);
                rows.push(pushes.fetched + pushes.written + acks.fetched + acks.written);
            });
        }
        assert.ok(rows[1] <= 1.2 * rows[0], `${rows[1]} rows, against ${rows[0]} with a window`);
    });

    it('needs no search after another writer, or for a repeated id', async () => {
        const queue = unique();
        await c.queen.configure(queue, NO_WINDOW);
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [{ queue, payload: 1 }] }] })).status, 200);
        const { statements } = await countLoad(c.server, async () => assert.deepEqual(await statuses(c.queen, queue, ['a']), ['queued']));
        assert.deepEqual(statements, { pushes: 1 });
    });
});
