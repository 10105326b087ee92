// Background jobs with the profile "jobs", beside graphile-worker on the same PostgreSQL.
import { sleep } from '../lib/wait.mjs';
import { GRAPHILE_VERSION, graphileJobs, installGraphile, queenJobs } from './job_systems.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round } from './report.mjs';

export const JOB_LOAD = { jobs: 10000, emptyJobs: 50000, consumers: 50, quickMs: 10, slowMs: 2000, steadyJobs: 4000, steadyPerSecond: 500 };

/** @typedef {import('./job_systems.mjs').JobSystem} JobSystem */

const isSlow = (/** @type {number} */ n) => n % 100 === 50;
const failsOnce = (/** @type {number} */ n) => n % 20 === 7;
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

/** @param {JobSystem} system @param {number} count @param {boolean} empty */
async function backlog(system, count, empty) {
  for (let first = 0; first < count; first += 5000) await system.add(jobsFrom(first, 5000));
  return (await work(system, count, empty)).seconds;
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
  await installGraphile();
  await onPlainInstance({ workers: '' }, async (instance) => {
    let made = 0;
    const queen = (/** @type {object} */ settings) => queenJobs(instance, `jobs${made++}`, settings);
    const peer = (/** @type {number} */ localQueue) => graphileJobs(instance, `jobs${made++}`, { localQueue });
    const rate = async (/** @type {JobSystem} */ system, count = JOB_LOAD.emptyJobs) => count / await backlog(system, count, true);
    const mixed = (/** @type {JobSystem} */ system) => backlog(system, JOB_LOAD.jobs, false);
    const loads = {
      'seconds for the mixed jobs, with a local queue': async () => [await mixed(await queen({ localQueue: 500 })), await mixed(await peer(500))],
      'seconds for the mixed jobs, one at a time': async () => [await mixed(await queen({})), await mixed(await peer(-1))],
      'empty jobs a second, one at a time': async () => [await rate(await queen({}), JOB_LOAD.jobs), await rate(await peer(-1), JOB_LOAD.jobs)],
      'empty jobs a second, in batches': async () => [await rate(await queen({ pop: 'batch=500&partitions=500' })), await rate(await peer(500))],
    };
    for (const [load, pair] of Object.entries(loads)) {
      const runs = [];
      for (let i = 0; i < RUNS; i++) runs.push(await pair());
      line('Jobs', ['load', 'Queen', `graphile-worker ${GRAPHILE_VERSION}`, 'ratio'],
        [load, ...[0, 1].map((side) => round(median(runs.map((run) => run[side])))), round(median(runs.map(([ours, theirs]) => ours / theirs)), 2)]);
    }
    /** @type {[string, () => Promise<JobSystem>][]} */
    const systems = [['Queen', () => queen({})], ['graphile-worker', () => peer(500)]];
    for (const [name, make] of systems) {
      const waits = await steady(await make()), at = (/** @type {number} */ share) => round(waits[Math.floor(share * waits.length)], 2);
      line('Waits of jobs', ['system', 'median, ms', '99th percentile, ms', 'over 100 ms, %'],
        [name, at(0.5), at(0.99), round(100 * waits.filter((ms) => ms > 100).length / waits.length, 2)]);
    }
  });
}
