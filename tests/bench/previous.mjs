// The standard loads, and those of autopilot and the batcher, on the current build against another one: QUEEN_BENCH_PREVIOUS (a build directory), or the last release.
import path from 'node:path';
import { buildRelease, RELEASES, skipWithout } from '../lib/release.mjs';
import { autopilotLoads } from './autopilot.mjs';
import { batchedLoads } from './batched.mjs';
import { LOADS, perMessage, standardLoads } from './loads.mjs';
import { onInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';

const RELEASED_LOADS = LOADS.filter(({ options }) => options.prefix !== 'next');
const FIGURES = { rate: 'msg/s', microseconds: 'CPU µs/msg', walBytes: 'WAL B/msg' };
const HEADER = ['load', ...Object.values(FIGURES).flatMap((unit) => [`ratio of ${unit}`, 'current (previous)']), 'all ratios of msg/s'];

/** The options of its instances. A release also brings its scripts and its nginx configuration. */
export async function previousBuild() {
  if (process.env.QUEEN_BENCH_PREVIOUS) return { env: { QUEEN_BUILD_DIR: path.resolve(process.env.QUEEN_BENCH_PREVIOUS) } };
  const reason = skipWithout(RELEASES.at(-1), 'without QUEEN_BENCH_PREVIOUS, the comparison');
  if (reason) throw new Error(reason);
  const tree = await buildRelease(RELEASES.at(-1), '-O2');
  const { startInstance } = await import(path.join(tree, 'tests/lib/instance.mjs'));
  return { start: startInstance, env: { QUEEN_BUILD_DIR: path.join(tree, 'build') } };
}

/** @type {typeof batchedLoads} */
const releasedLoads = (instance, seconds) => standardLoads(instance, seconds, { loads: RELEASED_LOADS });

/** Yields each load's name and its figures on every instance. The instances take turns by load, because a machine changes its pace within a minute.
 * @param {typeof batchedLoads} loads @param {[string, import('../lib/instance.mjs').Instance][]} instances with their names @param {number} seconds */
async function* byTurns(loads, instances, seconds) {
  const runs = instances.map(([build, instance]) => ({ build, run: loads(instance, seconds) }));
  for (;;) {
    const figures = {};
    for (const { build, run } of runs) {
      const { done, value } = await run.next();
      if (done) return;
      const [load, step, measured] = value;
      Object.assign(figures, { load, [build]: perMessage(step, measured) });
    }
    yield figures;
  }
}

/** @param {{seconds: number}} context */
export async function previous({ seconds }) {
  const options = await previousBuild();
  const byLoad = {};
  for (let i = 0; i < 2 * RUNS; i++) { // each build goes first equally often
    for (const loads of [releasedLoads, autopilotLoads, batchedLoads]) {
      await onInstance(options, (before) => onInstance({}, async (now) => {
        const instances = Object.entries(i % 2 === 0 ? { before, now } : { now, before });
        for await (const pair of byTurns(loads, instances, seconds)) (byLoad[pair.load] ??= []).push(pair);
      }));
    }
  }
  for (const [load, pairs] of Object.entries(byLoad)) {
    const ratios = (figure) => pairs.map(({ now, before }) => now[figure] / before[figure]);
    const cells = Object.keys(FIGURES).flatMap((figure) => {
      const typical = (build) => round(median(pairs.map((pair) => pair[build][figure])));
      return [showRatio(median(ratios(figure))), `${typical('now')} (${typical('before')})`];
    });
    const range = [Math.min, Math.max].map((end) => showRatio(end(...ratios('rate')))).join(' to ');
    line('The current build relative to the previous one', HEADER, [load, ...cells, range]);
  }
}
