// Quick consumers that leave the size of their batches to the broker. The load generator takes a batch of 0 for that.
import { measure } from './measure.mjs';
import { fill } from './scenarios.mjs';
import { isSelected } from './selection.mjs';

/** @type {Record<string, {consumers: number, pushes: {partitions: number, messages?: number, spread?: number}, messages: number}>} */
const BACKLOGS = {
  'autopilot, 100 partitions': { consumers: 64, pushes: { partitions: 100 }, messages: 300000 },
  'autopilot, a message in each of 5,000 partitions, 8 consumers': { consumers: 8, pushes: { partitions: 5000, spread: 100 }, messages: 5000 },
  'autopilot, a message in each of 2,000 partitions, 1 consumer': { consumers: 1, pushes: { partitions: 2000, spread: 100 }, messages: 2000 },
};
const CYCLE = 'autopilot, thin cycle';
export const AUTOPILOT_NAMES = [...Object.keys(BACKLOGS), CYCLE];

/** Yields the name, the step whose messages count, and the measurement of each load.
 * @param {import('../lib/instance.mjs').Instance} instance @param {number} seconds */
export async function* autopilotLoads(instance, seconds) {
  for (const [i, [name, { consumers, pushes, messages }]] of Object.entries(BACKLOGS).entries()) {
    if (!isSelected(name)) continue;
    const prefix = `auto${i}`;
    await fetch(`${instance.url}/api/v1/pop/queue/${prefix}-0?consumerGroup=bench`);
    await fill(instance, messages, { prefix, ...pushes });
    await instance.psql("update queen.log_partitions set last_write_at = last_write_at - interval '1 minute'"); // finished ones then leave the work list
    yield [name, 'ack', await measure(instance, { scenario: 'drain', prefix, batch: 0, connections: consumers, expect: messages, seconds: 120, warmup: 0 })];
  }
  if (isSelected(CYCLE)) yield [CYCLE, 'delivery', await measure(instance, { scenario: 'cycle', prefix: 'auto', queues: 10, partitions: 20, batch: 0, seconds })];
}
