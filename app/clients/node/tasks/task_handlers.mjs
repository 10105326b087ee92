// Turns tasks into records for the worker and the fake. A span wraps `around`, which wraps the schema's check and the function.
import { isRecord } from '../client/input.mjs';
import { inSpan } from './tracing.mjs';

/**
 * @typedef {import('../worker/work_options.mjs').QueueWork} TaskHandler what a task's handle() returns
 * @typedef {import('../types.mjs').Handlers | readonly TaskHandler[]} Work
 * @typedef {(job: import('../types.mjs').RunningJob, run: () => Promise<unknown>) => unknown} Around returns the job's result
 * @typedef {import('../worker/work_options.mjs').WorkOptions & { around?: Around }} WorkOptions
 * @typedef {{ stop: () => Promise<void>, healthy: () => boolean }} Worker
 */

/** @type {(record: TaskHandler, around?: Around) => TaskHandler} */
const wrapped = ({ handler, ...record }, around) => ({
    ...record,
    handler: (payload, job) =>
        inSpan(job, () =>
            around ? around(job, async () => handler(payload, job)) : handler(payload, job),
        ),
});

/**
 * Returns the worker's arguments. Handlers by queue name pass unchanged.
 * @param {Work} work
 * @param {WorkOptions} given
 * @returns {[import('../types.mjs').Handlers | TaskHandler[], import('../worker/work_options.mjs').WorkOptions]}
 */
export function workOf(work, given) {
    const areTasks =
        Array.isArray(work) ||
        ('prepare' in Object(work) && typeof Object(work).queue === 'string');
    if (!areTasks && !given?.around)
        return [/** @type {import('../types.mjs').Handlers} */ (work), given];
    if (!Array.isArray(work) || work.length === 0 || !work.every((record) => record?.handler)) {
        throw new TypeError(
            'tasks and the option around need a list of handlers, such as [mail.handle(send)]',
        );
    }
    if (!isRecord(given)) throw new TypeError('the options must be an object');
    const { around, contain = false, holdSlots = true, ...options } = given;
    if (around != null && typeof around !== 'function')
        throw new TypeError('around must be a function that takes job and run');
    return [work.map((record) => wrapped(record, around)), { contain, holdSlots, ...options }];
}
