// Requests that share statements through the batcher: pushes to a queue with maxSize, and transactions.
import { configure, measure } from './measure.mjs';
import { fill } from './scenarios.mjs';
import { isSelected } from './selection.mjs';

const PARTITIONS = 10;
const PUSHES = new Map([1, 100, 500].map((messages) => [`push ${messages}, maxSize`, messages]));
const STEP = 'pop 1, transaction of ack + push';
export const BATCHED_NAMES = [...PUSHES.keys(), STEP];

/** Yields the name, the step whose messages count, and the measurement of each load.
 * @param {import('../lib/instance.mjs').Instance} instance @param {number} seconds */
export async function* batchedLoads(instance, seconds) {
  for (const [name, messages] of PUSHES) {
    if (!isSelected(name)) continue;
    const prefix = `limited${messages}`;
    await configure(instance, `${prefix}-0`, { maxSize: 1e9 });
    yield [name, 'push', await measure(instance, { scenario: 'push', prefix, partitions: PARTITIONS, messages, seconds })];
  }
  if (!isSelected(STEP)) return;
  const expect = 10000 * seconds;
  await fill(instance, expect, { prefix: 'steps', partitions: 100, messages: 10 });
  yield [STEP, 'ack', await measure(instance, { scenario: 'step', prefix: 'steps', batch: 1, expect, seconds, warmup: 0 })];
}
