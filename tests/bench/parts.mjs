// The parts of the benchmark, by the names that QUEEN_BENCH_ONLY takes.
import { ackPath } from './ack_path.mjs';
import { autopilot } from './autopilot_cost.mjs';
import { baselines } from './baselines.mjs';
import { ceiling } from './ceiling.mjs';
import { django } from './django.mjs';
import { children } from './children.mjs';
import { endurance } from './endurance.mjs';
import { everyday } from './everyday.mjs';
import { flows } from './flows.mjs';
import { instructions } from './instructions.mjs';
import { jobRows } from './job_rows.mjs';
import { jobs } from './jobs.mjs';
import { libraries } from './libraries.mjs';
import { delayedLoads, latency, queenLoads } from './loads.mjs';
import { million } from './million.mjs';
import { nextParts } from './next.mjs';
import { overload } from './overload.mjs';
import { patterns } from './patterns.mjs';
import { peers } from './peers.mjs';
import { plans } from './plans.mjs';
import { previous } from './previous.mjs';
import { queenMq } from './queen_mq.mjs';
import { readers } from './readers.mjs';
import { scaling } from './scaling.mjs';
import * as scenarios from './scenarios.mjs';
import { security } from './security.mjs';
import { sustained } from './soak.mjs';
import { sqs } from './sqs.mjs';
import { standby } from './standby.mjs';
import { statements } from './statements.mjs';
import { tasks } from './tasks.mjs';
import { waits } from './waits.mjs';
import { work } from './work.mjs';

const DETAILS = { queen: queenLoads, delay: delayedLoads, ...nextParts, standby, ceiling, security, million, overload, ...patterns };

export const PARTS = {
  ...DETAILS,
  ...peers,
  'ack-path': ackPath,
  autopilot,
  django,
  children,
  endurance,
  everyday,
  flows,
  instructions,
  jobs,
  latency,
  libraries,
  tasks,
  sqs,
  sustained,
  work,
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
  'queen-mq': queenMq,
  readers,
  scaling,
  statements,
  waits,
  ...jobRows,
};

/** Names for several parts. */
export const GROUPS = {
  details: Object.keys(DETAILS),
  peers: Object.keys(peers),
  'job-rows': Object.keys(jobRows),
  patterns: process.env.QUEEN_BENCH_ROWS?.split(',') ?? Object.keys(patterns),
};
