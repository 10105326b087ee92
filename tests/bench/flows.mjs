// Flows with the Node package, beside the group concurrency and the flows of pg-boss.
//
//   QUEEN_BENCH_LOADS=keys   only the loads whose names match this regular expression
import { sleep, until } from '../lib/wait.mjs';
import { onPeerDatabase } from './everyday.mjs';
import { PG_BOSS_VERSION } from './job_systems.mjs';
import { addBacklog, jobsFrom } from './jobs.mjs';
import { pgBossJobs, taskJobs } from './library_systems.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round } from './report.mjs';
import { isSelected } from './selection.mjs';
import { evenly, runLoad } from './waits.mjs';

const FLOW_LOAD = { slots: 10, concurrency: 3, patienceMs: 10_000 };
const { slots, concurrency, patienceMs } = FLOW_LOAD;
const BACKLOG = 100_000;

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {(keyOf?: (job: {n: number}) => string) => Promise<import('./library_systems.mjs').FlowSystem>} Open makes a new queue
 * @typedef {(open: Open, host: Instance) => Promise<Record<string, number>>} Load one run, with its figures by their titles */

/** Its runs share one backlog. @type {Load} */
async function secondCustomer(open, host) {
  const system = await open(({ n }) => (n < 0 ? 'second' : 'first')), started = new Map();
  let runs = 0;
  const began = performance.now();
  await addBacklog(system, BACKLOG);
  const addMs = (performance.now() - began) / BACKLOG;
  await host.psql('analyze');
  const stop = await system.consume(slots, async ({ n }) => {
    if (n < 0) started.set(n, performance.now());
    runs++;
    await sleep(100);
  });
  await until(() => runs >= 3 * concurrency, "the first customer's jobs run", 6 * patienceMs);
  const waits = [];
  for (let n = -1; n >= -RUNS; n--) {
    await sleep(Math.random() * 500); // to meet any moment of a system's polling
    const added = performance.now();
    await system.add([{ n }]);
    await until(() => started.has(n) || performance.now() - added > patienceMs, 'the job starts, or the time is up', 2 * patienceMs);
    waits.push((started.get(n) ?? Infinity) - added);
  }
  await stop();
  return { 'wait, ms': median(waits), 'bulk add of those, ms a job': addMs };
}

/** @type {Load} */
async function manyKeys(open, host) {
  const load = { rate: 100, perPush: 1, slots, plan: evenly };
  const plain = await runLoad(load, await open(), host, 1);
  const limited = await runLoad(load, await open(({ n }) => `customer-${n % 1000}`), host, 1);
  return { 'median wait, ms': limited.p50, "PostgreSQL's CPU, ms": limited.database, "PostgreSQL's CPU without keys, ms": plain.database };
}

/** @type {Load} */
async function finalJob(open) {
  const system = await open(), members = jobsFrom(0, 1000), ends = [];
  let started = 0;
  await system.fanIn(members, { n: -1 });
  const stop = await system.consume(slots, async ({ n }) => {
    if (n < 0) started = performance.now();
    else await sleep(10).then(() => ends.push(performance.now()));
  });
  await until(() => started, 'the final job starts', 6 * patienceMs).finally(stop);
  if (!(ends[members.length - 1] <= started)) throw new Error('the final job started early');
  return { "wait after the last one's end, ms": started - ends.at(-1) };
}

const LOADS = { '100 jobs a second over 1,000 keys': manyKeys, 'the final job of 1,000': finalJob, "one job behind another key's 100,000": secondCustomer };
const showFigure = (/** @type {number} */ figure) => (Number.isFinite(figure) ? round(figure) : `over ${patienceMs.toLocaleString('en-US')}`);

/** Each system has a PostgreSQL of its own, so that none pays for another's background work. */
export const flows = () => onPeerDatabase((peer) => onPlainInstance({ workers: '' }, async (/** @type {Instance} */ queen) => {
  let queues = 0;
  for (const [name, load] of Object.entries(LOADS).filter(([title]) => isSelected(title))) {
    const systems = [{ host: queen, make: taskJobs, runs: [] }, { host: peer, make: pgBossJobs, runs: [] }];
    for (let i = 0; i < (load === secondCustomer ? 1 : RUNS); i++) {
      for (const { host, make, runs } of systems) runs.push(await load((keyOf) => make(host, `flows${queues++}`, { limit: keyOf && { keyOf, concurrency } }), host));
    }
    for (const figure of Object.keys(systems[0].runs[0])) {
      line('Flows', ['load', 'figure', 'Queen', `pg-boss ${PG_BOSS_VERSION}, tuned`], [name, figure, ...systems.map(({ runs }) => showFigure(median(runs.map((run) => run[figure]))))]);
    }
  }
}));
