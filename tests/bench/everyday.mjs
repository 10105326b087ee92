// The everyday load: single messages at a low rate, for consumers that keep up. It measures cost and wait instead of capacity.
//
//   QUEEN_BENCH_LOADS='^jobs|graphile'   only the loads whose names match this regular expression;
//                                        '^application' selects those of applications.mjs, and '^idle' those of idle_consumers.mjs
//   QUEEN_BENCH_RUNS (3)                 alternating runs behind each figure
//   QUEEN_BENCH_SECONDS (4)              of a run, after its warm-up; 60 for an idle consumer and at five jobs a second
//   QUEEN_BENCH_PROFILE=1                also prints each run's calls and time per message, by SQL function; this adds CPU time
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { APPLICATION_LOADS, byNamespace } from './applications.mjs';
import { checkCommits } from './disk/delay.mjs';
import { startProfile } from './function_profile.mjs';
import { IDLE_FIGURES, IDLE_LOADS, runIdle } from './idle_consumers.mjs';
import { BULLMQ_VERSION, bullmqJobs, GRAPHILE_VERSION, graphileJobs, installJobPeers } from './job_systems.mjs';
import { alterSystem, onPlainInstance, parts, WHOLE_MINUTE } from './measure.mjs';
import { RUNS, withSecondHost } from './patterns.mjs';
import { longPolls, PARTITIONS, pythonClient, queenctlWork, queenQueue } from './queen_clients.mjs';
import { compared, line, median, round } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';
import { Traffic } from './traffic.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {object} Load
 * @property {string} name
 * @property {keyof SERVERS} server
 * @property {(hosts: Instance[], queue: string) => Promise<import('./job_systems.mjs').JobSystem>} open
 * @property {number} [rate]
 * @property {boolean} [wholeMinute] its rate is so low that background work counts; see WHOLE_MINUTE
 * @property {number} [groups]
 * @property {import('./traffic.mjs').TrafficOptions} [traffic]
 * @property {number} [fill] messages that create its partitions before the warm-up
 * @property {Load} [peer] the load that it is compared with
 * @property {string} [title] of its row beside the peer
 * @property {boolean} [main] the part previous runs it by default */

export const EVERYDAY = { rate: 100, pythonRate: 50, consumers: 10, seconds: Number(process.env.QUEEN_BENCH_SECONDS || 4) };
export const EVERYDAY_FIGURES = { database: "PostgreSQL's CPU, ms", broker: "broker's CPU, ms", p50: 'median wait, ms', p99: '99th percentile, ms' };
const WARMUP_MESSAGES = 2 * PARTITIONS; // so that each of two hosts has written to every partition
const LEAST_MESSAGES = 50; // of a run, however low its rate is
const PROFILE = process.env.QUEEN_BENCH_PROFILE === '1';

/** Only PostgreSQL runs, so the peers do not pay for Queen's background work. @param {(host: Instance) => Promise<void>} body */
export const onPeerDatabase = (body) => onPlainInstance({ workers: 1, up: false }, async (instance) => {
  await installJobPeers();
  await run(path.join(checkout, 'deploy/private-postgres.sh'), ['start', instance.runDir], { env: instance.env });
  await checkCommits(instance);
  await body(instance);
});

/** The first host has the database. @satisfies {Record<string, (body: (...hosts: Instance[]) => Promise<void>) => Promise<void>>} */
const SERVERS = {
  'one worker': (body) => onPlainInstance({ workers: 1 }, body),
  'four workers': (body) => onPlainInstance({ workers: 4 }, body),
  'two hosts': (body) => onPlainInstance({ workers: 1 }, (first) => withSecondHost(first, (second) => body(first, second))),
  peers: onPeerDatabase,
};

/** @param {string} name @param {Parameters<typeof queenQueue>[2] & Partial<Load>} settings @returns {Load} */
const queen = (name, settings) => ({ name, server: 'one worker', ...settings, open: (hosts, queue) => queenQueue(hosts, queue, settings) });
const single = longPolls('batch=1'), autopilot = longPolls('autopilot=true'), jobs = { profile: 'jobs' };

/** @type {Load[]} */
export const EVERYDAY_LOADS = [
  queen('jobs, queenctl work', { client: queenctlWork, options: jobs, main: true }),
  queen('jobs, autopilot', { client: autopilot, options: jobs }),
  queen('jobs, batch=1', { client: single, options: jobs, main: true }),
  queen('ordered, autopilot', { client: autopilot, main: true }),
  queen('ordered, batch=1', { client: single, main: true }),
  { name: `graphile-worker ${GRAPHILE_VERSION}`, server: 'peers', open: ([host], schema) => graphileJobs(host, schema) },
  { name: `BullMQ ${BULLMQ_VERSION} on PostgreSQL`, server: 'peers', open: ([host], schema) => bullmqJobs(host, schema) },
  queen('ordered, Python defaults', { client: pythonClient('defaults'), rate: EVERYDAY.pythonRate }),
  queen('ordered, Python batch(1).partitions(1)', { client: pythonClient('single'), rate: EVERYDAY.pythonRate }),
  ...Object.entries({ jobs, ordered: {} }).flatMap(([kind, options]) => [
    queen(`${kind}, autopilot, four workers`, { client: autopilot, options, server: 'four workers' }),
    queen(`${kind}, autopilot, two hosts`, { client: autopilot, options, server: 'two hosts' }),
    queen(`${kind}, autopilot, three groups`, { client: autopilot, options, groups: 3 }),
  ]),
  queen('ordered, autopilot, by namespace', { client: byNamespace }),
  queen('ordered, autopilot, below a rateLimit', { client: autopilot, options: { rateLimit: { messages: 10 * EVERYDAY.rate, perSeconds: 1 } } }),
];

