// One call of a handler: the `job` that it gets, and the outcome of whatever it does.
import { AsyncResource } from 'node:async_hooks';
import { types } from 'node:util';
import { checkRange } from '../client/input.mjs';
import { lookUpJob } from '../client/queues.mjs';
import { storeReceipt } from '../client/receipts.mjs';
import { errorText, hasStatus, JobPostponed, PermanentError } from '../errors.mjs';
import { toJson } from '../http/json.mjs';
import { pathOf } from '../http/paths.mjs';
import { catchingStrays } from './stray_errors.mjs';

/** @import { Delivery, Handler, RunningJob } from '../types.mjs' */

const LEASE_LOST = 'the job was cancelled, or its lease has expired';
const MAX_POSTPONE_SECONDS = 31_536_000;

/**
 * @typedef {{ status: 'completed' | 'failed' | 'dlq' | 'retry', resultJson?: string, thrown?: unknown, delaySeconds?: number }} Outcome
 */

export class Attempt {
    #broker;
    #delivery;
    #owner;
    #context = new AsyncResource('QueenJob'); // a copy of the creator's, which the handler may change
    #controller = new AbortController();
    #ended = false;
    /** @type {(outcome: Outcome) => void} */
    #resolve = () => {};
    /** @type {Promise<Outcome>} */
    #outcome = new Promise((resolve) => {
        this.#resolve = resolve;
    });
    /** @type {Outcome | undefined} of postpone() or process.exit(), even if the handler catches what they throw */
    #verdict;
    /** @type {unknown[]} the latest progress, until it is sent */
    #unsent = [];
    #reports = Promise.resolve();
    stopped = false;
    lostLease = false;
    /** @type {Promise<void> | undefined} the handler's end, while it runs; that can be long after the outcome */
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

    /** Never rejects. @type {(work: Handler, lastAttempt: boolean, onBadResult?: (loss: string) => void) => Promise<Outcome>} */
    run(work, lastAttempt, onBadResult = this.#broker.warn) {
        const { transactionId: id, queue, deliveryAttempt: attempt, data } = this.#delivery;
        /** @type {{ signal: AbortSignal }} Node makes the signal at its first use, which is costly. */
        let holder = this.#controller;
        /** @type {() => Promise<Outcome>} */
        const call = async () => {
            try {
                if (this.stopped) holder.signal.throwIfAborted();
                const result = await work(data, {
                    id,
                    queue,
                    attempt,
                    lastAttempt,
                    progress: this.#progress,
                    postpone: this.#postpone,
                    get signal() {
                        return holder.signal;
                    },
                    set signal(signal) {
                        holder = { signal };
                    },
                    payload: data,
                    headers: this.#delivery.headers ?? {},
                    once: this.once,
                });
                if (types.isGeneratorObject(result))
                    throw new TypeError(
                        'a handler cannot be a generator, because its body would not run',
                    );
                return {
                    status: 'completed',
                    resultJson: resultJson(this.#delivery, result, onBadResult),
                };
            } catch (thrown) {
                return failureOf(thrown);
            }
        };
        this.running = this.#asJob(call).then((outcome) => {
            this.running = undefined;
            this.#end(outcome);
        });
        return this.#outcome;
    }

    /** Tells the handler to stop. With an outcome, the attempt ends without waiting for it. @type {(reason: string, outcome?: Outcome) => void} */
    stop(reason, outcome) {
        if (this.#ended) return;
        this.stopped = true;
        if (outcome) this.#end(outcome);
        this.#asJob(() => this.#controller.abort(new Error(reason)));
    }

    /** @param {'expired' | 'refused'} how by the local deadline, or by the broker, which also refuses a cancelled job */
    async loseLease(how) {
        if (this.#ended || this.lostLease) return;
        this.lostLease = true;
        this.stop(LEASE_LOST);
        if (
            how === 'refused' &&
            (await lookUpJob(this.#broker, this.#delivery))?.state === 'cancelled'
        )
            return;
        this.#broker.warn(
            `The job ${this.#delivery.transactionId} of ${this.#delivery.queue} has lost its lease, and may run again elsewhere`,
        );
    }

    /** @type {<Result>(call: () => Result) => Result} */
    #asJob = (call) => this.#context.runInAsyncScope(() => catchingStrays(this.#owner, call));

    /** @param {Outcome} outcome */
    #end(outcome) {
        this.#ended = true;
        this.#resolve(this.#verdict ?? outcome);
    }

    /** @param {unknown} thrown */
    #onStray = (thrown) => {
        if (this.#ended)
            this.#broker.warn(
                `The job ${this.#delivery.transactionId} of ${this.#delivery.queue} threw after its end: ${errorText(thrown)}`,
            );
        this.stop('the job has failed', failureOf(thrown));
    };

    /** A connection that a job opened keeps its context after the job, and may serve the application's shutdown. @param {Error} error */
    #onExit = (error) => {
        if (this.#ended) return;
        this.#verdict ??= failureOf(error);
        throw error;
    };

    /** The fake replaces it. @type {RunningJob['once']} */
    once = (tx) => storeReceipt(tx, this.#delivery);

    /** @type {RunningJob['postpone']} */
    #postpone = (seconds) => {
        checkRange('seconds', seconds, 0, MAX_POSTPONE_SECONDS);
        if (this.#verdict?.status !== 'failed')
            this.#verdict = { status: 'retry', delaySeconds: seconds };
        throw new JobPostponed('the job is postponed');
    };

    /** Reports go one at a time, so that a handler need not await them. @type {RunningJob['progress']} */
    #progress = (value) => {
        if (this.#unsent.length === 0)
            this.#reports = this.#reports.then(() => this.#report(this.#unsent.pop()));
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

/** @type {(thrown: unknown) => Outcome} */
const failureOf = (thrown) => ({
    status: types.isNativeError(thrown) && thrown instanceof PermanentError ? 'dlq' : 'failed',
    thrown,
});

/** @type {(job: Delivery, text: string) => string} */
const about = ({ transactionId, queue }, text) => `${text} (job ${transactionId} of ${queue})`;

/** Neither loss fails the job, whose work would then be repeated. @type {(what: 'progress' | 'result', job: Delivery, error: unknown) => string} */
export const notStored = (what, job, error) =>
    about(job, `The ${what} of a job was not stored: ${errorText(error).split('\n')[0]}`);

/** @type {(job: Delivery, result: unknown, report: (loss: string) => void) => string | undefined} */
function resultJson(job, result, report) {
    let json, warning;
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
