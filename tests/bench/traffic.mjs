// Single messages at a given rate, whatever the answers, and how long each waits for its handler.
import { randomBytes } from 'node:crypto';
import { random } from '../lib/random.mjs';
import { sleep, until } from '../lib/wait.mjs';

/** The monotonic clock, which other processes share. */
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;

const FILL_BATCH = 100;

/** @typedef {object} TrafficOptions
 * @property {number} [groups] that each get every message
 * @property {number} [seed] makes the arrivals random instead of regular
 * @property {number} [handlerMs]
 * @property {number} [delayMs] that the system adds on purpose; it does not count as waiting */

export class Traffic {
  sent = 0;
  delivered = 0;
  /** @type {number[]} */
  #waits = [];

  /** @param {import('./job_systems.mjs').JobSystem} system @param {TrafficOptions} options */
  constructor(system, { groups = 1, seed, handlerMs = 0, delayMs = 0 } = {}) {
    this.system = system;
    this.groups = groups;
    this.random = seed === undefined ? undefined : random(seed);
    this.handlerMs = handlerMs;
    this.delayMs = delayMs;
  }

  /** Deliveries that have not reached a handler. */
  get backlog() {
    return this.sent * this.groups - this.delivered;
  }

  /** @template T @param {number} consumers of each group @param {() => Promise<T>} body @returns {Promise<T>} */
  async withConsumers(consumers, body) {
    const stop = await this.system.consume(consumers, async ({ sentMs }, handledMs = nowMs()) => {
      this.delivered++;
      this.#waits.push(handledMs - sentMs - this.delayMs);
      if (this.handlerMs > 0) await sleep(this.handlerMs);
    });
    return body().finally(stop);
  }

  /** A payload of about 100 bytes. */
  #nextJob() {
    return { n: this.sent++, sentMs: nowMs(), text: randomBytes(28).toString('hex') };
  }

  /** Sends batches as fast as they are delivered. @param {number} count */
  async fill(count) {
    for (let left = count; left > 0; left -= FILL_BATCH) {
      await this.system.add(Array.from({ length: Math.min(left, FILL_BATCH) }, () => this.#nextJob()));
      await until(() => this.backlog <= 0, () => `${this.backlog} more deliveries`);
    }
  }

  /** Resolves when all are delivered. Rejects if a push fails. @param {number} count @param {number} rate a second */
  async send(count, rate) {
    const spanMs = 1000 * count / rate;
    const arrivals = Float64Array.from({ length: count }, (_, i) => (this.random ? this.random.below(spanMs) : i * spanMs / count)).sort();
    const began = nowMs();
    let failure;
    for (let i = 0; i < count && !failure; i++) {
      const earlyMs = began + arrivals[i] - nowMs();
      if (earlyMs > 0) await sleep(earlyMs);
      this.system.add([this.#nextJob()]).catch((error) => (failure ??= error));
    }
    await until(() => failure || this.backlog <= 0, () => `${this.backlog} more deliveries`);
    if (failure) throw failure;
    if (this.backlog < 0) throw new Error(`${-this.backlog} deliveries were repeated`);
  }

  /** The deliveries since the last call, and their waits in ms. @returns {{count: number, p50: number, p99: number}} */
  takeWaits() {
    const waits = Float64Array.from(this.#waits.splice(0)).sort();
    return { count: waits.length, p50: waits[Math.floor(0.5 * waits.length)], p99: waits[Math.floor(0.99 * waits.length)] };
  }
}
