// The intended differences from the latest release. README.md says how to add one.

/**
 * @typedef {object} Entry
 * @property {string} release whose result was wrong
 * @property {string} name
 * @property {string} reason
 * @property {import('./client.mjs').Step[]} example a program that differs in this way at its last step
 * @property {Record<string, string>} [env] settings with which the current build answers as the release did
 * @property {import('./side.mjs').Patch[]} [patches] take this one correction out of the current build's SQL
 */

const queue = 'shop.mail';
/** @type {(id: string, status: string) => import('./client.mjs').Step} */
const ackWithoutLease = (id, status) => ({ do: 'ack', acks: [{ queue, id, status, withoutLease: true }] });
const FIRST_OF_TWO_FAILS = [{ do: 'push', items: [{ queue, id: 'm1' }, { queue, id: 'm2' }] }, { do: 'pop', queue }, ackWithoutLease('m1', 'failed')];

/** @type {Entry[]} */
export const ADMITTED = [
    {
        release: 'ab1ad7e3',
        name: 'replays for one group after a failure',
        reason: 'The later replays of a partition overtook one that had failed.',
        patches: [['replay_first_v1', /queen\.job_cursor_is_v1\(.*\)/, 'true']],
        example: [
            { do: 'push', items: [{ queue, id: 'm1' }, { queue, id: 'm2' }] },
            ...['m1', 'm2'].flatMap((id) => [{ do: 'pop', queue, batch: 1 }, { do: 'ack', acks: [{ queue, id, status: 'dlq' }] }]),
            { do: 'replayDead', queue, onlyFailedGroup: true },
            { do: 'pop', queue },
            { do: 'ack', acks: [{ queue, id: 'm1', status: 'retry' }] },
            { do: 'pop', queue },
        ],
    },
    {
        release: 'ab1ad7e3',
        name: 'autopilot without a group',
        reason: 'Its batches spanned partitions, so a handler that failed its batch made dead letters of other customers\' messages.',
        env: { QUEEN_AUTOPILOT_DEFAULT_GROUP: 'true' },
        example: [
            { do: 'push', items: [1, 2, 3, 4, 5, 6, 7, 8].map((n) => ({ queue, id: `m${n}`, partition: `p${n}` })) },
            { do: 'pop', queue, autopilot: true },
            { do: 'ack', acks: [{ queue, id: 'm1' }] },
            { do: 'pop', queue, autopilot: true },
        ],
    },
    {
        release: 'ab1ad7e3',
        name: 'dlq without a lease id, behind open messages',
        reason: 'It passed those messages, which were then neither delivered again nor dead.',
        patches: [['ack_unheld_v1', /\(c_skips or/, '(c_skips and c_is_last or']],
        example: [...FIRST_OF_TWO_FAILS, ackWithoutLease('m2', 'dlq')],
    },
    {
        release: 'ab1ad7e3',
        name: 'a last failure without a lease id, behind deleted messages',
        reason: 'It was not counted, although no open message preceded its own.',
        patches: [['ack_unheld_v1', /and p_signal\.offset > \([^;]*log_start[^;]*\)/, '']],
        example: [
            { do: 'configure', queue, options: { retryLimit: 0, maxWaitTimeSeconds: 1800 } },
            { do: 'pop', queue },
            { do: 'push', items: [{ queue, id: 'm1' }] },
            { do: 'pass', hours: 1 },
            { do: 'push', items: [{ queue, id: 'm2' }] },
            ackWithoutLease('m2', 'failed'),
        ],
    },
    {
        release: 'ab1ad7e3',
        name: 'completed without a lease id, in a batch that a nack has ended',
        reason: 'It passed open messages that it did not name, which were then neither delivered again nor dead.',
        patches: [['log_ack_by_hash_v1', /queen\.ack_first_skipped_v1\(.*\)/, 'null']],
        example: [...FIRST_OF_TWO_FAILS, ackWithoutLease('m2', 'completed'), { do: 'pop', queue }],
    },
    {
        release: 'ab1ad7e3',
        name: 'a nack of an id that is open several times',
        reason: 'It counted against the first message with that id, and made dead letters of messages that had not failed.',
        patches: [['log_ack_resolve_v1', /queen\.ack_unclear_v1\(.*\)/, 'null']],
        example: [
            { do: 'configure', queue, options: { dedupWindowSeconds: 0 } },
            { do: 'push', items: [{ queue, id: 'm1' }] },
            { do: 'push', items: [{ queue, id: 'm1' }] },
            { do: 'pop', queue },
            ackWithoutLease('m1', 'dlq'),
        ],
    },
    {
        release: 'ab1ad7e3',
        name: 'a group before its first pop of a queue',
        reason: 'A group that labels or a seek had subscribed filled maxSize, stopped flows and made the job routes ask for a group.',
        patches: [
            ['absent_groups_v1', /queen\.subscription_awaits_pop_v1\(\w+\)/, 'false'],
            ...['dlq_receivers_v1', 'messages_mode_v1'].map((name) => [name, /\w+\.by_labels is not true/, 'true']),
        ],
        example: [
            { do: 'pop', namespace: 'shop', consumerGroup: 'g' },
            { do: 'configure', queue, options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue, id: 'm1' }] },
            { do: 'pop', queue, consumerGroup: 'h' },
            { do: 'showJob', queue, id: 'm1' },
        ],
    },
];
