// Gathers the acks of finished jobs into few requests, which also ask for the next jobs.
import { sendAcks } from './acks.mjs';
import { CONSUMER } from './heartbeat.mjs';
import { MAX_BATCH } from './local_queue.mjs';
import { pollBodyOf } from './polls.mjs';
import { changes, suspects } from './process_state.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Ack, AckResult, Message } from './acks.mjs'
 * @import { LocalQueue, Reservation } from './local_queue.mjs'
 * @import { Slot } from './slot.mjs'
 * @import { Source } from './source.mjs'
 */

/** @typedef {{ slot: Slot, ack: Ack }} Finished */

/** While this many requests are open, further acks gather. */
const MAX_REQUESTS = 2;
/** So many acks go in two requests, so that the broker and the worker then work side by side. */
const SPLIT_ACKS = 200;

export class AckBatches {
    #parts;
    /** @type {Finished[]} */
    #unsent = [];
    /** @type {Set<{ failing: boolean }>} */
    #requests = new Set();

    /**
     * @param {object} parts
     * @param {Broker} parts.broker
     * @param {LocalQueue<Source, Slot>} parts.localQueue
     * @param {number} parts.leaseSeconds
     * @param {() => boolean} parts.isStopping
     * @param {(slot: Slot, result: AckResult) => void} parts.onResult
     * @param {(messages: Message[]) => void} parts.onJobs
     */
    constructor(parts) {
        this.#parts = parts;
    }

    get areAnswered() {
        return this.#unsent.length === 0 && this.#requests.size === 0;
    }

    get areFailing() {
        return [...this.#requests].some(({ failing }) => failing);
    }

    /**
     * @param {Slot} slot
     * @param {Ack} ack
     */
    add(slot, ack) {
        this.#unsent.push({ slot, ack });
        if (this.#unsent.length === 1) setImmediate(() => this.#flush());
    }

    #flush() {
        while (this.#unsent.length > 0 && this.#requests.size < MAX_REQUESTS) {
            this.#send(this.#takeBatch());
        }
    }

    /** A request has the acks of one consumer group. */
    #takeBatch() {
        const group = groupOf(this.#unsent[0]);
        const isSplit = this.#requests.size === 0 && this.#unsent.length >= SPLIT_ACKS;
        const size = Math.min(isSplit ? this.#unsent.length / 2 : Infinity, MAX_BATCH);
        const batch = [];
        const rest = [];
        for (const finished of this.#unsent) {
            const fits = groupOf(finished) === group && batch.length < size;
            if (fits) batch.push(finished);
            else rest.push(finished);
        }
        this.#unsent = rest;
        return batch;
    }

    /** @param {Finished[]} batch */
    async #send(batch) {
        const { localQueue, isStopping, onResult, onJobs } = this.#parts;
        for (const { slot } of batch.filter(isRefilled)) slot.letGo();
        const start = performance.now();
        const mayFetch = !isStopping() && !suspects.pausesFetching;
        const prefetch = !suspects.current;
        const reservation = mayFetch ? localQueue.reserve({ prefetch }, start) : undefined;
        const { results, next } = await this.#request(batch, reservation);
        if (reservation) localQueue.close(reservation, next?.messages?.[0]?.queue);
        batch.forEach((finished, i) => {
            if (!isRefilled(finished)) finished.slot.letGo();
            onResult(finished.slot, results[i]);
        });
        if (next?.messages?.length) {
            localQueue.noteRoundTrip(performance.now() - start);
            onJobs(next.messages);
        }
        changes.notify();
        setImmediate(() => this.#flush());
    }

    /**
     * Repeats a failed request for the length of a lease.
     * @param {Finished[]} batch
     * @param {Reservation<Source>} [reservation]
     */
    async #request(batch, reservation) {
        const { broker, leaseSeconds } = this.#parts;
        const body = {
            consumerGroup: groupOf(batch[0]),
            acknowledgments: batch.map(({ ack }) => ack),
            next: reservation && { ...pollBodyOf(reservation, leaseSeconds), consumer: CONSUMER },
        };
        const messages = batch.map(({ slot }) => slot.message);
        const deadline = performance.now() + leaseSeconds * 1000;
        const request = { failing: false };
        const mayRepeat = () => {
            request.failing = true;
            return !broker.closed && performance.now() < deadline;
        };
        this.#requests.add(request);
        const answer = await sendAcks(broker, body, messages, mayRepeat);
        this.#requests.delete(request);
        return answer;
    }
}

/** @param {Finished} finished */
function groupOf({ slot }) {
    return slot.message.consumerGroup;
}

/**
 * Whether a job's own ack may refill its room. An ordered partition still needs the room, and a
 * job that is given back must reach the broker before later ones are requested.
 * @param {Finished} finished
 */
function isRefilled({ slot, ack }) {
    return slot.later.length === 0 && !ack.unstarted;
}
