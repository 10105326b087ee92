// Pops of a list of queues.
import assert from 'node:assert/strict';
import { Batch, query } from './queen.mjs';

/** An entry may be just its queue's name. */
export const entries = (queues) => queues.map((queue) => (typeof queue === 'string' ? { queue } : queue));

export const popList = (queen, queues, parameters = {}, options = {}) =>
    queen.post(`/api/v1/pop/queues${query(parameters)}`, { queues: entries(queues) }, options);

/** A pop that must deliver exactly these transaction ids. */
export async function takeFromList(queen, queues, ids, parameters) {
    const answer = await popList(queen, queues, parameters);
    assert.equal(answer.status, 200, `${answer.status} ${answer.text}, expected ${ids}`);
    assert.deepEqual(answer.json.messages.map((m) => m.transactionId), ids);
    return Object.assign(new Batch(queen, answer.json), { headers: answer.headers });
}
