// The cells that show a job in a table.
import { address } from '../core/address.js';
import { duration, localTime, percent, runTime } from '../core/format.js';
import { errorCause, jobOffset } from '../core/jobs.js';
import { show } from './dialog.js';
import { el } from './dom.js';
import { button, messageLink } from './parts.js';
import { codeBlock } from './payload.js';

/** @param {string} transactionId @param {import('../core/address.js').Query} query */
export const jobLink = (transactionId, query) => el('a', { className: 'id', title: transactionId, href: address('job', { ...query, transactionId }) }, transactionId);

/** @param {{queue: string, partitionId: string, transactionId: string | null, consumerGroup?: string}} message */
export function jobOrMessageLink({ queue, partitionId, transactionId, consumerGroup }) {
    const offset = jobOffset(partitionId);
    return transactionId && offset >= 0 ? jobLink(transactionId, { queue, consumerGroup, partition: 'Default', offset }) : messageLink(partitionId, transactionId);
}

/** @type {Record<string, string>} */
const TONES = { running: 'info', retrying: 'warn', dead: 'bad', completed: 'good', failed: 'bad', expired: 'warn' };

/** @type {Record<string, string>} */
const REASONS = {
    purged: 'It failed, and its dead letter was purged.',
    expired: 'It failed, and its dead letter was deleted because of its age.',
    replayed: 'It failed, and its dead letter was replayed under a new id.',
    dropped: 'It failed, and was dropped because dead letters were off.',
    skipped: 'No consumer completed it: a seek passed it, or the group subscribed later.',
};

/** @param {Api.JobStatus['reason']} reason */
export const reasonText = (reason) => REASONS[reason ?? ''] ?? '';

/** A job's state, or an attempt's outcome. @param {Pick<Api.JobStatus, 'state' | 'reason'>} job */
export function jobBadge({ state, reason }) {
    return el('span', { className: `badge ${TONES[state] ?? ''}`, title: reasonText(reason) }, reason ? `${state}: ${reason}` : state);
}

/** @param {Api.JobStatus} job */
export const errorPreview = ({ lastError }) => lastError && button(errorCause(lastError), () => show('Last error', codeBlock(lastError)), 'preview');

/** A bar, if the progress is a percentage. @param {unknown} progress */
export function progressBar(progress) {
    return typeof progress === 'number' && progress >= 0 && progress <= 100
        && el('div', 'job-progress', el('progress', { max: 100, value: progress, ariaLabel: 'Progress' }), percent(progress));
}

/** The time that matters in the job's state, and how long an ended job ran. @param {Api.Job} job */
export function jobTiming({ state, runAt, startedAt, failedAt, cancelledAt, endedAt, createdAt, durationMs }) {
    const own = { scheduled: runAt, retrying: runAt, running: startedAt, dead: failedAt, cancelled: cancelledAt, completed: endedAt }[state], at = own ?? createdAt;
    if (!at) return null;
    const seconds = (Date.now() - Date.parse(at)) / 1000, age = duration(Math.max(seconds, 0));
    const next = seconds < 0 ? `runs in ${duration(-seconds)}` : 'due now';
    const past = { running: `running for ${age}`, dead: `failed ${age} ago`, cancelled: `cancelled ${age} ago`, completed: `ended ${age} ago` }[state];
    const text = own ? past ?? next : `pushed ${age} ago`;
    return [el('time', { dateTime: at, title: localTime(at) }, text), durationMs != null && el('div', 'muted', `ran for ${runTime(durationMs)}`)];
}
