// The keeper's work for retentionBytes, and the sizes that it goes by.
import { rowsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

/** The segments of some partitions. `time` is in microseconds, and `end` is exclusive. */
export const sizedSegments = (instance, partitionIds) => rowsOf(instance, `
    select partition_id as "partitionId", end_offset + 1 as "end", length(blob) as bytes, end_offset = base_offset as "isSingle", (extract(epoch from created_at) * 1000000)::bigint as time
    from queen.log_segments where partition_id = any (${literal(`{${partitionIds}}`)}) order by base_offset`);

/** Runs a round of the size limits, as if a second had passed since the last. */
export async function enforceSizes(instance) {
    const withTurn = (sql) => instance.psql(`do $$ begin perform pg_advisory_xact_lock(hashtextextended('queen.log_retention_expired', 42)); end $$; ${sql}`);
    await withTurn(`update queen.queue_bytes set pass_at = pass_at - interval '1 second' where pass_at between clock_timestamp() - interval '1 second' and clock_timestamp()`);
    for (let step = 0; step < 1000; step++) {
        if (await withTurn('select queen.log_spared_return_v1(100) + queen.log_retention_size_v1(100, 1000)') === '0') return;
    }
    throw new Error('the round of retentionBytes finds no end');
}

/** Measures all queues now, as the keeper does once a minute. False if a keeper is at it. */
export const measureQueues = async (instance) => await instance.psql('select queues is not null from queen.queue_metrics_rollup_v1(0)') === 't';
