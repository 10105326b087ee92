// The slow disk: how a part is started on it, and the checks that its delay reaches a system.
import path from 'node:path';
import pg from 'pg';
import { checkout } from '../../lib/instance.mjs';

/** What the published slow disk adds to an fsync. */
export const SLOW_DISK_MS = 4;
/** What is added in this process. */
export const FSYNC_DELAY_MS = Number(process.env.QUEEN_BENCH_FSYNC_MS || 0);
if (!(FSYNC_DELAY_MS >= 0 && FSYNC_DELAY_MS <= 1000)) throw new Error('QUEEN_BENCH_FSYNC_MS must be a number from 0 to 1000');

const PROGRAM = path.resolve(checkout, process.env.QUEEN_BUILD_DIR || 'build', 'bin/slow-disk');
const COMMITS = 20;

/** NATS writes to synchronous files instead of calling fsync. @param {string} part */
export const writesSynchronously = (part) => part === 'nats';

/** Options for fork(). @param {string} part @param {number} delayMs @returns {import('node:child_process').ForkOptions} */
export const onDisk = (part, delayMs) => (delayMs === 0 ? {}
  : { execPath: PROGRAM, execArgv: [...(writesSynchronously(part) ? ['--pwrite'] : []), String(delayMs), process.execPath] });

/** @param {string} system @param {number} writeMs the time of its durable write @returns {boolean} */
export function isDelayed(system, writeMs) {
  const delayed = writeMs >= FSYNC_DELAY_MS;
  console.log(`The delay of ${FSYNC_DELAY_MS} ms ${delayed ? 'reaches' : 'DOES NOT REACH'} ${system}: a durable write took ${writeMs.toFixed(2)} ms.`);
  return delayed;
}

/** Rejects if the instance runs a PostgreSQL that commits sooner than the delay allows. @param {import('../../lib/instance.mjs').Instance} instance */
export async function checkCommits(instance) {
  if (FSYNC_DELAY_MS === 0 || instance.pids().postmaster.length === 0) return;
  const client = new pg.Client({ host: path.join(instance.runDir, 'postgres'), user: 'queen', database: 'queen' }), times = [];
  await client.connect();
  while (times.length < COMMITS) {
    const began = performance.now();
    await client.query("select pg_logical_emit_message(true, 'bench', '')");
    times.push(performance.now() - began);
  }
  await client.end();
  if (!isDelayed('PostgreSQL', Math.min(...times))) throw new Error('PostgreSQL is not on the slow disk');
}
