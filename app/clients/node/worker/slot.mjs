// A job in the worker, from its arrival until its ack is answered.

/**
 * @import { Attempt } from '../execution/attempt.mjs'
 * @import { Message } from './acks.mjs'
 * @import { LocalQueue } from './local_queue.mjs'
 * @import { Source } from './source.mjs'
 */

/**
 * @typedef {object} Arrival
 * @property {Source} source
 * @property {Message[]} messages one job, or the messages of an ordered partition
 * @property {boolean} alone whether it has its lease to itself, so that a crash counts against it
 * @property {boolean} isRedelivery
 * @property {number} bytes its share of the answer
 */

export class Slot {
    /** The job counts in the local queue until both its ack and a hung handler have let go. */
    #holds = 1;
    #localQueue;

    /**
     * @param {Arrival} arrival
     * @param {Attempt} attempt of the first message
     * @param {LocalQueue<Source, Slot>} localQueue
     */
    constructor({ source, messages, alone, isRedelivery, bytes }, attempt, localQueue) {
        this.source = source;
        this.message = messages[0];
        /** The next messages of an ordered partition. */
        this.later = messages.slice(1);
        this.alone = alone;
        this.isRedelivery = isRedelivery;
        this.bytes = bytes;
        this.attempt = attempt;
        this.#localQueue = localQueue;
        localQueue.hold(this);
    }

    /** Keeps the job counted until one more call of letGo(). */
    hold() {
        this.#holds++;
    }

    letGo() {
        this.#holds--;
        if (this.#holds === 0) this.#localQueue.release(this);
    }

    /** Ends the attempt without using a retry. */
    giveBack() {
        this.attempt.stop('the worker is stopping', { status: 'retry' });
    }
}
