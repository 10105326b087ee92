// Keeps a worker in the broker's list. The work goes on if that fails.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { QueenError } from '../errors.mjs';
import { changes } from './process_state.mjs';

const CHECK_SECONDS = 2;
const INTERVAL_SECONDS = 10; // The longest time between heartbeats.
const GOODBYE_SECONDS = 2;
const QUICK_REPEATS = 5; // After so many failures in a row, a repeat waits for the interval.
const HOST = hostname() || 'unknown';

/** The holder of this process's leases. It has the host and pid of the heartbeats. */
export const CONSUMER = `${HOST}:${process.pid}`;

/**
 * @typedef {object} Description
 * @property {object[]} queues
 * @property {number} concurrency
 * @property {string[]} leases one for each job
 * @property {boolean} stopping
 *
 * @typedef {() => Description} Describe
 */

export class Heartbeat {
    /**
     * Whether the latest heartbeat got a server error or no answer. Polls wait through an outage
     * of the database, and so hide it.
     */
    seesOutage = false;
    /**
     * Whether the latest heartbeat has succeeded. Only a heartbeat can end a long poll.
     * @type {boolean | undefined} undefined until the first has ended
     */
    isAccepted;
    workerId = randomUUID();
    #path = `workers/${this.workerId}`;
    #broker;
    #describe;
    #onAnswer;
    /** @type {ReturnType<typeof setInterval> | undefined} */
    #timer;
    /** @type {AbortController | undefined} of the open request */
    #request;
    #sent = { text: '', at: 0 };
    #failures = 0;

    /**
     * @param {import('../http/broker.mjs').Broker} broker
     * @param {Describe} describe
     * @param {(wanted?: string[]) => void} onAnswer gets the queues whose definitions are due
     */
    constructor(broker, describe, onAnswer) {
        this.#broker = broker;
        this.#describe = describe;
        this.#onAnswer = onAnswer;
    }

    /** Only the first call has an effect. */
    start() {
        if (this.#timer) return;
        this.#timer = setInterval(() => this.#check(), CHECK_SECONDS * 1000);
        this.#check();
    }

    /** Sends a heartbeat now, beside any that is open. It never rejects. */
    async announceStop() {
        const limits = { seconds: GOODBYE_SECONDS };
        await this.#broker.request('POST', this.#path, this.#body(), limits).catch(() => {});
    }

    async stop() {
        if (!this.#timer) return;
        clearInterval(this.#timer);
        this.#request?.abort();
        await this.#send({ ...this.#body(), state: 'stopped' }, GOODBYE_SECONDS);
    }

    #body() {
        const { queues, concurrency, leases, stopping } = this.#describe();
        return {
            kind: 'node',
            host: HOST,
            pid: process.pid,
            state: stopping ? 'stopping' : 'working',
            queues,
            concurrency,
            running: Math.min(leases.length, concurrency),
            leases: [...new Set(leases)],
        };
    }

    #check() {
        if (this.#request) return;
        const body = this.#body();
        const text = JSON.stringify(body);
        if (!this.#isDue(text)) return;
        this.#sent = { text, at: performance.now() };
        this.#send(body, INTERVAL_SECONDS);
    }

    /** @param {string} text of the heartbeat that would be sent */
    #isDue(text) {
        if (performance.now() - this.#sent.at >= INTERVAL_SECONDS * 1000) return true;
        if (this.#failures > 0) return this.#failures < QUICK_REPEATS;
        return text !== this.#sent.text;
    }

    /**
     * @param {object} body
     * @param {number} seconds to wait for the answer
     */
    async #send(body, seconds) {
        this.#request = new AbortController();
        try {
            const answer = await this.#broker.request('POST', this.#path, body, {
                seconds,
                controller: this.#request,
            });
            this.#failures = 0;
            this.seesOutage = false;
            this.isAccepted = true;
            this.#onAnswer(answer?.define);
        } catch (error) {
            this.#failures++;
            const wasRefused = error instanceof QueenError && error.status < 500;
            this.seesOutage = !wasRefused;
            this.isAccepted = false;
        }
        this.#request = undefined;
        changes.notify();
    }
}
