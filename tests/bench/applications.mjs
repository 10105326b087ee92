// The loads of whole applications: several queues, limits, delays and pushes from SQL. Queen and graphile-worker get each load in the same shape.
import path from 'node:path';
import pg from 'pg';
import { random } from '../lib/random.mjs';
import { apiClient } from './api_client.mjs';
import { GRAPHILE_VERSION, graphileJobs } from './job_systems.mjs';
import { longPolls, PARTITIONS, queenctlWork } from './queen_clients.mjs';

/** @typedef {import('./everyday.mjs').Load} Load
 * @typedef {import('./job_systems.mjs').Job} Job
 * @typedef {object} Shape
 * @property {string} name
 * @property {number} [queues] graphile-worker gets as many tasks
 * @property {number} [partitions] named ones in each queue; graphile-worker gets a named queue for each
 * @property {number} [rate]
 * @property {boolean} [wholeMinute]
 * @property {number} [handlerMs]
 * @property {number} [delayMs]
 * @property {boolean} [fromSql] */

/** @type {Record<string, Shape>} */
const SHAPES = {
  plain: { name: 'one task' },
  many: { name: '20 tasks, handlers of 20 ms', queues: 20, handlerMs: 20 },
  sparse: { name: '20 tasks, five jobs a second', queues: 20, rate: 5, wholeMinute: true },
  ordered: { name: 'five tasks of 100 named queues', queues: 5, partitions: PARTITIONS },
  delayed: { name: 'runAt', delayMs: 1000 },
  sql: { name: 'add_job', fromSql: true },
  named: { name: '5,000 named queues', partitions: 5000 },
};

/** The first jobs go to each partition in turn, and later ones to a random one.
 * @param {Shape} shape @param {Job} job @returns {{queue: number, partition?: string}} */
function placeOf({ queues = 1, partitions }, { n }) {
  const places = queues * (partitions ?? 1), place = n < places ? n : random(n).below(places);
  return { queue: place % queues, partition: partitions && `p${Math.floor(place / queues)}` };
}

/** Adds each job with this statement, whose parameter is the payload.
 * @param {import('./job_systems.mjs').JobSystem} system @param {{runDir: string}} instance @param {string} statement
 * @returns {import('./job_systems.mjs').JobSystem} */
function addingFromSql(system, { runDir }, statement) {
  const pool = new pg.Pool({ host: path.join(runDir, 'postgres'), user: 'queen', database: 'queen' });
  return {
    add: (jobs) => Promise.all(jobs.map((job) => pool.query(statement, [job]))),
    async consume(consumers, handle) {
      const stop = await system.consume(consumers, handle);
      return () => Promise.all([stop(), pool.end()]);
    },
  };
}

/** Creates the queues of a namespace, and resolves to their names.
 * @param {import('./api_client.mjs').Call} call @param {string} namespace @param {number} count @param {object} options */
export async function createQueues(call, namespace, count, options) {
  const queues = Array.from({ length: count }, (_, i) => `${namespace}-${i}`), left = [...queues];
  await Promise.all(Array.from({ length: 20 }, async () => {
    while (left.length > 0) await call('configure', { queue: left.shift(), options: { namespace, ...options } });
  }));
  return queues;
}

export const JOB_QUEUE = { profile: 'jobs' };
/** @type {import('./queen_clients.mjs').Client} */
export const byNamespace = longPolls('autopilot=true', (namespace) => `pop?namespace=${namespace}&`);

/** @param {Shape} shape @param {object} options @param {import('./queen_clients.mjs').Client} client @returns {Load['open']} */
const openQueen = (shape, options, client) => async (hosts, namespace) => {
  const { call, close } = apiClient(hosts[0].url);
  const queues = await createQueues(call, namespace, shape.queues ?? 1, options);
  const itemOf = (/** @type {Job} */ payload) => {
    const { queue, partition } = placeOf(shape, payload);
    return { queue: queues[queue], partition, payload, delaySeconds: shape.delayMs && shape.delayMs / 1000 };
  };
  /** @type {import('./job_systems.mjs').JobSystem} */
  const system = {
    add: (jobs) => call('push', { items: jobs.map(itemOf) }),
    async consume(consumers, handle) {
      const stop = await client({ hosts, queue: namespace, queues, group: 'group', consumers, handle });
      return () => stop().finally(close);
    },
  };
  return shape.fromSql ? addingFromSql(system, hosts[0], `select queen.push('${queues[0]}', null, $1::json)`) : system;
};

/** @param {Shape} shape @returns {Load['open']} */
const openGraphile = (shape) => async ([host], schema) => {
  const tasks = Array.from({ length: shape.queues ?? 1 }, (_, i) => `task${i}`);
  const specOf = (/** @type {Job} */ job) => {
    const { queue, partition } = placeOf(shape, job);
    return { identifier: tasks[queue], queueName: partition && `${queue}-${partition}`, runAt: shape.delayMs && new Date(Date.now() + shape.delayMs) };
  };
  const system = await graphileJobs(host, schema, { tasks, specOf });
  return shape.fromSql ? addingFromSql(system, host, `select ${schema}.add_job('${tasks[0]}', $1::json)`) : system;
};

/** @param {Shape} shape */
const trafficOf = ({ rate, wholeMinute, handlerMs, delayMs, queues = 1, partitions = 0 }) => (
  { rate, wholeMinute, traffic: { handlerMs, delayMs, seed: 1 }, fill: queues * partitions });

/** @type {Map<Shape, Load>} */
const PEERS = new Map(Object.values(SHAPES).map((shape) => (
  [shape, { name: `graphile-worker ${GRAPHILE_VERSION}, ${shape.name}`, server: 'peers', open: openGraphile(shape), ...trafficOf(shape) }])));

/** @param {string} title @param {Shape} shape @returns {Load} */
const load = (title, shape, options = {}, client = queenctlWork) => (
  { name: `application: ${title}`, title, server: 'one worker', open: openQueen(shape, options, client), peer: PEERS.get(shape), ...trafficOf(shape) });

/** @type {Load[]} */
export const APPLICATION_LOADS = [
  load('one plain queue', SHAPES.plain, JOB_QUEUE),
  load('a `rateLimit` that is never reached', SHAPES.plain, { ...JOB_QUEUE, rateLimit: { messages: 1000, perSeconds: 1 } }),
  load('a `maxSize` that is never reached', SHAPES.plain, { ...JOB_QUEUE, maxSize: 100000 }),
  load('each job delayed by a second', SHAPES.delayed, JOB_QUEUE),
  load('pushed by `queen.push`', SHAPES.sql, JOB_QUEUE),
  load('20 queues, handlers of 20 ms', SHAPES.many, JOB_QUEUE),
  load('20 queues, five jobs a second', SHAPES.sparse, JOB_QUEUE),
  load('five ordered queues of 100 partitions, by namespace', SHAPES.ordered, {}, byNamespace),
  load('5,000 named partitions', SHAPES.named, JOB_QUEUE),
];
