// The steps that use the routes for jobs.
import { query } from '../../queen.mjs';
import { Unspecified } from '../ack.mjs';
import { GROUPS } from '../tenant.mjs';
import { JobCursor } from './job_cursor.mjs';
import { jobOfId, mayBeHidden, OPEN_STATES, stateOf } from './states.mjs';

const jobsPath = (t) => `/jobs/${t.queue}`;

/* The rows of a cursor and its new messages, with their states. */
function openJobs(cursor) {
    const rows = [...cursor.rows.all.values()].map((row) => ({ cursor, row, offset: row.offset, id: row.id, state: cursor.rows.stateOf(row) }));
    if (cursor.pausing) rows.push({ cursor, offset: cursor.pausing.offset, id: cursor.pausing.id, state: 'retrying', isPausing: true });
    return [...rows, ...(cursor.fresh ?? []).map(({ offset, id }) => ({ cursor, offset, id, state: stateOf(cursor, offset) }))];
}

function cancelInModel({ model }, jobs) {
    if (jobs.some(({ cursor, offset, isPausing }) => isPausing && offset > cursor.head)) throw new Unspecified('a cancel that sets a message aside');
    if (model.options.completedRetentionSeconds > 0 && jobs.some(({ row }) => !row)) throw new Unspecified('a row that an empty pop may pass');
    for (const { cursor, row, offset, state, isPausing } of jobs) {
        if (isPausing) cursor.completeBefore(offset + 1);
        if (row) cursor.rows.record(row, state === 'running' ? 'cancelled' : undefined);
        Object.assign(row ?? cursor.rows.add(offset), { dueAt: Infinity, endedAt: model.now, leased: false, stopped: state === 'running' });
        model.settleLetters({ cursor, offset });
        cursor.settle?.();
        model.saw(`cancel: ${isPausing ? 'a retry in order' : !row ? 'a new job' : cursor instanceof JobCursor ? 'a job that comes back' : 'a retry'}`);
    }
}

function runInModel({ model }, jobs) {
    for (const { cursor, row } of jobs) {
        if (row) row.dueAt = model.now;
        else cursor.failures = { ...cursor.failures, pausedUntil: 0 };
        cursor.settle?.();
    }
    if (jobs.length > 0) model.saw('run: a retry');
}

/* A replayed copy is left out, because its id may not be known yet. */
function someJob(t, states) {
    const group = t.random.pick(GROUPS);
    return t.random.pick(t.model.cursorsOf(group).flatMap(openJobs).filter(({ row, state }) => states.includes(state) && (row?.copiedAt ?? null) === null));
}

/* The job's offset, unless its id leads to it and to no other open job. */
function offsetToSend({ cursor, id, offset }) {
    if (!(cursor instanceof JobCursor)) return undefined;
    const hasRival = cursor.log.copies(id).some((other) => other !== offset && OPEN_STATES.includes(stateOf(cursor, other)));
    return hasRival || cursor.queue.keys.hasReplay(id) || mayBeHidden(cursor, id, offset) || jobOfId(cursor, id) !== offset ? offset : undefined;
}

/* change: what the call does to the model. */
async function act(t, action, job, change, { status = 200, running } = {}) {
    const { cursor, id, state } = job, offset = offsetToSend(job);
    const isNoted = job.isPausing && cursor.failures.isNoted && job.offset === cursor.failures.offset;
    if (job.isPausing && !isNoted && cursor.log.isOld(job.offset)) throw new Unspecified('an old retry whose hash its cursor has not noted');
    if (status === 200) change(t, [job]);
    const answer = await t.request('POST', `${jobsPath(t)}/${id}/${action}`, { consumerGroup: cursor.group, running, offset });
    t.expect(`${action} ${state} ${id}@${offset ?? ''} of ${cursor.name}`, answer.status, status);
}

