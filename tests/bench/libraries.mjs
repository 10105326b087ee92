// The rates of the Node and Python workers with their defaults, beside other job libraries on the same PostgreSQL.
//
//   QUEEN_BENCH_LOADS='Node, empty'   only the loads whose names match this regular expression
//   QUEEN_BENCH_SECONDS (4)           of a run of empty jobs; mixed ones take three times as long
import path from 'node:path';
import { pythonWith } from '../clients/venv.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { sleep, until } from '../lib/wait.mjs';
import { databaseOf, GRAPHILE_VERSION, graphileJobs, installJobPeers, PG_BOSS_VERSION } from './job_systems.mjs';
import { addBacklog, JOB_LOAD, runMixed } from './jobs.mjs';
import { packageJobs, pgBossJobs } from './library_systems.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { compared, line } from './report.mjs';
import { isSelected } from './selection.mjs';

export const LIBRARY_LOAD = { concurrency: 10, jobs: 20000, localQueue: 100 };
export const secondsOf = (/** @type {boolean} */ mixed) => Number(process.env.QUEEN_BENCH_SECONDS || 4) * (mixed ? 3 : 1);

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {(instance: Instance, name: string, mixed: boolean) => Promise<number>} Rate jobs that start for the first time, per second */

/** @type {(open: (instance: Instance, name: string) => Promise<import('./job_systems.mjs').JobSystem>) => Rate} */
const inNode = (open) => async (instance, name, mixed) => {
  const system = await open(instance, name), started = new Set();
  await addBacklog(system, LIBRARY_LOAD.jobs);
  await instance.psql('analyze');
  let began = 0, finish = () => {};
  const rate = new Promise((resolve) => (finish = () => resolve(1000 * started.size / (performance.now() - began))));
  const stop = await system.consume(LIBRARY_LOAD.concurrency, async ({ n }) => {
    const first = !started.has(n);
    began ||= performance.now();
    if (started.add(n).size === LIBRARY_LOAD.jobs) finish();
    if (mixed) await runMixed(n, first);
  });
  await until(() => began, 'the first job starts');
  sleep(began + 1000 * secondsOf(mixed) - performance.now()).then(finish);
  return rate.finally(stop);
};

/** @type {(system: string) => Rate} */
const inPython = (system) => async ({ url, runDir }, name, mixed) => {
  const load = JSON.stringify({ ...JOB_LOAD, ...LIBRARY_LOAD, seconds: secondsOf(mixed), system, name, mixed, url, database: databaseOf(runDir) });
  const env = { ...process.env, PYTHONPATH: path.join(checkout, 'app/clients/python') };
  return Number(await run(await pythonWith('procrastinate'), ['-B', path.join(checkout, 'tests/bench/python_workers.py'), load], { env }));
};

/** @type {Record<string, Record<string, Rate>>} */
const SYSTEMS = {
  Node: {
    Queen: inNode(packageJobs),
    [`graphile-worker ${GRAPHILE_VERSION}`]: inNode(graphileJobs),
    'graphile-worker, tuned': inNode((instance, name) => graphileJobs(instance, name, { localQueue: LIBRARY_LOAD.localQueue })),
    [`pg-boss ${PG_BOSS_VERSION}`]: inNode((instance, name) => pgBossJobs(instance, name, { tuned: false })),
    'pg-boss, tuned': inNode(pgBossJobs),
  },
  Python: { Queen: inPython('queen'), 'Procrastinate 3.10.0': inPython('procrastinate') },
};

/** @param {Instance} instance @param {string} load @param {Record<string, Rate>} systems @param {boolean} mixed */
async function alternate(instance, load, systems, mixed) {
  const turns = Object.entries(systems), runs = [];
  for (let i = 0; i < RUNS; i++, turns.reverse()) {
    runs[i] = {};
    for (const [turn, [system, rate]] of turns.entries()) runs[i][system] = await rate(instance, `run${i}_${turn}`, mixed);
  }
  for (const peer of Object.keys(systems).slice(1)) {
    const [ours, theirs, ratio] = compared(runs.map((rates) => [rates.Queen, rates[peer]]));
    line('Libraries', ['load', 'Queen, jobs/s', 'other library', 'its jobs/s', 'ratio'], [load, ours, peer, theirs, ratio]);
  }
}

export async function libraries() {
  await installJobPeers();
  const { warn } = console;
  console.warn = (text) => String(text).includes('the first try fails') || warn(text);
  for (const [language, systems] of Object.entries(SYSTEMS)) {
    for (const kind of ['empty', 'mixed']) {
      const load = `${language}, ${kind}`;
      if (isSelected(load)) await onPlainInstance({ workers: '' }, (/** @type {Instance} */ instance) => alternate(instance, load, systems, kind === 'mixed'));
    }
  }
}
