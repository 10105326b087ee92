// The receipts by which the repeat of a delayed push is recognised.
import { earlier } from './partitions.mjs';
import { literal } from './sql.mjs';

export const receiptCount = async (instance, messageId) =>
    Number(await instance.psql(`select count(*) from queen.push_receipts where message_id = ${literal(messageId)}`));

export const ageReceipt = (instance, messageId, interval) =>
    instance.psql(`update queen.push_receipts set ${earlier(interval, 'delivered_at', 'kept_until')} where message_id = ${literal(messageId)}`);

export const purgeReceipts = (instance) => instance.psql('select queen.request_outcomes_purge_v1(1000, 3600)');

/* Moves back the time since which the queue has had delayed pushes. */
export const ageFirstDelay = (instance, queue, interval) =>
    instance.psql(`update queen.queues set ${earlier(interval, 'delays_since')} where name = ${literal(queue)}`);
