// Live rates, the backlog, and the queues that have the most of it.
import { get } from '../core/api.js';
import { number } from '../core/format.js';
import { backlogChart } from '../ui/backlog.js';
import { HISTORY_MINUTES, timeChart } from '../ui/chart.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { card, deadLetterLink, empty, facts, heading, link } from '../ui/parts.js';
import { pushButton, queueTable } from './queues.js';

/** Messages pushed and consumed per second. Deleting a partition lowers the totals, and the rate is then unknown.
 * @param {Api.Activity} earlier @param {Api.Activity} later */
function ratesBetween(earlier, later) {
    const seconds = (Date.parse(later.timestamp) - Date.parse(earlier.timestamp)) / 1000;
    return [later.pushed - earlier.pushed, later.consumed - earlier.consumed].map((grown) => (grown < 0 ? NaN : grown / seconds));
}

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
            'Pending': number(activity.pending),
            'Dead letters': deadLetterLink(activity.deadLetters, {}),
            'Queues': link(number(activity.queues), 'queues'),
            'Partitions': number(activity.partitions),
        }, 'tiles');
    }

    const load = () => get('resources/activity', { minutes: previous ? 0 : HISTORY_MINUTES });
    return [
        panel(load, render, { live: true, firstPauseMs: 1000 }), // a rate needs a second answer
        el('div', 'columns', card('Messages per second', rates.element), card('Backlog', backlog.element)),
    ];
}

export function overviewPage() {
    return [
        heading('Overview', 'Open a queue to see what its messages are waiting for.', pushButton()),
        liveFigures(),
        card('Largest backlogs', panel(
            () => get('resources/queues', { sort: 'pending', count: true, limit: 8 }),
            ({ queues }) => (queues.length > 0 ? queueTable(queues) : empty('There are no queues yet. The first push creates one.')),
            { live: true })),
    ];
}
