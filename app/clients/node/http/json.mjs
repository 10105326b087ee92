// JSON that loses no value in silence.
import { types } from 'node:util';

/** @typedef {(loss: string) => void} Report */

/** @type {Report} */
function warn(loss) {
    console.warn(`Queen warns: ${loss}`);
}

/** @type {Report} */
function refuse(loss) {
    throw new TypeError(loss);
}

/**
 * Names a value that JSON would turn into null, or into an object without its content.
 * @param {unknown} value as its toJSON has returned it
 * @returns {string | undefined}
 */
function lostKindOf(value) {
    if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
    if (typeof value !== 'object' || value === null) return undefined;
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    if (kind === 'Object' || kind === 'Array' || types.isBoxedPrimitive(value)) return undefined;
    const hidesContent = ['Map', 'Set', 'Error'].includes(kind) || Object.keys(value).length === 0;
    if (!hidesContent) return undefined;
    return /^[AEIO]/.test(kind) ? `an ${kind}` : `a ${kind}`;
}

/** @param {string} key */
function subjectOf(key) {
    return key ? `the field "${key}" of a job` : 'a value of a job';
}

/**
 * Returns a replacer or reviver that reports the first number that may have been rounded.
 * @param {Report} report
 * @returns {(key: string, value: unknown) => unknown}
 */
function roundingWatcher(report) {
    let hasReported = false;
    return (key, value) => {
        const isLarge = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
        if (isLarge && !hasReported) {
            hasReported = true;
            const loss = 'is a number beyond 2^53, which JavaScript rounds; send it as a string';
            report(`${subjectOf(key)} ${loss}`);
        }
        return value;
    };
}

/**
 * @param {unknown} value
 * @param {Report} [report] Gets each loss, for a caller that cannot refuse the value.
 * @returns {string | undefined}
 * @throws {TypeError} without `report`, for a value that JSON cannot hold
 */
export function toJson(value, report) {
    const watchRounding = roundingWatcher(report ?? warn);
    return JSON.stringify(value, function (key, field) {
        const isInvalidDate = field === null && types.isDate(this[key]);
        const kind = isInvalidDate ? 'an invalid Date' : lostKindOf(field);
        if (!kind) return watchRounding(key, field);
        (report ?? refuse)(`${subjectOf(key)} is ${kind}, which JSON cannot hold`);
        return field;
    });
}

/**
 * @param {string} text
 * @param {Report} [report]
 * @returns {any}
 */
export function fromJson(text, report = warn) {
    const hasLongNumber = /\d{16}/.test(text); // A reviver is slow, so other texts get none.
    return JSON.parse(text, hasLongNumber ? roundingWatcher(report) : undefined);
}
