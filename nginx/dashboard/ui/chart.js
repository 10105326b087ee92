// Time charts, drawn by Chart.js.
import { localTime } from '../core/format.js';
import { el } from './dom.js';
import { empty } from './parts.js';
import { whenDropped } from './visits.js';

export const HISTORY_MINUTES = 60;
const WINDOW_MS = HISTORY_MINUTES * 60_000;
const MIN_WINDOW_MS = 30_000;
// These are legible in both themes.
export const GOOD_COLOR = '#14a88a', BAD_COLOR = '#e0485c';
const LINE_COLORS = ['#7c6cf0', GOOD_COLOR];
const TEXT_COLOR = '#7f8699';
const GRID_COLOR = '#7f869926';

/** @param {string | number} time */
const clock = (time) => localTime(time).slice(-8);

/** @returns {import('chart.js').ChartOptions<'line'>} */
const chartOptions = () => ({
    animation: false,
    maintainAspectRatio: false,
    locale: 'en-US',
    color: TEXT_COLOR,
    interaction: { mode: 'index', intersect: false },
    elements: {
        line: { borderWidth: 2, fill: true, cubicInterpolationMode: 'monotone' },
        point: { radius: ({ dataIndex, dataset }) => (dataIndex === dataset.data.length - 1 ? 3 : 0) },
    },
    plugins: {
        legend: { align: 'end', labels: { boxWidth: 8, boxHeight: 8, padding: 16 } },
        tooltip: { callbacks: { title: ([item]) => clock(item.parsed.x) } },
    },
    scales: {
        x: { type: 'linear', grid: { display: false }, ticks: { color: TEXT_COLOR, count: 4, maxRotation: 0, callback: clock } },
        y: { beginAtZero: true, grid: { color: GRID_COLOR, drawBorder: false }, ticks: { color: TEXT_COLOR, maxTicksLimit: 5, precision: 0 } },
    },
});

/** @param {string[]} labels one for each line
 * @returns {{element: HTMLElement, add: (points: number[][], windowMs?: number) => void}} a point is a time and a value for each line; NaN leaves a gap.
 * New points replace those from the same time on, and those older than the window go. */
export function timeChart(labels, colors = LINE_COLORS) {
    if (!window.Chart) return { element: empty('Charts need the package libjs-chart.js on the server.'), add() {} };
    const canvas = el('canvas', { role: 'img', ariaLabel: `${labels.join(' and ')} over time` });
    const element = el('div', 'chart', canvas);
    const datasets = labels.map((label, i) => ({
        label, borderColor: colors[i], backgroundColor: `${colors[i]}1f`, clip: 5,
        data: /** @type {{x: number, y: number}[]} */ ([]),
    }));
    const chart = new window.Chart(canvas, { type: 'line', data: { datasets }, options: chartOptions() });
    Object.assign(chart.options.scales?.x ?? {}, { min: Date.now() - MIN_WINDOW_MS, max: Date.now() });
    whenDropped(() => chart.destroy());
    return {
        element,
        add(points, windowMs = WINDOW_MS) {
            if (!chart.canvas || points.length === 0) return; // a destroyed chart has no canvas
            const [[first]] = points, [[now]] = points.slice(-1);
            datasets.forEach((line, i) => {
                line.data = [...line.data.filter(({ x }) => x < first), ...points.map(([x, ...values]) => ({ x, y: values[i] }))].filter(({ x }) => x > now - windowMs);
            });
            Object.assign(chart.options.scales?.x ?? {}, { min: Math.min(datasets[0].data[0].x, now - MIN_WINDOW_MS), max: now });
            chart.update();
        },
    };
}
