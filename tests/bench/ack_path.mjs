// What the ack registry and the flusher gain: single pops with acks, with and without them.
//
//   QUEEN_BENCH_RUNS (3)      rounds, in each of which every setup runs once
//   QUEEN_BENCH_SECONDS (2)   of a run
import { measure, onInstance } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { fill } from './scenarios.mjs';

/** @import {Instance} from '../lib/instance.mjs' */
/** @typedef {{rate: number, registryHits: number, flushed: number}} Run the last two are for each ack */

/** The first is the reference. */
const SETUPS = [
  { name: 'as shipped', env: {} },
  { name: 'without the registry', env: { QUEEN_ACK_REGISTRY: '0' } },
  { name: 'without the registry and the flusher', env: { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0' } },
];
const HEADER = ['pop 1 + ack', 'msg/s', 'ratio', 'lowest', 'highest', 'registry hits/ack', "flusher's rows/ack"];
const BACKLOG = 30000 * SECONDS; // more than a run drains

/** @param {Instance} instance @param {string} prefix of a new queue @returns {Promise<Run>} */
async function drain(instance, prefix) {
  await fill(instance, BACKLOG, { prefix, partitions: 100, messages: 10 });
  const { load, count } = await measure(instance, { scenario: 'drain', prefix, batch: 1, expect: BACKLOG, seconds: SECONDS, warmup: 0 });
  const perAck = (/** @type {string} */ counter) => count(counter) / count('ack_items');
  return { rate: load.ack.msgs_per_s, registryHits: perAck('ack_registry_hits'), flushed: perAck('flusher_rows') };
}

/** The machine changes its pace, so each ratio compares the runs of one round. @param {Instance[]} instances one for each setup */
async function compareSetups(instances) {
  for (const instance of instances) await drain(instance, 'warm');
  /** @type {Run[][]} */
  const rounds = [];
  for (let i = 0; i < RUNS; i++) {
    const runs = [];
    for (const instance of instances) runs.push(await drain(instance, `round${i}`));
    rounds.push(runs);
  }
  for (const [i, { name }] of SETUPS.entries()) {
    const typical = (/** @type {keyof Run} */ figure) => round(median(rounds.map((runs) => runs[i][figure])));
    const ratios = rounds.map((runs) => runs[i].rate / runs[0].rate);
    const shown = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map(showRatio);
    line('The ack registry and the flusher', HEADER, [name, typical('rate'), ...shown, typical('registryHits'), typical('flushed')]);
  }
}

/** Starts the remaining setups, and then compares all. @param {Instance[]} started @returns {Promise<void>} */
function withSetups(started) {
  if (started.length === SETUPS.length) return compareSetups(started);
  return onInstance({ env: SETUPS[started.length].env }, (/** @type {Instance} */ instance) => withSetups([...started, instance]));
}

export const ackPath = () => withSetups([]);
