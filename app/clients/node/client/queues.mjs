// Creates queues, and remembers their options.
import { isNotFound, requestFailure } from '../errors.mjs';
import { pathOf } from '../http/paths.mjs';
import { untraced } from '../http/untraced.mjs';
import { checkNames } from './input.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Delivery } from '../types.mjs'
 * @import { Memory } from './memory.mjs'
 */

/** How long the client trusts what it has learned of a queue. */
export const KEEP_MS = 60_000;

/** The limit of a request that an add or a job waits for, but can do without. */
export const LOOKUP = { seconds: 2 };

const ADVICE = 'check its name, or call createQueue first';

/**
 * @typedef {object} CommonQueueOptions
 * @property {number} [retryLimit] The retries before a job is dead; 3 by default.
 * @property {number} [retryDelay] The milliseconds before the first retry.
 * @property {number} [retryBackoff] The factor by which each further pause grows.
 * @property {number} [maxConcurrency] Limits the running jobs, over all workers.
 * @property {{ messages: number, perSeconds: number } | null} [rateLimit] Limits how many jobs
 *     start in a period, over all workers.
 */

/**
 * The options of a queue. The manual's page on queues lists them all.
 * @typedef {CommonQueueOptions & Record<string, unknown>} QueueOptions
 */

/**
 * @typedef {object} Knowledge
 * @property {QueueOptions} [options] Absent if they could not be read.
 * @property {GroupOptions} [groupOptions]
 * @property {string} [problem] Completes the warning "the queue NAME …".
 * @property {boolean} [warned]
 */

/** @typedef {Record<string, QueueOptions>} GroupOptions Each group's own, by its name. */

/**
 * @param {Knowledge | undefined} knowledge
 * @param {string} [group]
 * @returns {QueueOptions}
 */
function optionsInForce({ options, groupOptions = {} } = {}, group = '') {
    return { ...options, ...(Object.hasOwn(groupOptions, group) && groupOptions[group]) };
}

/** @param {QueueOptions} options */
function holdsJobs(options) {
    return options.leaseScope === 'message' && !options.spread;
}

/**
 * Reads the job of a delivery.
 * @param {Broker} broker
 * @param {Delivery} delivery
 * @returns {Promise<any>} Null if the request fails.
 */
export function lookUpJob(broker, { queue, transactionId, partition = '', consumerGroup, offset }) {
    const path = `jobs/${encodeURIComponent(queue)}/${encodeURIComponent(transactionId)}`;
    const query = new URLSearchParams({ consumerGroup, partition, offset: String(offset) });
    return broker.request('GET', `${path}?${query}`, undefined, LOOKUP).catch(() => null);
}

/**
 * @param {Broker} broker
 * @param {string} queue
 * @param {{ seconds: number }} [limits]
 * @returns {Promise<Knowledge>}
 */
export async function readQueue(broker, queue, limits) {
    const path = `${pathOf('resources/queues', queue)}?limit=1`;
    const { options, groupOptions } = await broker.request('GET', path, undefined, limits);
    if (holdsJobs(options)) return { options, groupOptions };
    return { options, groupOptions, problem: `is not a job queue; ${ADVICE}` };
}

export class Queues {
    #broker;

    /** @type {Memory<{ until: number, knowledge: Promise<Knowledge> }>} */
    #known;

    /** @type {Memory<Knowledge>} */
    #latest;

    /**
     * @param {Broker} broker
     * @param {Memory} memory
     */
    constructor(broker, memory) {
        this.#broker = broker;
        this.#known = memory.section('queues');
        this.#latest = memory.section('options');
    }

    /**
     * Creates a job queue, or changes the given options of one.
     * @param {string} queue
     * @param {QueueOptions} [wanted]
     * @param {Broker} [broker] A worker passes its own copy.
     */
    async create(queue, wanted, broker = this.#broker) {
        checkNames(queue);
        const { options, groupOptions } = await broker.request('POST', 'configure', {
            queue,
            options: { profile: 'jobs', postponeByPush: false, ...wanted },
        });
        if (!holdsJobs(options)) {
            throw new Error(
                `${queue} did not become a job queue; ` +
                    'check its options protected, leaseScope and spread',
            );
        }
        this.remember(queue, options, groupOptions);
    }

