// Keeps polls open while a worker has free slots. An answer has the jobs of only one queue. So
// while several queues deliver, as many polls share the slots, and a push usually finds one open.
import { hasStatus, isQueueMissing, requestFailure } from '../errors.mjs';
import { backoffMs, POLL_SECONDS } from '../http/broker.mjs';
import { CONSUMER } from './heartbeat.mjs';
import { changes, suspects } from './process_state.mjs';
import { atMost } from './waiting.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Message } from './acks.mjs'
 * @import { Heartbeat } from './heartbeat.mjs'
 * @import { LocalQueue, Reservation } from './local_queue.mjs'
 * @import { Slot } from './slot.mjs'
 * @import { Source } from './source.mjs'
 */

const MAX_POLLS = 4;
/** A queue counts as delivering for this long after a poll has brought its jobs. */
const DELIVERING_MS = 100;
const SHORT_POLL_MS = 1;
/** The wait of a poll that leaves out queues or slots. Ending it early could lose its answer. */
const PARTIAL_POLL_MS = 250;
/** The wait of a poll while heartbeats fail, because a stop must then wait it out. */
const UNENDABLE_POLL_MS = 2000;
/** How long a probe waits for the first heartbeat, whose answer decides the next poll's wait. */
const FIRST_HEARTBEAT_MS = 2000;
/** The least time for an empty poll, which a broker in maintenance answers at once. */
const EMPTY_POLL_MS = 500;
/** A long poll that breaks after this time may only have been idle too long for a balancer. */
const CUT_POLL_MS = 1000;

/**
 * The body of a poll, and the `next` of an ack.
 * @param {Reservation<Source>} reservation
 * @param {number} leaseSeconds
 */
export function pollBodyOf({ entries }, leaseSeconds) {
    const queues = entries.map(({ source, jobs }) => ({
        queue: source.queue,
        consumerGroup: source.consumerGroup,
        batch: jobs,
        partitions: jobs,
        leaseSeconds,
        batchRetries: true,
    }));
    return { queues };
}

/** @param {unknown} error */
function isTooManyPolls(error) {
    return hasStatus(error, 429) && error.answer.code === 'too_many_polls';
}

export class Polls {
    #parts;
    /** @type {Set<Promise<void>>} each poll, with the pause after it */
    #polls = new Set();
    #openRequests = 0;
    /** @type {{ queue: string, at: number }[]} the latest answers with jobs */
    #answers = [];
    #failures = 0;
    /**
     * A probe is a short poll. One comes first and after each error, because a long poll shows
     * only at its end that it works.
     */
    #probing = true;
    /** Whether the tenant has ever reached its limit of polls. One poll must then be enough. */
    #isLimited = false;

    /**
     * @param {object} parts
     * @param {Broker} parts.broker
     * @param {Heartbeat} parts.heartbeat
     * @param {LocalQueue<Source, Slot>} parts.localQueue
     * @param {number} parts.concurrency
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

    get isOpen() {
        return this.#openRequests > 0;
    }

    /** Resolves when the worker stops. */
    async run() {
        const { isStopping } = this.#parts;
        while (!isStopping()) await changes.until(() => isStopping() || this.#tryToOpen());
        await Promise.all(this.#polls);
    }

    /**
     * Has the broker end the open polls, and waits for their answers. A hang-up would leave the
     * jobs in an answer leased. A heartbeat may fail or overtake a poll, so it is repeated.
     */
    async end() {
        const answered = changes.until(() => !this.isOpen);
        for (let tries = 0; this.isOpen; tries++) {
            await Promise.race([answered, this.#parts.heartbeat.announceStop()]);
            await atMost(backoffMs(tries), answered);
        }
    }

    /** @returns {boolean} whether it has opened a poll */
    #tryToOpen() {
        const { localQueue, concurrency, queueCount } = this.#parts;
        const now = performance.now();
        const wanted = this.#wantedPolls(now);
        if (this.#polls.size >= wanted || suspects.pausesFetching) return false;
        const maxSlots = Math.ceil(concurrency / wanted);
        const reservation = localQueue.reserve({ prefetch: false, maxSlots }, now);
        if (!reservation) return false;

        const isOneOfSeveral = wanted > 1;
        const isPartial = isOneOfSeveral || reservation.entries.length < queueCount;
        const waitMs = isPartial ? PARTIAL_POLL_MS : this.#longestWaitMs();
        const poll = this.#pollAndPause(reservation, waitMs, isOneOfSeveral).then(() => {
            this.#polls.delete(poll);
            changes.notify();
        });
        this.#polls.add(poll);
        return true;
    }

    #longestWaitMs() {
        return this.#parts.heartbeat.isAccepted ? POLL_SECONDS * 1000 : UNENDABLE_POLL_MS;
    }

    async #awaitFirstHeartbeat() {
        const { heartbeat, isStopping } = this.#parts;
        const ended = changes.until(() => heartbeat.isAccepted !== undefined || isStopping());
        await atMost(FIRST_HEARTBEAT_MS, ended);
    }

