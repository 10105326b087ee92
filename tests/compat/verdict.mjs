// Compares the failures of a released test file with its exceptions.

/** @typedef {{file: string, test: string, error: string}} Failure */
/** @typedef {Failure & {line?: number, sometimes?: boolean}} Exception */

/** @type {(file: string) => string} */
export const shortName = (file) => file.replace(/^.*\/(?=tests\/)/, '').replace(/^tests\/e2e\//, '').replace(/\.test\.mjs$/, '');

/** @type {(file: string) => boolean} */
export const isModel = (file) => shortName(file).endsWith('_model');

/** The wildcards, and the words that are common to failures of every kind. */
const SAYS_NOTHING = /did not happen within \d+ ms|\w*Error|ERR_ASSERTION|Command failed|\b(actual|expected)\b|[^\p{L}\p{N}]/gu;

/**
 * @param {Exception} exception
 * @returns {string | undefined} why it would admit more than one named difference
 */
export function whyTooWide({ file, error, line }) {
    if (isModel(file)) return 'a walk ends at its first difference, which may show at any later step; correct the model with a patch';
    if (file.startsWith('tests/clients/')) return "one test there stands for many of another language's; correct the case with a patch";
    if (error === '[…]') return 'its error fits any failure';
    if (line === undefined && error.replace(SAYS_NOTHING, '') === '') return 'its error fits any failure; give the values, or the line of the assertion';
    return undefined;
}

/**
 * An error's message in one line, without the stack and the fixed sentences of node:assert.
 * @param {string} error
 * @returns {string}
 */
export function messageOf(error) {
    return error.split(/^\s+at /m)[0].replace(/\s+/g, ' ').trim()
        .replace(/^\w*Error( \[\w+\])?: /, '')
        .replace(/^Expected values to be strictly (deep-)?equal: (\+ actual - expected (\.\.\. Lines skipped )?)?/, '');
}

/** @type {(exception: Exception, failure: Failure) => boolean} */
function covers(exception, failure) {
    const whole = exception.error.split('[…]').map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll('…', '[\\w.:-]+')).join('.*');
    return exception.file === failure.file && exception.test === failure.test && new RegExp(`^${whole}$`).test(messageOf(failure.error))
        && (exception.line === undefined || failure.error.includes(`${exception.file}.test.mjs:${exception.line}:`));
}

/**
 * A test that runs other files again fails with their report, and stands for the failures in it.
 * If it runs them with --eval, Node 20 names their files only in the stacks.
 * @param {Failure} failure
 * @returns {Failure[]}
 */
function causesOf(failure) {
    const report = failure.error.split('failing tests:\n')[1] ?? '';
    const entries = /^test at /m.test(failure.error) ? failure.error.split(/^test at /m) : report.split(/^(?=✖ )/m);
    const nested = entries.slice(1).map((text) => {
        const [, place = text, test = '', error = text] = /^(?:(.*)\n)?✖ (.*) \([\d.]+ms\)\n([^]*)/.exec(text) ?? [];
        return { file: shortName(/[^\s(]+\.test\.mjs/.exec(place)?.[0] ?? ''), test, error };
    });
    return nested.length > 0 ? nested : [failure];
}

/**
 * @param {{file: string, code: number | null, output: string}} result of a run with reporter.mjs
 * @param {Exception[]} exceptions of the file's release
 * @param {Exception[]} [races] of the file's release; `raced` says that they explain all of its problems
 * @returns {{passed: number, excepted: number, problems: string[], messages: string[], raced: boolean}}
 *     the first line of a problem names it, and the second gives the error; `messages` has those errors, without the ones that only follow from another
 */
export function judge({ file, code, output }, exceptions, races = []) {
    const name = shortName(file);
    const results = output.split('\n').filter((line) => line.startsWith('{"test":')).map((line) => JSON.parse(line));
    const failures = results.filter((result) => 'error' in result).map((result) => ({ ...result, file: name }));
    const unlisted = failures.map((failure) => causesOf(failure).filter((cause) => !exceptions.some((exception) => covers(exception, cause))));
    const stale = exceptions.filter(({ file, test, sometimes }) => file === name && !sometimes && !failures.some((failure) => failure.test === test));
    const problems = [
        ...unlisted.flat().map(({ test, error }) => [`"${test}" failed`, messageOf(error), ...error.match(/^\s+at .*\.test\.mjs.*/gm) ?? []].join('\n')),
        ...stale.map(({ test }) => `"${test}" no longer fails as listed in tests/compat/exceptions.mjs`),
    ];
    if (results.length === 0 || code !== (failures.length > 0 ? 1 : 0)) problems.push(`the file did not run to its end\nexit code ${code}\n${output}`);
    const explained = unlisted.flat().filter((cause) => races.some((race) => covers(race, cause)));
    const cancelled = unlisted.flat().filter(({ error }) => error.startsWith('test did not finish before its parent')); // by a failed hook
    const raced = explained.length > 0 && explained.length + cancelled.length === problems.length;
    const consequences = new Set(cancelled.map(({ error }) => messageOf(error)));
    const messages = problems.map((problem) => problem.split('\n')[1] ?? '').filter((message) => !consequences.has(message));
    return { passed: results.length - failures.length, excepted: unlisted.filter((causes) => causes.length === 0).length, problems, messages, raced };
}
