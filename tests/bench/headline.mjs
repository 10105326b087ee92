// The README's section "Speed", which repeats figures of the performance page.
import { markdown } from './results.mjs';
import { sectionOf, tableOf } from './sections.mjs';

const LOADS = ['push 1', 'pop 1 + ack', 'push 100'];
const DISKS = ['Plain disk', 'Slow disk'];

/** Ascending, as the page shows them. @param {string[]} cells */
const ratiosIn = (cells) => cells.flatMap((cell) => /\(([\d.]+)×\)/.exec(cell)?.[1] ?? []).sort((a, b) => Number(a) - Number(b));

/** The rows that each disk has for a load. @param {string} page @param {string} heading @returns {string[][][]} */
function byLoad(page, heading) {
  const [plain, slow] = DISKS.map((_, disk) => tableOf(page, heading, disk).slice(1));
  return plain.map((row, i) => [row, slow[i]]);
}

/** They always include the load with Queen's worst ratio. @param {string} page */
function rates(page) {
  const loads = byLoad(page, '## Throughput'), [worst] = ratiosIn(loads.flat(2));
  const cell = (/** @type {string[]} */ row) => {
    const ratios = ratiosIn(row);
    return ratios.length > 0 ? `${row[1]} (${ratios[0]} to ${ratios.at(-1)}×)` : row[1];
  };
  return loads.filter((rows) => LOADS.includes(rows[0][0]) || ratiosIn(rows.flat()).includes(worst)).map((rows) => [`${rows[0][0]}, msg/s`, ...rows.map(cell)]);
}

const waits = (/** @type {string} */ page) => byLoad(page, '## Waits of jobs').map((rows) => [`median wait at ${rows[0][0]}, ms`, ...rows.map((row) => row[1])]);

/** @param {string} page @returns {string | undefined} nothing unless the page has the throughput on both disks */
export function headline(page) {
  const throughput = sectionOf(page, '## Throughput'), fsyncs = throughput.match(/(?<=An fsync took ).+? ms/g);
  if (fsyncs?.length !== DISKS.length) return undefined;
  return `## Speed

With durable writes, on ${/\d+ cores/.exec(throughput)} shared with the load generator. The slow disk adds a delay to each fsync, and stands for a network disk.

${markdown(['Load', ...DISKS.map((disk, i) => `${disk}: fsync ${fsyncs[i]}`)], [...rates(page), ...waits(page)])}

In parentheses are Queen's rate relative to RabbitMQ, NATS and Valkey (below 1×, Queen is slower), and the wait with graphile-worker.
The number after push or pop is the messages per request. [Performance](docs/performance.md) has the method, each broker's figures and the cost of a job.`;
}
