// One tenant offers multiples of the capacity while another keeps working: what is still served, and how soon all is normal again.
//
//   QUEEN_BENCH_FLOODS (transaction,push)   also: key, ephemeral
//   QUEEN_BENCH_MULTIPLES (0.5,1,3,10)      of the capacity
//   QUEEN_BENCH_CONNECTIONS                 of the generator, in place of each flood's own number
//
// One quick flood: QUEEN_BENCH_ONLY=overload QUEEN_BENCH_FLOODS=key QUEEN_BENCH_MULTIPLES=10 QUEEN_BENCH_RUNS=1 make bench
import { randomUUID } from 'node:crypto';
import { sleep } from '../lib/wait.mjs';
import { asArguments, generate, onPlainInstance, parts } from './measure.mjs';
import { Neighbour } from './neighbour.mjs';
import { RUNS } from './patterns.mjs';
import { line, median, round, showRatio, target } from './report.mjs';

export const TIMEOUT_SECONDS = 2;
/** At three times the capacity, a broker that only queues still answers in time for 1.5 timeouts. */
export const WARMUP_SECONDS = { overloaded: 1.5 * TIMEOUT_SECONDS, otherwise: 1 };
/** Latency is normal up to `factor` times that of the idle broker, plus `plusMs`. */
export const NORMAL = { factor: 2, plusMs: 20 };

/** By the generator's --load. `clients` find the capacity in a closed loop; `pool` is the connections of the open loop. */
export const FLOODS = {
  transaction: { title: 'transactions', clients: 256, pool: 8000, options: { partitions: 100 } },
  push: { title: 'large pushes', clients: 16, pool: 2000, options: { partitions: 8, messages: 100, payload: 8000 } },
  key: { title: 'writes to one key', clients: 64, pool: 3000, options: {} },
  ephemeral: { title: 'ephemeral pushes', clients: 64, pool: 8000, options: { partitions: 100 } },
};

const { env } = process;
const CHOSEN = (env.QUEEN_BENCH_FLOODS || 'transaction,push').split(',');
const MULTIPLES = (env.QUEEN_BENCH_MULTIPLES || '0.5,1,3,10').split(',').map(Number);
const TENANT = randomUUID();
const PREFIX = 'flood';
const PROBES = 3; // requests in a probe, and normal probes in a row that end a recovery
const RECOVERY_LIMIT_SECONDS = 30;

/** @typedef {import('../lib/instance.mjs').Instance} Instance */
/** @typedef {Record<string, number>} Figures of one flood */

const sum = (values) => values.reduce((a, b) => a + b);
const largest = (values) => Math.max(...values);

/** One kind of flood on one instance. */
class Run {
  /** @param {Instance} instance @param {keyof FLOODS} load @param {number} seconds */
  constructor(instance, load, seconds) {
    Object.assign(this, { instance, load, seconds });
  }

  /** @param {object} options @param {() => void} [reported] */
  generate(options, reported) {
    const common = { scenario: 'flood', port: this.instance.port, tenant: TENANT, prefix: PREFIX, load: this.load, timeout: 1000 * TIMEOUT_SECONDS };
    return generate(asArguments({ ...common, ...FLOODS[this.load].options, seconds: this.seconds, ...options }), reported);
  }

  /** A full ephemeral queue would answer 429 under any load. */
  async prepare() {
    if (this.load !== 'ephemeral') return;
    const body = JSON.stringify({ queue: `${PREFIX}-0`, options: { policy: 'dropOldest' } });
    const answer = await fetch(`${this.instance.url}/api/v1/ephemeral/configure`, { method: 'POST', headers: { 'X-Queen-Tenant': TENANT }, body });
    if (!answer.ok) throw new Error(`configure: ${answer.status} ${await answer.text()}`);
  }

  /** @returns {Promise<number>} requests a second */
  async capacity() {
    const { served, flood } = await this.generate({ connections: FLOODS[this.load].clients, warmup: WARMUP_SECONDS.otherwise });
    if (!served || flood.failed > 0) throw new Error(`the capacity for ${this.load} is unknown: ${JSON.stringify(flood)}`);
    return served.ops_per_s;
  }

