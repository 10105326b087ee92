// The jobs of a fake, and the rules by which they change.
// It reads the clock to date a change, but no job changes because time has passed.
import { randomUUID } from 'node:crypto';

/** @import { Flow, Job } from '../types.mjs' */

/**
 * A job in a fake. Its fields follow the job as it runs.
 * @typedef {object} AddedJob
 * @property {string} queue
 * @property {string} id
 * @property {any} payload
 * @property {Job['state']} state
 * @property {number} attempts
 * @property {number} failures
 * @property {string | null} lastError
 * @property {number} [delaySeconds] as given to add, move or postpone
 * @property {string} [runAt] as given to add or move
 * @property {string} [uniqueKey]
 * @property {Flow} [flow]
 * @property {Record<string, string>} [headers]
 * @property {unknown} [progress]
 * @property {unknown} [result]
 */

/**
 * @typedef {{ delaySeconds?: number, deliverAt?: string }} Time
 * @typedef {Pick<AddedJob, 'queue' | 'payload' | 'uniqueKey' | 'flow' | 'headers'>
 *     & Time & { transactionId: string }} Item of a push
 */

/**
 * What the store knows of a job beyond what a test sees. Times are milliseconds since 1970.
 * @typedef {object} Details
 * @property {string} messageId
 * @property {number} place in the order of adds
 * @property {number} turn in its flow: its place, or that of the failed job which it replaces
 * @property {number} endNumber in the order of ends
 * @property {number} createdAt
 * @property {number} dueAt
 * @property {number} [startedAt]
 * @property {number} [endedAt]
 * @property {boolean} holdsId an add with its id is a duplicate
 * @property {boolean} [wasHeld] at its cancel; only an add with a flow or a delay is a duplicate
 * @property {boolean} [isReplaced] its flow no longer counts it
 * @property {() => void} [stop] tells its handler of a cancel
 * @property {{ startedAt?: number, endedAt: number, outcome: string, error: string | null }[]}
 *     history
 */

export const WAITING = ['scheduled', 'ready', 'retrying'];
export const FAILED = ['dead', 'cancelled'];
export const ENDED = ['completed', ...FAILED];
const UNRELEASED = ['scheduled', 'held'];

/** @param {Time} time */
function dueAtOf({ delaySeconds = 0, deliverAt }) {
    const now = Date.now();
    return Math.max(now, deliverAt ? Date.parse(deliverAt) : now + Math.ceil(delaySeconds * 1000));
}

/** @param {Time} time */
function isLater({ delaySeconds = 0, deliverAt }) {
    return deliverAt ? Date.parse(deliverAt) > Date.now() : delaySeconds > 0;
}

/** cancel(), retry(), move() and setProgress() return false if the job's state forbids them. */
export class FakeStore {
    /** @type {AddedJob[]} oldest first */
    jobs = [];
    /** @type {Map<AddedJob, Details>} */
    #details = new Map();
    #ends = 0;

