// Keeps jobs that may have killed a worker apart from each other.
// app/clients/README.md has the rules.

const SUSPECT_EXPIRIES = 2;
const PAUSE_MS = 5000;
const MAX_DELAY_SECONDS = 60;

/** @typedef {import('./acks.mjs').Message} Message */

/** @param {number} ms */
function delayOf(ms) {
    const seconds = Math.ceil(ms / 1000);
    return Math.min(Math.max(seconds, 1), MAX_DELAY_SECONDS);
}

export class Suspects {
    /** @type {Map<Message, number>} when each job with an expired lease was admitted */
    #admitted = new Map();
    /** @type {Set<Message>} also those that are being given back */
    #expired = new Set();
    /** @type {Message | undefined} the admitted suspect */
    current;
    pausesFetching = false;
    /** The latest series of pauses. A gap of PAUSE_MS ends a series. */
    #pauses = { start: 0, end: -Infinity };
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    #onResume;

    /** @param {() => void} onResume */
    constructor(onResume) {
        this.#onResume = onResume;
    }

    /**
     * @param {Message} message
     * @param {unknown} maxDeliveries of its queue
     * @returns {number} 0 if the job may run, or else the seconds for which to give it back
     */
    admit(message, maxDeliveries) {
        if (!message.leaseExpiries) return 0;
        this.#expired.add(message);
        const isLastDelivery = message.leaseExpiries + 1 === maxDeliveries;
        const isSuspect = message.leaseExpiries >= SUSPECT_EXPIRIES || isLastDelivery;
        const now = performance.now();
        const mustRunApart = isSuspect || this.current !== undefined;
        if (mustRunApart && this.#admitted.size > 0) {
            const [earliest] = this.#admitted.values();
            return delayOf((now - earliest) / 2);
        }
        if (isSuspect) {
            const { start, end } = this.#pauses;
            const nextSeries = end + PAUSE_MS;
            const isSeriesFull = end - start >= PAUSE_MS;
            if (now >= nextSeries) this.#pauses.start = now;
            else if (isSeriesFull) return delayOf(nextSeries - now);
            this.current = message;
            this.pausesFetching = true;
        }
        this.#admitted.set(message, now);
        return 0;
    }

    get endangersOthers() {
        return this.#expired.size > 1;
    }

    /** The current suspect starts. */
    start() {
        this.#timer = setTimeout(() => this.#resume(), PAUSE_MS);
    }

    /** @param {Message} message whose ack is answered */
    remove(message) {
        this.#admitted.delete(message);
        this.#expired.delete(message);
        if (message !== this.current) return;
        this.current = undefined;
        if (this.pausesFetching) this.#resume();
    }

    #resume() {
        clearTimeout(this.#timer);
        this.pausesFetching = false;
        this.#pauses.end = performance.now();
        this.#onResume();
    }
}
