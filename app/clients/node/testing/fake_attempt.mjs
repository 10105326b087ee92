// One attempt at a job of a fake.
import { errorText } from '../errors.mjs';
import { Attempt, LEASE_LOST } from '../execution/attempt.mjs';

/**
 * @import { Outcome } from '../execution/attempt.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { Delivery, Handler } from '../types.mjs'
 * @import { AddedJob, FakeBroker } from './fake_broker.mjs'
 */

/**
 * Calls the handler and stores its outcome in the job. It throws what the handler throws.
 * @param {AddedJob} job
 * @param {Handler} handler
 * @param {{ broker: Broker, memory: FakeBroker, contain: boolean }} settings
 */
export async function attemptJob(job, handler, { broker, memory, contain }) {
    const isLast = job.failures >= memory.optionsOf(job.queue).retryLimit;
    memory.store.startAttempt(job);
    const attempt = new Attempt(broker, deliveryOf(job), contain);
    attempt.once = (_tx, step) => attempt.receipts.pretend(step);
    memory.store.detailsOf(job).stop = () => attempt.stop(LEASE_LOST);
    const outcome = await attempt.run(handler, isLast, refuseResult);
    if (job.state !== 'cancelled') settle(memory, job, outcome, isLast);
}

/**
 * @param {AddedJob} job
 * @returns {Delivery} a copy, which the handler may change
 */
function deliveryOf(job) {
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
 * @param {FakeBroker} memory
 * @param {AddedJob} job
 * @param {Outcome} outcome
 * @param {boolean} isLast
 */
function settle(memory, job, { status, resultJson, thrown, delaySeconds }, isLast) {
    const { store } = memory;
    if (status === 'completed') {
        job.result = resultJson && JSON.parse(resultJson);
        store.endAttempt(job, 'completed');
        store.end(job, 'completed');
    } else if (status === 'retry') {
        job.delaySeconds = delaySeconds;
        store.endAttempt(job, 'postponed');
        store.retryLater(job, delaySeconds);
    } else {
        job.failures += 1;
        job.lastError = errorText(thrown);
        store.endAttempt(job, 'failed', job.lastError);
        if (isLast || status === 'dlq') store.end(job, 'dead');
        else store.retryLater(job, memory.optionsOf(job.queue).retryDelay / 1000);
        throw thrown;
    }
}
