// queenctl work with a handler that does nothing: a constant answer of nginx. The comparison with the previous build is only printed,
// and QUEEN_BENCH_LOADS=current leaves it out.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { sleep, until } from '../lib/wait.mjs';
import { onNullWorkers } from './ceiling.mjs';
import { configure, counters, loadgen, onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { previousBuild } from './previous_build.mjs';
import { compared, line, median, round } from './report.mjs';
import { fill } from './scenarios.mjs';
import { isSelected } from './selection.mjs';
import { usage } from './usage.mjs';

export const WORK_SLOTS = 50;
const BACKLOG_PER_SECOND = 40000; // more than a worker can run
const SAMPLE_MS = 500;
const FIGURES = { rate: 'jobs/s', cores: 'cores', rss: 'peak RSS, MiB', pss: 'peak PSS, MiB' };

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {Record<string, number>} Figures by the keys of FIGURES */

/** @param {number} pid @returns {number} MiB */
const peakRss = (pid) => Number(/^VmHWM:\s+(\d+)/m.exec(fs.readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

/** Measures a running worker, from its first ack on. @param {Instance} host @param {number} pid @param {number} seconds @returns {Promise<Figures>} */
async function watch(host, pid, seconds) {
  const sample = async () => ({ counts: await counters(host), ms: performance.now(), ...usage([pid]) });
  await until(async () => (await counters(host)).ack_items > 0, 'the worker acks a job');
  const start = await sample(), pss = [];
  while (performance.now() < start.ms + 1000 * seconds) pss.push(await sleep(SAMPLE_MS).then(() => usage([pid]).mib));
  const end = await sample(), elapsed = (end.ms - start.ms) / 1000;
  if (end.counts.ack_items >= end.counts.push_messages) throw new Error('the worker ran out of jobs');
  return { rate: (end.counts.ack_items - start.counts.ack_items) / elapsed, cores: (end.cpu - start.cpu) / elapsed, rss: peakRss(pid), pss: Math.max(...pss) };
}

/** Runs the broker and the queenctl of one build.
 * @param {{env?: {QUEEN_BUILD_DIR: string}}} build @param {string} handler its URL @param {number} seconds @returns {Promise<Figures>} */
const runBuild = (build, handler, seconds) => onPlainInstance({ ...build, workers: '' }, async (/** @type {Instance} */ host) => {
  await configure(host, 'work-0', { profile: 'jobs' });
  await fill(host, BACKLOG_PER_SECOND * seconds, { prefix: 'work', jobs: 1, connections: 8 });
  const programs = build.env ? path.join(build.env.QUEEN_BUILD_DIR, 'bin') : path.dirname(loadgen);
  const logFile = path.join(host.runDir, 'work.log'), log = fs.openSync(logFile, 'w');
  const worker = spawn(path.join(programs, 'queenctl'),
    ['work', 'work-0', '--url', host.url, '--group', 'bench', '--concurrency', String(WORK_SLOTS), '--post', handler], { stdio: ['ignore', log, log] });
  fs.closeSync(log);
  const ended = once(worker, 'close'), kill = () => worker.kill('SIGKILL');
  process.once('exit', kill);
  try {
    const figures = await watch(host, Number(worker.pid), seconds);
    const failure = /^.*\b(failed|postponed|returned|dead|lost) work-\d+ .*$/m.exec(fs.readFileSync(logFile, 'utf8'));
    if (failure) throw new Error(`queenctl work: ${failure[0]}`);
    return figures;
  } finally {
    process.off('exit', kill);
    kill();
    await ended;
  }
});

/** @param {{seconds: number}} context */
export const work = ({ seconds }) => onNullWorkers(async (port) => {
  const handler = `http://127.0.0.1:${port}/constant`;
  const before = isSelected('previous') && await previousBuild().catch((error) => console.log(`no comparison: ${error.message}`));
  /** @type {Figures[]} */
  const current = [], previous = [];
  for (let i = 0; i < RUNS; i++) {
    current.push(await runBuild({}, handler, seconds));
    if (before) previous.push(await runBuild(before, handler, seconds));
  }
  line('Worker', Object.values(FIGURES), Object.keys(FIGURES).map((figure) => round(median(current.map((run) => run[figure])))));
  if (!before) return;
  for (const [figure, title] of Object.entries(FIGURES)) {
    line('The worker against the previous build', ['figure', 'current', 'previous', 'current / previous'],
      [title, ...compared(current.map((run, i) => [run[figure], previous[i][figure]]))]);
  }
});
