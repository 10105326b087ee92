// Lets groups of processes run one after the other, so that the machine's speed does not decide what shares a statement.
import fs from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { signal } from '../../lib/instance.mjs';
import { sleep } from '../../lib/wait.mjs';

const PATIENCE_MS = 120_000;

/** @param {number} pid @returns {{state: string, runs: string}[]} of each thread that has not ended: its letter in /proc, and how much it has run */
function threadsOf(pid) {
  try {
    return fs.readdirSync(`/proc/${pid}/task`).map((thread) => {
      const [stat, runs] = ['stat', 'schedstat'].map((name) => fs.readFileSync(`/proc/${pid}/task/${thread}/${name}`, 'latin1'));
      return { state: stat[stat.lastIndexOf(')') + 2], runs };
    }).filter(({ state }) => state !== 'Z');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return [];
    throw error;
  }
}

/** One process may wake another between the readings of their states, so two readings must agree.
 * @param {number[]} pids @param {'S' | 'T'} state asleep or stopped */
async function untilAllAre(pids, state) {
  for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline;) {
    await sleep(1); // meanwhile, this process passes on what it has received
    const threads = pids.flatMap(threadsOf);
    if (threads.every((thread) => thread.state === state) && isDeepStrictEqual(threads, pids.flatMap(threadsOf))) return;
  }
  throw new Error(`the processes ${pids} did not reach the state ${state} within ${PATIENCE_MS} ms`);
}

/** @param {number[]} pids */
export const untilAsleep = (pids) => untilAllAre(pids, 'S');

/** @param {number[]} pids */
async function freeze(pids) {
  await untilAsleep(pids);
  signal(pids, 'SIGSTOP');
  await untilAllAre(pids, 'T');
}

/** @template T @param {number[]} pids @param {() => Promise<T>} body @returns {Promise<T>} */
export async function whileFrozen(pids, body) {
  try {
    await freeze(pids);
    return await body();
  } finally {
    signal(pids, 'SIGCONT');
  }
}

/** Freezes all groups and calls send(). Then each group in turn runs until it sleeps, and this repeats until the answers are there.
 * @template T
 * @param {number[][]} groups process ids
 * @param {() => {sent: Promise<unknown>, answers: Promise<T>}} send
 * @returns {Promise<T>} */
export const inLockstep = (groups, send) => whileFrozen(groups.flat(), async () => {
  const { sent, answers } = send(), deadline = Date.now() + PATIENCE_MS;
  let ended = false;
  Promise.allSettled([answers]).then(() => (ended = true));
  await sent;
  for (let turn = 0; !ended; turn++) {
    if (Date.now() > deadline) throw new Error(`the requests were not answered within ${PATIENCE_MS} ms`);
    const group = groups[turn % groups.length];
    signal(group, 'SIGCONT');
    await freeze(group);
  }
  return answers;
});
