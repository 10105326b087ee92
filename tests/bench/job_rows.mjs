// Queues of the profile "jobs" under the load generator: against the previous build, with retries, and under an open snapshot.
import { hold } from '../lib/hold.mjs';
import { ackOf, wide } from '../lib/jobs.mjs';
import { Queen } from '../lib/queen.mjs';
import { asArguments, configure, generate, onPlainInstance } from './measure.mjs';
import { RUNS, SNAPSHOT_SECONDS } from './patterns.mjs';
import { previousBuild } from './previous_build.mjs';
import { compared, line } from './report.mjs';
import { withDelayedStandby } from './standby.mjs';

const BACKLOG = 30000;  // jobs that are worked off one at a time
const BATCHED = 100000; // and in batches
const RETRIES = 20000;

/** @typedef {import('../lib/instance.mjs').Instance} Instance */

let queues = 0;

/** A new job queue, as the load generator names it. @param {Instance} instance */
async function jobQueue(instance) {
  const prefix = `jobs${queues++}`;
  await configure(instance, `${prefix}-0`, { profile: 'jobs', retryDelay: 0 });
  return prefix;
}

/** Messages a second of all hosts, which share the connections. @param {Instance[]} hosts @param {Record<string, string | number>} options */
async function rate(hosts, options) {
  const reports = await Promise.all(hosts.map(({ port }) =>
    generate(asArguments({ port, jobs: 1, warmup: 0, connections: 64 / hosts.length, ...options }))));
  if (reports.some((report) => report.loadgen.errors > 0)) throw new Error(`requests failed under --scenario ${options.scenario}`);
  return reports.reduce((sum, report) => sum + report[options.scenario === 'push' ? 'push' : 'ack'].msgs_per_s, 0);
}

/** @type {(host: Instance, prefix: string, count: number) => Promise<number>} */
const fill = (host, prefix, count) => rate([host], { prefix, scenario: 'push', messages: 100, connections: 8, expect: count, seconds: 600 });

/** @type {(hosts: Instance[], prefix: string, expect: number, seconds: number) => Promise<number>} */
const singly = (hosts, prefix, expect, seconds) => rate(hosts, { prefix, scenario: 'drain', batch: 1, expect, seconds });

/** @param {Instance[]} hosts @param {number} seconds @returns {Promise<Record<string, number>>} */
async function loads(hosts, seconds) {
  const [pushed, single, batched] = [await jobQueue(hosts[0]), await jobQueue(hosts[0]), await jobQueue(hosts[0])];
  const push = await rate(hosts, { prefix: pushed, scenario: 'push', seconds });
  await fill(hosts[0], single, BACKLOG);
  const one = await singly(hosts, single, BACKLOG, seconds);
  const filled = await fill(hosts[0], batched, BATCHED);
  const drained = await rate([hosts[0]], { prefix: batched, scenario: 'drain', batch: 100, connections: 8, expect: BATCHED, seconds: 600 });
  return { 'push 1': push, 'one job to a pop': one, 'push 100': filled, 'pop 100': drained, 'push and work off in batches': 1 / (1 / filled + 1 / drained) };
}

/** @typedef {(build: {env?: object}, body: (hosts: Instance[]) => Promise<Record<string, number>>) => Promise<Record<string, number>>} Setup */

/** @type {Record<string, Setup>} */
const SETUPS = {
  'one host': (build, body) => onPlainInstance({ ...build, workers: '' }, (/** @type {Instance} */ host) => body([host])),
  'four workers': (build, body) => onPlainInstance({ ...build, workers: 4 }, (/** @type {Instance} */ host) => body([host])),
  'two hosts': (build, body) => onPlainInstance({ ...build, workers: '' }, (/** @type {Instance} */ first) => onPlainInstance(
    { ...build, workers: '', env: { ...build.env, QUEEN_DATABASE_URL: `host='${first.runDir}/postgres' user=queen dbname=queen` } },
    (/** @type {Instance} */ second) => body([first, second]))),
  'delayed standby': (build, body) => withDelayedStandby((url) => onPlainInstance(
    { ...build, workers: '', env: { ...build.env, QUEEN_DATABASE_URL: url } }, (/** @type {Instance} */ host) => body([host]))),
};

/** @param {string} load @param {number[][]} pairs each with the figure and its reference */
function report(load, pairs) {
  line('Job queues', ['load', 'jobs/s', 'reference', 'ratio'], [load, ...compared(pairs)]);
}

/** @param {string[]} setups @returns {(context: {seconds: number}) => Promise<void>} */
const againstPrevious = (setups) => async ({ seconds }) => {
  const before = await previousBuild();
  for (const setup of setups) {
    /** @type {Record<string, number>[][]} */
    const runs = [];
    for (let i = 0; i < RUNS; i++) {
      runs.push([await SETUPS[setup]({}, (hosts) => loads(hosts, seconds)), await SETUPS[setup](before, (hosts) => loads(hosts, seconds))]);
    }
    for (const load of Object.keys(runs[0][0])) report(`${load}, ${setup}, against the previous build`, runs.map((pair) => pair.map((run) => run[load])));
  }
};

/** Lets every job of a queue fail once. @param {Instance} host @param {string} prefix */
async function failAll(host, prefix) {
  const queen = new Queen(host), batches = [];
  for (let answer; (answer = await queen.pop(`${prefix}-0`, { consumerGroup: 'bench', ...wide(1000) })).status === 200;) batches.push(answer.json.messages);
  for (const batch of batches) await queen.ackBatch(batch.map((/** @type {any} */ m) => ackOf(m, 'failed', { consumerGroup: undefined })), 'bench');
  queen.close();
}

/** @param {{seconds: number}} context */
const retries = ({ seconds }) => onPlainInstance({ workers: '' }, async (/** @type {Instance} */ host) => {
  const pairs = [];
  for (let i = 0; i < RUNS; i++) {
    const [failed, fresh] = [await jobQueue(host), await jobQueue(host)];
    for (const prefix of [failed, fresh]) await fill(host, prefix, RETRIES);
    await failAll(host, failed);
    pairs.push([await singly([host], failed, RETRIES, seconds), await singly([host], fresh, RETRIES, seconds)]);
  }
  report('retries, against first deliveries', pairs);
});

/** @param {{seconds: number}} context */
const snapshot = ({ seconds }) => onPlainInstance({ workers: '' }, (/** @type {Instance} */ held) => onPlainInstance({ workers: '' }, async (/** @type {Instance} */ plain) => {
  const [heldQueue, plainQueue] = [await jobQueue(held), await jobQueue(plain)], pairs = [];
  /** @type {(host: Instance, prefix: string, most: number) => Promise<number>} */
  const cycle = (host, prefix, most) => fill(host, prefix, BACKLOG).then(() => singly([host], prefix, BACKLOG, most));
  const release = await hold(held, 'set transaction isolation level repeatable read; select from queen.queues');
  try {
    for (const end = Date.now() + 1000 * SNAPSHOT_SECONDS[0]; Date.now() < end;) await cycle(held, heldQueue, 60);
    await cycle(plain, plainQueue, seconds);
    for (let i = 0; i < RUNS; i++) pairs.push([await cycle(held, heldQueue, seconds), await cycle(plain, plainQueue, seconds)]);
  } finally {
    await release();
  }
  report(`one job to a pop, ${SNAPSHOT_SECONDS[0]} s into an open snapshot, against none`, pairs);
}));

export const jobRows = {
  'jobs-previous': againstPrevious(['one host']),
  'jobs-setups': againstPrevious(Object.keys(SETUPS).slice(1)),
  'jobs-retries': retries,
  'jobs-snapshot': snapshot,
};
