// Creates queues, and remembers their options.
import { isNotFound, requestFailure } from './errors.mjs';
import { pathOf } from './input.mjs';

const KEEP_MS = 60_000;
const LOOKUP = { seconds: 2 }; // An add or a job waits for these requests, and can do without them.

/**
 * @typedef {object} CommonQueueOptions
 * @property {number} [retryLimit] retries before a job is dead; 3 by default
 * @property {number} [retryDelay] milliseconds before the first retry
 * @property {number} [retryBackoff] the factor by which each further pause grows
 * @property {number} [maxConcurrency] running jobs, over all workers
 * @property {{ messages: number, perSeconds: number } | null} [rateLimit]
 *
 * @typedef {CommonQueueOptions & Record<string, unknown>} QueueOptions The manual's page on queues has all.
 * @typedef {{ options?: QueueOptions, problem?: string, warned?: boolean }} Knowledge
 */

/** @type {(options: QueueOptions) => boolean} */
const holdsJobs = (options) => options.leaseScope === 'message' && !options.spread;

export class Queues {
    #broker;
    /** @type {Map<string, { until: number, knowledge: Promise<Knowledge> }>} */
    #known = new Map();

    /** @param {import('./broker.mjs').Broker} broker */
    constructor(broker) {
        this.#broker = broker;
    }

    /** @type {(queue: string, options?: QueueOptions) => Promise<void>} */
    async create(queue, wanted) {
        pathOf('', queue);
        const { options } = await this.#broker.request('POST', 'configure', { queue, options: { profile: 'jobs', postponeByPush: false, ...wanted } });
        if (!holdsJobs(options)) throw new Error(`${queue} did not become a job queue; check its options protected, leaseScope and spread`);
        this.#keep(queue, Promise.resolve({ options }));
    }

    /** Comes before a poll, which would create an ordered queue. @param {string} queue */
    async prepare(queue) {
        try {
            this.#keep(queue, Promise.resolve(await this.#read(queue)));
        } catch (error) {
            if (!isNotFound(error)) throw error;
            await this.create(queue);
            console.warn(`Queen warns: the queue ${queue} did not exist, so the worker has created it`);
        }
        await this.check(queue);
    }

    /** Warns unless it is a job queue. @param {string} queue */
    async check(queue) {
        const knowledge = await this.#lookUp(queue);
        if (knowledge.problem && !knowledge.warned) console.warn(`Queen warns: the queue ${queue} ${knowledge.problem}`);
        knowledge.warned = true;
    }

    /**
     * Whether a failure would make the job dead. A job's first delivery has used no retry, so it needs no request.
     * @param {import('./attempt.mjs').Delivery} delivery
     * @returns {Promise<boolean>}
     */
    async isLastAttempt({ queue, transactionId, partition = '', consumerGroup, offset, deliveryAttempt }) {
        const { options = {} } = await this.#lookUp(queue), beyondLimit = deliveryAttempt > (options.retryLimit ?? Infinity);
        // In a named partition, deliveryAttempt counts batches, so a retry can have 1.
        if (!holdsJobs(options) || (deliveryAttempt === 1 && partition === 'Default')) return beyondLimit;
        const query = new URLSearchParams({ consumerGroup, partition, offset: String(offset) });
        const job = await this.#broker.request('GET', `jobs/${[queue, transactionId].map(encodeURIComponent).join('/')}?${query}`, undefined, LOOKUP).catch(() => null);
        return job?.retriesLeft == null ? beyondLimit : job.retriesLeft === 0;
    }

    /** Never rejects. @type {(queue: string) => Promise<Knowledge>} */
    #lookUp(queue) {
        const entry = this.#known.get(queue);
        if (entry && performance.now() < entry.until) return entry.knowledge;
        return this.#keep(queue, this.#read(queue, LOOKUP).catch(async (error) => (isNotFound(error)
            ? { problem: 'does not exist; check its name, or call createQueue first' }
            : await entry?.knowledge ?? { problem: `could not be checked for its kind: ${requestFailure(error)}` })));
    }

    /** @type {(queue: string, limits?: { seconds: number }) => Promise<Knowledge>} */
    async #read(queue, limits) {
        const { options } = await this.#broker.request('GET', `${pathOf('resources/queues', queue)}?limit=1`, undefined, limits);
        return { options, problem: holdsJobs(options) ? undefined : 'is not a job queue; check its name, or call createQueue first' };
    }

    /** @type {(queue: string, knowledge: Promise<Knowledge>) => Promise<Knowledge>} */
    #keep(queue, knowledge) {
        this.#known.set(queue, { until: performance.now() + KEEP_MS, knowledge });
        return knowledge;
    }
}
