// Background jobs with the profile "jobs", beside graphile-worker on the same PostgreSQL.
import { sleep } from '../lib/wait.mjs';
import { GRAPHILE_VERSION, graphileJobs, installJobPeers, queenJobs } from './job_systems.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { compared, line, median, round } from './report.mjs';

export const JOB_LOAD = { jobs: 10000, emptyJobs: 50000, consumers: 50, quickMs: 10, slowMs: 2000, steadyJobs: 4000, steadyPerSecond: 500 };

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
const jobsFrom = (/** @type {number} */ first, /** @type {number} */ count) => Array.from({ length: count }, (_, i) => ({ n: first + i }));

/** Consumes `count` jobs. Resolves to the seconds until the last one is done, and to when each was first started.
 * @param {JobSystem} system @param {number} count @param {boolean} empty the jobs do nothing */
async function work(system, count, empty) {
  const started = new Map(), done = new Set(), began = performance.now();
  let finish = () => {};
  const finished = new Promise((resolve) => (finish = () => resolve(performance.now())));
  const stop = await system.consume(JOB_LOAD.consumers, async ({ n }) => {
    const first = !started.has(n);
    if (first) started.set(n, performance.now());
    if (!empty) await sleep(isSlow(n) ? JOB_LOAD.slowMs : JOB_LOAD.quickMs);
    if (!empty && first && failsOnce(n)) throw new Error('the first try fails');
    if (done.add(n).size === count) setImmediate(finish);
  });
  const seconds = (await finished - began) / 1000;
  await stop();
  return { seconds, started };
}

/** Resolves to jobs a second. @param {JobSystem} system @param {number} count @param {boolean} empty */
async function backlog(system, count, empty) {
  for (let first = 0; first < count; first += 5000) await system.add(jobsFrom(first, 5000));
  return count / (await work(system, count, empty)).seconds;
}

/** Resolves to the waits of the quick jobs in ms, ascending, when jobs arrive at a rate that leaves consumers free.
 * @param {JobSystem} system */
async function steady(system) {
  const { steadyJobs, steadyPerSecond } = JOB_LOAD, step = 5;
  const working = work(system, steadyJobs, false), added = [], adding = [];
  await sleep(1000);
  for (let first = 0, began = performance.now(); first < steadyJobs; first += step) {
    await sleep(Math.max(began + 1000 * first / steadyPerSecond - performance.now(), 0));
    added.push(...Array(step).fill(performance.now()));
    adding.push(system.add(jobsFrom(first, step)));
  }
  const [{ started }] = await Promise.all([working, ...adding]);
  return added.map((at, n) => started.get(n) - at).filter((_, n) => !isSlow(n)).sort((a, b) => a - b);
}

export async function jobs() {
  await installJobPeers();
  await onPlainInstance({ workers: '' }, async (instance) => {
    let made = 0;
    const queen = (/** @type {object} */ settings) => queenJobs(instance, `jobs${made++}`, settings);
    const peer = (/** @type {number} */ localQueue) => graphileJobs(instance, `jobs${made++}`, { localQueue });
    for (const { count, empty, localQueue, rows } of BACKLOGS) {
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
    /** @type {[string, () => Promise<JobSystem>][]} */
    const systems = [['Queen', () => queen({})], ['graphile-worker', () => peer(500)]];
    /** @type {{name: string, figures: number[]}[]} */
    const runs = [];
    for (let i = 0; i < RUNS; i++) {
      for (const [name, make] of systems) {
        const waits = await steady(await make()), at = (/** @type {number} */ share) => waits[Math.floor(share * waits.length)];
        runs.push({ name, figures: [at(0.5), at(0.99), 100 * waits.filter((ms) => ms > 100).length / waits.length] });
      }
    }
    for (const [name] of systems) {
      const own = runs.filter((run) => run.name === name).map(({ figures }) => figures);
      line('Waits of jobs', ['system', 'median, ms', '99th percentile, ms', 'over 100 ms, %'],
        [name, ...own[0].map((_, column) => round(median(own.map((figures) => figures[column])), 2))]);
    }
  });
}
