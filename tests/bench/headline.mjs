// The README's section "Speed", which repeats figures of the performance page.
import { EVERYDAY } from './everyday.mjs';
import { markdown } from './results.mjs';
import { sectionOf, tableOf } from './sections.mjs';

const LOADS = ['push 1', 'pop 1 + ack', 'ack with next 1', 'push 100', 'pop 100 + ack'];

const ratioIn = (/** @type {string} */ cell) => Number(/\(([\d.]+)×\)/.exec(cell)?.[1] ?? Infinity);

/** The lowest and highest cell of a column, as the page shows them. @param {string[][]} rows @param {number} column */
function rangeOf(rows, column) {
  const cells = rows.map((row) => row[column]).sort((a, b) => parseFloat(a) - parseFloat(b));
  return `${cells[0]} to ${cells.at(-1)}`;
}

/** @param {string} page */
function everyday(page) {
  const alone = tableOf(page, '## Everyday load'), [, ...applications] = tableOf(page, '## Everyday load', 1);
  const [job, bullmq] = ['jobs, queenctl work', 'BullMQ'].map((name) => alone.find(([load]) => load.startsWith(name))?.[1]);
  if (!job || !bullmq || applications.length === 0) return '';
  const [database, ratio, broker] = [1, 3, 4].map((column) => rangeOf(applications, column));
  return `Over the [loads of whole applications](docs/performance.md#whole-applications), at up to ${EVERYDAY.rate} jobs a second, a job costs PostgreSQL ${database} ms of CPU time.
That is ${ratio} times what a job of graphile-worker costs it. The broker itself uses another ${broker} ms.
On one plain queue, a job of BullMQ, run on PostgreSQL, costs the database ${bullmq} ms, and a job of Queen ${job} ms.

`;
}

/** It always includes the load with Queen's worst ratio. @param {string} page @returns {string} */
export function headline(page) {
  const [[, ...brokers], ...rows] = tableOf(page, '## Throughput');
  const [cores] = /\d+ cores/.exec(sectionOf(page, '## Throughput'));
  const worst = Math.min(...rows.flat().map(ratioIn));
  const shown = rows.filter((row) => LOADS.includes(row[0]) || row.map(ratioIn).includes(worst));
  return `## Speed

${everyday(page)}Messages a second with durable writes, on ${cores} shared with the load generator. Queen's relative rate is in parentheses, and **bold marks where Queen is slower**.

${markdown(['Load', ...brokers], shown.map((row) => row.map((cell) => (ratioIn(cell) < 1 ? `**${cell}**` : cell))))}

A load's number is its messages per request. With \`next\`, an ack also fetches a message. [Performance](docs/performance.md) has the method, more loads, latency and a sustained run.`;
}
