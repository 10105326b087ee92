// Keeps one poll open while a worker has free slots.
import { isQueueMissing, requestFailure } from '../errors.mjs';
import { backoffMs, POLL_SECONDS } from '../http/broker.mjs';
import { changes, suspects } from './process_state.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Message } from './acks.mjs'
 * @import { Ask, Demand } from './demand.mjs'
 */

const SHORT_POLL_MS = 1;
/** The wait of a poll that leaves a queue out. Ending a poll early could lose its answer. */
const PARTIAL_POLL_MS = 250;
/** The least time for an empty poll, which a broker in maintenance answers at once. */
const EMPTY_POLL_MS = 500;
/** A long poll that breaks after this time may only have been idle too long for a balancer. */
const CUT_POLL_MS = 1000;

/**
 * The body of a poll, and the `next` of an ack.
 * @param {Ask} ask
 * @param {number} leaseSeconds
 */
export function pollBodyOf(ask, leaseSeconds) {
    const queues = ask.map(({ source, jobs }) => ({
        queue: source.work.queue,
        consumerGroup: source.consumerGroup,
        batch: jobs,
        partitions: jobs,
        leaseSeconds,
        batchRetries: true,
    }));
    return { queues };
}

export class Polls {
    isOpen = false;
    #parts;
    #failures = 0;
    /**
     * A probe is a short poll. One comes first and after each error, because a long poll shows
     * only at its end that it works.
     */
    #probing = true;

    /**
     * @param {object} parts
     * @param {Broker} parts.broker
     * @param {Demand} parts.demand
     * @param {number} parts.queueCount
     * @param {number} parts.leaseSeconds
     * @param {() => boolean} parts.isStopping
     * @param {(messages: Message[]) => void} parts.onAnswer
     * @param {() => Promise<void>} parts.defineAgain creates any deleted queue of a task
     * @param {() => void} parts.onFailure
     */
    constructor(parts) {
        this.#parts = parts;
    }

    /** Resolves when the worker stops. */
    async run() {
        const { demand, isStopping } = this.#parts;
        const mayPoll = () => demand.hasRoom && !suspects.pausesFetching;
        while (!isStopping()) {
            if (mayPoll()) await this.#pollAndPause();
            else await changes.until(() => isStopping() || mayPoll());
        }
    }

    async #pollAndPause() {
        const { broker, demand, queueCount } = this.#parts;
        const start = performance.now();
        const isProbe = this.#probing;
        const isLong = !isProbe && !suspects.current;
        const ask = demand.open({ ahead: false });
        const waitMs = ask.length < queueCount ? PARTIAL_POLL_MS : POLL_SECONDS * 1000;
        try {
            const gotJobs = await this.#poll(ask, isLong ? waitMs : SHORT_POLL_MS);
            this.#probing = false;
            // An empty probe does not end the backoff: a gateway may refuse only long polls.
            if (isProbe && !gotJobs) return;
            this.#failures = 0;
            const earliestEnd = start + Math.min(waitMs, EMPTY_POLL_MS);
            if (!gotJobs) await broker.pause(earliestEnd - performance.now());
        } catch (error) {
            this.#probing = true;
            const wasIdle = isLong && performance.now() - start >= CUT_POLL_MS;
            const wasCut =
                wasIdle && Object(error).name !== 'TimeoutError' && !isQueueMissing(error);
            if (wasCut) this.#failures = 0;
            else await this.#backOff(error);
        }
    }

    /**
     * @param {Ask} ask
     * @param {number} waitMs
     * @returns {Promise<boolean>} whether jobs came
     */
    async #poll(ask, waitMs) {
        const { broker, demand, leaseSeconds, onAnswer } = this.#parts;
        this.isOpen = true;
        try {
            const path = `pop/queues?wait=true&timeout=${waitMs}`;
            const answer = await broker.request('POST', path, pollBodyOf(ask, leaseSeconds));
            const messages = answer?.messages ?? [];
            onAnswer(messages);
            return messages.length > 0;
        } finally {
            demand.close(ask);
            this.isOpen = false;
            changes.notify();
        }
    }

    /** @param {unknown} error */
    async #backOff(error) {
        const { broker, isStopping, onFailure, defineAgain } = this.#parts;
        if (isStopping()) return;
        onFailure();
        if (isQueueMissing(error)) {
            broker.warn('The queue of a task was deleted, so the worker creates it again');
            await defineAgain();
        } else {
            broker.warn(`The worker cannot poll, and will try again: ${requestFailure(error)}`);
        }
        await broker.pause(backoffMs(this.#failures));
        this.#failures++;
    }
}
