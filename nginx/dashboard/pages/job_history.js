// What a job has done in one group: its progress, its result and a timeline of its attempts.
import { errorCause, runTime } from '../core/format.js';
import { isInPartition } from '../core/jobs.js';
import { show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { jobBadge, progressBar } from '../ui/job_parts.js';
import { button, card, link, notice, time } from '../ui/parts.js';
import { codeBlock, payload } from '../ui/payload.js';

const KEPT_ATTEMPTS = 20;

/** @param {string} title @param {string} error */
const sealedCard = (title, error) => card(title, notice('warn', `Cannot be decrypted: ${error}`));

/** @param {Api.Job} job */
export function progressCard(job) {
    const { progress, progressError } = job;
    if (progressError) return sealedCard('Progress', progressError);
    if (progress == null) return false;
    return card('Progress', progressBar(progress) || payload(job, 'progress'));
}

/** @param {Api.Job} job */
export function resultCard(job) {
    if (job.resultError) return sealedCard('Result', job.resultError);
    if (job.resultDropped) return card('Result', notice('warn', 'The result was larger than 64 KiB, so it was not kept.'));
    if (job.result != null) return card('Result', payload(job, 'result'));
    return job.state === 'completed' && !isInPartition(job) && card('Result', el('p', 'muted', 'The result is null, or the consumer sent none.'));
}

/** @param {string} error */
function attemptError(error) {
    const cause = errorCause(error);
    return el('p', '', el('code', '', cause), cause !== error.trim() && [' ', button('Show the whole error', () => show('Error', codeBlock(error)), 'link')]);
}

/** @param {Api.Attempt} attempt */
function attemptItem({ startedAt, endedAt, outcome, error }) {
    return el('li', '',
        el('header', '', jobBadge({ state: outcome }), time(startedAt ?? endedAt),
            startedAt && endedAt && el('span', 'muted', `ran for ${runTime(Date.parse(endedAt) - Date.parse(startedAt))}`)),
        outcome === 'expired' && el('p', 'muted', 'The lease ended before the consumer answered.'),
        error && attemptError(error));
}

/** Why attempts may be missing. @param {string} queue @param {Api.Job} job @param {boolean} enabled */
function historyNote(queue, job, enabled) {
    if (isInPartition(job)) return 'Only jobs without a partition have a history.';
    if (!enabled) return ['History is off for this queue. To record attempts, turn on jobHistory in its ', link('options', 'queue', { queue, tab: 'options' }), '.'];
    if (job.history?.length) return job.history.length >= KEPT_ATTEMPTS && `Only the last ${KEPT_ATTEMPTS} attempts are kept. An earlier one stays if it has the last error.`;
    return job.state !== 'running' && (job.attempts === 0 ? 'This job has not run.' : 'No attempt was recorded.');
}

/** @param {string} queue @param {Api.Job} job @param {boolean} enabled the queue's option jobHistory */
export function historyCard(queue, job, enabled) {
    const attempts = [...job.history ?? []], note = historyNote(queue, job, enabled);
    if (job.state === 'running') attempts.push({ startedAt: job.startedAt, endedAt: null, outcome: 'running', error: null });
    return card('History', el('div', 'stack', note && el('p', 'muted', note), attempts.length > 0 && el('ol', 'timeline', attempts.map(attemptItem))));
}
