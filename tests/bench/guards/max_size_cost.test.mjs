// What a maxSize that is never reached adds to the statements and rows of a job queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadCost, LOOK_MS, MESSAGES, runWork, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { until } from '../../lib/queen.mjs';

const COUNT_MS = 1000; // for which the count of a small queue is stored
const CHECK_ROWS = 10; // that a push reads to check its room
const COUNT_ROWS = 40; // that a count reads and writes

describe('a maxSize that is never reached', () => {
    const c = useCountedHosts(1);

    it('costs the statements of a plain queue, and few more rows', async (t) => {
        const queues = [await jobQueue(c.queen, []), await jobQueue(c.queen, [], { maxSize: 100 })];
        const tooMany = ['probe', ...Array(101).fill(queues[1])].map((queue) => ({ queue, payload: 1 }));
        await until(async () => (await c.queen.pushItems(tooMany)).status === 413, 'the host knows the limit');
        const costs = [];
        for (const queue of queues) {
            await t.test(queue, async (load) => {
                const cost = await loadCost(c, { ...await runWork(load, c.queen, [queue]), push: () => c.queen.pushItems([{ queue, payload: 1 }]) });
                const { looks = 0, ...statements } = cost.statements;
                assert.deepEqual(statements, { pushes: MESSAGES, acks: MESSAGES });
                assert.ok(looks <= timesAtMost(cost.seconds, LOOK_MS), `${looks} looks in ${cost.seconds} s`);
                const { pushes, acks } = cost.byKind;
                costs.push({ rows: pushes.fetched + pushes.written + acks.fetched + acks.written, seconds: cost.seconds });
            });
        }
        const [plain, limited] = costs;
        const most = plain.rows + CHECK_ROWS * MESSAGES + COUNT_ROWS * timesAtMost(limited.seconds, COUNT_MS);
        t.diagnostic(`${limited.rows} rows in ${limited.seconds} s, against ${plain.rows}`);
        assert.ok(limited.rows <= most, `${limited.rows} rows, at most ${most} were expected`);
    });
});
