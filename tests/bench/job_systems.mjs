// The job systems of the benchmark behind one interface, each with Node consumers in this process.
import http from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';

/** The newest version that runs on Debian's Node. */
export const GRAPHILE_VERSION = '0.17.3';
const DIRECTORY = path.join(process.env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bench-jobs');

/** @typedef {{n: number}} Job
 * @typedef {object} JobSystem
 * @property {(jobs: Job[]) => Promise<unknown>} add
 * @property {(consumers: number, handle: (job: Job) => Promise<void>) => Promise<() => Promise<unknown>>} consume resolves to what stops it */

/** @param {{url: string}} instance @param {string} queue @param {{options?: object, pop?: string}} settings @returns {Promise<JobSystem>} */
export async function queenJobs({ url }, queue, { options = {}, pop = 'batch=1' }) {
  const agent = new http.Agent({ keepAlive: true });
  /** @param {string} target @param {object} [body] @returns {Promise<any>} */
  const call = (target, body) => new Promise((resolve, reject) => {
    http.request(`${url}/api/v1/${target}`, { method: body ? 'POST' : 'GET', agent }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part) => (text += part)).on('error', reject)
        .on('end', () => (Number(response.statusCode) < 300 ? resolve(text && JSON.parse(text)) : reject(new Error(`${target}: ${text}`))));
    }).on('error', reject).end(JSON.stringify(body));
  });
  await call('configure', { queue, options: { profile: 'jobs', ...options } });
  return {
    add: (jobs) => call('push', { items: jobs.map((payload) => ({ queue, payload })) }),
    async consume(consumers, handle) {
      let stopped = false;
      const acking = new Set();
      async function consumer() {
        while (!stopped) {
          const acknowledgments = [];
          for (const { data, transactionId, partitionId, leaseId } of (await call(`pop/queue/${queue}?wait=true&${pop}`)).messages ?? []) {
            const status = await handle(data).then(() => 'completed', () => 'failed');
            acknowledgments.push({ transactionId, partitionId, leaseId, status });
          }
          if (acknowledgments.length === 0) continue;
          // Like the peer, it asks for the next job without waiting for the ack.
          const ack = call('ack/batch', { acknowledgments, answer: 'counts' }).then(({ failed }) => failed > 0 || acking.delete(ack));
          acking.add(ack);
        }
      }
      for (let i = 0; i < consumers; i++) consumer().catch((error) => stopped || Promise.reject(error));
      return async () => {
        await Promise.all(acking);
        if (acking.size > 0) throw new Error('an ack was refused');
        stopped = true;
        agent.destroy();
      };
    },
  };
}

export const installGraphile = () => run('npm', ['install', '--prefix', DIRECTORY, '--ignore-scripts', `graphile-worker@${GRAPHILE_VERSION}`]);

/** With the batching that its manual gives for the highest throughput.
 * @param {{runDir: string}} instance @param {string} schema @param {{localQueue: number}} settings @returns {Promise<JobSystem>} */
export async function graphileJobs({ runDir }, schema, { localQueue }) {
  const graphile = createRequire(`${DIRECTORY}/`)('graphile-worker');
  const shared = { connectionString: `postgres://queen@/queen?host=${runDir}/postgres`, schema, logger: new graphile.Logger(() => () => {}) };
  const utils = await graphile.makeWorkerUtils(shared);
  await utils.migrate();
  return {
    add: (jobs) => utils.addJobs(jobs.map((payload) => ({ identifier: 'job', payload }))),
    async consume(concurrency, handle) {
      const worker = { localQueue: { size: localQueue }, completeJobBatchDelay: 0, failJobBatchDelay: 0, pollInterval: 500 };
      const runner = await graphile.run({ ...shared, concurrency, noHandleSignals: true, taskList: { job: handle }, crontab: '', preset: { worker } });
      return () => runner.stop().then(() => utils.release());
    },
  };
}