    /** @param {number} now */
    #wantedPolls(now) {
        if (this.#probing || this.#isLimited) return 1;
        const recent = this.#answers.filter(({ at }) => now - at < DELIVERING_MS);
        return Math.max(new Set(recent.map(({ queue }) => queue)).size, 1);
    }

    /**
     * @param {Reservation<Source>} reservation
     * @param {number} waitMs
     * @param {boolean} isOneOfSeveral
     */
    async #pollAndPause(reservation, waitMs, isOneOfSeveral) {
        const { broker } = this.#parts;
        const start = performance.now();
        const isProbe = this.#probing;
        const isLong = !isProbe && !suspects.current;
        try {
            const gotJobs = await this.#poll(reservation, isLong ? waitMs : SHORT_POLL_MS);
            if (isProbe) await this.#awaitFirstHeartbeat();
            this.#probing = false;
            // An empty probe does not end the backoff: a gateway may refuse only long polls.
            if (isProbe && !gotJobs) return;
            this.#failures = 0;
            const earliestEnd = start + Math.min(waitMs, EMPTY_POLL_MS);
            if (!gotJobs) await broker.pause(earliestEnd - performance.now());
        } catch (error) {
            if (isTooManyPolls(error)) {
                this.#isLimited = true;
                if (isOneOfSeveral) return;
            }
            const isKnownFailure = this.#probing && !isProbe; // Another poll has failed first.
            if (isKnownFailure) return;
            this.#probing = true;
            const wasIdle = isLong && performance.now() - start >= CUT_POLL_MS;
            const wasCut =
                wasIdle && Object(error).name !== 'TimeoutError' && !isQueueMissing(error);
            if (wasCut) this.#failures = 0;
            else await this.#backOff(error);
        }
    }

    /**
     * @param {Reservation<Source>} reservation
     * @param {number} waitMs
     * @returns {Promise<boolean>} whether jobs came
     */
    async #poll(reservation, waitMs) {
        const { broker, heartbeat, localQueue, leaseSeconds, onAnswer } = this.#parts;
        let queue;
        this.#openRequests++;
        try {
            const names = `consumer=${encodeURIComponent(CONSUMER)}&workerId=${heartbeat.workerId}`;
            const path = `pop/queues?wait=true&${names}&timeout=${waitMs}`;
            const body = pollBodyOf(reservation, leaseSeconds);
            const answer = await broker.request('POST', path, body);
            const messages = answer?.messages ?? [];
            onAnswer(messages);
            if (messages.length === 0) return false;
            queue = messages[0].queue;
            this.#answers.push({ queue, at: performance.now() });
            this.#answers = this.#answers.slice(-MAX_POLLS);
            return true;
        } finally {
            localQueue.close(reservation, queue);
            this.#openRequests--;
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
