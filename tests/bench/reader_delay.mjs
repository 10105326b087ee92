// How long a message takes to reach a reader's consumer, and how late timers fire while readers copy a backlog.
import { unique, until } from '../lib/queen.mjs';
import { placeOf } from '../lib/readers.mjs';
import { createQueues } from './applications.mjs';
import { EVERYDAY } from './everyday.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { longPolls, PARTITIONS, queenQueue } from './queen_clients.mjs';
import { DEEP, fillSource } from './reader_backlog.mjs';
import { checkStored, lag, onHost, written } from './reader_hosts.mjs';
import { compared, line, median, round } from './report.mjs';
import { Traffic } from './traffic.mjs';

/** @import {Host} from './reader_hosts.mjs' */
/** @import {ReaderLoad, Target} from './readers.mjs' */

const SEED = 1; // regular arrivals could keep step with the keeper's rounds
const LEAST_SECONDS = 4 * SECONDS; // of a run at a low rate
const TIMER_MS = 200;
const BUSY_READERS = 64; // the most that a source can have
const client = longPolls('autopilot=true');

/** The consumers of the source and of its reader get the same messages, so the runs need not alternate and count as one.
 * @param {Host} host @param {number} rate @returns {Promise<Target[]>} */
async function measureDelay(host, rate) {
  const [source, reader] = [unique('source'), unique('reader')];
  const direct = new Traffic(await queenQueue([host.instance], source, { client }), { seed: SEED });
  const copied = new Traffic(await queenQueue([host.instance], reader, { client, options: { from: source } }));
  async function send(/** @type {number} */ count, /** @type {number} */ perSecond) {
    await direct.send(count, perSecond);
    await until(() => copied.delivered >= direct.sent, () => `${direct.sent - copied.delivered} more copies`);
    return [copied.takeWaits(), direct.takeWaits()];
  }
  const [copies, originals] = await direct.withConsumers(EVERYDAY.consumers, () => copied.withConsumers(EVERYDAY.consumers, async () => {
    await send(PARTITIONS, EVERYDAY.rate);
    return send(RUNS * rate * (rate < EVERYDAY.rate ? LEAST_SECONDS : SECONDS), rate);
  }));
  await checkStored(host, [reader], direct.sent);
  line('From a push to a waiting consumer', ['msg/s', 'messages', 'of the reader: median, ms', 'p99', 'of the source: median, ms', 'p99'],
    [rate, copies.count, ...[copies, originals].flatMap(({ p50, p99 }) => [round(p50), round(p99)])]);
  return [[`median delay at ${rate} msg/s, ms`, copies.p50, '< 60']];
}

/** Resolves to what body() does while readers copy the source, and to their copies a second.
 * @template T @param {Host} host @param {string} source @param {() => Promise<T>} body @returns {Promise<T & {copyRate: number}>} */
async function besideBacklog(host, source, body) {
  const idle = await written(host);
  const queues = await createQueues(host.call, unique('reader'), BUSY_READERS, { from: source, start: 'all' });
  await until(async () => await written(host) > idle, 'the first copies');
  const before = await written(host), beganMs = performance.now();
  const result = await body();
  const copyRate = 1000 * (await written(host) - before) / (performance.now() - beganMs);
  if (await lag(host, source, placeOf(queues.at(-1))) === 0) throw new Error('the backlog ran out before the last timer');
  await Promise.all(queues.map((queue) => host.call('configure', { queue, options: { from: null } })));
  return { ...result, copyRate };
}

/** A timer's lateness lasts from its time until a waiting consumer has its message. @param {Host} host @returns {Promise<Target[]>} */
async function measureTimers(host) {
  const source = await fillSource(host, DEEP), queue = unique('timers');
  const schedule = (/** @type {{n: number}} */ payload) => (
    { op: 'schedule', queue, partition: `p${payload.n % PARTITIONS}`, timerKey: `t${payload.n}`, delayMs: TIMER_MS, payload });
  const traffic = new Traffic({ ...await queenQueue([host.instance], queue, { client }), add: (jobs) => host.call('timers', { operations: jobs.map(schedule) }) },
    { seed: SEED, delayMs: TIMER_MS });
  const send = (count = EVERYDAY.rate * SECONDS) => traffic.send(count, EVERYDAY.rate).then(() => traffic.takeWaits());
  const rounds = [];
  await traffic.withConsumers(EVERYDAY.consumers, async () => {
    await send(PARTITIONS);
    for (let i = 0; i < RUNS; i++) rounds.push({ alone: await send(), beside: await besideBacklog(host, source, send) });
  });
  const copyRate = round(median(rounds.map(({ beside }) => beside.copyRate)));
  for (const [figure, title] of Object.entries({ p50: 'median', p99: 'p99' })) {
    line(`Lateness of ${EVERYDAY.rate} timers a second`, ['figure', 'beside a backlog, ms', 'alone, ms', 'ratio', 'copies/s'],
      [title, ...compared(rounds.map(({ beside, alone }) => [beside[figure], alone[figure]])), copyRate]);
  }
  return [["timers' lateness beside a backlog, p99, ms", median(rounds.map(({ beside }) => beside.p99)), '< 100']];
}

/** @type {ReaderLoad[]} */
export const DELAY_LOADS = [EVERYDAY.rate, 1].map((rate) => ({ name: `delay at ${rate} msg/s`, run: () => onHost((host) => measureDelay(host, rate)) }));

/** @type {ReaderLoad} */
export const TIMER_LOAD = { name: 'timers beside a backlog', run: () => onHost(measureTimers) };
