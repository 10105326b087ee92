// Job queues as 0.4.0 stores them: spread over partitions, with retries in timers and hidden partitions.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

/* Gives a job queue the options that 0.4.0 stored. */
export const spreadAsReleased = (instance, queue) => instance.psql(`update queen.queues set spread = 1024, lease_scope = null where name = ${literal(queue)}`);

/* Makes a job queue one of 0.5.0, whose profile had no jobHistory. */
export const unsetJobHistory = (instance, queue) => instance.psql(`update queen.queues set job_history = null where name = ${literal(queue)}`);

/* Configures a new queue as a host of 0.4.0 did. */
export const configureAsReleased = (instance, queue, options) => instance.psql(`
    select queen.configure_v2(${literal(queue)}, ${literal(JSON.stringify(options))}, false);
    update queen.queues set spread = 1024, lease_scope = null, job_history = null where name = ${literal(queue)} and profile = 'jobs'`);

export const countDueRetries = async (instance) =>
    Number(await instance.psql('select count(*) from queen.log_timers where deliver_at = created_at or deliver_at < now()'));

/* Makes the newest segment of a queue's hidden partitions unreadable. */
export const damageRetries = (instance, queue) => instance.psql(`update queen.log_segments s set blob = 'no segment' from queen.log_partitions h
    where h.id in ${partitionsOf(queue)} and starts_with(h.name, '__RETRY_') and s.partition_id = h.id and s.end_offset = h.last_offset`);

/* Whether migrate has installed the functions, and has retries left to convert. */
export const conversionIsDue = async (instance) => await instance.psql("select to_regclass('queen.stored_retries') is not null") === 't';

/* Timers that hold a retry, and segments without a partition. */
export const countLeftovers = async (instance) => Number(await instance.psql(`select
    (select count(*) from queen.log_timers where starts_with(timer_key, '__RETRY_'))
    + (select count(*) from queen.log_segments s where not exists (select from queen.log_catalog k where k.id = s.partition_id)
       and not exists (select from queen.log_deleted_partitions d where d.partition_id = s.partition_id))`));

/* Makes a job queue one that was migrated from a release whose profile had retryMode "later". */
export const retryLaterAsReleased = (instance, queue) =>
    instance.psql(`update queen.queues set retry_mode = 'later', later_by_default = true where name = ${literal(queue)}`);
