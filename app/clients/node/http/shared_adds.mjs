// Sends pushes, and lets concurrent adds share one. ../README.md has the rules.
import { nextTick } from 'node:process';
import { hasStatus, isNotFound } from '../errors.mjs';
import { toJson } from './json.mjs';
import { pathOf } from './paths.mjs';
import { isHangUp } from './transport.mjs';

const OPEN_REQUESTS = 2; // With this many, further adds gather.
const GATHER_MS = 100; // Then they are sent, however many requests are open.
const MAX_JOBS = 500;
const MAX_BYTES = 256 * 1024;
const REFUSALS = [400, 403, 413, 429]; // Nothing was stored, and one job or the number of jobs may be the cause.
const SAFE_WINDOW_SECONDS = 120; // Covers a push, the look-up and the repeat.

/**
 * @typedef {import('./broker.mjs').Broker} Broker
 * @typedef {{ transactionId: string, uniqueKey?: string, flow?: object, delaySeconds?: number, deliverAt?: string }} Item
 * @typedef {{ status: string, transaction_id: string, error?: string, flow?: object }} Result
 * @typedef {{ broker: Broker, queue: string, token: string, plain: boolean }} Target `plain` jobs have no time and no flow.
 * @typedef {{ json: string, resolve: (results: Result[] | Promise<Result[]>) => void, reject: (error: unknown) => void }} Add
 * @typedef {{ adds: Add[], names: Set<string>, bytes: number, timer: NodeJS.Timeout }} Batch
 */

/** The broker stores each kind in a step of its own, which can fail alone. @param {Item} item */
const kindOf = ({ flow, delaySeconds, deliverAt }) => {
    if (flow) return 'flow';
    if (deliverAt) return Date.parse(deliverAt) > Date.now() ? 'delayed' : 'due';
    return Number(delaySeconds) > 0 ? 'delayed' : 'plain';
};

/** Whether the queue would drop the repeat of a stored job. A push creates a missing queue with a dedup window. @param {Target} target */
const dropsRepeats = ({ broker, queue, token, plain }) =>
    broker
        .request('GET', `${pathOf('resources/queues', queue)}?limit=1`, undefined, {
            token,
            seconds: 10,
        })
        .then(
            ({ options }) =>
                options.dedupWindowSeconds >= SAFE_WINDOW_SECONDS &&
                (plain || !options.postponeByPush),
        )
        .catch(isNotFound);

/** @type {(target: Target, json: string) => Promise<Result[]>} */
async function post(target, json) {
    const send = () =>
        target.broker.request('POST', 'push', `{"items":[${json}]}`, { token: target.token });
    try {
        return await send();
    } catch (error) {
        if (isHangUp(error) && (await dropsRepeats(target))) return send();
        throw error;
    }
}

/** The adds that may share a request. */
class Lane {
    #target;
    #onIdle;
    #open = 0;
    /** @type {Batch | undefined} */
    #batch;

    /** @param {Target} target @param {() => void} onIdle */
    constructor(target, onIdle) {
        this.#target = target;
        this.#onIdle = onIdle;
    }

    /** @type {(add: Add, names: string[]) => void} */
    add(add, names) {
        const bytes = Buffer.byteLength(add.json) + 1,
            last = this.#batch;
        if (bytes > MAX_BYTES || (!last && this.#open < OPEN_REQUESTS))
            return void this.#send([add]);
        if (
            last &&
            (last.adds.length === MAX_JOBS ||
                last.bytes + bytes > MAX_BYTES ||
                names.some((name) => last.names.has(name)))
        )
            this.#flush();
        this.#batch ??= {
            adds: [],
            names: new Set(),
            bytes: 0,
            timer: setTimeout(() => this.#flush(), GATHER_MS),
        };
        this.#batch.adds.push(add);
        this.#batch.bytes += bytes;
        for (const name of names) this.#batch.names.add(name);
    }

    #flush() {
        if (!this.#batch) return;
        clearTimeout(this.#batch.timer);
        void this.#send(this.#batch.adds);
        this.#batch = undefined;
    }

    /** Never rejects. @param {Add[]} adds */
    async #send(adds) {
        this.#open++;
        try {
            const results = await post(this.#target, adds.map(({ json }) => json).join());
            adds.forEach((add, i) => add.resolve([results[i]]));
        } catch (error) {
            for (const add of adds) {
                if (adds.length > 1 && hasStatus(error, ...REFUSALS))
                    add.resolve(post(this.#target, add.json));
                else add.reject(error);
            }
        }
        this.#open--;
        // The tick comes after the callers have resumed, so their next adds join the batch.
        if (this.#batch && this.#open < OPEN_REQUESTS) nextTick(() => this.#flush());
        else if (this.#open === 0) this.#onIdle();
    }
}

/** @type {Map<string, Lane>} */
const lanes = new Map();

/** Resolves to the broker's result for each item. @type {(broker: Broker, queue: string, items: Item[]) => Promise<Result[]>} */
export async function push(broker, queue, items) {
    if (!broker.isDirect) return broker.request('POST', 'push', { items });
    const json = String(toJson(items)).slice(1, -1),
        kinds = items.map(kindOf); // Before the caller can change a payload.
    const target = {
        broker,
        queue,
        token: await broker.token(),
        plain: kinds.every((kind) => kind === 'plain'),
    };
    if (items.length !== 1) return post(target, json);
    const key = `${broker.url}\n${target.token}\n${kinds[0]}\n${queue}`,
        [{ transactionId, uniqueKey }] = items;
    const lane = lanes.get(key) ?? new Lane(target, () => lanes.delete(key));
    lanes.set(key, lane);
    return new Promise((resolve, reject) =>
        lane.add({ json, resolve, reject }, [
            String(transactionId),
            String(uniqueKey ?? transactionId),
        ]),
    );
}
