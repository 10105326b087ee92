// One queue of a worker: how many of its jobs are here, and what is known of their length and size.

export const QUICK_MS = 250; // A longer job ends a streak.
const MIN_STREAK = 40;
const BUSY_MS = 1000; // A queue competes for slots for this long after its latest jobs.
const WEIGHT = 1 / 16; // of the latest job in meanMs

export class Source {
    /** @type {string | undefined} set when the queue is ready to be polled */
    consumerGroup;
    held = 0; // jobs that have or need a slot
    heldBytes = 0;
    asked = 0; // jobs that open requests can bring
    running = 0;
    waiting = 0;
    streak = 0; // quick jobs in a row
    meanMs = 0;
    jobBytes = 1; // expected of the next jobs
    latest = { number: 0, at: -Infinity, jobs: 0, jobBytes: 0, isLoneRepeat: false }; // answer
    #queues;

    /**
     * @param {import('./work_options.mjs').QueueWork} work
     * @param {import('../client/queues.mjs').Queues} queues
     */
    constructor(work, queues) {
        this.work = work;
        this.priority = work.priority ?? 0;
        this.limit = Math.floor(work.concurrency ?? Infinity);
        this.#queues = queues;
    }

    get slots() {
        return Math.min(this.held, this.limit);
    }

    get room() {
        return this.limit - this.held - this.asked;
    }

    get isBusy() {
        return this.held > 0 || performance.now() - this.latest.at < BUSY_MS;
    }

    /** Whether its jobs may be fetched ahead. Under a limit of the broker, a job that waits here would use up a place, or risk its only delivery. */
    get isQuick() {
        const options = this.#queues.latestOptions.get(this.work.queue);
        return (
            this.streak >= MIN_STREAK &&
            !options?.maxConcurrency &&
            !options?.rateLimit &&
            options?.maxDeliveries !== 1
        );
    }

    /** @type {(messages: import('./acks.mjs').Message[], number: number) => void} */
    noteAnswer(messages, number) {
        const jobs = messages.length,
            jobBytes = Math.ceil(sizeOf(messages) / jobs);
        this.latest = {
            number,
            at: performance.now(),
            jobs,
            jobBytes,
            isLoneRepeat: jobs === 1 && messages[0].deliveryAttempt > 1,
        };
        this.jobBytes = Math.max(jobBytes, this.jobBytes / 2);
    }

    /** @param {number} ms for which a job has had its slot */
    noteEnd(ms) {
        this.streak = ms > QUICK_MS ? 0 : this.streak + 1;
        this.meanMs += (ms - this.meanMs) * (this.streak > 1 ? WEIGHT : 1);
    }
}

/** @type {(messages: import('./acks.mjs').Message[]) => number} */
const sizeOf = (messages) =>
    messages.reduce(
        (bytes, { data, headers }) => bytes + Buffer.byteLength(JSON.stringify([data, headers])),
        0,
    );
