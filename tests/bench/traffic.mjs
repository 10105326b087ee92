// Single messages at a fixed rate, whatever the answers, and how long each waits for its handler.
import { randomBytes } from 'node:crypto';
import { sleep, until } from '../lib/wait.mjs';

/** The monotonic clock, which other processes share. */
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;

export class Traffic {
  sent = 0;
  delivered = 0;
  /** @type {number[]} */
  #waits = [];

  /** @param {import('./job_systems.mjs').JobSystem} system @param {number} rate a second @param {number} groups that each get every message */
  constructor(system, rate, groups = 1) {
    this.system = system;
    this.rate = rate;
    this.groups = groups;
  }

  /** Deliveries that have not reached a handler. */
  get backlog() {
    return this.sent * this.groups - this.delivered;
  }

  /** @template T @param {number} consumers of each group @param {() => Promise<T>} body @returns {Promise<T>} */
  async withConsumers(consumers, body) {
    const stop = await this.system.consume(consumers, async ({ sentMs }, handledMs = nowMs()) => {
      this.delivered++;
      this.#waits.push(handledMs - sentMs);
    });
    return body().finally(stop);
  }

  /** Sends payloads of about 100 bytes, and resolves when all are delivered. Rejects if a push fails. @param {number} count */
  async send(count) {
    const began = nowMs();
    let failure;
    for (let i = 1; i <= count && !failure; i++) {
      this.system.add([{ n: this.sent++, sentMs: nowMs(), text: randomBytes(28).toString('hex') }]).catch((error) => (failure ??= error));
      const earlyMs = began + 1000 * i / this.rate - nowMs();
      if (earlyMs > 0) await sleep(earlyMs);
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
