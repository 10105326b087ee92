// Which tests the short form runs. It depends only on the checkout and its history, so a commit always gets the same ones.
import fs from 'node:fs';
import { lastChangedFirst, unchangedSince } from '../lib/history.mjs';
import { RELEASES } from '../lib/release.mjs';
import { expectedSeconds } from './durations.mjs';

export const LONG_FILES = fs.readFileSync(new URL('long.txt', import.meta.url), 'utf8').split('\n').filter((line) => /^[^#]/.test(line));

/** Of durations.txt. About six tests run at once, so on two cores this adds under a minute. */
const ALLOWED_SECONDS = 100;

/**
 * Of the long files that differ from the latest release, those that changed last run, as far as the allowance goes.
 * @param {string} checkout
 * @returns {{unchanged: string[], withoutTime: string[]}} the others
 */
export function leftOutOfShortForm(checkout) {
    const release = String(RELEASES.at(-1)), released = unchangedSince(checkout, release);
    const changed = LONG_FILES.filter((file) => !released.has(file)), withoutTime = [];
    let left = ALLOWED_SECONDS;
    for (const file of lastChangedFirst(checkout, release, changed)) {
        const seconds = expectedSeconds(file);
        if (seconds <= left) left -= seconds;
        else withoutTime.push(file);
    }
    return { unchanged: LONG_FILES.filter((file) => released.has(file)), withoutTime };
}
