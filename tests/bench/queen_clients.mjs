// A queue of Queen with the clients that applications use: plain long polls, queenctl work, or the Python library.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import path from 'node:path';
import readline from 'node:readline';
import { pythonWith } from '../clients/venv.mjs';
import { checkout } from '../lib/instance.mjs';
import { apiClient } from './api_client.mjs';
import { bareServer } from './bare_http.mjs';

export const PARTITIONS = 100;

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {{hosts: Instance[], queue: string, queues?: string[], group: string, consumers: number, handle: import('./job_systems.mjs').Handler}} Subscription
 *   with `queues`, `queue` is their namespace
 * @typedef {(subscription: Subscription) => Promise<() => Promise<unknown>>} Client starts consumers, and resolves to what stops them */

/** Each consumer repeats its poll. Returns what stops them, which rejects if one has failed.
 * @param {number} consumers @param {(consumer: number, turn: number) => Promise<unknown>} poll @param {() => void} close ends the polls in flight
 * @returns {() => Promise<void>} */
export function consumerLoops(consumers, poll, close) {
  let stopped = false, failure;
  const loops = Array.from({ length: consumers }, async (_, i) => {
    for (let turn = 0; !stopped; turn++) await poll(i, turn);
  }).map((loop) => loop.catch((error) => stopped || (failure ??= error)));
  return async () => {
    stopped = true;
    close();
    await Promise.all(loops);
    if (failure) throw failure;
  };
}

/** Each consumer pops, handles the messages and waits for its ack, as the libraries do.
 * @param {string} query @param {(queue: string) => string} route @returns {Client} */
export const longPolls = (query, route = (queue) => `pop/queue/${queue}?`) => async ({ hosts, queue, group, consumers, handle }) => {
  const clients = hosts.map(({ url }) => apiClient(url));
  return consumerLoops(consumers, async (i) => {
    const { call } = clients[i % clients.length];
    const { messages = [] } = await call(`${route(queue)}consumerGroup=${group}&wait=true&${query}`);
    if (messages.length === 0) return;
    for (const { data } of messages) await handle(data);
    const acknowledgments = messages.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId, status: 'completed' }));
    const results = await call('ack/batch', { consumerGroup: group, acknowledgments });
    if (!results.every(({ success }) => success)) throw new Error(`an ack was refused: ${JSON.stringify(results)}`);
  }, () => clients.forEach(({ close }) => close()));
};

/** @param {string} program @param {string[]} args @param {'ignore' | 'inherit'} stderr */
function startProgram(program, args, stderr) {
  const child = spawn(program, args, { env: { ...process.env, NO_PROXY: '127.0.0.1' }, stdio: ['ignore', 'pipe', stderr] });
  const ended = once(child, 'close'), kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  function stop() {
    process.off('exit', kill);
    kill();
    return ended;
  }
  return { lines: readline.createInterface(child.stdout), ended, stop };
}

/** The queenctl of the host's build posts to a handler in this process. @type {Client} */
export async function queenctlWork({ hosts: [{ url, env }], queue, queues = [queue], group, consumers, handle }) {
  const server = bareServer(handle);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { stop } = startProgram(path.resolve(checkout, env.QUEEN_BUILD_DIR || 'build', 'bin/queenctl'),
    ['work', ...queues, '--url', url, '--group', group, '--concurrency', String(consumers), '--post', `http://127.0.0.1:${server.address().port}/`], 'ignore');
  return () => stop().then(() => server.close());
}

/** @param {'defaults' | 'single'} sizes @returns {Client} */
export const pythonClient = (sizes) => async ({ hosts: [{ url }], queue, group, consumers, handle }) => {
  const script = path.join(checkout, 'tests/bench/python_consumer.py');
  const { lines, ended, stop } = startProgram(await pythonWith('queen-2'), [script, url, queue, group, String(consumers), sizes], 'inherit');
  await Promise.race([once(lines, 'line'), ended]);
  lines.on('line', (text) => handle(...JSON.parse(text)));
  return stop;
};

/** Pushes take turns among the hosts, and carry a transactionId, as those of the libraries do. The queue's namespace is its name.
 * @param {Instance[]} hosts @param {string} queue @param {{client: Client, options?: Record<string, unknown>, groups?: number}} settings
 * @returns {Promise<import('./job_systems.mjs').JobSystem>} */
export async function queenQueue(hosts, queue, { client, options = {}, groups = 1 }) {
  const producers = hosts.map(({ url }) => apiClient(url));
  const partitionOf = (/** @type {number} */ n) => (options.profile === 'jobs' ? undefined : `p${n % PARTITIONS}`);
  const producerOf = (/** @type {number} */ n) => producers[(n + Math.floor(n / PARTITIONS)) % producers.length]; // also within a partition
  await producers[0].call('configure', { queue, options: { namespace: queue, ...options } });
  return {
    add: (jobs) => producerOf(jobs[0].n).call('push',
      { items: jobs.map((payload) => ({ queue, partition: partitionOf(payload.n), transactionId: randomUUID(), payload })) }),
    async consume(consumers, handle) {
      const stops = await Promise.all(Array.from({ length: groups }, (_, i) => client({ hosts, queue, group: `group${i}`, consumers, handle })));
      return () => Promise.all([...stops, ...producers.map(({ close }) => close)].map((stop) => stop()));
    },
  };
}
