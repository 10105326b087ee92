// One call of a handler: the `job` that it gets, and the outcome of whatever it does.
import { AsyncResource } from 'node:async_hooks';
import { types } from 'node:util';
import { checkRange } from '../client/input.mjs';
import { lookUpJob } from '../client/queues.mjs';
import { Receipts } from '../client/receipts.mjs';
import { errorText, hasStatus, JobPostponed, PermanentError } from '../errors.mjs';
import { toJson } from '../http/json.mjs';
import { pathOf } from '../http/paths.mjs';
import { catchingStrays } from './stray_errors.mjs';

/** @import { Delivery, Handler, RunningJob } from '../types.mjs' */

export const LEASE_LOST = 'the job was cancelled, or its lease has expired';
const MAX_POSTPONE_SECONDS = 31_536_000;

/**
 * @typedef {object} Outcome
 * @property {'completed' | 'failed' | 'dlq' | 'retry'} status
 * @property {string} [resultJson]
 * @property {unknown} [thrown]
 * @property {boolean} [timedOut]
 * @property {number} [delaySeconds] of a retry
 */

/** @type {WeakMap<RunningJob, Attempt>} */
const attempts = new WeakMap();

/** @param {RunningJob} job */
export function attemptOf(job) {
    return attempts.get(job);
}

export class Attempt {
    #broker;
    #delivery;
    /** @type {Receipts | undefined} */
    #receipts;
    #owner;
    /** A copy of the creator's context, which the handler may change. */
    #context = new AsyncResource('QueenJob');
    #controller = new AbortController();
    #ended = false;
    /** @type {PromiseWithResolvers<Outcome>} */
    #outcome = Promise.withResolvers();
    /**
     * The outcome of postpone() or process.exit(), even if the handler catches what they throw.
     * @type {Outcome | undefined}
     */
    #verdict;
    /** @type {unknown[]} the latest progress, until it is sent */
    #unsent = [];
    #reports = Promise.resolve();
    stopped = false;
    lostLease = false;
    /** @type {Outcome | undefined} the one that stop() was given */
    forcedOutcome;
    /** @type {RunningJob | undefined} from the call of the handler */
    job;
    /**
     * The handler's end, while it runs. That can be long after the outcome.
     * @type {Promise<void> | undefined}
     */
    running;

    /**
     * @param {import('../http/broker.mjs').Broker} broker
     * @param {Delivery} delivery
     * @param {boolean} [contain] whether the guards of stray_errors.mjs apply
     */
    constructor(broker, delivery, contain = true) {
        this.#broker = broker;
        this.#delivery = delivery;
        this.#owner = contain ? { onError: this.#onStray, onExit: this.#onExit } : undefined;
    }

