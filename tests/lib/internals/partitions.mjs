// Stored partitions. Here and in the modules of their parts, a `scope` is a queue's name, or anything with a partitionId.
import { literal } from './sql.mjs';

/* SQL for the ids of a scope's partitions, in parentheses. Without a scope, of all. */
export function partitionsOf(scope) {
    if (scope === undefined) return '(select id from queen.log_partitions)';
    if (typeof scope !== 'string') return `(${literal(scope.partitionId)})`;
    return `(select p.id from queen.log_partitions p join queen.queues q on q.id = p.queue_id where q.name = ${literal(scope)})`;
}

/* The rows of a query, as objects. */
export const rowsOf = async (instance, sql) => JSON.parse(await instance.psql(`select coalesce(json_agg(r), '[]') from (${sql}) r`));

/* The assignments that move these columns back by an interval. */
export const earlier = (interval, ...columns) => columns.map((column) => `${column} = ${column} - interval ${literal(interval)}`).join(', ');

/* By name. firstOffset is the lowest that retention has left. */
export const storedPartitions = (instance, scope) => rowsOf(instance, `
    select id, name, log_start as "firstOffset", last_offset as "lastOffset", oldest_live_at as "oldestAt"
    from queen.log_partitions where id in ${partitionsOf(scope)} order by name`);

/* How many messages were ever appended. */
export const appendedCount = async (instance, scope) =>
    Number(await instance.psql(`select coalesce(sum(last_offset + 1), 0) from queen.log_partitions where id in ${partitionsOf(scope)}`));

/* Deletes a partition with its messages, as retention and the cleanup of idle partitions do. */
export const dropPartition = (instance, partitionId) => instance.psql(`${STOP_SWEEP};
    select queen.log_totals_add_v1(queen.log_partitions_drop_v1(array[${literal(partitionId)}]::uuid[]), null, null);
    insert into queen.log_deleted_partitions (partition_id) values (${literal(partitionId)})`);

/* Keeps the keeper's sweep from running until the transaction ends. */
export const STOP_SWEEP = "select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42))";

/* Whether a partition of this name is on the work list. */
export const isOnWorkList = async (instance, name) => await instance.psql(
    `select count(*) from queen.log_work w join queen.log_catalog k on k.id = w.partition_id where k.name = ${literal(name)}`) !== '0';

/* Empty partitions p1 to p<count>. */
export const addPartitions = (instance, queue, count) =>
    instance.psql(`select queen.log_provision_v1(array_agg(${literal(queue)}::text), array_agg('p' || n)) from generate_series(1, ${count}) as n`);

/* Lets finished partitions come to rest. Resolves to how many are still active. */
export const sweepPartitions = async (instance, queue) => Number(await instance.psql(`
    update queen.log_partitions set last_write_at = now() - interval '1 minute' where id in ${partitionsOf(queue)};
    do 'begin perform queen.log_sweep_v1(500, 1000); end';
    select count(*) from queen.queues q, queen.log_active_v1(q.id) where q.name = ${literal(queue)}`));

/* Whether the cleanup's record of this partition exists. */
export const isRetired = async (instance, partitionId) =>
    await instance.psql(`select count(*) from queen.retired_partitions where id = ${literal(partitionId)}`) !== '0';
