// The job systems of the benchmark behind one interface, each with Node consumers in this process.
import { EventEmitter, once } from 'node:events';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { apiClient } from './api_client.mjs';

/** The newest version that runs on Debian's Node. */
export const GRAPHILE_VERSION = '0.17.3';
export const BULLMQ_VERSION = '6.9.0';
export const PG_BOSS_VERSION = '12.40.0';
const FETCHERS = 10; // pops in flight for a local queue
const DIRECTORY = path.join(process.env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bench-jobs');

/** @typedef {{n: number, sentMs?: number, text?: string}} Job
 * @typedef {(job: Job, handledMs?: number) => Promise<void>} Handler handledMs: when a handler in another process got the job
 * @typedef {object} JobSystem
 * @property {(jobs: Job[]) => Promise<unknown>} add
 * @property {(consumers: number, handle: Handler) => Promise<() => Promise<unknown>>} consume resolves to what stops it */

/** @typedef {object} Consumer
 * @property {(query: string) => Promise<any[]>} pop
 * @property {(message: any) => Promise<object>} run resolves to the message's ack
 * @property {(acks: object[]) => void} ack like the peer, it does not wait for the answer
 * @property {(ack: object) => Promise<any>} ackAndFetch resolves to the next message, if there is one */

/** Each consumer pops for itself, and runs those jobs in turn. @param {Consumer} queen @param {number} consumers @param {string} query */
const separately = ({ pop, run, ack }, consumers, query) => Array.from({ length: consumers }, async () => {
  for (;;) {
    const acks = [];
    for (const message of await pop(query)) acks.push(await run(message));
    if (acks.length > 0) ack(acks);
  }
});

/** Each consumer runs one job at a time, and pops only when its ack brought no other. @param {Consumer} queen @param {number} consumers */
const withNext = ({ pop, run, ackAndFetch }, consumers) => Array.from({ length: consumers }, async () => {
  for (;;) {
    let [message] = await pop('batch=1');
    while (message) message = await ackAndFetch(await run(message));
  }
});

/** The consumers share a local queue, as the peer's do. A batch is acked when all its jobs have run.
 * @param {Consumer} queen @param {number} consumers @param {number} size */
function withLocalQueue({ pop, run, ack }, consumers, size) {
  const waiting = [], changes = new EventEmitter().setMaxListeners(0);
  async function fetch() {
    for (;;) {
      while (waiting.length > size / 2) await once(changes, 'taken');
      const messages = await pop(`batch=${size / FETCHERS}&partitions=${size / FETCHERS}`), batch = { size: messages.length, acks: [] };
      waiting.push(...messages.map((message) => ({ message, batch })));
      changes.emit('fetched');
    }
  }
  async function consume() {
    for (;;) {
      while (waiting.length === 0) await once(changes, 'fetched');
      const { message, batch } = waiting.shift();
      changes.emit('taken');
      if (batch.acks.push(await run(message)) === batch.size) ack(batch.acks);
    }
  }
  return [...Array.from({ length: FETCHERS }, fetch), ...Array.from({ length: consumers }, consume)];
}

/** @param {{url: string}} instance @param {string} queue @param {{pop?: string, localQueue?: number, next?: boolean}} settings
 * @returns {Promise<JobSystem>} */
export async function queenJobs({ url }, queue, { pop = 'batch=1', localQueue = -1, next = false }) {
  const { call, close } = apiClient(url);
  await call('configure', { queue, options: { profile: 'jobs' } });
  return {
    add: (jobs) => call('push', { items: jobs.map((payload) => ({ queue, payload })) }),
    async consume(consumers, handle) {
      let stopped = false;
      const acking = new Set();
      /** @type {Consumer} */
      const queen = {
        pop: async (query) => (stopped ? Promise.reject() : (await call(`pop/queue/${queue}?wait=true&${query}`)).messages ?? []),
        run: async ({ data, transactionId, partitionId, leaseId }) => (
          { transactionId, partitionId, leaseId, status: await handle(data).then(() => 'completed', () => 'failed') }),
        ack(acknowledgments) {
          const ack = call('ack/batch', { acknowledgments, answer: 'counts' }).then(({ failed }) => failed > 0 || acking.delete(ack));
          acking.add(ack);
        },
        async ackAndFetch(acknowledgment) {
          const ack = call('ack/batch', { acknowledgments: [acknowledgment], next: { queue, batch: 1 } });
          acking.add(ack);
          const answer = await ack;
          if (!answer.results[0].success || answer.next?.error) throw new Error(`ack with next: ${JSON.stringify(answer)}`);
          acking.delete(ack);
          return answer.next?.messages[0];
        },
      };
      const unbuffered = next ? withNext : separately;
      const loops = localQueue > 0 ? withLocalQueue(queen, consumers, localQueue) : unbuffered(queen, consumers, pop);
      for (const loop of loops) loop.catch((error) => stopped || Promise.reject(error));
      return async () => {
        await Promise.all(acking);
        if (acking.size > 0) throw new Error('an ack was refused');
        stopped = true;
        close();
      };
    },
  };
}

export async function installJobPeers() {
  const packages = [`graphile-worker@${GRAPHILE_VERSION}`, `bullmq@${BULLMQ_VERSION}`, `pg-boss@${PG_BOSS_VERSION}`, 'ioredis@6.2.0'];
  const installed = path.join(DIRECTORY, 'installed');
  if (fs.existsSync(installed) && fs.readFileSync(installed, 'utf8') === packages.join()) return;
  await run('npm', ['install', '--prefix', DIRECTORY, '--ignore-scripts', '--prefer-offline', '--no-audit', ...packages]);
  fs.writeFileSync(installed, packages.join());
}

export const requirePeer = createRequire(`${DIRECTORY}/`);
export const databaseOf = (/** @type {string} */ runDir) => `postgres://queen@/queen?host=${runDir}/postgres`;

/** With its defaults. With `localQueue`, it has the batching that its manual gives for the highest throughput.
 * @param {{runDir: string}} instance @param {string} schema
 * @param {{localQueue?: number, tasks?: string[], specOf?: (job: Job) => {identifier: string}}} [settings] specOf gives a job's task and options
 * @returns {Promise<JobSystem>} */
export async function graphileJobs({ runDir }, schema, { localQueue, tasks = ['job'], specOf = () => ({ identifier: tasks[0] }) } = {}) {
  const graphile = requirePeer('graphile-worker');
  const shared = { connectionString: databaseOf(runDir), schema, logger: new graphile.Logger(() => () => {}) };
  const utils = await graphile.makeWorkerUtils(shared);
  await utils.migrate();
  return {
    add(jobs) {
      const specs = jobs.map((payload) => ({ ...specOf(payload), payload }));
      return jobs.length === 1 ? utils.addJob(specs[0].identifier, jobs[0], specs[0]) : utils.addJobs(specs);
    },
    async consume(concurrency, handle) {
      const worker = localQueue ? { localQueue: { size: localQueue }, completeJobBatchDelay: 0, failJobBatchDelay: 0, pollInterval: 500 } : {};
      const taskList = Object.fromEntries(tasks.map((task) => [task, (/** @type {Job} */ job) => handle(job)]));
      const runner = await graphile.run({ ...shared, concurrency, noHandleSignals: true, taskList, crontab: '', preset: { worker } });
      return () => runner.stop().then(() => utils.release());
    },
  };
}

/** With its defaults. @param {{runDir: string}} instance @param {string} schema @returns {Promise<JobSystem>} */
export async function bullmqJobs({ runDir }, schema) {
  const { createPostgresBackend, Queue, Worker } = requirePeer('bullmq');
  const connection = { connectionString: databaseOf(runDir), schema };
  const queue = new Queue('jobs', { connection: { ...connection, migrate: true } }, createPostgresBackend);
  await queue.waitUntilReady();
  return {
    add: (jobs) => Promise.all(jobs.map((job) => queue.add('job', job))),
    async consume(concurrency, handle) {
      const worker = new Worker('jobs', ({ data }) => handle(data), { connection, concurrency }, createPostgresBackend);
      await worker.waitUntilReady();
      return () => worker.close().then(() => queue.close());
    },
  };
}
