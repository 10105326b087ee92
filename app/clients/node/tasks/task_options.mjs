// The options of a task, and the part of them that the broker stores.
import { headersOf } from '../client/headers.mjs';
import { checkNames, checkOptions, checkRange, isRecord } from '../client/input.mjs';
import { toJson } from '../http/json.mjs';
import { checkPayload } from './schema.mjs';

/** @import { Schema } from './schema.mjs' */

/** The options that the broker stores. It also checks their ranges. */
const QUEUE_OPTIONS = [
    'retryLimit',
    'retryDelay',
    'retryBackoff',
    'retryDelayMax',
    'maxDeliveries',
    'maxConcurrency',
    'rateLimit',
    'maxSize',
    'dedupWindowSeconds',
    'retentionEnabled',
    'retentionSeconds',
    'completedRetentionSeconds',
    'maxWaitTimeSeconds',
    'retentionBytes',
    'retentionKeepLast',
    'jobHistory',
    'encryptionEnabled',
];

/**
 * The options that apply in each worker, with their least and greatest values.
 * @type {Record<string, [number, number]>}
 */
const WORKER_OPTIONS = {
    timeoutSeconds: [0.001, 2_000_000],
    concurrency: [1, 1000],
    priority: [-1_000_000, 1_000_000],
};

/**
 * When a schedule adds its jobs. With `overlap: 'skip'`, it adds none until the last has ended.
 * @typedef {({ cron: string, timezone?: string, everySeconds?: never }
 *     | { everySeconds: number, cron?: never })
 *     & { overlap?: 'allow' | 'skip', headers?: Record<string, string> }} Recurrence
 */

/**
 * What the broker stores of a task.
 * @typedef {{ options: Record<string, unknown>, schedules: Record<string, object> }} Definition
 */

// The indexed tuple keeps TypeScript from inferring a task's type from a schedule's payload.
// NoInfer does the same, but needs TypeScript 5.4.
/**
 * A schedule in a task's options. It needs a payload unless the task accepts null.
 * @template Payload
 * @typedef {Recurrence & { payload?: [Payload][Payload extends unknown ? 0 : never] }
 *     & (null extends Payload ? unknown : { payload: unknown })} Schedule
 */

/**
 * @template [Input=unknown]
 * @template [Output=Input]
 * @typedef {object} TaskOptions
 * @property {Schema<Input, Output>} [schema] Checks the payload when the job is added, and again
 *     before it runs. The handler gets the schema's output.
 * @property {Record<string, Schedule<Input>>} [schedules] Recurring jobs, by key.
 * @property {readonly string[]} [formerNames] The names that the task had before. Workers also
 *     serve their queues, and the ids of their jobs keep working.
 * @property {number} [timeoutSeconds] When an attempt fails; the worker's limit by default.
 * @property {number} [concurrency] Limits the running jobs in each worker.
 * @property {number} [priority] A worker serves higher priorities first; 0 by default.
 * @property {number} [retryLimit] The retries before a job is dead; 3 by default.
 * @property {number} [retryDelay] The milliseconds before the first retry.
 * @property {number} [retryBackoff] The whole factor by which each further pause grows.
 * @property {number} [retryDelayMax] The longest pause before a retry, in milliseconds.
 * @property {number} [maxDeliveries] A job is dead after this many expired leases, as from crashes.
 * @property {number} [maxConcurrency] Limits the running jobs, over all workers.
 * @property {{ messages: number, perSeconds: number }} [rateLimit] Limits how many jobs start in a
 *     period, over all workers.
 * @property {number} [maxSize] The backlog at which further adds are refused.
 * @property {number} [dedupWindowSeconds] How long a repeated `id` counts as a duplicate.
 * @property {boolean} [retentionEnabled] Whether the two retention times apply.
 * @property {number} [retentionSeconds] The age at which a job is deleted, even if it has not run.
 * @property {number} [completedRetentionSeconds] How long completed jobs are kept.
 * @property {number} [maxWaitTimeSeconds] Deletes older jobs, even without `retentionEnabled`.
 * @property {number} [retentionBytes] Deletes the oldest jobs, run or not, beyond this size.
 * @property {number} [retentionKeepLast] How many of the newest jobs retention never deletes.
 * @property {boolean} [jobHistory] Whether a job keeps each of its attempts; true by default.
 * @property {boolean} [encryptionEnabled] Stores payloads encrypted. The task then refuses `tx`.
 */

/**
 * Returns a schedule in the broker's form.
 * @param {unknown} payload
 * @param {Recurrence} recurrence
 * @returns {object}
 */
export function scheduleOf(payload, recurrence) {
    checkOptions(recurrence, 'cron', 'timezone', 'everySeconds', 'overlap', 'headers');
    const hasCron = recurrence.cron != null;
    const hasInterval = recurrence.everySeconds != null;
    if (hasCron === hasInterval) {
        throw new TypeError('a schedule needs either cron or everySeconds');
    }
    return { payload, ...recurrence, headers: headersOf(recurrence.headers) };
}

/**
 * Checks a task's name and options, and returns what the broker stores of them.
 * @param {string} name
 * @param {TaskOptions<any, any>} options
 * @returns {Definition}
 */
export function definitionOf(name, options) {
    if (typeof name !== 'string') {
        throw new TypeError("a task needs the name of its queue, as in jobs.define('mail')");
    }
    checkNames(name);
    const ownOptions = ['schema', 'schedules', 'formerNames', ...Object.keys(WORKER_OPTIONS)];
    checkOptions(options, ...ownOptions, ...QUEUE_OPTIONS);
    const isOtherSchema = options.schema != null && !options.schema['~standard']?.validate;
    if (isOtherSchema) {
        throw new TypeError('schema must be a Standard Schema, as in Zod 3.24 or later');
    }

    const given = Object.entries(options).filter(([, value]) => value != null);
    for (const [option, value] of given) checkNumber(option, value);
    const stored = given.filter(([option]) => QUEUE_OPTIONS.includes(option));
    return { options: Object.fromEntries(stored), schedules: schedulesOf(name, options) };
}

/**
 * @param {string} option
 * @param {unknown} value
 */
function checkNumber(option, value) {
    const range = WORKER_OPTIONS[option];
    if (range) checkRange(option, value, ...range);
    const becomesNullInJson = typeof value === 'number' && !Number.isFinite(value);
    if (becomesNullInJson) throw new RangeError(`${option} must be a finite number`);
}

/**
 * @param {string} name
 * @param {TaskOptions<any, any>} options
 * @returns {Definition['schedules']}
 */
function schedulesOf(name, { schema, schedules = {} }) {
    const areObjects = isRecord(schedules) && Object.values(schedules).every(isRecord);
    if (!areObjects) {
        throw new TypeError(
            'schedules must have an object for each key, ' +
                "such as { nightly: { cron: '0 3 * * *' } }",
        );
    }
    checkNames(...Object.keys(schedules));

    const entries = Object.entries(schedules).map(([key, { payload = null, ...recurrence }]) => {
        toJson(payload); // Refuses it now, and not when a worker sends the definition.
        const checked = checkPayload(name, schema, payload);
        // An async schema answers too late for define(), so its error shows when the job runs.
        Promise.resolve(checked).catch(() => {});
        return [key, scheduleOf(payload, recurrence)];
    });
    return Object.fromEntries(entries);
}