    /** Where the job came from. */
    get origin() {
        return { url: this.#broker.url, consumerGroup: this.#delivery.consumerGroup };
    }

    get isPostponed() {
        return this.#verdict?.status === 'retry';
    }

    /**
     * Calls the handler, unless the attempt is stopped already.
     * @param {Handler} work
     * @param {boolean} lastAttempt
     * @param {(loss: string) => void} [onBadResult] is told if JSON cannot hold the result
     * @returns {Promise<Outcome>} never rejects
     */
    run(work, lastAttempt, onBadResult = this.#broker.warn) {
        const call = () => this.#call(work, lastAttempt, onBadResult);
        this.running = this.#asJob(call).then((outcome) => {
            this.running = undefined;
            this.#end(outcome);
        });
        return this.#outcome.promise;
    }

    /**
     * Tells the handler to stop.
     * @param {string} reason
     * @param {Outcome} [outcome] ends the attempt without waiting for the handler
     */
    stop(reason, outcome) {
        if (this.#ended) return;
        this.stopped = true;
        this.forcedOutcome = outcome;
        if (outcome) this.#end(outcome);
        this.#asJob(() => this.#controller.abort(new Error(reason)));
    }

    /**
     * @param {'expired' | 'refused'} how by the local deadline, or by the broker, which also
     *     refuses a cancelled job
     */
    async loseLease(how) {
        if (this.#ended || this.lostLease) return;
        this.lostLease = true;
        this.stop(LEASE_LOST);
        if (how === 'refused') {
            const job = await lookUpJob(this.#broker, this.#delivery);
            if (job?.state === 'cancelled') return;
        }
        this.#warn('has lost its lease, and may run again elsewhere');
    }

    /**
     * @param {Handler} work
     * @param {boolean} lastAttempt
     * @param {(loss: string) => void} onBadResult
     * @returns {Promise<Outcome>}
     */
    async #call(work, lastAttempt, onBadResult) {
        try {
            if (this.stopped) this.#controller.signal.throwIfAborted();
            this.job = this.#newJob(lastAttempt);
            attempts.set(this.job, this);
            const result = await work(this.#delivery.data, this.job);
            if (types.isGeneratorObject(result)) {
                throw new TypeError(
                    'a handler cannot be a generator, because its body would not run',
                );
            }
            return {
                status: 'completed',
                resultJson: resultJson(this.#delivery, result, onBadResult),
            };
        } catch (thrown) {
            return failureOf(thrown);
        }
    }

    /**
     * @param {boolean} lastAttempt
     * @returns {RunningJob}
     */
    #newJob(lastAttempt) {
        const delivery = this.#delivery;
        /** @type {{ signal: AbortSignal }} A signal is costly, so Node makes it at first use. */
        let holder = this.#controller;
        return {
            id: delivery.transactionId,
            queue: delivery.queue,
            attempt: delivery.deliveryAttempt,
            lastAttempt,
            progress: this.#progress,
            postpone: this.#postpone,
            get signal() {
                return holder.signal;
            },
            set signal(signal) {
                holder = { signal };
            },
            payload: delivery.data,
            headers: delivery.headers ?? {},
            once: this.once,
        };
    }

    /**
     * Runs the application's code in the job's context, and under its guards.
     * @template Result
     * @param {() => Result} call
     * @returns {Result}
     */
    #asJob(call) {
        return this.#context.runInAsyncScope(() => catchingStrays(this.#owner, call));
    }

    /** @param {string} event what has happened to the job */
    #warn(event) {
        const { transactionId, queue } = this.#delivery;
        this.#broker.warn(`The job ${transactionId} of ${queue} ${event}`);
    }

    /** @param {Outcome} outcome */
    #end(outcome) {
        this.#ended = true;
        this.#outcome.resolve(this.#verdict ?? outcome);
    }

    /** @param {unknown} thrown */
    #onStray = (thrown) => {
        if (this.#ended) this.#warn(`threw after its end: ${errorText(thrown)}`);
        this.stop('the job has failed', failureOf(thrown));
    };

    /**
     * An exit after the job is allowed. A connection that the job opened keeps its context, and may
     * serve the application's shutdown.
     * @param {Error} error
     */
    #onExit = (error) => {
        if (this.#ended) return;
        this.#verdict ??= failureOf(error);
        throw error;
    };

    /** The fake replaces it. @type {RunningJob['once']} */
    once = (tx, step) => this.receipts.once(tx, step);

    /** Most handlers need none, so they are made at their first use. */
    get receipts() {
        this.#receipts ??= new Receipts(this.#delivery, this.#broker.warn);
        return this.#receipts;
    }

    /** @type {RunningJob['postpone']} */
    #postpone = (seconds) => {
        checkRange('seconds', seconds, 0, MAX_POSTPONE_SECONDS);
        const hasExited = this.#verdict?.status === 'failed';
        if (!hasExited) this.#verdict = { status: 'retry', delaySeconds: seconds };
        throw new JobPostponed('the job is postponed');
    };

    /**
     * Reports go one at a time, so that a handler need not await them.
     * @param {unknown} value
     */
    #progress = (value) => {
        if (this.#unsent.length === 0) {
            this.#reports = this.#reports.then(() => this.#report(this.#unsent.pop()));
        }
        this.#unsent = [value];
        const reported = this.#reports.then(() => this.#controller.signal.throwIfAborted());
        reported.catch(() => {});
        return reported;
    };

    /** @param {unknown} progress */
    async #report(progress) {
        const { queue, transactionId, leaseId, consumerGroup, offset } = this.#delivery;
        try {
            await this.#broker.request('POST', `${pathOf('jobs', queue, transactionId)}/progress`, {
                leaseId,
                consumerGroup,
                offset,
                progress,
            });
        } catch (error) {
            if (hasStatus(error, 409)) this.loseLease('refused');
            else this.#broker.warn(notStored('progress', this.#delivery, error));
        }
    }
}

/**
 * @param {unknown} thrown
 * @returns {Outcome}
 */
function failureOf(thrown) {
    const isPermanent = Error.isError(thrown) && thrown instanceof PermanentError;
    return { status: isPermanent ? 'dlq' : 'failed', thrown };
}

/**
 * @param {Delivery} job
 * @param {string} text
 */
function about({ transactionId, queue }, text) {
    return `${text} (job ${transactionId} of ${queue})`;
}

/**
 * The text of a warning. Neither loss fails the job, whose work would then be repeated.
 * @param {'progress' | 'result'} what
 * @param {Delivery} job
 * @param {unknown} error
 */
export function notStored(what, job, error) {
    const [firstLine] = errorText(error).split('\n');
    return about(job, `The ${what} of a job was not stored: ${firstLine}`);
}

/**
 * @param {Delivery} job
 * @param {unknown} result
 * @param {(loss: string) => void} report may throw
 * @returns {string | undefined}
 */
function resultJson(job, result, report) {
    let json;
    let warning;
    try {
        json = toJson(result, (loss) => {
            warning = about(job, `Queen warns: ${loss}`);
        });
    } catch (error) {
        warning = notStored('result', job, error);
    }
    if (warning) report(warning);
    return json;
}
