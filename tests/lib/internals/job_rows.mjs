// The rows that hold the state of single jobs and retries.
import { UNSHELVE } from './cursors.mjs';
import { literal } from './sql.mjs';

const ofQueue = (queue) => `group_id in (select g.id from queen.log_groups g join queen.queues q on q.id = g.queue_id where q.name = ${literal(queue)})`;
const rows = (queue) => `from queen.log_jobs j where ${ofQueue(queue)}`;

export const countJobRows = async (instance, queue) => Number(await instance.psql(`select count(*) ${rows(queue)}`));

export const countLockedJobRows = async (instance, queue) =>
    Number(await instance.psql(`select count(*) - (select count(*) from (select ${rows(queue)} for update skip locked) as free) ${rows(queue)}`));

/* Rows whose group is deleted. */
export const countOrphanedJobRows = async (instance) =>
    Number(await instance.psql('select count(*) from queen.log_jobs where group_id not in (select id from queen.log_groups)'));

/* Seconds that each waiting retry of a queue has to wait in all, lowest first. */
export const retryPauses = async (instance, queue) => JSON.parse(await instance.psql(`
    select coalesce(json_agg(extract(epoch from due_at - ended_at) order by due_at - ended_at), '[]')
    ${rows(queue)} and queen.job_state_v1(j, clock_timestamp()) = 'retrying'`));

/* Ends the pauses (state 'retrying') or the leases ('running') of a queue's jobs. No poll is woken. */
export const makeJobsDue = (instance, queue, state) => instance.psql(`with due as (
        update queen.log_jobs j set due_at = now() - interval '1 ms'
        where ${ofQueue(queue)} and queen.job_state_v1(j, now()) = ${literal(state)} returning j.*)
    update queen.log_consumers c
    set jobs_floor = least(c.jobs_floor, d.due_at),
        lease_expires_at = case when c.worker_id = d.worker_id then d.due_at else c.lease_expires_at end
    from due d join queen.log_groups g on g.id = d.group_id
    where c.partition_id = d.partition_id and c.consumer_group = g.consumer_group; ${UNSHELVE}`);

/* Seconds until the first job of a lease expires. */
export const jobLeaseLeft = async (instance, leaseId) =>
    Number(await instance.psql(`select extract(epoch from min(due_at) - now()) from queen.jobs_leased_v1(${literal(leaseId)})`));

export const setJobLeaseLeft = (instance, leaseId, seconds) =>
    instance.psql(`update queen.log_jobs set due_at = now() + interval '${seconds} s' where worker_id = ${literal(leaseId)}`);

/* {firstOffset, idleSeconds} of the partition that stores a delivered job. */
export const jobPartition = async (instance, { partitionId }) => JSON.parse(await instance.psql(`
    select json_build_object('firstOffset', log_start, 'idleSeconds', extract(epoch from now() - last_created_at))
    from queen.log_partition_v1(queen.job_partition_v1(${literal(partitionId)}))`));

export const lockJobLeaseSql = (leaseId) => `select from queen.jobs_lease_lock_v1(${literal(leaseId)})`;

/* Locks the cursors of a delivered job's partition. */
export const lockJobCursorsSql = (partitionId) => `select from queen.log_consumers where partition_id = queen.job_partition_v1(${literal(partitionId)}) for update`;

/* Locks the cursors of each partition in which the queue has rows. */
export const lockCursorsOfJobRowsSql = (queue) => `select from queen.log_consumers where partition_id in (select partition_id ${rows(queue)}) for update`;

/* Whether the statement of a transaction request waits for a lock. */
export const transactionIsBlocked = async (instance) =>
    await instance.psql("select count(*) from pg_stat_activity where wait_event_type = 'Lock' and query ~ 'log_transaction'") !== '0';

/* The stored results and progress of all queues, and their errors, as one text. */
export const storedJobNotes = (instance) => instance.psql(`select concat(encode(payload, 'escape'), error) from queen.job_attempts
    union all select encode(progress, 'escape') from queen.log_jobs`);

/** Stops every transaction at its last step. */
export const LOCK_OUTCOMES_SQL = 'lock table queen.request_outcomes in share mode';
