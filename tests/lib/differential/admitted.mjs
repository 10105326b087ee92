// The intended differences from the latest release. README.md says how to add one.

/**
 * @typedef {object} Entry
 * @property {string} changelog words of the line that tells users what to do
 * @property {import('./client.mjs').Step[]} example a program that differs in this way at its last step
 * @property {Record<string, string>} [env] settings with which the current build answers as the release did
 * @property {import('./side.mjs').Patch[]} [patches] take this one change out of the current build's SQL
 * @property {Record<string, string>} [rewords] today's text for strings in the release's answers
 * @property {(exchange: import('./lockstep.mjs').Exchange) => boolean} [ends] whether the program must end at this step
 */

const DEAD_IN_G = [
    { do: 'push', items: [{ queue: 'q', id: 'a' }] },
    { do: 'pop', queue: 'q', consumerGroup: 'g', subscriptionMode: 'all' },
    { do: 'ack', acks: [{ queue: 'q', id: 'a', status: 'dlq' }], consumerGroup: 'g' },
];

const FAILED_SECOND = [
    { do: 'push', items: [{ queue: 'q', id: 'a' }, { queue: 'q', id: 'b' }] },
    { do: 'pop', queue: 'q' },
    { do: 'ack', acks: [{ queue: 'q', id: 'b', status: 'failed' }] },
];

/** SQL for the option that the answers about a job queue had. @param {string} profile */
const enforceOf = (profile) => `case when ${profile} = 'jobs' then jsonb '{"enforce": ["retryDelay", "maxSize", "priority"]}' else '{}' end`;

