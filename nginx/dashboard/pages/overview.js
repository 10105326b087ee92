// What needs attention, live rates, the backlog, and the queues that have the most of it.
import { get } from '../core/api.js';
import { ratesBetween, SECOND_LOOK_MS } from '../core/flow.js';
import { number } from '../core/format.js';
import { backlogChart } from '../ui/backlog.js';
import { HISTORY_MINUTES, timeChart } from '../ui/chart.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { card, countLink, deadLetterLink, empty, facts, heading, link } from '../ui/parts.js';
import { attention } from './attention.js';
import { pushButton, queueTable, rowsWithFlow } from './queues.js';

/** @param {Api.Activity['minutes']} minutes */
function sinceFirstTraffic(minutes) {
    const first = minutes.findIndex((past) => past.pushedPerSecond + past.consumedPerSecond > 0);
    return first < 0 ? [] : minutes.slice(first);
}

function liveFigures() {
    const rates = timeChart(['Pushed', 'Consumed']), backlog = backlogChart();
    /** @type {Api.Activity | undefined} */
    let previous;

    /** @param {Api.Activity} activity */
    function render(activity) {
        const now = Date.parse(activity.timestamp);
        const current = previous ? ratesBetween(previous, activity) : [];
        if (previous) rates.add([[now, ...current]]);
        else rates.add(sinceFirstTraffic(activity.minutes).map((past) => [Date.parse(past.minute), past.pushedPerSecond, past.consumedPerSecond]));
        backlog.add(activity.minutes, now, activity);
        previous = activity;
        return facts({
            'Pushed / s': number(current[0]),
            'Consumed / s': number(current[1]),
            'Pending': countLink(activity.pending, 'queues', { sort: 'pending' }),
            'Dead letters': deadLetterLink(activity.deadLetters, {}),
            'Queues': link(number(activity.queues), 'queues'),
            'Partitions': number(activity.partitions),
        }, 'tiles');
    }

    const load = () => get('resources/activity', { minutes: previous ? 0 : HISTORY_MINUTES });
    return [
        panel(load, render, { live: true, firstPauseMs: SECOND_LOOK_MS }),
        el('div', 'columns', card('Messages per second', rates.element), card('Backlog', backlog.element)),
    ];
}

/** @param {Record<string, string>} query */
export function overviewPage({ cause }) {
    const withFlow = rowsWithFlow();
    return [
        heading('Overview', 'Open a queue to see what its messages are waiting for.', pushButton()),
        attention(cause),
        liveFigures(),
        card('Largest backlogs', panel(
            () => get('resources/queues', { sort: 'pending', count: true, limit: 8 }),
            (list) => (list.queues.length > 0 ? queueTable(withFlow(list)) : empty('There are no queues yet. The first push creates one.')),
            { live: true, firstPauseMs: SECOND_LOOK_MS })),
    ];
}
