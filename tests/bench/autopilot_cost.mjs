// What autopilot costs against the best alternative, in two loads.
//
//   QUEEN_BENCH_LOADS          'busy' or 'drain' selects one
//   QUEEN_BENCH_RUNS (3)       pairs of runs
//   QUEEN_BENCH_SECONDS (4)    of a run of the busy handlers, after its warm-up
import { randomUUID } from 'node:crypto';
import { apiClient } from './api_client.mjs';
import { EVERYDAY, EVERYDAY_FIGURES, runEveryday } from './everyday.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { longPolls, queenQueue } from './queen_clients.mjs';
import { compared, line } from './report.mjs';
import { isSelected } from './selection.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance */

const SETTINGS = { workers: 1, env: { QUEEN_AUTOPILOT_DEFAULT_GROUP: 'true' } };
const BUSY = 0.8;
const DRAINED_PARTITIONS = 600;
const BUSY_LOAD = `${EVERYDAY.rate} random arrivals a second keep ${EVERYDAY.consumers} handlers ${100 * BUSY}% busy`;
const DRAIN_LOAD = `A consumer drains ${DRAINED_PARTITIONS} partitions of one message`;

/** Both sides of a pair get the same random arrivals. @param {Instance} host @param {string} query @param {number} seed */
const busyHandlers = (host, query, seed) => runEveryday({
  name: query,
  server: 'one worker',
  open: (hosts, queue) => queenQueue(hosts, queue, { client: longPolls(query) }),
  traffic: { seed, handlerMs: 1000 * BUSY * EVERYDAY.consumers / EVERYDAY.rate },
}, [host], EVERYDAY.seconds);

/** One consumer pops and acks a message in each partition. @param {Instance} host @param {string} [consumerGroup] */
async function drain(host, consumerGroup) {
  const { call, close } = apiClient(host.url), queue = randomUUID();
  const target = `pop/queue/${queue}?autopilot=true&wait=true${consumerGroup ? `&consumerGroup=${consumerGroup}` : ''}`;
  try {
    await call('push', { items: Array.from({ length: DRAINED_PARTITIONS }, (_, n) => ({ queue, partition: `p${n}`, payload: n })) });
    const began = performance.now();
    let pops = 0;
    for (let left = DRAINED_PARTITIONS; left > 0; pops++) {
      const { messages } = await call(target);
      const acknowledgments = messages.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId }));
      const results = await call('ack/batch', { consumerGroup, acknowledgments });
      if (!results.every(({ success }) => success)) throw new Error(`an ack was refused: ${JSON.stringify(results)}`);
      left -= messages.length;
    }
    return { ms: performance.now() - began, pops };
  } finally {
    close();
  }
}

/** @param {string} load @param {string[]} sides @param {Record<string, string>} figures their titles @param {Record<string, number>[][]} pairs */
function report(load, sides, figures, pairs) {
  for (const [figure, title] of Object.entries(figures)) {
    line(load, ['figure', ...sides, 'ratio'], [title, ...compared(pairs.map((pair) => pair.map((run) => run[figure])))]);
  }
}

/** Waits depend on the machine's pace, so the sides run at the same time. They swap instances after each run. @param {Instance[]} hosts */
async function compareBusyHandlers(hosts) {
  const pairs = [];
  for (let i = 0; i < RUNS; i++) {
    pairs.push(await Promise.all(['autopilot=true', 'autopilot=true&partitions=1'].map((query, side) => busyHandlers(hosts[(i + side) % 2], query, i + 1))));
  }
  report(BUSY_LOAD, ['autopilot', 'partitions=1'], EVERYDAY_FIGURES, pairs);
}

/** @param {Instance} host */
async function compareDrains(host) {
  const pairs = [];
  await drain(host); // warms the connections
  for (let i = 0; i < RUNS; i++) pairs.push([await drain(host), await drain(host, 'bench')]);
  report(DRAIN_LOAD, ['without a group', 'with a group'], { ms: 'time, ms', pops: 'pops' }, pairs);
}

export const autopilot = () => onPlainInstance(SETTINGS, async (host) => {
  if (isSelected(BUSY_LOAD)) await onPlainInstance(SETTINGS, (second) => compareBusyHandlers([host, second]));
  if (isSelected(DRAIN_LOAD)) await compareDrains(host);
});
