// Requests that share statements through the batcher: pushes to a queue with maxSize, and transactions.
import { configure, measure } from './measure.mjs';
import { fill } from './scenarios.mjs';

const PARTITIONS = 10;

/** Yields the name, the step whose messages count, and the measurement of each load.
 * @param {import('../lib/instance.mjs').Instance} instance @param {number} seconds */
export async function* batchedLoads(instance, seconds) {
  for (const messages of [1, 100, 500]) {
    const prefix = `limited${messages}`;
    await configure(instance, `${prefix}-0`, { enforce: ['maxSize'], maxSize: 1e9 });
    yield [`push ${messages}, maxSize`, 'push', await measure(instance, { scenario: 'push', prefix, partitions: PARTITIONS, messages, seconds })];
  }
  const expect = 10000 * seconds;
  await fill(instance, expect, { prefix: 'steps', partitions: 100, messages: 10 });
  yield ['pop 1, transaction of ack + push', 'ack', await measure(instance, { scenario: 'step', prefix: 'steps', batch: 1, expect, seconds, warmup: 0 })];
}