/** @type {Entry[]} */
export const ADMITTED = [
    {
        changelog: 'A job no longer shows `flow.strict`',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue: 'q', id: 'a', flow: { key: 'f', strict: true } }] },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        patches: [['job_flow_v1', /'after', v_job.after,/, "'after', v_job.after, 'strict', true,"]],
    },
    {
        changelog: 'cancelled by the timer routes stays listed',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue: 'q', id: 'a', delaySeconds: 3600 }] },
            { do: 'cancelTimer', queue: 'q', id: 'a' },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        patches: [['log_timers_apply_v1', /if v_cancelled is not null then/, 'if false then']],
    },
    {
        changelog: 'gets up to three deliveries beyond',
        example: [
            { do: 'configure', queue: 'q', options: { leaseTime: 1800, maxDeliveries: 2 } },
            { do: 'push', items: [{ queue: 'q', partition: 'p', id: 'a' }, { queue: 'q', partition: 'r', id: 'b' }] },
            ...[1, 2].flatMap(() => [
                { do: 'pop', queue: 'q', partition: 'p', batch: 1 },
                { do: 'pop', queue: 'q', partition: 'r', batch: 1 },
                { do: 'pass', hours: 1 },
            ]),
            { do: 'pop', queue: 'q', partition: 'p', batch: 1 },
        ],
        patches: [['suspect_is_reprieved_v1', /consumer_group\) = 1/, 'consumer_group) >= 1']],
    },
    {
        changelog: 'A bulk replay leaves the dead letters of a removed group',
        example: [...DEAD_IN_G, { do: 'removeGroup', queue: 'q', consumerGroup: 'g' }, { do: 'replayDead', queue: 'q', keepId: true }],
        patches: [['dlq_is_stranded_v1', /p_for_group or/, 'not p_for_group and']],
    },
    {
        changelog: 'adds no delivery if a seek has made the message pending again',
        example: [
            ...DEAD_IN_G,
            { do: 'seek', queue: 'q', consumerGroup: 'g', timestamp: '-1.5h' },
            { do: 'replayDead', queue: 'q', keepId: true },
            { do: 'pop', queue: 'q', consumerGroup: 'g' },
        ],
        patches: [['dlq_retry_step_v1', /or not queen.dlq_group_will_get_v1/, 'or true or queen.dlq_group_will_get_v1']],
    },
    {
        changelog: 'has the status `retrying` instead of `pending`',
        example: [...FAILED_SECOND, { do: 'listMessages', queue: 'q' }],
        patches: [['message_status_v1', /p_offset = any \(p_retrying\)/, 'false']],
    },
    {
        changelog: '`consumed` is false for a group that skipped it',
        example: [...DEAD_IN_G, { do: 'showMessage', message: { queue: 'q', id: 'a' } }],
        patches: [
            ['message_detail_v1', /'consumed', t.state = 'completed'/, "'consumed', coalesce(queen.job_state_v1(j, now()) = 'completed', c.committed >= s.off)"],
            ['message_detail_v1', /then 'dead_letter'/, "then coalesce(queen.job_state_v1(j, now()), 'dead_letter')"],
        ],
    },
    {
        changelog: 'answers from its dead letter instead of with 404',
        example: [...DEAD_IN_G, { do: 'clear', queue: 'q' }, { do: 'showMessage', message: { queue: 'q', id: 'a', consumerGroup: 'g' } }],
        patches: [
            ['message_detail_v1', /dlq_of_address_v1\(p.id, p_txn\)/, 'dlq_of_address_v1(p.id, null)'],
            ['message_detail_v1', /\(e.transaction_id = p_txn\) is true/, 'false'],
        ],
    },
    {
        changelog: 'may be the failing message in the middle of a batch',
        example: [...FAILED_SECOND, { do: 'setAside', message: { queue: 'q', id: 'b' } }],
        patches: [['message_dead_letter_v3', /p_off > v_next and p_off = queen/, 'false and p_off = queen']],
    },
    {
        changelog: "without an `error` keeps the consumer's",
        example: [
            ...FAILED_SECOND.slice(0, 2),
            { do: 'ack', acks: [{ queue: 'q', id: 'a', status: 'failed', error: 'declined' }] },
            { do: 'setAside', message: { queue: 'q', id: 'a' } },
            { do: 'listDead', queue: 'q' },
        ],
        patches: [['message_dead_letter_v3', /nullif\(p_error, ''\),/, "nullif(p_error, ''), 'Moved to the dead-letter queue by request',"]],
    },
    {
        changelog: 'includes the leased messages',
        example: [...FAILED_SECOND.slice(0, 2), { do: 'seek', queue: 'q', consumerGroup: '__QUEUE_MODE__', timestamp: '-1.5h', dryRun: true }],
        patches: [
            ['group_seek_preview_v1', /\+ queen.lease_messages_v1/, '+ 0 * queen.lease_messages_v1'],
            ['jobs_move_v1', / and not r.is_running/, ''],
        ],
    },
    {
        changelog: 'holds only deleted messages',
        example: [
            { do: 'configure', queue: 'q', options: { leaseTime: 9000, maxWaitTimeSeconds: 1800 } },
            ...FAILED_SECOND.slice(0, 2),
            { do: 'pass', hours: 1 },
            { do: 'push', items: [{ queue: 'q', id: 'c' }] },
            { do: 'depth', queue: 'q' },
        ],
        patches: [['partition_load_v2', /when cursors.holds_deleted or [^\n]* then 0/, 'when false then 0']],
    },
    {
        changelog: '`ack_rejected` is now `rejected_ack`',
        example: [...DEAD_IN_G, { do: 'transaction', acks: [{ queue: 'q', id: 'a' }], consumerGroup: 'g', items: [{ queue: 'r', id: 'b' }] }],
        rewords: { ack_rejected: 'rejected_ack' },
    },
    {
        changelog: 'A refused `incr` answers with the `value` 0',
        example: [{ do: 'kv', operations: [{ op: 'incr', ns: 'n', key: 'k', delta: 1, min: 2, forever: true }] }],
        patches: [['kv_write_v1', /value := '0';/, 'null;']],
    },
    {
        changelog: 'is in the namespace of that name',
        example: [{ do: 'push', items: [{ queue: 'q', id: 'a' }] }, { do: 'configure', queue: 'q', options: {} }],
        patches: [['log_queue_create_v1', /position\('\.' in n\.name\) = 0/, 'false']],
    },
    {
        changelog: 'Remove `enforce`',
        example: [{ do: 'configure', queue: 'q', options: { profile: 'jobs' } }],
        patches: [
            ['configure_v2', /'options', \(/, `'options', ${enforceOf("v_new ->> 'profile'")} || (`],
            ['queue_get_v1', /queen\.queue_options_json_v1\(q\)/, `${enforceOf('q.profile')} || queen.queue_options_json_v1(q)::jsonb`],
        ],
    },
    {
        changelog: 'A leased batch ends before a repeated `transactionId`',
        example: [
            { do: 'configure', queue: 'q', options: { dedupWindowSeconds: 0 } },
            { do: 'push', items: [{ queue: 'q', id: 'm1' }] },
            { do: 'push', items: [{ queue: 'q', id: 'm1' }] },
            { do: 'pop', queue: 'q' },
        ],
        ends({ released: { body, warnings } }) {
            const leased = ((body?.next ?? body)?.messages ?? []).filter(({ leaseId }) => leaseId);
            const names = new Set(leased.map(({ partitionId, transactionId }) => `${partitionId} ${transactionId}`));
            return names.size < leased.length || warnings.includes('several open messages have its transactionId');
        },
    },
    {
        changelog: 'rolled back if it completes a message behind one that will be retried',
        example: [
            { do: 'push', items: [{ queue: 'q', id: 'm1' }, { queue: 'q', id: 'm2' }] },
            { do: 'pop', queue: 'q' },
            { do: 'transaction', acks: [{ queue: 'q', id: 'm1', status: 'failed' }, { queue: 'q', id: 'm2' }], items: [{ queue: 'r', id: 'm3' }] },
        ],
        patches: [
            ['log_ack_by_hash_v1', /if p_of_transaction and \(/, 'if false and ('],
            ['transaction_ack_v2', /v_answer \? 'redeliveredHashes'/, 'false'],
        ],
    },
    {
        changelog: 'With `retryLimit` 0, autopilot delivers single messages',
        example: [
            { do: 'configure', queue: 'q', options: { retryLimit: 0 } },
            { do: 'push', items: [{ queue: 'q', id: 'm1' }, { queue: 'q', id: 'm2' }] },
            { do: 'pop', queue: 'q', autopilot: true },
        ],
        patches: [
            ['batch_dies_whole_v1', /retry_limit = 0/, "retry_limit = 0 and p_queue.retry_mode = 'later'"],
            ['log_pop_serve_v1', / and not p_auto_ack\[u\.claim\]\) end as sizing/, ') end as sizing'],
        ],
    },
    {
        changelog: 'A delayed push also postpones a message that was postponed before',
        example: [
            { do: 'configure', queue: 'q', options: { dedupWindowSeconds: 5400 } },
            { do: 'push', items: [{ queue: 'q', id: 'm1' }] },
            { do: 'pop', queue: 'q', autoAck: true },
            { do: 'push', items: [{ queue: 'q', id: 'm1', delaySeconds: 1800 }] },
            { do: 'pass', hours: 1 },
            { do: 'pop', queue: 'q', autoAck: true },
            { do: 'push', items: [{ queue: 'q', id: 'm1', delaySeconds: 1800 }] },
        ],
        patches: [['push_receipt_v1', / and r\.postponed is not true/, '']],
    },
    {
        changelog: 'named partitions of a new job queue keep their order',
        example: [{ do: 'configure', queue: 'q', options: { profile: 'jobs' } }],
        patches: [
            ['profile_defaults_v1', /"retry_scope": "message"/, '"retry_mode": "later"'],
            ['retry_pause_v1', / or p_queue.profile = 'jobs'/, ''],
            ['retry_is_alone_v1', /p_queue.lease_scope = 'message'/, 'false'],
            ['ack_in_order_v2', /p_queue.lease_scope = 'message'/, 'false'],
            ['job_pausing_v1', /hold.paused_until is not null/, 'false'],
            ['partition_load_v2', /cursors.pausing/, '0::bigint'],
        ],
    },
];
