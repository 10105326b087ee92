// Where the latest release's manual no longer holds, on purpose. README.md says how to add an entry.

/**
 * @typedef {object} Entry
 * @property {string} file of files.mjs
 * @property {string} test the name of the one that fails
 * @property {RegExp} error matches its message, so that another failure of that test is noticed
 * @property {string} changelog words of the line that tells users what to do
 */

/** @type {Entry[]} */
export const ADMITTED = [
    {
        file: 'tests/e2e/docs/statements.test.mjs',
        test: 'a cancel reaches all jobs with its id, unless it has an offset',
        error: /strictly deep-equal/,
        changelog: 'A cancel by id ends one job',
    },
];
