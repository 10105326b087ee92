// The steps that push a job unless another waits: with a uniqueKey, and by a schedule with overlap "skip".
import { makeDue, NEVER, past } from '../../schedules.mjs';
import { until } from '../../wait.mjs';
import { pushItem } from '../steps_deliver.mjs';
import { someMessage } from './steps_consume.mjs';

export async function pushUnique(t) {
    const { model } = t, log = model.jobs, message = someMessage(t, log), { keyed } = model;
    if (message.log !== log) return false;
    const waits = keyed && model.cursorsOn(log).every(({ fresh }) => fresh.includes(keyed));
    const isReplayed = keyed && model.cursorsOn(log).some(({ rows }) => rows.all.get(keyed.offset)?.attempts === 0);
    const [{ status, transaction_id: id }] = await t.call('POST', '/push', { items: [{ ...pushItem(t, message), uniqueKey: 'k' }] });
    // Either answer is right for a replay that waits. The model's hours do not move the time by which a key finds its job.
    if (!isReplayed && (!waits || log.age(keyed.offset) === 0)) t.expect(`unique push ${message.id}`, id, waits ? keyed.id : message.id);
    if (status === 'duplicate') return;
    model.push([message]);
    model.keyed = log.messages.at(-1);
}

export async function tick(t) {
    const { model } = t, { log, body } = someMessage(t, model.jobs), { ticked } = model;
    if (log !== model.jobs) return false;
    const path = `/schedules/${t.queue}/s`, second = t.lastBody;
    const overlaps = ticked !== null && model.cursorsOn(log).some(({ fresh, rows }) => fresh.includes(ticked) || rows.all.get(ticked.offset)?.dueAt < Infinity);
    await t.call('PUT', path, { everySeconds: NEVER, payload: body, overlap: 'skip' });
    await makeDue(t.walk.hosts[0].instance, t.queue, second);
    let schedule;
    await until(async () => [(schedule = await t.call('GET', path)).lastFiredAt, schedule.lastSkippedAt].includes(past(second)), 'the tick is decided');
    t.expect(`tick ${body} is skipped`, schedule.lastSkippedAt === past(second), overlaps);
    if (overlaps) return;
    log.appendSegment([{ id: `s@${past(second)}`, body }]);
    model.ticked = log.messages.at(-1);
}
