// The released tests that the current server fails on purpose.
//
//   releases  whose copy of the test fails
//   file      its path below tests/e2e, without .test.mjs
//   test      its own name, without the names of its suites
//   error     part of one line of the failure, so that a failure for another reason is still reported
//   corrects  the wrong result that the test asserts
//   sometimes true if the test may also pass
const FIRST = ['14fe627'];
const SECOND = ['f596b3d'];
const BOTH = [...FIRST, ...SECOND];

const WRONG_RESULTS = [
    {
        releases: SECOND, file: 'cli', test: 'why suggests commands that work, and no name can control the terminal or the shell', error: "+     'a'",
        corrects: 'queenctl why offered to remove a group that held a live lease.',
    },
    {
        releases: SECOND, file: 'newer_combinations', test: 'a sink with a link stores a copy and says so', error: 'Received type undefined',
        corrects: "A sink with a link lost its source's transactionId and headers, and only warned about it.",
    },
    ...[['delivers in order, and frees what is acknowledged', "'a:b'"], ['redelivers after a failure or an expired lease, up to retryLimit', '+   1']].map(([test, error]) => ({
        releases: SECOND, file: 'ephemeral', test, error,
        corrects: 'Ephemeral attempts started at 0, so retryLimit allowed one delivery too many, and a dropped message was reported as redelivered.',
    })),
    {
        releases: BOTH, file: 'configure', test: 'namespace and task: at the top or among the options, kept by merge', error: "+   'a'",
        corrects: 'A queue that configure created with a dotted name had no namespace, so pops by namespace missed it.',
    },
    {
        releases: SECOND, file: 'encryption', test: 'an autoAck pop never moves a cursor over messages that it cannot decrypt', error: 'the timers fire',
        corrects: 'A host without the key stored plain timers in a queue that another host encrypted.',
    },
    {
        releases: BOTH, file: 'ack_honesty', test: 'purged hash rows: unresolvable, and the message redelivers', error: 'unresolvable',
        corrects: 'A delivered message older than the dedup window could not be settled, and returned for ever.',
    },
    {
        releases: BOTH, file: 'transaction', test: 'what is at or below the cursor is tolerated', error: 'already committed',
        corrects: 'A step committed again after its message was settled, which doubled its output.',
    },
    ...['registry and fusion on', 'fusion off', 'registry, fusion, ready board and dedup index off'].map((test) => ({
        releases: SECOND, file: 'queue_model', test, error: 'the model expects "committed"',
        corrects: 'The model let a step commit under a lease after its message was settled.',
    })),
    {
        releases: FIRST, file: 'transaction', test: 'an exhausted budget dead-letters, or drops when dead-lettering is off', error: 'no\ufffdmore',
        corrects: 'A failure reason was cut at its first NUL.',
    },
    {
        releases: FIRST, file: 'push', test: 'keeps an empty transactionId as it is', error: "- ''",
        corrects: 'All but the first message with an empty transactionId were dropped as duplicates.',
    },
    {
        releases: FIRST, file: 'push', test: 'ignores unknown keys, at the top and in items; data and traceId are unknown here', error: '0198f2c1',
        corrects: 'A push dropped its traceId silently.',
    },
    ...[
        ['a subscriptionFrom that is no text is passed over', 'subscriptionFrom does not parse'],
        ['an unparsable subscriptionFrom is ignored', "reading 'map'"],
    ].map(([test, error]) => ({
        releases: FIRST, file: 'pop_subscription', test, error,
        corrects: 'A mistyped time registered a new group at a start that nobody had asked for.',
    })),
];

const WRONG_REFUSALS = [
    {
        releases: SECOND, file: 'newer_clients', test: 'features that are not served are refused by name, and change nothing', error: '200 !== 400',
        corrects: 'Links and binary bodies were refused.',
    },
    {
        releases: BOTH, file: 'dlq_replay', test: 'bad bodies', error: '"result":"moved"',
        corrects: 'A replay with the body [], which is how PHP writes {}, was refused.',
    },
    {
        releases: SECOND, file: 'input', test: 'extends a lease by quoted seconds, and refuses a broken body', error: '200 !== 400',
        corrects: 'Extensions that the first release served were refused, so leases expired and jobs ran twice.',
    },
    {
        releases: SECOND, file: 'input', test: 'refuses options that are not an object, except for an empty PHP array', error: '200 !== 400',
        corrects: 'A configure request that the first release served was refused.',
    },
    ...['seeks to a time in any accepted form, and shows it as understood', 'reads from and to of listings and reports as times'].map((test) => ({
        releases: SECOND, file: 'input', test, error: '200 !== 400',
        corrects: 'Dates that the first release read with the month first were refused.',
    })),
    {
        releases: SECOND, file: 'encryption', test: 'headers beyond the limits refuse the whole request', error: '201 !== 400',
        corrects: 'Messages that the first release stored were refused because of their headers.',
    },
];

// These assert the absence of something that a later release added.
const ADDITIONS = [
    {
        releases: BOTH, file: 'long_poll', test: '1,000 polls are parked without database connections, and every one is served',
        error: ' database connections, ', sometimes: true,
        corrects: 'Every connection was opened at the start. The test allows two more, and lanes now open theirs on demand.',
    },
    {
        releases: SECOND, file: 'auth', test: 'each role reaches exactly its routes, with every method and spelling', error: 'needs the role',
        corrects: 'A 403 did not say which role was needed.',
    },
    ...[
        'answers 200 with the keys of the contract, in its order',
        'answers in the same shape with an empty queue name; its batches are acknowledged like any',
    ].map((test) => ({
        releases: FIRST, file: 'pop', test, error: "+   'offset'",
        corrects: 'Messages lacked the offset that newer clients read.',
    })),
    {
        releases: FIRST, file: 'clients/javascript_transport', error: '-   status: 404',
        test: 'an error is JSON with a text, 4xx is not tried again, and a pop reads it as nothing',
        corrects: 'The push to an ephemeral queue answered 404.',
    },
    ...[
        'system-metrics and worker-metrics: what the keeper rolled up',
        'prometheus: the families that dashboards select on',
        'prometheus: queues, whatever their names are',
        'prometheus: parked polls',
    ].map((test) => ({
        releases: FIRST, file: 'status', test, error: '_seconds histogram',
        corrects: "There were no latency histograms, and the test's parser rejects that metric type.",
    })),
    {
        releases: FIRST, file: 'large_requests', test: 'a large push to one partition is stored in parts, in order', error: ' segments',
        corrects: 'Segments were so large that a small pop read megabytes. The test counts their rows.',
    },
];

export const EXCEPTIONS = [...WRONG_RESULTS, ...WRONG_REFUSALS, ...ADDITIONS];
