// The jobs of a fake, and the rules by which they change. It has no clock and no limits.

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

export const WAITING = ['scheduled', 'ready', 'retrying'];
export const FAILED = ['dead', 'cancelled'];

/**
 * The state of a job that has just got its time.
 * @param {Time} time
 * @param {Flow} [flow]
 * @returns {Job['state']}
 */
function stateAt({ delaySeconds = 0, deliverAt }, flow) {
    if (delaySeconds > 0 || deliverAt) return 'scheduled';
    return flow?.after ? 'held' : 'ready';
}

/**
 * @param {AddedJob} job
 * @param {Time} time
 */
function setTime(job, time) {
    job.delaySeconds = time.delaySeconds;
    job.runAt = time.deliverAt;
}

/** cancel(), retry(), move() and setProgress() return false if the job's state forbids them. */
export class FakeStore {
    /** @type {AddedJob[]} oldest first */
    jobs = [];

    /** @param {string} queue */
    jobsOf(queue) {
        return this.jobs.filter((job) => job.queue === queue);
    }

    /**
     * The newest job with this id.
     * @param {string} queue
     * @param {string} id
     */
    find(queue, id) {
        const jobs = this.jobsOf(queue).filter((job) => job.id === id);
        return jobs.at(-1);
    }

    /**
     * The job that makes this item a duplicate.
     * @param {Item} item
     */
    findOriginal({ queue, transactionId, uniqueKey }) {
        const withId = this.find(queue, transactionId);
        if (withId || !uniqueKey) return withId;
        return this.jobsOf(queue).find((job) => {
            const holdsKey = job.attempts === 0 && WAITING.includes(job.state);
            return holdsKey && job.uniqueKey === uniqueKey;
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
            delaySeconds: item.delaySeconds,
            runAt: item.deliverAt,
            state: stateAt(item, item.flow),
            attempts: 0,
            failures: 0,
            lastError: null,
        };
        if (item.headers) job.headers = item.headers;
        this.jobs.push(job);
    }

    /**
     * Replaces the scheduled job with this id, or adds one.
     * @param {Item} item
     */
    debounce(item) {
        const job = this.find(item.queue, item.transactionId);
        if (job?.state !== 'scheduled') {
            this.add(item);
            return;
        }
        job.payload = item.payload;
        if (job.headers || item.headers) job.headers = item.headers;
        setTime(job, item);
    }

    /** @param {AddedJob} job */
    cancel(job) {
        if (['completed', 'dead'].includes(job.state)) return false;
        job.state = 'cancelled';
        return true;
    }

    /** @param {AddedJob} job */
    retry(job) {
        if (job.state === 'dead') {
            const waitsAgain = job.flow?.strict && job.flow.after;
            job.state = waitsAgain ? 'held' : 'ready';
            job.attempts = 0;
            job.failures = 0;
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
        if (!['scheduled', 'held', 'retrying'].includes(job.state)) return false;
        setTime(job, time);
        if (job.flow?.after && job.state !== 'retrying') job.state = stateAt(time, job.flow);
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

    /** Releases each held job whose `after` is met. */
    release() {
        for (const job of this.jobs) {
            if (job.state === 'held' && this.#awaitedBy(job).length === 0) job.state = 'ready';
        }
    }

    /**
     * The jobs that hold back an `after` job. Later `after` jobs do not count.
     * @param {AddedJob} job
     */
    #awaitedBy(job) {
        const members = this.jobs.filter((other) => other.flow?.key === job.flow?.key);
        const place = members.indexOf(job);
        const ends = job.flow?.after === 'ended' ? ['completed', ...FAILED] : ['completed'];
        return members
            .filter((other, i) => i < place || !other.flow?.after)
            .filter((other) => !ends.includes(other.state));
    }
}
