// Each documented way to produce and consume, against a reference load in alternating runs.
//
//   QUEEN_BENCH_ROWS=each,last   these rows only
//   QUEEN_BENCH_RUNS (3)         pairs of runs; the pair with the median ratio is reported
//   QUEEN_BENCH_SECONDS (2)      of a run
//   QUEEN_BENCH_SNAPSHOT_SECONDS (120,600)   of load under one open snapshot, rising; a row for each
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { UNSHELVE } from '../lib/internals/cursors.mjs';
import { measure, onInstance, onPlainInstance, provision } from './measure.mjs';
import { line, round, showRatio } from './report.mjs';
import { fill } from './scenarios.mjs';
import { SCRAPE_SECONDS, watched } from './watchers.mjs';

export const RUNS = Number(process.env.QUEEN_BENCH_RUNS || 3);
export const SECONDS = Number(process.env.QUEEN_BENCH_SECONDS || 2);
export const SNAPSHOT_SECONDS = (process.env.QUEEN_BENCH_SNAPSHOT_SECONDS || '120,600').split(',').map(Number);
const HEADER = ['load', 'reference', 'ratio', 'goal', 'msg/s', 'commits/request', 'commits/msg', 'CPU µs/msg', 'of that PostgreSQL'];

const database = (instance) => `host='${path.join(instance.runDir, 'postgres')}' user=queen dbname=queen`;
const newPrefix = () => `r${process.hrtime.bigint()}`;
// The consumers of a run that has ended leave their leases behind.
const expireLeases = (instance) => instance.psql(`update queen.log_consumers set lease_expires_at = now() where batch_end is not null; ${UNSHELVE}`);
const withWorkers = (workers, body) => onInstance({ workers }, body);

/** One run, reduced to the table's figures. `step` is the one whose messages count. */
async function run(instance, step, options, second) {
  const m = await measure(instance, { seconds: SECONDS, warmup: 0, ...options }, second);
  const rate = m.load[step].msgs_per_s;
  const messages = rate * m.load.loadgen.seconds;
  const microseconds = (cores) => (1e6 * cores * m.seconds) / messages;
  return {
    rate,
    commitsPerRequest: m.commits / m.count('requests'),
    commitsPerMessage: m.commits / messages,
    cpu: microseconds(Object.values(m.cpu).reduce((a, b) => a + b)),
    postgres: microseconds(m.cpu.postgres),
  };
}

// A load is a function that makes one run.
const push = (instance, second) => () => run(instance, 'push', { scenario: 'push', prefix: 'push', partitions: 100 }, second);

/** The runs share their queues, so only the first one pays for creating them. */
const cycle = (instance, seconds = SECONDS) => async () => {
  await expireLeases(instance);
  return run(instance, 'delivery', { scenario: 'cycle', prefix: 'cycle', queues: 100, seconds });
};

function consume(instance, scenario, batch, { second, ...pushes } = {}) {
  return async () => {
    const prefix = newPrefix();
    const expect = pushes.messages ? 100 * pushes.messages : SECONDS * (batch === 1 || scenario === 'each' ? 30000 : 100000);
    await fill(instance, expect, { prefix, partitions: 100, messages: 10, ...pushes });
    return run(instance, 'ack', { scenario, prefix, batch, expect }, second);
  };
}

function renew(instance) {
  return async () => {
    await expireLeases(instance);
    await fill(instance, 100, { prefix: 'renew', partitions: 100, messages: 1 });
    return run(instance, 'renew', { scenario: 'renew', prefix: 'renew', batch: 1 });
  };
}

/** `speed` gives a figure of a run for which higher is better. */
async function compare(load, reference, speed = ({ rate }) => rate) {
  const pairs = [];
  for (let i = 0; i < RUNS; i++) {
    const pair = { reference: await reference(), load: await load() };
    pairs.push({ ...pair, ratio: speed(pair.load) / speed(pair.reference) });
  }
  return pairs.sort((a, b) => a.ratio - b.ratio)[Math.floor(RUNS / 2)];
}

export const withSecondHost = (instance, body) => onPlainInstance({ workers: 1, env: { QUEEN_DATABASE_URL: database(instance) } }, body);

