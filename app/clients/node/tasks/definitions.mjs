// Sends the definitions of tasks to the broker, which merges them with what operators have set.
import { KEEP_MS, LOOKUP } from '../client/queues.mjs';
import { hasStatus } from '../errors.mjs';

/** @typedef {import('../http/broker.mjs').Broker} Broker */

/** @type {(broker: Broker, route: string, queues: object, limits?: { seconds: number }) => Promise<void>} */
export async function sendDefinitions(broker, route, queues, limits) {
    try {
        const { warnings } = await broker.request('POST', route, { queues }, limits);
        for (const { queue, text } of warnings)
            broker.warn(`Queen warns of the task ${queue}: ${text}`);
    } catch (cause) {
        if (!hasStatus(cause, 404) || cause.answer.code !== 'no_such_route') throw cause;
        throw new Error(
            'this broker has no tasks; check its URL, and upgrade every host to 0.9.0 or later',
            { cause },
        );
    }
}

export class FirstUses {
    #broker;
    /** @type {Map<string, { until: number, created: Promise<void> }>} */
    #known = new Map();

    /** @param {Broker} broker */
    constructor(broker) {
        this.#broker = broker;
    }

    /**
     * Creates the queue unless it exists. It checks again each minute, because a queue can be deleted.
     * @type {(queue: string, options: object) => Promise<void>}
     */
    create(queue, options) {
        const known = this.#known.get(queue),
            now = performance.now();
        if (known && now < known.until) return known.created;
        const created = sendDefinitions(
            this.#broker,
            'definitions/create',
            { [queue]: { options } },
            known && LOOKUP,
        ).catch((error) => {
            if (known) return;
            this.#known.delete(queue);
            throw error;
        });
        this.#known.set(queue, { until: now + KEEP_MS, created });
        return created;
    }
}
