// The steps that use the routes for jobs.
import { query } from '../../queen.mjs';
import { Unspecified } from '../ack.mjs';
import { GROUPS } from '../tenant.mjs';
import { JobCursor } from './job_cursor.mjs';

const jobsPath = (t) => `/jobs/${t.queue}`;

/* The rows of a cursor and its new messages, with their states. */
function openJobs(cursor) {
    const rows = [...cursor.rows.all.values()].map((row) => ({ cursor, row, offset: row.offset, id: row.id, state: cursor.rows.stateOf(row) }));
    return [...rows, ...(cursor.fresh ?? []).map(({ offset, id }) => ({ cursor, offset, id, state: 'ready' }))];
}

function cancelInModel({ model }, jobs) {
    if (model.options.completedRetentionSeconds > 0 && jobs.some(({ row }) => !row)) throw new Unspecified('a row that an empty pop may pass');
    for (const { cursor, row, offset, state } of jobs) {
        if (row) cursor.rows.record(row, state === 'running' ? 'cancelled' : undefined);
        Object.assign(row ?? cursor.rows.add(offset), { dueAt: Infinity, leased: false, stopped: state === 'running' });
        if (row?.lease && cursor.retry?.lease === row.lease) cursor.release(cursor.next);
        model.saw(`cancel: ${!row ? 'a new job' : cursor instanceof JobCursor ? 'a job that comes back' : 'a retry'}`);
    }
}

function runInModel({ model }, jobs) {
    for (const { row } of jobs) row.dueAt = model.now;
    if (jobs.length > 0) model.saw('run: a retry');
}

/* A replayed copy is left out, because its id may not be known yet. */
function someJob(t, states) {
    const group = t.random.pick(GROUPS);
    return t.random.pick(t.model.cursorsOf(group).flatMap(openJobs).filter(({ row, state }) => states.includes(state) && (row?.copiedAt ?? null) === null));
}

async function act(t, action, { cursor, id, state }, status, running) {
    const answer = await t.request('POST', `${jobsPath(t)}/${id}/${action}`, { consumerGroup: cursor.group, running });
    t.expect(`${action} ${state} ${id} of ${cursor.name}`, answer.status, status);
}

export function cancel(t) {
    const job = someJob(t, [t.random.pick(['ready', 'retrying', 'running'])]);
    if (!job) return false;
    const running = job.cursor instanceof JobCursor && t.random.chance(0.5), cancels = running || job.state !== 'running';
    if (cancels) cancelInModel(t, [job]);
    return act(t, 'cancel', job, cancels ? 200 : 409, running);
}

export function run(t) {
    const job = someJob(t, ['retrying']);
    if (!job) return false;
    runInModel(t, [job]);
    return act(t, 'run', job, 200);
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
    const inState = (state) => sum((cursor) => openJobs(cursor).filter((job) => job.state === state).length);
    const inOrder = (cursor) => (cursor instanceof JobCursor ? 0 : cursor.log.end - cursor.head);
    const pending = inState('ready') + inState('running') + inState('retrying') + sum(inOrder);
    const { counts } = await t.call('GET', jobsPath(t) + query({ consumerGroup: group, limit: 0 }));
    const depth = await t.call('GET', `/resources/queues/${t.queue}/depth${query({ group })}`);
    t.expect(`open, pending, running and scheduled for ${group}`, [counts.ready + counts.running + counts.retrying, depth.pending, counts.running, counts.scheduled],
        [pending, pending, inState('running') + sum((cursor) => (cursor.batch ? cursor.leasedCount : 0)), model.scheduled ? 1 : 0]);
}
