// What a truncation leaves in the tables.
import { earlier, partitionsOf, rowsOf } from './partitions.mjs';

/* Every stored blob of the scope: its segments, and the copies of leased ones. */
export const storedBlobs = async (instance, scope) => (await rowsOf(instance, `
    select encode(blob, 'hex') as hex from queen.log_segments where partition_id in ${partitionsOf(scope)}
    union all
    select encode(blob, 'hex') from queen.log_old_txns where partition_id in ${partitionsOf(scope)} and blob is not null`))
    .map(({ hex }) => Buffer.from(hex, 'hex'));

/* A statement for hold() that stops a truncation at its boundary segment, after it has deleted the whole ones. */
export const lockLastSegmentSql = (scope) =>
    `select from queen.log_segments where partition_id in ${partitionsOf(scope)} order by base_offset desc limit 1 for update`;

/* Makes the scope's partitions idle for 100 days, and runs one step of the cleanup, with the keeper's sweep held off. */
export const cleanUpIdle = (instance, scope) => instance.psql(`
    select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
    update queen.log_partitions set ${earlier('100 days', 'last_write_at', 'created_at')} where id in ${partitionsOf(scope)};
    select queen.log_partitions_cleanup_v1(1000, 99)`);
