// The README's section "Speed": the comparison with Queen MQ, and a few loads of the performance page against the fastest other system.
import { tableOf } from './sections.mjs';

const NODE = { heading: '## Job libraries', index: 0 };
const PYTHON = { heading: '## Job libraries', index: 1 };
const BROKERS = { heading: '## Message brokers', index: 0 };

const ROWS = [
  { title: 'Push in batches of 100', table: BROKERS, load: 'push 100' },
  { title: 'Pop and ack single messages', table: BROKERS, load: 'pop 1 + ack' },
  { title: 'Node: add jobs from 64 callers', table: NODE, load: 'add, 64 callers' },
  { title: 'Node: run jobs of 10 ms in one task', table: NODE, load: 'jobs of 10 ms, 100 slots' },
  { title: 'Python: add jobs one after another', table: PYTHON, load: 'add, 1 caller' },
  { title: 'Python: run empty jobs in one task', table: PYTHON, load: 'empty jobs, 10 slots' },
];

const INTRODUCTION = `## Speed

These are messages or jobs per second on two cores. Below 1×, Queen is slower. [The benchmark](docs/performance.md) has the method and more loads. Compare figures only within a row.`;

const RATE_AND_RATIO = /^(\S+) \(([\d.]+)×\)$/;

/** @param {string[]} header @param {string[]} lines @returns {string[]} the table, unless it is empty */
const tableWith = (header, lines) => (lines.length > 0 ? [[`| ${header.join(' | ')} |`, `|${'---|'.repeat(header.length)}`, ...lines].join('\n')] : []);

/** @param {string} page @returns {string[]} */
function besideQueenMq(page) {
  const [header = [], ...rows] = tableOf(page, '## Queen MQ');
  return tableWith(['Load', 'Queen', header[2], 'Ratio', 'On a slow disk'], rows.flatMap(([load, ours, theirs, , theirsOnSlowDisk]) => {
    const [plain, slow] = [theirs, theirsOnSlowDisk].map((cell) => RATE_AND_RATIO.exec(cell));
    return plain && slow ? [`| ${load[0].toUpperCase()}${load.slice(1)} | ${ours} | ${plain[1]} | ${plain[2]}× | ${slow[2]}× |`] : [];
  }));
}

/**
 * @param {string} page
 * @param {typeof ROWS[number]} row
 * @returns {string[]} the line of the table, if the page compares that load
 */
function linesOf(page, { title, table, load }) {
  const [header, ...rows] = tableOf(page, table.heading, table.index);
  const cells = rows.find(([name]) => name === load) ?? [];
  const others = cells.flatMap((cell, column) => {
    const match = RATE_AND_RATIO.exec(cell);
    return match ? [{ name: header[column], rate: match[1], ratio: match[2] }] : [];
  });
  const rateOf = (/** @type {{rate: string}} */ { rate }) => Number(rate.replaceAll(',', ''));
  const [fastest] = others.sort((a, b) => rateOf(b) - rateOf(a) || Number(a.ratio) - Number(b.ratio));
  return fastest ? [`| ${title} | ${cells[1]} | ${fastest.name} | ${fastest.rate} | ${fastest.ratio}× |`] : [];
}

/**
 * @param {string} page
 * @returns {string | undefined} nothing unless the page has a comparison
 */
export function headline(page) {
  const others = tableWith(['Load', 'Queen', 'Fastest other system', 'Its rate', 'Ratio'], ROWS.flatMap((row) => linesOf(page, row)));
  const tables = [...besideQueenMq(page), ...others];
  return tables.length > 0 ? [INTRODUCTION, ...tables].join('\n\n') : undefined;
}