  /** The milliseconds of the flooding tenant's slowest of a few requests, and of one cycle of the neighbour.
   * @param {Neighbour} neighbour @returns {Promise<number[]>} */
  async probe(neighbour) {
    const { served, flood } = await this.generate({ connections: 1, expect: PROBES, warmup: 0, seconds: PROBES * TIMEOUT_SECONDS });
    const started = performance.now();
    await neighbour.cycle('probe');
    return [flood.served === PROBES ? served.max_ms : Infinity, performance.now() - started];
  }

  /** The longest times of a probe that count as normal. @returns {Promise<number[]>} */
  async limits() {
    const neighbour = new Neighbour(this.instance.url);
    const probes = [];
    for (let i = 0; i < PROBES; i++) probes.push(await this.probe(neighbour));
    neighbour.close();
    const limits = probes[0].map((_, tenant) => NORMAL.factor * median(probes.map((probe) => probe[tenant])) + NORMAL.plusMs);
    if (limits.includes(Infinity)) throw new Error(`the idle broker does not serve ${this.load}`);
    return limits;
  }

  /** The seconds from now to the first of several normal probes in a row, or Infinity.
   * @param {Neighbour} neighbour @param {number[]} limits @returns {Promise<number>} */
  async recovery(neighbour, limits) {
    const started = performance.now();
    let seconds = 0;
    for (let normal = 0; normal < PROBES; normal++) {
      if ((await this.probe(neighbour)).every((ms, tenant) => ms <= limits[tenant])) continue;
      await sleep(50);
      seconds = (performance.now() - started) / 1000;
      if (seconds > RECOVERY_LIMIT_SECONDS) return Infinity;
      normal = -1;
    }
    return seconds;
  }

  /** @param {number} rate requests a second @param {number} warmup seconds @param {number[]} limits @returns {Promise<Figures>} */
  async flood(rate, warmup, limits) {
    const neighbour = new Neighbour(this.instance.url);
    await neighbour.cycle('probe'); // creates the queue, which a recovery should not include
    const before = parts(this.instance);
    let after, markEnd;
    const ended = new Promise((resolve) => (markEnd = resolve)); // by the generator's first report
    const [{ flood, served, refused, loadgen }, recovery] = await neighbour.beside(() => Promise.all([
      this.generate({ rate, connections: env.QUEEN_BENCH_CONNECTIONS || FLOODS[this.load].pool, warmup }, markEnd),
      ended.then(() => {
        const recovered = this.recovery(neighbour, limits);
        after = parts(this.instance);
        return recovered;
      }),
    ])).finally(() => neighbour.close());
    const cores = Object.keys(after).map((part) => [`${part}Cores`, (after[part].cpu - before[part].cpu) / (warmup + this.seconds)]);
    const { refused: neighbourRefused, ...beside } = neighbour.figures;
    return {
      ...flood, rate: served?.ops_per_s ?? 0, servedP99Ms: served?.p99_ms, refusedP50Ms: refused?.p50_ms, refusedP99Ms: refused?.p99_ms,
      ...beside, neighbourRefused, recovery,
      generatorCores: loadgen.cpu_share, ...Object.fromEntries(cores), nginxMiB: after.nginx.mib, workerMiB: after.worker.mib,
    };
  }

  /** @returns {Promise<Figures[]>} for each multiple */
  async all() {
    await this.prepare();
    const capacity = await this.capacity();
    const limits = await this.limits();
    console.log(`${this.load}: capacity ${capacity}/s; normal up to ${limits.map(Math.round).join(' and ')} ms`);
    const floods = [];
    for (const multiple of MULTIPLES) {
      floods.push(await this.flood(multiple * capacity, multiple > 1 ? WARMUP_SECONDS.overloaded : WARMUP_SECONDS.otherwise, limits));
      const measured = Object.entries(floods.at(-1)).filter(([, value]) => value !== undefined);
      console.log(`${this.load} ${multiple}×: ${measured.map(([name, value]) => `${name}=${Number(value.toFixed(2))}`).join(' ')}`);
    }
    const peak = largest([capacity, ...floods.map((flood) => flood.rate)]);
    return floods.map((flood) => ({ ...flood, capacity, ofPeak: flood.rate / peak }));
  }
}

