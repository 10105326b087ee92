// Which released tests run. One that is the same today, with all that it depends on, runs among the current tests instead.
import fs from 'node:fs';
import path from 'node:path';
import { filesAt, unchangedSince } from '../lib/history.mjs';
import { RELEASES, USES_HISTORY } from '../lib/release.mjs';
import { isCrashTest } from '../pool/second_run.mjs';
import { leftOutOfShortForm } from '../pool/short.mjs';
import { isModel } from './verdict.mjs';

/** @typedef {{checkout: string, release: string, tree: string}} Source `tree` is the extracted release */

/** The released tests start the server from these folders, and learn from them how it stores its data. */
export const CURRENT_FOLDERS = ['build', 'deploy', 'tests/node_modules', 'tests/lib/internals'];
/** Their tests build the packages from these. The HTTP tests keep the released packages. */
export const CURRENT_PACKAGES = ['app/clients', 'app/base/version.h'];
const PACKAGE_TEST = /^tests\/(libraries\/|clients\/(library_|node_|python_package|once_ledger|guide))/;
/** Earlier tests of the packages import internals that have since changed. */
const WITH_PACKAGE_TESTS = RELEASES.slice(RELEASES.indexOf('ab1ad7e3'));
/** A background timer can add to the counts of these released files. */
const GUARDS_A_LOAD = /\/(pop|push|ctl|sqs)\/(everyday|\w+_cost)\./;

/** @type {(file: string) => boolean} */
export const isPackageTest = (file) => PACKAGE_TEST.test(file);

/** The start of a string, or what follows `${folder}/`. */
const NAME = /(?:['"`]|\}\/)([\w.][\w./-]*)/g;

/**
 * @param {string} checkout
 * @param {string} release
 * @returns {string[]} its test files that can run against the current broker and packages
 */
export function releasedTests(checkout, release) {
    /** @type {(file: string) => boolean} */
    const canRun = (file) => (isPackageTest(file) ? WITH_PACKAGE_TESTS.includes(release) : file.startsWith('tests/e2e/') && !USES_HISTORY.test(file));
    return filesAt(checkout, release).filter((file) => file.endsWith('.test.mjs') && canRun(file));
}

/**
 * A test depends on the files that it names in a string, on the folders of the manual and of the packages' tests that it names, and on what its modules name.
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
            const below = /^(docs|tests\/(clients|libraries))\b/.test(name) ? [...files].filter((other) => other.startsWith(name)) : [];
            for (const input of [name, path.join(path.dirname(file), name), ...below]) if (files.has(input)) found.add(input);
        }
    }
    return [...found];
}

/**
 * @param {string[]} files of the release
 * @param {Source} source
 * @returns {Set<string>} those that have not changed, or only by what their patches change
 */
function sameAsToday(files, { checkout, release, tree }) {
    const unchanged = unchangedSince(checkout, release);
    /** @type {(folder: string, file: string) => string | false} */
    const read = (folder, file) => fs.existsSync(path.join(folder, file)) && fs.readFileSync(path.join(folder, file), 'latin1');
    return new Set(files.filter((file) => unchanged.has(file) || read(tree, file) === read(checkout, file)));
}

/**
 * @param {string[]} tests of the release
 * @param {Source} source
 * @param {object} options
 * @param {boolean} [options.all] adds the tests that are the same today
 * @param {boolean} [options.short] leaves out the guards on loads, and the crash tests except for the models
 * @param {string} [options.next] the next release of this run, which takes over the tests that are the same there
 * @returns {string[]}
 */
export function selectTests(tests, { checkout, release, tree }, { all, short, next }) {
    const files = new Set(filesAt(checkout, release).filter((file) => !CURRENT_FOLDERS.some((folder) => file.startsWith(`${folder}/`))));
    const sameToday = all ? new Set() : sameAsToday([...files], { checkout, release, tree });
    const leftOut = short ? leftOutOfShortForm(checkout) : new Set();
    const sameInNext = next ? unchangedSince(checkout, release, next) : new Set();
    return tests.filter((test) => {
        if (short && ((isCrashTest(test) && !isModel(test)) || GUARDS_A_LOAD.test(test))) return false;
        // The manual changes too often to make a long file run.
        const ignored = [...(isPackageTest(test) ? CURRENT_PACKAGES : []), ...(leftOut.has(test) ? ['docs/'] : [])];
        const inputs = inputsOf(tree, test, files).filter((file) => !ignored.some((name) => file.startsWith(name)));
        return ![sameToday, sameInNext].some((same) => inputs.every((file) => same.has(file)));
    });
}
