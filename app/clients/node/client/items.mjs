// Checks the options of a job, and turns it into an item of a request to the broker.
import { randomUUID } from 'node:crypto';
import { checkNames, checkOptions, isRecord, requirePayload } from './input.mjs';

/** @import { AddOptions, Flow, When } from '../types.mjs' */

/**
 * A job in a push, with the broker's names for its fields.
 * @typedef {object} Item
 * @property {string} queue
 * @property {unknown} payload
 * @property {string} transactionId The job's id.
 * @property {string} [uniqueKey]
 * @property {Flow} [flow]
 * @property {number} [delaySeconds]
 * @property {string} [deliverAt]
 * @property {Record<string, string>} [headers]
 */

export const JOB_OPTIONS = ['id', 'delaySeconds', 'runAt', 'uniqueKey', 'flow'];

/**
 * @param {string} queue
 * @param {unknown} payload
 * @param {AddOptions} given
 * @returns {Item}
 */
export function itemOf(queue, payload, given) {
    const options = addOptionsOf(given);
    requirePayload(payload);
    checkOptions(options, ...JOB_OPTIONS);

    const { uniqueKey } = options;
    const flow = options.flow ?? undefined;
    if (flow !== undefined) {
        checkFlow(flow);
        if (uniqueKey != null) throw new TypeError('give flow or uniqueKey, not both');
    }

    checkNames(queue);
    if (options.id != null) checkNames(options.id);
    const transactionId = options.id ?? randomUUID();
    return { queue, payload, transactionId, uniqueKey, flow, ...timeOf(options) };
}

/**
 * Splits an element of addMany's list.
 * @template {{ payload: unknown }} Entry
 * @param {Entry} job
 */
export function splitJob(job) {
    if (job?.payload === undefined) {
        throw new TypeError('each job must be an object with a payload, such as { payload: 7 }');
    }
    const { payload, ...options } = job;
    return { payload, options };
}

/**
 * Returns the timer of a debounced job.
 * @param {string} queue
 * @param {string} key
 * @param {unknown} payload
 * @param {When} when
 */
export function timerOf(queue, key, payload, when) {
    checkNames(queue, key);
    return {
        op: 'schedule',
        queue,
        timerKey: key,
        txn: key,
        data: payload,
        ...requiredTimeOf(when),
    };
}

/** @param {When} when */
export function requiredTimeOf(when) {
    checkOptions(when, 'delaySeconds', 'runAt');
    const hasTime = when.delaySeconds != null || when.runAt != null;
    if (!hasTime) throw new TypeError('delaySeconds or runAt is required');
    return timeOf(when);
}

/**
 * Refuses NaN and an invalid Date. JSON would turn them into null, which means now.
 * @param {When} when
 * @returns {{ delaySeconds?: number, deliverAt?: string }}
 */
function timeOf({ delaySeconds, runAt }) {
    if (!Number.isFinite(Number(delaySeconds ?? 0))) {
        throw new RangeError('delaySeconds must be a finite number');
    }
    if (runAt == null) return { delaySeconds };
    if (delaySeconds != null) throw new TypeError('give delaySeconds or runAt, not both');
    if (!Number.isFinite(runAt.getTime?.())) throw new RangeError('runAt must be a valid Date');
    return { deliverAt: runAt.toISOString() };
}

/** @param {Flow} flow */
function checkFlow(flow) {
    checkOptions(flow, 'key', 'concurrency', 'cooldownSeconds', 'after', 'strict');
    if (typeof flow.key !== 'string') throw new TypeError('flow.key must be a string');
    checkNames(flow.key);

    // The broker checks their ranges, but NaN would reach it as null, which means no limit.
    const limits = [flow.concurrency ?? 0, flow.cooldownSeconds ?? 0];
    if (!limits.every(Number.isFinite)) {
        throw new RangeError('flow.concurrency and flow.cooldownSeconds must be finite numbers');
    }
    if (!['completed', 'ended'].includes(flow.after ?? 'ended')) {
        throw new RangeError('flow.after must be "completed" or "ended"');
    }
}

/**
 * Treats a value without fields as no options. Programs pass `later && { delaySeconds }`.
 * @param {AddOptions} given
 * @returns {AddOptions}
 */
function addOptionsOf(given) {
    if (!given) return {};
    const canHoldOptions = isRecord(given) || Object.keys(given).length > 0;
    if (canHoldOptions) return given;
    console.warn(
        "Queen warns: a job's options must be an object, such as { delaySeconds: 60 }; " +
            'these are ignored',
    );
    return {};
}
