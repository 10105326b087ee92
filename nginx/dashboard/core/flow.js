// A queue's rates and the time until its backlog is gone, from repeated looks at its running totals.
import { duration, NONE } from './format.js';

/** @typedef {{timestamp: string, pushed: number, consumed: number, pending: number}} Look */
/** @typedef {{inRate: number, outRate: number, goneIn: string}} Flow A rate is NaN while it is unknown. */

/** A rate needs two looks, so the second comes early. */
export const SECOND_LOOK_MS = 2000;
const WINDOW_SECONDS = 60;

/** @param {Look} earlier @param {Look} later */
const secondsBetween = (earlier, later) => (Date.parse(later.timestamp) - Date.parse(earlier.timestamp)) / 1000;

/** Messages pushed and consumed per second. Deleting a partition lowers the totals, and the rate is then unknown.
 * @param {Look} earlier @param {Look} later */
export function ratesBetween(earlier, later) {
    const seconds = secondsBetween(earlier, later);
    return [later.pushed - earlier.pushed, later.consumed - earlier.consumed].map((grown) => (grown < 0 || seconds <= 0 ? NaN : grown / seconds));
}

/** The rates cannot tell, because every group adds to consumed, while the slowest decides the backlog.
 * @param {Look} earlier @param {Look} later */
function goneIn(earlier, later) {
    const seconds = secondsBetween(earlier, later), shrunk = earlier.pending - later.pending;
    if (later.pending === 0 || seconds <= 0) return NONE;
    if (shrunk <= 0) return shrunk < 0 ? 'growing' : 'not shrinking';
    return duration(Math.ceil(later.pending * seconds / shrunk));
}

/** Gives a function that takes each new look at one queue, and tells its flow over the last minute. */
export function flowMeter() {
    /** @type {Look[]} */
    const looks = [];
    return (/** @type {Look} */ latest) => {
        looks.push(latest);
        while (looks.length > 2 && secondsBetween(looks[1], latest) >= WINDOW_SECONDS) looks.shift();
        const [inRate, outRate] = ratesBetween(looks[0], latest);
        return /** @type {Flow} */ ({ inRate, outRate, goneIn: goneIn(looks[0], latest) });
    };
}
