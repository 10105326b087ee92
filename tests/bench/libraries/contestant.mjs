// Answers each Run of contest.mjs with a Node library's figure. contestant.py does the same for Python.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { until } from '../../lib/wait.mjs';
import { graphileJobs } from '../job_systems.mjs';
import { addBacklog } from '../jobs.mjs';
import { pgBossJobs, taskJobs, valkeyJobs } from '../library_systems.mjs';
import { median } from '../report.mjs';
import { serve } from './serve.mjs';

/** @typedef {import('../contest.mjs').Run} Run
 * @typedef {import('../job_systems.mjs').JobSystem} JobSystem */

const namesOf = (/** @type {Run} */ { name, tasks }) => Array.from({ length: tasks }, (_, i) => `${name}-${i}`);

/** @param {Run} run */
function queen(run) {
  const limit = run.flows && { keyOf: ({ n }) => `${n % run.flows}`, concurrency: 1 };
  return taskJobs(run, run.name, { names: namesOf(run), limit });
}

/** Its named queues run one job at a time, but only without the local queue. @param {Run} run */
function graphile(run) {
  const tasks = namesOf(run);
  const specOf = ({ n }) => ({ identifier: tasks[n % tasks.length], queueName: run.flows && `${n % run.flows}` });
  return graphileJobs(run, run.name, { tasks, specOf, localQueue: run.flows ? undefined : 500 });
}

/** @type {Record<string, (run: Run) => Promise<JobSystem>>} */
const SYSTEMS = {
  Queen: queen,
  'graphile-worker': graphile,
  'pg-boss': (run) => pgBossJobs(run, run.name, { batchSize: 100, notify: false }),
  BullMQ: (run) => valkeyJobs(run.valkeyPort, run.name),
};

/** A system that nears the end of its backlog is measured for less time. @param {Run} run @param {() => number} count of jobs so far */
async function rateOf({ warmupSeconds, seconds, backlog }, count) {
  async function during(/** @type {number} */ span, /** @type {number} */ share) {
    const began = performance.now(), before = count();
    while (performance.now() < began + 1000 * span && !(backlog && count() >= share * backlog)) await sleep(10);
    return 1000 * (count() - before) / (performance.now() - began);
  }
  await until(count, 'the first job');
  await during(warmupSeconds, 0.2);
  return during(seconds, 0.95);
}

/** @param {JobSystem} system @param {Run} run */
async function add(system, run) {
  let added = 0, measured = false, delivered = false;
  const callers = Array.from({ length: run.callers }, async () => {
    for (; !measured; added++) await system.add([{ n: added }]);
  });
  const [rate] = await Promise.all([rateOf(run, () => added).finally(() => (measured = true)), ...callers]);
  const stop = await system.consume(10, async () => void (delivered = true));
  await until(() => delivered, 'an added job is delivered').finally(stop);
  return rate;
}

/** @param {JobSystem} system @param {Run} run */
async function work(system, run) {
  const database = new pg.Client(run.database), ended = new Set();
  await addBacklog(system, run.backlog);
  await database.connect();
  await database.query('analyze').finally(() => database.end());
  const stop = await system.consume(run.slots, async ({ n }) => {
    if (run.handlerMs > 0) await sleep(run.handlerMs);
    ended.add(n);
  });
  return rateOf(run, () => ended.size).finally(stop);
}

/** The median wait in ms. @param {JobSystem} system @param {Run} run */
async function wait(system, { slots, tasks, arrivals, warmupSeconds }) {
  const startedAt = new Map();
  const stop = await system.consume(slots, async ({ n }) => void startedAt.set(n, performance.now()));
  await addBacklog(system, tasks);
  await until(() => startedAt.size === tasks, 'a job of each task');
  startedAt.clear();

  const began = performance.now();
  const addedAt = new Map();
  const adds = [];
  for (const { n, dueMs } of arrivals) {
    const earlyMs = began + dueMs - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    if (dueMs >= 1000 * warmupSeconds) addedAt.set(n, performance.now());
    adds.push(system.add([{ n }]));
  }
  await Promise.all(adds);
  await until(() => startedAt.size === adds.length, 'all jobs have started').finally(stop);
  return median([...addedAt].map(([n, at]) => startedAt.get(n) - at));
}

serve(async (/** @type {Run} */ run) => {
  const system = await SYSTEMS[run.system](run);
  if (run.arrivals) return wait(system, run);
  return run.callers ? add(system, run) : work(system, run);
});
