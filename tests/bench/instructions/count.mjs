// Counts the instructions of one build: first those of the broker, and then PostgreSQL's, from the same state of the database.
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { run } from '../../lib/instance.mjs';
import { buildDirectory, onPlainInstance } from '../measure.mjs';
import { countBroker, wrapPrograms } from './broker.mjs';
import { Recording, startRelay } from './recorder.mjs';
import { countPostgres, Divergence, startUnderCallgrind } from './replay.mjs';
import { CLIENTS, playRound, sendAll } from './sequence.mjs';

/** @typedef {import('../../lib/instance.mjs').Instance} Instance */

/** Once in this interval, a pop also refreshes the ready board. */
const RARE_POLLS = { QUEEN_FALLBACK_POLL_MS: '60000' };
/** In the queues of the lone client. */
const PROGRESS = `select sum(last_offset + 1) || ' stored, ' || sum(committed + 1) || ' acknowledged'
  from queen.queues q join queen.log_partitions p on p.queue_id = q.id join queen.log_consumers c on c.partition_id = p.id
  where q.name like '%-1'`;

/** @param {Instance} instance */
const clusterOf = ({ runDir }) => path.join(runDir, 'postgres');
/** @param {Instance} instance */
const socketOf = (instance) => path.join(clusterOf(instance), '.s.PGSQL.5432');

/** @param {Instance} instance @param {string} build its directory @param {Recording} recording @param {() => Promise<T>} body @template T */
async function whileWrapped(instance, build, recording, body) {
  using wrappers = fs.mkdtempDisposableSync(`${instance.runDir}-programs-`);
  const relay = await startRelay(socketOf(instance), recording);
  try {
    Object.assign(instance.env, await wrapPrograms(wrappers.path, build, instance.runDir, relay.address().port));
    await instance.up();
    const result = await body();
    await instance.down();
    return result;
  } finally {
    relay.close();
    instance.env.QUEEN_BUILD_DIR = build;
  }
}

/** Queues and partitions get random ids, so they must exist before the database is copied. @param {Instance} instance */
async function createQueues({ port }) {
  for (const clients of CLIENTS) await playRound(0, clients, (_, requests) => sendAll(new http.Agent(), port, requests).answers);
}

/** @param {Instance} instance @param {string} postgres the program @param {string} copy a new directory */
function copyDatabase(instance, postgres, copy) {
  const { uid, gid } = fs.statSync(clusterOf(instance));
  const options = ['-h', clusterOf(instance), '-U', 'queen', '-D', copy, '--checkpoint=fast', '--no-sync', '--no-manifest'];
  return run(path.join(path.dirname(postgres), 'pg_basebackup'), options, { uid, gid, cwd: '/' });
}

/** @param {Instance} instance that has not started @param {string} build its directory */
async function countInstance(instance, build) {
  const [data, copy] = ['data', 'copy'].map((name) => path.join(clusterOf(instance), name)), recording = new Recording();
  const { postgres, steps, progress } = await whileWrapped(instance, build, recording, async () => {
    const postgres = fs.readlinkSync(`/proc/${instance.pids().postmaster[0]}/exe`);
    await createQueues(instance);
    await copyDatabase(instance, postgres, copy);
    recording.take();
    return { postgres, steps: await countBroker(instance, recording), progress: await instance.psql(PROGRESS) };
  });
  fs.rmSync(data, { recursive: true });
  fs.renameSync(copy, data);
  await startUnderCallgrind(instance.runDir, postgres);
  // What a shared statement costs varies by several percent with the shape of the indexes.
  await countPostgres(instance.runDir, socketOf(instance), recording.preamble, steps.filter(({ clients }) => clients === 1));
  const repeated = await instance.psql(PROGRESS);
  if (repeated !== progress) throw new Divergence(`the broker's messages were ${progress}, but those of the repeated statements are ${repeated}`);
  return steps.filter(({ counted }) => counted);
}

/** @typedef {Partial<import('../previous_build.mjs').Build>} Build empty for the current one */

/** @param {Build} build */
const countOnce = (build) => onPlainInstance({ ...build, env: { ...build.env, ...RARE_POLLS }, workers: 1, up: false },
  (/** @type {Instance} */ instance) => countInstance(instance, build.env?.QUEEN_BUILD_DIR ?? buildDirectory));

/** A statement's outcome can depend on its timing, so a build whose repetition diverges gets a second try.
 * @param {Build} build @returns {Promise<import('./broker.mjs').Step[]>} the counted ones */
export const countBuild = (build) => countOnce(build).catch((error) => {
  if (!(error instanceof Divergence)) throw error;
  console.error(`Counting again, because ${error.message}`);
  return countOnce(build);
});
