// JSON with a warning for each kind of value that does not survive it.

/** @type {(value: unknown) => string | undefined} */
function lossOf(value) {
    if (value instanceof Map || value instanceof Set || value instanceof Promise)
        return `is a ${value.constructor.name}, which JSON turns into {}`;
    if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return undefined;
    return Number.isFinite(value)
        ? 'is a number beyond 2^53, which JavaScript rounds; send it as a string'
        : `is ${value}, which JSON turns into null`;
}

/** @param {string} loss */
const warn = (loss) => console.warn(`Queen warns: ${loss}`);

/** @returns {(key: string, value: unknown) => unknown} a replacer or reviver that reports the first loss */
function watcher(report = warn) {
    /** @type {string | undefined} */
    let loss;
    return (key, value) => {
        if (!loss && (loss = lossOf(value)))
            report(`${key ? `the field "${key}"` : 'a value'} of a job ${loss}`);
        return value;
    };
}

/** @type {(value: unknown, report?: typeof warn) => string | undefined} */
export const toJson = (value, report) => JSON.stringify(value, watcher(report));

/** A reviver is slow, so only a text with a long number gets one. @type {(text: string, report?: typeof warn) => any} */
export const fromJson = (text, report) =>
    JSON.parse(text, /\d{16}/.test(text) ? watcher(report) : undefined);
