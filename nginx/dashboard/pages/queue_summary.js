// The top of a queue's page: its figures, the history of its backlog, its pause, its limits, and its sources and readers.
import { editLimits, leaseEachJob, mayConfigure, setQueuePaused, spreadsJobs } from '../actions/options.js';
import { loadQueue } from '../actions/queue.js';
import { ApiError, get, path } from '../core/api.js';
import { flowMeter, SECOND_LOOK_MS } from '../core/flow.js';
import { bytes, leasesText, limitTexts, NONE, number } from '../core/format.js';
import { leasesEachJob } from '../core/jobs.js';
import { backlogChart } from '../ui/backlog.js';
import { HISTORY_MINUTES } from '../ui/chart.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { card, countLink, deadLetterLink, facts, link, notice } from '../ui/parts.js';
import { routeCards } from './queue_route.js';

/** @param {string} queue @param {Api.Queue['options']} options */
function restrictions(queue, options) {
    const limits = limitTexts(options, leasesEachJob(options) ? 'job' : 'partition'), configurable = mayConfigure(options);
    return [
        options.paused && notice('warn', 'This queue is paused. It takes pushes and acks, and delivers nothing.',
            configurable && action('Resume', () => setQueuePaused(queue, false))),
        limits.length > 0 && notice('info', `Each group is limited to ${limits.join(' and ')}.`,
            configurable && action('Change limits', () => editLimits(queue))),
        spreadsJobs(options) && notice('info', 'This job queue spreads its jobs over 1,024 partitions, so a long job holds up others. '
            + 'With spread=null, each job is leased by itself.', configurable && action('Set spread=null', () => leaseEachJob(queue))),
    ];
}

/** @param {string} queue @param {Api.Queue} found @param {Api.Activity} activity @param {Api.Leases | false} running
 * @param {import('../core/flow.js').Flow} flow */
function tiles(queue, { totals, retainedBytes, options }, activity, running, flow) {
    const consumerGroup = running ? running.leases[0]?.consumerGroup : undefined; // the list of jobs shows one group
    const leases = leasesEachJob(options) ? { queue, consumerGroup, state: 'running' } : { queue, tab: 'leases' };
    return facts({
        'In / s': number(flow.inRate),
        'Out / s': number(flow.outRate),
        'Waiting polls': number(activity.waitingPolls),
        'Pending': countLink(totals.pending, 'queue', { queue }),
        'Gone in': flow.goneIn,
        'Leases (oldest)': running ? link(leasesText(running.total, running.leases[0]?.ageSeconds), 'queue', leases) : '0',
        'Dead letters': deadLetterLink(totals.deadLetter, { queue }),
        'Stored': countLink(totals.total, 'messages', { queue }),
        'Size': retainedBytes > 0 ? bytes(retainedBytes) : NONE, // 0 until it is measured
    }, 'tiles');
}

/** The list of timers links to queues that do not exist yet. @param {ApiError} error @returns {never} */
function explainAbsence(error) {
    throw error.status === 404 ? new ApiError(404, 'Queue not found. Its first message creates it, also one from a timer.') : error;
}

/** latest() gives the last look at the queue, which saves the tabs a request.
 * @param {string} queue @param {HTMLElement} pause a button to show while the user can pause the queue
 * @param {(found: Api.Queue) => void} onLoad */
export function queueSummary(queue, pause, onLoad) {
    const backlog = backlogChart(), history = card('Backlog', backlog.element);
    /** @type {Promise<Api.Queue>} */
    let latest;
    const meter = flowMeter();
    let minutes = HISTORY_MINUTES;

    /** @returns {Promise<[Api.Queue, Api.Activity, Api.Leases | false]>} */
    async function load() {
        latest = loadQueue(queue).catch(explainAbsence);
        const found = await latest;
        onLoad(found);
        return Promise.all([found, get('resources/activity', { queue, minutes }),
            found.totals.processing > 0 && get(path`resources/queues/${queue}/leases`, { limit: 1 })]);
    }

    /** @param {[Api.Queue, Api.Activity, Api.Leases | false]} loaded */
    function render([found, activity, running]) {
        minutes = 0;
        backlog.add(activity.minutes, Date.parse(activity.timestamp), activity);
        pause.hidden = found.options.paused === true || !mayConfigure(found.options);
        return el('div', 'stack', el('div', 'columns summary', tiles(queue, found, activity, running, meter(activity)), history),
            restrictions(queue, found.options), routeCards(queue, found));
    }

    return { element: panel(load, render, { live: true, firstPauseMs: SECOND_LOOK_MS, subject: true }), latest: () => latest };
}
