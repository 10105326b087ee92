// What idle tasks cost Django's worker and PostgreSQL, with QUEUE_PER_TASK. One task gets all the jobs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Jobs } from '../../app/clients/node/index.mjs';
import { pythonWith } from '../clients/venv.mjs';
import { checkout } from '../lib/instance.mjs';
import { sleep } from '../lib/wait.mjs';
import { onPlainInstance, parts } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { usage } from './usage.mjs';

const TASK_COUNTS = [1, 30, 200];
const PROCESSES = 2;
const JOBS_IN_A_RUN = 1000;
const WARM_UP_JOBS = 200;
const IDLE_SECONDS = 10; // One interval of the worker's heartbeat.
const HEADER = ['tasks', 'jobs/s', 'ratio to one task', 'worker, CPU ms/job', 'idle worker, CPU ms/s', 'idle PostgreSQL, CPU ms/s'];

/** @typedef {import('../lib/instance.mjs').Instance} Instance */

/** @param {string} url @param {number} taskCount */
async function startWorker(url, taskCount) {
  const python = await pythonWith('django');
  const args = [`${checkout}/tests/bench/libraries/django_site.py`, 'queen_worker', `--processes=${PROCESSES}`];
  const env = {
    ...process.env,
    QUEEN_URL: url,
    TASK_COUNT: String(taskCount),
    PYTHONPATH: `${checkout}/app/clients/python`,
  };
  return spawn(python, args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
}

/** Adds a backlog, and measures by the broker's clock when its first and its last job end.
 * @param {string} url @param {number} count @returns {Promise<number>} jobs a second */
async function rateOf(url, count) {
  const task = new Jobs({ url }).define('default.__main__.task0');
  const added = await task.addMany(Array(count).fill({ payload: { args: [], kwargs: {} } }));
  const ends = [];
  for (const { id } of [added[0], added.at(-1)]) {
    const job = await task.wait(id);
    if (job?.state !== 'completed') throw new Error(`a job is ${job?.state}: ${job?.lastError}`);
    ends.push(Date.parse(job.endedAt));
  }
  return (1000 * count) / (ends[1] - ends[0]);
}

/** @param {Instance} instance @param {number} pid the worker's
 * @returns {Promise<number[]>} the CPU milliseconds a second of the worker, and of PostgreSQL */
async function idleCosts(instance, pid) {
  const sample = () => [usage([pid]).cpu, parts(instance).postgres.cpu];
  const before = sample();
  await sleep(IDLE_SECONDS * 1000);
  return sample().map((seconds, i) => round((1000 * (seconds - before[i])) / IDLE_SECONDS, 2));
}

/** @param {Instance} instance @param {number} taskCount */
async function measure(instance, taskCount) {
  const worker = await startWorker(instance.url, taskCount);
  const ended = once(worker, 'exit');
  try {
    await rateOf(instance.url, WARM_UP_JOBS);
    const cpuBefore = usage([worker.pid]).cpu;
    const rates = [];
    for (let run = 0; run < RUNS; run++) rates.push(await rateOf(instance.url, JOBS_IN_A_RUN));
    const msPerJob = (1000 * (usage([worker.pid]).cpu - cpuBefore)) / (RUNS * JOBS_IN_A_RUN);
    return { rate: median(rates), msPerJob, idle: await idleCosts(instance, worker.pid) };
  } finally {
    worker.kill('SIGTERM');
    await ended;
  }
}

export const django = () => onPlainInstance({ workers: '' }, async (instance) => {
  let rateWithOneTask;
  for (const taskCount of TASK_COUNTS) {
    const { rate, msPerJob, idle } = await measure(instance, taskCount);
    rateWithOneTask ??= rate;
    line("Django's worker", HEADER, [taskCount, round(rate), showRatio(rate / rateWithOneTask), round(msPerJob, 2), ...idle]);
  }
});
