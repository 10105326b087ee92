// What a worker is told to do: its options, and a record for each queue.
import { checkBoolean, checkHandlers, checkOptions, checkRange } from '../client/input.mjs';

/**
 * @import { Handler, Handlers, OnError } from '../types.mjs'
 */

export const MAX_JOBS = 1000; // of one poll
const MAX_QUEUES = 1000; // of one poll or heartbeat
const MAX_SECONDS = 2_000_000; // About the longest time of setTimeout.

/**
 * @typedef {object} WorkOptions
 * @property {number} [concurrency] jobs at a time, over all queues; 10 by default
 * @property {number} [timeoutSeconds] after which an attempt fails; an hour by default
 * @property {number} [graceSeconds] after which stop() gives running jobs back;
 *     by default it waits for them
 * @property {number} [leaseSeconds] after which the jobs of a dead worker run again;
 *     60 by default
 * @property {boolean} [contain] false lets a handler's uncaught errors and process.exit()
 *     end the process, and patches nothing
 * @property {boolean} [holdSlots] true keeps the slot of a timed-out handler until it ends
 * @property {OnError} [onError] gets each failure of an attempt
 * @property {{ warn(fields: object, text: string): unknown }} [logger] such as pino's;
 *     the console by default
 *
 * @typedef {object} QueueWork
 * @property {string} queue
 * @property {Handler} handler
 * @property {number} [timeoutSeconds] the worker's by default
 * @property {number} [concurrency] in this worker
 * @property {number} [priority] 0 by default; a higher one goes first,
 *     and equal ones take turns
 * @property {object} [definition] a task's options and schedules, as the broker takes them
 */

/** @param {WorkOptions} options */
export function settingsOf(options) {
    checkOptions(
        options,
        'concurrency',
        'timeoutSeconds',
        'graceSeconds',
        'leaseSeconds',
        'contain',
        'holdSlots',
        'onError',
        'logger',
    );
    const {
        concurrency = 10,
        timeoutSeconds = 3600,
        graceSeconds = MAX_SECONDS,
        leaseSeconds = 60,
        contain = true,
        holdSlots = false,
        onError,
        logger,
    } = options;
    checkRange('concurrency', concurrency, 1, MAX_JOBS);
    checkRange('timeoutSeconds', timeoutSeconds, 0.001, MAX_SECONDS);
    checkRange('graceSeconds', graceSeconds, 0, MAX_SECONDS);
    checkRange('leaseSeconds', leaseSeconds, 1, MAX_SECONDS);
    checkBoolean('contain', contain);
    checkBoolean('holdSlots', holdSlots);
    if (onError != null && typeof onError !== 'function') {
        throw new TypeError('onError must be a function');
    }
    if (logger != null && typeof logger.warn !== 'function') {
        throw new TypeError('logger must have a method warn');
    }
    return {
        concurrency: Math.floor(concurrency),
        timeoutSeconds,
        graceSeconds,
        leaseSeconds: Math.ceil(leaseSeconds),
        contain,
        holdSlots,
        onError,
        logger,
    };
}

/**
 * @param {Handlers | QueueWork[]} work
 * @returns {QueueWork[]}
 */
export function recordsOf(work) {
    const areTasks = Array.isArray(work) && Boolean(work[0]?.queue);
    if (!areTasks) return recordsOfHandlers(/** @type {Handlers} */ (work));
    checkRange('the number of tasks', work.length, 1, MAX_QUEUES);
    const seen = new Set();
    for (const { queue } of work) {
        if (seen.has(queue)) throw new TypeError(`the task ${queue} is listed twice`);
        seen.add(queue);
    }
    return work;
}

/**
 * Handlers by queue name get falling priorities.
 * @param {Handlers} handlers
 */
function recordsOfHandlers(handlers) {
    checkHandlers(handlers);
    return Object.entries(handlers).map(([queue, handler], i) => ({
        queue,
        handler,
        priority: -i,
    }));
}
