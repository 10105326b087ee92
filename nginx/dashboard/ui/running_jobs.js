// The table of the running jobs of several queues.
import { number, since } from '../core/format.js';
import { el } from './dom.js';
import { holderName } from './holder.js';
import { jobCell, progressBar, queueCell, workerLink } from './job_parts.js';
import { payloadPreview } from './payload.js';
import { table } from './table.js';

/** @param {Api.RunningJob} job */
function progressCell(job) {
    if (job.progressError) return 'Cannot be decrypted';
    return job.progress === null ? null : progressBar(job.progress) || payloadPreview(job, 'progress', 'Progress');
}

/** @param {Api.RunningJob[]} jobs */
export function runningTable(jobs, withWorker = true) {
    return el('div', 'running-jobs', table(jobs, [
        ['Job', jobCell],
        ['Queue', (row) => queueCell(row, 'running')],
        withWorker && ['Worker', (row) => (row.worker ? workerLink(row.worker, row.queue) : holderName(row.holder))],
        ['Attempt', (row) => number(row.attempts), 'figure'],
        ['Running for', (row) => since(row.startedAt), 'figure'],
        ['Payload', (row) => (row.dataOmitted ? el('span', 'muted', 'Open the job to see it.') : payloadPreview(row, 'data'))],
        ['Progress', progressCell],
    ]));
}
