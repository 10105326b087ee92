// Chooses a queue's consumer group: the caller's, or else the oldest, so that a stray later one changes nothing.
import { hasStatus } from '../errors.mjs';

const DEFAULT_GROUP = '__QUEUE_MODE__';

export class Groups {
    #broker;
    #given;
    /** @type {Map<string, string>} */
    #chosen = new Map();

    /**
     * @param {import('../http/broker.mjs').Broker} broker
     * @param {string} [given]
     */
    constructor(broker, given) {
        this.#broker = broker;
        this.#given = given;
    }

    /** @param {string} queue */
    async choose(queue, broker = this.#broker) {
        if (this.#given) return this.#given;
        /** @type {{ name: string, subscriptionCreatedAt: string | null }[]} */
        const groups = await broker.request(
            'GET',
            `consumer-groups?queue=${encodeURIComponent(queue)}`,
        );
        const [oldest] = groups.sort((a, b) =>
            (a.subscriptionCreatedAt ?? 'never').localeCompare(b.subscriptionCreatedAt ?? 'never'),
        );
        if (groups.length > 1) {
            const name = oldest.name === DEFAULT_GROUP ? 'the default group' : oldest.name;
            broker.warn(
                `Queen warns: the queue ${queue} has ${groups.length} consumer groups; the oldest, ${name}, is used unless you set the option group`,
            );
        }
        return oldest?.name ?? DEFAULT_GROUP;
    }

    /**
     * Makes a call of the job routes, and repeats it if the broker asks for another group.
     * @param {string} queue
     * @param {(group: string | undefined) => Promise<any>} call
     */
    async within(queue, call) {
        try {
            return await call(this.#given || this.#chosen.get(queue));
        } catch (error) {
            if (
                this.#given ||
                !hasStatus(error, 400, 404) ||
                !['group_required', 'no_such_group'].includes(error.answer.code ?? '')
            )
                throw error;
            this.#chosen.set(queue, await this.choose(queue));
            return call(this.#chosen.get(queue));
        }
    }
}
