// Job libraries take turns under one load, each in a process of its own.
import path from 'node:path';
import { random } from '../lib/random.mjs';
import { databaseOf } from './job_systems.mjs';
import { startProcess } from './libraries/process.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { previousBuild } from './previous_build.mjs';
import { median, round } from './report.mjs';
import { LOAD_PATTERN } from './selection.mjs';
import { randomly } from './waits.mjs';

/**
 * @typedef {object} Load Either callers add jobs, or slots run them.
 * @property {string} title
 * @property {number} [callers]
 * @property {number} [slots]
 * @property {number} [handlerMs]
 * @property {number} [tasks] among which the jobs are divided
 * @property {number} [flows] among which the jobs are divided; each runs one job at a time
 * @property {number} [backlog]
 * @property {number} [arrivalsPerSecond] instead of a backlog
 * @property {number} [warmupSeconds]
 * @property {number} [seconds]
 *
 * @typedef {{n: number, dueMs: number}} Arrival n modulo the number of tasks is the job's task
 * @typedef {{url: string, runDir: string, database: string, valkeyPort?: string}} Servers
 * @typedef {Load & Servers & {system: string, name: string, arrivals?: Arrival[]}} Run
 *   name is for the queue, and for the schema or database of a peer
 * @typedef {{system: string, instance: import('../lib/instance.mjs').Instance, tree?: string}} Contestant
 */

const PREVIOUS = 'previous';
const LANGUAGES = {
  Node: { script: 'contestant.mjs', backlogPerSecond: 12_500 },
  Python: { script: 'contestant.py', backlogPerSecond: 5000 },
};

/** The last release, with its own broker and packages, takes part only when it is named. */
export const OPTIONAL_SYSTEMS = LOAD_PATTERN.includes(PREVIOUS) ? [PREVIOUS] : [];

/**
 * @param {Load} load
 * @param {number} seed
 * @returns {Arrival[] | undefined} at random times and for random tasks, from the start of the warm-up
 */
function arrivalsOf({ arrivalsPerSecond, tasks, warmupSeconds, seconds }, seed) {
  if (!arrivalsPerSecond) return undefined;
  const span = warmupSeconds + seconds;
  const source = random(seed);
  const plans = randomly(Math.ceil(arrivalsPerSecond * span), 1000 * span, seed);
  return plans.map(({ dueMs }, i) => ({ n: i * tasks + source.below(tasks), dueMs }));
}

/**
 * A system keeps its process for all its runs, and each run has new queues.
 * @param {string} script
 * @param {Load & {valkeyPort?: string}} load
 * @param {Contestant[]} contestants
 */
async function alternate(script, load, contestants) {
  const turns = [];
  try {
    for (const contestant of contestants) turns.push({ ...contestant, figures: [], ...await startProcess(script, contestant.tree) });
    for (let i = 0; i < RUNS; i++, turns.reverse()) {
      const run = { ...load, name: `run${i}`, arrivals: arrivalsOf(load, i + 1) };
      for (const { system, instance, figures, ask } of turns) {
        const { url, runDir } = instance;
        const figure = await ask({ ...run, url, runDir, database: databaseOf(runDir), system: system === PREVIOUS ? 'Queen' : system });
        if (!(figure > 0)) throw new Error(`${system} handled no job in ${load.seconds} s of "${load.title}"`);
        figures.push(figure);
        await instance.psql(`drop schema if exists ${run.name} cascade`);
      }
    }
  } finally {
    await Promise.all(turns.map(({ end }) => end()));
  }
  return Object.fromEntries(turns.map(({ system, figures }) => [system, round(median(figures))]));
}

/**
 * @param {keyof LANGUAGES} language
 * @param {Load} load
 * @param {string[]} systems
 * @param {string} [valkeyPort]
 * @returns {Promise<Record<string, number>>} each system's jobs per second; for arrivals, its median wait in ms
 */
export function contest(language, load, systems, valkeyPort) {
  const { script, backlogPerSecond } = LANGUAGES[language];
  const backlog = load.slots ? Math.ceil(backlogPerSecond * SECONDS) : 0;
  const settings = { tasks: 1, backlog, warmupSeconds: 0.3, seconds: SECONDS, valkeyPort, ...load };
  return onPlainInstance({ workers: '' }, async (instance) => {
    const current = systems.filter((system) => system !== PREVIOUS).map((system) => ({ system, instance }));
    if (!systems.includes(PREVIOUS)) return alternate(script, settings, current);
    const build = await previousBuild();
    const tree = path.dirname(build.env.QUEEN_BUILD_DIR);
    return onPlainInstance({ ...build, workers: '' }, (released) => (
      alternate(script, settings, [...current, { system: PREVIOUS, instance: released, tree }])));
  });
}
