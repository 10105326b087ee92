// The package queen-jobs and pg-boss, behind the interface of job_systems.mjs.
import { Jobs } from '../../app/clients/node/index.mjs';
import { databaseOf, requirePeer } from './job_systems.mjs';

export const PG_BOSS_BATCH = 10;

/** @typedef {import('./job_systems.mjs').Job} Job
 * @typedef {{keyOf: (job: Job) => string, concurrency: number}} Limit of the jobs that have the same key
 * @typedef {import('./job_systems.mjs').JobSystem & {fanIn: (members: Job[], final: Job) => Promise<unknown>}} FlowSystem */

/** @param {{url: string}} instance @param {string} queue @param {{limit?: Limit}} [settings] @returns {Promise<FlowSystem>} */
export async function packageJobs({ url }, queue, { limit } = {}) {
  const jobs = new Jobs({ url });
  await jobs.createQueue(queue);
  const flowOf = (/** @type {Job} */ job) => limit && { flow: { key: `${queue}-${limit.keyOf(job)}`, concurrency: limit.concurrency } };
  return {
    add: (payloads) => jobs.addMany(queue, payloads.map((payload) => ({ payload, ...flowOf(payload) }))),
    fanIn: (members, final) => jobs.addMany(queue,
      [...members.map((payload) => ({ payload, flow: { key: queue } })), { payload: final, flow: { key: queue, after: 'completed' } }]),
    consume: async (concurrency, handle) => jobs.work({ [queue]: (job) => handle(job) }, { concurrency }).stop,
  };
}

/** With `tuned`, it listens for new jobs, fetches batches without a pause and has its shortest intervals. A batch's jobs run in turn.
 * @param {{runDir: string}} instance @param {string} schema @param {{tuned?: boolean, limit?: Limit}} [settings] @returns {Promise<FlowSystem>} */
export async function pgBossJobs({ runDir }, schema, { tuned = true, limit } = {}) {
  const { PgBoss } = await import(requirePeer.resolve('pg-boss'));
  const boss = new PgBoss({ connectionString: databaseOf(runDir), schema, ...(tuned && { useListenNotify: true, flowIntervalSeconds: 1 }) });
  const name = 'jobs', groupOf = (/** @type {Job} */ job) => limit && { group: { id: limit.keyOf(job) } };
  await boss.start();
  await boss.createQueue(name, { notify: tuned });
  return {
    add: (jobs) => (jobs.length === 1 ? boss.send(name, jobs[0], groupOf(jobs[0])) : boss.insert(name, jobs.map((data) => ({ data, ...groupOf(data) })))),
    fanIn: (members, final) => boss.flow([...members.map((data) => ({ ref: `${data.n}`, name, data })),
      { ref: 'final', name, data: final, dependsOn: members.map(({ n }) => `${n}`) }]),
    async consume(localConcurrency, handle) {
      const pace = tuned && { batchSize: PG_BOSS_BATCH, burstWhenBatchFull: true, pollingIntervalSeconds: 0.5, notifyPollingIntervalSeconds: 0.5 };
      await boss.work(name, { localConcurrency, perJobResults: true, ...pace, ...(limit && { groupConcurrency: limit.concurrency }) }, async (batch) => {
        const results = [];
        for (const { id, data } of batch) results.push({ id, status: await handle(data).then(() => 'completed', () => 'failed') });
        return results;
      });
      return () => boss.stop();
    },
  };
}
