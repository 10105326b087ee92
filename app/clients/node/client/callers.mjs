// Keeps apart what a client knows under each token. A token function may serve many tenants, and
// each of them has its own queue of a given name.
import { Groups } from './groups.mjs';
import { Memory } from './memory.mjs';
import { Queues } from './queues.mjs';

/** @import { Broker } from '../http/broker.mjs' */

/**
 * A broker, and what the client knows of it under one token.
 * @typedef {{ broker: Broker, memory: Memory, queues: Queues, groups: Groups }} Caller
 */

export class Callers {
    #broker;
    #group;
    #memory = new Memory();
    /** @type {Map<Broker['task'], Caller>} */
    #withFixedToken = new Map();

    /**
     * @param {Broker} broker
     * @param {string} [group] The option `group`.
     */
    constructor(broker, group) {
        this.#broker = broker;
        this.#group = group;
    }

    /**
     * The caller of one call.
     * @param {Broker} [broker] From forCall().
     * @returns {Promise<Caller>} Never rejects.
     */
    async current(broker = this.#broker.forCall()) {
        if (!broker.hasTokenFunction) return this.#callerOf(broker, this.#memory);
        try {
            const token = await broker.firstToken();
            return this.#callerOf(broker, this.#memory.sectionOfToken(token));
        } catch {
            // The call's first request reports the error of the token function.
            return this.#callerOf(broker, new Memory());
        }
    }

    /**
     * The caller of one call of a task. With a fixed token, calls share theirs.
     * @param {Broker['task']} kind
     * @returns {Caller | Promise<Caller>}
     */
    forTask(kind) {
        if (this.#broker.hasTokenFunction) return this.current(this.#broker.forCall(kind));
        let caller = this.#withFixedToken.get(kind);
        if (!caller) {
            caller = this.#callerOf(this.#broker.forCall(kind), this.#memory);
            this.#withFixedToken.set(kind, caller);
        }
        return caller;
    }

    /** A worker serves one tenant, but outlasts many of its tokens. */
    forWorker() {
        const memory = this.#broker.hasTokenFunction ? new Memory() : this.#memory;
        return this.#callerOf(this.#broker, memory);
    }

    /**
     * @param {Broker} broker
     * @param {Memory} memory
     * @returns {Caller}
     */
    #callerOf(broker, memory) {
        const queues = new Queues(broker, memory);
        const groups = new Groups(broker, this.#group, memory);
        return { broker, memory, queues, groups };
    }
}
