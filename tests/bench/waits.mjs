// How long arriving jobs wait for their handler, with Queen and with graphile-worker. Both get the same arrivals and durations.
//
//   QUEEN_BENCH_LOADS=mixed   only the loads whose names match this regular expression: mixed, random or single
//   QUEEN_BENCH_RUNS (3)      alternating runs behind each figure
//   QUEEN_BENCH_SECONDS (4)   of a run, after its warm-up
//   QUEEN_BENCH_PREVIOUS      another build, which takes its turns as a third system
import { random } from '../lib/random.mjs';
import { sleep, until } from '../lib/wait.mjs';
import { bareClient } from './bare_http.mjs';
import { onPeerDatabase } from './everyday.mjs';
import { graphileJobs, queenJobs } from './job_systems.mjs';
import { failsOnce, isSlow, JOB_LOAD } from './jobs.mjs';
import { configure, onPlainInstance, parts } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { previousBuild } from './previous_build.mjs';
import { longPolls, queenctlWork } from './queen_clients.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {import('./job_systems.mjs').JobSystem} JobSystem
 * @typedef {{dueMs: number, handlerMs: number, fails?: boolean}} Plan of one job; dueMs counts from the start of its phase
 * @typedef {{added: number, started: number, ended: number}} Times of one job, in ms
 * @typedef {object} Load
 * @property {string} name
 * @property {number} rate jobs a second
 * @property {number} perPush
 * @property {number} slots
 * @property {(count: number, spanMs: number, seed: number) => Plan[]} plan
 * @property {(host: Instance, queue: string) => Promise<JobSystem>} queen
 * @property {number} [localQueue] of graphile-worker */

export const WAITS = { seconds: Number(process.env.QUEEN_BENCH_SECONDS || 4), warmupSeconds: 2, meanHandlerMs: 80 };
export const WAIT_FIGURES = { p50: 'median, ms', p99: '99th percentile, ms', database: "PostgreSQL's CPU, ms", emptySlot: 'empty slot, ms', generator: "generator's CPU, ms" };
const PEER = 'graphile-worker';
const DRAIN_LIMIT_MS = 120_000;

/** @type {Load['plan']} */
export const evenly = (count, spanMs) => Array.from({ length: count }, (_, n) => ({ dueMs: n * spanMs / count, handlerMs: 0 }));

/** @type {Load['plan']} */
const mixed = (...phase) => evenly(...phase).map(({ dueMs }, n) => ({ dueMs, handlerMs: isSlow(n) ? JOB_LOAD.slowMs : JOB_LOAD.quickMs, fails: failsOnce(n) }));

/** Poisson arrivals and exponential durations, scaled so that every seed gives the same amount of work. @type {Load['plan']} */
export function randomly(count, spanMs, seed) {
  const source = random(seed), shares = () => Array.from({ length: count }, () => (source.below(1e6) + 0.5) / 1e6);
  const lengths = shares().map((share) => -Math.log(share)), scale = WAITS.meanHandlerMs * count / lengths.reduce((a, b) => a + b);
  return shares().sort((a, b) => a - b).map((share, n) => ({ dueMs: share * spanMs, handlerMs: scale * lengths[n] }));
}

/** @param {import('./queen_clients.mjs').Client} client @returns {Load['queen']} */
const jobQueue = (client) => async (host, queue) => {
  const { post, close } = bareClient(host.port);
  await configure(host, queue, { profile: 'jobs' });
  return {
    add: (jobs) => post('/api/v1/push', { items: jobs.map((payload) => ({ queue, payload })) }),
    async consume(consumers, handle) {
      const stop = await client({ hosts: [host], queue, group: 'group', consumers, handle });
      return () => stop().finally(close);
    },
  };
};

/** @type {Load[]} */
const LOADS = [
  { name: '120 single jobs a second', rate: 120, perPush: 1, slots: 10, plan: evenly, queen: jobQueue(longPolls('autopilot=true')) },
  { name: '100 random arrivals a second', rate: 100, perPush: 1, slots: 10, plan: randomly, queen: jobQueue(queenctlWork) },
  { name: '500 mixed jobs a second', rate: 500, perPush: 5, slots: JOB_LOAD.consumers, plan: mixed, queen: (host, queue) => queenJobs(host, queue, {}), localQueue: 500 },
];

/** How long slots stayed empty between two jobs although a job was waiting. Each job takes the slot that has been empty longest.
 * @param {Times[]} jobs that each ran once @param {number} slots @returns {number[]} ms */
export function emptySlots(jobs, slots) {
  const [added, started, ended] = ['added', 'started', 'ended'].map((event) => jobs.map((job) => job[event]).sort((a, b) => a - b));
  return started.flatMap((at, i) => (i >= slots && added[i] <= ended[i - slots] ? [at - ended[i - slots]] : []));
}

