// The released tests that the current server fails on purpose. Each entry admits one difference, which its error must name.
// A model gets a patch instead (patches.mjs).
//
//   releases  whose copy of the test fails
//   file      its path without .test.mjs, and without a leading tests/e2e
//   test      its own name, without the names of its suites
//   error     the whole message, as the runner prints it: + marks today's result and - the expected one.
//             … stands for one id, time or count that varies, and […] for any text
//   line      of the assertion, where the message alone would fit others
//   corrects  the wrong result that the test asserts
//   sometimes true if the test may also pass
const FIRST = ['14fe627'];
const SECOND = ['f596b3d'];
const THIRD = ['6ce9280'];
const FOURTH = ['3588317c'];
const FIFTH = ['535af11d'];
const SIXTH = ['b02cbabf'];
const SEVENTH = ['0d308695'];
const BOTH = [...FIRST, ...SECOND];

/* The same exception for the first three releases. The third moved the files into folders. */
const inAll = (folder, file, exception, earlier = BOTH) =>
    [{ releases: earlier, file, ...exception }, { releases: THIRD, file: `${folder}/${file}`, ...exception }];

const UNRESOLVABLE = 'unresolvable: transaction not in the ack window (hash purged or never pushed); if leased, the message redelivers';
const COMMITTED = 'QTXN transaction rolled back: operation 1: already committed: the cursor moved past this message before this ack';
const unmatched = (pattern, text) => `The input did not match the regular expression ${pattern}. Input: '${text}'`;
const served = (body) => `200 ${body} 200 !== 400`;

