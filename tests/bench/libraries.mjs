// The rates of Queen's tasks with their defaults, beside other job libraries with their best settings.
//
//   QUEEN_BENCH_LOADS='Node, empty.*graphile'   a regular expression that selects among the names "LANGUAGE, LOAD, LIBRARY"; Queen always runs
//   QUEEN_BENCH_SECONDS (2)                     of a run, after its warm-up
import fs from 'node:fs';
import { contest, OPTIONAL_SYSTEMS } from './contest.mjs';
import { installJobPeers } from './job_systems.mjs';
import { withBroker } from './peers.mjs';
import { brokers } from './peers/brokers.mjs';
import { line, showRatio } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';
import { WORKER_START, workerStart } from './worker_start.mjs';

export const EMPTY_JOBS = { title: 'empty jobs, 10 slots', slots: 10, handlerMs: 0 };

/** @type {import('./contest.mjs').Load[]} */
const LOADS = [
  { title: 'add, 1 caller', callers: 1 },
  { title: 'add, 64 callers', callers: 64 },
  EMPTY_JOBS,
  { title: 'jobs of 10 ms, 100 slots', slots: 100, handlerMs: 10 },
];

export const LANGUAGES = {
  Node: { systems: ['Queen', 'graphile-worker', 'pg-boss', 'BullMQ'] },
  Python: { systems: ['Queen', 'awa', 'PgQueuer', 'Procrastinate'] },
};

const VALKEY = brokers.find(({ peer }) => peer === 'redis');

export async function libraries() {
  const contests = Object.entries(LANGUAGES)
    .flatMap(([language, { systems }]) => LOADS.map((load) => (
      { language, load, selected: [...systems, ...OPTIONAL_SYSTEMS].filter((system) => isSelected(`${language}, ${load.title}, ${system}`)) })))
    .filter(({ selected }) => selected.length > 0);
  const starts = Object.keys(LANGUAGES).filter((language) => isSelected(`${language}, ${WORKER_START}, Queen`));
  if (contests.length + starts.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; their names are like "Node, ${EMPTY_JOBS.title}, pg-boss"`);
  if (contests.some(({ language }) => language === 'Node')) await installJobPeers();
  for (const { language, load, selected } of contests) {
    const systems = [...new Set(['Queen', ...selected])], needsValkey = systems.includes('BullMQ');
    if (needsValkey && !fs.existsSync(VALKEY.program)) throw new Error('BullMQ needs Valkey: run tests/bench/install-peers.sh');
    const rates = await (needsValkey ? withBroker(VALKEY, ({ ports }) => contest(language, load, systems, ports[0])) : contest(language, load, systems));
    for (const system of systems) {
      line(language, ['load', 'library', 'jobs/s', "Queen's ratio"], [load.title, system, rates[system], showRatio(rates.Queen / rates[system])]);
    }
  }
  for (const language of starts) await workerStart(language);
}
