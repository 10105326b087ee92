// Sends pushes. It decides which adds may share a request, and which push may be repeated.
import { isNotFound } from '../errors.mjs';
import { toJson } from './json.mjs';
import { Lane } from './lane.mjs';
import { pathOf } from './paths.mjs';
import { wholeTurn } from './timers.mjs';
import { isHangUp, sendRequest } from './transport.mjs';

const LOOKUP_SECONDS = 10;
const SAFE_WINDOW_SECONDS = 120; // Covers a push, the look-up and the repeat.

/**
 * @typedef {import('./broker.mjs').Broker} Broker
 * @typedef {{ status: string, transaction_id: string, error?: string, flow?: object }} Result
 *
 * @typedef {object} Item
 * @property {string} transactionId
 * @property {string} [uniqueKey]
 * @property {object} [flow]
 * @property {number} [delaySeconds]
 * @property {string} [deliverAt]
 *
 * @typedef {object} Target Where jobs go, and in whose name.
 * @property {Broker} broker
 * @property {string} queue
 * @property {string} token
 * @property {boolean} plain whether the jobs have no time and no flow
 */

/**
 * Each passed fetch has lanes of its own, because it may add its own credentials.
 * @type {WeakMap<object, Map<string, Lane>>}
 */
const lanesByFetch = new WeakMap();

/**
 * @param {Broker} broker
 * @param {string} queue
 * @param {Item[]} items
 * @returns {Promise<Result[]>} the broker's result for each item
 */
export async function push(broker, queue, items) {
    // A task has looked for lost values when it copied its payloads.
    const encode = broker.task ? JSON.stringify : toJson;
    const json = String(encode(items)).slice(1, -1); // Before the caller can change a payload.
    const kinds = items.map(kindOf);
    const given = broker.token();
    const token = typeof given === 'string' ? given : await given;
    const target = { broker, queue, token, plain: kinds.every((kind) => kind === 'plain') };
    const mayShare = items.length === 1 && broker.sharesAdds;
    if (!mayShare) return post(target, json);

    const [{ transactionId, uniqueKey }] = items;
    const names = [transactionId, uniqueKey ?? transactionId].map(String);
    return laneOf(target, kinds[0]).add(json, names);
}

/**
 * The broker stores each kind in a step of its own, which can fail alone.
 * @param {Item} item
 */
function kindOf({ flow, delaySeconds, deliverAt }) {
    if (flow) return 'flow';
    if (deliverAt) return Date.parse(deliverAt) > Date.now() ? 'delayed' : 'due';
    return Number(delaySeconds) > 0 ? 'delayed' : 'plain';
}

/**
 * @param {Target} target
 * @param {string} kind
 */
function laneOf(target, kind) {
    const { broker, token, queue } = target;
    const key = [broker.url, broker.task, token, kind, queue].join('\n');
    const lanes = lanesByFetch.getOrInsertComputed(broker.fetch ?? sendRequest, () => new Map());
    const send = (/** @type {string} */ json) => post(target, json);
    return lanes.getOrInsertComputed(key, () => new Lane(send, () => lanes.delete(key)));
}

/**
 * After a hang-up, it repeats the push once, unless that could store a job twice.
 * @param {Target} target
 * @param {string} json the items, with commas between them
 * @returns {Promise<Result[]>}
 */
async function post(target, json) {
    const { broker, token } = target;
    const send = () => broker.request('POST', 'push', `{"items":[${json}]}`, { token });
    try {
        return await send();
    } catch (error) {
        const mayRepeat = isHangUp(error) && (await dropsRepeats(target));
        if (!mayRepeat) throw error;
        await wholeTurn(); // A passed fetch then reuses the look-up's connection, which works.
        return send();
    }
}

/**
 * Whether the queue would drop the repeat of a stored job.
 * @param {Target} target
 */
async function dropsRepeats({ broker, queue, token, plain }) {
    try {
        const path = `${pathOf('resources/queues', queue)}?limit=1`;
        const lookUp = { token, seconds: LOOKUP_SECONDS };
        const { options } = await broker.request('GET', path, undefined, lookUp);
        const mayPostpone = options.postponeByPush && !plain;
        return options.dedupWindowSeconds >= SAFE_WINDOW_SECONDS && !mayPostpone;
    } catch (error) {
        return isNotFound(error); // A push creates a missing queue with a dedup window.
    }
}
