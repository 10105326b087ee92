// The time from the start of a worker's process to its first job, when it has many tasks.
import { Jobs } from '../../app/clients/node/index.mjs';
import { startProcess } from './libraries/process.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median } from './report.mjs';

const TASKS = 200;
const SCRIPTS = { Node: 'many_tasks.mjs', Python: 'many_tasks.py' };
const STARTS = [
  { title: 'new queues', goalSeconds: 8 },
  { title: 'restart', goalSeconds: 3 },
];

export const WORKER_START = `start with ${TASKS} tasks`;

/** The job waits in the last task's queue.
 * @param {string} script @param {string} url @returns {Promise<number>} */
async function secondsToFirstJob(script, url) {
  const names = Array.from({ length: TASKS }, (_, n) => `task${n}`);
  await new Jobs({ url }).define(names.at(-1)).add(null);
  const worker = await startProcess(script);
  const began = performance.now();
  try {
    await worker.ask({ url, names });
    return (performance.now() - began) / 1000;
  } finally {
    await worker.end();
  }
}

/** @param {keyof SCRIPTS} language */
export async function workerStart(language) {
  const starts = STARTS.map((start) => ({ ...start, seconds: [] }));
  for (let run = 0; run < RUNS; run++) {
    await onPlainInstance({ workers: '' }, async ({ url }) => {
      for (const { seconds } of starts) seconds.push(await secondsToFirstJob(SCRIPTS[language], url));
    });
  }
  for (const { title, seconds, goalSeconds } of starts) {
    line(`A worker's ${WORKER_START}`, ['language', 'start', 'first job, s', 'goal, s'],
      [language, title, Number(median(seconds).toFixed(2)), goalSeconds]);
  }
}
