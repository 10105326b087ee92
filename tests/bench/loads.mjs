// The loads that every broker gets, and Queen's runs of them: direct, and with a delay on the way to PostgreSQL.
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { run } from '../lib/instance.mjs';
import { measure, onInstance, onPlainInstance } from './measure.mjs';
import { SECONDS } from './patterns.mjs';
import { line, round } from './report.mjs';
import { isSelected } from './selection.mjs';

export const DELAY_MS = 2;
/** Of pushes in batches: a slow broker takes most of a second for one round of them. */
export const BATCH_SECONDS = Math.max(SECONDS, 3);

/** Consumers drain what an earlier load pushed under the same prefix. A load without a name only fills. */
export const LOADS = [
  { name: 'push 1', options: { scenario: 'push', prefix: 'single' } },
  { name: 'pop 1 + ack', options: { scenario: 'drain', prefix: 'single', batch: 1 } },
  { options: { scenario: 'push', prefix: 'next' } },
  { name: 'ack with next 1', options: { scenario: 'next', prefix: 'next', batch: 1 } },
  { name: 'thin cycle', options: { scenario: 'cycle', prefix: 'cycle', queues: 100, partitions: 1 } },
  { options: { scenario: 'push', prefix: 'each', messages: 20, warmup: 0 } },
  { name: 'pop 20, ack each', options: { scenario: 'each', prefix: 'each', batch: 20 } },
  { name: 'push 100', options: { scenario: 'push', prefix: 'batch', messages: 100, seconds: BATCH_SECONDS } },
  { name: 'pop 100 + ack', options: { scenario: 'drain', prefix: 'batch', batch: 100 } },
];
export const LOAD_NAMES = LOADS.map((load) => load.name).filter(Boolean);

/** With those that need Queen's API. */
export const API_LOADS = [
  ...LOADS,
  { options: { scenario: 'push', prefix: 'steps', messages: 10, warmup: 0, expect: 10_000 * BATCH_SECONDS } },
  { name: 'pop 1, transaction of ack + push', options: { scenario: 'step', prefix: 'steps', batch: 1 } },
  { name: 'push 100 to 100 partitions', options: { scenario: 'push', prefix: 'spread', messages: 100, spread: 100, partitions: 1000, seconds: BATCH_SECONDS } },
];

/** A wanted load needs the earlier ones with its prefix, which fill its queue. @param {(name: string) => boolean} isWanted */
export const withFilling = (isWanted, loads = LOADS) => loads.filter(({ options: { prefix } }, i) => (
  loads.slice(i).some(({ name, options }) => name && isWanted(name) && options.prefix === prefix)));
export const SELECTED_LOADS = withFilling(isSelected);

export const LATENCY_LOADS = [200, 2000].filter((rate) => isSelected(`latency at ${rate}`))
  .map((rate) => ({ scenario: 'cycle', prefix: `at${rate}`, queues: 20, connections: 100, rate }));

export const QUEEN = 'Queen';
const DELAYED = 'Queen, delayed';
/** Queen with QUEEN_CONSUME_FAST, and the load that shows it. */
export const FAST = { broker: 'Queen, consume fast', load: 'pop 1 + ack' };

export function reportLoad(broker, load, { rate, cores, mib, walBytes }) {
  const wal = walBytes === undefined ? [] : [round(walBytes)];
  line('Loads', ['broker', 'load', 'msg/s', 'cores', 'MiB', 'WAL B/msg'], [broker, load, round(rate), round(cores, 2), Math.round(mib), ...wal]);
}

/** @param {string} broker @param {number} rate @param {{p50_ms: number, p99_ms: number}} delivery @param {number} cores */
export function reportLatency(broker, rate, delivery, cores) {
  line('Latency', ['broker', 'msg/s', 'p50 ms', 'p99 ms', 'cores'], [broker, rate, delivery.p50_ms, delivery.p99_ms, round(cores, 2)]);
}

export const total = (parts) => Object.values(parts).reduce((a, b) => a + b);

/** The rate of a measurement's step, and its CPU time and WAL per message. A push also has its disk space. */
export function perMessage(step, m) {
  const messages = step === 'push' ? m.load.loadgen.pushed : m.load.loadgen.acked;
  return {
    rate: m.load[step].msgs_per_s,
    microseconds: (1e6 * total(m.cpu) * m.seconds) / messages,
    walBytes: m.walBytes / messages,
    diskBytes: step === 'push' ? m.diskBytes / messages : undefined,
  };
}

