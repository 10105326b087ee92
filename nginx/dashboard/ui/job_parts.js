// The cells that show a job in a table.
import { address } from '../core/address.js';
import { DEFAULT_GROUP, duration, errorCause, localTime, number, percent, runTime } from '../core/format.js';
import { jobOffset, placeOf } from '../core/jobs.js';
import { session } from '../core/session.js';
import { show } from './dialog.js';
import { el } from './dom.js';
import { holderName } from './holder.js';
import { badge, button, messageLink, noWorkerBadge, queueLink } from './parts.js';
import { codeBlock } from './payload.js';

/** @param {string} transactionId @param {import('../core/address.js').Query} query */
export const jobLink = (transactionId, query) => el('a', { className: 'id', title: transactionId, href: address('job', { ...query, transactionId }) }, transactionId);

/** @param {{queue: string, partitionId: string, transactionId: string | null, consumerGroup?: string, offset?: number | null}} message */
export function jobOrMessageLink({ queue, partitionId, transactionId, consumerGroup, offset: place }) {
    const offset = jobOffset(partitionId);
    return transactionId && offset >= 0 ? jobLink(transactionId, { queue, consumerGroup, partition: 'Default', offset }) : messageLink(partitionId, transactionId, place);
}

/** @param {Api.JobPlace | Api.FlowJob} job */
export function jobCell(job) {
    const { queue, consumerGroup, transactionId, offset } = job;
    return transactionId ? jobLink(transactionId, { queue, consumerGroup, ...placeOf(job) }) : el('span', 'id muted', offset == null ? 'No readable id' : `Offset ${offset}`);
}

/** @param {{pausedBy?: string}} row */
const pauseBadge = ({ pausedBy }) => (pausedBy ? [' ', badge(`${pausedBy}_paused`)] : []);

/** @param {{queue: string, consumerGroup?: string | null, noWorker?: boolean, pausedBy?: string}} row @param {string} [state]
 * @param {(string | HTMLElement)[]} [badges] */
export function queueCell({ queue, consumerGroup, noWorker, pausedBy }, state, badges) {
    return [queueLink(queue, { consumerGroup, tab: 'jobs', state }), noWorkerBadge(queue, { noWorker }), pauseBadge({ pausedBy }), badges,
        consumerGroup && consumerGroup !== DEFAULT_GROUP && el('div', 'muted', consumerGroup)];
}

/** @param {Api.WorkerName} worker @param {string} queue */
export function workerLink({ id, host, pid }, queue) {
    return el('a', { className: 'id', title: `${host}, pid ${pid}`, href: address('worker', { id, queue }) }, host, el('span', 'muted', ` pid ${pid}`));
}

/** A key spans queues, so a token that is confined to some cannot open it. @param {Api.JobFlow} flow */
export function flowLink({ key }) {
    const shown = { className: 'id', title: key };
    return session.caller?.confined ? el('span', shown, key) : el('a', { ...shown, href: address('flow', { key }) }, key);
}

/** A link with a count for each state. The state '' stands for all.
 * @param {Record<string, string>} titles by state @param {string | null} current @param {(state: string) => string} addressOf
 * @param {Api.Jobs['counts'] | null} counts @param {string[]} atLeast the states whose counts were cut short */
export function stateTabs(titles, current, addressOf, counts, atLeast = []) {
    const total = Object.keys(titles).reduce((sum, state) => sum + (counts?.[state] ?? 0), 0);
    /** @param {string} state */
    const amount = (state) => number(state ? counts?.[state] ?? 0 : total) + ((state ? atLeast.includes(state) : atLeast.length > 0) ? '+' : '');
    return el('nav', { className: 'job-states', ariaLabel: 'States' }, Object.entries(titles).map(([state, title]) =>
        el('a', { href: addressOf(state), ariaCurrent: state === current ? 'page' : null },
            title, counts && counts[state] !== null && [' ', el('strong', TONES[state] === 'bad' && counts[state] ? 'alarming' : '', amount(state))])));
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

/** A job's state, or an attempt's outcome. @param {Pick<Api.JobStatus, 'state' | 'reason' | 'pausedBy'>} job */
export function jobBadge({ state, reason, pausedBy }) {
    return [el('span', { className: `badge ${TONES[state] ?? ''}`, title: reasonText(reason) }, reason ? `${state}: ${reason}` : state), ...pauseBadge({ pausedBy })];
}

/** @param {{lastError?: string | null}} job */
export const errorPreview = ({ lastError }) => lastError && button(errorCause(lastError), () => show('Last error', codeBlock(lastError)), 'preview');

/** A bar, if the progress is a percentage. @param {unknown} progress */
export function progressBar(progress) {
    return typeof progress === 'number' && progress >= 0 && progress <= 100
        && el('div', 'job-progress', el('progress', { max: 100, value: progress, ariaLabel: 'Progress' }), percent(progress));
}

/** @param {Api.JobFlow} flow */
function waitText({ waitsFor, concurrency, inCooldown, cooldownSeconds }) {
    if (waitsFor === 'failure') return el('div', 'alarming', 'blocked by a failed job');
    if (waitsFor === 'jobs') return el('div', 'wait', 'waits for other jobs');
    if (inCooldown) return el('div', 'wait', 'waits for a cooldown', cooldownSeconds != null && el('div', 'muted', `${runTime(cooldownSeconds * 1000)} after each job`));
    return el('div', 'wait', 'waits for a place', concurrency != null && el('div', 'muted', `${number(concurrency)} at once`));
}

/** The time that matters in the job's state, what a held job waits for, who runs a job, and how long an ended one ran.
 * @param {Api.Job} job @param {string} queue */
export function jobTiming({ state, runAt, startedAt, failedAt, cancelledAt, endedAt, createdAt, durationMs, flow, worker, holder }, queue) {
    if (state === 'held' && flow) return [waitText(flow), runAt && el('div', 'muted', `not before ${localTime(runAt)}`)];
    const own = { scheduled: runAt, retrying: runAt, running: startedAt, dead: failedAt, cancelled: cancelledAt, completed: endedAt }[state], at = own ?? createdAt;
    if (!at) return null;
    const seconds = (Date.now() - Date.parse(at)) / 1000, age = duration(Math.max(seconds, 0));
    const next = seconds < 0 ? `runs in ${duration(-seconds)}` : 'due now';
    const past = { running: `running for ${age}`, dead: `failed ${age} ago`, cancelled: `cancelled ${age} ago`, completed: `ended ${age} ago` }[state];
    const text = own ? past ?? next : `pushed ${age} ago`;
    return [el('time', { dateTime: at, title: localTime(at) }, text), state === 'running' && (worker ? workerLink(worker, queue) : holderName(holder)),
        durationMs != null && el('div', 'muted', `ran for ${runTime(durationMs)}`)];
}