const WRONG_RESULTS = [
    {
        releases: ['9f7c862c'], file: 'messages/search_waiting', test: 'is printed by queenctl, whose push reads the hits',
        error: "The input was expected to not match the regular expression /warning/. Input: […] have not reached the log: 5\\n'",
        corrects: 'queenctl push copied cancelled and delayed jobs, and the copies ran at once.',
    },
    {
        releases: SEVENTH, file: 'ctl/passwords', test: 'is hidden in the error of a command that prints its environment',
        error: "[…]+ 'exit code 1: http://127.0.0.1:…' - 'exit code 1: http://user:[…]", corrects: "A job's command inherited the password in QUEENCTL_URL.",
    },
    ...[
        {
            file: 'sqs/queues', test: 'CreateQueue compares only the given attributes with an existing queue',
            error: 'CreateQueue: […]the attribute FifoQueue applies only to a FIFO queue"} 400 !== 200', corrects: 'A standard queue accepted FifoQueue, which Amazon refuses.',
        },
        {
            file: 'sqs/queues', test: 'SetQueueAttributes changes only what it names, and every worker obeys it at once', sometimes: true,
            error: 'CreateQueue has waited a second for the workers', corrects: 'CreateQueue waited although every worker knew the queue.',
        },
    ].map((exception) => ({ releases: ['0d308695'], ...exception })),
    ...[
        ['jobs/routes', 'counts the deliveries of a job that crashed its consumers, or was set aside before its turn', "[ + 'aside' - 'crash' ]"],
        ['jobs/rows', 'drains the job partition after leaseScope has changed', "[ [ 'j0' ], [ + 'o0', + 'o1' + ], + [ + 'j1' - 'j1' - ], - [ - 'o0', - 'o1' ] ]"],
        ['jobs/retry_later', 'takes no ack of another message for that of a running retry', "[ + 'm2' - 'm0' ]"],
        ['jobs/retry_later', 'never runs a retry beside another message of its partition', "[ + 'z' - 'x' ]"],
    ].map(([file, test, error]) => ({
        releases: FIFTH, file, test, error, corrects: 'Returning jobs, new jobs and ordered partitions did not take turns, so one kind starved another.',
    })),
    {
        releases: FIFTH, file: 'jobs/reports', test: 'is counted by a seek as by its dry run, and a seek to the end leaves nothing',
        error: 'dryRun true + actual - expected [ 0, + 1 - 2 ]', corrects: 'A seek back ran a cancelled job.',
    },
    {
        releases: FIFTH, file: 'streams/streams', test: 'completes a job of a group with any name, and says which name allows state',
        error: '{"success":true,[…]"state_ops_applied":1,[…]', corrects: 'On a job queue, only a group named streams.* could keep state.',
    },
    {
        releases: FOURTH, file: 'ctl/work', test: 'postpones a job by Retry-After, in seconds or as a date, without using a retry',
        error: '{ + ever: 300, + hour: 300, - ever: 31536000, - hour: 3600, past: 1, soon: 1 }',
        corrects: "A handler could postpone a job beyond the queue's retryDelayMax.",
    },
    {
        releases: FOURTH, file: 'system/frozen_host', test: 'the sessions of every lane can be ended', error: "[…]queen-[…] - ''",
        corrects: "Every slow session with a lane's name was ended. The test looks for those names in the text of that function.",
    },
    {
        releases: FOURTH, file: 'push/delay', test: 'refuses a bad value, and stores nothing of the request',
        error: '201 [{"index":0,[…]"transaction_id":"b",[…] 201 !== 400', line: 137,
        corrects: 'An empty deliverAt refused the whole push.',
    },
    ...inAll('timers', 'timers', {
        test: 'refusals: the whole call, nothing is scheduled', error: '{"results":[…] 200 !== 400', line: 134,
        corrects: 'A timer without a txn was refused.',
    }),
    {
        releases: THIRD, file: 'schedules/hosts', error: '{"error":"database error P0001"} 500 !== 200',
        test: 'timers and schedules are put off although the error is cut, and refused timers hold up no schedule',
        corrects: "A queue with only a schedule did not exist. The test's trigger refuses its creation, which the PUT now does.",
    },
    ...[
        ['chooses both, and says so', '{ + batch: 100, + partitions: 1, - batch: 300, - partitions: 5, waitMs: 100 }'],
        ['never overrides what is sent', '[ { batch: 70, + partitions: 1, - partitions: 5, waitMs: 100 }, + 1, + 60 - 2, - 70 ]'],
        ['is bounded: 64 partitions, 1000 messages', '[ { batch: 100, + partitions: 1, - partitions: 64, waitMs: 100 }, + 1 - 64 ]'],
    ].flatMap(([test, error]) => inAll('pop', 'autopilot', {
        test, error, corrects: "A new group's first pop took every ready partition, so its other consumers got nothing.",
    })),
    ...[
        ['answers a repeated renewal like the first, until the permit changes again',
            "{ guard: { + expect: …, - expect: …, key: 'q-…#0', ns: 'queen-locks', ... renewed: true, slot: 0, + token: … - token: … }"],
        ['finds the permit of a semaphore by its token when slot is absent', '… !== …', 109],
    ].map(([test, error, line]) => ({
        releases: THIRD, file: 'kv/locks', test, error, line, corrects: 'A repeated renewal returned the same token, and clients expect a higher one.',
    })),
    ...[
        ...inAll('transaction', 'transaction', {
            test: 'acks that resolve nowhere roll back', error: unmatched(/^operation 1: unresolvable/, `QTXN transaction rolled back: operation 1: ${UNRESOLVABLE}`),
        }),
        {
            releases: THIRD, file: 'transaction/transaction', test: 'what is at or below the cursor is tolerated only without a lease',
            error: unmatched(/^operation 0: already committed/, COMMITTED),
        },
        ...[
            ['commits although the target has the id, which a push does not', "[ 'duplicate', + 'QDUP transac' - 'operation 2:' ]"],
            ['rolls back when the source is gone, foreign or another message', "[ 200, false, 'source_gone', + 'QTXN transac' - 'operation 1:' ]"],
        ].map(([test, error]) => ({ releases: THIRD, file: 'transaction/link', test, error })),
    ].map((exception) => ({ ...exception, corrects: 'The error of a rollback did not start with QTXN or QDUP, by which clients recognise it.' })),
    ...[[THIRD, '0.3.0'], [FOURTH, '0.4.0'], [FIFTH, '0.5.0'], [['b02cbabf'], '0.6.0'], [['0d308695'], '0.7.0'], [['6036d3ea'], '0.8.0'], [['0395f1c3'], '0.9.0'], [['9f7c862c'], '1.0.0'], [['ab1ad7e3'], '1.1.0']].map(([releases, version]) => ({
        releases, file: 'status/version', test: 'is reported by /health and by each program', error: `+ '…' - '${version}'[…]`,
        corrects: 'The test expects the version of its own release.',
    })),
    {
        releases: THIRD, file: 'push/max_size', test: 'a blocked queue admits nothing unchecked, and keeps only a few requests waiting',
        error: 'did not happen within 30000 ms: refusals: 0, 4',
        corrects: 'A queue with maxSize that was locked for a second refused all but 32 small requests.',
    },
    {
        releases: SECOND, file: 'cli', test: 'why suggests commands that work, and no name can control the terminal or the shell', error: "[ 1, [ + 'a', 'c' ] ]",
        corrects: 'queenctl why offered to remove a group that held a live lease.',
    },
    {
        releases: SECOND, file: 'newer_combinations', test: 'a sink with a link stores a copy and says so',
        error: 'The "string" argument must be of type string. Received type undefined (undefined)', line: 99,
        corrects: "A sink with a link lost its source's transactionId and headers, and only warned about it.",
    },
    ...[
        ['delivers in order, and frees what is acknowledged', "[ [ 'a:b', + 1, - 0, { a: '\\x00' ... [ 'a:b', + 1, - 0, null ] ]"],
        ['redelivers after a failure or an expired lease, up to retryLimit', '[ + 1, + 1 - 0, - 0 ]'],
    ].map(([test, error]) => ({
        releases: SECOND, file: 'ephemeral', test, error,
        corrects: 'Ephemeral attempts started at 0, so retryLimit allowed one delivery too many, and a dropped message was reported as redelivered.',
    })),
    {
        releases: BOTH, file: 'configure', test: 'namespace and task: at the top or among the options, kept by merge', error: "[ + 'a', + 'b' - '', - '' ]",
        corrects: 'A queue that configure created with a dotted name had no namespace, so pops by namespace missed it.',
    },
    {
        releases: SECOND, file: 'encryption', test: 'an autoAck pop never moves a cursor over messages that it cannot decrypt',
        error: 'did not happen within 20000 ms: the timers fire',
        corrects: 'A host without the key stored plain timers in a queue that another host encrypted.',
    },
    {
        releases: BOTH, file: 'ack_honesty', test: 'purged hash rows: unresolvable, and the message redelivers',
        error: `[ ${Array(2).fill(`[ + true, + null, - false, - '${UNRESOLVABLE}', false ]`).join(', ')} ]`,
        corrects: 'A delivered message older than the dedup window could not be settled, and returned for ever.',
    },
    {
        releases: BOTH, file: 'transaction', test: 'what is at or below the cursor is tolerated',
        error: `{"transactionId":"…","success":false,"reason":"ack_rejected","error":"${COMMITTED}","results":[]} false !== true`,
        corrects: 'A step committed again after its message was settled, which doubled its output.',
    },
    {
        releases: FIRST, file: 'transaction', test: 'an exhausted budget dead-letters, or drops when dead-lettering is off', error: "[ + 'no\ufffdmore' - 'no' ]",
        corrects: 'A failure reason was cut at its first NUL.',
    },
    {
        releases: FIRST, file: 'push', test: 'keeps an empty transactionId as it is', error: "+ '…' - ''", line: 260,
        corrects: 'All but the first message with an empty transactionId were dropped as duplicates.',
    },
    {
        releases: FIRST, file: 'push', test: 'ignores unknown keys, at the top and in items; data and traceId are unknown here',
        error: "+ '0198f2c1-9a7b-7d20-8e31-4c5d6e7f8a90' - null",
        corrects: 'A push dropped its traceId silently.',
    },
    ...[
        ['a subscriptionFrom that is no text is passed over',
            '{"error":"subscriptionFrom does not parse as a time, found \\"\ufffd\\"; use ISO 8601 (2026-03-01T12:00:00Z) or epoch seconds or milliseconds"} 400 !== 200'],
        ['an unparsable subscriptionFrom is ignored', "Cannot read properties of undefined (reading 'map')", 104],
    ].map(([test, error, line]) => ({
        releases: FIRST, file: 'pop_subscription', test, error, line,
        corrects: 'A mistyped time registered a new group at a start that nobody had asked for.',
    })),
    ...['n\n', '\x03', 'y\n'].map((reply) => ({
        releases: ['b02cbabf'], file: 'ctl/work_setup', test: `asks about a further group on a terminal: ${JSON.stringify(reply)}`, line: 57,
        error: 'did not happen within 30000 ms: […] has no group other, only senders; […] completed old […]',
        corrects: 'The runner asked a question, and did no work on a terminal that nobody watched.',
    })),
    {
        releases: ['b02cbabf'], file: 'ctl/job_results', test: 'jobs list shows the end, the duration and partitions', line: 69,
        error: "The input did not match the regular expression […]. Input: 'ID STATE ATTEMPTS WHEN ERROR PAYLOAD RAN[…]",
        corrects: 'New columns stood between those of 535af11d.',
    },
];

