// Reading queues: their rate on a backlog, their delay, and what they cost timers and other queues.
//
//   QUEEN_BENCH_LOADS='^backlog.*deep'   only the loads whose names match this regular expression;
//                                        the names begin with backlog, timers, delay or idle
//   QUEEN_BENCH_RUNS (3)                 alternating runs behind each figure
//   QUEEN_BENCH_SECONDS (2)              of a run; the backlogs grow with it; 60 for the CPU time of idle readers
import { BACKLOG_LOADS } from './reader_backlog.mjs';
import { DELAY_LOADS, TIMER_LOAD } from './reader_delay.mjs';
import { IDLE_LOAD } from './reader_idle.mjs';
import { target } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';

/** @typedef {[what: string, value: number, wanted: string]} Target
 * @typedef {{name: string, run: () => Promise<Target[]>}} ReaderLoad `run` prints its figures */

/** @type {ReaderLoad[]} */
const LOADS = [...BACKLOG_LOADS, TIMER_LOAD, ...DELAY_LOADS, IDLE_LOAD];

export async function readers() {
  const selected = LOADS.filter(({ name }) => isSelected(name));
  if (selected.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; the loads are:\n${LOADS.map(({ name }) => name).join('\n')}`);
  const targets = [];
  for (const { run } of selected) targets.push(...await run());
  for (const figures of targets) target(...figures);
}
