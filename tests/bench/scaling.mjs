// What more workers and a second host cost PostgreSQL: the same 64 clients against each setup, which has its own database.
//
//   QUEEN_BENCH_LOADS         only the loads whose names match this regular expression
//   QUEEN_BENCH_RUNS (3)      rounds after the first, which warms the sessions up and does not count
//   QUEEN_BENCH_SECONDS (2)   of a run
import { API_LOADS, perMessage, standardLoads, withFilling } from './loads.mjs';
import { measure, onInstances, provision } from './measure.mjs';
import { RUNS, SECONDS, withSecondHost } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected } from './selection.mjs';

/** @import {Instance} from '../lib/instance.mjs' */
/** @typedef {{name: string, instance: Instance, second?: Instance, crossing?: number}} Setup */
/** @typedef {{rate: number, microseconds: number, perCommit: number, cores: number}} Figures cores: of all workers */
/** @typedef {Record<string, Record<string, Figures[]>>} Rounds by load and setup */

const LOADS = withFilling((name) => isSelected(name) && !['ack with next 1', 'thin cycle'].includes(name), API_LOADS);
const HEADER = ['load', 'setup', "PostgreSQL's µs/msg", 'ratio', 'lowest', 'highest', 'msg/commit', 'ratio of msg/s', "workers' cores"];

/** @param {string} step @param {any} measured @returns {Figures} */
function figuresOf(step, measured) {
  const { pushed, acked } = measured.load.loadgen;
  const messages = step === 'push' ? pushed : acked;
  return {
    rate: perMessage(step, measured).rate,
    microseconds: (1e6 * measured.cpu.postgres * measured.seconds) / messages,
    perCommit: messages / measured.commits,
    cores: measured.cpu.worker,
  };
}

/** Runs the loads of one queue, whose partitions exist beforehand. Each run has a new queue, because the last has left leases.
 * @param {Setup} setup @param {typeof LOADS} loads @param {string} prefix @param {Rounds} rounds */
async function runQueue({ name, instance, second, crossing = 0 }, loads, prefix, rounds) {
  await provision(instance, { prefix, partitions: loads[0].options.partitions ?? 100 });
  /** @param {Instance} first @param {object} options */
  const measureLoad = (first, options) => measure(first, { ...options, port: first.port, prefix, crossing, seconds: SECONDS, warmup: 0 }, second);
  for await (const [load, step, measured] of standardLoads(instance, SECONDS, { loads, measureLoad })) {
    if (!crossing || step !== 'push') ((rounds[load] ??= {})[name] ??= []).push(figuresOf(step, measured));
  }
}

/** The machine changes its pace, so each ratio compares the runs of one round. @param {Rounds} rounds @param {Setup[]} setups */
function report(rounds, setups) {
  for (const [load, bySetup] of Object.entries(rounds)) {
    for (const { name } of setups.filter((setup) => setup.name in bySetup)) {
      const typical = (/** @type {keyof Figures} */ figure) => round(median(bySetup[name].map((run) => run[figure])), 2);
      const ratios = (/** @type {keyof Figures} */ figure) => bySetup[name].map((run, i) => run[figure] / bySetup[setups[0].name][i][figure]);
      const costs = ratios('microseconds');
      line('Workers and hosts', HEADER, [
        load, name, typical('microseconds'), ...[median(costs), Math.min(...costs), Math.max(...costs)].map(showRatio),
        typical('perCommit'), showRatio(median(ratios('rate'))), typical('cores'),
      ]);
    }
  }
}

/** @param {Setup[]} setups the first is the reference */
async function compareSetups(setups) {
  /** @type {Rounds} */
  const rounds = {};
  for (let turn = 0; turn <= RUNS; turn++) {
    for (const [prefix, loads] of Map.groupBy(LOADS, ({ options }) => options.prefix)) {
      const hasAcks = loads.some(({ options }) => options.batch);
      for (const [i, setup] of (turn % 2 === 0 ? setups : setups.toReversed()).entries()) {
        if (hasAcks || !setup.crossing) await runQueue(setup, loads, `${prefix}${turn}s${i}`, turn === 0 ? {} : rounds);
      }
    }
  }
  report(rounds, setups);
}

export function scaling() {
  return onInstances([{ workers: 1 }, { workers: 4 }, { workers: 1 }], (one, four, first) => withSecondHost(first, (second) => compareSetups([
    { name: 'one worker', instance: one },
    { name: 'four workers', instance: four },
    { name: 'two hosts', instance: first, second },
    { name: 'two hosts, half of the acks at the other', instance: first, second, crossing: 1 },
  ])));
}
