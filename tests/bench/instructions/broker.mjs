// Counts the instructions of nginx, the worker and the flusher. PostgreSQL runs at full speed, and its statements are recorded.
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { run } from '../../lib/instance.mjs';
import { Callgrind } from './callgrind.mjs';
import { inLockstep, untilAsleep, whileFrozen } from './lockstep.mjs';
import { REQUEST_SESSIONS } from './recorder.mjs';
import { playRound, ROUNDS, sendAll } from './sequence.mjs';

/** @typedef {import('../../lib/instance.mjs').Instance} Instance
 * @typedef {object} Step requests of one kind that were sent at once
 * @property {string} request @property {number} clients @property {boolean} counted
 * @property {import('./recorder.mjs').Call[]} calls
 * @property {Record<string, import('./callgrind.mjs').Profile>} profiles by part */

const PARTS = { nginx: 'nginx', worker: 'queen-worker', flusher: 'queen-flusher' };
/** Their cost depends on the clock. */
const LEFT_OUT = ['ngx_time_update', 'worker_heartbeat', 'flusher_heartbeat'];
/** Each round of an event loop ends with a dump, so those between two steps can be told apart. */
const OPTIONS = ['--dump-before=epoll_wait'];

/** @param {string} word */
const quoted = (word) => `'${word.replaceAll("'", "'\\''")}'`;

/** Makes a build directory in which the instance's own scripts find wrappers for the counted programs.
 * @param {string} directory an empty one @param {string} build the real one @param {string} runDir @param {number} relayPort
 * @returns {Promise<Record<string, string>>} the variables that select it */
export async function wrapPrograms(directory, build, runDir, relayPort) {
  const bin = path.join(directory, 'bin');
  const database = `host=127.0.0.1 port=${relayPort} user=queen dbname=queen sslmode=disable gssencmode=disable`;
  fs.mkdirSync(bin);
  for (const name of fs.readdirSync(path.join(build, 'bin'))) {
    if (!Object.values(PARTS).includes(name)) fs.symlinkSync(path.join(build, 'bin', name), path.join(bin, name));
  }
  /** @param {string} name @param {string} script */
  const write = (name, script) => fs.writeFileSync(path.join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const valgrind = [...new Callgrind(runDir).command(LEFT_OUT), ...OPTIONS].map(quoted).join(' ');
  for (const name of [PARTS.worker, PARTS.flusher]) {
    await run('strip', ['--strip-debug', '-o', path.join(directory, name), path.join(build, 'bin', name)]); // valgrind 3.19 cannot read all of DWARF 5
    write(name, `export QUEEN_DATABASE_URL=${quoted(database)}\nexec ${valgrind} ${quoted(path.join(directory, name))} "$@"`);
  }
  const nginx = quoted((await run('sh', ['-c', 'PATH=$PATH:/usr/sbin:/sbin; command -v nginx'])).trim());
  write(PARTS.nginx, `case $* in *'daemon off'*) exec ${valgrind} ${nginx} "$@" ;; esac\nexec ${nginx} "$@"`);
  await run('chmod', ['-R', 'a+rX', directory]);
  return { QUEEN_BUILD_DIR: directory, PATH: `${bin}:${process.env.PATH}` };
}

/** @param {Instance} instance @param {string} program @returns {number[]} its processes, without nginx's master */
function processesOf(instance, program) {
  const master = Number(fs.readFileSync(path.join(instance.runDir, 'nginx.pid'), 'utf8'));
  return instance.processes().filter((pid) => {
    const words = pid === master ? [] : commandOf(pid);
    return words.includes('--tool=callgrind') && words.some((word) => path.basename(word) === program);
  });
}

/** @param {number} pid @returns {string[]} no words if it has ended */
function commandOf(pid) {
  try {
    return fs.readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

/** @param {Instance} instance @param {string} pattern of their names @returns {Promise<number[]>} */
const sessionsOf = async (instance, pattern) => JSON.parse(await instance.psql(
  `select coalesce(json_agg(pid), '[]') from pg_stat_activity where application_name ~ '^${pattern}'`));

/** Plays all rounds on an instance that runs the wrapped programs.
 * @param {Instance} instance @param {import('./recorder.mjs').Recording} recording @returns {Promise<Step[]>} */
export async function countBroker(instance, recording) {
  const callgrind = new Callgrind(instance.runDir), agent = new http.Agent({ keepAlive: true }), { keeper } = instance.pids();
  const parts = Object.entries(PARTS).map(([part, program]) => ({ part, pids: processesOf(instance, program) }));
  const groups = parts.map(({ pids }) => pids);
  const takeProfiles = () => Object.fromEntries(parts.map(({ part, pids }) => [part, callgrind.takeProfile(pids)]));

  /** @param {import('./sequence.mjs').Request[]} requests @param {number[]} sessions */
  async function exchange(requests, sessions) {
    const send = () => {
      takeProfiles(); // of what has run since the last step
      return sendAll(agent, instance.port, requests);
    };
    // A lone request is faster without lockstep, and so meets fewer timers.
    const answers = await (requests.length > 1 ? inLockstep([...groups, sessions], send) : send().answers);
    await untilAsleep([...groups.flat(), ...sessions]);
    return answers;
  }

  /** @type {Step[]} */
  const steps = [];
  await Promise.all(groups.flat().map((pid) => callgrind.startCounting(pid)));
  try {
    for (const [i, { clients, counted }] of ROUNDS.entries()) {
      // A row that the keeper changes under a statement would send it down a path that the repetition does not take.
      await whileFrozen(keeper, async () => {
        await untilAsleep(await sessionsOf(instance, 'queen-'));
        const sessions = await sessionsOf(instance, REQUEST_SESSIONS);
        await playRound(i + 1, clients, async (request, requests) => {
          const answers = await exchange(requests, sessions);
          steps.push({ request, clients, counted, calls: recording.take(), profiles: takeProfiles() });
          return answers;
        });
      });
    }
  } finally {
    agent.destroy();
  }
  return steps;
}
