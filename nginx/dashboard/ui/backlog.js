// The backlog over time: the minutes that the broker has measured, then the figures that the page loads.
import { timeChart } from './chart.js';

/** The keeper misses a single minute now and then. Only a longer time without figures is drawn as a gap.
 * @param {Api.Activity['minutes']} minutes */
function pastPoints(minutes) {
    const gapBegins = (/** @type {number} */ i) => minutes[i - 1]?.pending != null && minutes[i + 1]?.pending === null;
    return minutes.filter(({ pending }, i) => pending !== null || gapBegins(i))
        .map(({ minute, pending, processing }) => [Date.parse(minute), pending ?? NaN, processing ?? NaN]);
}

export function backlogChart() {
    const { element, add } = timeChart(['Pending', 'Leased']);
    return {
        element,

        /** @param {Api.Activity['minutes']} minutes @param {number} now @param {{pending: number, processing: number}} load */
        add: (minutes, now, { pending, processing }) => add([...pastPoints(minutes), [now, pending, processing]]),
    };
}
