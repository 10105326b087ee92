// How long a panel waits between its updates.

export const MIN_PAUSE_MS = 5000;
const MAX_PAUSE_MS = 60_000;
const PAUSE_PER_BUSY_MS = 50;

/** Gives a function that takes the duration of each load, and tells the pause after it.
 * Slow answers in a row lengthen the pause, so that watching a large broker stays cheap. A single one does not. */
export function pacer() {
    let previousMs = 0;
    return (/** @type {number} */ busyMs) => {
        const usualMs = Math.min(busyMs, previousMs);
        previousMs = busyMs;
        return Math.min(Math.max(MIN_PAUSE_MS, usualMs * PAUSE_PER_BUSY_MS), MAX_PAUSE_MS);
    };
}
