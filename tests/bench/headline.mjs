// The README's section "Speed", which repeats figures of the performance page.
import { EVERYDAY } from './everyday.mjs';
import { markdown } from './results.mjs';
import { sectionOf, tableOf } from './sections.mjs';

const LOADS = ['push 1', 'pop 1 + ack', 'ack with next 1', 'push 100', 'pop 100 + ack'];

const ratioIn = (/** @type {string} */ cell) => Number(/\(([\d.]+)×\)/.exec(cell)?.[1] ?? Infinity);

/** @param {string} page */
function everyday(page) {
  const rows = tableOf(page, '## Everyday load');
  const costs = ['jobs, queenctl work', 'ordered, autopilot', 'graphile-worker', 'BullMQ'].map((name) => rows.find(([load]) => load.startsWith(name))?.[1]);
  if (costs.includes(undefined)) return '';
  const [job, ordered, graphile, bullmq] = costs;
  return `At ${EVERYDAY.rate} messages a second with default settings, a job costs PostgreSQL ${job} ms of CPU time, and an ordered message ${ordered} ms.
A job of graphile-worker costs it ${graphile} ms, and one of BullMQ ${bullmq} ms.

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