const RUNNER = [
    {
        test: 'serves other jobs while a long one keeps a suspect from running alone', error: 'did not happen within 60000 ms: /will run alone/ […]',
        corrects: 'A suspect waited for all other jobs, and all queues stopped while it ran.',
    },
].map((exception) => ({ releases: SIXTH, file: 'ctl/work_faults', ...exception }));

const WRONG_REFUSALS = [
    ...[
        ['sqs/queues', 'configure refuses a bad option sqs', served('{"task": […]'), 'configure refused a foreign value of sqs, which 0.6.0 had ignored.'],
        ['sqs/send', 'refuses bad input with the error of SQS, and stores nothing',
            `{"MessageAttributes":{"é":{"DataType":"String","StringValue":"v"}}} + actual - expected [ + 200, + undefined - 400, - 'InvalidParameterValue' ]`,
            "An attribute's name could have only ASCII letters."],
    ].map(([file, test, error, corrects]) => ({ releases: ['0d308695'], file, test, error, corrects })),
    {
        releases: BOTH, file: 'dlq_replay', test: 'bad bodies',
        error: served('{"success":true,"result":"moved","queue":"…","partition":"p","consumerGroup":"__QUEUE_MODE__","dlqId":"…","originalTransactionId":"a",'
            + '"replayedAs":{"index":0,"message_id":"…","transaction_id":"dlq:…'),
        corrects: 'A replay with the body [], which is how PHP writes {}, was refused.',
    },
    {
        releases: SECOND, file: 'input', test: 'extends a lease by quoted seconds, and refuses a broken body',
        error: served('{"leaseId":"…","success":true,"renewed":1,"newExpiresAt":"…","expiresAt":"…","lease_expires_at":"…"}'),
        corrects: 'Extensions that the first release served were refused, so leases expired and jobs ran twice.',
    },
    {
        releases: SECOND, file: 'input', test: 'refuses options that are not an object, except for an empty PHP array',
        error: served('{"task": "", "queue": "…", "options": {"ttl": 3600, "maxSize": 0, "priority": 0, "leaseTime": 300, "retryDelay": 1000, "retryLimit": 3, '
            + '"windowBuffer": 0, "minPopWaitTime": 0, "deadLetterQueue": true, "retentionEnabled": false, "retentionSeconds": 0, "delayedProcessing": 0, "encryptionE'),
        corrects: 'A configure request that the first release served was refused.',
    },
    ...[
        ['seeks to a time in any accepted form, and shows it as understood',
            '{"success":true,"consumerGroup":"g","queueName":"…","seekToEnd":false,"targetTimestamp":"2026-05-01T00:00:00.000000Z","partitionsUpdated":1}'],
        ['reads from and to of listings and reports as times', '{"messages":[],"mode":{"hasQueueMode":false,"busGroupsCount":…,"type":"bus"},"total":0}'],
    ].map(([test, body]) => ({
        releases: SECOND, file: 'input', test, error: served(body),
        corrects: 'Dates that the first release read with the month first were refused.',
    })),
    {
        releases: SECOND, file: 'encryption', test: 'headers beyond the limits refuse the whole request', error: '201 !== 400', line: 209,
        corrects: 'Messages that the first release stored were refused because of their headers.',
    },
];

