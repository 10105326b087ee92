// The Node worker over minutes, at half the rate at which it works off a backlog of empty jobs.
//
//   QUEEN_BENCH_MINUTES (10)
import { sleep } from '../lib/wait.mjs';
import { contest } from './contest.mjs';
import { EMPTY_JOBS } from './libraries.mjs';
import { startProcess } from './libraries/process.mjs';
import { taskJobs } from './library_systems.mjs';
import { alterSystem, onPlainInstance } from './measure.mjs';
import { line, round, target } from './report.mjs';
import { CHECKPOINTS, storedBytes, SUSTAINED } from './soak.mjs';

const PERIODS = 5;
const BATCH_MS = 20;
const HEADER = ['minute', 'jobs/s', 'median wait, ms', 'p99, ms', "worker's peak RSS, MB", 'tables, MB'];

/** Adds batches on time, whatever the answers. Rejects if one fails.
 * @param {import('./job_systems.mjs').JobSystem} system @param {number} rate jobs a second @param {number} spanMs */
async function produce(system, rate, spanMs) {
  const began = Date.now(), length = Math.ceil(rate * BATCH_MS / 1000), adds = [];
  let failure;
  for (let dueMs = began; dueMs < began + spanMs && !failure; dueMs += BATCH_MS) {
    if (dueMs > Date.now()) await sleep(dueMs - Date.now());
    adds.push(system.add(Array.from({ length }, (_, n) => ({ n, dueMs }))).then(() => {}, (error) => (failure ??= error)));
  }
  await Promise.all(adds);
  if (failure) throw failure;
}

/** @param {import('../lib/instance.mjs').Instance} instance @param {number} rate jobs a second */
async function watch(instance, rate) {
  await alterSystem(instance, CHECKPOINTS);
  const name = 'steady', minutes = SUSTAINED.minutes / PERIODS, memory = [];
  const system = await taskJobs(instance, name), worker = await startProcess('steady_worker.mjs');
  try {
    await worker.ask({ url: instance.url, name, slots: EMPTY_JOBS.slots });
    for (let period = 1; period <= PERIODS; period++) {
      const began = performance.now();
      await produce(system, rate, 60_000 * minutes);
      const { count, p50, p99, peakBytes } = await worker.ask({});
      if (count === 0) throw new Error(`no job ran for ${minutes} minutes`);
      memory.push(peakBytes / 1e6);
      const figures = [period * minutes, 1000 * count / (performance.now() - began), p50, p99, memory.at(-1), await storedBytes(instance) / 1e6];
      line('Endurance', HEADER, figures.map((figure) => round(figure)));
    }
  } finally {
    await worker.end();
  }
  target("the worker's peak RSS, MB", Math.max(...memory), '< 200');
  target('its last period against the second', memory.at(-1) / memory[1], '<= 1.1');
}

export async function endurance() {
  const { Queen: peak } = await contest('Node', EMPTY_JOBS, ['Queen']);
  console.log(`The peak is ${peak} jobs a second.`);
  await onPlainInstance({ workers: '' }, (instance) => watch(instance, peak / 2));
}
