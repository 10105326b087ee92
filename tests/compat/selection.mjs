// Which released tests run. One that is the same today, with all that it depends on, has run in make test-all.
import fs from 'node:fs';
import path from 'node:path';
import { filesAt, unchangedSince } from '../lib/history.mjs';
import { isCrashTest } from '../pool/second_run.mjs';

/** The released tests start the server from these folders, and learn from them how it stores its data. */
export const CURRENT_FOLDERS = ['build', 'deploy', 'tests/node_modules', 'tests/lib/internals'];
/** A background timer can add to the counts of these released files. */
const GUARDS_A_LOAD = /\/(pop|push|ctl|sqs)\/(everyday|\w+_cost)\./;

/** The start of a string, or what follows `${folder}/`. */
const NAME = /(?:['"`]|\}\/)([\w.][\w./-]*)/g;

/**
 * A test depends on the files that it names in a string, on the folders of the manual that it names, and on what its modules name.
 * @param {string} tree the release's source
 * @param {string} test relative to that, like the other paths
 * @param {Set<string>} files those of the release that a run takes from there
 * @returns {string[]} with the test itself
 */
function inputsOf(tree, test, files) {
    const found = new Set([test]);
    for (const file of found) {
        if (!file.endsWith('.mjs')) continue;
        for (const [, name] of fs.readFileSync(path.join(tree, file), 'utf8').matchAll(NAME)) {
            const pages = /^docs\b/.test(name) ? [...files].filter((page) => page.startsWith(name)) : [];
            for (const input of [name, path.join(path.dirname(file), name), ...pages]) if (files.has(input)) found.add(input);
        }
    }
    return [...found];
}

/**
 * @param {string[]} tests of the release
 * @param {{checkout: string, release: string, tree: string}} source `tree` is the extracted release
 * @param {object} options
 * @param {boolean} [options.all] adds the tests that are the same today
 * @param {boolean} [options.short] leaves out the crash tests and the guards on loads
 * @param {string} [options.next] the next release of this run, which takes over the tests that are the same there
 * @returns {string[]}
 */
export function selectTests(tests, { checkout, release, tree }, { all, short, next }) {
    const files = new Set(filesAt(checkout, release).filter((file) => !CURRENT_FOLDERS.some((folder) => file.startsWith(`${folder}/`))));
    const sameToday = all ? new Set() : unchangedSince(checkout, release);
    const sameInNext = next ? unchangedSince(checkout, release, next) : new Set();
    return tests.filter((test) => {
        if (short && (isCrashTest(test) || GUARDS_A_LOAD.test(test))) return false;
        const inputs = inputsOf(tree, test, files);
        return ![sameToday, sameInNext].some((same) => inputs.every((file) => same.has(file)));
    });
}
