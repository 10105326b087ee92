// Delayed pushes and queen.push reach the log in batches. Each bound grows with the time taken, so a slow machine cannot fail it.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consume, loadCost, LOOK_MS, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { signal } from '../../lib/instance.mjs';
import { countLoad } from '../../lib/internals/load_counts.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { sleep, unique, until } from '../../lib/queen.mjs';

const JOBS = 100;
const [FIRE_MS, FULL_SCAN_MS, DRAIN_MS] = [100, 1000, 50];

describe('the total cost of paced pushes', () => {
    const c = useCountedHosts(1);
    /** Without the fallback poll, a row that the keeper overlooks stays in the outbox. @param {() => unknown} start */
    const drainCost = (start) => countLoad(c.server, async () => {
        await start();
        await until(() => outboxIsEmpty(c.server), 'the outbox is empty');
        await sleep(DRAIN_MS); // the keeper pauses before its last read, and quiet() does not wait for timers
        await c.quiet();
    });

    for (const [kind, delaySeconds] of [['longer', 0.2], ['shorter', 0.02]]) {
        it(`is one row for a delayed push, and a fire every 100 ms, with delays ${kind} than that`, async (t) => {
            const queue = await jobQueue(c.queen, []);
            const { byKind: { delayedPushes, fires }, statements: { looks = 0 }, seconds } = await loadCost(c, {
                done: consume(t, queue, [{ queen: c.queen, parameters: { batch: JOBS, partitions: JOBS } }]),
                push: () => c.queen.pushItems([{ queue, payload: 1, delaySeconds }]),
                messages: JOBS,
                gapMs: 1,
            });
            // A wake-up can come early or late, so each fire may have an empty one beside it.
            const most = 2 * timesAtMost(seconds, FIRE_MS) + timesAtMost(seconds, FULL_SCAN_MS);
            assert.ok(fires.calls <= most, `${fires.calls} fires in ${seconds} s`);
            assert.ok(fires.fetched <= 8 * JOBS + 20 * fires.calls, `${fires.calls} fires fetched ${fires.fetched} rows`);
            t.diagnostic(`${looks} looks and ${fires.calls} fires in ${seconds} s`);
            assert.ok(looks <= timesAtMost(seconds, LOOK_MS), `${looks} looks in ${seconds} s`);
            assert.deepEqual([delayedPushes.calls, delayedPushes.written], [JOBS, JOBS]);
            assert.ok(delayedPushes.fetched <= 5 * JOBS, `the pushes fetched ${delayedPushes.fetched} rows`);
        });
    }

    it('is a drain every 50 ms for queen.push', async () => {
        const queue = await jobQueue(c.queen, ['first']);
        const { byKind: { outboxReads, outboxStores }, total, seconds } = await drainCost(() => c.server.psql(`do $$ begin
            for i in 1 .. ${JOBS} loop perform queen.push('${queue}', null, '1'::json); commit; perform pg_sleep(0.005); end loop; end $$`));
        assert.ok(outboxStores.calls <= timesAtMost(seconds, DRAIN_MS), `${outboxStores.calls} drains in ${seconds} s`);
        assert.ok(outboxReads.calls <= 3 * timesAtMost(seconds, DRAIN_MS), `${outboxReads.calls} reads in ${seconds} s`);
        assert.ok(total.fetched <= 8 * JOBS + 30 * outboxReads.calls, `${total.fetched} rows were fetched`);
    });

    const BATCHES = {
        'one drain for a short batch': [999, "'1'", 1],
        'another drain after 1,000 rows': [1001, "'1'", 2],
        'another drain after 8 MiB': [3, "to_json(repeat('x', 4 << 20))", 2],
    };
    for (const [name, [rows, payload, drains]] of Object.entries(BATCHES)) {
        it(`is ${name} of queen.push`, async () => {
            // A new keeper starts the round. A notification would reach each connection of the keeper, and a late one causes a read.
            const { keeper } = c.queen.instance.pids();
            signal(keeper, 'SIGSTOP');
            await c.server.psql(`set queen.notify = off; select count(queen.push('${unique()}', 'p', ${payload}::json)) from generate_series(1, ${rows})`);
            const { statements } = await drainCost(() => signal(keeper, 'SIGKILL'));
            assert.deepEqual([statements.outboxReads, statements.outboxStores], [drains + 1, drains]); // the last read finds nothing
        });
    }

    it('keeps draining a stream of queen.push that sends no notifications', async (t) => {
        const [first, second] = [await jobQueue(c.queen, ['first']), await jobQueue(c.queen, [])];
        const pushSql = (/** @type {string} */ queue) => `set_config('queen.notify', 'off', true), queen.push('${queue}', null, '1'::json)`;
        t.after(await beforeWrites(c.server, [WRITES.segmentOfSeveral(first)], `perform ${pushSql(second)}`));
        await c.server.psql(`select ${pushSql(first)} from generate_series(1, 2)`);
        const { statements } = await drainCost(() => signal(c.queen.instance.pids().keeper, 'SIGKILL'));
        assert.deepEqual([statements.outboxReads, statements.outboxStores], [3, 2]);
    });
});
