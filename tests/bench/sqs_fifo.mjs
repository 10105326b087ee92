// What a FIFO queue costs PostgreSQL beside many message groups that are delayed or in flight.
import { randomUUID } from 'node:crypto';
import { parts } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { line, median, round, target } from './report.mjs';
import { sqsClient } from './sqs_clients.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance */

const GROUPS = [0, 1200, 3000];
const BATCH = 10;
const WARMUP_SECONDS = 2;

/** PostgreSQL's CPU ms for one step. @param {Instance} host @param {() => Promise<unknown>} step */
async function stepCost(host, step) {
  const costs = [];
  for (const seconds of [WARMUP_SECONDS, ...Array(RUNS).fill(SECONDS)]) {
    const before = parts(host).postgres.cpu;
    let steps = 0;
    for (const end = performance.now() + 1000 * seconds; performance.now() < end; steps++) await step();
    costs.push(1000 * (parts(host).postgres.cpu - before) / steps);
  }
  return median(costs.slice(1));
}

/** @param {import('./sqs_clients.mjs').Act} act @param {string} name @param {number} delay in seconds */
async function fifoQueue(act, name, delay) {
  await act('CreateQueue', name, { Attributes: { FifoQueue: 'true', VisibilityTimeout: '3600', DelaySeconds: `${delay}` } });
  return {
    /** Each message goes to a new group. @param {number} count */
    async send(count) {
      const Entries = Array.from({ length: count }, () => randomUUID())
        .map((Id) => ({ Id, MessageBody: Id, MessageGroupId: Id, MessageDeduplicationId: Id }));
      const { Successful = [] } = await act('SendMessageBatch', name, { Entries });
      if (Successful.length !== count) throw new Error(`${name} stored ${Successful.length} of ${count} messages`);
    },
    /** @param {number} count that must arrive @returns {Promise<{ReceiptHandle: string}[]>} */
    async receive(count) {
      const { Messages = [] } = await act('ReceiveMessage', name, { MaxNumberOfMessages: BATCH });
      if (Messages.length !== count) throw new Error(`${name} gave ${Messages.length} messages instead of ${count}`);
      return Messages;
    },
  };
}

/** @param {Instance} host */
export async function fifoCosts(host) {
  const { act, close } = sqsClient(host.url);
  const delayed = await fifoQueue(act, 'delayed.fifo', 900), inFlight = await fifoQueue(act, 'flight.fifo', 0);
  async function oneMessage() {
    await inFlight.send(1);
    const [{ ReceiptHandle }] = await inFlight.receive(1);
    await act('DeleteMessage', 'flight.fifo', { ReceiptHandle });
  }
  /** @type {{name: string, step: () => Promise<unknown>, costs: number[]}[]} */
  const loads = [
    { name: 'empty receive, groups delayed', step: () => delayed.receive(0), costs: [] },
    { name: 'empty receive, groups in flight', step: () => inFlight.receive(0), costs: [] },
    { name: 'send + receive + delete, groups in flight', step: oneMessage, costs: [] },
  ];
  let held = 0;
  for (const groups of GROUPS) {
    for (; held < groups; held += BATCH) await Promise.all([delayed.send(BATCH), inFlight.send(BATCH).then(() => inFlight.receive(BATCH))]);
    for (const { step, costs } of loads) costs.push(await stepCost(host, step));
  }
  close();
  for (const { name, costs } of loads) line('SQS FIFO costs', ['load', ...GROUPS.map((n) => `${n} groups, ms`)], [name, ...costs.map((ms) => round(ms))]);
  for (const { name, costs } of loads) target(`SQS FIFO: ${name}, ${GROUPS[2]} against ${GROUPS[1]}`, round(costs[2] / costs[1]), '<= 1.5');
}
