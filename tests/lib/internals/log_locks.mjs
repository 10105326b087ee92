// Statements for hold() that stop the broker's calls. A scope is that of partitions.mjs; mode is a row lock of PostgreSQL.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

export const STOP_PARTITION_WRITES = 'lock table queen.log_partitions in exclusive mode';
export const STOP_SEGMENT_WRITES = 'lock table queen.log_segments in exclusive mode';
export const STOP_CURSOR_WRITES = 'lock table queen.log_consumers in exclusive mode';
export const STOP_KEY_WRITES = 'lock table queen.kv in exclusive mode';
export const STOP_TIMER_WRITES = 'lock table queen.log_timers in exclusive mode';
export const STOP_HOLDER_WRITES = 'lock table queen.lease_holders in exclusive mode';
export const STOP_QUEUE_DELETIONS = 'lock table queen.queue_deletions in share mode';
export const STOP_PARTITION_READS = 'lock table queen.log_partitions';
export const STOP_QUEUE_READS = 'lock table queen.queues';
export const STOP_GROUP_READS = 'lock table queen.log_groups';
export const STOP_TIMER_READS = 'lock table queen.log_timers';
export const STOP_TRACE_READS = 'lock table queen.message_traces';
export const STOP_TRACE_LISTINGS = 'lock table queen.message_trace_names';
export const STOP_WORK_LIST_READS = 'lock table queen.log_work';
export const STOP_WALK_READS = 'lock table queen.log_walks';
export const STOP_SEGMENT_READS = 'lock table queen.log_segments';

export const lockPartitionsSql = (scope, { name, mode = 'update' } = {}) =>
    `select from queen.log_partitions where id in ${partitionsOf(scope)}${name === undefined ? '' : ` and name = ${literal(name)}`} for ${mode}`;

export const lockCursorsSql = (scope) => `select from queen.log_consumers where partition_id in ${partitionsOf(scope)} for update`;
export const lockQueueSql = (queue) => `select from queen.queues where name = ${literal(queue)} for update`;
export const lockTimersSql = (queue) => `select from queen.log_timers where queue = ${literal(queue)} for update`;

/* The timer can be changed, but not fired. */
export const pinTimerSql = (queue, key) => `select from queen.log_timers where queue = ${literal(queue)} and timer_key = ${literal(key)} for key share`;
