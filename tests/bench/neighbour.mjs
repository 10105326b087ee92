// A well-behaved tenant beside a flood: it pushes, pops, renews and acks, and holds a lease and a lock.
import { randomUUID } from 'node:crypto';
import { Client } from '../lib/http.mjs';
import { sleep } from '../lib/wait.mjs';

export const LEASE_SECONDS = 2; // of leases and of the lock
export const RENEW_MS = 250;
const PATIENCE_MS = 120_000; // for one request with its retries

/** @typedef {{transactionId: string, partitionId: string, leaseId: string}} Message */

export class Neighbour {
  /** `refused` counts attempts that got 429, 5xx or no answer. `slowestMs` includes their retries. */
  figures = { lostLeases: 0, lostLocks: 0, refused: 0, slowestMs: 0 };

  #headers = { 'X-Queen-Tenant': randomUUID() };
  #client;
  #working = false;
  #closed = false;

  /** @param {string} url */
  constructor(url) {
    this.#client = new Client(url, { timeoutMs: PATIENCE_MS });
  }

  close() {
    this.#closed = true;
    this.#client.close();
  }

  /** Takes one message through the queue. @param {string} queue */
  async cycle(queue) {
    const message = await this.#lease(queue);
    if (await this.#renewLease(message)) await this.#ack(message);
  }

  /** Works for as long as `body` runs, which starts once the lease and the lock are held.
   * The lease has a loop of its own, because a consumer whose pop hangs has nothing to lose.
   * @template T @param {() => Promise<T>} body @returns {Promise<T>} */
  async beside(body) {
    const [message, token] = await Promise.all([this.#lease('held'), this.#lock()]);
    this.#working = true;
    const [result] = await Promise.all([body().finally(() => (this.#working = false)), this.#holdLease(message), this.#holdLock(token), this.#consume()]);
    return result;
  }

  async #consume() {
    while (this.#working) await this.cycle('cycle').then(() => sleep(RENEW_MS));
  }

  /** @param {Message} message */
  async #holdLease(message) {
    while (this.#working) {
      await sleep(RENEW_MS);
      if (!(await this.#renewLease(message))) message = await this.#lease('held');
    }
    await this.#ack(message);
  }

  /** @param {number} token */
  async #holdLock(token) {
    while (this.#working) {
      await sleep(RENEW_MS);
      const permit = await this.#lockOperation({ op: 'renew', token });
      if (!permit.renewed) this.figures.lostLocks++;
      token = permit.renewed ? permit.token : await this.#lock();
    }
  }

  /** @returns {Promise<number>} the token */
  async #lock() {
    const permit = await this.#lockOperation({ op: 'acquire', owner: 'neighbour' });
    if (!permit.acquired) throw new Error(`the neighbour's lock: ${JSON.stringify(permit)}`);
    return permit.token;
  }

  /** @param {object} operation */
  async #lockOperation(operation) {
    return (await this.#call('POST', 'locks', [{ name: 'leader', ttlSeconds: LEASE_SECONDS, ...operation }])).results[0];
  }

  /** Pushes a message and pops one. @param {string} queue @returns {Promise<Message>} */
  async #lease(queue) {
    await this.#call('POST', 'push', { items: [{ queue, payload: { total: 30 } }] });
    const answer = await this.#call('GET', `pop/queue/${queue}?consumerGroup=bench&batch=1&wait=true&timeout=60000&leaseSeconds=${LEASE_SECONDS}`);
    if (!answer) throw new Error(`the neighbour's message in ${queue} was not delivered`);
    return answer.messages[0];
  }

  /** @param {Message} message @returns {Promise<boolean>} */
  async #renewLease({ leaseId }) {
    const { success } = await this.#call('POST', `lease/${leaseId}/extend`, { seconds: LEASE_SECONDS });
    if (!success) this.figures.lostLeases++;
    return success;
  }

  /** @param {Message} message */
  async #ack({ transactionId, partitionId, leaseId }) {
    const [{ success }] = await this.#call('POST', 'ack', { consumerGroup: 'bench', transactionId, partitionId, leaseId, status: 'completed' });
    if (!success) this.figures.lostLeases++;
  }

  /** Resolves to the answer's JSON, or null for 204. Retries as Retry-After says.
   * @param {string} method @param {string} target below /api/v1/ @param {object} [body] */
  async #call(method, target, body) {
    const started = performance.now();
    while (!this.#closed) {
      const answer = await this.#client.request(method, `/api/v1/${target}`, body, this.#headers).catch((error) => ({ status: 503, headers: {}, body: error.message }));
      const ms = performance.now() - started;
      this.figures.slowestMs = Math.max(this.figures.slowestMs, ms);
      if (answer.status < 300) return answer.status === 204 ? null : answer.json();
      if ((answer.status < 500 && answer.status !== 429) || ms > PATIENCE_MS) throw new Error(`the neighbour's ${method} ${target}: ${answer.status} ${answer.body}`);
      this.figures.refused++;
      await sleep(1000 * Number(answer.headers['retry-after'] ?? 0.1));
    }
    throw new Error('the neighbour is closed');
  }
}
