// One attempt at a job of a fake.
import { errorText } from '../errors.mjs';
import { Attempt } from '../execution/attempt.mjs';

/**
 * @import { Outcome } from '../execution/attempt.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { Delivery, Handler } from '../types.mjs'
 * @import { AddedJob } from './fake_store.mjs'
 */

/**
 * Calls the handler and stores its outcome in the job. It throws what the handler throws.
 * @param {AddedJob} job
 * @param {Handler} handler
 * @param {{ broker: Broker, retryLimit: number, contain: boolean }} settings
 */
export async function attemptJob(job, handler, { broker, retryLimit, contain }) {
    const isLast = job.failures >= retryLimit;
    const attempt = new Attempt(broker, deliver(job), contain);
    attempt.once = (_tx, step) => attempt.receipts.pretend(step);
    const outcome = await attempt.run(handler, isLast, refuseResult);
    if (job.state !== 'cancelled') settle(job, outcome, isLast);
}

/**
 * @param {AddedJob} job
 * @returns {Delivery} a copy, which the handler may change
 */
function deliver(job) {
    job.state = 'running';
    job.attempts += 1;
    return {
        queue: job.queue,
        transactionId: job.id,
        deliveryAttempt: job.attempts,
        leaseId: '',
        consumerGroup: '',
        offset: 0,
        data: JSON.parse(JSON.stringify(job.payload)),
        headers: { ...job.headers },
    };
}

/**
 * A worker would only log this.
 * @param {string} loss
 */
function refuseResult(loss) {
    throw new TypeError(loss);
}

/**
 * @param {AddedJob} job
 * @param {Outcome} outcome
 * @param {boolean} isLast
 */
function settle(job, { status, resultJson, thrown, delaySeconds }, isLast) {
    if (status === 'completed') {
        job.state = 'completed';
        job.result = resultJson && JSON.parse(resultJson);
    } else if (status === 'retry') {
        job.state = 'retrying';
        job.delaySeconds = delaySeconds;
    } else {
        const isFinal = isLast || status === 'dlq';
        job.state = isFinal ? 'dead' : 'retrying';
        job.failures += 1;
        job.lastError = errorText(thrown);
        throw thrown;
    }
}
