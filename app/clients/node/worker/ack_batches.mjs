// Gathers the acks of finished jobs into few requests, which also ask for the next jobs.
import { sendAcks } from './acks.mjs';
import { MAX_AHEAD } from './demand.mjs';
import { pollBodyOf } from './polls.mjs';
import { changes, suspects } from './process_state.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Ack, AckResult, Message } from './acks.mjs'
 * @import { Ask, Demand } from './demand.mjs'
 * @import { Slot } from './slot.mjs'
 */

/** @typedef {{ slot: Slot, ack: Ack }} Finished */

/** While this many requests are open, further acks gather. */
const MAX_REQUESTS = 2;
/** The broker serves one part of the jobs ahead while the worker runs the other. */
const MAX_BATCH = MAX_AHEAD / MAX_REQUESTS;

export class AckBatches {
    #parts;
    /** @type {Finished[]} */
    #unsent = [];
    /** @type {Set<{ failing: boolean }>} */
    #requests = new Set();

    /**
     * @param {object} parts
     * @param {Broker} parts.broker
     * @param {Demand} parts.demand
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
        const batch = [];
        const rest = [];
        for (const finished of this.#unsent) {
            const fits = groupOf(finished) === group && batch.length < MAX_BATCH;
            if (fits) batch.push(finished);
            else rest.push(finished);
        }
        this.#unsent = rest;
        return batch;
    }

    /** @param {Finished[]} batch */
    async #send(batch) {
        const { demand, isStopping, onResult, onJobs } = this.#parts;
        // The request refills these slots, except those that an ordered partition still needs.
        for (const { slot } of batch) {
            if (slot.later.length === 0) slot.letGo();
        }
        const mayFetch = !isStopping() && !suspects.pausesFetching;
        const ask = mayFetch ? demand.open({ ahead: !suspects.current }) : [];
        const start = performance.now();
        const { results, next } = await this.#request(batch, ask);
        demand.close(ask);
        batch.forEach(({ slot }, i) => {
            if (slot.later.length > 0) slot.letGo();
            onResult(slot, results[i]);
        });
        if (next?.messages?.length) {
            demand.noteRoundTrip(performance.now() - start);
            onJobs(next.messages);
        }
        changes.notify();
        setImmediate(() => this.#flush());
    }

    /**
     * Repeats a failed request for the length of a lease.
     * @param {Finished[]} batch
     * @param {Ask} ask
     */
    async #request(batch, ask) {
        const { broker, leaseSeconds } = this.#parts;
        const body = {
            consumerGroup: groupOf(batch[0]),
            acknowledgments: batch.map(({ ack }) => ack),
            next: ask.length > 0 ? pollBodyOf(ask, leaseSeconds) : undefined,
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
