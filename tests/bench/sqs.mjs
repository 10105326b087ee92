// The SQS endpoint against the native calls on a job queue, and beside ElasticMQ.
//
//   QUEEN_BENCH_LOADS=rates   only the steps that match: rates (with ElasticMQ: 'rates|elasticmq'), everyday, idle, fifo
//   QUEEN_BENCH_RUNS (3)      alternating runs behind each figure
//   QUEEN_BENCH_SECONDS       of a run: 2 for a rate, 4 at the everyday rate, and 60 for idle polls
import { sleep } from '../lib/wait.mjs';
import { apiClient } from './api_client.mjs';
import { EVERYDAY, runEveryday } from './everyday.mjs';
import { idleCost, SETTLE_MS } from './idle_consumers.mjs';
import { total } from './loads.mjs';
import { asArguments, configure, generate, onPlainInstance, parts } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { withBroker } from './peers.mjs';
import { elasticmq, elasticmqVersion } from './peers/elasticmq.mjs';
import { consumerLoops, longPolls, queenQueue } from './queen_clients.mjs';
import { compared, line, median, round, target } from './report.mjs';
import { isSelected } from './selection.mjs';
import { receiveOne, SDK_HEADERS, sqsClient, sqsQueue, WAIT_SECONDS } from './sqs_clients.mjs';
import { fifoCosts } from './sqs_fifo.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {object} Protocol
 * @property {string[]} scenarios that send and that drain
 * @property {Record<string, string | number>} options of the load generator
 * @property {(queue: string) => Promise<unknown>} create
 * @property {(queue: string) => Promise<number>} held messages that are not deleted
 * @typedef {{rate: number, microseconds: Record<string, number>}} Run with the CPU time of each part for a message */

export const SQS_LOAD = { clients: 64, idleQueues: 100 };
const WARMUP = { seconds: 150, gain: 1.15 }; // of the JVM, at most
const SIZES = [1, 10];
/** What CreateQueue gives a standard queue. */
const NATIVE_OPTIONS = { profile: 'jobs', maxDeliveries: 0, dedupWindowSeconds: 0, leaseTime: 30, retentionEnabled: true, retentionSeconds: 345600 };

/** @template T @param {number | ''} workers @param {(host: Instance) => Promise<T>} body @returns {Promise<T>} */
const onEndpoint = (workers, body) => onPlainInstance({ workers, env: { QUEEN_SQS: 'true' } }, body);

/** @template T @param {(() => Promise<T>)[]} sides @returns {Promise<T[][]>} for each run, the result of each side */
async function inTurns(...sides) {
  const runs = Array.from({ length: RUNS }, () => /** @type {T[]} */ ([]));
  for (const results of runs) for (const side of sides) results.push(await side());
  return runs;
}

/** @param {string} url @returns {Protocol} */
function sqsProtocol(url) {
  const { act } = sqsClient(url), AttributeNames = ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'];
  return {
    scenarios: ['sqs-send', 'sqs-drain'],
    options: { port: new URL(url).port, headers: Object.entries(SDK_HEADERS).map(([name, value]) => `${name}: ${value}\r\n`).join('') },
    create: (queue) => act('CreateQueue', queue),
    held: (queue) => act('GetQueueAttributes', queue, { AttributeNames }).then(({ Attributes }) => total(AttributeNames.map((name) => Number(Attributes[name])))),
  };
}

/** @param {Instance} host @returns {Protocol} */
function nativeProtocol(host) {
  const { call } = apiClient(host.url);
  return {
    scenarios: ['push', 'drain'],
    options: { port: host.port, jobs: 1 },
    create: (queue) => configure(host, queue, NATIVE_OPTIONS),
    held: (queue) => call(`resources/queues/${queue}/depth?group=bench`).then(({ pending }) => pending),
  };
}

let queues = 0;

/** Creates a queue, which takes a second. Resolves to its prefix. @param {Protocol} protocol */
async function newQueue({ create }) {
  const prefix = `sqs${queues++}`;
  await create(`${prefix}-0`);
  return prefix;
}

