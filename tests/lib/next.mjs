// Acks that fetch the next messages.
import assert from 'node:assert/strict';
import { unique } from './queen.mjs';

/** @typedef {{consumerGroup: string, messages: {transactionId: string, partitionId: string, leaseId: string}[]}} Delivery */

/** @type {(delivery: Delivery | null) => string[] | undefined} */
export const idsOf = (delivery) => delivery?.messages.map((m) => m.transactionId);

/**
 * Makes a queue with these messages in one partition, and resolves to its name.
 * @param {import('./queen.mjs').Queen} queen
 * @param {string[]} ids
 * @param {object} [options]
 */
export async function orderedQueue(queen, ids, options) {
    const queue = unique();
    await queen.configure(queue, options);
    if (ids.length > 0) await queen.push(queue, ids);
    return queue;
}

/**
 * Acks every message of a pop's answer.
 * @param {import('./queen.mjs').Queen} queen
 * @param {Delivery} delivery
 * @param {unknown} next
 * @param {{status?: string, headers?: object, signal?: AbortSignal}} [options]
 */
export async function ackNext(queen, { consumerGroup, messages }, next, { status, ...options } = {}) {
    const acknowledgments = messages.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId, status }));
    const answer = await queen.post('/api/v1/ack/batch', { consumerGroup, acknowledgments, next }, options);
    assert.equal(answer.status, 200, answer.text);
    return answer;
}
