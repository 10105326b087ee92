// Python workers with four child processes work off a backlog of empty jobs.
//
//   QUEEN_BENCH_LOADS=Dramatiq   selects among the other libraries; Queen always runs
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pythonWith } from '../clients/venv.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { onPlainInstance } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { withBroker } from './peers.mjs';
import { brokers } from './peers/brokers.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { isSelected } from './selection.mjs';

const PROCESSES = 4;
const START_SECONDS = 60;
const SAMPLE_MS = 20;
// A run is measured between these shares of its backlog, for at most SECONDS.
const FIRST_SHARE = 0.2;
const LAST_SHARE = 0.9;

/**
 * @typedef {object} System
 * @property {string} name
 * @property {string} application a module in children/
 * @property {string} command of its worker, after `python -m`
 * @property {number} backlogPerSecond
 * @property {Record<string, string>} [env]
 */

/** @type {System[]} */
const SYSTEMS = [
  {
    name: 'Queen',
    application: 'queen_app',
    command: `queen_jobs work queen_app:jobs --processes ${PROCESSES}`,
    backlogPerSecond: 4000,
  },
  {
    name: 'Dramatiq, 1 thread',
    application: 'dramatiq_app',
    command: `dramatiq dramatiq_app --processes ${PROCESSES} --threads 1`,
    backlogPerSecond: 1000,
    env: { dramatiq_queue_prefetch: '100' },
  },
  {
    name: 'Dramatiq, 8 threads',
    application: 'dramatiq_app',
    command: `dramatiq dramatiq_app --processes ${PROCESSES} --threads 8`,
    backlogPerSecond: 4000,
    env: { dramatiq_queue_prefetch: '100' },
  },
  {
    name: 'Celery',
    application: 'celery_app',
    command: `celery --app celery_app worker --concurrency ${PROCESSES} --prefetch-multiplier 100 `
      + '--without-mingle --without-gossip --without-heartbeat',
    backlogPerSecond: 1000,
  },
];

/**
 * Waits until a share of the backlog has ended, or the time is over.
 * @param {string} tally the file of children/tally.py
 * @param {number} share
 * @param {number} seconds
 * @returns {Promise<{jobs: number, ms: number}>} how many jobs had ended, and when
 */
async function progress(tally, share, seconds) {
  const deadline = performance.now() + 1000 * seconds;
  for (;;) {
    await sleep(SAMPLE_MS);
    const marks = fs.readFileSync(tally);
    const ms = performance.now();
    const jobs = marks.reduce((sum, mark) => sum + mark, 0);
    if (jobs >= share * marks.length || ms >= deadline) return { jobs, ms };
  }
}

/**
 * Adds a backlog, and then starts a worker.
 * @param {System} system
 * @param {import('../lib/instance.mjs').Instance} instance
 * @param {Record<string, string>} settings the variables that the applications read
 * @returns {Promise<number>} jobs per second
 */
async function rateOf(system, instance, settings) {
  const python = await pythonWith('bench_children');
  const tally = path.join(instance.runDir, 'tally');
  const cwd = path.join(checkout, 'tests/bench/children');
  const env = { ...process.env, ...system.env, ...settings, BENCH_TALLY: tally };
  fs.writeFileSync(tally, Buffer.alloc(Math.ceil(system.backlogPerSecond * SECONDS)));
  await run(python, ['-m', system.application], { cwd, env });

  const worker = spawn(python, ['-m', ...system.command.split(' ')], { cwd, env, detached: true, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(worker, 'close');
  const errors = [];
  worker.stderr.on('data', (text) => errors.push(text));
  try {
    const first = await progress(tally, FIRST_SHARE, START_SECONDS);
    const last = await progress(tally, LAST_SHARE, SECONDS);
    if (last.jobs === first.jobs) throw new Error(`${system.name} ran no job while it was measured:\n${errors.join('')}`);
    return 1000 * (last.jobs - first.jobs) / (last.ms - first.ms);
  } finally {
    if (worker.exitCode === null) process.kill(-worker.pid, 'SIGKILL');
    await closed;
  }
}

export async function children() {
  const valkey = brokers.find(({ peer }) => peer === 'redis');
  if (!fs.existsSync(valkey.program)) throw new Error('Dramatiq and Celery need Valkey: run tests/bench/install-peers.sh');
  const systems = SYSTEMS.filter(({ name }) => name === 'Queen' || isSelected(name));
  const rates = new Map(systems.map((system) => [system, []]));

  await withBroker(valkey, ({ ports }) => onPlainInstance({ workers: '' }, async (instance) => {
    const order = [...systems];
    for (let i = 0; i < RUNS; i++) {
      const settings = {
        PYTHONPATH: path.join(checkout, 'app/clients/python'),
        QUEEN_URL: instance.url,
        BENCH_VALKEY_PORT: String(ports[0]),
        BENCH_QUEUE: `run${i}`,
      };
      for (const system of order) rates.get(system).push(await rateOf(system, instance, settings));
      order.reverse();
    }
  }));

  const [ours, ...theirs] = systems.map((system) => round(median(rates.get(system))));
  const comparisons = theirs.map((rate) => `${rate.toLocaleString('en-US')} (${showRatio(ours / rate)}×)`);
  line('Children', ['Python, child processes', ...systems.map(({ name }) => name)], [`empty jobs, ${PROCESSES} children`, ours, ...comparisons]);
}
