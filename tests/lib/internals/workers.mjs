// The passing of time for a job queue, its polls and its workers.

const QUEUE = 'queue_id = q.id', PARTITION = 'partition_id in (select id from queen.log_catalog where queue_id = q.id)';
// The keeper locks a partition before the rows that follow it here. The sweep has another order, so it is kept out.
const NO_SWEEP = "select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));";
const TIMES = [
    ['queues', 't.id = q.id', 'created_at', 'reopened_at'],
    ['consumer_groups_metadata', QUEUE, 'created_at'],
    ['list_polls', QUEUE, 'polled_at'],
    ['log_partitions', QUEUE, 'last_created_at', 'oldest_live_at', 'oldest_txn_at'],
    ['group_losses', QUEUE, 'oldest', 'lost_at', 'missed_since', 'missed_at'],
    ['log_catalog', QUEUE, 'oldest_live_at'],
    ['log_totals', QUEUE, 'active_at'],
    ['log_segments', PARTITION, 'created_at'],
    ['log_txns', PARTITION, 'created_at'],
    ['log_consumers', PARTITION, 'released_at', 'lease_acquired_at', 'lease_expires_at', 'jobs_floor', 'released_leased_at', 'renewed_at'],
    ['log_jobs', PARTITION, 'due_at', 'leased_at', 'ended_at', 'renewed_at'],
    ['job_attempts', 'group_id in (select id from queen.log_groups where queue_id = q.id)', 'started_at', 'ended_at'],
    ['workers', 'key in (select worker from queen.worker_queues where queue = q.name)', 'started_at', 'seen_at', 'busy_at'],
];

/* Takes one stored queue name, or several. Timers and rate limits keep their times. */
export const passTime = (instance, queues, seconds) => instance.psql(NO_SWEEP + TIMES.map(([table, belongs, ...columns]) => `
    update queen.${table} t set ${columns.map((column) => `${column} = t.${column} - interval '${seconds} s'`)}
    from queen.queues q where q.name in (${[queues].flat().map((name) => `'${name}'`)}) and ${belongs}`).join(';'));

/* Whether a poll of several queues that named this one was recorded in the last minute. */
export const hasListPoll = async (instance, queue) => Number(await instance.psql(`
    select count(*) from queen.list_polls p join queen.queues q on q.id = p.queue_id
    where q.name = '${queue}' and p.polled_at > now() - interval '1 minute'`)) > 0;
