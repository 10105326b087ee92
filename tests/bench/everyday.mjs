// The everyday load: single messages at a low rate, for consumers that keep up. It measures cost and wait instead of capacity.
//
//   QUEEN_BENCH_LOADS='^jobs|graphile'   only the loads whose names match this regular expression
//   QUEEN_BENCH_RUNS (3)                 alternating runs behind each figure
//   QUEEN_BENCH_SECONDS (4)              of a run, after its warm-up
//   QUEEN_BENCH_PROFILE=1                also prints each run's calls and time per message, by SQL function; this adds CPU time
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { startProfile } from './function_profile.mjs';
import { BULLMQ_VERSION, bullmqJobs, GRAPHILE_VERSION, graphileJobs, installJobPeers } from './job_systems.mjs';
import { alterSystem, onPlainInstance, parts } from './measure.mjs';
import { RUNS, withSecondHost } from './patterns.mjs';
import { longPolls, PARTITIONS, pythonClient, queenctlWork, queenQueue } from './queen_clients.mjs';
import { line, median, round } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';
import { Traffic } from './traffic.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {object} Load
 * @property {string} name
 * @property {keyof SERVERS} server
 * @property {(hosts: Instance[], queue: string) => Promise<import('./job_systems.mjs').JobSystem>} open
 * @property {number} [rate]
 * @property {number} [groups]
 * @property {boolean} [main] the part previous runs it by default */

export const EVERYDAY = { rate: 100, pythonRate: 50, consumers: 10, seconds: Number(process.env.QUEEN_BENCH_SECONDS || 4) };
export const EVERYDAY_FIGURES = { database: "PostgreSQL's CPU, ms", broker: "broker's CPU, ms", p50: 'median wait, ms', p99: '99th percentile, ms' };
const WARMUP_MESSAGES = 2 * PARTITIONS; // so that each of two hosts has written to every partition
const PROFILE = process.env.QUEEN_BENCH_PROFILE === '1';

/** The first host has the database. @satisfies {Record<string, (body: (...hosts: Instance[]) => Promise<void>) => Promise<void>>} */
const SERVERS = {
  'one worker': (body) => onPlainInstance({ workers: 1 }, body),
  'four workers': (body) => onPlainInstance({ workers: 4 }, body),
  'two hosts': (body) => onPlainInstance({ workers: 1 }, (first) => withSecondHost(first, (second) => body(first, second))),
  // Only PostgreSQL runs, so the peers do not pay for Queen's background work.
  peers: (body) => onPlainInstance({ workers: 1, up: false }, async (instance) => {
    await installJobPeers();
    await run(path.join(checkout, 'deploy/private-postgres.sh'), ['start', instance.runDir], { env: instance.env });
    await body(instance);
  }),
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
  queen('ordered, autopilot, by namespace', { client: longPolls('autopilot=true', (queue) => `pop?namespace=${queue}&`) }),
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
export async function runEveryday({ name, open, rate = EVERYDAY.rate, groups }, hosts, seconds) {
  if (PROFILE) await alterSystem(hosts[0], { track_functions: 'all' });
  const traffic = new Traffic(await open(hosts, `everyday${queues++}`), rate, groups);
  return traffic.withConsumers(EVERYDAY.consumers, async () => {
    await traffic.send(WARMUP_MESSAGES);
    traffic.takeWaits();
    const printProfile = PROFILE ? await startProfile(hosts[0]) : undefined;
    const before = used(hosts);
    await traffic.send(rate * seconds);
    const after = used(hosts), { count, p50, p99 } = traffic.takeWaits();
    await printProfile?.(name, count);
    return { database: (after.database - before.database) / count, broker: (after.broker - before.broker) / count, p50, p99, mib: after.mib };
  });
}

/** @param {(keyof SERVERS)[]} names @param {(hosts: Record<string, Instance[]>) => Promise<void>} body @returns {Promise<void>} */
const onServers = ([name, ...others], body) => (
  name ? SERVERS[name]((...hosts) => onServers(others, (running) => body({ ...running, [name]: hosts }))) : body({}));

export async function everyday() {
  const loads = EVERYDAY_LOADS.filter(({ name }) => isSelected(name));
  if (loads.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; the loads are:\n${EVERYDAY_LOADS.map(({ name }) => name).join('\n')}`);
  /** @type {Map<Load, Record<string, number>[]>} */
  const runs = new Map(loads.map((load) => [load, []]));
  await onServers([...new Set(loads.map(({ server }) => server))], async (hosts) => {
    for (let i = 0; i < RUNS; i++) {
      for (const [load, own] of runs) own.push(await runEveryday(load, hosts[load.server], EVERYDAY.seconds));
    }
  });
  for (const [{ name, server }, own] of runs) {
    const cell = (/** @type {string} */ figure) => (figure === 'broker' && server === 'peers' ? 'no broker' : round(median(own.map((figures) => figures[figure]))));
    line('Everyday', ['load', ...Object.values(EVERYDAY_FIGURES)], [name, ...Object.keys(EVERYDAY_FIGURES).map(cell)]);
  }
}
