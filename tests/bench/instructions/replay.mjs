// Counts the instructions of PostgreSQL: one session under callgrind repeats the recorded statements.
// Under callgrind, the broker's own sessions would miss their deadlines, and each would have to warm up.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { until } from '../../lib/wait.mjs';
import { Callgrind } from './callgrind.mjs';
import { onAnswers, typeOf } from './protocol.mjs';
import { withProcessId } from './recorder.mjs';
import { Times } from './times.mjs';

const START_MS = 120_000;
/** Its cost depends on which rows share a page. */
const LEFT_OUT = ['heap_page_prune_opt'];

/** The repeated statements have not done what the recorded ones did, so their count is worthless. */
export class Divergence extends Error {}

class Session {
  pid = 0;
  #socket;
  #times = new Times();
  /** @type {PromiseWithResolvers<Buffer>} */
  #answer = Promise.withResolvers();

  /** @param {string} socket */
  constructor(socket) {
    this.#socket = net.connect(socket);
    this.#socket.on('error', (error) => this.#answer.reject(error));
    this.#socket.on('end', () => this.#answer.reject(new Error('PostgreSQL has closed the session')));
    this.#socket.on('data', onAnswers((answer, messages) => {
      const [key, error] = ['K', 'E'].map((type) => messages.find((message) => typeOf(message) === type));
      if (key) this.pid = key.readUInt32BE(5);
      if (error) this.#answer.reject(new Error(`a repeated statement failed: ${error.subarray(5).toString().replaceAll('\0', ' ')}`));
      else this.#answer.resolve(answer);
    }));
  }

  /** @param {import('./recorder.mjs').Call[]} calls */
  async repeat(calls) {
    for (const { statement, answer: recorded } of calls) {
      const updated = this.#times.update(statement);
      this.#answer = Promise.withResolvers();
      this.#socket.write(withProcessId(updated, this.pid));
      const answer = await this.#answer.promise;
      if (!recorded) continue;
      // If a time were wrong, the statement might still succeed, but on a slower path.
      if (!updated.equals(statement) && answer.length !== recorded.length) throw new Divergence(`a repeated statement has another answer: ${answer}\ninstead of ${recorded}`);
      this.#times.learn(recorded, answer);
    }
  }

  close() {
    this.#socket.destroy();
  }
}

/** Starts the private cluster of a stopped instance. The log file makes it the instance's, so that it stops with it.
 * @param {string} runDir @param {string} postgres the program */
export async function startUnderCallgrind(runDir, postgres) {
  const data = path.join(runDir, 'postgres', 'data'), { uid, gid } = fs.statSync(data);
  const log = fs.openSync(path.join(runDir, 'log', 'postgres.log'), 'a');
  const [valgrind, ...options] = new Callgrind(runDir).command(LEFT_OUT);
  const server = spawn(valgrind, [...options, postgres, '-D', data, '-c', 'autovacuum=off', '-c', 'log_min_duration_statement=-1'],
    { uid, gid, cwd: '/', stdio: ['ignore', log, log] });
  fs.closeSync(log);
  await once(server, 'spawn');
  const state = path.join(data, 'postmaster.pid');
  await until(() => fs.existsSync(state) && /^ready/m.test(fs.readFileSync(state, 'utf8')), 'PostgreSQL starts under callgrind', START_MS);
}

/** Adds PostgreSQL's profile to each counted step.
 * @param {string} runDir @param {string} socket @param {import('./recorder.mjs').Call[]} preamble
 * @param {import('./broker.mjs').Step[]} steps */
export async function countPostgres(runDir, socket, preamble, steps) {
  const callgrind = new Callgrind(runDir), session = new Session(socket);
  try {
    await session.repeat(preamble);
    const first = steps.findIndex(({ counted }) => counted);
    for (const [i, step] of steps.entries()) {
      if (i === first) await callgrind.startCounting(session.pid);
      await session.repeat(step.calls);
      if (i < first) continue;
      await callgrind.dump(session.pid);
      step.profiles.PostgreSQL = callgrind.takeProfile([session.pid]);
    }
  } finally {
    session.close();
  }
}
