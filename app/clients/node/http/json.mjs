// JSON with a warning for each kind of value that does not survive it.

/**
 * @param {unknown} value
 * @returns {string | undefined} the end of a sentence about what happens to it
 */
function lossOf(value) {
    const hidesContent = value instanceof Map || value instanceof Set || value instanceof Promise;
    if (hidesContent) return `is a ${value.constructor.name}, which JSON turns into {}`;
    if (typeof value !== 'number') return undefined;
    if (!Number.isFinite(value)) return `is ${value}, which JSON turns into null`;
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return undefined;
    return 'is a number beyond 2^53, which JavaScript rounds; send it as a string';
}

/** @param {string} loss */
function warn(loss) {
    console.warn(`Queen warns: ${loss}`);
}

/**
 * Returns a replacer or reviver that reports the first loss.
 * @returns {(key: string, value: unknown) => unknown}
 */
function watcher(report = warn) {
    let hasReported = false;
    return (key, value) => {
        const loss = hasReported ? undefined : lossOf(value);
        if (loss) {
            hasReported = true;
            const subject = key ? `the field "${key}"` : 'a value';
            report(`${subject} of a job ${loss}`);
        }
        return value;
    };
}

/**
 * @param {unknown} value
 * @param {typeof warn} [report]
 * @returns {string | undefined}
 */
export function toJson(value, report) {
    return JSON.stringify(value, watcher(report));
}

/**
 * @param {string} text
 * @param {typeof warn} [report]
 * @returns {any}
 */
export function fromJson(text, report) {
    const hasLongNumber = /\d{16}/.test(text); // A reviver is slow, so other texts get none.
    return JSON.parse(text, hasLongNumber ? watcher(report) : undefined);
}
