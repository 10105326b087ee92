// This build beside a Queen MQ that already runs on this machine. Both get the same requests.
//
//   QUEEN_BENCH_QUEEN_MQ        its address, such as http://127.0.0.1:6633
//   QUEEN_BENCH_QUEEN_MQ_SLOW   that of a second one on the slow disk, for runs with QUEEN_BENCH_FSYNC_MS
//   QUEEN_BENCH_RUNS (3)        alternating runs of each load
//   QUEEN_BENCH_SECONDS (2)     of a run; pushes in batches take at least 3
import { randomBytes } from 'node:crypto';
import { sleep } from '../lib/wait.mjs';
import { FSYNC_DELAY_MS, isDelayed } from './disk/delay.mjs';
import { API_LOADS, byTurns, QUEEN, standardLoads, withFilling } from './loads.mjs';
import { asArguments, generate, onPlainInstance } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { line } from './report.mjs';
import { isSelected, LOAD_PATTERN } from './selection.mjs';

export const QUEEN_MQ = 'Queen MQ';
export const ADDRESS_VARIABLES = ['QUEEN_BENCH_QUEEN_MQ', 'QUEEN_BENCH_QUEEN_MQ_SLOW'];
export const COMPARED_LOADS = [
  'push 1', 'pop 1 + ack', 'pop 20, ack each', 'pop 1, transaction of ack + push', 'push 100', 'pop 100 + ack', 'push 100 to 100 partitions',
];

const CONNECTIONS = 64;
const CALL_LIMIT_MS = 60_000;
const COUNT_TRIES = 30, COUNT_PAUSE_MS = 100;

/** The load generator connects only to 127.0.0.1. @param {string} variable @param {NodeJS.ProcessEnv} env @returns {number} */
function portIn(variable, env) {
  const port = Number(/^(?:http:\/\/)?127\.0\.0\.1:(\d+)\/?$/.exec(env[variable] ?? '')?.[1]);
  if (!(port >= 1 && port <= 65535)) throw new Error(`${variable} must be the address of a running Queen MQ, in the form http://127.0.0.1:PORT`);
  return port;
}

/** The published table needs a Queen MQ on each disk. @param {NodeJS.ProcessEnv} env */
export function checkAddresses(env) {
  const [plain, slow] = ADDRESS_VARIABLES.map((variable) => portIn(variable, env));
  if (plain === slow) throw new Error(`${ADDRESS_VARIABLES.join(' and ')} must name different servers`);
}

/** A broker that is known only by its API. It may hold other queues, which stay untouched. */
export class Server {
  /** The least and the most messages that each queue of these runs may have open. @type {Map<string, {least: number, most: number}>} */
  #open = new Map();

  /** @param {string} name @param {number} port */
  constructor(name, port) {
    this.name = name;
    this.port = port;
  }

