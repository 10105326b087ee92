// Finds the queues whose every slot has a hung handler, and logs them.

/**
 * @import { Slot } from './slot.mjs'
 * @import { Source } from './source.mjs'
 */

/** A handler that ends within this time was only cleaning up, and is not logged. */
const LOG_AFTER_MS = 1000;

export class Stuck {
    #sources;
    #concurrency;
    #warn;
    /** @type {Set<Slot>} those whose handler has outlasted its attempt */
    #hung = new Set();
    /** @type {Set<Slot>} those of them that have done so by LOG_AFTER_MS */
    #overdue = new Set();
    /** @type {Source[]} */
    #logged = [];

    /**
     * @param {Source[]} sources
     * @param {number} concurrency of the worker
     * @param {(text: string) => void} warn
     */
    constructor(sources, concurrency, warn) {
        this.#sources = sources;
        this.#concurrency = concurrency;
        this.#warn = warn;
    }

    /** The queues of which no job can start. */
    get sources() {
        return this.#blockedBy(this.#hung);
    }

    /**
     * Counts a job's handler as hung, and resolves when it has ended.
     * @param {Slot} slot
     * @param {Promise<void>} end of the handler
     */
    async watch(slot, end) {
        this.#hung.add(slot);
        const timer = setTimeout(() => {
            this.#overdue.add(slot);
            this.#logChanges();
        }, LOG_AFTER_MS);
        await end;
        clearTimeout(timer);
        this.#hung.delete(slot);
        this.#overdue.delete(slot);
        this.#logChanges();
    }

    /** @param {Set<Slot>} slots */
    #blockedBy(slots) {
        if (slots.size >= this.#concurrency) return this.#sources;
        const counts = new Map();
        for (const { source } of slots) counts.set(source, (counts.get(source) ?? 0) + 1);
        return this.#sources.filter((source) => (counts.get(source) ?? 0) >= source.limit);
    }

    #logChanges() {
        const stuck = this.#blockedBy(this.#overdue);
        const added = stuck.filter((source) => !this.#logged.includes(source));
        const freed = this.#logged.filter((source) => !stuck.includes(source));
        this.#logged = stuck;
        if (added.length > 0) {
            const cause = 'every slot has a handler that was told to stop and has not ended';
            this.#warn(`The worker is stuck, and starts no job of ${namesOf(added)}: ${cause}`);
        }
        if (freed.length > 0) this.#warn(`The worker starts jobs of ${namesOf(freed)} again`);
    }
}

/** @param {Source[]} sources */
function namesOf(sources) {
    return sources.map(({ work }) => work.queue).join(', ');
}
