// Pages of a list whose order changes while the user reads it. A page leaves out the rows of the earlier ones.

/** Where a page starts. `passed` has the keys of the earlier pages' rows.
 * @typedef {{offset: number, passed?: Set<string>}} Start */

const LOOK_BACK_ROWS = 75;

/** How many rows before a page are read again, to find those that have risen since the user passed them. @param {Start} start */
export const lookBack = ({ offset, passed }) => (passed ? Math.min(offset, LOOK_BACK_ROWS) : 0);

/** @template Row @param {Start} start @param {Row[]} rows @param {(row: Row) => unknown} keyOf */
export const unseenRows = ({ passed }, rows, keyOf) => rows.filter((row) => !passed?.has(JSON.stringify(keyOf(row))));

/** @template Row @param {Start} start @param {Row[]} rows those of its page @param {(row: Row) => unknown} [keyOf] @returns {Start} */
export function nextStart({ offset, passed }, rows, keyOf) {
    return { offset: offset + rows.length, passed: keyOf && new Set([...passed ?? [], ...rows.map((row) => JSON.stringify(keyOf(row)))]) };
}
