// Answers each Run of libraries.mjs with a Node library's jobs per second. contestant.py does the same for Python.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { until } from '../../lib/wait.mjs';
import { graphileJobs } from '../job_systems.mjs';
import { addBacklog } from '../jobs.mjs';
import { pgBossJobs, taskJobs, valkeyJobs } from '../library_systems.mjs';
import { serve } from './serve.mjs';

/** @typedef {import('../libraries.mjs').Run} Run
 * @typedef {import('../job_systems.mjs').JobSystem} JobSystem */

/** @type {Record<string, (run: Run) => Promise<JobSystem>>} */
const SYSTEMS = {
  Queen: (run) => taskJobs(run, run.name),
  'graphile-worker': (run) => graphileJobs(run, run.name, { localQueue: 500 }),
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

serve(async (/** @type {Run} */ run) => (run.callers ? add : work)(await SYSTEMS[run.system](run), run));
