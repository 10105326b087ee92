// The settings of one queue in a worker.

/** Handlers by queue name are prefetched only while the worker runs so many jobs a second. */
const PREFETCH_RATE_BY_NAME = 50;

export class Source {
    /** @type {string | undefined} set when the queue is prepared */
    consumerGroup;
    /** Whether it may be deleted, and could not be created again. */
    isMissing = false;
    #queues;

    /**
     * @param {import('./work_options.mjs').QueueWork} work
     * @param {import('../client/queues.mjs').Queues} queues
     * @param {number} concurrency of the worker
     */
    constructor(work, queues, concurrency) {
        this.work = work;
        this.queue = work.queue;
        this.priority = work.priority ?? 0;
        this.limit = Math.min(Math.floor(work.concurrency ?? Infinity), concurrency);
        this.#queues = queues;
    }

    get isReady() {
        return this.consumerGroup !== undefined && !this.isMissing;
    }

    /** Under a limit of the broker, a waiting job would use a place, or risk its only delivery. */
    get prefetchRate() {
        const options = this.#queues.latestOptions(this.work.queue, this.consumerGroup);
        const isLimited =
            options.maxConcurrency || options.rateLimit || options.maxDeliveries === 1;
        if (isLimited) return Infinity;
        return this.work.definition ? 0 : PREFETCH_RATE_BY_NAME;
    }
}
