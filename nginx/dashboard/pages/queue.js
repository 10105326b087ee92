// One queue, with a tab for each of its aspects.
import { endLease } from '../actions/head.js';
import { editLimits, editOptions, mayConfigure, setQueuePaused } from '../actions/options.js';
import { clearQueue, deleteQueue, loadQueue } from '../actions/queue.js';
import { address } from '../core/address.js';
import { get, path } from '../core/api.js';
import { duration, number } from '../core/format.js';
import { isJobQueue } from '../core/jobs.js';
import { isAdmin } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el, fill } from '../ui/dom.js';
import { groupOptionTable } from '../ui/group_options.js';
import { holderName } from '../ui/holder.js';
import { listing, searchAndSort } from '../ui/listing.js';
import { describeOptions, optionValue } from '../ui/option_values.js';
import { panel } from '../ui/panel.js';
import { buttons, deadLetterLink, facts, groupLink, heading, link, navLink, readerLink, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { diagnosis } from './diagnosis.js';
import { groupListing } from './groups.js';
import { jobListing } from './jobs.js';
import { queueAlarms } from './queue_notices.js';
import { queueSummary } from './queue_summary.js';
import { pushButton } from './queues.js';
import { workerListing } from './workers.js';

/** @param {Record<string, string>} query */
function partitionListing({ queue, ...query }) {
    return listing({
        filters: searchAndSort(query),
        async load(filters, page) {
            const { partitions, total } = await get('resources/partitions', { queue, ...filters, ...page, count: true });
            return { rows: /** @type {Api.Partition[]} */ (partitions), total };
        },
        render: (rows) => table(rows, [
            ['Partition', (row) => link(row.name, 'queue', { queue, partition: row.name })],
            ['Pending', (row) => number(row.messages.pending), 'figure'],
            ['Oldest pending', (row) => duration(row.messages.pending > 0 ? row.oldestSeconds : null), 'figure'],
            ['Leased', (row) => number(row.messages.processing), 'figure'],
            ['Dead letters', (row) => deadLetterLink(row.messages.deadLetter, { queue, partition: row.name }), 'figure'],
            ['Stored', (row) => link(number(row.messages.total), 'messages', { queue, partition: row.name }), 'figure'],
            ['Last push', (row) => time(row.lastWriteAt), 'figure'],
        ]),
        keyOf: (row) => row.name,
        nothing: 'No partitions found.',
        live: true,
    });
}

/** @param {Record<string, string>} query */
function leaseListing({ queue }) {
    return listing({
        async load(_, page) {
            /** @type {Api.Leases} */
            const { leases, total } = await get(path`resources/queues/${queue}/leases`, page);
            return { rows: leases, total };
        },
        render: (rows) => table(rows, [
            ['Partition', (row) => link(row.partition, 'queue', { queue, partition: row.partition, consumerGroup: row.consumerGroup })],
            ['Group', (row) => groupLink(queue, row.consumerGroup, row.partition)],
            ['Holder', (row) => holderName(row.holder)],
            ['Messages', (row) => number(row.messages), 'figure'],
            ['Running for', (row) => duration(row.ageSeconds), 'figure'],
            ['Expires', (row) => time(row.expiresAt), 'figure'],
            ['', (row) => readerLink(row) || (isAdmin() && action('End lease', () => endLease(queue, row))), 'actions'],
        ]),
        nothing: 'No consumer holds a lease.',
        live: true,
    });
}

/** @param {Record<string, string>} query */
function optionList({ queue }) {
    return el('div', 'card options', panel(() => Promise.all([loadQueue(queue), describeOptions()]), ([{ options, groupOptions }, described]) => [
        mayConfigure(options) && buttons(action('Edit options', () => editOptions(queue)), action('Edit limits', () => editLimits(queue))),
        facts(Object.fromEntries(Object.entries(options).map(([name, value]) => [name, optionValue(described, name, value)]))),
        groupOptions && groupOptionTable(queue, groupOptions, described),
    ]));
}

const LINKS = [['Browse messages', 'messages'], ['Search messages', 'search'], ['Browse timers', 'timers'], ['Browse schedules', 'schedules']];

/** @type {(jobs: boolean) => {tab: string, title: string, render: typeof diagnosis, hidden?: boolean}[]} */
const tabsOf = (jobs) => [
    { tab: 'jobs', title: 'Jobs', render: jobListing, hidden: !jobs },
    { tab: 'diagnosis', title: 'Diagnosis', render: (query, latest) => diagnosis(query, latest, !jobs) },
    { tab: 'workers', title: 'Job workers', render: (query) => workerListing(query), hidden: !jobs },
    { tab: 'groups', title: 'Groups', render: (query) => groupListing(query, !jobs) },
    { tab: 'leases', title: 'Leases', render: leaseListing, hidden: jobs },
    { tab: 'partitions', title: 'Partitions', render: partitionListing, hidden: jobs },
    { tab: 'options', title: 'Options', render: optionList },
];

/** @param {Record<string, string>} query */
export function queuePage(query) {
    const { queue } = query;
    if (!queue) return heading('Queue', 'The dashboard cannot show a queue without a name.');
    const pause = Object.assign(action('Pause', () => setQueuePaused(queue, true)), { hidden: true });
    const { element, latest } = queueSummary(queue, pause, ({ options }) => showTabs(isJobQueue(options))), content = el('div', 'stack');
    /** @type {boolean | undefined} */
    let shownForJobs;

    /** An address can still open a hidden tab. @param {boolean} jobs */
    function showTabs(jobs) {
        if (jobs === shownForJobs) return;
        shownForJobs = jobs;
        const tabs = tabsOf(jobs), [jobsTab, diagnosisTab] = tabs;
        const wanted = query.tab ?? (!jobs && query.state === 'running' && 'leases'); // a count does not know its queue's kind
        const current = tabs.find(({ tab }) => tab === wanted) ?? (jobs && !query.partition ? jobsTab : diagnosisTab);
        content.dataset.tab = current.tab;
        fill(content, el('nav', { className: 'tabs', ariaLabel: 'Queue' }, tabs.filter((entry) => !entry.hidden || entry === current)
            .map(({ tab, title }) => navLink(title, address('queue', { queue, tab }), tab === current.tab))),
        jobs && current !== diagnosisTab && queueAlarms(queue, current.tab), current.render(query, latest));
    }

    // The tabs may work without the summary, unless there is no such queue.
    latest().catch(({ status }) => status !== 404 && showTabs(shownForJobs ?? false));
    return [
        heading(queue, LINKS.flatMap(([text, page]) => [' · ', link(text, page, { queue })]).slice(1),
            isAdmin() && [action('Clear', () => clearQueue(queue), 'danger'), action('Delete', () => deleteQueue(queue), 'danger')],
            pause, pushButton(queue)),
        element,
        content,
    ];
}
