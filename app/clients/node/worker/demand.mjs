// Decides which queues a request lists, in which order, and for how many jobs. ../README.md has the rules.
import { QUICK_MS } from './source.mjs';
import { MAX_JOBS } from './work_options.mjs';

export const MAX_AHEAD = 1000;
const MAX_AHEAD_BYTES = 8 << 20;
const ROUND_TRIPS = 6; // A job also counts while it is on its way here, and while it waits for an ack to take it.
const WEIGHT = 1 / 8; // of the latest round trip

/**
 * @typedef {import('./source.mjs').Source} Source
 * @typedef {{ source: Source, jobs: number }[]} Ask The broker answers from the first queue that has jobs.
 */

/** @type {<Item>(items: Item[], valueOf: (item: Item) => number) => number} */
const sum = (items, valueOf) => items.reduce((total, item) => total + valueOf(item), 0);

export class Demand {
    #sources;
    #concurrency;
    /** @type {Set<Ask>} */
    #open = new Set();
    #roundTripMs = 1;

    /**
     * @param {Source[]} sources
     * @param {number} concurrency
     */
    constructor(sources, concurrency) {
        this.#sources = sources;
        this.#concurrency = concurrency;
    }

    get hasRoom() {
        return (
            this.#room(() => true) > 0 &&
            this.#sources.some((source) => source.consumerGroup !== undefined && source.room > 0)
        );
    }

    get isFetching() {
        return this.#open.size > 0;
    }

    /** Reserves room until close(). @type {(options: { ahead: boolean }) => Ask} */
    open({ ahead }) {
        const busy = this.#sources.filter((source) => source.isBusy),
            room = this.#room(() => true);
        const roomSoon = this.#room((source) => !source.isQuick);
        /** @type {Ask} */
        const ask = [];
        let lowest = -Infinity; // No lower priority may be listed.
        for (const { source, owed } of this.#ranked(busy)) {
            if (source.priority < lowest) break;
            let jobs = Math.min(
                room,
                source.room,
                owed > 0 && source.streak === 0 ? owed : Infinity,
            );
            if (ahead)
                jobs = Math.max(
                    jobs,
                    source.isQuick
                        ? this.#ahead(source, busy)
                        : Math.min(roomSoon, source.room, owed - source.asked),
                );
            if (jobs > 0) ask.push({ source, jobs: Math.min(jobs, MAX_JOBS) });
            if (
                (jobs <= 0 || source.waiting > 0) &&
                (source.room > 0 || source.limit >= this.#concurrency)
            )
                lowest = source.priority;
        }
        for (const { source, jobs } of ask) source.asked += jobs;
        if (ask.length > 0) this.#open.add(ask);
        return ask;
    }

    /** @param {Ask} ask */
    close(ask) {
        for (const { source, jobs } of ask) source.asked -= jobs;
        this.#open.delete(ask);
    }

    /** @param {number} ms of an ack that has brought jobs */
    noteRoundTrip(ms) {
        this.#roundTripMs += (Math.min(Math.max(ms, 1), QUICK_MS) - this.#roundTripMs) * WEIGHT;
    }

    /** The slots that these queues neither have nor can get from an open request. @param {(source: Source) => boolean} counts */
    #room(counts) {
        const reserved = sum([...this.#open], (ask) =>
            Math.max(
                ...ask.map(({ source, jobs }) =>
                    counts(source) ? Math.min(jobs, source.limit) : 0,
                ),
            ),
        );
        return (
            this.#concurrency - reserved - sum(this.#sources.filter(counts), ({ slots }) => slots)
        );
    }

    /** `owed` is what a queue lacks of an equal share of the slots. @param {Source[]} busy */
    #ranked(busy) {
        return this.#sources
            .filter(({ consumerGroup }) => consumerGroup !== undefined)
            .map((source) => {
                const rivals = sum(busy, (other) =>
                    Number(other !== source && other.priority === source.priority),
                );
                return {
                    source,
                    owed:
                        Math.max(Math.floor(this.#concurrency / (rivals + 1)), 1) -
                        (source.isQuick ? 0 : source.held),
                };
            })
            .sort(
                (a, b) =>
                    b.source.priority - a.source.priority ||
                    Number(b.owed > 0) - Number(a.owed > 0) ||
                    a.source.latest.number - b.source.latest.number,
            );
    }

    /** The jobs that a quick queue lacks to keep its slots busy. @type {(source: Source, busy: Source[]) => number} */
    #ahead(source, busy) {
        if (source.latest.jobs === 1 && source.waiting > 0) return 0; // More single jobs would overtake those that wait.
        const others = busy.filter((other) => other !== source),
            parts = 1 + sum(others, (other) => Number(other.isQuick));
        const slots = Math.min(
            (this.#concurrency - sum(others, (other) => (other.isQuick ? 0 : other.slots))) / parts,
            source.limit,
        );
        const workMs = Math.min(this.#roundTripMs * ROUND_TRIPS, QUICK_MS);
        if (slots <= 0) return 0;
        const bytes = Math.min(
            MAX_AHEAD_BYTES / parts,
            MAX_AHEAD_BYTES - sum(others, (other) => (other.waiting > 0 ? other.heldBytes : 0)),
        );
        const extra =
            source.meanMs > workMs || source.latest.isLoneRepeat
                ? 0
                : Math.min(
                      (slots * workMs) / source.meanMs,
                      source.streak,
                      MAX_AHEAD / parts,
                      MAX_AHEAD - sum(others, ({ waiting }) => waiting),
                      source.held + (bytes - source.heldBytes) / source.jobBytes,
                  );
        const jobs = Math.ceil(slots) + Math.max(Math.floor(extra), 0) - source.held - source.asked;
        return jobs === 1 && extra >= 1 ? 0 : jobs; // A crash would count against a single job while it waits.
    }
}
