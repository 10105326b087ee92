// The Jobs page: what fails and what runs in all job queues.
import { get } from '../core/api.js';
import { count, number, since } from '../core/format.js';
import { BAD_COLOR, GOOD_COLOR, timeChart } from '../ui/chart.js';
import { show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { jobCell, queueCell } from '../ui/job_parts.js';
import { filterForm, queueFilter } from '../ui/listing.js';
import { panel, refresh } from '../ui/panel.js';
import { button, card, countLink, empty, formValues, heading, notice } from '../ui/parts.js';
import { codeBlock } from '../ui/payload.js';
import { runningTable } from '../ui/running_jobs.js';
import { table } from '../ui/table.js';

/** @param {string} text */
const note = (text) => el('p', 'muted footnote', text);

/** @param {number} shown @param {number} total @param {string} which */
const rest = (shown, total, which) => shown < total && note(`These are the ${number(shown)} of ${number(total)} ${which}. Choose a queue to see others.`);

/** @param {Api.JobError} error @param {'retrying' | 'dead' | 'dropped'} state @param {string} page @param {import('../core/address.js').Query} query */
function errorCount(error, state, page, query) {
    const { queue, consumerGroup, cause, atLeast } = error, text = number(error[state]) + (atLeast.includes(state) ? '+' : '');
    return countLink(error[state], page, { queue, consumerGroup, cause, ...query }, text);
}

/** @param {Api.JobOverview} overview */
function errorCard({ errors, errorsTotal, errorsSampled }) {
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
        rest(errors.length, errorsTotal, 'errors that are most frequent, recent ones first'));
}

/** @param {Api.JobOverview} overview */
function runningCard({ running, runningTotal, runningSampled, sampleSize }) {
    return card('Running',
        runningSampled && notice('info', `Jobs in named partitions are a sample, from ${count(sampleSize, 'partition')} of each group. More may be running.`),
        running.length === 0 ? empty(runningSampled ? 'No job in the sample is running.' : 'No job is running.') : runningTable(running),
        rest(running.length, runningTotal, 'jobs that have run longest'));
}

/** @param {Api.JobOverview} overview */
function queueCard({ queues, queuesTotal }) {
    /** @type {(title: string) => import('../ui/table.js').Column<Api.JobOverview['queues'][number]>} */
    const figure = (title, state = title.toLowerCase()) => [title,
        ({ queue, consumerGroup, counts }) => countLink(counts && (counts[state] ?? 0), 'queue', { queue, consumerGroup, tab: 'jobs', state }), 'figure'];
    return card('Job queues',
        table(queues, [
            ['Queue', (row) => [...queueCell(row), row.consumerGroup === null && el('div', 'muted', 'No consumer yet')]],
            queues.some(({ counts }) => counts?.held) && figure('Held'),
            ...['Scheduled', 'Ready', 'Running', 'Retrying', 'Dead'].map((title) => figure(title)),
        ]),
        note('These counts are measured about once a minute. Open a queue for its current ones.'),
        rest(queues.length, queuesTotal, 'groups with the most open jobs'));
}

/** @param {Record<string, string>} query */
export function jobOverviewPage(query) {
    const chart = timeChart(['Completed', 'Failed'], [GOOD_COLOR, BAD_COLOR]);
    const history = card('Jobs per minute', chart.element, note('A job has failed here once it is dead or dropped. The chart is up to two minutes behind.'));
    const form = filterForm(queueFilter(query), () => refresh());

    /** @param {Api.JobOverview} overview */
    function render(overview) {
        const { queue } = formValues(form);
        if (overview.queuesTotal === 0) {
            return card('Job queues', empty(queue ? `There is no job queue named ${queue}.` : 'There are no job queues yet. To make one, create a queue with the profile jobs.'));
        }
        chart.add(overview.minutes.map(({ minute, completed, failed }) => [Date.parse(minute), completed, failed]));
        return el('div', 'stack job-overview', history, errorCard(overview), runningCard(overview), queueCard(overview));
    }

    return [
        heading('Jobs', 'What fails and what runs in all job queues.', form),
        panel(() => get('resources/jobs', formValues(form)), render, { live: true }),
    ];
}
