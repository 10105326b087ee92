// The rates of Queen's tasks with their defaults, beside other job libraries with their best settings.
//
//   QUEEN_BENCH_LOADS='Node, empty.*graphile'   a regular expression that selects among the names "LANGUAGE, LOAD, LIBRARY"; Queen always runs
//   QUEEN_BENCH_SECONDS (2)                     of a run, after its warm-up
import fs from 'node:fs';
import { databaseOf, installJobPeers } from './job_systems.mjs';
import { startProcess } from './libraries/process.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { withBroker } from './peers.mjs';
import { brokers } from './peers/brokers.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';
import { WORKER_START, workerStart } from './worker_start.mjs';

/** @typedef {{title: string, callers?: number, slots?: number, handlerMs?: number}} Load either callers add jobs, or slots run them
 * @typedef {{url: string, runDir: string, database: string, valkeyPort?: string}} Servers
 * @typedef {Load & Servers & {system: string, name: string, backlog: number, warmupSeconds: number, seconds: number}} Run
 *   name is for the queue, and for the schema or database of a peer */

export const EMPTY_JOBS = { title: 'empty jobs, 10 slots', slots: 10, handlerMs: 0 };

/** @type {Load[]} */
const LOADS = [
  { title: 'add, 1 caller', callers: 1 },
  { title: 'add, 64 callers', callers: 64 },
  EMPTY_JOBS,
  { title: 'jobs of 10 ms, 100 slots', slots: 100, handlerMs: 10 },
];

export const LANGUAGES = {
  Node: { script: 'contestant.mjs', backlogPerSecond: 12_500, systems: ['Queen', 'graphile-worker', 'pg-boss', 'BullMQ'] },
  Python: { script: 'contestant.py', backlogPerSecond: 5000, systems: ['Queen', 'awa', 'PgQueuer', 'Procrastinate'] },
};

const VALKEY = brokers.find(({ peer }) => peer === 'redis');

/** The median jobs per second of each system. A system keeps its process for all its runs, and each run has a new queue.
 * @param {keyof LANGUAGES} language @param {Load} load @param {string[]} systems @param {string} [valkeyPort]
 * @returns {Promise<Record<string, number>>} */
export const ratesOf = (language, load, systems, valkeyPort) => onPlainInstance({ workers: '' }, async (instance) => {
  const { script, backlogPerSecond } = LANGUAGES[language], { url, runDir } = instance, turns = [];
  const backlog = load.slots ? Math.ceil(backlogPerSecond * SECONDS) : 0;
  const shared = { ...load, url, runDir, database: databaseOf(runDir), valkeyPort, backlog, warmupSeconds: 0.3, seconds: SECONDS };
  try {
    for (const system of systems) turns.push({ system, rates: [], ...await startProcess(script) });
    for (let i = 0; i < RUNS; i++, turns.reverse()) {
      for (const { system, rates, ask } of turns) {
        const name = `run${i}`;
        rates.push(await ask({ ...shared, system, name }));
        if (!(rates.at(-1) > 0)) throw new Error(`${system} handled no job in ${SECONDS} s of "${load.title}"`);
        await instance.psql(`drop schema if exists ${name} cascade`);
      }
    }
  } finally {
    await Promise.all(turns.map(({ end }) => end()));
  }
  return Object.fromEntries(turns.map(({ system, rates }) => [system, round(median(rates))]));
});

export async function libraries() {
  const contests = Object.entries(LANGUAGES)
    .flatMap(([language, { systems }]) => LOADS.map((load) => (
      { language, load, selected: systems.filter((system) => isSelected(`${language}, ${load.title}, ${system}`)) })))
    .filter(({ selected }) => selected.length > 0);
  const starts = Object.keys(LANGUAGES).filter((language) => isSelected(`${language}, ${WORKER_START}, Queen`));
  if (contests.length + starts.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; their names are like "Node, ${EMPTY_JOBS.title}, pg-boss"`);
  if (contests.some(({ language }) => language === 'Node')) await installJobPeers();
  for (const { language, load, selected } of contests) {
    const systems = [...new Set(['Queen', ...selected])], needsValkey = systems.includes('BullMQ');
    if (needsValkey && !fs.existsSync(VALKEY.program)) throw new Error('BullMQ needs Valkey: run tests/bench/install-peers.sh');
    const rates = await (needsValkey ? withBroker(VALKEY, ({ ports }) => ratesOf(language, load, systems, ports[0])) : ratesOf(language, load, systems));
    for (const system of systems) {
      line(language, ['load', 'library', 'jobs/s', "Queen's ratio"], [load.title, system, rates[system], showRatio(rates.Queen / rates[system])]);
    }
  }
  for (const language of starts) await workerStart(language);
}
