// What more workers and a second host cost PostgreSQL: the same 64 clients against each setup, which has its own database.
//
//   QUEEN_BENCH_LOADS         only the loads whose names match this regular expression
//   QUEEN_BENCH_RUNS (3)      rounds
//   QUEEN_BENCH_SECONDS (2)   of a run
import { until } from '../lib/wait.mjs';
import { API_LOADS, perMessage, standardLoads, withFilling } from './loads.mjs';
import { asArguments, generate, measure, onInstances, provision } from './measure.mjs';
import { RUNS, SECONDS, withSecondHost } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected } from './selection.mjs';

/** @import {Instance} from '../lib/instance.mjs' */
/** @typedef {{name: string, instance: Instance, second?: Instance, crossing?: number}} Setup */
/** @typedef {{rate: number, microseconds: number, perCommit: number, cores: number}} Figures cores: of all workers */
/** @typedef {Record<string, Record<string, Figures[]>>} Rounds by load and setup */

const LOADS = withFilling((name) => isSelected(name) && !['ack with next 1', 'thin cycle'].includes(name), API_LOADS);
const HEADER = ['load', 'setup', "PostgreSQL's µs/msg", 'ratio', 'lowest', 'highest', 'msg/commit', 'ratio of msg/s', "workers' cores"];

/** @param {typeof LOADS} loads */
const hasAcks = (loads) => loads.some(({ options }) => options.batch);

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

/** Leaves out what happens only once: a host learns the ids in a partition, and a new session plans its statements.
 * The consumers warm up on a queue of their own, because a run leaves leases behind.
 * @param {Setup} setup @param {typeof LOADS} loads @param {string} prefix */
async function warmUp({ instance, second, crossing = 0 }, loads, prefix) {
  const common = { port: instance.port, 'second-port': (second ?? instance).port, partitions: 100, crossing };
  /** @param {object} options @param {string} queue */
  const run = (options, queue) => generate(asArguments({ ...common, ...options, prefix: queue, seconds: 1, warmup: 0 }));
  if (hasAcks(loads)) {
    for (const { options } of loads) await run(options, `${prefix}w`);
  }
  await run(loads[0].options, prefix);
  const active = "select count(*) from pg_stat_activity where state = 'active' and query like 'select queen.warm_session%'";
  await until(async () => Number(await instance.psql(active)) === 0, 'the sessions are warm');
}

/** Runs the loads of one new queue, whose partitions exist beforehand.
 * @param {Setup} setup @param {typeof LOADS} loads @param {string} prefix @param {Rounds} rounds */
async function runQueue(setup, loads, prefix, rounds) {
  const { name, instance, second, crossing = 0 } = setup;
  await provision(instance, { prefix, partitions: loads[0].options.partitions ?? 100 });
  await warmUp(setup, loads, prefix);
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
  for (let turn = 0; turn < RUNS; turn++) {
    for (const [prefix, loads] of Map.groupBy(LOADS, ({ options }) => options.prefix)) {
      for (const [i, setup] of (turn % 2 === 0 ? setups : setups.toReversed()).entries()) {
        if (hasAcks(loads) || !setup.crossing) await runQueue(setup, loads, `${prefix}${turn}s${i}`, rounds);
      }
    }
  }
  report(rounds, setups);
}

export function scaling() {
  return onInstances([1, 2, 4, 1].map((workers) => ({ workers })), (one, two, four, first) => withSecondHost(first, (second) => compareSetups([
    { name: 'one worker', instance: one },
    { name: 'two workers', instance: two },
    { name: 'four workers', instance: four },
    { name: 'two hosts', instance: first, second },
    { name: 'two hosts, half of the acks at the other', instance: first, second, crossing: 1 },
  ])));
}
