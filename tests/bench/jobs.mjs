// Background jobs with the profile "jobs", beside graphile-worker on the same PostgreSQL.
import { sleep } from '../lib/wait.mjs';
import { GRAPHILE_VERSION, graphileJobs, installJobPeers, queenJobs } from './job_systems.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { compared, line } from './report.mjs';
import { isSelected } from './selection.mjs';

export const JOB_LOAD = { jobs: 10000, emptyJobs: 50000, consumers: 50, quickMs: 10, slowMs: 2000 };

/** `localQueue` is the peer's. `rows` has Queen's settings by the row's title; these rows share the peer's runs. */
const BACKLOGS = [
  { count: JOB_LOAD.jobs, empty: false, localQueue: 500, rows: { 'mixed jobs, with a local queue': { localQueue: 500 } } },
  { count: JOB_LOAD.jobs, empty: false, localQueue: -1, rows: { 'mixed jobs, one at a time with `next`': { next: true } } },
  { count: JOB_LOAD.jobs, empty: true, localQueue: -1,
    rows: { 'empty jobs, one at a time with `next`': { next: true }, 'empty jobs, one at a time with two requests': {} } },
  { count: JOB_LOAD.emptyJobs, empty: true, localQueue: 500, rows: { 'empty jobs, in batches': { pop: 'batch=500&partitions=500' } } },
];

/** @typedef {import('./job_systems.mjs').JobSystem} JobSystem */

export const isSlow = (/** @type {number} */ n) => n % 100 === 50;
export const failsOnce = (/** @type {number} */ n) => n % 20 === 7;
export const jobsFrom = (/** @type {number} */ first, /** @type {number} */ count) => Array.from({ length: count }, (_, i) => ({ n: first + i }));

/** @param {JobSystem} system @param {number} count */
export async function addBacklog(system, count) {
  for (let first = 0; first < count; first += 5000) await system.add(jobsFrom(first, Math.min(count - first, 5000)));
}

/** @param {number} n @param {boolean} first whether this is the job's first attempt */
export async function runMixed(n, first) {
  await sleep(isSlow(n) ? JOB_LOAD.slowMs : JOB_LOAD.quickMs);
  if (first && failsOnce(n)) throw new Error('the first try fails');
}

/** Consumes `count` jobs. Resolves to the seconds until the last one is done.
 * @param {JobSystem} system @param {number} count @param {boolean} empty the jobs do nothing */
async function work(system, count, empty) {
  const started = new Set(), done = new Set(), began = performance.now();
  let finish = () => {};
  const finished = new Promise((resolve) => (finish = () => resolve(performance.now())));
  const stop = await system.consume(JOB_LOAD.consumers, async ({ n }) => {
    const first = !started.has(n);
    started.add(n);
    if (!empty) await runMixed(n, first);
    if (done.add(n).size === count) setImmediate(finish);
  });
  const seconds = (await finished - began) / 1000;
  await stop();
  return seconds;
}

/** Resolves to jobs a second. @param {JobSystem} system @param {number} count @param {boolean} empty */
async function backlog(system, count, empty) {
  await addBacklog(system, count);
  return count / await work(system, count, empty);
}

export async function jobs() {
  await installJobPeers();
  await onPlainInstance({ workers: '' }, async (instance) => {
    let made = 0;
    const queen = (/** @type {object} */ settings) => queenJobs(instance, `jobs${made++}`, settings);
    const peer = (/** @type {number} */ localQueue) => graphileJobs(instance, `jobs${made++}`, { localQueue });
    for (const { count, empty, localQueue, rows } of BACKLOGS.filter((load) => Object.keys(load.rows).some(isSelected))) {
      const runs = [];
      for (let i = 0; i < RUNS; i++) {
        const ours = {};
        for (const [title, settings] of Object.entries(rows)) ours[title] = await backlog(await queen(settings), count, empty);
        runs.push({ ours, theirs: await backlog(await peer(localQueue), count, empty) });
      }
      for (const title of Object.keys(rows)) {
        line('Jobs', ['load', 'Queen, jobs/s', `graphile-worker ${GRAPHILE_VERSION}, jobs/s`, 'ratio'],
          [title, ...compared(runs.map(({ ours, theirs }) => [ours[title], theirs]))]);
      }
    }
  });
}
