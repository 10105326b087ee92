// Job queues, and their rows as the database has them.
import assert from 'node:assert/strict';
import { hold } from './hold.mjs';
import { countLockedJobRows, lockCursorsOfJobRowsSql, makeJobsDue, transactionIsBlocked } from './internals/job_rows.mjs';
import { Batch, query, unique, until } from './queen.mjs';

export { countJobRows, retryPauses } from './internals/job_rows.mjs';
export { spreadAsReleased } from './internals/released_jobs.mjs';
export { purgeHashes } from './internals/txns.mjs';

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
 * Ends the pauses of a queue's retries, or the leases of its running jobs and retries, as the passing of time would.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {'retrying' | 'running'} [state]
 */
export async function hastenJobs(queen, queue, state = 'retrying') {
    await makeJobsDue(queen.instance, queue, state);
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
 * Resolves to a transaction's answer, and to how many rows of the queue's jobs it had locked while it waited for their cursor.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string} queue
 * @param {object} body
 */
export async function transactBehindCursor(queen, queue, body) {
    const { instance } = queen;
    const release = await hold(instance, lockCursorsOfJobRowsSql(queue));
    const answer = queen.post('/api/v1/transaction', body);
    const locked = await until(() => transactionIsBlocked(instance), 'it waits')
        .then(() => countLockedJobRows(instance, queue))
        .finally(release);
    return { locked, answer: (await answer).json };
}
