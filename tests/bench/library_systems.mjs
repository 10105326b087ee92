// Queen's tasks, pg-boss and BullMQ on Valkey, behind the interface of job_systems.mjs.
import { checkout } from '../lib/instance.mjs';
import { databaseOf, requirePeer } from './job_systems.mjs';

const { Jobs } = await import(`${process.env.QUEEN_BENCH_TREE ?? checkout}/app/clients/node/index.mjs`);

const PG_BOSS_FETCHERS = 10;

/** @typedef {import('./job_systems.mjs').Job} Job
 * @typedef {{keyOf: (job: Job) => string, concurrency: number}} Limit of the jobs that have the same key
 * @typedef {import('./job_systems.mjs').JobSystem & {fanIn: (members: Job[], final: Job) => Promise<unknown>}} FlowSystem */

/** Jobs take turns among the tasks.
 * @param {{url: string}} instance @param {string} queue @param {{limit?: Limit, names?: string[]}} [settings] names of the tasks
 * @returns {Promise<FlowSystem>} */
export async function taskJobs({ url }, queue, { limit, names = [queue] } = {}) {
  const jobs = new Jobs({ url });
  const tasks = names.map((name) => jobs.define(name));
  const taskOf = (/** @type {Job} */ { n = 0 }) => tasks.at(n % tasks.length);
  const flowOf = (/** @type {Job} */ job) => limit && { flow: { key: `${queue}-${limit.keyOf(job)}`, concurrency: limit.concurrency } };
  const addMany = (/** @type {Job[]} */ payloads) => Promise.all(tasks.map((task) => {
    const own = payloads.filter((payload) => taskOf(payload) === task);
    return task.addMany(own.map((payload) => ({ payload, ...flowOf(payload) })));
  }));
  return {
    add: (payloads) => (payloads.length === 1 ? taskOf(payloads[0]).add(payloads[0], flowOf(payloads[0])) : addMany(payloads)),
    fanIn: (members, final) => tasks[0].addMany(
      [...members.map((payload) => ({ payload, flow: { key: queue } })), { payload: final, flow: { key: queue, after: 'completed' } }]),
    consume: async (concurrency, handle) => jobs.work(tasks.map((task) => task.handle((job) => handle(job))), { concurrency }).stop,
  };
}

/** It fetches and completes batches without a pause, and has its shortest intervals. The fetchers divide the slots among them.
 * `notify` shortens waits, but slows concurrent adds.
 * @param {{runDir: string}} instance @param {string} schema @param {{batchSize?: number, notify?: boolean, limit?: Limit}} [settings] @returns {Promise<FlowSystem>} */
export async function pgBossJobs({ runDir }, schema, { batchSize = 10, notify = true, limit } = {}) {
  const { PgBoss } = await import(requirePeer.resolve('pg-boss'));
  const boss = new PgBoss({ connectionString: databaseOf(runDir), schema, useListenNotify: notify, flowIntervalSeconds: 1 });
  const name = 'jobs', groupOf = (/** @type {Job} */ job) => limit && { group: { id: limit.keyOf(job) } };
  await boss.start();
  await boss.createQueue(name, { notify });
  return {
    add: (jobs) => (jobs.length === 1 ? boss.send(name, jobs[0], groupOf(jobs[0])) : boss.insert(name, jobs.map((data) => ({ data, ...groupOf(data) })))),
    fanIn: (members, final) => boss.flow([...members.map((data) => ({ ref: `${data.n}`, name, data })),
      { ref: 'final', name, data: final, dependsOn: members.map(({ n }) => `${n}`) }]),
    async consume(slots, handle) {
      const localConcurrency = Math.min(slots, PG_BOSS_FETCHERS);
      const pace = { batchSize, burstWhenBatchFull: true, pollingIntervalSeconds: 0.5, notifyPollingIntervalSeconds: 0.5 };
      await boss.work(name, { localConcurrency, ...pace, ...(limit && { groupConcurrency: limit.concurrency }) }, async (batch) => {
        const waiting = batch.values();
        await Promise.all(Array.from({ length: slots / localConcurrency }, async () => {
          for (const { data } of waiting) await handle(data);
        }));
      });
      return () => boss.stop();
    },
  };
}

/** @param {string} port of Valkey @param {string} name @returns {Promise<import('./job_systems.mjs').JobSystem>} */
export async function valkeyJobs(port, name) {
  const { Queue, Worker } = requirePeer('bullmq'), connection = { host: '127.0.0.1', port: Number(port) };
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
  await queue.waitUntilReady();
  return {
    add: (jobs) => (jobs.length === 1 ? queue.add('job', jobs[0]) : queue.addBulk(jobs.map((data) => ({ name: 'job', data })))),
    async consume(concurrency, handle) {
      const worker = new Worker(name, ({ data }) => handle(data), { connection, concurrency });
      return () => worker.close().then(() => queue.close());
    },
  };
}
