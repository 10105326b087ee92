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

/* A job that was completed, and whose message is gone. */
export async function showRecord(t) {
    const cursor = t.random.pick(t.model.cursorsOn(t.model.jobs)), { rows, group, log } = cursor;
    const isDead = (offset) => t.model.deadLetters.letters.some((letter) => letter.cursor === cursor && letter.message.offset === offset);
    const ends = [...new Map(rows.history.map((entry) => [entry.offset, entry])).values()]
        .filter(({ offset, outcome }) => outcome === 'completed' && offset < log.start && !rows.all.has(offset) && !isDead(offset));
    const kept = ends.filter((entry) => rows.keeps(entry)), entry = t.random.pick(kept.length > 0 && t.random.chance(0.7) ? kept : ends.slice(-10));
    if (!entry?.id) return false;
    const { status, json } = await t.request('GET', `/jobs/${t.queue}/${entry.id}${query({ consumerGroup: group, offset: entry.offset })}`);
    t.model.saw(`record: ${rows.keeps(entry) ? 'kept' : 'gone'}`);
    t.expect(`record of ${entry.id} in ${cursor.name}`, status === 200 ? [json.state, json.result, json.data] : status,
        rows.keeps(entry) ? ['completed', entry.result ?? null, null] : 404);
}
