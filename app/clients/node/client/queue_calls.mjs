// The requests that inspect or empty a whole queue. None of them creates the queue.
import { isNotFound } from '../errors.mjs';
import { pathOf, queryOf } from '../http/paths.mjs';
import { listJobs } from './calls.mjs';
import { readQueue } from './queues.mjs';

/** @import { Connection } from './calls.mjs' */

/**
 * The number of a task's jobs in each state.
 * @typedef {object} TaskCounts
 * @property {number} scheduled
 * @property {number} held Counted up to 10,000.
 * @property {number} ready
 * @property {number} running Includes the jobs that workers have fetched ahead.
 * @property {number} retrying
 * @property {number} completed Only those that retention has not deleted yet.
 * @property {number} dead
 * @property {number} cancelled
 */

/**
 * A worker as of its last heartbeat.
 * @typedef {object} TaskWorker
 * @property {string} id
 * @property {string} kind `node`, `python`, or `runner` for `queenctl work`.
 * @property {string} host
 * @property {number} pid
 * @property {'working' | 'stopping'} state
 * @property {boolean} stuck Hung handlers keep it from starting this task's jobs.
 * @property {number} concurrency Its slots, for all its tasks.
 * @property {number} running Its running jobs, of all its tasks.
 * @property {string} startedAt
 * @property {string} lastSeenAt
 */

/** @type {TaskCounts} */
const NO_JOBS = {
    scheduled: 0,
    held: 0,
    ready: 0,
    running: 0,
    retrying: 0,
    completed: 0,
    dead: 0,
    cancelled: 0,
};

/**
 * Held jobs go first, because cancelling the others would release them. The rest follows the order
 * in which jobs change their state, so that none escapes between two requests.
 */
const CLEARED_STATES = ['held', 'scheduled', 'held', 'retrying', 'ready'];

/** Cancelling a large backlog takes long. This is just over the time limit of Queen's nginx. */
const CLEAR = { seconds: 340 };

const WORKERS_PER_PAGE = 1000;

/**
 * @param {Connection} connection
 * @param {string} queue
 * @returns {Promise<TaskCounts>}
 */
export async function countJobs(connection, queue) {
    const { counts } = await listJobs(connection, queue, { limit: 0 });
    return { ...NO_JOBS, ...counts };
}

/**
 * @param {Connection} connection
 * @param {string} queue
 * @returns {Promise<boolean>}
 */
export async function isQueuePaused({ callers }, queue) {
    const { broker, groups } = await callers.current();
    try {
        const { options } = await readQueue(broker, queue);
        if (options?.paused) return true;
    } catch (error) {
        if (isNotFound(error)) return false;
        throw error;
    }
    return groups.isPaused(queue);
}

/**
 * @param {Connection} connection
 * @param {string} queue
 * @returns {Promise<TaskWorker[]>}
 */
export async function listWorkers({ callers }, queue) {
    const { broker } = await callers.current();
    /** @type {Map<string, TaskWorker>} A worker can move to the next page between two requests. */
    const live = new Map();
    let offset = 0;
    while (true) {
        const query = queryOf({ queue, limit: WORKERS_PER_PAGE, offset });
        const { workers, total } = await broker.request('GET', `workers?${query}`);
        for (const worker of workers) {
            if (worker.state !== 'lost') live.set(worker.id, taskWorkerOf(worker, queue));
        }
        offset += workers.length;
        const isLastPage = workers.length === 0 || offset >= total;
        if (isLastPage) return [...live.values()];
    }
}

/**
 * @param {Omit<TaskWorker, 'stuck'> & { stuckQueues: string[] }} worker
 * @param {string} queue
 * @returns {TaskWorker}
 */
function taskWorkerOf({ stuckQueues, ...worker }, queue) {
    const { id, kind, host, pid, state, concurrency, running, startedAt, lastSeenAt } = worker;
    const stuck = stuckQueues.includes(queue);
    return { id, kind, host, pid, state, stuck, concurrency, running, startedAt, lastSeenAt };
}

/**
 * The route that clears a queue needs an admin, leaves scheduled jobs and deletes results.
 * So this cancels the jobs instead.
 * @param {Connection} connection
 * @param {string} queue
 * @returns {Promise<number>} How many jobs it has cancelled.
 */
export async function cancelWaitingJobs({ callers }, queue) {
    const { broker, groups } = await callers.current();
    const path = pathOf('jobs', queue);
    let cancelled = 0;
    try {
        for (const state of CLEARED_STATES) {
            const { count, skipped } = await groups.within(queue, (consumerGroup) =>
                broker.request('POST', path, { action: 'cancel', state, consumerGroup }, CLEAR),
            );
            cancelled += count;
            if (skipped > 0) {
                broker.warn(
                    `Queen warns: ${skipped} ${state} jobs of the queue ${queue} ` +
                        'cannot be cancelled; an admin can clear the queue',
                );
            }
        }
    } catch (error) {
        if (!isNotFound(error)) throw error;
    }
    return cancelled;
}
