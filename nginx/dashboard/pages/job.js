// One job: its state in each group, its history, its errors and its payload.
import { jobButtons } from '../actions/jobs.js';
import { loadQueue } from '../actions/queue.js';
import { address } from '../core/address.js';
import { path } from '../core/api.js';
import { errorCause, groupPhrase, number, offsetText } from '../core/format.js';
import { getInGroup, isInPartition, placeOf } from '../core/jobs.js';
import { el } from '../ui/dom.js';
import { flowLink, jobBadge, jobTiming, reasonText } from '../ui/job_parts.js';
import { panel } from '../ui/panel.js';
import { buttons, card, facts, groupLink, heading, link, navLink, time } from '../ui/parts.js';
import { codeBlock, payload } from '../ui/payload.js';
import { table } from '../ui/table.js';
import { historyCard, progressCard, resultCard } from './job_history.js';

/** @param {Api.JobStatus} status */
function errorCard({ consumerGroup, lastError }) {
    if (!lastError) return false;
    const cause = errorCause(lastError);
    return card(`Last error in ${groupPhrase(consumerGroup ?? null)}`, el('div', 'stack', el('p', 'alarming', cause), cause !== lastError && codeBlock(lastError)));
}

/** An ended job is shown for longer than its message is kept. @param {Api.Job} job */
function payloadCard(job) {
    const deleted = job.id === null && job.state !== 'dead';
    return card('Payload', deleted ? el('p', 'muted', 'Retention has deleted the payload.') : payload(job, 'data'));
}

/** @param {Api.JobFlow} flow */
function flowCard(flow) {
    const { concurrency, cooldownSeconds, after } = flow;
    return card('Flow', facts({
        'Key': flowLink(flow),
        'Jobs at once': concurrency != null && number(concurrency),
        'Cooldown': cooldownSeconds != null && `${cooldownSeconds} s`,
        'Runs after': after && `the key's other jobs have ${after}`,
    }, 'inline'));
}

/** The broker sends the history, result and progress of one group at a time. @param {string} queue @param {Api.Job} job */
function groupTabs(queue, job) {
    const { groups = [], transactionId } = job;
    return groups.length > 1 && el('nav', { className: 'tabs', ariaLabel: 'Group' }, groups.map(({ consumerGroup = null }) =>
        navLink(`In ${groupPhrase(consumerGroup)}`, address('job', { queue, transactionId, consumerGroup, ...placeOf(job) }), consumerGroup === job.consumerGroup)));
}

/** @param {string} queue @param {Api.Job} job @param {Api.Queue} found */
function details(queue, job, { options }) {
    const rows = job.groups?.length ? job.groups.map((status) => ({ ...job, ...(status.consumerGroup !== job.consumerGroup && { worker: undefined, holder: undefined }), ...status })) : [job];
    return el('div', 'stack job',
        card('State', table(rows, [
            ['Group', ({ consumerGroup }) => (consumerGroup ? groupLink(queue, consumerGroup) : 'No consumer yet')],
            ['State', (row) => [jobBadge(row), row.reason && el('p', 'muted', reasonText(row.reason))]],
            ['Attempts', (row) => number(row.attempts), 'figure'],
            ['When', (row) => jobTiming(row, queue)],
            ['', (row) => buttons(jobButtons({ queue, consumerGroup: row.consumerGroup ?? undefined }, row)), 'actions'],
        ])),
        job.flow && flowCard(job.flow),
        groupTabs(queue, job),
        progressCard(job),
        resultCard(job),
        historyCard(queue, job, options.jobHistory === true),
        el('div', 'columns', payloadCard(job), card('Details', facts({
            'Pushed': time(job.createdAt),
            'Partition': isInPartition(job) && link(job.partition, 'queue', { queue, tab: 'jobs', consumerGroup: job.consumerGroup, partition: job.partition }),
            'Offset': job.offset !== null && offsetText(job.offset),
            'Message id': job.id && job.partitionId ? link(job.id, 'message', { partitionId: job.partitionId, transactionId: job.transactionId }) : job.id,
            'Replay of': job.replayOf?.transactionId,
            'Trace id': job.traceId,
            'Producer': job.producerSub,
        }))),
        job.headers && card('Headers', payload(job, 'headers')),
        rows.map(errorCard));
}

/** @param {Record<string, string>} query */
export function jobPage({ queue, transactionId, consumerGroup, partition, offset, cancelledId, createdAt }) {
    if (!queue || !transactionId) return heading('Job', 'The address must name a queue and a job.');
    /** @type {import('../core/address.js').Query} An id can lead to another job later, so the page stays with the first. */
    let place = { partition, offset, cancelledId, createdAt };

    async function loadJob() {
        const job = await getInGroup(path`jobs/${queue}/${transactionId}`, { consumerGroup, ...place });
        if (place.offset === undefined) place = placeOf(job);
        return job;
    }
    return [
        heading(transactionId, ['Job of ', link(queue, 'queue', { queue, consumerGroup })]),
        panel(() => Promise.all([loadJob(), loadQueue(queue)]),
            ([job, found]) => details(queue, job, found), { live: true }),
    ];
}
