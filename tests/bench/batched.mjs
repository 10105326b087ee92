// Pushes to a queue with maxSize, which share statements through the batcher.
import { configure, measure } from './measure.mjs';
import { isSelected } from './selection.mjs';

const PARTITIONS = 10;
const PUSHES = new Map([1, 100, 500].map((messages) => [`push ${messages}, maxSize`, messages]));
export const BATCHED_NAMES = [...PUSHES.keys()];

/** Yields the name, the step whose messages count, and the measurement of each load.
 * @param {import('../lib/instance.mjs').Instance} instance @param {number} seconds */
export async function* batchedLoads(instance, seconds) {
  for (const [name, messages] of PUSHES) {
    if (!isSelected(name)) continue;
    const prefix = `limited${messages}`;
    await configure(instance, `${prefix}-0`, { maxSize: 1e9 });
    yield [name, 'push', await measure(instance, { scenario: 'push', prefix, partitions: PARTITIONS, messages, seconds })];
  }
}
