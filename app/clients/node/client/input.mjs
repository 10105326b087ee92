// Checks the caller's arguments. items.mjs checks the options of a job.
import { pathOf } from '../http/paths.mjs';

/** @import { Handler, Handlers } from '../types.mjs' */

/** Finds `dryRun` in the source of `send(payload, dryRun = false)`. */
const SECOND_WITH_DEFAULT = /^[^(=]*\(\s*(?:[\w$]+|\{[^()]*?\}|\[[^()]*?\])\s*,\s*([\w$]+)\s*=/;

/**
 * Whether the value is an object with fields, and not an array, a Map, a Date or the like.
 * @param {unknown} value
 */
export function isRecord(value) {
    return Object.prototype.toString.call(value) === '[object Object]';
}

/**
 * @param {object} options
 * @param {...string} names The options that are allowed.
 */
export function checkOptions(options, ...names) {
    if (!isRecord(options)) {
        throw new TypeError(`the options must be an object with ${names.join(', ')}`);
    }
    const unknown = Object.keys(options).find((name) => !names.includes(name));
    if (unknown) {
        throw new TypeError(`unknown option ${unknown}; the options are ${names.join(', ')}`);
    }
}

/**
 * @param {string} name
 * @param {unknown} value
 * @param {number} least
 * @param {number} most
 */
export function checkRange(name, value, least, most) {
    const isInRange = typeof value === 'number' && value >= least && value <= most;
    if (!isInRange) throw new RangeError(`${name} must be a number from ${least} to ${most}`);
}

/**
 * @param {string} name
 * @param {unknown} value
 */
export function checkBoolean(name, value) {
    if (typeof value !== 'boolean') throw new TypeError(`${name} must be true or false`);
}

/**
 * Refuses a queue name, an id or a key that a later request could not have in its path.
 * @param {...string} names
 */
export function checkNames(...names) {
    pathOf('', ...names);
}

/** @param {unknown} payload */
export function requirePayload(payload) {
    if (payload === undefined) throw new TypeError('a job needs a payload, which may be null');
}

/**
 * Catches a promise or a whole result that is passed as an id. A number is accepted, and so is an
 * object with its own toString().
 * @param {unknown} id
 * @param {'throw' | 'warn'} reaction
 */
export function checkId(id, reaction) {
    const hasOwnText = typeof id === 'string' || !String(id).startsWith('[object ');
    if (hasOwnText) return;
    const text =
        `id must be a string, not ${id}; ` +
        'await add, or take the id field of what addMany or addOrFind returns';
    if (reaction === 'throw') throw new TypeError(text);
    console.warn(`Queen warns: ${text}`);
}

/** @param {Handlers} handlers */
export function checkHandlers(handlers) {
    const values = Object.values(handlers ?? {});
    const areFunctions = values.length > 0 && values.every((value) => typeof value === 'function');
    if (!areFunctions) {
        throw new TypeError(
            'the handlers must be an object with a function for each queue, such as { mail: send }',
        );
    }
    checkNames(...Object.keys(handlers));
    for (const [queue, handler] of Object.entries(handlers)) warnOfSecondParameter(queue, handler);
}

/**
 * Warns if the job would replace the default of a parameter that is meant for something else.
 * @param {string} queue
 * @param {Handler} handler
 */
function warnOfSecondParameter(queue, handler) {
    if (handler.length !== 1) return;
    const name = SECOND_WITH_DEFAULT.exec(String(handler))?.[1];
    const hasOtherPurpose = name && !/job/i.test(name);
    if (hasOtherPurpose) {
        console.warn(
            `Queen warns: the handler of ${queue} gets the job as its second parameter, ${name}`,
        );
    }
}
