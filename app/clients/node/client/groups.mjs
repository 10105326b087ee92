// Chooses a queue's consumer group: the one that the caller named, or else the oldest.
// A group that someone creates later by mistake therefore changes nothing.
import { hasStatus } from '../errors.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Memory } from './memory.mjs'
 */

/** @typedef {{ name: string, subscriptionCreatedAt: string | null, paused?: boolean }} Group */

const DEFAULT_GROUP = '__QUEUE_MODE__';

export class Groups {
    #broker;
    #given;
    /** @type {Memory<string>} */
    #chosen;

    /**
     * @param {Broker} broker
     * @param {string | undefined} given The option `group`.
     * @param {Memory} memory
     */
    constructor(broker, given, memory) {
        this.#broker = broker;
        this.#given = given;
        this.#chosen = memory.section('groups');
    }

    /**
     * @param {string} queue
     * @param {Broker} [broker] A worker passes its own copy.
     * @returns {Promise<string>} The group's name.
     */
    async choose(queue, broker = this.#broker) {
        if (this.#given) return this.#given;
        const groups = await listGroups(broker, queue);
        const names = groups.map(({ name }) => name);
        return this.chooseAmong(queue, names, broker);
    }

    /**
     * Whether the group that would be chosen has a pause of its own.
     * @param {string} queue
     */
    async isPaused(queue) {
        const groups = await listGroups(this.#broker, queue);
        const group = this.#given ? groups.find(({ name }) => name === this.#given) : groups[0];
        return Boolean(group?.paused);
    }

    /**
     * @param {string} queue
     * @param {string[]} groups Its groups, from the oldest to the newest.
     * @param {Broker} broker Gets the warning.
     * @returns {string}
     */
    chooseAmong(queue, groups, broker) {
        if (this.#given) return this.#given;
        const [oldest = DEFAULT_GROUP] = groups;
        if (groups.length > 1) {
            const name = oldest === DEFAULT_GROUP ? 'the default group' : oldest;
            broker.warn(
                `Queen warns: the queue ${queue} has ${groups.length} consumer groups; ` +
                    `the oldest, ${name}, is used unless you set the option group`,
            );
        }
        return oldest;
    }

    /**
     * Makes a call of the job routes, and repeats it if the broker asks for another group.
     * @param {string} queue
     * @param {(group: string | undefined) => Promise<any>} call
     */
    async within(queue, call) {
        if (this.#given) return call(this.#given);
        try {
            return await call(this.#chosen.get(queue));
        } catch (error) {
            if (!asksForGroup(error)) throw error;
            const group = await this.choose(queue);
            this.#chosen.set(queue, group);
            return call(group);
        }
    }
}

/**
 * @param {Broker} broker
 * @param {string} queue
 * @returns {Promise<Group[]>} From the oldest to the newest.
 */
async function listGroups(broker, queue) {
    const path = `consumer-groups?queue=${encodeURIComponent(queue)}`;
    const groups = await broker.request('GET', path);
    return groups.sort(oldestFirst);
}

/**
 * A group without a time comes last, because letters sort after the digits of a date.
 * @param {Group} a
 * @param {Group} b
 */
function oldestFirst(a, b) {
    return (a.subscriptionCreatedAt ?? 'never').localeCompare(b.subscriptionCreatedAt ?? 'never');
}

/** @param {unknown} error */
function asksForGroup(error) {
    if (!hasStatus(error, 400, 404)) return false;
    return ['group_required', 'no_such_group'].includes(error.answer.code ?? '');
}
