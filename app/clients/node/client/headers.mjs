// Checks a job's headers. The broker would drop a bad one with only a warning.
import { isRecord } from './input.mjs';

const MAX_HEADERS = 64;
const MAX_BYTES = 8192;

/** Later sources win. @type {(...sources: (Record<string, string> | undefined)[]) => Record<string, string> | undefined} */
export function headersOf(...sources) {
    const given = sources.filter((source) => source != null);
    if (given.length === 0) return undefined;
    if (!given.every(isRecord))
        throw new TypeError('headers must be an object with a string for each name');
    const headers = new Map(
        given.flatMap(Object.entries).map(([name, value]) => [name.toLowerCase(), value]),
    );
    for (const [name, value] of headers) {
        if (!/^(?!queen-)[a-z0-9._-]{1,64}$/.test(name)) {
            throw new RangeError(
                `the header name "${name.slice(0, 100)}" must have 1 to 64 of a-z0-9._- and not begin with queen-`,
            );
        }
        if (typeof value !== 'string') throw new TypeError(`the header ${name} must be a string`);
    }
    if (headers.size > MAX_HEADERS || Buffer.byteLength([...headers].flat().join('')) > MAX_BYTES) {
        throw new RangeError(
            `a job can have ${MAX_HEADERS} headers, with ${MAX_BYTES} bytes in all`,
        );
    }
    return headers.size > 0 ? Object.fromEntries(headers) : undefined;
}
