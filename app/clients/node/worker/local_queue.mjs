// A worker's local queue: which jobs to request, and which to start next. It has no I/O and no
// timers. Times are in milliseconds, and the caller passes them in.
//
// A job's states:
//
//   requested --> waiting --> running --> finished --> released, with its ack
//                    '------> given back ---------------^
//
// The rule: a request reserves room for the jobs that it asks for. Room is a free slot or, for a
// quick queue, a part of the prefetch buffer.
//
// - A queue is quick if its jobs take less than the window, which is six round trips.
// - All queues share the buffer. It holds a window of work, and at most 1,000 jobs or 8 MiB.
//   An ack may reserve half of it. A poll reserves only slots, as its answer may come much later.
// - Prefetch has a slow start: it grows with the number of jobs that were measured.
// - Queues go by priority, and then take turns. A queue below its fair share of the slots goes
//   first, and may also count on the slots of quick jobs.
// - If a job waits for a second, its queue's waiting jobs are given back, and measuring restarts.
//
// Two guarantees restrict the rule:
//
// - Push order. A queue with one slot is in one request at a time, and in none while its jobs
//   are being given back.
// - Crash isolation. The broker counts a crash against a job that is alone in its lease, even if
//   it has not started. So the buffer is filled in batches of two or more. A job that comes alone
//   starts next, and waits only 250 ms.

const BUFFER_JOBS = 1000;
const BUFFER_BYTES = 8 << 20;
/** The broker refills one half of the buffer while the worker runs the other. */
export const MAX_BATCH = BUFFER_JOBS / 2;
const WINDOW_ROUND_TRIPS = 6;
const MAX_WINDOW_MS = 250;
const MAX_WAIT_MS = 1000;
const MAX_LONE_WAIT_MS = 250;
/** No queue is quick until the worker has finished so many jobs. */
const WARM_UP_JOBS = 40;
/** Each measured job of a queue allows so many more in a batch. */
const JOBS_PER_SAMPLE = 32;
/** A moving average follows about so many of the latest samples. */
const AVERAGE_SAMPLES = 16;
/** A queue competes for slots for this long after its latest answer. */
const BUSY_MS = 1000;
/** Acks leave out an empty queue for this long, times the number of queues. */
const SKIP_MS_PER_QUEUE = 0.5;

/**
 * @typedef {object} Source A queue of the broker.
 * @property {string} queue its name
 * @property {number} priority
 * @property {number} limit its most jobs at a time, which is at most the worker's concurrency
 * @property {boolean} isReady whether it may be requested
 * @property {number} prefetchRate the worker's jobs a second from which it may be prefetched
 */

/**
 * @template {Source} [S=Source]
 * @typedef {object} Job
 * @property {S} source
 * @property {number} bytes
 * @property {boolean} alone whether it has its lease to itself
 * @property {boolean} isRedelivery
 */

/**
 * @template {Source} [S=Source]
 * @typedef {object} Reservation The room of one request.
 * @property {{ source: S, jobs: number }[]} entries the first that has jobs supplies the answer
 * @property {Room} room
 * @property {number} at when it was made
 */

/**
 * @typedef {object} Room
 * @property {number} slots that no job needs
 * @property {number} slotsSoon that no job needs, or only a quick one
 * @property {number} buffer as a fraction of the whole
 */

/**
 * @template {Source} [S=Source]
 * @template {Job<S>} [J=Job<S>]
 */
export class LocalQueue {
    #concurrency;
    /** @type {Map<S, Line<S, J>>} the one whose latest answer is oldest comes first */
    #lines;
    /** @type {Set<Line<S, J>>} those that hold jobs; the one that started a job last comes last */
    #active = new Set();
    /** @type {Set<Reservation<S>>} */
    #reservations = new Set();
    #running = 0;
    #finished = 0;
    #roundTripMs = new Average();
    /** A count of finished jobs that decays with a time constant of one second. */
    #jobsPerSecond = 0;
    #finishedAt = -Infinity;

