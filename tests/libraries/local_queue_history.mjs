// A seeded random history of a local queue, between a simulated broker and simulated handlers.
// It asserts the invariants at each step. It also records each call with its result, so that
// Python's local queue can replay it: a port that gives the same results has the same invariants.
import assert from 'node:assert/strict';
import { LocalQueue } from '../../app/clients/node/worker/local_queue.mjs';
import { random } from '../lib/random.mjs';

const CHECK_MS = 100;
const MAX_LATENCY_MS = 40;
const MAX_STEPS = 1_000_000;
/** Stands for Infinity, which JSON lacks. */
export const NEVER = 1e9;

const total = (items, valueOf) => items.reduce((sum, item) => sum + valueOf(item), 0);

/** A worker's settings and its load. Each source's jobs come in bursts. */
export function randomSetup(seed) {
    const { pick, below } = random(seed);
    const concurrency = pick([1, 2, 4, 10, 50]);
    const sources = Array.from({ length: pick([1, 2, 3, 6]) }, () => ({
        priority: pick([0, 0, 0, 1]),
        limit: Math.min(pick([1, 3, NEVER, NEVER]), concurrency),
        prefetchRate: pick([0, 0, 0, 50, NEVER]),
        jobMs: pick([0.125, 0.125, 2, 25, 300]),
        slowShare: pick([0, 0, 0.01]),
        redeliveryShare: pick([0, 0, 0.02]),
        bytes: pick([100, 100, 1 << 19, 5 << 20]),
        bursts: Array.from({ length: 4 }, () => ({ at: below(2000), jobs: pick([1, 1, 15, 120]) })),
    }));
    return { seed, concurrency, sources, latencyMs: pick([1, 5, MAX_LATENCY_MS]) };
}

export class History {
    /** Each is [method, arguments, result]. Sources, jobs and reservations appear as their ids. */
    calls = [];
    /** By id. */
    jobs = [];
    started = [];
    givenBack = [];
    mostWaiting = 0;
    answers = 0;
    /** Of all requests. */
    entries = 0;
    largestBatch = 0;
    now = 0;
    #localQueue;
    #random;
    #latencyMs;
    #events = [];
    /** With the time of each job's arrival. */
    #waiting = new Map();
    #running = new Set();
    #unacked = [];
    #openAcks = 0;
    #openPolls = 0;
    #reservations = 0;

    /** Runs until each job has started and is acked. */
    constructor({ seed = 1, concurrency, sources, latencyMs }) {
        this.concurrency = concurrency;
        this.sources = sources.map((source, id) => ({ ...source, id, queue: `${id}`, isReady: true, ready: [] }));
        this.#localQueue = new LocalQueue(this.sources, concurrency);
        this.#random = random(seed);
        this.#latencyMs = latencyMs;
        for (const source of this.sources) {
            for (const { at, jobs } of source.bursts) this.#after(at, () => this.#push(source, jobs));
        }
        this.#after(CHECK_MS, () => this.#giveBackOverdue());
        for (let steps = 0; this.#events.length > 0; steps++) {
            assert.ok(steps < MAX_STEPS, 'the history ends');
            this.#step();
        }
        assert.equal(this.started.length, this.jobs.length, 'each job starts once');
        this.#checkAllRoomIsFree();
    }

    /** What a port needs for its replay. */
    toJSON() {
        const sources = this.sources.map(({ queue, priority, limit, prefetchRate }) => ({ queue, priority, limit, prefetchRate }));
        return { concurrency: this.concurrency, sources, calls: this.calls };
    }

