// Takes each job of a worker from the wait for its turn, through its handler, to its ack.
import { ackOf } from './acks.mjs';
import { changes, suspects } from './process_state.mjs';
import { atMost } from './waiting.mjs';

/**
 * @import { Queues } from '../client/queues.mjs'
 * @import { Outcome } from '../execution/attempt.mjs'
 * @import { AckBatches } from './ack_batches.mjs'
 * @import { BlockedLoop } from './blocked_loop.mjs'
 * @import { LocalQueue } from './local_queue.mjs'
 * @import { Reports } from './reports.mjs'
 * @import { Slot } from './slot.mjs'
 * @import { Source } from './source.mjs'
 * @import { Stuck } from './stuck.mjs'
 */

/** A stop waits this long for the handlers that it has interrupted, and for their acks. */
export const CLEAN_UP_MS = 2000;
/** How often waiting jobs are checked for their deadline. */
const OVERDUE_CHECK_MS = 100;

export class Runner {
    #parts;
    /** @type {Set<Promise<void>>} */
    #cleanUps = new Set();
    /** @type {Map<Slot, (hasTurn: boolean) => void>} ends the wait of a job in the local queue */
    #wakers = new Map();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #overdueTimer;

    /**
     * @param {object} parts
     * @param {{ timeoutSeconds: number, holdSlots: boolean }} parts.options
     * @param {Queues} parts.queues
     * @param {LocalQueue<Source, Slot>} parts.localQueue
     * @param {BlockedLoop} parts.blockedLoop
     * @param {AckBatches} parts.acks
     * @param {Reports} parts.reports
     * @param {Stuck} parts.stuck
     * @param {() => boolean} parts.isStopping
     */
    constructor(parts) {
        this.#parts = parts;
    }

    /**
     * A job that may not start is given back. Its attempt then ends without calling the handler.
     * @param {Slot} slot
     */
    async run(slot) {
        const { queues, blockedLoop, isStopping } = this.#parts;
        const { message, attempt } = slot;
        this.#admit(slot);
        const wantsTurn = !attempt.stopped && !isStopping();
        const hasTurn = wantsTurn && (await this.#waitForTurn(slot));
        const turnStart = performance.now();

        let lastAttempt = false;
        if (hasTurn) {
            if (message === suspects.current) await this.#isolate();
            if (!isStopping()) lastAttempt = await queues.isLastAttempt(message);
            await blockedLoop.nextStart();
        }
        const mayStart = hasTurn && !isStopping();
        if (!mayStart) slot.giveBack();

        const timer = this.#startTimeout(slot);
        const outcome = await attempt.run(slot.source.work.handler, lastAttempt);
        clearTimeout(timer);
        if (hasTurn) this.#endTurn(slot, turnStart);
        this.#finish(slot, outcome);
    }

    /** Waits briefly for the handlers that were told to stop just now, and for onError. */
    cleanUp() {
        return Promise.all(this.#cleanUps);
    }

    giveBackWaiting() {
        for (const slot of this.#parts.localQueue.takeWaiting()) this.#wake(slot, false);
    }

    /**
     * @param {Slot} slot
     * @returns {Promise<boolean>} false if the job must be given back
     */
    #waitForTurn(slot) {
        return new Promise((resolve) => {
            this.#wakers.set(slot, resolve);
            this.#parts.localQueue.enqueue(slot, performance.now());
            this.#startNext();
            this.#watchWaiting();
        });
    }

    #startNext() {
        const slot = this.#parts.localQueue.start();
        if (slot) this.#wake(slot, true);
    }

    #watchWaiting() {
        if (this.#overdueTimer || this.#wakers.size === 0) return;
        this.#overdueTimer = setTimeout(() => {
            const overdue = this.#parts.localQueue.takeOverdue(performance.now());
            for (const slot of overdue) this.#wake(slot, false);
            this.#overdueTimer = undefined;
            this.#watchWaiting();
        }, OVERDUE_CHECK_MS);
    }

    /**
     * @param {Slot} slot
     * @param {boolean} hasTurn
     */
    #wake(slot, hasTurn) {
        this.#wakers.get(slot)?.(hasTurn);
        this.#wakers.delete(slot);
    }

    /** @param {Slot} slot */
    #admit({ message, attempt }) {
        const options = this.#parts.queues.latestOptions(message.queue, message.consumerGroup);
        const delaySeconds = suspects.admit(message, options.maxDeliveries);
        if (delaySeconds === 0) return;
        attempt.stop('the job must run apart from another', { status: 'retry', delaySeconds });
    }

    /** If the suspect kills the process, the leases of jobs on their way in or out expire too. */
    async #isolate() {
        const { localQueue, isStopping } = this.#parts;
        const isAlone = () => !localQueue.isFetching && !suspects.endangersOthers;
        await changes.until(() => isStopping() || isAlone());
        suspects.start();
    }

    /** @param {Slot} slot */
    #startTimeout({ source, attempt }) {
        const seconds = source.work.timeoutSeconds ?? this.#parts.options.timeoutSeconds;
        const expire = () => {
            const reason = `the job ran longer than timeoutSeconds, ${seconds}`;
            attempt.stop(reason, { status: 'failed', thrown: reason, timedOut: true });
        };
        return setTimeout(expire, seconds * 1000);
    }

    /**
     * With holdSlots, a handler that has outlasted its attempt keeps the turn until it ends.
     * @param {Slot} slot
     * @param {number} turnStart
     */
    async #endTurn(slot, turnStart) {
        const { options, localQueue, stuck } = this.#parts;
        const { running } = slot.attempt;
        if (running) this.#awaitAtStop(running);
        if (running && options.holdSlots) {
            localQueue.measureAgain();
            slot.hold();
            await stuck.watch(slot, running);
            slot.letGo();
            changes.notify();
        }
        localQueue.finish(slot, turnStart, performance.now());
        this.#startNext();
    }

    /**
     * @param {Slot} slot
     * @param {Outcome} outcome
     */
    #finish(slot, outcome) {
        const { acks, reports } = this.#parts;
        const { job, lostLease } = slot.attempt;
        // A handler that was told to stop has neither failed nor finished its work.
        const ack = ackOf(slot.message, lostLease ? { status: 'retry' } : outcome);
        if (!job && ack.status === 'retry') ack.unstarted = true;
        if (job && ack.error !== undefined) {
            this.#awaitAtStop(reports.failure(job, errorOf(outcome), ack.error));
        }
        acks.add(slot, ack);
    }

    /** @param {Promise<void>} end */
    #awaitAtStop(end) {
        const cleanUp = atMost(CLEAN_UP_MS, end);
        this.#cleanUps.add(cleanUp);
        cleanUp.then(() => this.#cleanUps.delete(cleanUp));
    }
}

/**
 * What onError gets. The broker stores a timeout as plain text, because its stack says nothing.
 * @param {Outcome} outcome
 */
function errorOf({ thrown, timedOut }) {
    if (!timedOut) return thrown;
    return Object.assign(new Error(String(thrown)), { name: 'TimeoutError' });
}
