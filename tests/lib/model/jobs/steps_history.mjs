// The steps that report a job's progress, and read its history.
import { query } from '../../queen.mjs';
import { JobCursor } from './job_cursor.mjs';

/* A stored job of a recent delivery. A replay has another id, and is left out. */
function recentJob(t) {
    const jobs = t.deliveries.slice(-20).flatMap(({ cursor, lease, messages }) => messages.map(({ offset, id }) => ({ cursor, lease, offset, id })));
    return t.random.pick(jobs.filter(({ cursor, offset, id }) => cursor instanceof JobCursor && offset >= cursor.log.start && id === cursor.log.messages[offset].id));
}

export async function reportProgress(t) {
    const { cursor, lease, offset, id } = recentJob(t) ?? {}, progress = t.model.nextEvent();
    if (!cursor) return false;
    const row = cursor.rows.heldBy(lease).find((one) => one.offset === offset);
    const { status } = await t.request('POST', `/jobs/${t.queue}/${id}/progress`, { leaseId: lease.id, offset, progress });
    t.expect(`progress of ${id} in ${cursor.name}`, status, row ? 200 : 409);
    if (row) row.progress = progress;
}

export async function showHistory(t) {
    const { cursor, offset, id } = recentJob(t) ?? {};
    if (!cursor) return false;
    const { rows, group } = cursor, row = rows.all.get(offset), entries = rows.history.filter((entry) => entry.offset === offset);
    if (row?.leased && rows.stateOf(row) === 'ready' && t.model.options.jobHistory) entries.push({ outcome: 'expired' });
    const job = await t.call('GET', `/jobs/${t.queue}/${id}${query({ consumerGroup: group, offset })}`);
    const text = ({ outcome, error }) => `${outcome} ${error ?? ''}`;
    t.expect(`history, result and progress of ${id} in ${cursor.name}`, [job.history.map(text), job.result, row && job.progress],
        [entries.slice(-20).map(text), (job.state === 'completed' && entries.at(-1)?.result) || null, row && (row.progress ?? null)]);
}