    /**
     * @param {S[]} sources
     * @param {number} concurrency
     */
    constructor(sources, concurrency) {
        this.#concurrency = concurrency;
        this.#lines = new Map(sources.map((source) => [source, new Line(source)]));
    }

    get isFetching() {
        return this.#reservations.size > 0;
    }

    /**
     * Reserves room for a request, until close().
     * @param {{ prefetch: boolean, maxSlots?: number }} options
     * @param {number} now
     * @returns {Reservation<S> | undefined} undefined if no queue has room
     */
    reserve({ prefetch, maxSlots = Infinity }, now) {
        const slots = Math.min(this.#freeSlots(), maxSlots);
        if (!prefetch && slots === 0) return undefined;
        this.#updateEstimates();
        this.#updateShares(now);
        const ready = [...this.#lines.values()].filter(({ source }) => source.isReady);
        const lines = prefetch ? withoutEmpty(ready, now) : ready;
        const entries = this.#entriesFor(lines, {
            slots,
            slotsSoon: prefetch ? this.#freeSlotsSoon() : 0,
            buffer: prefetch ? this.#freeBuffer() : 0,
        });
        if (entries.length === 0) return undefined;

        // Only one entry is answered, so the largest one decides.
        const room = { slots: 0, slotsSoon: 0, buffer: 0 };
        for (const { source, jobs } of entries) {
            const line = this.#lineOf(source);
            line.requested += jobs;
            room.slots = Math.max(room.slots, Math.min(jobs, source.limit, slots));
            if (line.isQuick) room.buffer = Math.max(room.buffer, jobs / line.capacity);
            else room.slotsSoon = Math.max(room.slotsSoon, jobs);
        }
        this.#lineOf(entries[0].source).openTurns++;
        const reservation = { entries, room, at: now };
        this.#reservations.add(reservation);
        return reservation;
    }

    /**
     * @param {Reservation<S>} reservation of a request that has ended
     * @param {string} [queue] whose jobs it has brought; the entries before that one were empty
     */
    close(reservation, queue) {
        const { entries, at } = reservation;
        this.#reservations.delete(reservation);
        this.#lineOf(entries[0].source).openTurns--;
        for (const { source, jobs } of entries) this.#lineOf(source).requested -= jobs;
        for (const { source } of entries) {
            if (source.queue === queue) break;
            this.#lineOf(source).emptyAt = at;
        }
    }

    /** @param {number} ms of an ack that has brought jobs */
    noteRoundTrip(ms) {
        this.#roundTripMs.add(Math.min(ms, MAX_WINDOW_MS));
    }

    /**
     * Ends a queue's turn.
     * @param {Job<S>} job any one of the answer
     * @param {number} now
     */
    noteAnswer({ source, bytes, alone, isRedelivery }, now) {
        const line = this.#lineOf(source);
        line.answeredAt = now;
        line.jobBytes = Math.max(bytes, line.jobBytes / 2);
        line.latest = { alone, isRedelivery };
        this.#lines.delete(source);
        this.#lines.set(source, line);
    }

    /**
     * Counts a job until release(), whether or not it will run.
     * @param {J} job
     */
    hold({ source, bytes }) {
        const line = this.#lineOf(source);
        line.held++;
        line.heldBytes += bytes;
        // Polls leave out a queue at its limit, so the next ack must list it.
        if (line.held >= source.limit) line.emptyAt = -Infinity;
        this.#active.add(line);
    }

    /**
     * Lets a held job wait for a slot.
     * @param {J} job
     * @param {number} now
     */
    enqueue(job, now) {
        const line = this.#lineOf(job.source);
        const deadline = now + (job.alone ? MAX_LONE_WAIT_MS : MAX_WAIT_MS);
        const keepsPlace = !job.alone || (line.hasOneSlot && !job.isRedelivery);
        if (keepsPlace) line.waiting.push({ job, deadline });
        else line.waiting.unshift({ job, deadline });
    }

