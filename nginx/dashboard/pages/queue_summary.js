// The top of a queue's page, on every tab: its figures, the history of its backlog, its pause and its limits.
import { editLimits, mayConfigure, setQueuePaused } from '../actions/options.js';
import { loadQueue } from '../actions/queue.js';
import { get } from '../core/api.js';
import { bytes, limitTexts, NONE, number } from '../core/format.js';
import { backlogChart } from '../ui/backlog.js';
import { HISTORY_MINUTES } from '../ui/chart.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { card, deadLetterLink, facts, notice } from '../ui/parts.js';

/** @param {string} queue @param {Api.Queue['options']} options */
function restrictions(queue, options) {
    const limits = limitTexts(options), configurable = mayConfigure(options);
    return [
        options.paused && notice('warn', 'This queue is paused. It takes pushes and acks, and delivers nothing.',
            configurable && action('Resume', () => setQueuePaused(queue, false))),
        limits.length > 0 && notice('info', `Each group is limited to ${limits.join(' and ')}.`,
            configurable && action('Change limits', () => editLimits(queue))),
    ];
}

/** @param {string} queue @param {Api.Queue} found */
function tiles(queue, { totals, retainedBytes }) {
    return facts({
        'Pending': number(totals.pending),
        'Leased': number(totals.processing),
        'Dead letters': deadLetterLink(totals.deadLetter, { queue }),
        'Stored': number(totals.total),
        'Size': retainedBytes > 0 ? bytes(retainedBytes) : NONE, // measured once a minute
    }, 'tiles');
}

/** The list of schedules links to queues that do not exist yet. @param {import('../core/api.js').ApiError} error @returns {never} */
function explainAbsence(error) {
    throw error.status === 404 ? new Error('Queue not found. Its first message creates it, also one from a schedule or a timer.') : error;
}

/** latest() gives the last look at the queue, which saves the tabs a request.
 * @param {string} queue @param {HTMLElement} pause a button to show while the user can pause the queue */
export function queueSummary(queue, pause) {
    const backlog = backlogChart(), history = card('Backlog', backlog.element);
    /** @type {Promise<Api.Queue>} */
    let latest;
    /** @type {number | undefined} How far the broker's clock, which times the history, is ahead of the browser's. */
    let aheadMs;

    /** @returns {Promise<[Api.Queue, Api.Activity | false]>} */
    async function load() {
        latest = loadQueue(queue).catch(explainAbsence);
        return [await latest, aheadMs === undefined && await get('resources/activity', { queue, minutes: HISTORY_MINUTES })];
    }

    /** @param {[Api.Queue, Api.Activity | false]} loaded */
    function render([found, activity]) {
        if (activity) aheadMs = Date.parse(activity.timestamp) - Date.now();
        backlog.add(activity ? activity.minutes : [], Date.now() + (aheadMs ?? 0), found.totals);
        pause.hidden = found.options.paused === true || !mayConfigure(found.options);
        return el('div', 'stack', el('div', 'columns summary', tiles(queue, found), history), restrictions(queue, found.options));
    }

    // The time that the history took must not lengthen the pause.
    return { element: panel(load, render, { live: true, firstPauseMs: 5000 }), latest: () => latest };
}