/** One row of the tables: the runs of one flood at one multiple. */
class Row {
  /** @param {string} title @param {number} multiple @param {Figures[]} runs */
  constructor(title, multiple, runs) {
    Object.assign(this, { title, multiple, runs });
  }

  /** Over the runs that have the figure; undefined if none has. @param {string} name */
  figure(name, summary = median) {
    return summary(this.runs.map((run) => run[name]).filter((value) => value !== undefined));
  }

  /** @param {string} name */
  percent(name) {
    return round(median(this.runs.map((run) => (100 * run[name]) / run.sent)), 2);
  }

  reportFlood() {
    const sent = this.multiple * median(this.runs.map((run) => run.sent / run.offered));
    const refusalMs = this.figure('refusedP50Ms');
    line('Overload', ['load', 'capacity, 1/s', 'offered', 'sent', 'served, 1/s', 'of the peak', '429, %', 'median time to a 429, ms', 'timed out, %', 'failed, %'], [
      this.title, round(this.figure('capacity')), `${this.multiple}×`, `${round(sent, 2)}×`, round(this.figure('rate')), showRatio(this.figure('ofPeak')),
      this.percent('refused'), refusalMs === undefined ? '–' : round(refusalMs, 2), this.percent('timed_out'), this.percent('failed')]);
  }

  reportNeighbour() {
    const recovery = this.figure('recovery');
    line('Beside the overload', ['load', 'offered', 'lost leases', 'lost locks', 'refused or failed', 'slowest request, ms', 'recovery, s'], [
      this.title, `${this.multiple}×`, ...['lostLeases', 'lostLocks', 'neighbourRefused'].map((name) => this.figure(name, sum)),
      round(this.figure('slowestMs', largest), 2), recovery === Infinity ? `over ${RECOVERY_LIMIT_SECONDS}` : Number(recovery.toFixed(1))]);
  }

  reportTargets() {
    const what = `${this.title} at ${this.multiple}×`;
    const total = (name) => this.figure(name, sum);
    if (this.multiple < 1) target(`${what}: requests not served`, total('sent') - total('served'), '< 1');
    else target(`${what}: served, of the peak`, this.figure('ofPeak'), '>= 0.7');
    if (total('refused') > 0) target(`${what}: 429 without Retry-After`, total('refused') - total('retry_after'), '< 1');
    target(`${what}: lost leases and locks`, total('lostLeases') + total('lostLocks'), '< 1');
    target(`${what}: recovery, s`, this.figure('recovery'), '< 3');
  }
}

/** Every run has a new instance, which also gives its disk space back. @param {{seconds: number}} context */
export async function overload({ seconds }) {
  const unknown = CHOSEN.filter((load) => !(load in FLOODS));
  if (unknown.length > 0) throw new Error(`there is no flood ${unknown}; the floods are ${Object.keys(FLOODS)}`);
  if (!MULTIPLES.every((multiple) => multiple > 0)) throw new Error('QUEEN_BENCH_MULTIPLES must be numbers above 0, separated by commas');
  const rows = [];
  for (const load of CHOSEN) {
    const runs = [];
    for (let i = 0; i < RUNS; i++) {
      runs.push(await onPlainInstance({ workers: '', env: { QUEEN_TENANCY_HEADER: 'true' } }, (instance) => new Run(instance, load, seconds).all()));
    }
    rows.push(...MULTIPLES.map((multiple, i) => new Row(FLOODS[load].title, multiple, runs.map((run) => run[i]))));
  }
  for (const row of rows) row.reportFlood();
  for (const row of rows) row.reportNeighbour();
  for (const row of rows) row.reportTargets();
}
