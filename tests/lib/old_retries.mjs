// The retries that 0.4.0 stores in timers and hidden partitions, and their conversion by queenctl migrate.
import { hold } from './hold.mjs';
import { until } from './wait.mjs';

/** @typedef {import('./instance.mjs').Instance} Instance */

/** The release that stores them. */
export const RETRY_RELEASE = '3588317c';

/** @type {(instance: Instance, queue: string, group: string) => Promise<string>} */
export const groupId = (instance, queue, group) => instance.psql(
    `select g.id from queen.log_groups g join queen.queues q on q.id = g.queue_id where q.name = '${queue}' and g.consumer_group = '${group}'`);

/** Waits until the keeper has moved every due retry into its hidden partition. @type {(instance: Instance) => Promise<unknown>} */
export const retriesFired = (instance) => until(
    async () => await instance.psql('select count(*) from queen.log_timers where deliver_at = created_at or deliver_at < now()') === '0', 'the due retries are fired');

/**
 * Deletes a partition with its messages, as retention and the cleanup of idle partitions do.
 * @param {Instance} instance
 * @param {string} partitionId
 */
export async function dropPartition(instance, partitionId) {
    await instance.psql(`select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
        select queen.log_totals_add_v1(queen.log_partitions_drop_v1('{${partitionId}}'), null, null);
        insert into queen.log_deleted_partitions (partition_id) values ('${partitionId}')`);
}

/** Makes the newest segment of a queue's hidden partitions unreadable. @type {(instance: Instance, queue: string) => Promise<string>} */
export const damageRetries = (instance, queue) => instance.psql(`update queen.log_segments s set blob = 'no segment'
    from queen.log_partitions p join queen.queues q on q.id = p.queue_id
    where q.name = '${queue}' and starts_with(p.name, '__RETRY_') and s.partition_id = p.id and s.end_offset = p.last_offset`);

/** Keeps the conversion before its first step, until the result is called. @type {(instance: Instance) => ReturnType<typeof hold>} */
export const holdConversion = (instance) => hold(instance, "select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42))");

/** Whether migrate has installed the functions, and has retries left to convert. @type {(instance: Instance) => Promise<boolean>} */
export const conversionIsDue = async (instance) => await instance.psql("select to_regclass('queen.stored_retries') is not null") === 't';

/** Timers that hold a retry, and segments without a partition. @type {(instance: Instance) => Promise<number>} */
export const countLeftovers = async (instance) => Number(await instance.psql(`select
    (select count(*) from queen.log_timers where starts_with(timer_key, '__RETRY_'))
    + (select count(*) from queen.log_segments s where not exists (select from queen.log_catalog k where k.id = s.partition_id)
       and not exists (select from queen.log_deleted_partitions d where d.partition_id = s.partition_id))`));

/** Waits until a partition has left the work list. @type {(instance: Instance, name: string) => Promise<unknown>} */
export const partitionRests = (instance, name) => until(async () => await instance.psql(
    `select count(*) from queen.log_work w join queen.log_catalog k on k.id = w.partition_id where k.name = '${name}'`) === '0', `${name} is at rest`);
