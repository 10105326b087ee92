// The text of a failure: what differs, and a command that repeats it.

const TEST = 'tests/e2e/system/differential.test.mjs';
const MOST_MISMATCHES = 5;

/** @type {(value: unknown) => string} */
const show = (value) => JSON.stringify(value) ?? 'nothing';

/**
 * @param {import('./search.mjs').Finding} finding
 * @param {string[]} releases the older broker, and the newer one unless that is the current build
 */
export function report({ seed, steps, difference }, releases) {
    const [older, newer = 'this build'] = releases;
    const lines = difference.mismatches.slice(0, MOST_MISMATCHES).flatMap(({ path, released, current }) => (
        [`  ${path}`, `    ${older}: ${show(released)}`, `    ${newer}: ${show(current)}`]));
    return [
        `The answers to the last step of this program differ${seed === undefined ? '' : ` (from seed ${seed})`}:`,
        ...lines,
        'To repeat it:',
        `QUEEN_TEST_RELEASES='${releases.join(' ')}' QUEEN_TEST_PROGRAM='[`,
        steps.map((step) => `  ${show(step)}`).join(',\n'),
        `]' node --test ${TEST}`,
    ].join('\n');
}
