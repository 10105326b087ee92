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
 * @param {string} page @returns {string | undefined} nothing unless the page has the rates of jobs and messages */
export function headline(page) {
  const jobs = DISKS.flatMap((disk) => tableOf(page, '## Background jobs', disk)).filter(([load]) => load.startsWith('empty jobs'));
  const [rates, ratios] = [1, 3].map((column) => rangeOf(jobs.map((row) => row[column])));
  const throughput = sectionOf(page, '## Throughput'), brokers = rangeOf(throughput.match(/(?<=\()[\d.]+(?=×\))/g) ?? []);
  if (!rates || !ratios || !brokers) return undefined;
  return `## Speed

On ${/\d+ cores/.exec(throughput)}, Queen runs ${rates} empty jobs a second, [depending on batching and the disk](docs/performance.md). \
That is ${ratios} times graphile-worker's rate. Its message rates are ${brokers} times those of RabbitMQ, NATS and Valkey.`;
}