/** Yields the name, the step whose messages count, and the measurement of each load.
 * `instance` has the database; the load goes to `second` if there is one. `measureLoad` stands for measure(). */
export async function* standardLoads(instance, seconds, { second, loads = SELECTED_LOADS, measureLoad = measure } = {}) {
  const pushed = {};
  for (const { name, options } of loads) {
    const backlog = options.batch ? { expect: pushed[options.prefix], warmup: 0 } : {};
    const m = await measureLoad(instance, { port: (second ?? instance).port, partitions: 100, seconds, ...options, ...backlog }, second);
    pushed[options.prefix] = m.load.loadgen.pushed;
    if (name) yield [name, { push: 'push', cycle: 'delivery' }[options.scenario] ?? 'ack', m];
  }
}

/** Yields each load's name and its figures on every system. The systems take turns by load, because a machine changes its pace within a minute.
 * @param {Record<string, AsyncGenerator<any[]>>} systems the loads of each, as standardLoads() yields them
 * @param {number} turn the order is reversed in odd ones
 * @param {(step: string, measured: any) => unknown} figuresOf */
export async function* byTurns(systems, turn, figuresOf) {
  const runs = turn % 2 === 0 ? Object.entries(systems) : Object.entries(systems).reverse();
  for (;;) {
    const figures = {};
    for (const [system, run] of runs) {
      const { done, value } = await run.next();
      if (done) return;
      const [load, step, measured] = value;
      Object.assign(figures, { load, [system]: figuresOf(step, measured) });
    }
    yield figures;
  }
}

async function runLoads(broker, instance, options) {
  for await (const [name, step, m] of standardLoads(instance, SECONDS, options)) {
    reportLoad(broker, name, { ...perMessage(step, m), cores: total(m.cpu), mib: total(m.memory) });
  }
}

/** @param {import('../lib/instance.mjs').Instance} instance */
async function runLatencies(instance) {
  for (const options of LATENCY_LOADS) {
    const { load, cpu } = await measure(instance, { ...options, seconds: SECONDS });
    reportLatency(QUEEN, options.rate, load.delivery, total(cpu));
  }
}

export const latency = () => onInstance({}, runLatencies);

export async function queenLoads() {
  await onInstance({}, (instance) => runLatencies(instance).then(() => runLoads(QUEEN, instance)));
  if (!isSelected(FAST.load)) return;
  const loads = withFilling((name) => name === FAST.load);
  await onInstance({ env: { QUEEN_CONSUME_FAST: 'true' } }, (instance) => runLoads(FAST.broker, instance, { loads }));
}

/** A loopback relay that holds back everything sent to the server. @param {net.NetConnectOpts} address */
export async function startDelay(address) {
  const server = net.createServer({ noDelay: true }, (client) => {
    const upstream = net.connect({ ...address, noDelay: true });
    client.on('data', (data) => setTimeout(() => upstream.write(data), DELAY_MS));
    upstream.pipe(client);
    for (const [socket, other] of [[client, upstream], [upstream, client]]) {
      socket.on('error', () => other.destroy()).on('close', () => other.destroy());
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

async function roundTripMs(url) {
  const output = await run('psql', ['-XAt', '-d', url, '-c', '\\timing on', ...Array(51).fill(['-c', 'select']).flat()]);
  const times = [...output.matchAll(/([\d.]+) ms/g)].map((match) => Number(match[1])).sort((a, b) => a - b);
  return times[times.length >> 1];
}

export function delayedLoads() {
  return onInstance({}, async (instance) => {
    const relay = await startDelay({ path: path.join(instance.runDir, 'postgres', '.s.PGSQL.5432') });
    const url = `host=127.0.0.1 port=${relay.address().port} user=queen dbname=queen sslmode=disable`;
    try {
      line('Delay', ['added, ms', 'round trip, ms'], [DELAY_MS, round(await roundTripMs(url), 2)]);
      await onPlainInstance({ workers: '', env: { QUEEN_DATABASE_URL: url } }, (second) => runLoads(DELAYED, instance, { second }));
    } finally {
      relay.close();
    }
  });
}
