// Makes sure that a task's queue exists when a producer uses it. ../../README.md has the rules.
import { sendDefinitions } from '../client/definitions.mjs';
import { KEEP_MS, LOOKUP } from '../client/queues.mjs';
import { hasStatus, isQueueMissing } from '../errors.mjs';

/**
 * @import { Caller } from '../client/callers.mjs'
 * @import { Memory } from '../client/memory.mjs'
 */

/** The limit of a first use that can do without an answer. A new queue takes about a second. */
const FIRST_USE = { seconds: 3 };

/** After a first use without an answer, the next one comes this much later. */
const UNANSWERED_MS = 10_000;

/** How often one call creates its queue again. */
const MAX_RECREATIONS = 2;

/**
 * A request that creates the queue unless it exists. Concurrent calls share it.
 * @typedef {{ until: number, done: Promise<void>, sender: TaskQueue }} Creation
 */

/**
 * Whether any caller's request would have failed in the same way.
 * @param {unknown} error
 */
function isBrokerAway(error) {
    return hasStatus(error, 429, 503) || Object(error).name === 'TimeoutError';
}

/** Each call has its own. */
export class TaskQueue {
    #broker;
    #name;
    #options;
    /** @type {Memory<Creation>} */
    #creations;

    /**
     * @param {Caller} caller
     * @param {string} name
     * @param {Record<string, unknown>} options
     */
    constructor({ broker, memory }, name, options) {
        this.#broker = broker;
        this.#name = name;
        this.#options = options;
        this.#creations = memory.section(`${broker.task} tasks`);
    }

    /**
     * Makes a call that needs the queue. If the queue was deleted, it is created again.
     * @template Result
     * @param {() => Promise<Result>} call
     * @returns {Promise<Result>}
     */
    async use(call) {
        let creation = this.#currentCreation();
        for (let recreations = 0; ; recreations++) {
            try {
                await creation.done;
            } catch (error) {
                if (creation.sender === this || isBrokerAway(error)) throw error;
                // The other caller's token may be at fault.
                creation = this.#firstCreation();
                await creation.done;
            }
            try {
                return await call();
            } catch (error) {
                if (!isQueueMissing(error) || recreations === MAX_RECREATIONS) throw error;
                creation = this.#creationAfter(creation, recreations + 1 < MAX_RECREATIONS);
            }
        }
    }

    /** It is repeated each minute: a job may have made a deleted queue anew, without options. */
    #currentCreation() {
        const latest = this.#creations.get(this.#name);
        const isFresh = latest && performance.now() < latest.until;
        if (isFresh) return latest;

        // A queue that existed before most likely still does, so any failure is ignored.
        if (latest) return this.#keep(this.#create(LOOKUP).catch(() => {}));
        return this.#firstCreation();
    }

    #firstCreation() {
        if (this.#options.encryptionEnabled) return this.#keep(this.#create());
        return this.#keep(this.#createUnlessAway());
    }

    /**
     * @param {Creation} outdated
     * @param {boolean} mayShare False for the last try, because a passed fetch may send
     *     another caller's request to another tenant.
     */
    #creationAfter(outdated, mayShare) {
        const latest = this.#creations.get(this.#name);
        const isReplaced = mayShare && latest && latest !== outdated;
        return isReplaced ? latest : this.#keep(this.#create());
    }

    /** Without its database, the broker can create no queue, but it can still spool a job. */
    async #createUnlessAway() {
        try {
            await this.#create(FIRST_USE);
        } catch (error) {
            if (!isBrokerAway(error)) throw error;
            const creation = this.#creations.get(this.#name);
            if (creation) creation.until = performance.now() + UNANSWERED_MS;
        }
    }

    /** @param {{ seconds: number }} [limits] */
    #create(limits) {
        const queues = { [this.#name]: { options: this.#options } };
        return sendDefinitions(this.#broker, 'definitions/create', queues, limits);
    }

    /**
     * @param {Promise<void>} done
     * @returns {Creation}
     */
    #keep(done) {
        const creation = { until: performance.now() + KEEP_MS, done, sender: this };
        this.#creations.set(this.#name, creation);
        done.catch(() => {
            if (this.#creations.get(this.#name) === creation) this.#creations.delete(this.#name);
        });
        return creation;
    }
}
