// The text of a failure: what differs, and a command that repeats it.

const TEST = 'tests/e2e/system/differential.test.mjs';
const MOST_MISMATCHES = 5;

/** @type {(value: unknown) => string} */
const show = (value) => JSON.stringify(value) ?? 'nothing';

/** @param {import('./search.mjs').Finding} finding */
export function report({ seed, steps, difference }) {
    const lines = difference.mismatches.slice(0, MOST_MISMATCHES).flatMap(({ path, released, current }) => (
        [`  ${path}`, `    the release: ${show(released)}`, `    this build: ${show(current)}`]));
    return [
        `The answers to the last step of this program differ${seed === undefined ? '' : ` (from seed ${seed})`}:`,
        ...lines,
        'To repeat it:',
        "QUEEN_TEST_PROGRAM='[",
        steps.map((step) => `  ${show(step)}`).join(',\n'),
        `]' node --test ${TEST}`,
    ].join('\n');
}
