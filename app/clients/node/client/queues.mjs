// Creates queues, and remembers their options.
import { isNotFound, requestFailure } from '../errors.mjs';
import { pathOf } from '../http/paths.mjs';

export const KEEP_MS = 60_000;
export const LOOKUP = { seconds: 2 }; // An add or a job waits for these requests, and can do without them.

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
 * @typedef {import('../http/broker.mjs').Broker} Broker
 */

/** @type {(options: QueueOptions) => boolean} */
const holdsJobs = (options) => options.leaseScope === 'message' && !options.spread;

/** Resolves to null if the broker does not tell. @type {(broker: Broker, delivery: import('../types.mjs').Delivery) => Promise<any>} */
export function lookUpJob(broker, { queue, transactionId, partition = '', consumerGroup, offset }) {
    const query = new URLSearchParams({ consumerGroup, partition, offset: String(offset) });
    return broker
        .request(
            'GET',
            `jobs/${[queue, transactionId].map(encodeURIComponent).join('/')}?${query}`,
            undefined,
            LOOKUP,
        )
        .catch(() => null);
}

export class Queues {
    #broker;
    /** @type {Map<string, { until: number, knowledge: Promise<Knowledge> }>} */
    #known = new Map();
    /** @type {Map<string, QueueOptions | undefined>} for a caller that cannot wait */
    latestOptions = new Map();

    /** @param {Broker} broker */
    constructor(broker) {
        this.#broker = broker;
    }

    /** @type {(queue: string, options?: QueueOptions, broker?: Broker) => Promise<void>} */
    async create(queue, wanted, broker = this.#broker) {
        pathOf('', queue);
        const { options } = await broker.request('POST', 'configure', {
            queue,
            options: { profile: 'jobs', postponeByPush: false, ...wanted },
        });
        if (!holdsJobs(options))
            throw new Error(
                `${queue} did not become a job queue; check its options protected, leaseScope and spread`,
            );
        this.#keep(queue, Promise.resolve({ options }));
    }

    /** Comes before a poll, which would create an ordered queue. @type {(queue: string, broker: Broker) => Promise<void>} */
    async prepare(queue, broker) {
        try {
            this.#keep(queue, Promise.resolve(await this.#read(queue, broker)));
        } catch (error) {
            if (!isNotFound(error)) throw error;
            await this.create(queue, {}, broker);
            broker.warn(
                `Queen warns: the queue ${queue} did not exist, so the worker has created it`,
            );
        }
        await this.check(queue, broker);
    }

    /** Warns unless it is a job queue. @param {string} queue */
    async check(queue, broker = this.#broker) {
        const knowledge = await this.#lookUp(queue);
        if (knowledge.problem && !knowledge.warned)
            broker.warn(`Queen warns: the queue ${queue} ${knowledge.problem}`);
        knowledge.warned = true;
    }

    /**
     * Whether a failure would make the job dead. A job's first delivery has used no retry, so it needs no request.
     * @param {import('../types.mjs').Delivery} delivery
     * @returns {Promise<boolean>}
     */
    async isLastAttempt(delivery) {
        const { queue, partition, deliveryAttempt } = delivery;
        const { options = {} } = await this.#lookUp(queue),
            beyondLimit = deliveryAttempt > (options.retryLimit ?? Infinity);
        // In a named partition, deliveryAttempt counts batches, so a retry can have 1.
        if (!holdsJobs(options) || (deliveryAttempt === 1 && partition === 'Default'))
            return beyondLimit;
        const job = await lookUpJob(this.#broker, delivery);
        return job?.retriesLeft == null ? beyondLimit : job.retriesLeft === 0;
    }

    /** Never rejects. @type {(queue: string) => Promise<Knowledge>} */
    #lookUp(queue) {
        const entry = this.#known.get(queue);
        if (entry && performance.now() < entry.until) return entry.knowledge;
        return this.#keep(
            queue,
            this.#read(queue, this.#broker, LOOKUP).catch(async (error) =>
                isNotFound(error)
                    ? { problem: 'does not exist; check its name, or call createQueue first' }
                    : ((await entry?.knowledge) ?? {
                          problem: `could not be checked for its kind: ${requestFailure(error)}`,
                      }),
            ),
        );
    }

    /** @type {(queue: string, broker: Broker, limits?: { seconds: number }) => Promise<Knowledge>} */
    async #read(queue, broker, limits) {
        const { options } = await broker.request(
            'GET',
            `${pathOf('resources/queues', queue)}?limit=1`,
            undefined,
            limits,
        );
        return {
            options,
            problem: holdsJobs(options)
                ? undefined
                : 'is not a job queue; check its name, or call createQueue first',
        };
    }

    /** @type {(queue: string, knowledge: Promise<Knowledge>) => Promise<Knowledge>} */
    #keep(queue, knowledge) {
        this.#known.set(queue, { until: performance.now() + KEEP_MS, knowledge });
        knowledge.then(({ options }) => this.latestOptions.set(queue, options));
        return knowledge;
    }
}
