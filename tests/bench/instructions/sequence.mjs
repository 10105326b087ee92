// The fixed sequence of requests whose instructions are counted. Each request has one message, as in the load generator's loads.
import { once } from 'node:events';
import http from 'node:http';
import { json } from 'node:stream/consumers';

/** @typedef {{path: string, body?: object, succeeded: (answer: any) => boolean}} Request
 * @typedef {{transactionId: string, partitionId: string, partition: string, leaseId: string}} Message
 * @typedef {(step: string, requests: Request[]) => Promise<any[]>} Exchange sends the requests at once, and resolves to their answers */

/** A lone request has a statement to itself. The benchmark's 64 clients share theirs.
 * The first warm-up is long, because PostgreSQL plans the first five runs of a statement one by one. */
const PHASES = [{ clients: 1, warmUp: 6, counted: 12 }, { clients: 64, warmUp: 2, counted: 5 }];
export const CLIENTS = PHASES.map(({ clients }) => clients);
export const ROUNDS = PHASES.flatMap(({ clients, warmUp, counted }) => Array.from({ length: warmUp + counted }, (_, i) => ({ clients, counted: i >= warmUp })));

const GROUP = 'bench';
const PAYLOAD = { t: 1_000_000_000, f: 'Twenty bytes of text'.repeat(5) };

/** @param {Message} message */
const completed = ({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId, status: 'completed' });

/** @param {string} queue @param {string} partition @param {string} transactionId @returns {Request} */
const push = (queue, partition, transactionId) => ({
  path: '/api/v1/push',
  body: { items: [{ queue, partition, transactionId, payload: PAYLOAD }] },
  succeeded: (answer) => answer[0]?.status === 'queued',
});

/** @param {string} queue @returns {Request} */
const pop = (queue) => ({
  path: `/api/v1/pop/queue/${queue}?consumerGroup=${GROUP}&wait=true&timeout=30000&batch=1`,
  succeeded: (answer) => answer.messages?.length === 1,
});

/** @param {Message} message @returns {Request} */
const ack = (message) => ({
  path: '/api/v1/ack/batch',
  body: { consumerGroup: GROUP, acknowledgments: [completed(message)] },
  succeeded: (answer) => answer[0]?.success === true,
});

/** @param {Message} message @param {string} queue that it is passed on to @returns {Request} */
const transaction = (message, queue) => ({
  path: '/api/v1/transaction',
  body: {
    operations: [
      { type: 'ack', consumerGroup: GROUP, ...completed(message) },
      { type: 'push', items: [{ queue, partition: message.partition, transactionId: message.transactionId, payload: PAYLOAD }] },
    ],
    requiredLeases: [message.leaseId],
  },
  succeeded: (answer) => answer.success === true,
});

/** One round: each client's message is pushed, popped, passed on to a second queue, popped there and acknowledged.
 * @param {number} number of the round @param {number} clients each has a partition @param {Exchange} exchange */
export async function playRound(number, clients, exchange) {
  const [first, second] = [`first-${clients}`, `second-${clients}`];
  const partitions = Array.from({ length: clients }, (_, client) => `p${client}`);
  /** @param {string} queue @returns {Promise<Message[]>} */
  const popAll = async (queue) => (await exchange('pop', partitions.map(() => pop(queue)))).map(({ messages }) => messages[0]);
  await exchange('push', partitions.map((partition) => push(first, partition, `${partition}-${1_000_000_000 + number}`)));
  await exchange('transaction', (await popAll(first)).map((message) => transaction(message, second)));
  await exchange('ack', (await popAll(second)).map(ack));
}

/** Sends each request on a connection of its own, which the agent keeps open.
 * @param {http.Agent} agent @param {number} port @param {Request[]} requests @returns {{sent: Promise<unknown>, answers: Promise<any[]>}} */
export function sendAll(agent, port, requests) {
  const calls = requests.map(({ path, body }) => {
    const headers = { Host: 'bench', ...(body && { 'Content-Type': 'application/json' }) };
    return http.request({ agent, host: '127.0.0.1', port, path, method: body ? 'POST' : 'GET', headers }).end(JSON.stringify(body));
  });
  const answers = calls.map(async (call, i) => {
    const [response] = await once(call, 'response');
    const answer = await json(response).catch(() => ({}));
    if (!requests[i].succeeded(answer)) throw new Error(`${requests[i].path} was answered with ${response.statusCode} ${JSON.stringify(answer)}`);
    return answer;
  });
  return { sent: Promise.all(calls.map((call) => once(call, 'finish'))), answers: Promise.all(answers) };
}
