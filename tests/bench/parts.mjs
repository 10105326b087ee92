// The parts of the benchmark, by the names that QUEEN_BENCH_ONLY takes.
import { baselines } from './baselines.mjs';
import { ceiling } from './ceiling.mjs';
import { everyday } from './everyday.mjs';
import { jobRows } from './job_rows.mjs';
import { jobs } from './jobs.mjs';
import { delayedLoads, latency, queenLoads } from './loads.mjs';
import { million } from './million.mjs';
import { nextParts } from './next.mjs';
import { overload } from './overload.mjs';
import { patterns, RUNS, SNAPSHOT_SECONDS } from './patterns.mjs';
import { peers } from './peers.mjs';
import { plans } from './plans.mjs';
import { previous } from './previous.mjs';
import * as scenarios from './scenarios.mjs';
import { security } from './security.mjs';
import { SUSTAINED, sustained } from './soak.mjs';
import { sqs } from './sqs.mjs';
import { standby } from './standby.mjs';
import { statements } from './statements.mjs';
import { waits } from './waits.mjs';
import { work } from './work.mjs';

const BROKERS = { queen: queenLoads, ...peers, latency };
const DETAILS = { ...nextParts, standby, ceiling, security, million, overload, ...patterns };
const ALTERNATING = { ...BROKERS, delay: delayedLoads };
const ONCE = { everyday, sustained, jobs, work, sqs, ...DETAILS }; // each makes all the runs that it needs

/** `queen:2` is the second run of the part `queen`. @param {string[]} names */
const inTurns = (names) => Array.from({ length: RUNS }, (_, i) => names.map((part) => `${part}:${i + 1}`)).flat();

/** The runs behind the published pages, in order. */
export const PUBLISHED = [...inTurns(Object.keys(ALTERNATING)), ...Object.keys(ONCE)];

/** The runs behind each section of those pages, by the names that QUEEN_BENCH_SECTIONS takes. */
export const SECTIONS = {
  everyday: ['everyday'],
  sustained: ['sustained'],
  brokers: inTurns(Object.keys(BROKERS)),
  jobs: ['jobs'],
  work: ['work'],
  sqs: ['sqs'],
  details: [...inTurns(['queen', 'delay']), ...Object.keys(DETAILS)],
};

/** The seconds that a published part gets beyond the usual limit. */
export const EXTRA_SECONDS = { snapshot: SNAPSHOT_SECONDS.at(-1), million: 900, overload: 600, jobs: 600, work: 300, sqs: 300, everyday: 2400, sustained: 60 * SUSTAINED.minutes };

export const PARTS = {
  ...ALTERNATING,
  ...ONCE,
  baselines: async (context) => Object.assign(context, { base: await baselines(context.seconds) }),
  a: scenarios.push1,
  b: scenarios.push100,
  c: scenarios.thinCycle,
  d: scenarios.popAck,
  e: scenarios.acks,
  f: scenarios.latency,
  g: scenarios.idling,
  h: scenarios.partitions,
  i: scenarios.dedup,
  j: scenarios.payloads,
  k: scenarios.workers,
  plans,
  previous,
  statements,
  waits,
  ...jobRows,
};

/** Names for several parts. */
export const GROUPS = {
  peers: Object.keys(peers),
  'job-rows': Object.keys(jobRows),
  patterns: process.env.QUEEN_BENCH_ROWS?.split(',') ?? Object.keys(patterns),
};
