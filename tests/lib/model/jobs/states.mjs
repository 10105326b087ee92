// The state that the routes for jobs must show, and the job that an id must lead to.
/** @typedef {import('./job_cursor.mjs').JobCursor} JobCursor */

export const OPEN_STATES = ['scheduled', 'ready', 'running', 'retrying'];

/** The state of a job in one group, or null if nothing is left of it. @param {JobCursor} cursor @param {number} offset @returns {string | null} */
export function stateOf(cursor, offset) {
    const { rows, log, queue } = cursor, row = rows.all.get(offset);
    if (row) return rows.stateOf(row);
    if (queue.deadLetters.letters.some((letter) => letter.cursor === cursor && letter.message.offset === offset && !letter.rewound)) return 'dead';
    if (offset >= cursor.head) return queue.isDelayed(log, offset) ? 'scheduled' : 'ready';
    if (offset >= log.start) return rows.dropped.has(offset) ? 'cancelled' : 'completed';
    const entry = rows.history.findLast((one) => one.offset === offset);
    if (!entry || !rows.keeps(entry)) return null;
    return { completed: 'completed', ended: 'cancelled' }[entry.outcome] ?? null;
}

/** The offset of the latest job with this id, unless another is running, retrying or waiting. @param {JobCursor} cursor @param {string} id */
export function jobOfId(cursor, id) {
    const shown = cursor.log.copies(id).filter((offset) => stateOf(cursor, offset));
    const latestIn = (/** @type {unknown[]} */ states) => shown.findLast((offset) => states.includes(stateOf(cursor, offset)));
    return latestIn(['running', 'retrying']) ?? latestIn(OPEN_STATES) ?? shown.at(-1);
}

/**
 * Whether the id may lead to another job, because this one is old and only its message tells its id.
 * @param {JobCursor} cursor @param {string} id @param {number} offset
 */
export function mayBeHidden(cursor, id, offset) {
    const { log, rows, queue } = cursor;
    const hasDied = (/** @type {number} */ earlier) => queue.deadLetters.letters.some((letter) => letter.cursor === cursor && letter.message.offset === earlier);
    if (offset < log.copies(id).at(-1) && log.isOld(offset)) return true;
    return log.copies(id, 0, offset ?? 0).some((earlier) => hasDied(earlier) || stateOf(cursor, earlier) === 'cancelled' || rows.all.has(earlier))
        && log.isOld(offset) && !rows.history.some((entry) => entry.offset === offset);
}
