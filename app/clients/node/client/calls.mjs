// The requests that add, read and change jobs. Jobs and Task check the arguments first.
import { hasStatus, isNotFound } from '../errors.mjs';
import { POLL_SECONDS } from '../http/broker.mjs';
import { pathOf, queryOf } from '../http/paths.mjs';
import { push } from '../http/shared_adds.mjs';
import { sleep } from '../http/timers.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Added, FlowStatus, Job, JobState, PageOptions } from '../types.mjs'
 * @import { Callers } from './callers.mjs'
 * @import { Item } from './items.mjs'
 */

/**
 * A broker, and what the client knows of it.
 * @typedef {{ broker: Broker, callers: Callers }} Connection
 */

/** The pause between the polls of a wait. The broker answers at once if the queue is missing. */
const MISSING_QUEUE_MS = 250;
export const FINAL_STATES = ['completed', 'dead', 'cancelled'];

/** The states in which it is too late for each action. */
const TOO_LATE = {
    move: ['ready', 'running', 'completed', 'dead', 'cancelled'],
    cancel: ['completed', 'dead'],
    run: ['running', 'completed', 'cancelled'],
};

/**
 * Makes a call that writes to a queue by its name, and warns unless that is a job queue.
 * @template Result
 * @param {Connection} connection
 * @param {string} queue
 * @param {(broker: Broker) => Promise<Result>} write
 * @returns {Promise<Result>}
 */
export async function writeAndCheck(connection, queue, write) {
    const broker = connection.broker.forCall();
    const result = await write(broker);
    const { queues } = await connection.callers.current(broker);
    await queues.check(queue);
    return result;
}

/**
 * @param {Broker} broker
 * @param {string} queue
 * @param {Item[]} items
 * @returns {Promise<Added[]>}
 */
export async function addJobs(broker, queue, items) {
    if (!items.every(hasTextId)) throw new TypeError('id must be a string');
    const results = await push(broker, queue, items);

    const failure = results.find(({ status }) => status === 'failed');
    if (failure) throw new Error(`Queen did not store the job: ${failure.error}`);

    return results.map((result) => ({
        id: result.transaction_id,
        duplicate: result.status === 'duplicate',
    }));
}

/**
 * An object that JSON turns into a string, such as MongoDB's ObjectId, is also a valid id.
 * @param {Item} item
 */
function hasTextId({ transactionId }) {
    const sent = Object(transactionId).toJSON?.() ?? transactionId;
    return typeof sent === 'string';
}

/**
 * @param {Connection} connection
 * @param {string} queue
 * @param {string} id
 * @param {Record<string, string>} [parameters] Further parameters of the query string.
 * @returns {Promise<Job | null>}
 */
export async function readJob({ callers }, queue, id, parameters) {
    const path = pathOf('jobs', queue, String(id));
    const { broker, groups } = await callers.current();
    try {
        return await groups.within(queue, (consumerGroup = '') => {
            const query = new URLSearchParams({ consumerGroup, ...parameters });
            return broker.request('GET', `${path}?${query}`);
        });
    } catch (error) {
        if (isNotFound(error)) return null;
        throw error;
    }
}

/**
 * Polls until the job has ended or the time is up.
 * @param {Connection} connection
 * @param {string} queue
 * @param {string} id
 * @param {number} seconds
 * @returns {Promise<Job | null>}
 */
export async function waitForJob(connection, queue, id, seconds) {
    const deadline = performance.now() + seconds * 1000;
    if (Number.isNaN(deadline)) throw new RangeError('seconds must be a number');

    /** @type {Record<string, string>} */
    const parameters = { wait: 'true' };
    while (true) {
        const remainingMs = Math.max(1, Math.ceil(deadline - performance.now()));
        const pollMs = Math.min(remainingMs, POLL_SECONDS * 1000);
        parameters.timeout = String(pollMs);
        const job = await readJob(connection, queue, id, parameters);

        const hasEnded = job && FINAL_STATES.includes(job.state);
        const isTimeUp = performance.now() >= deadline;
        if (hasEnded || isTimeUp) return job;

        // The wait stays with this group if the queue gets a second one.
        if (job?.consumerGroup) parameters.consumerGroup = job.consumerGroup;
        if (!job) await sleep(Math.min(pollMs, MISSING_QUEUE_MS));
    }
}

/**
 * @param {Connection} connection
 * @param {string} queue
 * @param {string} id
 * @param {'move' | 'cancel' | 'run'} action
 * @param {object} [body]
 * @returns {Promise<boolean>} False if the job is unknown, or if it is too late.
 */
export async function changeJob({ callers }, queue, id, action, body) {
    const path = pathOf('jobs', queue, String(id), action);
    const { broker, groups } = await callers.current();
    try {
        await groups.within(queue, (consumerGroup) =>
            broker.request('POST', path, { ...body, consumerGroup }),
        );
        return true;
    } catch (error) {
        const isTooLate =
            hasStatus(error, 409) && TOO_LATE[action].includes(error.answer.state ?? '');
        if (isTooLate || isNotFound(error)) return false;
        throw error;
    }
}

/**
 * @param {Connection} connection
 * @param {string} queue
 * @param {PageOptions<JobState>} page
 * @returns {Promise<{ jobs: Omit<Job, 'queue'>[], nextAfter: string | null, counts?: object }>}
 */
export async function listJobs({ callers }, queue, page) {
    const { broker, groups } = await callers.current();
    try {
        return await groups.within(queue, (consumerGroup) => {
            const query = queryOf({ ...page, consumerGroup });
            return broker.request('GET', `${pathOf('jobs', queue)}?${query}`);
        });
    } catch (error) {
        if (isNotFound(error)) return { jobs: [], nextAfter: null };
        throw error;
    }
}

/**
 * @param {Connection} connection
 * @param {string} key
 * @param {PageOptions<string>} page
 * @returns {Promise<FlowStatus>}
 */
export async function readFlow({ broker }, key, page) {
    /** @type {FlowStatus} */
    const status = await broker.request('GET', `${pathOf('flows', key)}?${queryOf(page)}`);
    const jobs = status.jobs.map((job) => ({ ...job, id: job.transactionId, payload: job.data }));
    return { ...status, jobs };
}
