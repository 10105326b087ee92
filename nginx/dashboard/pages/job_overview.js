// The Jobs page: what fails and what runs in all job queues.
import { get } from '../core/api.js';
import { count, number, since } from '../core/format.js';
import { BAD_COLOR, GOOD_COLOR, timeChart } from '../ui/chart.js';
import { show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { jobCell, queueCell } from '../ui/job_parts.js';
import { filterForm, pageFooter } from '../ui/listing.js';
import { panel, refresh } from '../ui/panel.js';
import { badge, button, card, countLink, empty, field, formValues, heading, link, notice } from '../ui/parts.js';
import { codeBlock } from '../ui/payload.js';
import { runningTable } from '../ui/running_jobs.js';
import { table } from '../ui/table.js';

/** @import {Content} from '../ui/dom.js' */
/** @typedef {'errors' | 'queues' | 'running'} List */

const PAGE_ROWS = 10;

/** @type {List[]} */
const LISTS = ['errors', 'queues', 'running'];

/** @type {Record<string, import('../core/address.js').Query>} Where a queue's page shows each kind of trouble. */
const TROUBLE_VIEWS = {
    flow_blocked: { tab: 'jobs', state: 'held' },
    dead: { tab: 'jobs', state: 'dead' },
    failing: { tab: 'diagnosis' },
};

/** @param {string} text */
const note = (text) => el('p', 'muted footnote', text);

/** @param {Api.JobError} error @param {'retrying' | 'dead' | 'dropped'} state @param {string} page @param {import('../core/address.js').Query} query */
function errorCount(error, state, page, query) {
    const { queue, consumerGroup, cause, atLeast } = error, text = number(error[state]) + (atLeast.includes(state) ? '+' : '');
    return countLink(error[state], page, { queue, consumerGroup, cause, ...query }, text);
}

/** @param {Api.JobOverview} overview @param {Content} pager */
function errorCard({ errors, errorsSampled }, pager) {
    return card('Failing, by error',
        errorsSampled && notice('info', 'This is a sample of the retries and the newest dead jobs. A count with + may be higher, and other errors may exist.'),
        errors.length === 0 ? empty(errorsSampled ? 'No job in the sample has failed.' : 'No job is failing.') : table(errors, [
            ['Error', ({ cause, lastError }) => (lastError ? button(cause, () => show('Latest error', codeBlock(lastError)), 'preview') : cause)],
            ['Queue', (row) => queueCell(row)],
            ['Retrying', (row) => errorCount(row, 'retrying', 'queue', { tab: 'jobs', state: 'retrying' }), 'figure'],
            ['Dead', (row) => errorCount(row, 'dead', 'reason', {}), 'figure'],
            errors.some((row) => row.dropped > 0) && ['Recently dropped', (row) => errorCount(row, 'dropped', 'queue', { tab: 'jobs', state: 'cancelled' }), 'figure'],
            ['Last failure', (row) => `${since(row.lastFailedAt)} ago`, 'figure'],
            ['Latest job', jobCell],
        ]),
        pager);
}

/** @param {Api.JobOverview} overview @param {Content} pager */
function runningCard({ running, runningSampled, sampleSize }, pager) {
    return card('Running',
        runningSampled && notice('info', `Jobs in named partitions are a sample, from ${count(sampleSize, 'partition')} of each group. More may be running.`),
        running.length === 0 ? empty(runningSampled ? 'No job in the sample is running.' : 'No job is running.') : runningTable(running),
        pager);
}

/** @param {Api.JobOverview['queues'][number]} row */
function troubleBadges({ queue, consumerGroup, trouble = [] }) {
    return trouble.filter((kind) => kind in TROUBLE_VIEWS)
        .flatMap((kind) => [' ', link(badge(kind), 'queue', { queue, consumerGroup, ...TROUBLE_VIEWS[kind] })]);
}

/** @param {Api.JobOverview} overview @param {Content} pager */
function queueCard({ queues }, pager) {
    /** @type {(title: string) => import('../ui/table.js').Column<Api.JobOverview['queues'][number]>} */
    const figure = (title, state = title.toLowerCase()) => [title,
        ({ queue, consumerGroup, counts }) => countLink(counts && (counts[state] ?? 0), 'queue', { queue, consumerGroup, tab: 'jobs', state }), 'figure'];
    return card('Job queues',
        table(queues, [
            ['Queue', (row) => [...queueCell(row, undefined, troubleBadges(row)), row.consumerGroup === null && el('div', 'muted', 'No consumer yet')]],
            queues.some(({ counts }) => counts?.held) && figure('Held'),
            ...['Scheduled', 'Ready', 'Running', 'Retrying', 'Dead'].map((title) => figure(title)),
        ]),
        pager,
        note('Queues with trouble come first. The counts are measured about once a minute; open a queue for its current ones.'));
}

/** @param {Record<string, string>} query */
export function jobOverviewPage(query) {
    const chart = timeChart(['Completed', 'Failed'], [GOOD_COLOR, BAD_COLOR]);
    const history = card('Jobs per minute', chart.element, note('A job has failed here once it is dead or dropped. The chart is up to two minutes behind.'));
    const offsets = { errors: 0, queues: 0, running: 0 };
    const filter = field('Queue', 'queue', { type: 'search', value: query.queue ?? '', placeholder: 'Part of a name' });
    const form = filterForm(filter, () => {
        for (const list of LISTS) offsets[list] = 0;
        refresh();
    });

    /** @returns {Promise<Api.JobOverview>} */
    async function load() {
        const starts = Object.fromEntries(LISTS.map((list) => [`${list}Offset`, offsets[list]]));
        /** @type {Api.JobOverview} */
        const overview = await get('resources/jobs', { search: formValues(form).queue, sort: 'trouble', limit: PAGE_ROWS, ...starts });
        // A list starts again if it has become too short for its page.
        const shrunk = LISTS.filter((list) => offsets[list] > 0 && overview[list].length === 0);
        for (const list of shrunk) offsets[list] = 0;
        return shrunk.length > 0 ? load() : overview;
    }

    /** @param {Api.JobOverview} overview @param {List} list */
    function pager(overview, list) {
        const offset = offsets[list];
        const end = offset + overview[list].length;
        const total = overview[`${list}Total`];
        /** @param {number} target */
        function turnTo(target) {
            offsets[list] = target;
            refresh();
        }
        return pageFooter({ offset, end, total, more: end < total }, () => turnTo(offset - PAGE_ROWS), () => turnTo(end));
    }

    /** @param {Api.JobOverview} overview */
    function render(overview) {
        const { queue } = formValues(form);
        if (overview.queuesTotal === 0) {
            return card('Job queues', empty(queue ? `There is no job queue named ${queue}, or with that in its name.` : 'There are no job queues yet. To make one, create a queue with the profile jobs.'));
        }
        chart.add(overview.minutes.map(({ minute, completed, failed }) => [Date.parse(minute), completed, failed]));
        return el('div', 'stack job-overview', history,
            errorCard(overview, pager(overview, 'errors')),
            queueCard(overview, pager(overview, 'queues')),
            runningCard(overview, pager(overview, 'running')));
    }

    return [
        heading('Jobs', 'What fails and what runs in all job queues.', form),
        panel(load, render, { live: true }),
    ];
}
