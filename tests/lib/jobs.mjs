// Job queues, and their rows as the database has them.
import assert from 'node:assert/strict';
import { hold } from './hold.mjs';
import { Batch, query, unique, until } from './queen.mjs';

export const HOUR = 3600;

/** @type {(count: number, prefix?: string) => string[]} */
export const jobIds = (count, prefix = 'j') => Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/** Parameters of a pop for so many jobs. @type {(count: number) => {batch: number, partitions: number}} */
export const wide = (count) => ({ batch: count, partitions: count });

/**
 * An ack of a delivered message.
 * @param {{transactionId: string, partitionId: string, leaseId: string, consumerGroup: string}} message
 * @param {string} status
 * @param {object} [rest]
 */
export const ackOf = ({ transactionId, partitionId, leaseId, consumerGroup }, status, rest) =>
    ({ transactionId, partitionId, leaseId, consumerGroup, status, ...rest });

/**
 * Makes a queue of the profile jobs with these jobs, and resolves to its name. Its retries are due at once.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string[]} ids
 * @param {object} [options]
 */
export async function jobQueue(queen, ids, options) {
    const queue = unique('jobs');
    await queen.configure(queue, { profile: 'jobs', retryDelay: 0, ...options });
    if (ids.length > 0) await queen.push(queue, ids);
    return queue;
}

/**
 * Gives a job queue the options that 0.4.0 stored.
 * @param {import('./instance.mjs').Instance} instance
 * @param {string} queue
 */
export async function spreadAsReleased(instance, queue) {
    await instance.psql(`update queen.queues set spread = 1024, lease_scope = null where name = '${queue}'`);
}

/** @type {(queue: string) => string} */
const groupsOf = (queue) => `select g.id from queen.log_groups g join queen.queues q on q.id = g.queue_id where q.name = '${queue}'`;

/**
 * Seconds that each waiting retry of a queue has to wait in all, lowest first.
 * @param {import('./instance.mjs').Instance} instance
 * @param {string} queue
 * @returns {Promise<number[]>}
 */
export async function retryPauses(instance, queue) {
    return JSON.parse(await instance.psql(`select coalesce(json_agg(extract(epoch from due_at - ended_at) order by due_at - ended_at), '[]')
        from queen.log_jobs j where group_id in (${groupsOf(queue)}) and queen.job_state_v1(j, clock_timestamp()) = 'retrying'`));
}

/** @type {(instance: import('./instance.mjs').Instance, queue: string) => Promise<number>} */
export const countJobRows = async (instance, queue) =>
    Number(await instance.psql(`select count(*) from queen.log_jobs where group_id in (${groupsOf(queue)})`));

/**
 * Ends the pauses of a queue's retries, or the leases of its running jobs and retries, as the passing of time would.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {'retrying' | 'running'} [state]
 */
export async function hastenJobs(queen, queue, state = 'retrying') {
    await queen.instance.psql(`with due as (
            update queen.log_jobs j set due_at = now() - interval '1 ms'
            where group_id in (${groupsOf(queue)}) and queen.job_state_v1(j, now()) = '${state}' returning j.*)
        update queen.log_consumers c
        set jobs_floor = least(c.jobs_floor, d.due_at),
            lease_expires_at = case when c.worker_id = d.worker_id then d.due_at else c.lease_expires_at end
        from due d join queen.log_groups g on g.id = d.group_id
        where c.partition_id = d.partition_id and c.consumer_group = g.consumer_group`);
    await queen.configure(queue); // wakes its polls
}

/**
 * Pops and completes until `count` messages are done, and resolves to the ids of each delivery.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {number} count
 * @param {object} [parameters]
 */
export async function workOff(queen, queue, count, parameters) {
    /** @type {string[][]} */
    const batches = [];
    while (batches.flat().length < count) {
        const answer = await queen.pop(queue, { wait: true, timeout: 20000, ...wide(100), ...parameters });
        assert.equal(answer.status, 200, `after ${batches}`);
        const batch = new Batch(queen, answer.json);
        await batch.complete();
        batches.push(batch.messages.map((/** @type {{transactionId: string}} */ m) => m.transactionId));
    }
    return batches;
}

/**
 * The routes under /api/v1/jobs for one queue. `fields` such as consumerGroup go with every call.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {object} [fields]
 */
export function jobRoutes(queen, queue, fields) {
    const base = `/api/v1/jobs/${encodeURIComponent(queue)}`;
    /** @type {(id: string) => string} */
    const of = (id) => `${base}/${encodeURIComponent(id)}`;
    return {
        list: (/** @type {object} */ more = {}) => queen.get(`${base}${query({ ...fields, ...more })}`),
        get: (/** @type {string} */ id, /** @type {object} */ more = {}) => queen.get(`${of(id)}${query({ ...fields, ...more })}`),
        cancel: (/** @type {string} */ id, /** @type {object} */ more = {}) => queen.post(`${of(id)}/cancel`, { ...fields, ...more }),
        run: (/** @type {string} */ id, /** @type {object} */ more = {}) => queen.post(`${of(id)}/run`, { ...fields, ...more }),
        all: (/** @type {string} */ action, /** @type {string} */ state, /** @type {object} */ more = {}) =>
            queen.post(base, { action, state, ...fields, ...more }),
    };
}

/**
 * Purges the hashes of a queue's transaction ids, as the passing of time would.
 * @param {import('./instance.mjs').Instance} instance
 * @param {string} queue
 */
export const purgeHashes = (instance, queue) => instance.psql(`with purged as (
        update queen.log_partitions set txns_start = last_offset + 1, oldest_txn_at = null
        where queue_id = (select id from queen.queues where name = '${queue}') returning id)
    delete from queen.log_txns where partition_id in (select id from purged)`);

/**
 * Resolves to a transaction's answer, and to how many rows of the queue's jobs it had locked while it waited for their cursor.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {object} body
 */
export async function transactBehindCursor(queen, queue, body) {
    const { instance } = queen, rows = `from queen.log_jobs where group_id in (${groupsOf(queue)})`;
    const release = await hold(instance, `select from queen.log_consumers where partition_id in (select partition_id ${rows}) for update`);
    const answer = queen.post('/api/v1/transaction', body);
    const locked = await until(() => instance.psql("select pid from pg_stat_activity where wait_event_type = 'Lock' and query ~ 'log_transaction'"), 'it waits')
        .then(() => instance.psql(`select count(*) - (select count(*) from (select ${rows} for update skip locked) as free) ${rows}`))
        .finally(release);
    return { locked: Number(locked), answer: (await answer).json };
}
