// One queue with QUEEN_BENCH_PARTITIONS idle partitions and three groups: its migration, loads, requests and administration.
import { randomInt, randomUUID } from 'node:crypto';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { Queen, sleep } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { buildRelease, skipWithout } from '../lib/release.mjs';
import { dashboardPages } from './dashboard_pages.mjs';
import { asArguments, generate, onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';

const RELEASE = 'f596b3d', VERSION = '0.2.0'; // whose schema idle_partitions.sql fills
const PARTITIONS = Number(process.env.QUEEN_BENCH_PARTITIONS || 1_000_000);
const BUSY = 100; // the first partitions
const PREFIX = 'customers';
const QUEUE = `${PREFIX}-0`;
const GROUPS = ['bench', 'billing', 'audit']; // the load generator consumes as the first
const MESSAGES_PER_SECOND = 4000; // sizes a run
const TIMEOUT_MS = 35_000; // longer than the broker's own limits
const OPERATION_MS = 320_000; // of one that takes steps; nginx waits for 330 s
const SLOW_MS = 2000; // a request that takes longer is not repeated

/** How long pushes are watched after an operation, which may leave work to the keeper. */
export const AFTERMATH_SECONDS = 2;

/** @typedef {number | string} Figure a measurement, or the reason why there is none */

/** @param {Figure} figure */
const failed = (figure) => typeof figure === 'string';

/** The first failure among the figures, or else their summary.
 * @param {Figure[]} figures @param {(values: number[]) => number} summary @returns {Figure} */
const summarize = (figures, summary) => figures.find(failed) ?? round(summary(figures));
const longest = (values) => values.reduce((a, b) => Math.max(a, b));

const idlePartition = () => `p${randomInt(BUSY, PARTITIONS)}`;

/** Resolves to the JSON of a successful answer, or null if it is empty.
 * @param {Queen} queen @param {string} method @param {string} target below /api/v1/ @param {object} [body] */
async function call(queen, method, target, body, timeoutMs = TIMEOUT_MS) {
  const answer = await queen.request(method, `/api/v1/${target}`, { body: JSON.stringify(body), signal: AbortSignal.timeout(timeoutMs) });
  if (answer.status === 204) return null;
  if (answer.status >= 300 || answer.json.success === false) throw new Error(`${method} ${target}: ${answer.status} ${answer.text}`);
  return answer.json;
}

/** @param {Queen} queen @param {string[]} partitions each gets one message */
async function push(queen, partitions) {
  const results = await call(queen, 'POST', 'push', { items: partitions.map((partition) => ({ queue: QUEUE, partition, payload: { total: 30 } })) });
  if (results.some(({ status }) => status !== 'queued')) throw new Error(`push: ${JSON.stringify(results)}`);
}

/** @param {() => Promise<Figure>} measurement @returns {Promise<Figure>} */
async function attempt(measurement) {
  try {
    return await measurement();
  } catch (error) {
    console.error(error.message);
    // The broker answers outcome_unknown when a write outlasts its deadline.
    return error.name === 'AbortError' || /: 503 .*"(timeout|outcome_unknown)"/.test(error.message) ? 'timed out' : 'failed';
  }
}

/** @param {() => Promise<unknown>} action @returns {Promise<Figure>} milliseconds */
const timed = (action) => attempt(async () => {
  const started = performance.now();
  await action();
  return performance.now() - started;
});

/** @param {string} kind @param {string} title @param {() => Promise<Figure>} measurement */
async function reportTimes(kind, title, measurement) {
  const times = [];
  do times.push(await attempt(measurement));
  while (times.length < RUNS && !failed(times.at(-1)) && times.at(-1) < SLOW_MS);
  const heading = kind === 'page' ? 'Dashboard' : 'Requests';
  line(`${heading} among idle partitions`, [kind, 'median, ms', 'longest, ms'], [title, summarize(times, median), summarize(times, longest)]);
}

/** @param {import('../lib/instance.mjs').Instance} instance @param {(queen: Queen) => Promise<any>} body */
async function withClient(instance, body) {
  const queen = new Queen(instance);
  try {
    return await body(queen);
  } finally {
    queen.close();
  }
}

/** Creates the queue with one message that all groups have consumed. Resolves to the id of its partition. @param {Queen} queen */
async function seed(queen) {
  await queen.push(QUEUE, ['first'], 'p0');
  let batch;
  for (const consumerGroup of GROUPS) {
    batch = await queen.take(QUEUE, ['first'], { consumerGroup });
    await batch.complete();
  }
  return batch.partitionId;
}

/** Fills the database of an instance of the release, migrates it, and starts the current build on it.
 * @param {import('../lib/instance.mjs').Instance} instance */
async function fillAndUpgrade(instance) {
  const database = `host='${path.join(instance.runDir, 'postgres')}' user=queen dbname=queen`;
  const postgres = (command) => run(path.join(checkout, 'deploy', 'private-postgres.sh'), [command, instance.runDir], { env: instance.env });
  await instance.down();
  await postgres('start');
  await run('psql', ['-Xq', '-v', 'ON_ERROR_STOP=1', '-v', `partitions=${PARTITIONS}`, '-d', database, '-f', path.join(checkout, 'tests/bench/idle_partitions.sql')]);
  await instance.psql('checkpoint');

  const started = performance.now();
  const { code, output } = await queenctl(database, ['migrate']);
  if (code !== 0) throw new Error(`queenctl migrate: ${output}`);
  line('Migration', ['partitions', 'from', 'seconds'], [PARTITIONS, VERSION, round((performance.now() - started) / 1000, 2)]);

  await instance.psql('vacuum analyze');
  await postgres('stop');
  instance.env.QUEEN_BUILD_DIR = process.env.QUEEN_BUILD_DIR;
  await instance.up();
}

/** A run handles a fixed number of messages, so that a drain leaves no message and no lease behind.
 * @param {Queen} queen @param {number} seconds @param {object} options of the load generator @returns {Promise<Figure>} msg/s */
const rate = (queen, seconds, options) => attempt(async () => {
  const size = { expect: MESSAGES_PER_SECOND * seconds, seconds: 10 * seconds, warmup: 0 };
  const load = await generate(asArguments({ port: queen.instance.port, prefix: PREFIX, partitions: BUSY, ...size, ...options }));
  if (load.loadgen.errors > 0) throw new Error(`${load.loadgen.errors} requests failed under --scenario ${options.scenario}`);
  return load[options.scenario === 'push' ? 'push' : 'ack']?.msgs_per_s ?? 'timed out';
});

/** @param {string} title @param {(run: number) => Promise<Figure>} load @param {() => Promise<Figure>} reference */
async function reportRatio(title, load, reference) {
  const references = [], rates = [];
  for (let i = 0; i < RUNS; i++) {
    references.push(await reference());
    rates.push(await load(i));
  }
  const ratios = rates.map((figure, i) => [figure, references[i]].find(failed) ?? figure / references[i]);
  line('Loads among idle partitions', ['load', 'msg/s', 'ratio', 'goal', 'msg/s, empty'],
    [title, summarize(rates, median), ratios.find(failed) ?? showRatio(median(ratios)), '>= 0.8', summarize(references, median)]);
}

/** @param {Queen} full @param {Queen} empty @param {number} seconds */
async function busyLoads(full, empty, seconds) {
  for (const [title, options] of [['single pushes', { scenario: 'push' }], ['pop 1 + ack', { scenario: 'drain', batch: 1 }]]) {
    await reportRatio(`${title}, ${BUSY} busy partitions`, () => rate(full, seconds, options), () => rate(empty, seconds, options));
  }
}

/** Each run steps through the partitions by another prime, so that it meets few of the earlier runs' partitions.
 * @param {Queen} full @param {Queen} empty @param {number} seconds */
function spreadLoad(full, empty, seconds) {
  const strides = [7919, 104729, 611953, 350377, 48611];
  return reportRatio('single pushes, each to another idle partition',
    (i) => rate(full, seconds, { scenario: 'push', partitions: PARTITIONS, spread: strides[i % strides.length] }),
    () => rate(empty, seconds, { scenario: 'push' }));
}

/** @param {Queen} queen */
async function requests(queen) {
  const [group] = GROUPS, leased = idlePartition();
  const pop = async (parameters, below = '') => {
    const batch = await call(queen, 'GET', `pop/queue/${QUEUE}${below}?consumerGroup=${group}&${parameters}`);
    if (!batch) throw new Error(`a pop with ${parameters} delivered nothing`);
    return batch.messages;
  };
  const leaseAfterSeek = await timed(async () => {
    await call(queen, 'POST', `consumer-groups/${group}/queues/${QUEUE}/partitions/${leased}/seek`, { timestamp: new Date(0) });
    await pop('leaseSeconds=3600', `/partition/${leased}`);
  });
  for (const [title, parameters] of [['pop with partitions=10', 'partitions=10&batch=10'], ['autopilot pop', 'autopilot=true']]) {
    await reportTimes('request', title, async () => {
      if (failed(leaseAfterSeek)) return leaseAfterSeek;
      await push(queen, Array.from({ length: 10 }, idlePartition));
      let messages;
      const time = await timed(async () => (messages = await pop(parameters)));
      const acknowledgments = messages?.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId, status: 'completed' }));
      if (acknowledgments) await call(queen, 'POST', 'ack/batch', { consumerGroup: group, acknowledgments });
      return time;
    });
  }

  const configure = (options) => call(queen, 'POST', 'configure', { queue: QUEUE, options });
  const limited = await timed(() => configure({ maxSize: 10_000_000 }));
  await reportTimes('request', 'push with a maxSize', async () => (failed(limited) ? limited : timed(() => push(queen, [idlePartition()]))));
  await timed(() => configure({ maxSize: 0 }));
}

