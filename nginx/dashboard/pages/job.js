// One job: its state in each group, its errors and its payload.
import { jobButtons } from '../actions/jobs.js';
import { path } from '../core/api.js';
import { groupName, number } from '../core/format.js';
import { errorCause, getInGroup } from '../core/jobs.js';
import { el } from '../ui/dom.js';
import { jobBadge, jobTiming } from '../ui/job_parts.js';
import { panel } from '../ui/panel.js';
import { buttons, card, facts, heading, link, time } from '../ui/parts.js';
import { codeBlock, payload } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @param {Api.JobStatus} status */
function errorCard({ consumerGroup, lastError }) {
    if (!lastError) return false;
    const cause = errorCause(lastError);
    return card(`Last error in ${groupName(consumerGroup ?? null)}`, el('div', 'stack', el('p', 'alarming', cause), cause !== lastError && codeBlock(lastError)));
}

/** @param {string} queue @param {Api.Job} job */
function details(queue, job) {
    const rows = job.groups?.length ? job.groups.map((status) => ({ ...job, ...status })) : [job];
    return el('div', 'stack job',
        card('State', table(rows, [
            ['Group', ({ consumerGroup }) => (consumerGroup ? link(groupName(consumerGroup), 'queue', { queue, consumerGroup }) : 'No worker yet')],
            ['State', jobBadge],
            ['Attempts', (row) => number(row.attempts), 'figure'],
            ['When', jobTiming],
            ['', (row) => buttons(jobButtons({ queue, consumerGroup: row.consumerGroup ?? undefined }, row)), 'actions'],
        ])),
        el('div', 'columns', card('Payload', payload(job, 'data')), card('Details', facts({
            'Pushed': time(job.createdAt),
            'Message id': job.id && job.partitionId ? link(job.id, 'message', { partitionId: job.partitionId, transactionId: job.transactionId }) : job.id,
            'Replay of': job.replayOf?.transactionId,
            'Trace id': job.traceId,
            'Producer': job.producerSub,
        }))),
        job.headers && card('Headers', payload(job, 'headers')),
        rows.map(errorCard));
}

/** @param {Record<string, string>} query */
export function jobPage({ queue, transactionId, consumerGroup, partition, offset }) {
    if (!queue || !transactionId) return heading('Job', 'The address must name a queue and a job.');
    return [
        heading(transactionId, ['Job of ', link(queue, 'queue', { queue, consumerGroup })]),
        panel(() => getInGroup(path`jobs/${queue}/${transactionId}`, { consumerGroup, partition, offset }), (job) => details(queue, job), { live: true }),
    ];
}
