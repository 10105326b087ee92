// What idle readers cost, by themselves and beside a queue that has none. A second instance has plain queues in their place.
import { sleep, unique, until } from '../lib/queen.mjs';
import { createQueues } from './applications.mjs';
import { EVERYDAY_LOADS, runEveryday } from './everyday.mjs';
import { SETTLE_MS } from './idle_consumers.mjs';
import { LOADS, standardLoads } from './loads.mjs';
import { parts, WHOLE_MINUTE } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { checkStored, onHost, written } from './reader_hosts.mjs';
import { line, median, round, showRatio } from './report.mjs';

/** @import {Host} from './reader_hosts.mjs' */
/** @typedef {Record<string, number>} Figures by the title of their row */

const SOURCES = 20;
const READERS = 1000;
const EVERYDAY_LOAD = EVERYDAY_LOADS.find(({ name }) => name === 'ordered, autopilot');
const SATURATED_LOADS = LOADS.filter(({ options }) => options.prefix === 'single');
const ROWS = {
  postgres: "idle: PostgreSQL's CPU, ms/s",
  keeper: "idle: keeper's CPU, ms/s",
  database: "everyday: PostgreSQL's CPU, ms/msg",
  broker: "everyday: broker's CPU, ms/msg",
  p50: 'everyday: median wait, ms',
};
const rateRow = (/** @type {string} */ load) => `saturated: ${load}, msg/s`;

/** Every queue gets one message, so that each reader has been at work. @param {Host} host @param {boolean} reading */
async function createIdleQueues(host, reading) {
  const sources = await createQueues(host.call, 'source', SOURCES, {}), queues = [];
  for (const from of sources) queues.push(...await createQueues(host.call, `after-${from}`, READERS / SOURCES, reading ? { from } : {}));
  await host.call('push', { items: [...sources, ...(reading ? [] : queues)].map((queue) => ({ queue, payload: 1 })) });
  await until(async () => await written(host) >= SOURCES + READERS, 'a message in every queue', 120_000);
  await checkStored(host, queues, READERS);
}

/** @param {Host} host @returns {Promise<Figures>} */
async function runIdle({ instance }) {
  await sleep(SETTLE_MS);
  await instance.psql('vacuum analyze'); // or autovacuum would add the cost of the installation to both sides
  const before = parts(instance), beganMs = performance.now();
  await sleep(1000 * WHOLE_MINUTE);
  const after = parts(instance), ms = performance.now() - beganMs;
  return Object.fromEntries(['postgres', 'keeper'].map((part) => [ROWS[part], 1e6 * (after[part].cpu - before[part].cpu) / ms]));
}

/** @param {Host} host @returns {Promise<Figures>} */
async function runEverydayLoad({ instance }) {
  const figures = await runEveryday(EVERYDAY_LOAD, [instance], SECONDS);
  return Object.fromEntries(['database', 'broker', 'p50'].map((figure) => [ROWS[figure], figures[figure]]));
}

/** @param {Host} host @returns {Promise<Figures>} */
async function runSaturated({ instance }) {
  const prefix = unique('busy'), loads = SATURATED_LOADS.map(({ name, options }) => ({ name, options: { ...options, prefix, warmup: 0 } })), rates = {};
  for await (const [name, step, { load }] of standardLoads(instance, SECONDS, { loads })) rates[rateRow(name)] = load[step].msgs_per_s;
  return rates;
}

/** Prints a line for each figure, and returns their median ratios. @param {Figures[][]} pairs with readers, and without @returns {Figures} */
function report(pairs) {
  return Object.fromEntries(Object.keys(pairs[0][0]).map((row) => {
    const ratios = pairs.map(([reading, plain]) => reading[row] / plain[row]);
    line(`${READERS} idle readers on ${SOURCES} sources`, ['figure', 'with readers', 'with plain queues', 'ratio', 'lowest', 'highest'], [row,
      ...[0, 1].map((side) => round(median(pairs.map((pair) => pair[side][row])))), ...[median(ratios), Math.min(...ratios), Math.max(...ratios)].map(showRatio)]);
    return [row, median(ratios)];
  }));
}

/** The hosts take turns to go first. @param {Host[]} hosts @param {(host: Host) => Promise<Figures>} run */
async function alternate(hosts, run) {
  const pairs = [];
  for (let i = 0; i < RUNS; i++) {
    pairs.push([]);
    for (const side of [i % 2, 1 - i % 2]) pairs[i][side] = await run(hosts[side]);
  }
  return pairs;
}

/** The idle runs share their minute, and so the machine's pace.
 * @param {Host[]} hosts with readers, and without @returns {Promise<import('./readers.mjs').Target[]>} */
async function compareHosts(hosts) {
  await Promise.all(hosts.map((host, side) => createIdleQueues(host, side === 0)));
  const [reading, plain] = await Promise.all(hosts.map(runIdle));
  report([[reading, plain]]);
  const everyday = report(await alternate(hosts, runEverydayLoad)), saturated = report(await alternate(hosts, runSaturated));
  const added = (/** @type {string} */ row) => reading[row] - plain[row];
  return [
    ['CPU that idle readers add, ms/s', added(ROWS.postgres) + added(ROWS.keeper), '< 1'],
    [`${ROWS.database}, with / without idle readers`, everyday[ROWS.database], '<= 1.1'],
    ...Object.entries(saturated).map(([row, ratio]) => [`${row}, with / without idle readers`, ratio, '>= 0.9']),
  ];
}

/** @type {import('./readers.mjs').ReaderLoad} */
export const IDLE_LOAD = { name: 'idle readers', run: () => onHost((reading) => onHost((plain) => compareHosts([reading, plain]))) };