/** Sends to an empty queue, and then drains it. The queue must hold what the generator counted, but for what its last receives have taken.
 * @param {Protocol} protocol @param {string} prefix @param {number} size @param {Instance} [host] whose CPU time is wanted
 * @returns {Promise<Run[]>} of both steps */
async function sendAndDrain({ scenarios: [send, drain], options, held }, prefix, size, host, seconds = SECONDS) {
  const queue = `${prefix}-0`, underway = SQS_LOAD.clients * size;
  let backlog = 0;
  /** @param {string} scenario @param {'push' | 'ack'} step @returns {Promise<Run>} */
  async function run(scenario, step) {
    const before = host && parts(host);
    const report = await generate(asArguments(
      { ...options, scenario, prefix, connections: SQS_LOAD.clients, messages: size, batch: size, seconds, warmup: 0, expect: backlog }));
    const after = host ? parts(host) : {}, { errors, pushed, acked } = report.loadgen;
    if (errors > 0) throw new Error(`${errors} requests failed under --scenario ${scenario}`);
    backlog += pushed - acked;
    const least = step === 'push' ? backlog : backlog - underway, found = await held(queue);
    if (!(found >= least && found <= backlog)) throw new Error(`after ${scenario}, the queue holds ${found} messages instead of ${least} to ${backlog}`);
    const microseconds = Object.entries(after).map(([part, { cpu }]) => [part, 1e6 * (cpu - before[part].cpu) / (pushed + acked)]);
    return { rate: report[step]?.msgs_per_s ?? 0, microseconds: Object.fromEntries(microseconds) };
  }
  return [await run(send, 'push'), await run(drain, 'ack')];
}

/** Resolves to the runs by load, each with the results of all protocols.
 * @param {Protocol[]} protocols @param {Instance} [host] @returns {Promise<Map<string, Run[][]>>} */
async function saturate(protocols, host) {
  const loads = new Map();
  for (const size of SIZES) {
    const prefixes = await Promise.all(protocols.map((protocol) => Promise.all(Array.from({ length: RUNS }, () => newQueue(protocol)))));
    const runs = await inTurns(...protocols.map((protocol, i) => () => sendAndDrain(protocol, prefixes[i].pop(), size, host)));
    for (const [step, name] of [`send ${size}`, `receive ${size} + delete`].entries()) loads.set(name, runs.map((sides) => sides.map((steps) => steps[step])));
  }
  return loads;
}

const queenRates = () => onEndpoint('', async (host) => {
  const protocols = [sqsProtocol(host.url), nativeProtocol(host)];
  for (const protocol of protocols) await sendAndDrain(protocol, await newQueue(protocol), 1, host, 1);
  return saturate(protocols, host);
});

/** Repeats all loads until none beats its best rate by much, twice in a row. Resolves to false if the time ran out first. @param {Protocol} protocol */
async function warmUp(protocol) {
  const end = performance.now() + 1000 * WARMUP.seconds;
  for (let best = [], flat = 0; performance.now() < end;) {
    const seen = [];
    for (const size of SIZES) seen.push(...(await sendAndDrain(protocol, await newQueue(protocol), size)).map(({ rate }) => rate));
    console.log(`ElasticMQ warms up: ${seen.join(', ')} msg/s`);
    flat = seen.every((rate, i) => rate > 0 && rate <= WARMUP.gain * best[i]) ? flat + 1 : 0;
    if (flat === 2) return true;
    best = seen.map((rate, i) => Math.max(rate, best[i] ?? 0));
  }
  return false;
}

/** @returns {Promise<{warm: boolean, loads: Map<string, Run[][]>}>} */
const peerRates = () => withBroker(elasticmq, async (/** @type {{ports: number[]}} */ { ports: [port] }) => {
  const protocol = sqsProtocol(`http://127.0.0.1:${port}`);
  return { warm: await warmUp(protocol), loads: await saturate([protocol]) };
});

