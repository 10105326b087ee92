// Compares what a released test file reported with the admitted differences.
import { isOwnFailure } from '../pool/reporter.mjs';

/**
 * @typedef {{type: string, data: any}} TestEvent of node:test
 * @typedef {import('./admitted.mjs').Entry} Entry
 */

/** @type {(entry: Entry, failure: TestEvent) => boolean} */
const admits = ({ test, error }, { data }) => data.name === test && error.test((data.details.error.cause ?? data.details.error).message);

/** @type {(name: string, message: string) => TestEvent} */
const failure = (name, message) => ({ type: 'test:fail', data: { name, details: { error: { message } } } });

/**
 * @param {TestEvent[]} events
 * @param {Entry[]} admitted those of this file
 * @returns {TestEvent[]} the failures that no entry admits, and one for each entry that admits none
 */
export function problemsOf(events, admitted) {
    const failures = events.filter(isOwnFailure);
    const unmet = admitted.filter((entry) => !failures.some((event) => admits(entry, event)));
    // Node.js reports a file without tests as a passed test of its name.
    const passed = events.filter(({ type, data }) => type === 'test:pass' && data.details.type === 'test' && !data.skip && data.name !== data.file);
    return [
        ...failures.filter((event) => !admitted.some((entry) => admits(entry, event))),
        ...unmet.map(({ test, error }) => failure(test, `it did not fail with ${error}, so delete or correct its entry in tests/manual/admitted.mjs`)),
        ...(passed.length + failures.length === 0 ? [failure('the file', 'none of its tests ran; see tests/manual/files.mjs')] : []),
    ];
}
