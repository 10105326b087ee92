// The backlog over time: the minutes that the broker has measured, then the figures that the page loads.
import { timeChart } from './chart.js';

export function backlogChart() {
    const chart = timeChart(['Pending', 'Leased']);
    return {
        element: chart.element,

        /** @param {Api.Activity['minutes']} minutes */
        addHistory(minutes) {
            const first = minutes.findIndex(({ pending }) => pending !== null);
            for (const past of first < 0 ? [] : minutes.slice(first)) chart.add(Date.parse(past.minute), [past.pending ?? NaN, past.processing ?? NaN]);
        },

        /** @param {number} time @param {{pending: number, processing: number}} load */
        add: (time, { pending, processing }) => chart.add(time, [pending, processing]),
    };
}
