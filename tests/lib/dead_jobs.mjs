// Dead jobs with and without receipts, and what a group gets after their replay.
import assert from 'node:assert/strict';
import { ackOf } from './jobs.mjs';

/** @typedef {import('./queen.mjs').Queen} Queen */

/**
 * Acts as one consumer group of a queue.
 * @param {Queen} queen
 * @param {string} queue
 * @param {string} [consumerGroup]
 */
export function consumerOf(queen, queue, consumerGroup = 'g') {
    const group = { consumerGroup, subscriptionMode: 'all', batch: 1 };
    return {
        /**
         * Waits for the next job and ends it.
         * @param {string} status of the ack
         * @param {{once?: boolean, error?: string}} [how] with `once`, it asks for a receipt
         * @returns {Promise<{id: string, wrote: boolean}>}
         */
        async handle(status, { once = true, error = 'declined' } = {}) {
            const answer = await queen.pop(queue, { ...group, wait: true, timeout: 30000 });
            const [job] = answer.json.messages;
            const onceSql = `select queen.once('${job.partitionId}', ${job.offset},
                '${consumerGroup}', '${job.transactionId}')`;
            const wrote = once && await queen.instance.psql(onceSql) === 't';
            const ack = ackOf(job, status, status === 'dlq' ? { error } : {});
            assert.match((await queen.post('/api/v1/ack', ack)).text, /"success":true/);
            return { id: job.transactionId, wrote };
        },

        async assertIdle() {
            assert.equal((await queen.pop(queue, group)).status, 204);
        },
    };
}

/**
 * @param {Queen} queen
 * @param {string} queue
 */
export async function deadLetters(queen, queue) {
    return (await queen.get(`/api/v1/dlq?queue=${queue}`)).json.messages;
}

/**
 * The paths and bodies of the requests that replay a dead letter.
 * @param {{id: string, queue: string, partitionId: string, transactionId: string}} letter
 */
export const replayRequests = ({ id, queue, partitionId, transactionId }) => ({
    'by id': { path: `/api/v1/dlq/${id}/replay`, body: {} },
    'by address': { path: `/api/v1/messages/${partitionId}/${transactionId}/retry`, body: {} },
    'in bulk': { path: '/api/v1/dlq/replay', body: { queue, onlyFailedGroup: false } },
});