async function renewAmongMany(few, many) {
  await fetch(`${many.url}/api/v1/pop/queue/idle-0?consumerGroup=bench`);
  await provision(many, { prefix: 'idle', partitions: 100000 });
  await fetch(`${many.url}/api/v1/pop/queue/idle-0?consumerGroup=bench`);
  await many.psql('vacuum analyze');
  const cursors = Number(await many.psql('select count(*) from queen.log_consumers'));
  if (cursors < 100000) throw new Error(`only ${cursors} cursors were created`);
  return compare(renew(many), renew(few), ({ cpu }) => 1 / cpu);
}

function report(title, referenceTitle, goal, { ratio, load, reference }) {
  const figures = Object.keys(load).map((figure) => `${round(load[figure])} (${round(reference[figure])})`);
  line('Patterns', HEADER, [title, referenceTitle, showRatio(ratio), goal, ...figures]);
}

async function cycleUnderSnapshot(plain, held) {
  const session = spawn('psql', ['-XqAt', '-d', database(held)], { stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    session.stdin.write('begin isolation level repeatable read; select 1;\n');
    await once(session.stdout, 'data');
    let loaded = 0;
    for (const seconds of SNAPSHOT_SECONDS) {
      if (seconds > loaded) await cycle(held, seconds - loaded)();
      report(`thin cycle ${seconds} s into an open snapshot`, 'without', '>= 0.7', await compare(cycle(held), cycle(plain)));
      loaded = Math.max(loaded, seconds) + RUNS * SECONDS;
    }
  } finally {
    session.stdin.end();
  }
}

// [load, reference, goal, measurement on a new instance with one worker]
const ROWS = {
  each: ['pop 20, ack each message in turn', 'pop 1 + ack', '>= 1.3', (i) => compare(consume(i, 'each', 20), consume(i, 'drain', 1))],
  last: ['pop 10, ack only the last', 'pop 10 + whole ack', '>= 0.85', (i) => compare(consume(i, 'last', 10), consume(i, 'drain', 10))],
  autopilot: ['pop with autopilot + ack', 'pop 100 + ack', '>= 0.9', (i) => compare(consume(i, 'drain', 0), consume(i, 'drain', 100))],
  step: ['pop 1, transaction of ack + push', 'pop 1 + ack', '>= 0.55', (i) => compare(consume(i, 'step', 1), consume(i, 'drain', 1))],
  'step-kv': ['pop 1, transaction of ack + push + KV put', 'pop 1 + ack', '>= 0.4',
    (i) => compare(consume(i, 'step-kv', 1), consume(i, 'drain', 1))],
  kv: ['KV put', 'single push', '>= 0.5', (i) => compare(() => run(i, 'kv', { scenario: 'kv' }), push(i))],
  segments: ['pop 1 + ack, after pushes of 1,000 x 1 kB', 'after small pushes', '>= 0.6',
    (i) => compare(consume(i, 'drain', 1, { messages: 1000, payload: 1000, connections: 4 }), consume(i, 'drain', 1))],
  'hosts-ack': ['pop 10 on one host, ack on another', 'one host', '>= 0.65',
    (i) => withSecondHost(i, (second) => compare(consume(i, 'remote', 10, { second }), consume(i, 'drain', 10)))],
  'hosts-push': ['single pushes to the same partitions through two hosts', 'one host', '>= 0.65',
    (i) => withSecondHost(i, (second) => compare(push(i, second), push(i)))],
  'workers-push': ['single pushes, 4 workers', '1 worker', '>= 0.85', (i) => withWorkers(4, (four) => compare(push(four), push(i)))],
  'workers-cycle': ['thin cycle, 4 workers', '1 worker', '>= 0.85', (i) => withWorkers(4, (four) => compare(cycle(four), cycle(i)))],
  renew: ['lease renewals per CPU second, with 100,000 cursors', 'with 100', '>= 0.67', (i) => withWorkers(1, (many) => renewAmongMany(i, many))],
  watched: [`thin cycle with an open dashboard and a scrape every ${SCRAPE_SECONDS} s, in runs of that length`, 'without', '>= 0.95',
    (i) => compare(watched(i, cycle(i, SCRAPE_SECONDS)), cycle(i, SCRAPE_SECONDS))],
};

async function reportRow([title, referenceTitle, goal, measurement]) {
  report(title, referenceTitle, goal, await withWorkers(1, measurement));
}

/** A part of the benchmark for each row, and one for the rows of the open snapshot. */
export const patterns = {
  ...Object.fromEntries(Object.entries(ROWS).map(([name, row]) => [name, () => reportRow(row)])),
  snapshot: () => withWorkers(1, (plain) => withWorkers(1, (held) => cycleUnderSnapshot(plain, held))),
};
