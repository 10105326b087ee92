// The backlog over time: the minutes that the broker has measured, then the figures that the page loads.
import { timeChart } from './chart.js';

export function backlogChart() {
    const chart = timeChart(['Pending', 'Leased']);
    return {
        element: chart.element,

        /** The keeper misses a single minute now and then. Only a longer time without figures is drawn as a gap.
         * @param {Api.Activity['minutes']} minutes */
        addHistory(minutes) {
            minutes.forEach(({ minute, pending, processing }, i) => {
                const gapBegins = minutes[i - 1]?.pending != null && minutes[i + 1]?.pending === null;
                if (pending !== null || gapBegins) chart.add(Date.parse(minute), [pending ?? NaN, processing ?? NaN]);
            });
        },

        /** @param {number} time @param {{pending: number, processing: number}} load */
        add: (time, { pending, processing }) => chart.add(time, [pending, processing]),
    };
}