/** @param {Queen} queen @param {string} partitionId of the first partition */
async function dashboard(queen, partitionId) {
  const shown = { queue: QUEUE, partition: `p${PARTITIONS - 1}`, group: GROUPS[1], partitionId };
  const transactionId = randomUUID(); // of a message that still has its hash
  await timed(() => queen.push(QUEUE, [transactionId], 'p0'));
  const send = (target) => (Array.isArray(target) ? call(queen, 'POST', ...target) : call(queen, 'GET', target));
  for (const [title, targets] of Object.entries(dashboardPages({ ...shown, transactionId }))) {
    await reportTimes('page', title, async () => summarize(await Promise.all(targets.map((target) => timed(() => send(target)))), longest));
  }
}

/** @param {Queen} queen @param {string} title @param {() => Promise<unknown>} operation */
async function reportOperation(queen, title, operation) {
  const waits = [];
  const lockWaits = () => queen.instance.log('postgres').split('still waiting for').length - 1;
  const earlierLockWaits = lockWaits();
  let pushing = true;
  const producers = [() => `p${randomInt(BUSY)}`, idlePartition, randomUUID].map(async (partition) => {
    for (; pushing; await sleep(5)) waits.push(await timed(() => push(queen, [partition()])));
  });
  await sleep(200);
  const time = await timed(operation);
  await sleep(1000 * AFTERMATH_SECONDS);
  pushing = false;
  await Promise.all(producers);
  line('Operations among idle partitions', ['operation', 'its time, ms', 'longest push, ms', 'lock waits of 100 ms', 'pushes', 'of them failed'],
    [title, summarize([time], longest), summarize(waits, longest), lockWaits() - earlierLockWaits, waits.length, waits.filter(failed).length]);
}

