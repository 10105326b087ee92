// Released tests that have a race of their own, and cannot be edited. Their file runs once more, alone, if nothing else in it has failed.
// The fields are those of exceptions.mjs, and `race` says why the test can fail although the broker is right. Fix the race in the current test too.

/** @type {(import('./verdict.mjs').Exception & {releases: string[], race: string})[]} */
export const RACES = [
    {
        releases: ['0395f1c3', '9f7c862c'], file: 'push/spool_off', test: 'reports show the spool as off, not as broken',
        error: '[…]queenctl doctor[…]lanes: … without a connection[…]',
        race: 'It runs doctor before every lane has connected again after the outage of the test before.',
    },
    ...[
        ['while PostgreSQL reports a full disk, a new schedule gets 507 and a tick waits', '[…]drop function queen.test_trigger cascade[…]deadlock detected[…]'],
        ...[
            'the switches of timers apply, and push maintenance does not',
            'encryption covers the schedule and its ticks, also if it is turned on after the PUT',
            'a tick moves a schedule to the current key, and waits if its key is unknown',
            'tenants and queue claims keep schedules apart, and changes are audited',
        ].map((test) => [test, '{"error":"storage_full","code":"storage_full"} 507 !== 200']),
    ].map(([test, error]) => ({
        releases: ['6ce9280'], file: 'schedules/hosts', test, error,
        race: 'It drops the triggers of two tables at once, which can deadlock with a tick. They then stay, and fail the later tests.',
    })),
    {
        releases: ['3588317c'], file: 'pop/long_poll', test: '250 polls are parked without database connections, and every one is served',
        error: 'did not happen within 30000 ms: 250 polls are parked',
        race: 'It adds 250 to a count that may still include the abandoned poll of the test before.',
    },
    {
        releases: ['6ce9280', '3588317c'], file: 'system/standby', test: 'a failover while commits wait for the standby',
        error: 'did not happen within 30000 ms: […] wait for the standby, beside: […]',
        race: "If the keeper's sweep comes first, it waits for the stopped standby with locks that the test's calls need.",
    },
    {
        releases: ['3588317c'], file: 'status/parked_replicas', test: 'counts the polls of each queue on each host, and keeps the figures after they end',
        error: '… !== 0', race: "It can take a worker's empty report from the minute before for the end of the polls.",
    },
    ...[
        ['core/patience', 'a push behind a lock does not wait for those that came later'],
        ['control/maintenance', 'a push that was sent and not settled by its deadline: 503 timeout, and its repeat is delivered once'],
    ].map(([file, test]) => ({
        releases: ['3588317c'], file, test, error: '[…]"status":"buffered"}] 201 !== 503',
        race: 'If the deadline falls between two tries for the lock, nothing can have been stored, and the push is buffered.',
    })),
    ...[
        ['push/sql_push', 'push_as reaches only the tenant that it names', 'answer 204 is not JSON (Unexpected end of JSON input):'],
        ['push/sql_push', 'delivers what commits, as text, json or jsonb', 'pop of … gave 204 , expected a,b,c 204 !== 200'],
        ['push/delay', 'waits as a timer that a repeat does not move, until it is cancelled', 'pop of … gave 204 , expected a 204 !== 200'],
    ].map(([file, test, error]) => ({
        releases: ['3588317c'], file, test, error,
        race: "The fallback poll is off, and the other host's keeper may store the message before it knows that polls wait.",
    })),
    .../** @type {[string, string, string[]][]} */ ([
        ['a client that leaves while its claim is on its way: others get the batch', 'It may abort polls before they have arrived.',
            ['did not happen within 30000 ms: the workers noticed that the clients left']],
        ['a client that leaves while the push is on its way: the next poll gets the message', 'A sleep of 100 ms must end before a trigger of 300 ms.',
            ['[…]Answer {[…]', 'did not happen within 30000 ms: the worker noticed']],
        ['after a batch that was completed in whatever way, nothing is claimed in vain', 'It reads counters while the last request still has statements under way.',
            ['ack', 'transaction', 'cycle'].flatMap((way) => [way, `${way} + actual - expected […]`])],
    ]).flatMap(([test, race, errors]) => errors.map((error) => ({ releases: ['3588317c'], file: 'pop/ready_board', test, error, race }))),
    ...[
        ['crashes the handler while other jobs keep flowing', 'did not happen within 60000 ms: 11 jobs end[…]'],
        ...['breaks all connections', 'causes 502 for all'].map((fault) => [fault, "[ + […] 'x' ]"]),
    ].map(([fault, error]) => ({
        releases: ['0d308695'], file: 'ctl/work_faults', test: `lets only the job die that ${fault}`, error,
        race: 'The runner must notice two broken connections within 250 ms.',
    })),
];