// These assert the absence of something that a later release added.
const ADDITIONS = [
    {
        releases: [...THIRD, ...FOURTH, ...FIFTH, ...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'], file: 'core/logs',
        test: 'counts and logs each damaged message once, however often its batch is delivered', error: "[…]+ message: 'damaged segment',[…]", sometimes: true,
        corrects: 'The line about a damaged segment did not name its queue. The test takes the first line that does for that of the dead letters.',
    },
    ...[[SECOND, 'fetch'], [[...THIRD, ...FOURTH, ...FIFTH, ...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'], 'fetch/fetch']].map(([releases, file]) => ({
        releases, file, test: 'reads from any offset and consumes nothing', error: "{ + hasMore: false, […] + nextOffset: 5, […] + partitionId: '…', […]",
        corrects: 'A fetch did not say which partition its offsets belong to, nor that it is only a page. The test compares the whole entry.',
    })),
    {
        releases: ['ab1ad7e3'], file: 'fetch/fetch', test: 'reads from any offset and consumes nothing',
        error: "{ + hasMore: false, + highWatermark: 5, + logStartOffset: 0, + nextOffset: 5, - highWatermark: 5, - logStartOffset: 0, partition: 'Default', ... } ] }",
        corrects: 'A fetch did not say that it is only a page. The test compares the whole entry.',
    },
    {
        releases: [...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'], file: 'ctl/abbreviations', test: 'are listed for every HTTP command and every option in the help',
        error: "[…]+ [ + '--[…]' + ] - []", line: 35, corrects: "queenctl had fewer commands and options. The test compares the help with its release's list.",
    },
    ...[
        ['has no empty claim in a job queue with rateLimit', '{ acks: 1, pushes: 1, - searches: 1 }',
            'A push could not hand its job to a poll under a limit, so the job cost a search.'],
        ['has one empty claim after the delivery in a pop by namespace', '{ pushes: 1, + searches: 1 - searches: 2 }',
            'A poll by namespace did not use the ready board, so a message cost a second search.'],
    ].map(([test, error, corrects]) => ({ releases: SIXTH, file: 'pop/everyday', test, error, corrects })),
    ...[
        ['jobs/routes', 'counts, lists and shows every state, with decrypted payloads', "[ [ ... [ 'completed', + 1, - null, null ] ]"],
        ['jobs/profile', 'shows its values in the answers, and none restores the usual ones',
            "{ completedRetentionSeconds: 604800, ... 'priority' ], + jobHistory: true, leaseScope: 'message', ... ttl: 3600, windowBuffer: 0 }"],
    ].map(([file, test, error]) => ({ releases: FIFTH, file, test, error, corrects: 'There was no option jobHistory, and a completed job had no attempts.' })),
    {
        releases: [...FOURTH, ...FIFTH], file: 'ctl/work', test: 'posts the payload unchanged, with ids and headers that cannot break the request, and past any proxy',
        error: "{ […] + 'lease-id': '…', + 'partition-id': '…', […] + offset: '0', […] }",
        corrects: 'A handler did not get the ids for progress and traces. The test compares the whole set of Queen-Job headers.',
    },
    ...inAll('control', 'resources', {
        test: 'partitions', error: "[ 'id', 'name', + 'partition', + 'queue', + 'pending', + 'processing', + 'lagSeconds', - 'queue', 'lastOffset', 'logStart', 'lastWriteAt' ]",
        corrects: 'The list of partitions lacked their backlog.',
    }),
    ...inAll('pop', 'pop', {
        test: 'answers 200 with the keys of the contract, in its order', error: "[ 'id', ... 'consumerGroup', 'deliveryAttempt', + 'queue' ]",
        corrects: 'A popped message did not name its queue.',
    }, SECOND),
    {
        releases: THIRD, file: 'control/audit', test: 'gets the count of a large queue from the keeper, even if the worker is killed',
        error: 'did not happen within 30000 ms: the deletion commits', sometimes: true,
        corrects: "A call waited for a lock without a limit, and held up other calls. The test needs a killed worker's call to do that.",
    },
    {
        releases: BOTH, file: 'long_poll', test: '1,000 polls are parked without database connections, and every one is served',
        error: '… database connections, … before', sometimes: true,
        corrects: 'Every connection was opened at the start. The test allows two more, and lanes now open theirs on demand.',
    },
    {
        releases: SECOND, file: 'auth', test: 'each role reaches exactly its routes, with every method and spelling',
        error: "{ + detail: 'needs the role read-write or admin', error: 'Insufficient permissions' }",
        corrects: 'A 403 did not say which role was needed.',
    },
    ...[
        ['answers 200 with the keys of the contract, in its order',
            "[ 'id', ... 'producerSub', 'createdAt', + 'offset', + 'partitionId', + 'partition', + 'leaseId', + 'consumerGroup', + 'deliveryAttempt', + 'queue' "
            + "- 'partitionId', - 'partition', - 'leaseId', - 'consumerGroup', - 'deliveryAttempt' ]"],
        ['answers in the same shape with an empty queue name; its batches are acknowledged like any',
            "[ 'id', ... 'producerSub', 'createdAt', + 'offset', 'partitionId', ... 'consumerGroup', 'deliveryAttempt' ]"],
    ].map(([test, error]) => ({
        releases: FIRST, file: 'pop', test, error,
        corrects: 'Messages lacked the offset that newer clients read.',
    })),
    {
        releases: FIRST, file: 'clients/javascript_transport', error: 'Comparison { + status: 400 - status: 404 }',
        test: 'an error is JSON with a text, 4xx is not tried again, and a pop reads it as nothing',
        corrects: 'The push to an ephemeral queue answered 404.',
    },
    ...[
        'system-metrics and worker-metrics: what the keeper rolled up',
        'prometheus: the families that dashboards select on',
        'prometheus: queues, whatever their names are',
        'prometheus: parked polls',
    ].map((test) => ({
        releases: FIRST, file: 'status', test, error: '# TYPE queen_http_request_duration_seconds histogram',
        corrects: "There were no latency histograms, and the test's parser rejects that metric type.",
    })),
    {
        releases: FIRST, file: 'large_requests', test: 'a large push to one partition is stored in parts, in order', error: '… segments',
        corrects: 'Segments were so large that a small pop read megabytes. The test counts their rows.',
    },
];

const UNTIL_OFFSETS = [...THIRD, ...FOURTH, ...FIFTH, ...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'];
const LISTED_OFFSETS = [
    ...[
        ['messages', 'lists with the keys of the contract, payload bytes as sent', "'namespace', ... 'payload', 'isEncrypted'"],
        ['messages', 'shows one message', "'namespace', ... 'queueConfig', 'mode'"],
        ['dlq', 'has the keys of the contract', "'consumerGroup', ... 'createdAt', 'failedAt'"],
    ].flatMap(([name, test, rest]) => [[BOTH, name], [UNTIL_OFFSETS, `messages/${name}`]].map(([releases, file]) => ({
        releases, file, test, error: `[ 'id', ... 'queue', 'partition', + 'offset', ${rest} ]`,
        corrects: 'Listed messages and dead letters lacked their offsets. The test compares the whole list of keys.',
    }))),
    ...[[SECOND, 'cli'], [UNTIL_OFFSETS, 'ctl/cli']].map(([releases, file]) => ({
        releases, file, test: 'dlq lists, counts and purges by reason', error: "[…]Input: 'FAILED QUEUE PARTITION GROUP ERROR PAYLOAD OFFSET[…]",
        corrects: 'The table of dead letters lacked their offsets. The test expects the payload to end the line.',
    })),
];

const PUSHED_OFFSETS = [
    ...[[BOTH, 'transaction'], [UNTIL_OFFSETS, 'transaction/transaction']].map(([releases, file]) => ({
        releases, file, test: 'a push with all its fields, an ack, a key and a timer; results in one index space', error: "[…]'queueName', + 'offset' ]",
    })),
    {
        releases: UNTIL_OFFSETS, file: 'transaction/link', test: 'copies a message with its ids and attributes, together with the ack',
        error: "{ index: 1, messageId: '…', + offset: 0, queueName: […]",
    },
].map((exception) => ({ ...exception, corrects: 'The result of a push or link lacked its offset. The test compares the whole result.' }));

// Two roles ask at once, and either may be answered first.
const GROUP_ROUTE = [
    "{ + detail: 'needs the role read-only or read-write or admin', - detail: 'needs the role read-write or admin', error: 'Insufficient permissions' }",
    'read-only: […]/api/v1/consumer-groups/[…] !== 403',
].map((error) => ({
    releases: UNTIL_OFFSETS, file: 'core/auth', test: 'each role reaches exactly its routes, with every method and spelling', error, sometimes: true,
    corrects: 'A group in a queue had no GET route. The test expects the role that an unknown route needs.',
}));

// 0.4.0 imitated jobs with hidden partitions, and retries with copies of their messages.
const HIDDEN_PARTITIONS = [
    ...[
        ['shows its values in the answers, and none restores the usual ones', "{ […] + leaseScope: 'message', […] + spread: 0, […] - spread: 1024, […] }"],
        ...[
            'yields to options that were set before, with it or after it; null restores its value',
            'survives the create() of a client',
            'does not put a dormant retentionSeconds into effect',
            'applies to every new queue that names no profile',
        ].map((test) => [test, "{ completedRetentionSeconds: …, ... retryLimit: 3, retryMode: 'later', + spread: 0, - spread: 1024, […]ttl: 3600, windowBuffer: 0 }"]),
    ].map(([test, error]) => ({ file: 'jobs/profile', test, error, corrects: 'The profile jobs meant spread 1024, under which an ack could complete other jobs.' })),
    {
        file: 'push/spread', test: 'holds from the first message of a new queue, whoever creates it',
        error: 'The expression evaluated to a falsy value: assert.ok(new Set(Object.values(expected)).size > 12)',
        corrects: 'The profile jobs spread the jobs over hidden partitions, and so lost their order.',
    },
    ...[
        ['lets the partition go on, and returns the message to its group alone', 'pop of q-… gave 204 , expected x 204 !== 200', 67],
        ['pauses grow, and differ between messages', 'AssertionError [ERR_ASSERTION]', 104],
        ['obeys every item of a batch, and delivers the retries one at a time', 'after 204 !== 200', 122],
        ['steps aside with its transaction, or not at all', 'after 204 !== 200', 199],
        ['keeps a payload encrypted, and copies a large one', '204 !== 200', 255],
    ].map(([test, error, line]) => ({
        file: 'jobs/retry_later', test, error, line, corrects: 'A waiting retry was a copy in a timer. The test reads and changes that table.',
    })),
    {
        file: 'jobs/retry_later', test: 'counts a message once, and as pending for maxSize, however often it fails', error: '[ + 0, + 0 - 1, - 1 ]', line: 141,
        corrects: 'The removal of a group counted the copy as skipped and its original as delivered again, although the message just stays pending.',
    },
    {
        file: 'jobs/retry_later', test: 'lets no client write to a retry partition', error: '201 [{"index":0,[…]"status":"queued","offset":0}] 201 !== 400', line: 150,
        corrects: 'Partition names that begin with __RETRY_, which 0.3.0 had served, were refused.',
    },
    {
        file: 'jobs/retry_later', test: 'returns to a poll that names its partition, also under a limit', error: '200 !== 204', line: 211,
        corrects: "A retry had the partitionId of a hidden partition. The test pops that one with another group, and now gets the message's own.",
    },
].map((exception) => ({ releases: FOURTH, ...exception }));

const WITH_DELAYS = [...FOURTH, ...FIFTH, ...SIXTH, '0d308695'];
const HORIZON = [
    ...[['timers', 'refusals: the whole call, nothing is scheduled'], ['transaction', 'timer_horizon_exceeded']].flatMap(([file, test]) => {
        const exception = { test, error: '[…]"status":"scheduled"[…] 200 !== 403' };
        return [...inAll(file, file, exception), { releases: WITH_DELAYS, file: `${file}/${file}`, ...exception }];
    }),
    ...[
        ['timers/timers', 'timers: an error or a warning names the field'],
        ['timers/timers', 'transaction: an error or a warning names the field'],
        ['push/delay', 'refuses a bad value, and stores nothing of the request'],
    ].map(([file, test]) => ({ releases: WITH_DELAYS, file, test, error: '[…]the limit is 315360000 s from now[…]' })),
].map((exception) => ({ ...exception, corrects: 'A delay of over 90 days was refused over HTTP, and accepted in SQL.' }));

const REPEATED_JOBS = [
    ...[
        ['does not complete the job of a lease other than those that the transaction names', "[…]'j1'[…]'j0 j1'[…]"],
        ['is a seek after an expired lease, also when another consumer has the job by then', "[…]''[…]'j0 j1 j2'[…]"],
    ].map(([test, error]) => ({ file: 'jobs/positions', test, error, corrects: 'A position after a running job rewound its group.' })),
    {
        file: 'push/postpone', test: 'is completed', error: 'without a time[…]',
        corrects: 'A delayed repeat ran a completed job of queen.push_unique again.',
    },
].map((exception) => ({ releases: ['0d308695'], ...exception }));

const REFUSED_JOBS = [
    ...['the keeper is frozen', 'pushes are in maintenance'].map((cause) => ({
        file: 'jobs/from_sql', test: `is not reported as missing while ${cause}`, error: "[…]200[…]'job_in_outbox'[…]",
        corrects: 'The look-up of a job in the outbox got 503.',
    })),
    {
        file: 'jobs/flow_release', test: 'is refused with its field and limit, and nothing is stored', error: '[…]"queued"[…]',
        corrects: 'A push with a flow that is no object got 400.',
    },
].map((exception) => ({ releases: ['6036d3ea'], ...exception }));

const DELAYED_IN_FLOWS = [
    ...[
        ['push gives its flow to lines, items and copies, unless an item has its own', '[…]cooldownSeconds: 0.25[…]'],
        ['clear and delete announce the held jobs that they remove', '[…]Timers: 2.[…]'],
        ['work --until-empty leaves a key that waits for a retry, a time, another queue or a pause', '[…]1, + 2 - 3[…]'],
    ].map(([test, error]) => ({ file: 'ctl/flows', test, error })),
    { file: 'jobs/flow_reports', test: 'shows held jobs apart from scheduled ones and timers', error: '[…]+ 2, + 2 - 3, - 1[…]' },
    { file: 'jobs/flow_reports', test: 'takes any text as a key, and refuses bad input', error: '[…]+ 0, - 1,[…]' },
    { file: 'jobs/move', test: 'keeps the flow, and changes the order in it', error: "[…]+ 'scheduled' - 'held'[…]" },
].map((exception) => ({ releases: ['6036d3ea'], corrects: 'A job of a flow was held before its own time.', ...exception }));

const SCRIPTED_DEFINITIONS = [{
    releases: ['9f7c862c'], file: 'jobs/definition_in_force', test: 'returns from a package of 0.9.0 that stops at once, or crashes at its start', error: '1 !== 2',
    corrects: "A running worker undid a deploy script's definition, which is the same request as that of a package of 0.9.0 before its first heartbeat.",
}];

const FIRST_BATCHES = [
    ['never overrides what is sent', '[ { + batch: 100, - batch: 120, partitions: 2, waitMs: 100 }, + 100 - 120 ]'],
    ['is bounded: 64 partitions, 1000 messages', '[ { + batch: 100, - batch: 1000, partitions: 1, waitMs: 100 }, + 100 - 1000 ]'],
].map(([test, error]) => ({
    releases: [...FOURTH, ...FIFTH, ...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'], file: 'pop/autopilot', test, error,
    corrects: "A new group's first batch had up to 1,000 messages, so a slow handler lost its lease and handled them twice.",
}));

const WAITING_PIGGYBACKS = [
    'gets the answer that a claim gives, with the requests of a client that leaves the partitions to the broker',
    'is held for the next ack if it arrives while one is in flight',
    'takes no notice of a poll for another partition',
    "gets the message once, as a first attempt, if the flusher loses PostgreSQL's answer",
    'keeps no other poll waiting while the flusher is stopped',
].map((test) => ({
    releases: [...(test.startsWith('takes no notice') ? [] : FOURTH), ...FIFTH, ...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'],
    file: 'pop/piggyback', test,
    error: 'did not happen within 30000 ms: a pop follows an ack',
    corrects: "The test waits until an ack's statement has leased to another request's pop. Such a pop claims for itself, and gets the same answer.",
}));

// These tests play a host of an earlier release by running its SQL themselves. Only the previous release can keep running.
const OLDER_HOSTS = [
    ...inAll('clients', 'newer_combinations', {
        test: 'a host with a short request timeout also waits for promised room',
        error: 'psql […] ERROR: relation "queen.queue_admissions" does not exist LINE 1: […]',
    }, SECOND),
    {
        releases: THIRD, file: 'control/protected', test: 'holds against the statement of release f596b3d, which gets the warning too',
        error: 'psql […] ERROR: function queen.configure_v1(unknown, jsonb) does not exist LINE 2: […]',
    },
].map((exception) => ({ ...exception, corrects: 'The schema kept tables and functions that only hosts of f596b3d used.' }));

// The machine's pace decides this test, so a second run does not help.
// A run that ends with one of these errors never checks the count. The current test bounds its cuts, and always checks it.
const ENDLESS_CUTS = [
    '{"error":"cycle failed: 57P01"} 500 !== 200',
    '{"error":"timeout: the database is not available","code":"timeout"} 503 !== 200',
    '{"error":"outcome_unknown: the cycle may or may not have been committed","code":"outcome_unknown"} 503 !== 200',
].map((error) => ({
    releases: BOTH, file: 'streams', test: 'a running count stays exact while database connections are cut', error, sometimes: true,
    corrects: 'The test expects a cycle to succeed even if its cuts end every try until the deadline.',
}));

const SINCE_EXAMPLES = [...SIXTH, ...SEVENTH, '6036d3ea', '0395f1c3', '9f7c862c'];
const SINCE_FOLDERS = [...THIRD, ...FOURTH, ...FIFTH, ...SINCE_EXAMPLES];
const READING_QUEUES = [
    ...[[SECOND, 'newer_clients'], [SINCE_FOLDERS, 'clients/newer_clients']].map(([releases, file]) => ({
        releases, file, test: 'features that are not served are refused by name, and change nothing',
        error: unmatched('/from .* not supported/', 'from "source": no such queue; configure the source first'),
        corrects: 'The options from and where were refused.',
    })),
    {
        releases: SINCE_FOLDERS, file: 'control/queue_options', test: 'has defaults that configure takes back without a warning',
        error: "+ 'option retryDelay has no effect until enforce lists retryDelay' - undefined",
        corrects: 'A retryDelay of 1000 without enforce had no effect and no warning. The test also expects a queue without from to store start.',
    },
    {
        releases: SINCE_EXAMPLES, file: 'ctl/typed_values', test: 'every option suggests a setting that the broker accepts',
        error: "queenctl: where: […] For example: where='data.total >= 1000', or where=null for the default.",
        corrects: 'There were no options from and where. The test takes every example for one word, which depends on no other queue.',
    },
];

export const EXCEPTIONS = [
    ...WRONG_RESULTS, ...RUNNER, ...WRONG_REFUSALS, ...ADDITIONS, ...LISTED_OFFSETS, ...PUSHED_OFFSETS, ...GROUP_ROUTE, ...HIDDEN_PARTITIONS, ...HORIZON,
    ...REPEATED_JOBS, ...DELAYED_IN_FLOWS, ...REFUSED_JOBS, ...SCRIPTED_DEFINITIONS, ...OLDER_HOSTS, ...ENDLESS_CUTS,
    ...FIRST_BATCHES, ...WAITING_PIGGYBACKS, ...READING_QUEUES,
];
