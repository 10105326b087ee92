// How long jobs take. It decides their order, and how many long files CI runs, so a rough figure is enough.
import fs from 'node:fs';

const SHORT_SECONDS = 3;
const known = new Map(fs.readFileSync(new URL('durations.txt', import.meta.url), 'utf8').trim().split('\n').map((line) => {
    const [seconds, ...name] = line.trim().split(/ +/);
    return [name.join(' '), Number(seconds)];
}));

/** @typedef {import('./pool.mjs').Job} Job */

/** @type {(name: string) => number} */
export const expectedSeconds = (name) => known.get(name) ?? SHORT_SECONDS;
/** @type {(job: Job) => number} */
const stage = (job) => (job.instance && job.instance !== 'own' ? 1 : 0);

/**
 * Longest first, but those that share instances come last: a keeper works on the queues that tests left for as long as its instance runs.
 * @param {Job[]} tests
 * @returns {Job[]}
 */
export const inStartOrder = (tests) => [...tests].sort((a, b) => stage(a) - stage(b) || expectedSeconds(b.name) - expectedSeconds(a.name));

/**
 * @param {import('./pool.mjs').Result[]} results
 * @returns {string} a new durations.txt: seconds and name of each test that is not short
 */
export function formatDurations(results) {
    return results.filter(({ job, seconds }) => !['build', 'lint'].includes(job.suite) && seconds > SHORT_SECONDS).sort((a, b) => b.seconds - a.seconds)
        .map(({ job, seconds }) => `${seconds.toFixed().padStart(4)} ${job.name}\n`).join('');
}
