// Keeps a worker in the broker's list. The work goes on if that fails.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { QueenError } from '../errors.mjs';

const CHECK_SECONDS = 2;
const INTERVAL_SECONDS = 10; // The longest time between heartbeats.
const GOODBYE_SECONDS = 2;
const QUICK_REPEATS = 5;

/** @typedef {() => { queues: object[], concurrency: number, leases: string[], stopping: boolean }} Describe `leases` has one for each job. */

export class Heartbeat {
    /** The latest heartbeat got a server error or no answer. Polls wait through an outage of the database, and so hide it. */
    seesOutage = false;
    #broker;
    #describe;
    #path = `workers/${randomUUID()}`;
    /** @type {ReturnType<typeof setInterval> | undefined} */
    #timer;
    /** @type {AbortController | undefined} of the open request */
    #request;
    #sent = { text: '', at: 0 };
    #failures = 0;

    /**
     * @param {import('../http/broker.mjs').Broker} broker
     * @param {Describe} describe
     */
    constructor(broker, describe) {
        this.#broker = broker;
        this.#describe = describe;
    }

    /** Only the first call has an effect. */
    start() {
        if (this.#timer) return;
        this.#timer = setInterval(() => this.#check(), CHECK_SECONDS * 1000);
        this.#check();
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
            host: hostname() || 'unknown',
            pid: process.pid,
            state: stopping ? 'stopping' : 'working',
            queues,
            concurrency,
            running: Math.min(leases.length, concurrency),
            leases: [...new Set(leases)],
        };
    }

    #check() {
        const body = this.#body(),
            text = JSON.stringify(body),
            at = performance.now();
        const hasNews =
            this.#failures > 0 ? this.#failures < QUICK_REPEATS : text !== this.#sent.text;
        if (this.#request || !(hasNews || at - this.#sent.at >= INTERVAL_SECONDS * 1000)) return;
        this.#sent = { text, at };
        this.#send(body, INTERVAL_SECONDS);
    }

    /** @type {(body: object, seconds: number) => Promise<void>} */
    async #send(body, seconds) {
        this.#request = new AbortController();
        try {
            await this.#broker.request('POST', this.#path, body, {
                seconds,
                controller: this.#request,
            });
            this.#failures = 0;
            this.seesOutage = false;
        } catch (error) {
            this.#failures++;
            this.seesOutage = !(error instanceof QueenError && error.status < 500);
        }
        this.#request = undefined;
    }
}
