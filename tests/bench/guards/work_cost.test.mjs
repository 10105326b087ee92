// The statements that queenctl work causes in total. tests/bench/applications.mjs measures the CPU time of these loads.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadCost, LOOK_MS, MESSAGES, OPTIONS_MS, runWork, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { countLoad } from '../../lib/internals/load_counts.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { sleep, until } from '../../lib/queen.mjs';

describe('the total cost of queenctl work', () => {
    const c = useCountedHosts(1);
    /** A runner on job queues that have each had a job. @param {import('node:test').TestContext} t @param {number} count @param {number} concurrency */
    const runOn = async (t, count, concurrency) => {
        const queues = await Promise.all(Array.from({ length: count }, () => jobQueue(c.queen, ['first'])));
        const runner = await runWork(t, c.queen, queues, concurrency);
        await until(() => runner.done() === count, 'the first jobs');
        await c.quiet(runner.others);
        return { queues, runner };
    };
    /** A push and an ack for each job, and a claim if it arrives between two polls. The rest repeats by the clock.
     * @param {import('../../lib/internals/load_counts.mjs').LoadCounts} counts @param {number} jobs @param {number} queues */
    const assertCost = ({ statements, byKind, seconds }, jobs, queues) => {
        const { pushes = 0, slowPushes = 0, acks = 0, looks = 0, searches = 0, claims = 0, ...others } = statements;
        const text = `${JSON.stringify(byKind)} in ${seconds} s`;
        assert.deepEqual([pushes, acks], [jobs, jobs], text);
        assert.ok(slowPushes <= jobs && searches + claims <= jobs, text);
        assert.ok(looks <= queues * timesAtMost(seconds, LOOK_MS), text);
        assert.ok(Object.values(others).reduce((sum, calls) => sum + calls, 0) <= timesAtMost(seconds, OPTIONS_MS), text);
    };

    for (const concurrency of [1, 10]) {
        it(`is a push and an ack for each job of 20 queues, ${concurrency} at a time`, async (t) => {
            const { queues, runner } = await runOn(t, 20, concurrency);
            assertCost(await loadCost(c, { ...runner, push: (n) => c.queen.pushItems([{ queue: queues[7 * n % 20], payload: 1 }]) }), MESSAGES, 20);
        });
    }

    it("has neither searches nor a read of each queue's options while 20 queues are idle", async (t) => {
        await runOn(t, 20, 10);
        assertCost(await countLoad(c.server, () => sleep(OPTIONS_MS + 2000)), 0, 20); // the length of the load
    });

    it('is a push and an ack for each job of 500 named partitions', async (t) => {
        const { queues: [queue], runner } = await runOn(t, 1, 10), partitions = jobIds(500, 'p');
        await c.queen.pushItems(partitions.map((partition) => ({ queue, partition, payload: 1 })));
        await until(() => runner.done() > partitions.length, 'a job of each partition', 60000);
        await c.quiet(runner.others);
        assertCost(await loadCost(c, { ...runner, push: (n) => c.queen.pushItems([{ queue, partition: partitions[31 * n % 500], payload: 1 }]) }), MESSAGES, 1);
    });
});