/** CPU ms so far. The generator is this process, which also has the handlers. @param {Instance} host */
function used(host) {
  const generator = () => Object.values(process.cpuUsage()).reduce((a, b) => a + b) / 1000;
  return { generatorBefore: generator(), database: 1000 * parts(host).postgres.cpu, generatorAfter: generator() };
}

/** One run. Resolves to WAIT_FIGURES. @param {Load} load @param {JobSystem} system @param {Instance} host @param {number} seed */
export async function runLoad({ rate, perPush, slots, plan }, system, host, seed) {
  /** @type {(Plan & Partial<Times>)[]} */
  const jobs = [];
  let failure;
  async function allHave(/** @type {keyof Times} */ event) {
    await until(() => failure || jobs.every((job) => job[event]), `all jobs have ${event}`, DRAIN_LIMIT_MS);
    if (failure) throw failure;
  }
  async function send(/** @type {number} */ seconds) {
    const phase = plan(Math.ceil(rate * seconds), 1000 * seconds, seed), began = performance.now();
    for (let i = 0; i < phase.length && !failure; i += perPush) {
      const earlyMs = began + phase[i].dueMs - performance.now();
      if (earlyMs > 0) await sleep(earlyMs);
      const payloads = phase.slice(i, i + perPush).map((job) => ({ n: jobs.push({ ...job, added: performance.now() }) - 1 }));
      system.add(payloads).catch((error) => (failure ??= error));
    }
    await allHave('started');
    return jobs.slice(-phase.length);
  }
  const stop = await system.consume(slots, async ({ n }) => {
    const job = jobs[n], first = !job.started;
    job.started ??= performance.now();
    if (job.handlerMs > 0) await sleep(Math.round(job.handlerMs));
    if (first && job.fails) throw new Error('the first try fails');
    job.ended = performance.now();
  });
  try {
    await send(WAITS.warmupSeconds); // its retries fall into the measurement, and make up for those that follow it
    const before = used(host), measured = await send(WAITS.seconds), after = used(host);
    await allHave('ended');
    const waits = measured.map((job) => job.started - job.added).sort((a, b) => a - b);
    const holdsSlotsOnce = measured.every((job) => job.handlerMs > 0 && !job.fails);
    return {
      p50: median(waits), p99: waits[Math.floor(0.99 * waits.length)], emptySlot: holdsSlotsOnce ? median(emptySlots(measured, slots)) : undefined,
      database: (after.database - before.database) / waits.length, generator: (after.generatorBefore - before.generatorAfter) / waits.length,
    };
  } finally {
    await stop();
  }
}

/** @param {string} load @param {Record<string, Record<string, number | undefined>[]>} runs by system */
function report(load, runs) {
  const typical = (/** @type {string} */ system) => Object.keys(WAIT_FIGURES).map((figure) => round(median(runs[system].flatMap((run) => run[figure] ?? []))));
  const row = (/** @type {unknown[]} */ ...cells) => line('Waits of jobs', ['load', 'system', ...Object.values(WAIT_FIGURES), 'median of each run, ms'], [load, ...cells]);
  const [ours, ...others] = Object.keys(runs);
  for (const system of [ours, ...others]) row(system, ...typical(system).map((figure) => figure || '–'), runs[system].map(({ p50 }) => round(p50)).join(' '));
  for (const other of others) row(`${ours} / ${other}`, ...typical(other).map((theirs, i) => typical(ours)[i] / theirs).map((ratio) => (ratio ? showRatio(ratio) : '–')));
}

/** @param {Load[]} loads @param {Record<string, Instance>} hosts by system */
async function alternate(loads, hosts) {
  let queues = 0;
  for (const load of loads) {
    const turns = Object.entries(hosts), runs = Object.fromEntries(turns.map(([name]) => [name, []]));
    for (let seed = 1; seed <= RUNS; seed++, turns.reverse()) {
      for (const [name, host] of turns) {
        const queue = `waits${queues++}`;
        const system = await (name === PEER ? graphileJobs(host, queue, { localQueue: load.localQueue }) : load.queen(host, queue));
        runs[name].push(await runLoad(load, system, host, seed));
      }
    }
    report(load.name, runs);
  }
}

/** Each system has a PostgreSQL of its own, so that none pays for another's background work. */
export async function waits() {
  const loads = LOADS.filter(({ name }) => isSelected(name));
  if (loads.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; the loads are:\n${LOADS.map(({ name }) => name).join('\n')}`);
  await onPeerDatabase((peer) => onPlainInstance({ workers: '' }, async (/** @type {Instance} */ current) => {
    const hosts = { Queen: current, [PEER]: peer };
    if (!process.env.QUEEN_BENCH_PREVIOUS) return alternate(loads, hosts);
    return onPlainInstance({ ...await previousBuild(), workers: '' }, (/** @type {Instance} */ previous) => alternate(loads, { ...hosts, previous }));
  }));
}
