// The keeper's purges while a snapshot stays open. tests/sql/jobs/old_jobs.sql counts what the jobs themselves cost.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { addAgedRecords, agedRecords } from '../../lib/internals/aged_records.mjs';
import { countJobKeys } from '../../lib/internals/job_keys.mjs';
import { ageSnapshots, leaveStaleKey } from '../../lib/internals/old_snapshots.mjs';
import { ackOf, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

describe('an open snapshot', () => {
    const c = useQueen({ workers: 1, env: { RETENTION_INTERVAL: '100', QUEEN_DLQ_RETENTION_DAYS: '1' } });

    /* Whether a stale key outlasts several rounds of retention, which has the same interval as its purge. */
    async function purgeRests() {
        await leaveStaleKey(c.instance);
        for (let round = 0; round < 5; round++) {
            await addAgedRecords(c.instance, [2]);
            await until(async () => (await agedRecords(c.instance)).deadLetters.length === 0, 'retention runs');
        }
        return await countJobKeys(c.instance, 'stale') > 0;
    }

    it('makes the purges rest once it is old, while retention and age limits go on', async (t) => {
        t.after(await hold(c.instance, 'set transaction isolation level repeatable read'));
        assert.equal(await purgeRests(), false);
        await ageSnapshots(c.instance);
        await until(purgeRests, 'the purge rests');

        const queue = await jobQueue(c.queen, ['a']), jobs = jobRoutes(c.queen, queue);
        await c.queen.ack(ackOf((await c.queen.take(queue, ['a'])).messages[0], 'dlq'));
        assert.equal((await jobs.run('a')).status, 200);
        await c.queen.configure(queue, { maxWaitTimeSeconds: 1 });
        await until(async () => (await jobs.list()).json.counts.ready === 0, 'the replay expires');
        assert.ok(await countJobKeys(c.instance, 'stale') > 0, 'it did not wait for the purges');
    });
});
