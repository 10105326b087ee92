// Backlogs that never end, because each of the keeper's batches is replaced in the transaction that takes it.
// Each function resolves to the function that ends the supply.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';
import { beforeWrites } from './write_hooks.mjs';

const segmentIn = (queue) => ({ table: 'log_segments', event: 'insert', condition: `new.partition_id in ${partitionsOf(queue)}` });

/* For each segment that the reader gets, the last segment of the source's only partition is repeated. The copies have no hashes. */
export const refillSource = (instance, source, reader) => beforeWrites(instance, [segmentIn(reader)], `
    with added as (
        insert into queen.log_segments
        select partition_id, end_offset + 1, 2 * end_offset - base_offset + 1, created_at, blob
        from queen.log_segments where partition_id in ${partitionsOf(source)} order by base_offset desc limit 1
        returning partition_id, end_offset)
    update queen.log_partitions set last_offset = added.end_offset, txns_start = added.end_offset + 1 from added where id = added.partition_id`);

export const fillOutboxSql = (queue, rows) => `queen.push(${literal(queue)}, 'p', '1'::json) from generate_series(1, ${rows})`;

export const refillOutbox = (instance, queue) =>
    beforeWrites(instance, [segmentIn(queue)], `perform ${fillOutboxSql(queue, 'new.end_offset - new.base_offset + 1')}`);

export const refillTimers = (instance, queue) => beforeWrites(
    instance,
    [{ table: 'log_timers', event: 'delete', condition: `old.queue = ${literal(queue)}` }],
    `insert into queen.log_timers
        select (jsonb_populate_record(old, jsonb_build_object('timer_key', gen_random_uuid(), 'visible_at', now()))).*`);
