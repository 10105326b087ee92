// The Jobs tab of a queue: a count and a list for each state, as one group sees them.
import { jobButtons } from '../actions/jobs.js';
import { address, updateAddress } from '../core/address.js';
import { ApiError } from '../core/api.js';
import { groupName, number } from '../core/format.js';
import { getJobs, isInPartition, placeOf } from '../core/jobs.js';
import { el, fill } from '../ui/dom.js';
import { errorPreview, flowLink, jobBadge, jobLink, jobTiming, stateTabs } from '../ui/job_parts.js';
import { exactFilter, listing } from '../ui/listing.js';
import { buttons, choice, empty, field, formValues, link, notice } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';
import { jobSelection } from './job_selection.js';

/** @typedef {import('../actions/jobs.js').Scope & {partition?: string}} Scope */

const COUNT_LIMIT = 10000;
const STATES = { scheduled: 'Scheduled', ready: 'Ready', running: 'Running', retrying: 'Retrying', dead: 'Dead', cancelled: 'Cancelled', completed: 'Completed' };

/** The counts are those of the whole queue, so a partition's list shows none.
 * @param {Scope} scope @param {string | null} current @param {Api.Jobs} page */
function stateLinks(scope, current, { counts, atLeast }) {
    const titles = { '': 'All', ...((Boolean(counts.held) || current === 'held') && { held: 'Held' }), ...STATES }; // most queues have no flows
    return stateTabs(titles, current, (state) => address('queue', { ...scope, tab: 'jobs', state }), scope.partition ? null : counts, atLeast);
}

/** @param {Scope} scope @param {string} state @param {string} cause */
function causeNotice(scope, state, cause) {
    return notice('info', ['Only jobs that failed with ', el('code', '', cause),
        el('span', 'muted', `${state === 'retrying' ? ', also if their retry is due or running' : ''}. With many failures, this is a sample.`)],
    link(`Show all ${state} jobs`, 'queue', { ...scope, tab: 'jobs', state }));
}

/** The form stays outside the list, so that an update does not disturb typing. @param {Scope} scope @param {string} state */
function controls(scope, state) {
    const groups = el('div', { hidden: true });
    const form = el('form', { className: 'filters', role: 'search' }, groups,
        field('Job id', 'transactionId', { type: 'search', placeholder: 'Exact id', required: true }), el('button', '', 'Find'));
    groups.onchange = () => location.assign(address('queue', { ...scope, tab: 'jobs', state, consumerGroup: formValues(form).consumerGroup }));
    form.onsubmit = (event) => {
        event.preventDefault();
        location.assign(address('job', { ...scope, ...formValues(form) }));
    };

    /** @param {string[]} names */
    function showGroups(names) {
        if (groups.matches(':focus-within')) return;
        groups.hidden = names.length < 2;
        fill(groups, choice('Group', 'consumerGroup', Object.fromEntries(names.map((name) => [name, groupName(name)])), scope.consumerGroup));
    }
    return { form, showGroups };
}

/** @param {Scope} scope @param {string} state @param {Api.Job[]} rows @param {Map<string, Api.Job>} selected @param {boolean} partitioned
 * @param {string} cause */
function jobTable(scope, state, rows, selected, partitioned, cause) {
    // Changing all jobs in a state would reach beyond the partition that is shown.
    const { bar, boxes, deselect } = jobSelection(scope, scope.partition ? '' : state, rows, selected, cause);
    return [bar, table(rows, [
        ['Job', (job) => el('div', boxes.size > 0 ? 'job-tick' : '', boxes.get(job),
            job.transactionId ? jobLink(job.transactionId, { ...scope, ...placeOf(job) }) : el('span', 'id muted', 'No readable id'))],
        partitioned && ['Partition', ({ partition }) =>
            el('a', { className: 'id', title: partition, href: address('queue', { ...scope, tab: 'jobs', state, partition }) }, partition)],
        rows.some((job) => job.flow) && ['Flow', (job) => (job.flow ? flowLink(job.flow) : '')],
        ['State', jobBadge],
        ['Attempts', (job) => number(job.attempts), 'figure'],
        ['When', (job) => jobTiming(job, scope.queue)],
        ['Payload', (job) => payloadPreview(job, 'data')],
        ['Last error', (job) => errorPreview(job) ?? ''],
        ['', (job) => boxes.has(job) && buttons(jobButtons(scope, job, deselect)), 'actions'],
    ])];
}

/** @param {Record<string, string>} query */
export function jobListing({ queue, consumerGroup, state = '', partition = '', cause = '' }) {
    /** @type {Scope} The first answer fixes the group, so a selection never moves to another. */
    const scope = { queue, consumerGroup };
    const { form, showGroups } = controls(scope, state), selected = new Map(), nothing = empty('');
    const filter = Object.assign(exactFilter('Partition', 'partition', { partition }), { hidden: !partition });
    filter.oninput = () => {
        selected.clear();
        updateAddress({ tab: 'jobs' }); // a partition without a tab opens the diagnosis
    };

    /** @param {unknown} error */
    function explainSpread(error) {
        if (!(error instanceof ApiError) || error.answer.code !== 'not_a_job_queue') throw error;
        form.hidden = true;
        fill(nothing, 'Jobs are listed here once the option spread is null, so that each job is leased by itself. Until then, see the ',
            link('messages', 'messages', { queue }), ' and the ', link('dead letters', 'dead-letters', { queue }), '.');
    }

    const element = listing({
        filters: filter,
        async load(filters, { limit }, after) {
            scope.partition = filters.partition;
            const page = await getJobs(queue, { consumerGroup: scope.consumerGroup, ...filters, state, cause, limit, after, countLimit: COUNT_LIMIT }).catch(explainSpread);
            if (!page) return { rows: [] };
            scope.consumerGroup = page.consumerGroup ?? undefined;
            form.hidden = false;
            showGroups(page.consumerGroups);
            // A partition that has only scheduled jobs does not exist yet.
            if (page.hasPartitions || page.jobs.some(isInPartition)) filter.hidden = false;
            if (cause) fill(nothing, 'No job has this error any more.');
            else if (scope.partition) fill(nothing, `The partition ${scope.partition} has no ${state && `${state} `}jobs.`);
            else fill(nothing, state ? `No job is ${state}.` : 'This queue has no jobs.');
            const unread = page.consumerGroups.length === 0 && notice('info', 'No consumer has read this queue yet. Start a worker for it.');
            const total = scope.partition || cause || page.atLeast?.includes(state) ? undefined : page.counts[state] ?? undefined;
            return { rows: page.jobs, total, nextAfter: page.nextAfter, above: [unread, stateLinks(scope, cause ? null : state, page), cause && causeNotice(scope, state, cause)] };
        },
        render: (rows) => jobTable(scope, state, rows, selected, !filter.hidden, cause),
        nothing,
        live: true,
    });
    element.classList.add('jobs');
    element.prepend(form);
    return element;
}
