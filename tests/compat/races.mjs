// Released tests that have a race of their own, and cannot be edited. Their file runs once more, alone, if nothing else in it has failed.
// The fields are those of exceptions.mjs, and `race` says why the test can fail although the broker is right. Fix the race in the current test too.

/** @type {(import('./verdict.mjs').Exception & {releases: string[], race: string})[]} */
export const RACES = [
];
