// Checks a job's headers.
import { isRecord } from './input.mjs';

const MAX_HEADERS = 64;
const MAX_BYTES = 8192;
const MAX_QUOTED_LENGTH = 100;
const VALID_NAME = /^(?!queen-)[a-z0-9._-]{1,64}$/;

/**
 * Merges sets of headers under their lower-case names. Later sources win.
 * @param {...(Record<string, string> | undefined)} sources
 * @returns {Record<string, string> | undefined} Undefined if there is no header.
 */
export function headersOf(...sources) {
    const given = sources.filter((source) => source != null);
    if (!given.every(isRecord)) {
        throw new TypeError('headers must be an object with a string for each name');
    }
    const entries = given.flatMap(Object.entries);
    if (entries.length === 0) return undefined;

    const headers = new Map(entries.map(([name, value]) => [name.toLowerCase(), value]));
    for (const [name, value] of headers) checkHeader(name, value);
    checkSize(headers);
    return Object.fromEntries(headers);
}

/**
 * @param {string} name
 * @param {unknown} value
 */
function checkHeader(name, value) {
    if (!VALID_NAME.test(name)) {
        throw new RangeError(
            `the header name "${name.slice(0, MAX_QUOTED_LENGTH)}" ` +
                'must have 1 to 64 of a-z0-9._- and not begin with queen-',
        );
    }
    if (typeof value !== 'string') throw new TypeError(`the header ${name} must be a string`);
}

/** @param {Map<string, string>} headers */
function checkSize(headers) {
    const bytes = Buffer.byteLength([...headers].flat().join(''));
    const fits = headers.size <= MAX_HEADERS && bytes <= MAX_BYTES;
    if (!fits) {
        throw new RangeError(
            `a job can have ${MAX_HEADERS} headers, with ${MAX_BYTES} bytes in all`,
        );
    }
}
