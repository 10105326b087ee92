// The intended differences from the latest release. README.md says how to add one.
import { ERROR_COMMITTED, ERROR_UNRESOLVABLE } from '../queen.mjs';
import { mismatches } from './compare.mjs';

/**
 * @typedef {object} Entry
 * @property {string} changelog words of the line that tells users what to do
 * @property {import('./client.mjs').Step[]} example a program that differs in this way at its last step
 * @property {Record<string, string>} [env] settings with which the current build answers as the release did
 * @property {import('./side.mjs').Patch[]} [patches] take this one change out of the current build's SQL
 * @property {Record<string, string>} [rewords] the release's text for strings in today's answers
 * @property {(exchange: import('./lockstep.mjs').Exchange) => boolean} [ends] whether the program must end at this step
 */

const ONE_TEXT = 'transaction is unresolvable, already committed, or acknowledgment is stale';

/** Whether two answers about messages differ, and only in their states. @param {import('./lockstep.mjs').Exchange} exchange */
function differInStates({ step, released, current }) {
    const paths = mismatches(released, current).map(({ path }) => path);
    return ['listMessages', 'showMessage'].includes(step.do) && paths.length > 0
        && paths.every((path) => /^body\..*\b(status|queueStatus|state|consumedBy)$/.test(path));
}

/** @type {Entry[]} */
export const ADMITTED = [
    {
        changelog: 'A refused ack again tells',
        example: [
            { do: 'push', items: [{ queue: 'q', id: 'a' }, { queue: 'q', id: 'b' }, { queue: 'q', id: 'c' }] },
            { do: 'pop', queue: 'q' },
            { do: 'ack', acks: [{ queue: 'q', id: 'b' }] },
            { do: 'ack', acks: [{ queue: 'q', id: 'a', status: 'failed' }] },
        ],
        rewords: { [ERROR_COMMITTED]: ONE_TEXT, [ERROR_UNRESOLVABLE]: ONE_TEXT },
    },
    {
        changelog: "A message's `status` now agrees",
        example: [
            { do: 'push', items: [{ queue: 'q', id: 'a' }] },
            { do: 'seek', queue: 'q', consumerGroup: 'g', toEnd: true },
            { do: 'listMessages', queue: 'q' },
        ],
        ends: differInStates,
    },
];
