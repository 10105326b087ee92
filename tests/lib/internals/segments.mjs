// Stored messages. `offsets` chooses segments by their first offset; without it, all of the scope are meant.
import { earlier, partitionsOf, rowsOf } from './partitions.mjs';

const chosen = (scope, offsets) => `partition_id in ${partitionsOf(scope)}${offsets === undefined ? '' : ` and base_offset in (${offsets})`}`;

export const segmentCount = async (instance, scope) =>
    Number(await instance.psql(`select count(*) from queen.log_segments where ${scope === undefined ? 'true' : chosen(scope)}`));

/* By offset. createdAt is in Unix milliseconds, and commit names the transaction that wrote the segment. */
export const storedSegments = (instance, scope) => rowsOf(instance, `
    select base_offset as "firstOffset", end_offset as "lastOffset", 1000 * extract(epoch from created_at) as "createdAt", xmin::text as commit
    from queen.log_segments where ${chosen(scope)} order by base_offset`);

/* A Buffer for each segment. */
export const segmentBytes = async (instance, scope) =>
    (await rowsOf(instance, `select encode(blob, 'hex') as hex from queen.log_segments where ${chosen(scope)}`)).map(({ hex }) => Buffer.from(hex, 'hex'));

export const deleteSegments = (instance, scope, offsets) => instance.psql(`delete from queen.log_segments where ${chosen(scope, offsets)}`);

export const damageSegments = (instance, scope, offsets) => instance.psql(`update queen.log_segments set blob = 'damaged' where ${chosen(scope, offsets)}`);

export const ageSegments = (instance, scope, interval, offsets) =>
    instance.psql(`update queen.log_segments set ${earlier(interval, 'created_at')} where ${chosen(scope, offsets)}`);

/* Ages the segments, their hashes, and what their partitions record about both. */
export const ageMessages = (instance, scope, interval) => instance.psql(`
    update queen.log_partitions set ${earlier(interval, 'last_created_at', 'oldest_live_at', 'oldest_txn_at')} where id in ${partitionsOf(scope)};
    update queen.log_segments set ${earlier(interval, 'created_at')} where ${chosen(scope)};
    update queen.log_txns set ${earlier(interval, 'created_at')} where ${chosen(scope)}`);

/* Repeats the last segment, which holds the one message at `offset`, up to lastOffset. The copies have no hashes. */
export const repeatSegment = (instance, scope, offset, lastOffset) => instance.psql(`
    insert into queen.log_segments select partition_id, n, n, created_at, blob
    from queen.log_segments, generate_series(${offset + 1}, ${lastOffset}) as n where ${chosen(scope, [offset])};
    update queen.log_partitions set last_offset = ${lastOffset}, txns_start = ${lastOffset + 1} where id in ${partitionsOf(scope)}`);

/* Runs one step of retention. Resolves to how many segments older than a day the scope has left. */
export const runSegmentExpiry = async (instance, scope) => Number(await instance.psql(`do 'begin perform queen.log_retention_expired_v1(1000, 100000); end';
    select count(*) from queen.log_segments where ${chosen(scope)} and created_at < now() - interval '1 day'`));

/* The offsets of the scope's messages that have become dead letters. */
export const deadOffsets = async (instance, scope) =>
    (await rowsOf(instance, `select "offset" from queen.log_dlq where ${chosen(scope)} order by 1`)).map(({ offset }) => offset);