/** These destroy the data, so they come last. @param {Queen} queen */
async function operations(queen) {
  const calls = {
    'none, for comparison': ['GET', 'whoami'],
    "a new group's first pop, in mode new": ['GET', `pop/queue/${QUEUE}?consumerGroup=late&subscriptionMode=new`],
    'deleting a group': ['DELETE', `consumer-groups/${GROUPS[2]}/queues/${QUEUE}`],
    'clearing the queue': ['DELETE', `queues/${QUEUE}/clear`],
    'deleting the queue': ['DELETE', `resources/queues/${QUEUE}`],
  };
  for (const sql of ['alter system set log_lock_waits = on', "alter system set deadlock_timeout = '100ms'", 'select pg_reload_conf()']) await queen.instance.psql(sql);
  for (const [title, [method, target]] of Object.entries(calls)) await reportOperation(queen, title, () => call(queen, method, target, undefined, OPERATION_MS));
}

/** @param {{seconds: number}} context */
export async function million({ seconds }) {
  const reason = skipWithout(RELEASE, 'the part million');
  if (reason) return console.log(`skipped: ${reason}`);
  if (!(PARTITIONS > BUSY)) throw new Error(`QUEEN_BENCH_PARTITIONS must be a number above ${BUSY}`);
  const env = { QUEEN_BUILD_DIR: path.join(await buildRelease(RELEASE), 'build') };
  await onPlainInstance({ workers: '', env }, async (instance) => {
    const partitionId = await withClient(instance, seed);
    await fillAndUpgrade(instance);
    await withClient(instance, async (full) => {
      await onPlainInstance({ workers: '' }, (reference) => withClient(reference, async (empty) => {
        await seed(empty);
        await busyLoads(full, empty, seconds);
        await requests(full);
        await dashboard(full, partitionId);
        await spreadLoad(full, empty, seconds); // leaves many partitions pending
      }));
      await operations(full);
    });
  });
}
