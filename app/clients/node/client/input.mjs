// Checks the caller's arguments, and gives them the broker's names.
import { randomUUID } from 'node:crypto';
import { pathOf } from '../http/paths.mjs';

/** @import { AddOptions, Flow, When } from '../types.mjs' */

export const JOB_OPTIONS = ['id', 'delaySeconds', 'runAt', 'uniqueKey', 'flow'];
// Finds dryRun in the source of `send(payload, dryRun = false)`.
const SECOND_WITH_DEFAULT = /^[^(=]*\(\s*(?:[\w$]+|\{[^()]*?\}|\[[^()]*?\])\s*,\s*([\w$]+)\s*=/;

/** @type {(value: unknown) => boolean} */
export const isRecord = (value) => Object.prototype.toString.call(value) === '[object Object]';

/** @type {(options: object, ...names: string[]) => void} */
export function checkOptions(options, ...names) {
    if (!isRecord(options))
        throw new TypeError(`the options must be an object with ${names.join(', ')}`);
    const unknown = Object.keys(options).find((name) => !names.includes(name));
    if (unknown)
        throw new TypeError(`unknown option ${unknown}; the options are ${names.join(', ')}`);
}

/** @type {(name: string, value: number, least: number, most: number) => void} */
export function checkRange(name, value, least, most) {
    if (typeof value !== 'number' || !(value >= least && value <= most))
        throw new RangeError(`${name} must be a number from ${least} to ${most}`);
}

/** @type {(name: string, value: boolean) => void} */
export function checkBoolean(name, value) {
    if (typeof value !== 'boolean') throw new TypeError(`${name} must be true or false`);
}

/** @type {(handlers: import('../types.mjs').Handlers) => void} */
export function checkHandlers(handlers) {
    const functions = Object.values(handlers ?? {});
    if (functions.length === 0 || functions.some((work) => typeof work !== 'function')) {
        throw new TypeError(
            'the handlers must be an object with a function for each queue, such as { mail: send }',
        );
    }
    pathOf('', ...Object.keys(handlers));
    for (const [queue, work] of Object.entries(handlers)) {
        const name = work.length === 1 && SECOND_WITH_DEFAULT.exec(String(work))?.[1];
        if (name && !/job/i.test(name))
            console.warn(
                `Queen warns: the handler of ${queue} gets the job as its second parameter, ${name}`,
            );
    }
}

/** A number or an object with a text of its own can stand for an id. @type {(id: unknown, reaction: 'throw' | 'warn') => void} */
export function checkId(id, reaction) {
    if (typeof id === 'string' || !String(id).startsWith('[object ')) return;
    const text = `id must be a string, not ${id}; await add, or take the id field of what addMany or addOrFind returns`;
    if (reaction === 'throw') throw new TypeError(text);
    console.warn(`Queen warns: ${text}`);
}

/** JSON turns NaN and an invalid Date into null, which means now. @type {(when: When) => { delaySeconds?: number, deliverAt?: string }} */
function timeOf({ delaySeconds, runAt }) {
    if (!Number.isFinite(Number(delaySeconds ?? 0)))
        throw new RangeError('delaySeconds must be a finite number');
    if (runAt == null) return { delaySeconds };
    if (delaySeconds != null) throw new TypeError('give delaySeconds or runAt, not both');
    if (!Number.isFinite(runAt.getTime?.())) throw new RangeError('runAt must be a valid Date');
    return { deliverAt: runAt.toISOString() };
}

/** @param {When} when */
export function requiredTimeOf(when) {
    checkOptions(when, 'delaySeconds', 'runAt');
    if ((when.delaySeconds ?? when.runAt) == null)
        throw new TypeError('delaySeconds or runAt is required');
    return timeOf(when);
}

/** @type {(queue: string, key: string, payload: unknown, when: When) => object} */
export function timerOf(queue, key, payload, when) {
    pathOf('', queue, key);
    return {
        op: 'schedule',
        queue,
        timerKey: key,
        txn: key,
        data: payload,
        ...requiredTimeOf(when),
    };
}

/** The broker checks the limits, but would see NaN as no limit. @param {Flow} flow */
function checkFlow(flow) {
    checkOptions(flow, 'key', 'concurrency', 'cooldownSeconds', 'after', 'strict');
    const { key, concurrency, cooldownSeconds, after } = flow;
    if (typeof key !== 'string') throw new TypeError('flow.key must be a string');
    pathOf('', key);
    if (![concurrency ?? 0, cooldownSeconds ?? 0].every(Number.isFinite))
        throw new RangeError('flow.concurrency and flow.cooldownSeconds must be finite numbers');
    if (!['completed', 'ended'].includes(after ?? 'ended'))
        throw new RangeError('flow.after must be "completed" or "ended"');
    if (typeof (flow.strict ?? false) !== 'boolean')
        throw new TypeError('flow.strict must be true or false');
}

/** Programs pass `later && { delaySeconds }`, or other values without fields. @type {(given: AddOptions) => AddOptions} */
function addOptionsOf(given) {
    if (!given) return {};
    if (isRecord(given) || Object.keys(given).length > 0) return given;
    console.warn(
        "Queen warns: a job's options must be an object, such as { delaySeconds: 60 }; these are ignored",
    );
    return {};
}

/**
 * @param {string} queue
 * @param {unknown} payload
 * @param {AddOptions} given
 */
export function itemOf(queue, payload, given) {
    const options = addOptionsOf(given);
    if (payload === undefined) throw new TypeError('a job needs a payload, which may be null');
    checkOptions(options, ...JOB_OPTIONS);
    const flow = options.flow ?? undefined;
    if (flow !== undefined) checkFlow(flow);
    if (flow && options.uniqueKey != null) throw new TypeError('give flow or uniqueKey, not both');
    const transactionId = options.id ?? randomUUID();
    pathOf('', queue, transactionId); // Refuses a job that could not be read later.
    return {
        queue,
        payload,
        transactionId,
        uniqueKey: options.uniqueKey,
        flow,
        ...timeOf(options),
    };
}