    /** @param {AddedJob} job */
    detailsOf(job) {
        return /** @type {Details} */ (this.#details.get(job));
    }

    /** @param {string} queue */
    jobsOf(queue) {
        return this.jobs.filter((job) => job.queue === queue);
    }

    /** @param {string} [key] of a flow */
    membersOf(key) {
        return this.jobs.filter((job) => job.flow?.key === key && !this.detailsOf(job).isReplaced);
    }

    /**
     * The unfinished job with this id, or else the newest.
     * @param {string} queue
     * @param {string} id
     */
    find(queue, id) {
        const jobs = this.#withId(queue, id);
        const unfinished = jobs.filter((job) => !ENDED.includes(job.state));
        const unreleased = unfinished.find((job) => UNRELEASED.includes(job.state));
        const started = unfinished.findLast((job) => job.state !== 'ready');
        return unreleased ?? started ?? unfinished.at(-1) ?? jobs.at(-1);
    }

    /**
     * The job that makes this item a duplicate.
     * @param {Item} item
     * @param {boolean} hasDedupWindow
     */
    findOriginal(item, hasDedupWindow) {
        const isPlain = !item.flow && !isLater(item);
        const withId = this.#withId(item.queue, item.transactionId).find((job) => {
            const isRemembered = hasDedupWindow || UNRELEASED.includes(job.state);
            const { holdsId, wasHeld } = this.detailsOf(job);
            const isFree = !holdsId || (wasHeld && isPlain);
            return isRemembered && !isFree;
        });
        if (withId || !item.uniqueKey) return withId;
        const withKey = this.jobsOf(item.queue).filter((job) => job.uniqueKey === item.uniqueKey);
        return withKey.find((job) => {
            if (job.state === 'scheduled') return this.detailsOf(job).dueAt <= dueAtOf(item);
            return job.state === 'ready' && job.attempts === 0;
        });
    }

    /** @param {Item} item */
    add(item) {
        /** @type {AddedJob} */
        const job = {
            queue: item.queue,
            id: item.transactionId,
            payload: item.payload,
            uniqueKey: item.uniqueKey,
            flow: item.flow,
            state: 'scheduled',
            attempts: 0,
            failures: 0,
            lastError: null,
        };
        if (item.headers) job.headers = item.headers;
        const place = this.jobs.length;
        this.#details.set(job, {
            messageId: randomUUID(),
            place,
            turn: place,
            endNumber: 0,
            createdAt: Date.now(),
            dueAt: 0,
            holdsId: true,
            history: [],
        });
        this.jobs.push(job);
        this.move(job, item);
        if (job.flow) this.#replaceFailures(job);
        return job;
    }

    /**
     * Replaces the scheduled or held job with this id, or adds one.
     * @param {Item} item
     */
    debounce(item) {
        const namesakes = this.#withId(item.queue, item.transactionId);
        const job = namesakes.find(({ state }) => UNRELEASED.includes(state));
        if (!job) {
            const added = this.add(item);
            this.detailsOf(added).holdsId = false;
            return;
        }
        job.payload = item.payload;
        if (job.headers || item.headers) job.headers = item.headers;
        this.move(job, item);
    }

    /** @param {AddedJob} job */
    cancel(job) {
        if (!ENDED.includes(job.state)) this.#cancelOne(job);
        return job.state === 'cancelled';
    }

    /**
     * @param {string} queue
     * @param {Job['state']} state
     * @returns {number} how many jobs had this state
     */
    cancelAll(queue, state) {
        const jobs = this.jobsOf(queue).filter((job) => job.state === state);
        for (const job of jobs) this.#cancelOne(job);
        return jobs.length;
    }

    /** @param {AddedJob} job */
    #cancelOne(job) {
        const details = this.detailsOf(job);
        details.wasHeld = job.state === 'held';
        if (job.state === 'scheduled') details.holdsId = false;
        if (job.state === 'running') this.endAttempt(job, 'cancelled');
        this.end(job, 'cancelled');
        details.stop?.();
    }

    /** @param {AddedJob} job */
    retry(job) {
        if (job.state === 'dead') {
            job.state = job.flow?.after ? 'held' : 'ready';
            job.attempts = 0;
            job.failures = 0;
            delete job.progress;
            return true;
        }
        if (![...WAITING, 'held'].includes(job.state)) return false;
        job.state = 'ready';
        return true;
    }

    /**
     * @param {AddedJob} job
     * @param {Time} time
     */
    move(job, time) {
        if (job.state === 'retrying') {
            job.state = isLater(time) ? 'retrying' : 'ready';
        } else if (UNRELEASED.includes(job.state)) {
            const stateWhenDue = job.flow?.after ? 'held' : 'ready';
            job.state = isLater(time) ? 'scheduled' : stateWhenDue;
        } else {
            return false;
        }
        job.delaySeconds = time.delaySeconds;
        job.runAt = time.deliverAt;
        this.detailsOf(job).dueAt = dueAtOf(time);
        return true;
    }

    /**
     * @param {AddedJob} job
     * @param {unknown} progress
     */
    setProgress(job, progress) {
        if (job.state !== 'running') return false;
        job.progress = progress;
        return true;
    }

    /** @param {AddedJob} job */
    startAttempt(job) {
        job.state = 'running';
        job.attempts += 1;
        delete job.progress;
        const details = this.detailsOf(job);
        details.startedAt = Date.now();
        details.holdsId = true;
    }

    /**
     * Adds to the job's history. end() or retryLater() follows.
     * @param {AddedJob} job
     * @param {string} outcome
     * @param {string | null} [error]
     */
    endAttempt(job, outcome, error = null) {
        const { history, startedAt } = this.detailsOf(job);
        history.push({ startedAt, endedAt: Date.now(), outcome, error });
    }

    /**
     * @param {AddedJob} job
     * @param {Job['state']} state
     */
    end(job, state) {
        job.state = state;
        this.#ends += 1;
        const details = this.detailsOf(job);
        details.endedAt = Date.now();
        details.endNumber = this.#ends;
    }

    /**
     * @param {AddedJob} job
     * @param {number} [delaySeconds]
     */
    retryLater(job, delaySeconds) {
        job.state = 'retrying';
        this.detailsOf(job).dueAt = dueAtOf({ delaySeconds });
    }

    /** Releases each held job whose `after` is met. */
    release() {
        for (const job of this.jobs) {
            if (job.state === 'held' && this.awaitedBy(job).length === 0) job.state = 'ready';
        }
    }

    /**
     * The jobs that hold back an `after` job. Later `after` jobs do not count.
     * @param {AddedJob} job
     */
    awaitedBy(job) {
        const { turn } = this.detailsOf(job);
        const ends = job.flow?.after === 'ended' ? ENDED : ['completed'];
        return this.membersOf(job.flow?.key)
            .filter((other) => !other.flow?.after || this.detailsOf(other).turn < turn)
            .filter((other) => !ends.includes(other.state));
    }

    /**
     * @param {string} queue
     * @param {string} id
     */
    #withId(queue, id) {
        return this.jobs.filter((job) => job.id === id && job.queue === queue);
    }

    /**
     * A new member of a flow stands for the failed ones with its id.
     * @param {AddedJob} job
     */
    #replaceFailures(job) {
        for (const other of this.#withId(job.queue, job.id)) {
            const isFailedMember =
                other.flow?.key === job.flow?.key && FAILED.includes(other.state);
            if (!isFailedMember) continue;
            const replaced = this.detailsOf(other);
            replaced.isReplaced = true;
            if (job.flow?.after === 'completed') this.detailsOf(job).turn = replaced.turn;
        }
    }
}
