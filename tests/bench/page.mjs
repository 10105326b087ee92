// Writes the measured tables into performance.md, and rewrites its chart and the README's headline. The page's text is edited in place.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { chart } from './chart.mjs';
import { SLOW_DISK_MS } from './disk/delay.mjs';
import { headline } from './headline.mjs';
import { LANGUAGES } from './libraries.mjs';
import { FAST, LATENCY_LOADS, LOAD_NAMES, QUEEN } from './loads.mjs';
import { brokers as peers } from './peers/brokers.mjs';
import { BROKER_LOADS } from './published.mjs';
import { COMPARED_LOADS, QUEEN_MQ } from './queen_mq.mjs';
import { ratio, Results, rounded, show } from './results.mjs';
import { withSection, withTables } from './sections.mjs';

const BROKERS = [QUEEN, ...peers.map((peer) => peer.name).reverse()];
const LOADS = LOAD_NAMES.filter((name) => new RegExp(BROKER_LOADS).test(name));
const WAIT = ['median wait, ms', 'p99, ms'];

/** @typedef {(results: Results) => string} Table */

/** The rows of the plain disk, then those of the slow one. @param {Results} results @param {(disk: Results) => any[][]} rowsOf */
const onBothDisks = (results, rowsOf) => (
  [...rowsOf(results.onDisk(0)), ...rowsOf(results.onDisk(SLOW_DISK_MS)).map(([name, ...cells]) => [`${name}, slow disk`, ...cells])]);

const withRatios = (/** @type {any[]} */ [load, ours, ...theirs]) => (
  [load, ours, ...theirs.map((rate) => (rate && ours ? `${show(rate)} (${ratio(ours, rate)}×)` : rate))]);

const rates = (/** @type {Results} */ disk) => LOADS.map((name) => [name, ...BROKERS.map((broker) => disk.load(broker, name).rate)]);

/** @type {Table[]} */
const libraries = Object.entries(LANGUAGES).map(([language, { systems }]) => (results) => results.table(language, [language, ...systems],
  onBothDisks(results, (disk) => disk.distinct(language).map(([load]) => (
    withRatios([load, ...systems.map((system) => disk.medians(language, load, system)[0])]))))));

/** The header names every version that answered. @type {Table} */
function queenMq(results) {
  const versions = new Set(results.lines.filter(({ heading }) => heading === QUEEN_MQ).map(({ header }) => header.at(-1)));
  return results.table(QUEEN_MQ, ['load', QUEEN, [...versions].join(' and '), `slow disk: ${QUEEN}`, QUEEN_MQ], COMPARED_LOADS.map((load) => (
    [load, ...[0, SLOW_DISK_MS].flatMap((delayMs) => {
      const [ours, theirs] = results.onDisk(delayMs).medians(QUEEN_MQ, load);
      return withRatios([load, ours, theirs]).slice(1);
    })])));
}

/** Adds the row of QUEEN_CONSUME_FAST below that of the default. @param {Results} disk */
const ratesWithFast = (disk) => rates(disk).flatMap((row) => {
  const [load, , ...theirs] = row;
  return load === FAST.load ? [row, [`${load}, fast pops`, disk.load(FAST.broker, load).rate, ...theirs]] : [row];
});

/** @type {Table} */
const throughput = (results) => results.table('Loads', ['load', ...BROKERS], onBothDisks(results, ratesWithFast).map(withRatios));

/** @type {Table} */
const latency = (results) => results.table('Latency', ['broker', ...WAIT, 'slow disk: median', 'p99'], BROKERS.map((broker) => (
  [broker, ...[0, SLOW_DISK_MS].flatMap((delayMs) => {
    const [p50, p99] = results.onDisk(delayMs).medians('Latency', broker, LATENCY_LOADS[0].rate);
    return [p50, p99];
  })])));

/** @type {Table} */
function sizing(results) {
  const plain = results.onDisk(0);
  return plain.table('Loads', ['load', 'cores', 'memory, MiB', 'WAL bytes per message'], LOADS.filter((name) => /^(push|pop) 1/.test(name)).map((name) => {
    const { cores, mib, walBytes } = plain.load(QUEEN, name);
    return [name, cores, mib, walBytes];
  }));
}

/** @type {Table} */
const sqs = (results) => results.table('SQS rates', undefined,
  results.rows('SQS rates').map(([load, ours, native]) => [load, ours, native, ratio(ours, native)]));

/** By the names of SECTIONS in published.mjs, and then by the page's headings. @type {Record<string, Record<string, Table[]>>} */
const TABLES = {
  'queen-mq': { [QUEEN_MQ]: [queenMq] },
  brokers: { 'Message brokers': [throughput, latency], Sizing: [sizing] },
  sqs: { 'The SQS endpoint': [sqs] },
  jobs: { 'Job libraries': libraries },
};

/** Everything but `sections` stays as it is in the checkout.
 * @param {{manual: string, readme?: string}} folders
 * @param {{lines: object[], sections: string[]}} run lines: {heading, header, cells, machine} as report.mjs records them */
export function writePages({ manual, readme }, { lines, sections }) {
  const results = new Results(lines), read = (/** @type {string} */ file) => fs.readFileSync(path.join(checkout, file), 'utf8');
  const page = sections.flatMap((name) => Object.entries(TABLES[name]))
    .reduce((text, [title, tables]) => withTables(text, `## ${title}`, tables.map((table) => table(results))), read('docs/performance.md'));
  fs.writeFileSync(path.join(manual, 'performance.md'), page);
  if (sections.includes('brokers')) fs.writeFileSync(path.join(manual, 'performance.svg'), chart(BROKERS, rates(results.onDisk(0)).map((row) => row.map(rounded))));
  const speed = headline(page);
  if (readme && speed) fs.writeFileSync(path.join(readme, 'README.md'), withSection(read('README.md'), speed));
}
