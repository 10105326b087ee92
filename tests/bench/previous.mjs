// The standard loads, and those of autopilot and the batcher, on the current build against another one: QUEEN_BENCH_PREVIOUS (a build directory), or the last release.
import path from 'node:path';
import { buildRelease, RELEASES, skipWithout } from '../lib/release.mjs';
import { autopilotLoads } from './autopilot.mjs';
import { batchedLoads } from './batched.mjs';
import { LOADS, perMessage, runLoads } from './loads.mjs';
import { onInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';

const RELEASED_LOADS = LOADS.filter(({ options }) => options.prefix !== 'next');
const FIGURES = { rate: 'msg/s', microseconds: 'CPU µs/msg', walBytes: 'WAL B/msg' };
const HEADER = ['load', ...Object.values(FIGURES).flatMap((unit) => [`ratio of ${unit}`, 'current (previous)'])];

/** The options of its instances. A release also brings its scripts and its nginx configuration. */
export async function previousBuild() {
  if (process.env.QUEEN_BENCH_PREVIOUS) return { env: { QUEEN_BUILD_DIR: path.resolve(process.env.QUEEN_BENCH_PREVIOUS) } };
  const reason = skipWithout(RELEASES.at(-1), 'without QUEEN_BENCH_PREVIOUS, the comparison');
  if (reason) throw new Error(reason);
  const tree = await buildRelease(RELEASES.at(-1), '-O2');
  const { startInstance } = await import(path.join(tree, 'tests/lib/instance.mjs'));
  return { start: startInstance, env: { QUEEN_BUILD_DIR: path.join(tree, 'build') } };
}

/** @param {string} name @param {number} seconds @param {object} options */
async function runBuild(name, seconds, options) {
  const results = await onInstance(options, (instance) => runLoads(name, seconds, instance, { loads: RELEASED_LOADS }));
  for (const loads of [autopilotLoads, batchedLoads]) {
    await onInstance(options, async (instance) => {
      for await (const [load, step, measured] of loads(instance, seconds)) results[load] = perMessage(step, measured);
    });
  }
  return results;
}

/** @param {{seconds: number}} context */
export async function previous({ seconds }) {
  const options = await previousBuild();
  const pairs = [];
  for (let i = 0; i < RUNS; i++) {
    pairs.push({ before: await runBuild('previous', seconds, options), now: await runBuild('current', seconds, {}) });
  }
  for (const load of Object.keys(pairs[0].now)) {
    const cells = Object.keys(FIGURES).flatMap((figure) => {
      const typical = (build) => round(median(pairs.map((pair) => pair[build][load][figure])));
      return [showRatio(median(pairs.map(({ now, before }) => now[load][figure] / before[load][figure]))), `${typical('now')} (${typical('before')})`];
    });
    line('The current build relative to the previous one', HEADER, [load, ...cells]);
  }
}