export function cancel(t) {
    const picked = someJob(t, t.random.pick([['scheduled', 'ready'], ['retrying'], ['running']]));
    // A retry in order is rare and short, so it goes first.
    const job = GROUPS.flatMap((group) => t.model.cursorsOf(group)).flatMap(openJobs).find(({ isPausing }) => isPausing) ?? picked;
    if (!job) return false;
    const running = job.cursor instanceof JobCursor && t.random.chance(0.5), cancels = running || job.state !== 'running';
    return act(t, 'cancel', job, cancelInModel, { status: cancels ? 200 : 409, running });
}

export function run(t) {
    const job = someJob(t, ['retrying']);
    return job !== undefined && act(t, 'run', job, runInModel);
}

export function runDead(t) {
    const letter = t.random.pick(t.model.deadLetters.letters.filter(({ cursor, message: { offset }, body }) => (
        body && cursor instanceof JobCursor && stateOf(cursor, offset) === 'dead' && !cursor.rows.renamed.has(offset))));
    return letter !== undefined && act(t, 'run', { ...letter.message, cursor: letter.cursor, state: 'dead' }, () => t.model.runDead(letter));
}

export async function actOnRetries(t) {
    const consumerGroup = t.random.pick(GROUPS), action = t.random.pick(['run', 'cancel']);
    const jobs = t.model.cursorsOf(consumerGroup).flatMap(openJobs).filter(({ state }) => state === 'retrying');
    (action === 'run' ? runInModel : cancelInModel)(t, jobs);
    const { count } = await t.call('POST', jobsPath(t), { consumerGroup, action, state: 'retrying' });
    t.expect(`${action} the retries of ${consumerGroup}`, count, jobs.length);
}

export async function actOnScheduled(t) {
    const { model } = t, action = t.random.pick(['run', 'cancel']);
    if (!model.scheduled) return false;
    t.expect(`${action} scheduled ${model.scheduled.id}`, (await t.call('POST', `${jobsPath(t)}/${model.scheduled.id}/${action}`, {})).changed, true);
    if (action === 'run') model.fire();
    model.scheduled = null;
}

/* The counts of the routes for jobs, and the depth, include the messages of ordered partitions. */
export async function countJobs(t) {
    const { model } = t, group = t.random.pick(GROUPS), cursors = model.cursorsOf(group);
    const sum = (count) => cursors.reduce((total, cursor) => total + count(cursor), 0);
    const inState = (state) => sum((cursor) => openJobs(cursor).filter((job) => job.state === state && !job.isPausing).length);
    const inOrder = (cursor) => (cursor instanceof JobCursor ? 0 : cursor.log.end - cursor.head);
    const delayed = sum((cursor) => (cursor instanceof JobCursor ? 0 : inOrder(cursor) - cursor.releasedCount)) + inState('scheduled');
    const pending = inState('scheduled') + inState('ready') + inState('running') + inState('retrying') + sum(inOrder);
    // Nothing in a partition counts as ready while its lease holds only deleted messages.
    const holdsDeleted = (cursor) => !(cursor instanceof JobCursor) && cursor.batch && cursor.liveLease && cursor.leasedCount === 0;
    const readyRows = (cursor) => openJobs(cursor).filter(({ state }) => state === 'ready').length;
    const blocked = sum((cursor) => (holdsDeleted(cursor) ? cursor.releasedCount + readyRows(cursor) : 0));
    const { counts } = await t.call('GET', jobsPath(t) + query({ consumerGroup: group, limit: 0 }));
    const depth = await t.call('GET', `/resources/queues/${t.queue}/depth${query({ group })}`);
    t.expect(`open, pending, running and scheduled for ${group}`, [counts.ready + counts.running + counts.retrying, depth.pending, counts.running, counts.scheduled],
        [pending - delayed - blocked, pending, inState('running') + sum((cursor) => (cursor.batch ? cursor.leasedCount : 0)),
            delayed + (model.scheduled ? 1 : 0) + model.keys.delayed.length]);
    t.expect(`retries of ${group}`, counts.retrying, inState('retrying') + sum((cursor) => (cursor.pausing ? 1 : 0)));
    t.expect('held jobs, in the counts and the depth', [counts.held ?? 0, depth.held ?? 0], [model.keys.held.length, model.keys.held.length]);
}