    /** @returns {J | undefined} the next job, if one can run now. It has a slot until finish(). */
    start() {
        if (this.#running === this.#concurrency) return undefined;
        let next;
        for (const line of this.#active) {
            if (!line.canStart) continue;
            if (!next || startOrder(line, next) < 0) next = line;
        }
        if (!next) return undefined;
        this.#running++;
        next.running++;
        this.#active.delete(next);
        this.#active.add(next);
        return next.waiting.shift()?.job;
    }

    /**
     * @param {J} job
     * @param {number} startedAt
     * @param {number} now
     */
    finish({ source }, startedAt, now) {
        const line = this.#lineOf(source);
        this.#running--;
        this.#finished++;
        line.running--;
        line.jobMs.add(Math.min(now - startedAt, MAX_WAIT_MS));
        this.#jobsPerSecond = this.#jobsPerSecond * Math.exp((this.#finishedAt - now) / 1000) + 1;
        this.#finishedAt = now;
    }

    /**
     * Frees a job's room. For a job that was given back, the ack must be answered first, or a
     * request could overtake it.
     * @param {J} job
     */
    release({ source, bytes }) {
        const line = this.#lineOf(source);
        line.held--;
        line.heldBytes -= bytes;
        if (line.held > 0) return;
        line.isGivingBack = false;
        this.#active.delete(line);
    }

    /**
     * @param {number} now
     * @returns {J[]} the jobs to give back, because running jobs have turned out to be slow
     */
    takeOverdue(now) {
        const overdue = [...this.#active].filter((line) => line.isOverdue(now));
        if (overdue.length > 0) this.measureAgain();
        return overdue.flatMap((line) => line.giveBack());
    }

    /** @returns {J[]} all waiting jobs, to give back */
    takeWaiting() {
        return [...this.#active].flatMap((line) => line.takeWaiting());
    }

    /** Ends prefetch for the queues that hold jobs, until they prove quick again. */
    measureAgain() {
        for (const line of this.#active) line.jobMs = new Average();
    }

    /** @param {S} source */
    #lineOf(source) {
        return /** @type {Line<S, J>} */ (this.#lines.get(source));
    }

    /** The slots that no slow job needs. */
    #quickSlots() {
        return this.#concurrency - sum(this.#active, (line) => line.slowSlots);
    }

    #freeSlots() {
        const held = sum(this.#active, (line) => line.slots);
        const reserved = sum(this.#reservations, ({ room }) => room.slots);
        return Math.max(this.#concurrency - held - reserved, 0);
    }

    #freeSlotsSoon() {
        return this.#quickSlots() - sum(this.#reservations, ({ room }) => room.slotsSoon);
    }

    #freeBuffer() {
        if (this.#quickSlots() <= 0) return 0;
        const held = sum(this.#active, (line) => line.bufferFraction);
        const reserved = sum(this.#reservations, ({ room }) => room.buffer);
        return 1 - held - reserved;
    }

    /** Finds the quick queues, and how many of their jobs the buffer holds. */
    #updateEstimates() {
        const roundTripMs = Math.max(this.#roundTripMs.value, 1);
        const windowMs = Math.min(roundTripMs * WINDOW_ROUND_TRIPS, MAX_WINDOW_MS);
        const isWarm = this.#finished >= WARM_UP_JOBS;
        for (const line of this.#lines.values()) {
            line.isQuick =
                isWarm && line.fits(windowMs) && this.#jobsPerSecond >= line.source.prefetchRate;
        }
        const slots = Math.max(this.#quickSlots(), 1);
        const maxJobs = Math.min(BUFFER_JOBS, 2 * this.#jobsPerSecond);
        for (const line of this.#lines.values()) {
            if (!line.isQuick) continue;
            const jobsPerSlot = windowMs / Math.max(line.jobMs.value, 0.001);
            const waiting = Math.min(slots * jobsPerSlot, maxJobs, BUFFER_BYTES / line.jobBytes);
            line.capacity = slots + waiting;
            line.maxHeld = line.source.limit * (1 + jobsPerSlot);
        }
    }

    /**
     * Divides the slots equally among the busy queues of each priority.
     * @param {number} now
     */
    #updateShares(now) {
        const busy = new Map();
        for (const [{ priority }, line] of this.#lines) {
            if (line.isBusy(now)) busy.set(priority, (busy.get(priority) ?? 0) + 1);
        }
        for (const [{ priority }, line] of this.#lines) {
            const sharers = (busy.get(priority) ?? 0) + (line.isBusy(now) ? 0 : 1);
            line.share = Math.max(Math.floor(this.#concurrency / sharers), 1);
        }
    }

    /**
     * Lists the queues in their turn. One that lacks room shuts out the lower priorities, unless
     * its own limit is the cause.
     * @param {Line<S, J>[]} lines
     * @param {Room} room
     */
    #entriesFor(lines, room) {
        const entries = [];
        let minPriority = -Infinity;
        for (const line of lines.sort(requestOrder)) {
            const { source } = line;
            if (source.priority < minPriority) break;
            const jobs = line.jobsFor(room);
            if (jobs > 0) entries.push({ source, jobs });
            const lacksRoom = jobs === 0 || line.waiting.length > 0;
            const isAtOwnLimit = line.belowLimit <= 0 && source.limit < this.#concurrency;
            if (lacksRoom && !isAtOwnLimit) minPriority = source.priority;
        }
        return entries;
    }
}

/**
 * One queue's jobs in the worker, and what is known of them.
 * @template {Source} [S=Source]
 * @template {Job<S>} [J=Job<S>]
 */
export class Line {
    requested = 0;
    /** The open requests that list it first. */
    openTurns = 0;
    /** Jobs from their arrival until their release. */
    held = 0;
    heldBytes = 0;
    /** @type {{ job: J, deadline: number }[]} */
    waiting = [];
    running = 0;
    isGivingBack = false;

    jobMs = new Average();
    /** The expected size of the next jobs. */
    jobBytes = 1;
    answeredAt = -Infinity;
    emptyAt = -Infinity;
    /** Of the jobs in the latest answer. */
    latest = { alone: false, isRedelivery: false };

    // Each reservation updates these.
    isQuick = false;
    /** Its fair share of the slots. */
    share = 1;
    /** If it is quick: how many of its jobs fill the slots and the buffer. */
    capacity = 1;
    /** If it is quick: how many of its jobs its own limit lets start within the window. */
    maxHeld = 1;

    /** @param {S} source */
    constructor(source) {
        this.source = source;
    }

    /** The slots that its jobs have or need. */
    get slots() {
        return Math.min(this.held, this.source.limit);
    }

    get slowSlots() {
        return this.isQuick ? 0 : this.slots;
    }

    get belowLimit() {
        return this.source.limit - this.held - this.requested;
    }

    get belowShare() {
        return this.share - this.slowSlots;
    }

    /** A queue that is no longer quick may still have jobs in the buffer. */
    get bufferFraction() {
        // Jobs that are larger than expected count as several.
        const jobs = Math.max(this.held, this.heldBytes / this.jobBytes);
        if (this.isQuick) return jobs / this.capacity;
        if (this.waiting.length === 0) return 0;
        return Math.max(this.held / BUFFER_JOBS, this.heldBytes / BUFFER_BYTES);
    }

    get hasOneSlot() {
        return this.source.limit === 1;
    }

    get canStart() {
        return this.waiting.length > 0 && this.running < this.source.limit;
    }

    /** @param {number} now */
    isBusy(now) {
        return this.held > 0 || now - this.answeredAt < BUSY_MS;
    }

    /**
     * Whether its jobs are known to be short and small enough for the buffer.
     * @param {number} windowMs
     */
    fits(windowMs) {
        const isShort = this.jobMs.samples > 0 && this.jobMs.value < windowMs;
        return isShort && this.jobBytes <= BUFFER_BYTES / 2;
    }

    /**
     * How many jobs to request.
     * @param {Room} room
     */
    jobsFor({ slots, slotsSoon, buffer }) {
        const couldOvertake = this.requested > 0 || this.isGivingBack;
        if (this.hasOneSlot && couldOvertake) return 0;
        // Long jobs that go first for their share take no more than that.
        const keepsToShare = this.belowShare > 0 && !this.fits(MAX_WINDOW_MS);
        const atOnce = Math.min(slots, this.belowLimit, keepsToShare ? this.belowShare : Infinity);
        const soon = this.isQuick
            ? this.#jobsForBuffer(buffer)
            : Math.min(slotsSoon, this.belowLimit, this.belowShare - this.requested);
        return Math.max(atOnce, soon, 0);
    }

    /** @param {number} now */
    isOverdue(now) {
        return this.waiting.some(({ deadline }) => deadline <= now);
    }

    /** With one slot, the jobs stay until the answer that would overtake them has come. */
    giveBack() {
        this.isGivingBack = true;
        return this.hasOneSlot && this.requested > 0 ? [] : this.takeWaiting();
    }

    takeWaiting() {
        return this.waiting.splice(0).map(({ job }) => job);
    }

    /** @param {number} free the fraction of the buffer */
    #jobsForBuffer(free) {
        const expected = this.held + this.requested;
        if (free <= 0 || this.maxHeld - expected < 2) return 0;
        // The jobs of an expired lease come one to an answer, whatever the request asks for.
        const { alone, isRedelivery } = this.latest;
        const comeSingly = alone && (isRedelivery || this.waiting.length > 0);
        if (comeSingly) return expected === 0 ? 1 : 0;
        const jobs = Math.min(
            Math.min(free, 1 / 2) * this.capacity,
            this.maxHeld - expected,
            this.jobMs.samples * JOBS_PER_SAMPLE,
            MAX_BATCH,
        );
        return Math.max(Math.floor(jobs), 2);
    }
}

/**
 * Leaves out the queues that were empty just now, so that idle tasks do not slow down busy ones.
 * A queue stays if a lower priority could otherwise pass it.
 * @template {Line} L
 * @param {L[]} lines
 * @param {number} now
 */
function withoutEmpty(lines, now) {
    /** @param {L} line */
    const mayHaveJobs = (line) => now - line.emptyAt >= lines.length * SKIP_MS_PER_QUEUE;
    const lowest = Math.min(...lines.filter(mayHaveJobs).map(({ source }) => source.priority));
    return lines.filter((line) => mayHaveJobs(line) || line.source.priority > lowest);
}

/**
 * Negative if a request lists `a` first. Equal queues take turns.
 * @param {Line} a
 * @param {Line} b
 */
function requestOrder(a, b) {
    return (
        b.source.priority - a.source.priority ||
        Number(b.belowShare > 0) - Number(a.belowShare > 0) ||
        a.openTurns - b.openTurns
    );
}

/**
 * Negative if the next job of `a` starts first. Equal queues take turns.
 * @param {Line} a
 * @param {Line} b
 */
function startOrder(a, b) {
    return (
        Number(b.waiting[0].job.alone) - Number(a.waiting[0].job.alone) ||
        b.source.priority - a.source.priority ||
        Number(a.isQuick) - Number(b.isQuick) ||
        a.running - b.running
    );
}

/** An exponential moving average, which starts as a plain mean. */
class Average {
    value = 0;
    samples = 0;

    /** @param {number} sample */
    add(sample) {
        this.samples++;
        this.value += (sample - this.value) / Math.min(this.samples, AVERAGE_SAMPLES);
    }
}

/**
 * @template Item
 * @param {Iterable<Item>} items
 * @param {(item: Item) => number} valueOf
 */
function sum(items, valueOf) {
    return [...items].reduce((total, item) => total + valueOf(item), 0);
}
