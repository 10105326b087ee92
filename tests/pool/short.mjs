// Which tests the short form runs. It depends only on the checkout and the latest release, so a commit always gets the same ones.
import fs from 'node:fs';
import { unchangedSince } from '../lib/history.mjs';
import { RELEASES } from '../lib/release.mjs';

export const LONG_FILES = fs.readFileSync(new URL('long.txt', import.meta.url), 'utf8').split('\n').filter((line) => /^[^#]/.test(line));

/**
 * @param {string} checkout
 * @returns {Set<string>} the files of long.txt that are the same as in the latest release
 */
export function leftOutOfShortForm(checkout) {
    const released = unchangedSince(checkout, String(RELEASES.at(-1)));
    return new Set(LONG_FILES.filter((file) => released.has(file)));
}