    #after(ms, action) {
        const at = this.now + ms;
        const place = this.#events.findLastIndex((event) => event.at <= at) + 1;
        this.#events.splice(place, 0, { at, action });
    }

    #afterLatency(action) {
        this.#after((this.#latencyMs * (1 + this.#random.below(8))) / 8, action);
    }

    #step() {
        const { at, action } = this.#events.shift();
        this.now = at;
        action();
        if (this.#events[0]?.at === at) return;
        this.#ack();
        this.#poll();
    }

    /** For the calls without a result. */
    #tell(method, subject, ...rest) {
        this.#localQueue[method](subject, ...rest);
        this.calls.push([method, [subject.id ?? subject, ...rest], null]);
    }

    // The broker

    #push(source, count) {
        for (let i = 0; i < count; i++) {
            const ms = this.#random.chance(source.slowShare) ? 1500 : source.jobMs;
            const isRedelivery = this.#random.chance(source.redeliveryShare);
            const job = { id: this.jobs.length, source, ms, bytes: source.bytes, isRedelivery };
            this.jobs.push(job);
            source.ready.push(job);
        }
    }

    #takeBack(job) {
        job.source.ready.push(job);
        job.source.ready.sort((a, b) => a.id - b.id);
    }

    /** A redelivery comes alone. */
    #claim(reservation) {
        const entry = reservation?.entries.find(({ source }) => source.ready.length > 0);
        if (!entry) return [];
        const { ready } = entry.source;
        const redelivery = ready.slice(0, entry.jobs).findIndex((job) => job.isRedelivery);
        return ready.splice(0, redelivery < 0 ? entry.jobs : Math.max(redelivery, 1));
    }

    // The worker

    #reserve(options) {
        const reservation = this.#localQueue.reserve(options, this.now);
        const entries = reservation?.entries.map(({ source, jobs }) => [source.id, jobs]);
        this.calls.push(['reserve', [options, this.now], entries ?? null]);
        if (!reservation) return undefined;
        this.entries += entries.length;
        this.largestBatch = Math.max(this.largestBatch, ...reservation.entries.map(({ jobs }) => jobs));
        reservation.id = this.#reservations++;
        this.#checkRequest(reservation.entries, options);
        return reservation;
    }

    #poll() {
        const hasWork = this.sources.some(({ ready }) => ready.length > 0);
        if (!hasWork || this.#openPolls === 2) return;
        const reservation = this.#reserve({ prefetch: false, maxSlots: this.#random.pick([3, NEVER]) });
        if (!reservation) return;
        this.#openPolls++;
        this.#afterLatency(() => {
            const jobs = this.#claim(reservation);
            this.#afterLatency(() => {
                this.#receive(reservation, jobs);
                this.#after(jobs.length > 0 ? 0 : 250, () => this.#openPolls--);
            });
        });
    }

    #ack() {
        if (this.#unacked.length === 0 || this.#openAcks === 2) return;
        const batch = this.#unacked.splice(0, this.#random.pick([20, 500, 500]));
        const unstarted = batch.filter((job) => !job.hasStarted);
        for (const job of batch.filter((each) => each.hasStarted)) this.#tell('release', job);
        const reservation = this.#reserve({ prefetch: true, maxSlots: NEVER });
        const sentAt = this.now;
        this.#openAcks++;
        this.#afterLatency(() => {
            for (const job of unstarted) this.#takeBack(job);
            const jobs = this.#claim(reservation);
            this.#afterLatency(() => {
                this.#openAcks--;
                for (const job of unstarted) this.#tell('release', job);
                if (jobs.length > 0) this.#tell('noteRoundTrip', this.now - sentAt);
                if (reservation) this.#receive(reservation, jobs);
            });
        });
    }

    #receive(reservation, jobs) {
        this.#tell('close', reservation, jobs[0]?.source.queue);
        if (jobs.length === 0) return;
        this.answers++;
        for (const job of jobs) {
            job.alone = jobs.length === 1;
            const { id, source, bytes, alone, isRedelivery } = job;
            this.calls.push(['job', [id, { source: source.id, bytes, alone, isRedelivery }], null]);
        }
        this.#tell('noteAnswer', jobs[0], this.now);
        for (const job of jobs) {
            this.#tell('hold', job);
            this.#tell('enqueue', job, this.now);
            this.#waiting.set(job, this.now);
            this.#startNext();
        }
        this.#checkWaiting();
    }

    #startNext() {
        const job = this.#localQueue.start();
        this.calls.push(['start', [], job?.id ?? null]);
        if (!job) return;
        this.#checkStart(job);
        this.#waiting.delete(job);
        this.#running.add(job);
        this.started.push(job);
        job.hasStarted = true;
        const startedAt = this.now;
        this.#after(job.ms, () => {
            this.#tell('finish', job, startedAt, this.now);
            this.#running.delete(job);
            this.#unacked.push(job);
            this.#startNext();
        });
    }

    #giveBackOverdue() {
        const jobs = this.#localQueue.takeOverdue(this.now);
        this.calls.push(['takeOverdue', [this.now], jobs.map(({ id }) => id)]);
        for (const job of jobs) assert.ok(this.#waiting.delete(job), 'only a waiting job is given back');
        this.givenBack.push(...jobs);
        this.#unacked.push(...jobs);
        this.#checkWaiting();
        const goesOn = this.#events.length > 0 || this.started.length < this.jobs.length;
        if (goesOn) this.#after(CHECK_MS, () => this.#giveBackOverdue());
    }

    // The invariants

    #hasSlot(source) {
        if (this.#running.size >= this.concurrency) return false;
        return total([...this.#running], (job) => Number(job.source === source)) < source.limit;
    }

    #checkRequest(entries, { prefetch, maxSlots }) {
        const priorities = entries.map(({ source }) => source.priority);
        assert.deepEqual(priorities, [...priorities].sort((a, b) => b - a), 'a request goes by priority');
        const listed = new Set(entries.map(({ source }) => source));
        for (const source of this.sources.filter(({ limit }) => limit === this.concurrency)) {
            assert.ok(listed.has(source) || source.priority <= priorities.at(-1), 'no higher priority is left out');
        }
        const freeSlots = Math.min(this.concurrency - this.#running.size, maxSlots);
        for (const { source, jobs } of entries) {
            assert.ok(Number.isInteger(jobs) && jobs > 0 && jobs <= 1000, 'the broker accepts the batch');
            if (!prefetch) assert.ok(jobs <= freeSlots, 'a poll asks only for free slots');
            const isSlowOrLimited = source.jobMs > 250 || source.prefetchRate === NEVER;
            if (isSlowOrLimited) assert.ok(jobs <= source.limit, 'only quick queues are prefetched');
        }
    }

    #checkStart(job) {
        const { source } = job;
        assert.ok(this.#waiting.has(job), 'only a waiting job starts');
        assert.ok(this.#hasSlot(source), 'the limits hold');
        if (source.limit === 1 && !job.isRedelivery) {
            assert.ok(job.id > (source.latestId ?? -1), 'one slot keeps the push order');
            source.latestId = job.id;
        }
        if (job.alone) return;
        for (const other of this.#waiting.keys()) {
            const isAtRisk = other.alone && (other.source.limit > 1 || other.isRedelivery);
            const goesFirst = isAtRisk || other.source.priority > source.priority;
            assert.ok(!(goesFirst && this.#hasSlot(other.source)), 'lone jobs and higher priorities start first');
        }
    }

    #checkWaiting() {
        const jobs = [...this.#waiting.keys()];
        this.mostWaiting = Math.max(this.mostWaiting, jobs.length);
        for (const [job, since] of this.#waiting) {
            assert.ok(!this.#hasSlot(job.source), 'no job waits beside a free slot');
            const limitMs = (job.alone ? 250 : 1000) + 2 * CHECK_MS + 2 * MAX_LATENCY_MS;
            assert.ok(this.now - since <= limitMs, 'no job waits for long');
        }
        // A job for each slot, and the smallest batch, may come on top of the buffer.
        const buffered = jobs.sort((a, b) => b.bytes - a.bytes).slice(this.concurrency + 2);
        assert.ok(buffered.length <= 1000, 'at most 1,000 jobs wait');
        assert.ok(total(buffered, (job) => job.bytes) <= 8 << 20, 'at most 8 MiB wait');
    }

    #checkAllRoomIsFree() {
        assert.equal(this.#localQueue.isFetching, false);
        this.now += 1000;
        const { entries } = this.#reserve({ prefetch: false, maxSlots: NEVER });
        const whole = entries.filter(({ source, jobs }) => jobs === source.limit);
        assert.equal(whole.length, this.sources.length, 'no room has leaked');
    }
}
