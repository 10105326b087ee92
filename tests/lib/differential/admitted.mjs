// The intended differences from the latest release. README.md says how to add one.
import { BODY_BEGIN } from '../internals/patches.mjs';
import { ERROR_COMMITTED, ERROR_UNRESOLVABLE } from '../queen.mjs';
import { mismatches } from './compare.mjs';

/**
 * @typedef {object} Entry
 * @property {string} changelog words of the line that tells users what to do
 * @property {import('./client.mjs').Step[]} example a program that differs in this way at its last step
 * @property {Record<string, string>} [env] settings with which the current build answers as the release did
 * @property {import('./side.mjs').Patch[]} [patches] take this one change out of the current build's SQL
 * @property {Record<string, string>} [rewords] the release's text for strings in today's answers
 * @property {(exchange: import('./lockstep.mjs').Exchange, steps: import('./client.mjs').Step[]) => boolean} [ends] whether the program must end at this step
 */

const ONE_TEXT = 'transaction is unresolvable, already committed, or acknowledgment is stale';

/** Whether two answers about messages differ, and only in their states. @param {import('./lockstep.mjs').Exchange} exchange */
function differInStates({ step, released, current }) {
    const found = mismatches(released, current);
    // A group may count as finished before its cursor has passed the message, but never later.
    return ['listMessages', 'showMessage'].includes(step.do) && found.length > 0 && found.every((one) => (
        one.path.endsWith('.consumedBy') ? one.current > one.released : /^body\..*\b(status|queueStatus|state)$/.test(one.path)));
}

const JOB_STEPS = ['showJob', 'cancelJob', 'runJob', 'moveJob'];

/** How often the steps may have added a message with this id. @type {(id: unknown, steps: import('./client.mjs').Step[]) => number} */
const timesAdded = (id, steps) => steps.filter((step) => ['push', 'transaction', 'setTimers'].includes(step.do))
    .flatMap((step) => JSON.stringify(step).split(`"id":"${id}"`).slice(1)).length;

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
        changelog: 'A delayed push is now stored',
        example: [{ do: 'push', items: ['a', 'b'].map((partition) => ({ queue: 'q', partition, id: 'a', delaySeconds: 1800 })) }],
        ends: ({ released }) => JSON.stringify(released).includes('is the key of a waiting timer'),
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
    {
        changelog: "A message's `status` now agrees",
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs', retryMode: 'inOrder', retryDelay: 1800000, retryDelayMax: 5400000 } },
            { do: 'push', items: ['a', 'b'].map((id) => ({ queue: 'q', partition: 'p', id })) },
            { do: 'pop', queue: 'q', batch: 2 },
            { do: 'ack', acks: [{ queue: 'q', id: 'b', status: 'failed' }] },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        patches: [
            ['job_pausing_v1', /select pausing/, 'select case when pausing is not null then p_committed + 1 end'],
            ['job_status_v1', /select word\.of_jobs/, `select case
                when v_job.due_at is not null then word.of_jobs
                when p_number = queen.job_pausing_v1(v_cursor, v_position.committed, p_now) then 'retrying'
                when own.state = 'retry_pause' then 'ready'
                else word.of_jobs end`],
        ],
    },
    {
        changelog: "no longer gets the batch's error as its reason",
        example: [
            { do: 'push', items: ['a', 'b'].map((id) => ({ queue: 'q', id })) },
            { do: 'pop', queue: 'q', batch: 2 },
            { do: 'ack', acks: [{ queue: 'q', id: 'a', status: 'failed', error: 'no' }] },
            { do: 'setAside', message: { queue: 'q', id: 'a' } },
            { do: 'listDead', queue: 'q' },
        ],
        patches: [['message_dead_letter_v3', /queen\.delivery_size_v1\(v_cursor, v_next\) > 1/, 'false']],
    },
    {
        changelog: 'A cancel by id ends one job',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs', dedupWindowSeconds: 0 } },
            { do: 'push', items: [{ queue: 'q', id: 'a' }] },
            { do: 'push', items: [{ queue: 'q', id: 'a' }] },
            { do: 'cancelJob', queue: 'q', id: 'a' },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        ends: ({ step }, steps) => JOB_STEPS.includes(step.do) && timesAdded(step.id, steps) > 1,
    },
    {
        changelog: 'Workers join only a group that has popped',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue: 'q', id: 'a' }] },
            { do: 'seek', queue: 'q', consumerGroup: 'g', toEnd: true },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        patches: [['cursor_is_absent_v1', /and not queen\.job_partition_is_v1\(p_partition\.id\)/, '']],
    },
    {
        changelog: 'After a seek back, jobs wait for their flow',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue: 'q', id: 'a', flow: { key: 'f', concurrency: 1 } }] },
            { do: 'pop', queue: 'q', consumerGroup: 'g' },
            { do: 'ack', consumerGroup: 'g', acks: [{ queue: 'q', id: 'a' }] },
            { do: 'seek', queue: 'q', consumerGroup: 'g', timestamp: '-1000h' },
            { do: 'showFlow', key: 'f' },
        ],
        patches: [['flow_cursor_moved_v1', BODY_BEGIN, 'begin return;']],
    },
];
