// Sends the definitions of tasks to the broker, which merges them with what operators have set.
import { KEEP_MS, LOOKUP } from '../client/queues.mjs';
import { hasStatus } from '../errors.mjs';

/** @import { Broker } from '../http/broker.mjs' */

/**
 * @param {Broker} broker
 * @param {string} route
 * @param {object} queues The definition for each queue name.
 * @param {{ seconds: number }} [limits]
 */
export async function sendDefinitions(broker, route, queues, limits) {
    try {
        const { warnings } = await broker.request('POST', route, { queues }, limits);
        for (const { queue, text } of warnings) {
            broker.warn(`Queen warns of the task ${queue}: ${text}`);
        }
    } catch (cause) {
        const lacksRoute = hasStatus(cause, 404) && cause.answer.code === 'no_such_route';
        if (!lacksRoute) throw cause;
        throw new Error(
            'this broker has no tasks; check its URL, and upgrade every host to 0.9.0 or later',
            { cause },
        );
    }
}

/** Creates a task's queue before a producer uses it. */
export class FirstUses {
    #broker;
    /** @type {Map<string, { until: number, created: Promise<void> }>} */
    #known = new Map();

    /** @param {Broker} broker */
    constructor(broker) {
        this.#broker = broker;
    }

    /**
     * Creates the queue unless it exists. It checks again each minute, as a queue can be deleted.
     * @param {string} queue
     * @param {object} options
     * @returns {Promise<void>}
     */
    create(queue, options) {
        const known = this.#known.get(queue);
        const now = performance.now();
        const isFresh = known && now < known.until;
        if (isFresh) return known.created;

        const queues = { [queue]: { options } };
        const limits = known ? LOOKUP : undefined;
        const sent = sendDefinitions(this.#broker, 'definitions/create', queues, limits);
        const created = sent.catch((error) => {
            // A queue that existed before most likely still does, so the add goes ahead.
            if (known) return;
            this.#known.delete(queue);
            throw error;
        });
        this.#known.set(queue, { until: now + KEEP_MS, created });
        return created;
    }
}
