// The steps that push a job unless another waits: with a uniqueKey, and by a schedule with overlap "skip".
import { makeDue, NEVER, past } from '../../schedules.mjs';
import { until } from '../../wait.mjs';
import { pushItem } from '../steps_deliver.mjs';
import { GROUPS } from '../tenant.mjs';
import { sendFromSql, someMessage, wasRefused } from './steps_produce.mjs';

const KEY = 'k';

/* Each way resolves to whether the push was merged, or to null if it was refused. */
const WAYS = Object.entries({
    async 'by a push'(t, message) {
        const answer = await t.request('POST', '/push', { items: [{ ...pushItem(t, message), uniqueKey: KEY }] });
        if (wasRefused(t, answer, 1, answer.json[0]?.status === 'queued' ? 1 : 0)) return null;
        const [{ status, transaction_id: id }] = answer.json;
        t.expect(`id of the ${status} push ${message.id}`, id, status === 'duplicate' ? t.model.keyed?.id : message.id);
        return status === 'duplicate';
    },
    async 'in a transaction'(t, message) {
        const answer = await t.request('POST', '/transaction', { operations: [{ type: 'push', items: [{ ...pushItem(t, message), uniqueKey: KEY }] }] });
        return wasRefused(t, answer, 1, 0) ? null : answer.json.results[0].duplicate === true;
    },
    async 'from SQL'(t, message) {
        await sendFromSql(t, message, KEY);
        return (await t.request('GET', `/jobs/${t.queue}/${message.id}?consumerGroup=${GROUPS[1]}`)).status === 404;
    },
});

export async function pushUnique(t) {
    const { model } = t, log = model.jobs, message = someMessage(t, log), { keyed } = model, [way, send] = t.random.pick([...WAYS, WAYS[0], WAYS[0]]);
    if (message.log !== log) return false;
    const isYoung = keyed !== null && log.age(keyed.offset) <= model.ageLimit / 10;
    const waits = isYoung && model.cursorsOn(log).every(({ fresh }) => fresh.includes(keyed));
    const isReplayed = isYoung && model.cursorsOn(log).some(({ rows }) => rows.all.get(keyed.offset)?.attempts === 0);
    const isRewound = waits && model.cursorsOn(log).some(({ movedFrom }) => keyed.offset < movedFrom);
    const merged = await send(t, message);
    if (merged === null) return;
    // Either answer is right for a job that waits again, because the keeper may have freed its key.
    // The model's hours do not move the time by which a key finds its job.
    if (!isReplayed && !isRewound && (!waits || log.age(keyed.offset) === 0)) t.expect(`unique push ${message.id} ${way} is merged`, merged, waits);
    model.saw(`unique: ${merged ? 'merged' : 'stored'} ${way}`);
    if (merged) {
        model.ledger.accept(log, keyed.offset, message.id);
        return;
    }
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
    model.push([{ log, id: `s@${past(second)}`, body }]);
    model.ticked = log.messages.at(-1);
}
