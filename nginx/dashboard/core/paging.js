// Pages of a list whose order changes while the user reads it. A page leaves out the rows of the earlier ones.

/** Where a page starts. `passed` has the keys of the earlier pages' rows.
 * @typedef {{offset: number, passed?: Set<string>}} Start */

const LOOK_BACK_ROWS = 75;
const LAST_PAGE_BY_ADDRESS = 1000;

/** The page that an address asks for, counted from 1. @param {string | undefined} text */
export const pageNumber = (text) => Math.min(Math.max(Math.trunc(Number(text)) || 1, 1), LAST_PAGE_BY_ADDRESS);

/** Where a page and the earlier ones start, last first, for a user who has not seen those. @param {number} page @param {number} limit @returns {Start[]} */
export const startsUpTo = (page, limit) => Array.from({ length: page }, (_, i) => ({ offset: (page - 1 - i) * limit }));

/** The first page is left out of the address. @param {Start[]} starts */
export const pageParameter = (starts) => (starts.length > 1 ? starts.length : null);

/** How many rows before a page are read again, to find those that have risen since the user passed them. @param {Start} start */
export const lookBack = ({ offset, passed }) => Math.min(offset, passed?.size ?? 0, LOOK_BACK_ROWS);

/** @template Row @param {Start} start @param {Row[]} rows @param {(row: Row) => unknown} keyOf */
export const unseenRows = ({ passed }, rows, keyOf) => rows.filter((row) => !passed?.has(JSON.stringify(keyOf(row))));

/** @template Row @param {Start} start @param {Row[]} rows those of its page @param {(row: Row) => unknown} [keyOf] @returns {Start} */
export function nextStart({ offset, passed }, rows, keyOf) {
    return { offset: offset + rows.length, passed: keyOf && new Set([...passed ?? [], ...rows.map((row) => JSON.stringify(keyOf(row)))]) };
}
