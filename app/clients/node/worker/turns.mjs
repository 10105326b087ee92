// Lets a fixed number of jobs run, and chooses the next among those that were fetched ahead.
import { QUICK_MS } from './source.mjs';

const MAX_WAIT_MS = 1000;
const CHECK_MS = 100;

const nowMs = () => process.uptime() * 1000;

/**
 * @typedef {import('./source.mjs').Source} Source
 * @typedef {{ answer: (granted: boolean) => void, alone: boolean, deadline: number }} Waiter
 * @typedef {[Source, Waiter[]]} Line
 */

/** Positive if the first goes before the second. @type {(a: Line, b: Line) => number} */
const compare = ([a, [nextOfA]], [b, [nextOfB]]) =>
    Number(nextOfA.alone) - Number(nextOfB.alone) ||
    a.priority - b.priority ||
    Number(b.isQuick) - Number(a.isQuick) ||
    b.running - a.running;

export class Turns {
    #sources;
    #concurrency;
    #running = 0;
    /** @type {Map<Source, Waiter[]>} none is empty; the one that was served last comes last */
    #lines = new Map();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;

    /**
     * @param {Source[]} sources
     * @param {number} concurrency
     */
    constructor(sources, concurrency) {
        this.#sources = sources;
        this.#concurrency = concurrency;
    }

    /**
     * Gives false if the running jobs turn out to be long. Otherwise end() must follow.
     * @param {{ source: Source, message: import('./acks.mjs').Message, alone: boolean }} job
     * @returns {boolean | Promise<boolean>}
     */
    take({ source, message, alone }) {
        if (this.#running < this.#concurrency && source.running < source.limit) {
            this.#count(source, 1);
            return true;
        }
        const line = this.#lines.get(source) ?? [],
            keepsOrder =
                message.deliveryAttempt === 1 && Math.min(this.#concurrency, source.limit) === 1;
        this.#lines.set(source, line);
        if (!this.#timer) this.#timer = setTimeout(this.#check, CHECK_MS);
        return new Promise((answer) => {
            const waiter = { answer, alone, deadline: nowMs() + (alone ? QUICK_MS : MAX_WAIT_MS) };
            source.waiting = alone && !keepsOrder ? line.unshift(waiter) : line.push(waiter);
        });
    }

    /** @param {Source} ended */
    end(ended) {
        this.#count(ended, -1);
        /** @type {Line | undefined} */
        let best;
        for (const line of this.#lines)
            if (line[0].running < line[0].limit && (!best || compare(line, best) > 0)) best = line;
        if (!best) return;
        const [source, line] = best;
        this.#count(source, 1);
        line.shift()?.answer(true);
        this.#keep(source, line);
    }

    /** @param {(waiter: Waiter) => boolean} [isRefused] all by default */
    refuse(isRefused = () => true) {
        for (const [source, line] of [...this.#lines]) {
            const refused = new Set(line.filter(isRefused));
            if (refused.size === 0) continue;
            for (const slow of source.running < source.limit ? this.#sources : [source])
                slow.streak = 0;
            for (const { answer } of refused) answer(false);
            this.#keep(
                source,
                line.filter((waiter) => !refused.has(waiter)),
            );
        }
    }

    #check = () => {
        this.refuse(({ deadline }) => deadline <= nowMs());
        this.#timer = this.#lines.size > 0 ? setTimeout(this.#check, CHECK_MS) : undefined;
    };

    /** @type {(source: Source, change: number) => void} */
    #count(source, change) {
        this.#running += change;
        source.running += change;
    }

    /** @type {(source: Source, line: Waiter[]) => void} */
    #keep(source, line) {
        source.waiting = line.length;
        this.#lines.delete(source);
        if (line.length > 0) this.#lines.set(source, line);
    }
}