    /**
     * Takes options that another request has returned, which saves a look-up.
     * @param {string} queue
     * @param {QueueOptions} options
     * @param {GroupOptions} [groupOptions]
     */
    remember(queue, options, groupOptions) {
        this.#keep(queue, Promise.resolve({ options, groupOptions }));
    }

    /**
     * The options of a group as they were last read, for a caller that cannot wait.
     * @param {string} queue
     * @param {string} [group]
     */
    latestOptions(queue, group) {
        return optionsInForce(this.#latest.get(queue), group);
    }

    /**
     * Creates a missing queue before a worker's first poll, which would create an ordered queue.
     * @param {string} queue
     * @param {Broker} broker
     */
    async prepare(queue, broker) {
        try {
            const knowledge = await readQueue(broker, queue);
            this.#keep(queue, Promise.resolve(knowledge));
        } catch (error) {
            if (!isNotFound(error)) throw error;
            await this.create(queue, {}, broker);
            broker.warn(
                `Queen warns: the queue ${queue} did not exist, so the worker has created it`,
            );
        }
        await this.check(queue, broker);
    }

    /**
     * Warns unless the queue is a job queue, at most once in KEEP_MS.
     * @param {string} queue
     * @param {Broker} [broker] Gets the warning.
     */
    async check(queue, broker = this.#broker) {
        const knowledge = await this.#lookUp(queue);
        const isNewProblem = knowledge.problem && !knowledge.warned;
        if (isNewProblem) broker.warn(`Queen warns: the queue ${queue} ${knowledge.problem}`);
        knowledge.warned = true;
    }

    /**
     * Whether a failure would make the job dead.
     * @param {Delivery} delivery
     * @returns {Promise<boolean>}
     */
    async isLastAttempt(delivery) {
        const { queue, partition, deliveryAttempt } = delivery;
        const options = optionsInForce(await this.#lookUp(queue), delivery.consumerGroup);
        const isBeyondLimit = deliveryAttempt > (options.retryLimit ?? Infinity);

        // In a named partition, deliveryAttempt counts batches, so a retry can also have 1.
        const isFirstDelivery = deliveryAttempt === 1 && partition === 'Default';
        if (isFirstDelivery || !holdsJobs(options)) return isBeyondLimit;

        // Only the broker knows which of the earlier deliveries have used a retry.
        const job = await untraced(() => lookUpJob(this.#broker, delivery));
        return job?.retriesLeft == null ? isBeyondLimit : job.retriesLeft === 0;
    }

    /**
     * @param {string} queue
     * @returns {Promise<Knowledge>} Never rejects.
     */
    #lookUp(queue) {
        const entry = this.#known.get(queue);
        const isFresh = entry && performance.now() < entry.until;
        if (isFresh) return entry.knowledge;

        const knowledge = this.#refresh(queue, entry?.knowledge);
        this.#keep(queue, knowledge);
        return knowledge;
    }

    /**
     * @param {string} queue
     * @param {Promise<Knowledge>} [previous] Stays valid if the request fails.
     * @returns {Promise<Knowledge>}
     */
    async #refresh(queue, previous) {
        try {
            return await untraced(() => readQueue(this.#broker, queue, LOOKUP));
        } catch (error) {
            if (isNotFound(error)) return { problem: `does not exist; ${ADVICE}` };
            if (previous) return previous;
            return { problem: `could not be checked for its kind: ${requestFailure(error)}` };
        }
    }

    /**
     * @param {string} queue
     * @param {Promise<Knowledge>} knowledge
     */
    #keep(queue, knowledge) {
        this.#known.set(queue, { until: performance.now() + KEEP_MS, knowledge });
        knowledge.then((known) => this.#latest.set(queue, known));
    }
}