  /** @param {string} method @param {string} target @param {number[]} [alsoRight] statuses */
  async #call(method, target, alsoRight = []) {
    const url = `http://127.0.0.1:${this.port}${target}`;
    const response = await fetch(url, { method, redirect: 'error', signal: AbortSignal.timeout(CALL_LIMIT_MS) }).catch((error) => {
      throw new Error(`${this.name} does not answer ${method} ${url}: ${(error.cause ?? error).message}`);
    });
    if (!response.ok && !alsoRight.includes(response.status)) throw new Error(`${this.name} answers ${method} ${url} with ${response.status}: ${await response.text()}`);
    return response.json();
  }

  /** @returns {Promise<string>} */
  async version() {
    const { version } = await this.#call('GET', '/health');
    if (!/^\d[\w.+-]*$/.test(version)) throw new Error(`${this.name} names no version in /health`);
    return version;
  }

  /** @param {string} queue @param {number} least @param {number} most of the change in its open messages */
  async #expectChange(queue, least, most) {
    const open = this.#open.get(queue);
    open.least += least;
    open.most += most;
    for (let tries = 1; ; tries++) { // a broker's count may lag behind its answers
      const { pending } = await this.#call('GET', `/api/v1/resources/queues/${queue}/depth`);
      if (pending >= open.least && pending <= open.most) return;
      if (tries === COUNT_TRIES) throw new Error(`${this.name} has ${pending} open messages in ${queue}, and should have ${open.least} to ${open.most}`);
      await sleep(COUNT_PAUSE_MS);
    }
  }

  /** Runs the load generator on one queue, and checks its counts. A broker need not count as open what the last pops have leased.
   * @param {Record<string, any>} options */
  async measure(options) {
    const { prefix, scenario, connections = CONNECTIONS, batch } = options;
    const source = `${prefix}-0`, destination = { push: source, step: `${prefix}-next` }[scenario];
    if (destination && !this.#open.has(destination)) this.#open.set(destination, { least: 0, most: 0 });
    const load = await generate(asArguments({ ...options, port: this.port, connections }));
    const { errors, pushed, acked } = load.loadgen;
    if (errors > 0) throw new Error(`${errors} requests to ${this.name} failed under --scenario ${scenario}`);
    if (batch && acked === 0) throw new Error(`${this.name} delivered nothing; it needs DEFAULT_SUBSCRIPTION_MODE=all`);
    if (destination) await this.#expectChange(destination, pushed, pushed);
    if (batch) await this.#expectChange(source, -acked - connections * batch, -acked);
    return { load };
  }

  async removeQueues() {
    for (const queue of this.#open.keys()) await this.#call('DELETE', `/api/v1/resources/queues/${queue}`, [404]);
  }
}

/** @param {string} prefix */
const unused = (prefix) => `b${randomBytes(4).toString('hex')}${prefix}`;

/** @param {Server} server */
async function checkDisk(server) {
  const { load } = await server.measure({ scenario: 'push', prefix: unused('probe'), connections: 1, seconds: 1, warmup: 0 });
  if (!isDelayed(server.name, load.push.p50_ms)) throw new Error(`${server.name} is not on the slow disk`);
}

/** Yields the rates of each run of a load. Afterwards, `theirs` has none of the queues.
 * @param {Server} ours @param {Server} theirs @param {{loads: typeof API_LOADS, runs: number, seconds: number}} plan
 * @returns {AsyncGenerator<{load: string, ours: number, theirs: number}>} */
export async function* compare(ours, theirs, { loads, runs, seconds }) {
  try {
    if (FSYNC_DELAY_MS > 0) await checkDisk(theirs);
    for (let i = 0; i < runs; i++) {
      const start = unused(''), renamed = loads.map(({ name, options }) => ({ name, options: { ...options, prefix: start + options.prefix } }));
      const loadsOf = (/** @type {Server} */ server) => standardLoads(server, seconds, { loads: renamed, measureLoad: (_, options) => server.measure(options) });
      yield* byTurns({ ours: loadsOf(ours), theirs: loadsOf(theirs) }, i, (step, { load }) => load[step].msgs_per_s);
    }
  } finally {
    await theirs.removeQueues();
  }
}

export async function queenMq() {
  const theirs = new Server(QUEEN_MQ, portIn(ADDRESS_VARIABLES[FSYNC_DELAY_MS > 0 ? 1 : 0], process.env));
  const loads = withFilling((name) => COMPARED_LOADS.includes(name) && isSelected(name), API_LOADS);
  if (loads.length === 0) throw new Error(`no load matches ${LOAD_PATTERN}`);
  const header = ['load', QUEEN, `${QUEEN_MQ} ${await theirs.version()}`];
  await onPlainInstance({ workers: '' }, async ({ port }) => {
    for await (const rates of compare(new Server(QUEEN, port), theirs, { loads, runs: RUNS, seconds: SECONDS })) {
      line(QUEEN_MQ, header, [rates.load, rates.ours, rates.theirs]);
    }
  });
}
