// The parts of the benchmark, by the names that QUEEN_BENCH_ONLY takes.
import { baselines } from './baselines.mjs';
import { delayedLoads, latency, queenLoads } from './loads.mjs';
import { patterns } from './patterns.mjs';
import { peers } from './peers.mjs';
import { plans } from './plans.mjs';
import * as scenarios from './scenarios.mjs';
import { security } from './security.mjs';
import { mixed } from './soak.mjs';

/** What docs/performance.md shows, in the order in which it is measured. */
export const PUBLISHED = { queen: queenLoads, ...peers, delay: delayedLoads, latency, security, ...patterns };

export const PARTS = {
  ...PUBLISHED,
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
  l: mixed,
  plans,
};

/** Names for several parts. */
export const GROUPS = {
  peers: Object.keys(peers),
  patterns: process.env.QUEEN_BENCH_ROWS?.split(',') ?? Object.keys(patterns),
};
