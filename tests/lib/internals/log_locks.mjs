// Statements for hold() that stop pushes, pops and fetches. A scope is that of partitions.mjs; mode is a row lock of PostgreSQL.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

export const STOP_PARTITION_WRITES = 'lock table queen.log_partitions in exclusive mode';
export const STOP_SEGMENT_WRITES = 'lock table queen.log_segments in exclusive mode';
export const STOP_SEGMENT_READS = 'lock table queen.log_segments';

export const lockPartitionsSql = (scope, { name, mode = 'update' } = {}) =>
    `select from queen.log_partitions where id in ${partitionsOf(scope)}${name === undefined ? '' : ` and name = ${literal(name)}`} for ${mode}`;

export const lockCursorsSql = (scope) => `select from queen.log_consumers where partition_id in ${partitionsOf(scope)} for update`;
export const lockQueueSql = (queue) => `select from queen.queues where name = ${literal(queue)} for update`;
export const lockTimersSql = (queue) => `select from queen.log_timers where queue = ${literal(queue)} for update`;

/* The timer can be changed, but not fired. */
export const pinTimerSql = (queue, key) => `select from queen.log_timers where queue = ${literal(queue)} and timer_key = ${literal(key)} for key share`;
