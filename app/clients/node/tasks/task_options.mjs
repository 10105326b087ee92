// The options of a task, and the part of them that the broker stores.
import { headersOf } from '../client/headers.mjs';
import { checkOptions, checkRange, isRecord } from '../client/input.mjs';
import { pathOf } from '../http/paths.mjs';
import { checkPayload } from './schema.mjs';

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
    'jobHistory',
    'encryptionEnabled',
];
/** @type {Record<string, [number, number]>} */
const RANGES = {
    timeoutSeconds: [0.001, 2_000_000],
    concurrency: [1, 1000],
    priority: [-1_000_000, 1_000_000],
};

/**
 * @typedef {({ cron: string, timezone?: string, everySeconds?: never } | { everySeconds: number, cron?: never })
 *     & { overlap?: 'allow' | 'skip', headers?: Record<string, string> }} Recurrence
 * @typedef {{ options: Record<string, unknown>, schedules: Record<string, object> }} Definition
 */

/**
 * The index keeps TypeScript from inferring a task's type from a schedule. NoInfer would need version 5.4.
 * @template Payload
 * @typedef {Recurrence & { payload?: [Payload][Payload extends unknown ? 0 : never] }
 *     & (null extends Payload ? unknown : { payload: unknown })} Schedule
 */

/**
 * @template [Input=unknown]
 * @template [Output=Input]
 * @typedef {object} TaskOptions
 * @property {import('./schema.mjs').Schema<Input, Output>} [schema] checks the payload when it is added, and before it runs
 * @property {Record<string, Schedule<Input>>} [schedules] by key
 * @property {number} [timeoutSeconds] the worker's by default
 * @property {number} [concurrency] running jobs in one worker
 * @property {number} [priority] a worker serves higher ones first; 0 by default
 * @property {number} [retryLimit] retries before a job is dead; 3 by default
 * @property {number} [retryDelay] milliseconds before the first retry
 * @property {number} [retryBackoff] the whole factor by which each further pause grows
 * @property {number} [retryDelayMax] milliseconds
 * @property {number} [maxDeliveries]
 * @property {number} [maxConcurrency] running jobs, over all workers
 * @property {{ messages: number, perSeconds: number }} [rateLimit]
 * @property {number} [maxSize]
 * @property {number} [dedupWindowSeconds]
 * @property {boolean} [retentionEnabled]
 * @property {number} [retentionSeconds]
 * @property {number} [completedRetentionSeconds]
 * @property {number} [maxWaitTimeSeconds]
 * @property {boolean} [jobHistory]
 * @property {boolean} [encryptionEnabled]
 */

/** @type {(payload: unknown, recurrence: Recurrence) => object} */
export function scheduleOf(payload, recurrence) {
    checkOptions(recurrence, 'cron', 'timezone', 'everySeconds', 'overlap', 'headers');
    if ((recurrence.cron == null) === (recurrence.everySeconds == null))
        throw new TypeError('a schedule needs either cron or everySeconds');
    return { payload, ...recurrence, headers: headersOf(recurrence.headers) };
}

/** Checks all options but for the limits that the broker knows. @type {(name: string, options: TaskOptions<any, any>) => Definition} */
export function definitionOf(name, options) {
    if (typeof name !== 'string')
        throw new TypeError("a task needs the name of its queue, as in jobs.define('mail')");
    checkOptions(options, 'schema', 'schedules', ...Object.keys(RANGES), ...QUEUE_OPTIONS);
    const { schema, schedules = {} } = options,
        given = Object.entries(options).filter(([, value]) => value != null);
    if (schema != null && !schema['~standard']?.validate)
        throw new TypeError('schema must be a Standard Schema, as in Zod 3.24 or later');
    if (!isRecord(schedules) || !Object.values(schedules).every(isRecord)) {
        throw new TypeError(
            "schedules must have an object for each key, such as { nightly: { cron: '0 3 * * *' } }",
        );
    }
    pathOf('', name, ...Object.keys(schedules));
    for (const [option, value] of given) {
        if (RANGES[option]) checkRange(option, /** @type {number} */ (value), ...RANGES[option]);
        if (typeof value === 'number' && !Number.isFinite(value))
            throw new RangeError(`${option} must be a finite number`);
    }
    return {
        options: Object.fromEntries(given.filter(([option]) => QUEUE_OPTIONS.includes(option))),
        schedules: Object.fromEntries(
            Object.entries(schedules).map(([key, { payload = null, ...recurrence }]) => {
                // An async schema answers too late for define(), so its error shows when the job runs.
                Promise.resolve(checkPayload(name, schema, payload)).catch(() => {});
                return [key, scheduleOf(payload, recurrence)];
            }),
        ),
    };
}
