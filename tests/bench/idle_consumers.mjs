// What a consumer costs PostgreSQL while its queues are empty.
import { sleep, until } from '../lib/wait.mjs';
import { apiClient } from './api_client.mjs';
import { byNamespace, createQueues, JOB_QUEUE } from './applications.mjs';
import { onPlainInstance, parts, WHOLE_MINUTE } from './measure.mjs';
import { queenctlWork } from './queen_clients.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {{name: string, title: string, queues: number, options: object, client: import('./queen_clients.mjs').Client, consumers: number}} IdleLoad */

export const IDLE = { seconds: WHOLE_MINUTE, pushRate: 10 };
export const IDLE_FIGURES = { ratio: 'ratio', database: "PostgreSQL's CPU, ms/s", without: 'without the consumer, ms/s' };
export const SETTLE_MS = 12_000; // until the keeper has taken finished partitions off the work list, or has stopped looking for a consumer that left

/** @type {IdleLoad[]} */
export const IDLE_LOADS = [
  { title: 'a runner on 20 queues', queues: 20, options: JOB_QUEUE, client: queenctlWork, consumers: 10 },
  { title: 'a poll on a namespace of 1,000 queues', queues: 1000, options: {}, client: byNamespace, consumers: 1 },
].map((load) => ({ ...load, name: `idle: ${load.title}` }));

/** PostgreSQL's CPU ms in a second. @param {Instance} host @param {() => Promise<unknown>} [push] */
export async function idleCost(host, push) {
  const began = performance.now(), before = parts(host).postgres.cpu;
  for (let i = 1; i <= IDLE.seconds * IDLE.pushRate; i++) {
    await push?.();
    await sleep(Math.max(0, began + 1000 * i / IDLE.pushRate - performance.now()));
  }
  return 1e6 * (parts(host).postgres.cpu - before) / (performance.now() - began);
}

/** Each queue has delivered one message to the consumer's group before. Resolves to idleCost().
 * @param {IdleLoad} load @param {Instance} host @param {{stays: boolean, pushes: boolean}} setting whether the consumer stays, and another queue gets pushes */
async function costOf({ queues: count, options, client, consumers }, host, { stays, pushes }) {
  const { call, close } = apiClient(host.url), namespace = 'idle';
  const queues = await createQueues(call, namespace, count, options);
  const push = () => call('push', { items: [{ queue: 'other', payload: 1 }] });
  let handled = 0, stopped;
  await push();
  await call('push', { items: queues.map((queue) => ({ queue, payload: 1 })) });
  const stop = await client({ hosts: [host], queue: namespace, queues, group: 'group', consumers, handle: async () => void handled++ });
  try {
    await until(() => handled >= count, 'the first messages', 300_000);
    await sleep(SETTLE_MS);
    if (!stays) await (stopped = stop());
    await host.psql('vacuum analyze'); // or autovacuum would add the cost of the installation to both sides
    await sleep(SETTLE_MS);
    return await idleCost(host, pushes ? push : undefined);
  } finally {
    await (stopped ?? stop());
    close();
  }
}

/** Every figure has an instance of its own. They run at the same time, so they have the same age and share the machine's pace.
 * Resolves to IDLE_FIGURES by the title of their row.
 * @param {IdleLoad} load @param {object} [build] options of the instances @returns {Promise<Record<string, Record<string, number>>>} */
export async function runIdle(load, build = {}) {
  const rows = [load.title, `${load.title}, while another queue gets pushes`];
  const measure = (/** @type {boolean} */ stays, /** @type {boolean} */ pushes) => (
    onPlainInstance({ ...build, workers: 1 }, (host) => costOf(load, host, { stays, pushes })));
  return Object.fromEntries(await Promise.all(rows.map(async (row, i) => {
    const [database, without] = await Promise.all([true, false].map((stays) => measure(stays, i === 1)));
    return [row, { ratio: database / without, database, without }];
  })));
}
