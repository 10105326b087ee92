// Turns the handlers of tasks into records for the worker and the fake.
import { isRecord } from '../client/input.mjs';
import { inSpan } from './tracing.mjs';

/**
 * @import { Handlers, RunningJob } from '../types.mjs'
 * @import { QueueWork, WorkOptions as WorkerOptions } from '../worker/work_options.mjs'
 */

/**
 * What a task's `handle` returns.
 * @typedef {QueueWork & { formerQueues?: string[] }} TaskHandler
 */

/**
 * @typedef {(payload: any, job: Required<RunningJob>) => unknown} WorkerHandler
 * @typedef {Record<string, WorkerHandler> | readonly TaskHandler[]} Work
 */

/**
 * Wraps each attempt. `run` calls the handler, and what this function returns is the job's result.
 * @template [Job=RunningJob]
 * @typedef {(job: Job, run: () => Promise<unknown>) => unknown} Around
 */

/** @typedef {WorkerOptions & { around?: Around<Required<RunningJob>> }} WorkOptions */

/**
 * A running worker.
 * @typedef {object} Worker
 * @property {() => Promise<void>} stop Takes no more jobs, and resolves when the running ones have
 *     ended. After `graceSeconds`, it gives them back instead.
 * @property {() => boolean} healthy Whether the worker can fetch, run and acknowledge jobs.
 *     It is also false while the worker starts or stops.
 */

/**
 * Returns the worker's arguments. Handlers by queue name pass unchanged.
 * @param {Work} work
 * @param {WorkOptions} given
 * @returns {[Handlers | TaskHandler[], WorkerOptions]}
 */
export function workOf(work, given) {
    const isForTasks = Array.isArray(work) || isLoneTaskHandler(work) || given?.around;
    if (!isForTasks) return [/** @type {Handlers} */ (work), given];

    if (!isListOfTaskHandlers(work)) {
        throw new TypeError(
            'tasks and the option around need a list of handlers, such as [mail.handle(send)]',
        );
    }
    if (!isRecord(given)) throw new TypeError('the options must be an object');
    const { around, contain = false, holdSlots = true, ...options } = given;
    const isValidAround = around == null || typeof around === 'function';
    if (!isValidAround) throw new TypeError('around must be a function that takes job and run');

    const records = work
        .map((record) => wrap(record, /** @type {Around} */ (around)))
        .flatMap(withFormerQueues);
    return [records, { contain, holdSlots, ...options }];
}

/**
 * Whether the caller has forgotten the brackets around `task.handle(fn)`.
 * @param {any} work
 */
function isLoneTaskHandler(work) {
    return typeof work?.queue === 'string' && 'handler' in work;
}

/**
 * @param {Work} work
 * @returns {work is TaskHandler[]}
 */
function isListOfTaskHandlers(work) {
    return Array.isArray(work) && work.length > 0 && work.every((record) => record?.handler);
}

/**
 * A former queue gets the task's options, but loses its schedules, which would fire twice.
 * @param {TaskHandler} record
 * @returns {QueueWork[]}
 */
function withFormerQueues({ formerQueues = [], ...record }) {
    const definition = { ...record.definition, schedules: {} };
    return [record, ...formerQueues.map((queue) => ({ ...record, queue, definition }))];
}

/**
 * Puts the handler inside `around`, and both inside a span.
 * @param {TaskHandler} record
 * @param {Around} [around]
 * @returns {TaskHandler}
 */
function wrap({ handler, ...record }, around) {
    /**
     * @param {unknown} payload
     * @param {RunningJob} job
     */
    function run(payload, job) {
        if (!around) return handler(payload, job);
        return around(job, async () => handler(payload, job));
    }

    return { ...record, handler: (payload, job) => inSpan(job, () => run(payload, job)) };
}
