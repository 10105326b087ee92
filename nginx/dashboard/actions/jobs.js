// Runs, replays, moves and cancels jobs: one, a selection, or all in a state.
import { ApiError, path, post } from '../core/api.js';
import { count, errorText, groupPhrase, number } from '../core/format.js';
import { isTimer, placeOf } from '../core/jobs.js';
import { mayWrite } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { refresh } from '../ui/panel.js';
import { field, notice } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @typedef {{queue: string, consumerGroup?: string}} Scope */
/** @typedef {typeof CHANGES[number]} Change */

/** `states` are those that allow the change. */
const CHANGES = [
    { label: 'Run now', verb: 'Run', done: 'Released', route: 'run', states: ['held', 'scheduled', 'retrying'], effect: 'The wait ends now.' },
    { label: 'Replay', verb: 'Replay', done: 'Replayed', route: 'run', states: ['dead'], effect: 'A replayed job gets all its retries again.' },
    { label: 'Move', verb: 'Move', done: 'Moved', route: 'move', states: ['held', 'scheduled', 'retrying'], effect: 'A time that has passed means now.' },
    { label: 'Cancel', verb: 'Cancel', done: 'Cancelled', route: 'cancel', states: ['held', 'scheduled', 'ready', 'retrying'], effect: 'A cancelled job does not run.' },
];
const RUNNING_EFFECT = 'A running job is not delivered again, and its ack is refused. What it has done so far is not undone, and its consumer may go on until it notices.';
/** @type {Record<string, string>} By route. */
const HELD_EFFECTS = {
    run: "A held job starts even above its key's limit, or before the jobs that it waits for.",
    move: 'A held job still waits for its key.',
    cancel: 'It counts as failed in its flow, so a job that waits for it to complete stays held.',
};

/** What the user may do with a job, or with all jobs in a state. @param {Pick<Api.Job, 'state' | 'canCancel'> & Partial<Api.Job>} job */
export function changesFor(job) {
    const { state, canCancel } = job;
    if (state === 'scheduled' && !isTimer(job)) return CHANGES.filter(({ route }) => mayWrite() && route === 'cancel' && canCancel);
    return CHANGES.filter(({ route, states }) => mayWrite() && (route === 'cancel' && canCancel !== undefined ? canCancel : states.includes(state)));
}

/** @param {Change} change @param {Scope} scope @param {number} amount @param {string[]} states */
function question({ verb, route, effect }, { consumerGroup }, amount, states) {
    const confirm = `${verb} ${count(amount, 'job')}`;
    const body = el('p', '', states.includes('running') ? RUNNING_EFFECT : effect,
        consumerGroup && states.some((state) => state !== 'scheduled' && state !== 'held') && ` This applies to ${groupPhrase(consumerGroup, 'the group ')}.`,
        states.includes('scheduled') && ' A scheduled job changes for all groups.',
        states.includes('held') && ` ${HELD_EFFECTS[route]}`);
    return { title: `${confirm}?`, body, confirm, dismiss: 'Back', danger: route === 'cancel' };
}

/** @param {Change} change @param {Scope} scope @param {Api.Job[]} jobs @param {(job: Api.Job) => unknown} [changed] */
function changeEach(change, scope, jobs, changed) {
    const { queue, consumerGroup } = scope, asked = question(change, scope, jobs.length, jobs.map((job) => (job.state === 'scheduled' && !isTimer(job) ? 'ready' : job.state)));
    ask({
        ...asked,
        body: [el('pre', '', jobs.map(({ transactionId, state }) => (state === 'running' ? `${transactionId} (running)` : transactionId)).join('\n')), asked.body,
            change.route === 'move' && field('New time', 'deliverAt', { type: 'datetime-local', step: '1', required: true, value: jobs[0].runAt ?? '' })],
        async run(values, progress) {
            /** @type {{job: Api.Job, reason: string}[]} */
            const failures = [];
            let done = 0;
            for (const job of jobs) {
                if (!progress(`${number(done)} of ${number(jobs.length)} done…`)) break;
                try {
                    // Without a group, the broker refuses a job that has become due for several of them meanwhile.
                    const group = isTimer(job) ? {} : { consumerGroup };
                    // A job that has started since the user saw it is refused too.
                    const running = job.state === 'running' ? { running: true } : {};
                    await post(path`jobs/${queue}/${job.transactionId ?? ''}/${change.route}`, { ...values, ...group, ...running, ...placeOf(job) });
                    changed?.(job);
                    done++;
                } catch (error) {
                    const due = isTimer(job) && error instanceof ApiError && error.answer.code === 'group_required';
                    failures.push({ job, reason: due ? `It is no longer ${job.state}. Change it in each group.` : errorText(error) });
                    if (error instanceof ApiError && error.status === 0) break; // each further job would wait for the timeout
                }
            }
            if (failures.length === 0) return `${change.done} ${count(done, 'job')}.`;
            refresh();
            // The dialog keeps the user's input for another try.
            if (done === 0) throw new Error([...new Set(failures.map(({ reason }) => reason))].join(' · '));
            return () => show(`${change.done} ${number(done)} of ${count(jobs.length, 'job')}`,
                table(failures, [['Job', (row) => row.job.transactionId], ['Why it failed', (row) => row.reason]]));
        },
    });
}

/** @param {Change} change @param {Scope} scope @param {string} state @param {string} cause of their error; '' = any */
async function changeAll(change, scope, state, cause) {
    const target = path`jobs/${scope.queue}`, request = { action: change.route, state, consumerGroup: scope.consumerGroup, cause: cause || undefined };
    const plan = await post(target, { ...request, dryRun: true });
    const asked = question(change, scope, plan.count, [state]);
    const obstacle = state === 'dead' ? 'a dead letter without a payload cannot be replayed'
        : change.route === 'run' ? 'a job that delayedProcessing holds cannot run early' : 'a message that waits in an ordered partition cannot be cancelled';
    ask({
        ...asked,
        body: [cause && el('p', '', 'Only those that failed with ', el('code', '', cause)), asked.body, plan.skipped > 0 && notice('warn', `This leaves out ${count(plan.skipped, 'job')}, because ${obstacle}.`)],
        title: `${change.verb} all ${state} jobs${cause && ' with this error'}?`,
        async run() {
            const result = await post(target, { ...request, cutoff: plan.cutoff });
            return `${change.done} ${count(result.count, 'job')}.${result.skipped > 0 ? ` ${count(result.skipped, 'job')} could not be changed.` : ''}`;
        },
    });
}

/** @param {Scope} scope @param {Api.Job} job @param {(job: Api.Job) => unknown} [changed] */
export function jobButtons(scope, job, changed) {
    return job.transactionId ? changesFor(job).map((change) => action(change.label, () => changeEach(change, scope, [job], changed))) : [];
}

/** Each button acts on the jobs that allow it. @param {Scope} scope @param {Api.Job[]} jobs @param {(job: Api.Job) => unknown} changed */
export function selectionButtons(scope, jobs, changed) {
    return CHANGES.map((change) => {
        const fitting = jobs.filter((job) => changesFor(job).includes(change));
        return fitting.length > 0 && action(`${change.verb} ${number(fitting.length)} selected`, () => changeEach(change, scope, fitting, changed));
    });
}

/** Running all held jobs would undo every limit. @param {Scope} scope @param {string} state @param {string} cause */
export const stateButtons = (scope, state, cause) => changesFor({ state }).filter(({ route }) => route === 'cancel' || (route === 'run' && state !== 'held'))
    .map((change) => action(`${change.verb} all`, () => changeAll(change, scope, state, cause)));
