// The current build against another one, under the standard and everyday loads and those of autopilot and the batcher.
// The load 'instructions' is the part of that name.
//
//   QUEEN_BENCH_PREVIOUS   the other build (previous_build.mjs)
//   QUEEN_BENCH_LOADS      only the loads whose names match this regular expression; it can select any everyday load with one worker,
//                          such as '^application' or '^idle'
//   QUEEN_BENCH_RUNS (3)   pairs of runs of an everyday load; the other loads get twice as many
import { APPLICATION_LOADS } from './applications.mjs';
import { AUTOPILOT_NAMES, autopilotLoads } from './autopilot.mjs';
import { BATCHED_NAMES, batchedLoads } from './batched.mjs';
import { EVERYDAY_FIGURES, EVERYDAY_LOADS, runEveryday } from './everyday.mjs';
import { IDLE_FIGURES, IDLE_LOADS, runIdle } from './idle_consumers.mjs';
import { instructions } from './instructions.mjs';
import { API_LOADS, byTurns, perMessage, standardLoads, total, withFilling } from './loads.mjs';
import { onInstances, onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { previousBuild } from './previous_build.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';

/** @typedef {Record<string, {now: Record<string, number>, before: Record<string, number>}[]>} Pairs of runs, by load */

const FIGURES = { rate: 'msg/s', microseconds: 'CPU µs/msg', walBytes: 'WAL B/msg', diskBytes: 'disk B/msg', brokerMib: "broker's MiB", mib: 'MiB with PostgreSQL' };
const SELECTED_LOADS = withFilling(isSelected, API_LOADS);

/** @param {string} step @param {{memory: Record<string, number>}} measured */
function figuresOf(step, measured) {
  const mib = total(measured.memory);
  return { ...perMessage(step, measured), mib, brokerMib: mib - measured.memory.postgres };
}

/** @type {typeof batchedLoads} */
const apiLoads = (instance, seconds) => standardLoads(instance, seconds, { loads: SELECTED_LOADS });

/** @param {object} options of the previous build @param {number} seconds @returns {Promise<Pairs>} */
async function saturatedPairs(options, seconds) {
  const selected = [SELECTED_LOADS.length > 0 && apiLoads, AUTOPILOT_NAMES.some(isSelected) && autopilotLoads, BATCHED_NAMES.some(isSelected) && batchedLoads];
  const byLoad = {};
  for (let i = 0; i < 2 * RUNS; i++) { // each build goes first equally often
    for (const loads of selected.filter(Boolean)) {
      await onInstances([options, {}], async (before, now) => {
        const builds = { before: loads(before, seconds), now: loads(now, seconds) };
        for await (const pair of byTurns(builds, i, figuresOf)) (byLoad[pair.load] ??= []).push(pair);
      });
    }
  }
  return byLoad;
}

/** @param {object} options of the previous build @param {number} seconds @returns {Promise<Pairs>} */
async function everydayPairs(options, seconds) {
  const loads = [...EVERYDAY_LOADS, ...APPLICATION_LOADS].filter(({ name, server, main }) => (LOAD_PATTERN ? server === 'one worker' && isSelected(name) : main));
  const byLoad = {};
  if (loads.length === 0) return byLoad;
  await onPlainInstance({ ...options, workers: 1 }, (before) => onPlainInstance({ workers: 1 }, async (now) => {
    for (let i = 0; i < RUNS; i++) {
      for (const load of loads) {
        const pair = {};
        for (const [build, host] of Object.entries(i % 2 === 0 ? { before, now } : { now, before })) pair[build] = await runEveryday(load, [host], seconds);
        (byLoad[load.name] ??= []).push(pair);
      }
    }
  }));
  return byLoad;
}

/** @param {object} options of the previous build @returns {Promise<Pairs>} */
async function idlePairs(options) {
  const byRow = {};
  for (const load of IDLE_LOADS.filter(({ name }) => LOAD_PATTERN && isSelected(name))) {
    for (let i = 0; i < RUNS; i++) {
      const before = await runIdle(load, options), now = await runIdle(load);
      for (const row of Object.keys(now)) (byRow[row] ??= []).push({ before: before[row], now: now[row] });
    }
  }
  return byRow;
}

/** @param {string} heading @param {Record<string, string>} figures their titles; the first also gets its range @param {Pairs} byLoad */
function report(heading, figures, byLoad) {
  const [first] = Object.keys(figures);
  const header = ['load', ...Object.values(figures).flatMap((unit) => [`ratio of ${unit}`, 'current (previous)']), `all ratios of ${figures[first]}`];
  for (const [load, pairs] of Object.entries(byLoad)) {
    const ratios = (figure) => pairs.map(({ now, before }) => now[figure] / before[figure]);
    const cells = Object.keys(figures).flatMap((figure) => {
      if (pairs[0].now[figure] === undefined) return ['–', '–'];
      const typical = (build) => round(median(pairs.map((pair) => pair[build][figure])));
      return [showRatio(median(ratios(figure))), `${typical('now')} (${typical('before')})`];
    });
    const range = [Math.min, Math.max].map((end) => showRatio(end(...ratios(first)))).join(' to ');
    line(heading, header, [load, ...cells, range]);
  }
}

/** @param {{seconds: number}} context */
export async function previous({ seconds }) {
  const options = await previousBuild();
  const saturated = await saturatedPairs(options, seconds);
  report('The current build relative to the previous one', FIGURES, saturated);
  const everyday = await everydayPairs(options, seconds);
  report('The everyday load relative to the previous build', { ...EVERYDAY_FIGURES, mib: FIGURES.mib }, everyday);
  const idle = await idlePairs(options);
  report('Idle consumers relative to the previous build', { database: IDLE_FIGURES.database, without: IDLE_FIGURES.without }, idle);
  if (isSelected('instructions')) await instructions();
  else if (Object.keys({ ...saturated, ...everyday, ...idle }).length === 0) throw new Error(`no load matches ${LOAD_PATTERN}`);
}
