// The README's section "Speed", which repeats figures of the performance page.
import { sectionOf, tableOf } from './sections.mjs';

const DISKS = [0, 1];
const valueOf = (/** @type {string} */ figure) => Number(figure.replaceAll(',', ''));

/** @param {string[]} cells @returns {string | undefined} the lowest and the highest figure, as the page shows them */
function rangeOf(cells) {
  const figures = cells.filter((cell) => valueOf(cell) > 0).sort((a, b) => valueOf(a) - valueOf(b));
  return figures.length > 0 ? `${figures[0]} to ${figures.at(-1)}` : undefined;
}

/** The ranges cover both disks, so they include Queen's worst ratios.
 * @param {string} page @returns {string | undefined} nothing unless the page has the throughput */
export function headline(page) {
  const rows = DISKS.flatMap((disk) => tableOf(page, '## Throughput', disk)), section = sectionOf(page, '## Throughput');
  const [singly, batched] = ['pop 1 + ack', 'pop 100 + ack'].map((load) => rangeOf(rows.filter((row) => row[0] === load).map((row) => row[1])));
  const ratios = rangeOf(section.match(/(?<=\()[\d.]+(?=×\))/g) ?? []);
  if (!singly || !batched || !ratios) return undefined;
  return `## Speed

On ${/\d+ cores/.exec(section)}, Queen delivers ${singly} messages a second singly, or ${batched} in batches, depending on the disk. \
Over [all loads](docs/performance.md), its rate is ${ratios} times that of RabbitMQ, NATS and Valkey.`;
}
