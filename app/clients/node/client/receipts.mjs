// job.once: stores a receipt in the handler's own transaction.
import { execute } from './database.mjs';

/** @import { Delivery, Transaction } from '../types.mjs' */

// A local setting reaches the next statement only inside a transaction, whatever the driver.
const MARK = "select set_config('queen.in_transaction', $1::text, true)";
const ONCE = `select case when current_setting('queen.in_transaction', true) = 'on'
    then queen.once($1::text::uuid, $2::text::bigint, $3::text, $4::text)::text end as first`;

/**
 * @param {Transaction} tx
 * @param {Delivery & { partitionId?: string }} delivery
 * @returns {Promise<boolean>} False if another attempt has committed its receipt.
 */
export async function storeReceipt(tx, { partitionId, offset, consumerGroup, transactionId }) {
    if (!partitionId) throw new Error('job.once needs a job from work()');

    const mark = await execute(tx, MARK, ['on']);
    if (mark !== 'on') {
        throw new TypeError('job.once needs a query(text, values) that resolves to the rows');
    }

    const receipt = [partitionId, String(offset), consumerGroup, transactionId];
    const first = await execute(tx, ONCE, receipt);
    if (first == null) {
        throw new Error(
            'job.once needs an open transaction; ' +
                'otherwise the receipt would commit without your writes',
        );
    }
    return first === 'true';
}
