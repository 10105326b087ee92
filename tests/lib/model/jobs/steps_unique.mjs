// The step that pushes a job with a uniqueKey.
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