/** CPU ms so far, and the MiB of all parts. @param {Instance[]} hosts */
function used(hosts) {
  const { postgres, ...broker } = parts(...hosts);
  const sum = (/** @type {'cpu' | 'mib'} */ figure) => Object.values(broker).reduce((total, part) => total + part[figure], 0);
  return { database: 1000 * postgres.cpu, broker: 1000 * sum('cpu'), mib: postgres.mib + sum('mib') };
}

let queues = 0;

/** One run in a new queue. Resolves to EVERYDAY_FIGURES, with CPU time per delivery, and to `mib`.
 * @param {Load} load @param {Instance[]} hosts @param {number} seconds @returns {Promise<Record<string, number>>} */
export async function runEveryday({ name, open, rate = EVERYDAY.rate, wholeMinute, groups, traffic: options, fill = 0 }, hosts, seconds) {
  if (PROFILE) await alterSystem(hosts[0], { track_functions: 'all' });
  const traffic = new Traffic(await open(hosts, `everyday${queues++}`), { groups, ...options });
  return traffic.withConsumers(EVERYDAY.consumers, async () => {
    await traffic.fill(fill);
    await traffic.send(WARMUP_MESSAGES, EVERYDAY.rate);
    const messages = Math.max(rate * (wholeMinute ? WHOLE_MINUTE : seconds), LEAST_MESSAGES);
    if (wholeMinute) await traffic.send(messages, rate); // autovacuum catches up with earlier loads
    traffic.takeWaits();
    const printProfile = PROFILE ? await startProfile(hosts[0]) : undefined;
    const before = used(hosts);
    await traffic.send(messages, rate);
    const after = used(hosts), { count, p50, p99 } = traffic.takeWaits();
    await printProfile?.(name, count);
    return { database: (after.database - before.database) / count, broker: (after.broker - before.broker) / count, p50, p99, mib: after.mib };
  });
}

/** @param {(keyof SERVERS)[]} names @param {(hosts: Record<string, Instance[]>) => Promise<void>} body @returns {Promise<void>} */
const onServers = ([name, ...others], body) => (
  name ? SERVERS[name]((...hosts) => onServers(others, (running) => body({ ...running, [name]: hosts }))) : body({}));

/** @typedef {Record<string, number>[]} Runs */

/** @param {Runs} runs @param {string} figure */
const typical = (runs, figure) => round(median(runs.map((figures) => figures[figure])));

/** @param {Load} load @param {Runs} runs */
function reportAlone({ name, server }, runs) {
  const cell = (/** @type {string} */ figure) => (figure === 'broker' && server === 'peers' ? 'no broker' : typical(runs, figure));
  line('Everyday', ['load', ...Object.values(EVERYDAY_FIGURES)], [name, ...Object.keys(EVERYDAY_FIGURES).map(cell)]);
}

/** @param {Load} load @param {Runs} runs @param {Runs} peerRuns */
function reportBesidePeer({ title }, runs, peerRuns) {
  const { database, broker, p50, p99 } = EVERYDAY_FIGURES;
  line('Applications', ['load', database, 'with graphile-worker', 'ratio', broker, p50, p99, "graphile-worker's median wait, ms"], [
    title, ...compared(runs.map((figures, i) => [figures.database, peerRuns[i].database])),
    ...['broker', 'p50', 'p99'].map((figure) => typical(runs, figure)), typical(peerRuns, 'p50')]);
}

/** Loads that have the same peer share its runs. @param {Load[]} loads */
async function measureLoads(loads) {
  /** @type {Map<Load, Runs>} */
  const runs = new Map(loads.flatMap((load) => (load.peer ? [load, load.peer] : [load])).map((load) => [load, []]));
  await onServers([...new Set([...runs.keys()].map(({ server }) => server))], async (hosts) => {
    const measure = async (/** @type {Load} */ load) => runs.get(load).push(await runEveryday(load, hosts[load.server], EVERYDAY.seconds));
    for (let i = 0; i < RUNS; i++) {
      for (const load of runs.keys()) if (!load.wholeMinute) await measure(load);
      await Promise.all([...runs.keys()].filter((load) => load.wholeMinute).map(measure)); // one on each server, at the machine's same pace
    }
  });
  for (const load of loads) (load.peer ? reportBesidePeer : reportAlone)(load, runs.get(load), runs.get(load.peer));
}

/** @param {import('./idle_consumers.mjs').IdleLoad} load */
async function measureIdle(load) {
  const runs = [];
  for (let i = 0; i < RUNS; i++) runs.push(await runIdle(load));
  for (const row of Object.keys(runs[0])) {
    line('Idle', ['consumer', IDLE_FIGURES.database, IDLE_FIGURES.without, IDLE_FIGURES.ratio],
      [row, ...compared(runs.map((rows) => [rows[row].database, rows[row].without]))]);
  }
}

export async function everyday() {
  const tables = [EVERYDAY_LOADS, APPLICATION_LOADS, IDLE_LOADS];
  const [alone, applications, idle] = tables.map((loads) => loads.filter(({ name }) => isSelected(name)));
  if (alone.length + applications.length + idle.length === 0) {
    throw new Error(`no load matches ${LOAD_PATTERN}; the loads are:\n${tables.flat().map(({ name }) => name).join('\n')}`);
  }
  await measureLoads(alone);
  await measureLoads(applications);
  for (const load of idle) await measureIdle(load);
}
