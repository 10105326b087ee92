// Released tests that have a race of their own, and cannot be edited. Their file runs once more, alone, if nothing else in it has failed.
// The fields are those of exceptions.mjs, and `race` says why the test can fail although the broker is right. Fix the race in the current test too.

/** @type {(import('./verdict.mjs').Exception & {releases: string[], race: string})[]} */
export const RACES = [
    {
        releases: ['3588317c'], file: 'pop/long_poll', test: '250 polls are parked without database connections, and every one is served',
        error: 'did not happen within 30000 ms: 250 polls are parked',
        race: 'It adds 250 to a count that may still include the abandoned poll of the test before.',
    },
    {
        releases: ['3588317c'], file: 'system/standby', test: 'a failover while commits wait for the standby',
        error: 'did not happen within 30000 ms: […] wait for the standby, beside: […]',
        race: "If the keeper's sweep comes first, it waits for the stopped standby with locks that the test's calls need.",
    },
];
