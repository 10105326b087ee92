// job.once: stores a receipt in the handler's own transaction.
import { execute } from './database.mjs';

/** @import { Delivery, Transaction } from '../types.mjs' */

// A local setting reaches the next statement only inside a transaction, whatever the driver.
const MARK = "select set_config('queen.in_transaction', $1::text, true)";
const ONCE = `select case when current_setting('queen.in_transaction', true) = 'on'
    then queen.once($1::text::uuid, $2::text::bigint, $3::text, $4::text)::text end as first`;

/** The receipts of one attempt. */
export class Receipts {
    #delivery;
    #warn;
    /** @type {Set<string>} The receipts that this attempt has stored, and perhaps rolled back. */
    #stored = new Set();

    /**
     * @param {Delivery} delivery
     * @param {(text: string) => void} warn
     */
    constructor(delivery, warn) {
        this.#delivery = delivery;
        this.#warn = warn;
    }

    /**
     * @param {Transaction} tx
     * @param {string} [step]
     */
    async once(tx, step) {
        const name = receiptName(this.#delivery, step);
        const isFirst = await storeReceipt(tx, this.#delivery, name);
        if (isFirst) this.#stored.add(name);
        else if (this.#stored.has(name)) this.#warnOfRepeat(step, 'so it returns false');
        return isFirst;
    }

    /**
     * The fake's `once`. It cannot see a commit, so it is always true.
     * @param {string} [step]
     */
    async pretend(step) {
        const name = receiptName(this.#delivery, step);
        if (this.#stored.has(name)) {
            this.#warnOfRepeat(step, 'so outside the fake it returns false after a commit');
        }
        this.#stored.add(name);
        return true;
    }

    /**
     * @param {string | undefined} step
     * @param {string} consequence
     */
    #warnOfRepeat(step, consequence) {
        const how = step == null ? 'without a step' : `with the step ${JSON.stringify(step)}`;
        this.#warn(
            `Queen warns: a job of ${this.#delivery.queue} has called once twice ${how}, ` +
                `${consequence}; give each transaction its own step: job.once(tx, step)`,
        );
    }
}

/**
 * What queen.once gets as the job's id. Stored receipts depend on this form, in both packages.
 * @param {Delivery} delivery
 * @param {unknown} step
 */
function receiptName({ transactionId }, step) {
    if (step == null) return transactionId;
    const isName = typeof step === 'string' && step !== '' && !step.includes('\0');
    if (!isName) throw new TypeError('step must be a non-empty string without NUL');
    return `${transactionId}#${step}`;
}

/**
 * @param {Transaction} tx
 * @param {Delivery & { partitionId?: string }} delivery
 * @param {string} name
 * @returns {Promise<boolean>} False if another attempt has committed its receipt.
 */
async function storeReceipt(tx, { partitionId, offset, consumerGroup }, name) {
    if (!partitionId) throw new Error('job.once needs a job from work()');

    const mark = await execute(tx, MARK, ['on']);
    if (mark !== 'on') {
        throw new TypeError('job.once needs a query(text, values) that resolves to the rows');
    }

    const receipt = [partitionId, String(offset), consumerGroup, name];
    const first = await execute(tx, ONCE, receipt);
    if (first == null) {
        throw new Error(
            'job.once needs an open transaction; ' +
                'otherwise the receipt would commit without your writes',
        );
    }
    return first === 'true';
}
