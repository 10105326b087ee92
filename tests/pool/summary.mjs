// What a run prints. A build server may show only the last 40 lines, so these hold the failures and the totals.
import { stripVTControlCharacters } from 'node:util';
import { FAILURE_PREFIX } from './reporter.mjs';

/** @typedef {import('./pool.mjs').Result} Result */

const FAILURE_LINES = 28;
const LEAST_LINES_EACH = 4;
const LINE_LENGTH = 240;
const PASSING_LINE = /^\[( RUN| +OK| +PASSED|=====)|\.\. ok$|warnings? generated|^\s*$/;
const FAILING_LINE = /\berror\b|\bnot ok\b|\bfailed\b|\*\*\*|Sanitizer/i;

/**
 * @param {Result} result
 * @param {number} most lines
 * @returns {string[]} a heading and the job's own words on what failed
 */
export function describeFailure({ job, output, hung, seconds, isSecondRun }, most = FAILURE_LINES) {
    const lines = stripVTControlCharacters(output).split('\n').filter((line) => !PASSING_LINE.test(line));
    const reported = lines.filter((line) => line.startsWith(FAILURE_PREFIX)).map((line) => line.slice(FAILURE_PREFIX.length));
    const first = hung ? -1 : lines.findIndex((line) => FAILING_LINE.test(line));
    const text = reported.length > 0 ? reported : lines.slice(first < 0 ? 1 - most : Math.max(first - 1, 0));
    const heading = `${hung ? 'HUNG, ended' : 'FAILED'}${isSecondRun ? ' in its second run too' : ''}: ${job.name}, after ${seconds.toFixed()} s`;
    return [heading, ...text.map((line) => `  ${line.slice(0, LINE_LENGTH)}`)].slice(0, most);
}

/**
 * @param {Result[]} failed
 * @returns {string[]}
 */
function describeFailures(failed) {
    const shown = failed.slice(0, FAILURE_LINES / LEAST_LINES_EACH);
    const lines = shown.flatMap((result) => describeFailure(result, Math.floor(FAILURE_LINES / shown.length)));
    const others = failed.slice(shown.length).map(({ job }) => job.name);
    return others.length === 0 ? lines : [...lines, `FAILED, ${others.length} more: ${others.join(', ')}`.slice(0, 4 * LINE_LENGTH)];
}

/** The run of each job that counts. @type {(runs: Result[]) => Result[]} */
export const lastRuns = (runs) => [...new Map(runs.map((result) => [result.job, result])).values()];

/** @type {(first: Result) => string} */
const describeFirstRun = (first) => `passed only in a second run: ${describeFailure(first, LEAST_LINES_EACH).map((line) => line.trim()).join('; ')}`;

/**
 * @param {Result[]} runs
 * @param {number} seconds of the whole run
 * @param {string} logs the folder
 * @returns {string[]}
 */
export function summarize(runs, seconds, logs) {
    const results = lastRuns(runs);
    const transient = runs.filter((first) => first.code !== 0 && results.some(({ job, code }) => job === first.job && code === 0));
    // Those that did not run come last: the job that they needed says why.
    const failed = results.filter(({ code }) => code !== 0).sort((a, b) => Number(a.code === null) - Number(b.code === null));
    const suites = [...new Set(results.map(({ job }) => job.suite))].sort().map((suite) => {
        const own = results.filter(({ job }) => job.suite === suite);
        const cpuSeconds = own.reduce((sum, result) => sum + result.cpuSeconds, 0);
        return `${suite} ${own.filter(({ code }) => code === 0).length}/${own.length} (${cpuSeconds.toFixed()})`;
    });
    return [
        ...transient.map(describeFirstRun),
        ...describeFailures(failed),
        ...(suites.length > 0 ? [`passed by suite (CPU seconds): ${suites.join(', ')}`] : []),
        `jobs: ${results.length - failed.length} passed, ${failed.length} failed, in ${seconds.toFixed()} s; their output is in ${logs}`,
    ];
}
