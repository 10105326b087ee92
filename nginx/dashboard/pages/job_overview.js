// The Jobs page: what fails and what runs in all job queues.
import { updateAddress } from '../core/address.js';
import { get } from '../core/api.js';
import { count, number, since } from '../core/format.js';
import { lookBack, nextStart, pageNumber, pageParameter, startsUpTo, unseenRows } from '../core/paging.js';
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
/** @import {Start} from '../core/paging.js' */
/** @typedef {'errors' | 'queues' | 'running'} List */
/** @typedef {{queue: string, consumerGroup?: string | null, cause?: string} & Partial<Pick<Api.RunningJob, 'partition' | 'offset'>>} Row */

const PAGE_ROWS = 10;

/** @type {List[]} */
const LISTS = ['errors', 'queues', 'running'];

/** @type {Record<string, import('../core/address.js').Query>} Where a queue's page shows each kind of trouble. */
const TROUBLE_VIEWS = {
    flow_blocked: { tab: 'jobs', state: 'held' },
    dead: { tab: 'jobs', state: 'dead' },
    failing: { tab: 'diagnosis' },
};

/** An error's row also names its latest job, which changes. @param {Row} row */
const keyOf = ({ queue, consumerGroup, cause, partition, offset }) => [queue, consumerGroup, cause ?? [partition, offset]];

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
    /** Where each list's page and the earlier ones start, last first. */
    const starts = Object.fromEntries(LISTS.map((list) => [list, startsUpTo(pageNumber(query[`${list}Page`]), PAGE_ROWS)]));
    const filter = field('Queue', 'queue', { type: 'search', value: query.queue ?? '', placeholder: 'Part of a name' });
    const form = filterForm(filter, () => {
        for (const list of LISTS) settleOn(list);
        refresh();
    });

    /** @param {List} list @param {Start[]} [target] */
    function settleOn(list, target = [{ offset: 0 }]) {
        starts[list] = target;
        if (form.isConnected) updateAddress({ [`${list}Page`]: pageParameter(target) });
    }

    /** @returns {Promise<Api.JobOverview>} */
    async function load() {
        const pages = LISTS.map((list) => ({ list, start: starts[list][0] }));
        const offsets = Object.fromEntries(pages.map(({ list, start }) => [`${list}Offset`, start.offset - lookBack(start)]));
        const limit = PAGE_ROWS + Math.max(...pages.map(({ start }) => lookBack(start)));
        const overview = await get('resources/jobs', { search: formValues(form).queue, sort: 'trouble', limit, ...offsets });
        // A list starts again if it has become too short for its page.
        const shrunk = pages.filter(({ list, start }) => start.offset > 0 && overview[`${list}Total`] <= start.offset);
        for (const { list } of shrunk) settleOn(list);
        if (shrunk.length > 0) return load();
        for (const { list, start } of pages) overview[list] = unseenRows(start, overview[list], keyOf).slice(0, PAGE_ROWS);
        return overview;
    }

    /** @param {Api.JobOverview} overview @param {List} list */
    function pager(overview, list) {
        const shown = starts[list], next = nextStart(shown[0], /** @type {Row[]} */ (overview[list]), keyOf);
        const total = overview[`${list}Total`];
        /** @param {Start[]} target */
        function turnTo(target) {
            settleOn(list, target);
            refresh();
        }
        return pageFooter({ offset: shown[0].offset, end: next.offset, total, more: next.offset < total },
            () => turnTo(shown.slice(1)), () => turnTo([next, ...shown]));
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
