// Gathers concurrent adds into batches. The README of app/clients has the rules.
import { hasStatus } from '../errors.mjs';
import { nextTurn } from './timers.mjs';
import { untraced } from './untraced.mjs';

const OPEN_REQUESTS = 2; // With this many, further adds gather.
const GATHER_MS = 100; // Then they are sent, however many requests are open.
const MAX_JOBS = 500;
const MAX_BYTES = 256 * 1024;
// Nothing was stored, and one job or the number of jobs may be the cause.
const REFUSALS = [400, 403, 413, 429];

/**
 * @typedef {(json: string) => Promise<any[]>} Post Pushes jobs, and resolves to a result for each.
 *
 * @typedef {object} Add
 * @property {string} json
 * @property {number} bytes
 * @property {string[]} names
 * @property {(results: any[] | Promise<any[]>) => void} resolve
 * @property {(error: unknown) => void} reject
 */

class Batch {
    /** @type {Add[]} */
    adds = [];
    /** @type {Set<string>} */
    #names = new Set();
    #bytes = 0;

    /**
     * The broker treats twins in one request otherwise than twins in two.
     * @param {Add} add
     */
    accepts(add) {
        const hasRoom = this.adds.length < MAX_JOBS && this.#bytes + add.bytes <= MAX_BYTES;
        const hasTwin = add.names.some((name) => this.#names.has(name));
        return hasRoom && !hasTwin;
    }

    /** @param {Add} add */
    append(add) {
        this.adds.push(add);
        this.#bytes += add.bytes;
        for (const name of add.names) this.#names.add(name);
    }
}

/** The adds that may share a request. */
export class Lane {
    #post;
    #onIdle;
    #openRequests = 0;
    /** @type {Batch | undefined} */
    #batch;
    /** @type {NodeJS.Timeout | undefined} */
    #timer;

    /**
     * @param {Post} post
     * @param {() => void} onIdle is called when no add is left
     */
    constructor(post, onIdle) {
        this.#post = post;
        this.#onIdle = onIdle;
    }

    /**
     * @param {string} json of one job
     * @param {string[]} names its id and its unique key
     * @returns {Promise<any[]>} what a push of only this job would return
     */
    add(json, names) {
        return new Promise((resolve, reject) => {
            const bytes = Buffer.byteLength(json) + 1; // With its comma.
            const add = { json, bytes, names, resolve, reject };
            const isBusy = this.#batch !== undefined || this.#openRequests >= OPEN_REQUESTS;
            const shouldGather = isBusy && bytes <= MAX_BYTES;
            if (shouldGather) this.#gather(add);
            else void this.#send([add]);
        });
    }

    /** @param {Add} add */
    #gather(add) {
        if (!this.#batch?.accepts(add)) {
            this.#flush();
            this.#batch = new Batch();
            this.#timer = setTimeout(() => this.#flush(), GATHER_MS);
        }
        this.#batch.append(add);
    }

    #flush() {
        if (!this.#batch) return;
        const { adds } = this.#batch;
        this.#batch = undefined;
        clearTimeout(this.#timer);
        void untraced(() => this.#send(adds));
    }

    /**
     * Never rejects.
     * @param {Add[]} adds
     */
    async #send(adds) {
        this.#openRequests += 1;
        try {
            const results = await this.#post(adds.map(({ json }) => json).join(','));
            adds.forEach((add, index) => add.resolve([results[index]]));
        } catch (error) {
            this.#fail(adds, error);
        }
        this.#openRequests -= 1;

        const isBatchDue = this.#batch !== undefined && this.#openRequests < OPEN_REQUESTS;
        if (isBatchDue) {
            // The callers resume first, so that their next adds join the batch.
            await nextTurn();
            this.#flush();
        } else if (this.#openRequests === 0) {
            this.#onIdle();
        }
    }

    /**
     * @param {Add[]} adds
     * @param {unknown} error
     */
    #fail(adds, error) {
        const mayPassAlone = adds.length > 1 && hasStatus(error, ...REFUSALS);
        for (const add of adds) {
            if (mayPassAlone) add.resolve(this.#post(add.json));
            else add.reject(error);
        }
    }
}
