// One worker with many tasks or flows, beside the fastest other library on PostgreSQL.
//
//   QUEEN_BENCH_LOADS='Node, backlog.*(graphile|previous)'   selects among the names "LANGUAGE, LOAD, LIBRARY"; Queen always runs
import { contest, OPTIONAL_SYSTEMS } from './contest.mjs';
import { installJobPeers } from './job_systems.mjs';
import { line, showRatio } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';

const SLOTS = 10;
const ARRIVALS = { warmupSeconds: 2, seconds: 3 };

// It has no warm-up, because learning that 30 tasks are quick is part of the work.
const BACKLOG = { title: 'backlog in 30 tasks', tasks: 30, backlog: 30_000, warmupSeconds: 0, seconds: 6 };
const TRICKLE = { title: '100 a second over 30 tasks', tasks: 30, arrivalsPerSecond: 100, ...ARRIVALS };

/** @type {{language: 'Node' | 'Python', peers: string[], loads: import('./contest.mjs').Load[]}[]} */
const LANGUAGES = [
  {
    language: 'Node',
    peers: ['graphile-worker'],
    loads: [
      BACKLOG,
      TRICKLE,
      { title: '300 a second over 30 tasks', tasks: 30, arrivalsPerSecond: 300, ...ARRIVALS },
      { title: '300 a second in one task', arrivalsPerSecond: 300, ...ARRIVALS },
      { title: 'backlog in 20 flows', flows: 20, backlog: 3000 },
    ],
  },
  { language: 'Node', peers: [], loads: [{ title: 'backlog in one flow', flows: 1, backlog: 1000 }] },
  { language: 'Python', peers: ['PgQueuer'], loads: [BACKLOG, TRICKLE] },
];

export async function tasks() {
  const contests = LANGUAGES.flatMap(({ language, peers, loads }) => loads.map((load) => {
    const title = `${language}, ${load.title}`;
    const selected = ['Queen', ...peers, ...OPTIONAL_SYSTEMS].filter((system) => isSelected(`${title}, ${system}`));
    return { language, load, title, selected };
  })).filter(({ selected }) => selected.length > 0);
  if (contests.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}; their names are like "Node, ${BACKLOG.title}, graphile-worker"`);

  await installJobPeers();
  for (const { language, load, title, selected } of contests) {
    const { Queen: ours, ...others } = await contest(language, { ...load, slots: SLOTS }, [...new Set(['Queen', ...selected])]);
    const [heading, unit] = load.arrivalsPerSecond ? ['Arrivals', 'median wait, ms'] : ['Backlogs', 'jobs/s'];
    const comparisons = Object.entries(others).map(([system, theirs]) => `${system}: ${theirs.toLocaleString('en-US')} (${showRatio(ours / theirs)}×)`);
    line(heading, [unit, 'Queen', 'other library'], [title, ours, comparisons.join('; ') || 'not measured']);
  }
}
