// Statements with which a session gets in the broker's way, and how the keeper recognises the broker's own sessions.
import { literal } from './sql.mjs';

/* Each writes a new version of the row, at another place in its table. */
export const movePartitionSql = (partitionId) => `update queen.log_partitions set created_at = now() where id = ${literal(partitionId)}`;
export const moveCursorsSql = (partitionId) => `update queen.log_consumers set created_at = now() where partition_id = ${literal(partitionId)}`;

/* Takes the weakest lock on one of the broker's tables. The second statement lets it run in an empty database. */
export const READ_A_TABLE = 'select from queen.queues limit 0';
export const IMITATE_SCHEMA = 'create schema queen; create table queen.queues ()';

/* A condition on pg_stat_activity. */
export const IS_OWN_SESSION = 'queen.session_is_own_v1(application_name)';

/* When a keeper last looked for other hosts with waiting polls, or '' if it has run another statement since. */
export const lastLookForHosts = (instance) =>
    instance.psql("select query_start from pg_stat_activity where application_name like 'queen-hosts %' and query ~ 'host_waits'");

/* What the text of a statement contains, in pg_stat_activity or PostgreSQL's log. */
export const STATEMENTS = { deleteQueue: 'queue_delete_v', replay: 'dlq_move', search: 'search_step_v', tracesByName: 'traces_by_name' };
