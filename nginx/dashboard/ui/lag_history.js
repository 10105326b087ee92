// A group's lag over time: the minutes that the broker has measured, then the figures that the page loads.
import { updateAddress } from '../core/address.js';
import { get } from '../core/api.js';
import { timeChart } from './chart.js';
import { el } from './dom.js';
import { refresh } from './panel.js';
import { card } from './parts.js';

const MINUTE_MS = 60_000;
// The keeper misses a single minute now and then. Only a longer time without figures is drawn as a gap.
const GAP_MS = 3 * MINUTE_MS;
const RANGES = { 60: 'Last hour', 360: 'Last 6 hours', 1440: 'Last day' };

/** @param {Api.LagPoint[]} points @param {(point: Api.LagPoint) => number} figure */
function line(points, figure) {
    return points.flatMap((point, i) => {
        const at = Date.parse(point.timestamp), followsGap = i > 0 && at - Date.parse(points[i - 1].timestamp) > GAP_MS;
        return followsGap ? [[at - 1, NaN], [at, figure(point)]] : [[at, figure(point)]];
    });
}

/** @param {string} route @param {Record<string, string>} query */
export function lagHistory(route, query) {
    const messages = timeChart(['Messages']), age = timeChart(['Minutes']);
    const rangeChoice = el('select', { ariaLabel: 'History' },
        Object.entries(RANGES).map(([value, text]) => el('option', { value, selected: value === query.minutes }, text)));
    /** @type {Api.LagPoint[]} */
    let measured = [];
    let loadedAt = 0;

    rangeChoice.onchange = () => {
        updateAddress({ minutes: rangeChoice.value });
        loadedAt = 0;
        refresh();
    };
    return {
        rangeChoice,
        charts: el('div', 'columns', card('Lag in messages', messages.element), card('Lag in time', age.element)),

        async load() {
            if (Date.now() - loadedAt < MINUTE_MS) return;
            const minutes = rangeChoice.value;
            /** @type {{points: Api.LagPoint[]}} */
            const { points } = await get(route, { minutes });
            if (minutes !== rangeChoice.value) return;
            measured = points;
            loadedAt = Date.now();
        },

        /** @param {Api.LagPoint} current */
        add(current) {
            const points = [...measured.splice(0).filter(({ timestamp }) => timestamp < current.timestamp), current];
            const windowMs = Number(rangeChoice.value) * MINUTE_MS;
            messages.add(line(points, ({ totalLag }) => totalLag), windowMs);
            age.add(line(points, ({ maxTimeLag }) => maxTimeLag / 60), windowMs);
        },
    };
}