async function rates() {
  const version = elasticmqVersion();
  if (!version) console.log('ElasticMQ is not installed, so its column is left out; run tests/bench/install-peers.sh');
  const loads = await queenRates(), peer = version && isSelected('elasticmq') ? await peerRates() : undefined;
  const cells = (/** @type {Run[][]} */ runs) => compared(runs.map((pair) => pair.map(({ rate }) => rate)));
  for (const [name, runs] of loads) {
    line('SQS rates', ['load', 'SQS, msg/s', 'native, msg/s', 'ratio', ...(peer ? [`ElasticMQ ${version}${peer.warm ? '' : ', still warming up'}, msg/s`] : [])],
      [name, ...cells(runs), ...(peer ? [round(median(peer.loads.get(name).map(([{ rate }]) => rate)))] : [])]);
  }
  for (const [name, runs] of loads) {
    for (const part of ['nginx', 'worker', 'postgres']) {
      line('CPU time for a message', ['load', 'part', 'SQS, µs', 'native, µs', 'ratio'],
        [name, part, ...compared(runs.map((pair) => pair.map(({ microseconds }) => microseconds[part])))]);
    }
  }
  for (const [name, runs] of loads) target(`SQS: ${name}`, Number(cells(runs)[2]), '>= 0.8');
}

/** @param {string} name @param {number[][]} pairs @param {string} [goal] */
function reportCost(name, pairs, goal) {
  const cells = compared(pairs);
  line('SQS costs', ['CPU time', 'SQS', 'native', 'ratio'], [name, ...cells]);
  if (goal) target(`SQS: ${name}`, Number(cells[2]), goal);
}

const everydayCost = () => onEndpoint(1, async (host) => {
  const client = longPolls(`batch=1&timeout=${1000 * WAIT_SECONDS}`);
  /** @type {import('./everyday.mjs').Load[]} */
  const loads = [
    { name: 'SQS', server: 'one worker', open: (_, queue) => sqsQueue(host.url, queue) },
    { name: 'native', server: 'one worker', open: (hosts, queue) => queenQueue(hosts, queue, { client, options: NATIVE_OPTIONS }) },
  ];
  const runs = await inTurns(...loads.map((load) => () => runEveryday(load, [host], EVERYDAY.seconds)));
  const pairs = (/** @type {string} */ figure) => runs.map((pair) => pair.map((figures) => figures[figure]));
  reportCost("the broker's for a message, ms", pairs('broker'));
  reportCost("PostgreSQL's for a message, ms", pairs('database'), '<= 1.2');
});

/** PostgreSQL's CPU ms in a second, while one poll waits on each of many queues that have delivered a message.
 * The first polls have different lengths, so that as many end in each second.
 * @param {'sqs' | 'native'} protocol @returns {Promise<number>} */
const idleWith = (protocol) => onEndpoint(1, async (host) => {
  const client = sqsClient(host.url), native = apiClient(host.url);
  /** @type {Record<string, (queue: string, seconds: number) => Promise<unknown>>} */
  const polls = {
    sqs: (queue, seconds) => receiveOne(client.act, queue, async () => {}, seconds),
    native: (queue, seconds) => native.call(`pop/queue/${queue}?batch=1&wait=true&timeout=${1000 * seconds}`),
  };
  await Promise.all(Array.from({ length: SQS_LOAD.idleQueues }, async (_, i) => {
    await client.act('CreateQueue', `idle${i}`);
    await client.act('SendMessage', `idle${i}`, { MessageBody: '1' });
    await polls.sqs(`idle${i}`, WAIT_SECONDS);
  }));
  await host.psql('vacuum analyze'); // or autovacuum would add the cost of the installation to both sides
  const stop = consumerLoops(SQS_LOAD.idleQueues, (i, turn) => polls[protocol](`idle${i}`, turn === 0 ? 1 + i % WAIT_SECONDS : WAIT_SECONDS),
    () => [client, native].forEach(({ close }) => close()));
  return sleep(SETTLE_MS).then(() => idleCost(host)).finally(stop);
});

const idlePolls = async () => reportCost("PostgreSQL's with idle polls, ms/s", [await Promise.all([idleWith('sqs'), idleWith('native')])], '<= 1');

export async function sqs() {
  if (isSelected('rates')) await rates();
  if (isSelected('fifo')) await onEndpoint(1, fifoCosts);
  await Promise.all([isSelected('everyday') && everydayCost(), isSelected('idle') && idlePolls()]); // both leave the cores mostly free
}
