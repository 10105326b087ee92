// Runs searches for tests.
import assert from 'node:assert/strict';
import { query } from './queen.mjs';

export const searchTarget = (parameters) => `/api/v1/messages/search${query(parameters)}`;

export async function searchStep(queen, parameters, options) {
    const answer = await queen.get(searchTarget(parameters), options);
    assert.equal(answer.status, 200, answer.text.slice(0, 300));
    return answer.json;
}

/* Follows `next` to the end, and calls between() before every further step. The result is the last
 * answer with the messages of all steps, their transaction ids and the steps themselves. */
export async function search(queen, parameters, { between, ...options } = {}) {
    const steps = [await searchStep(queen, parameters, options)];
    while (steps.at(-1).next !== null) {
        assert.ok(steps.length < 200, 'the search does not end');
        await between?.(steps);
        steps.push(await searchStep(queen, { ...parameters, cursor: steps.at(-1).next }, options));
    }
    const messages = steps.flatMap((step) => step.messages);
    return { ...steps.at(-1), steps, messages, ids: messages.map((m) => m.transactionId) };
}
