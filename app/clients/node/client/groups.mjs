// Chooses a queue's consumer group: the one that the caller named, or else the oldest
// that has popped. A group that someone creates by mistake therefore changes nothing.
import { hasStatus } from '../errors.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Memory } from './memory.mjs'
 */

/**
 * @typedef {object} Group
 * @property {string} name
 * @property {string | null} subscriptionCreatedAt
 * @property {boolean} [awaitsFirstPop]
 * @property {boolean} [paused]
 */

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
        return this.chooseAmong(queue, namesThatPopped(groups), broker);
    }

    /**
     * Whether the group that would be chosen has a pause of its own.
     * @param {string} queue
     */
    async isPaused(queue) {
        const groups = await listGroups(this.#broker, queue);
        const chosen = this.#given || (namesThatPopped(groups)[0] ?? DEFAULT_GROUP);
        return groups.some(({ name, paused }) => name === chosen && paused);
    }

    /**
     * @param {string} queue
     * @param {string[]} groups Its groups that have popped, from the oldest to the newest.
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
 * @returns {Promise<Group[]>}
 */
function listGroups(broker, queue) {
    return broker.request('GET', `consumer-groups?queue=${encodeURIComponent(queue)}`);
}

/**
 * A pause, a seek or a pop of another queue also puts a group on the list.
 * @param {Group[]} groups
 * @returns {string[]} From the oldest to the newest.
 */
function namesThatPopped(groups) {
    return groups
        .filter((group) => group.subscriptionCreatedAt && !group.awaitsFirstPop)
        .sort((a, b) => `${a.subscriptionCreatedAt}`.localeCompare(`${b.subscriptionCreatedAt}`))
        .map(({ name }) => name);
}

/** @param {unknown} error */
function asksForGroup(error) {
    if (!hasStatus(error, 400, 404)) return false;
    return ['group_required', 'no_such_group'].includes(error.answer.code ?? '');
}
