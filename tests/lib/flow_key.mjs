// A new job queue and a new flow key, for one test.
import assert from 'node:assert/strict';
import { settledFlow } from './internals/flow_rows.mjs';
import { ackOf, jobQueue, jobRoutes } from './jobs.mjs';
import { unique } from './queen.mjs';

/**
 * @param {import('./queen.mjs').Queen} queen
 * @param {object} [options] of the queue
 * @param {string} [key]
 */
export async function flowKey(queen, options, key = unique('key')) {
    const queue = await jobQueue(queen, [], options);
    /** @type {(id: string, flow?: object, rest?: object) => object} */
    const item = (id, flow, rest) => ({ queue, transactionId: id, payload: id, flow: { key, ...flow }, ...rest });
    return {
        queue,
        key,
        item,
        jobs: jobRoutes(queen, queue),
        /** Pushes a job for each letter. @param {string} ids @param {object} [flow] @param {object} [rest] */
        async push(ids, flow, rest) {
            const answer = await queen.post('/api/v1/push', { items: [...ids].map((id) => item(id, flow, rest)) });
            assert.equal(answer.status, 201, answer.text);
            return answer.json;
        },
        /** Waits for the next job, which must have this id. @param {string} id @param {object} [parameters] */
        async take(id, parameters) {
            const answer = await queen.pop(queue, { wait: true, timeout: 20000, batch: 1, ...parameters });
            assert.equal(answer.json?.messages[0].transactionId, id);
            return answer.json.messages[0];
        },
        /** @param {Parameters<typeof ackOf>[0]} message @param {string} [status] @param {object} [rest] */
        async ack(message, status = 'completed', rest = {}) {
            assert.match((await queen.post('/api/v1/ack', ackOf(message, status, rest))).text, /"success":true/);
        },
        /** @param {Record<string, string>} states of all the key's unfinished and failed jobs */
        async is(states) {
            assert.deepEqual(await settledFlow(queen.instance, key), states);
        },
    };
}
