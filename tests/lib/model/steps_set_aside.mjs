// The steps of the walks in which an operator sets the failing message of a batch aside.
import { query } from '../queen.mjs';
import { popPartition } from './steps_deliver.mjs';
import { expectBacklogs, expectCounts, messagePath } from './steps_operate.mjs';
import { sendAcks } from './steps_settle.mjs';
import { TRUNCATION_VARIANT } from './steps_truncate.mjs';
import { WEIGHTS } from './walk.mjs';

const failsBehindHead = ({ failures, head }) => failures.count > 0 && failures.offset > head;

/* Fails a later message of a batch. Prefers a cursor that has set one aside already. */
async function failBehindHead(t) {
    const ready = t.model.cursors.filter((cursor) => cursor.heldState === 'ready' && t.model.pendingOf(cursor) > 1);
    const cursor = t.random.pick(ready.filter((one) => one.asideBefore(Infinity) > 0 && t.random.chance(0.5))) ?? t.random.pick(ready);
    if (!cursor) return;
    await popPartition(t, cursor, { batch: 10 });
    const delivery = t.deliveries.at(-1);
    const message = cursor.liveLease && t.random.pick(delivery.messages.slice(1));
    if (message) await sendAcks(t, [{ ...delivery, marks: [{ id: message.id, status: 'failed' }] }]);
}

async function setAside(t) {
    if (!t.model.cursors.some(failsBehindHead)) await failBehindHead(t);
    const cursor = t.random.pick(t.model.cursors.filter(failsBehindHead));
    if (!cursor) return false;
    const { offset, id } = cursor.log.messages[cursor.failures.offset];
    const leaseEnded = cursor.liveLease !== null;
    const redelivered = cursor.leasedCount - Number(leaseEnded && offset < cursor.batch.end);
    const path = `${messagePath(t, cursor.log, id)}/dlq${query({ offset: cursor.log.toQueue(offset), counts: true })}`;
    const { status, json } = await t.request('POST', path, { consumerGroup: cursor.group, endLease: true });
    expectCounts(t, 'set aside', `${id}@${offset} of ${cursor.name}`, { ...json, status }, { status: 200, leaseEnded, skipped: 1, redelivered });
    cursor.setAside(offset);
    await expectBacklogs(t);
}

/* For runWalks(). */
export const SET_ASIDE_VARIANT = {
    steps: { ...TRUNCATION_VARIANT.steps, setAside },
    weights: { ...WEIGHTS, push: 120, setAside: 90, nackUnheld: 40, seek: 20, truncateLog: 10 },
};
