// A backlog is copied by a reading queue, and by clients that forward it with link.
import { placeOf } from '../lib/readers.mjs';
import { sleep, unique, until } from '../lib/queen.mjs';
import { total } from './loads.mjs';
import { parts } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { checkStored, lag, onHost, written } from './reader_hosts.mjs';
import { line, median, round, showRatio } from './report.mjs';
import { fill } from './scenarios.mjs';

/** @import {Host} from './reader_hosts.mjs' */
/** @typedef {{name: string, partitions: number, depth: number, perPush: number}} Shape `depth` is the messages of a partition
 * @typedef {{name: string, options: {profile?: string}, where?: string, matches?: (data: {f: string}) => boolean}} Sink
 * @typedef {{source: string, messages: number, sink: Sink}} Backlog
 * @typedef {{atMs: number, copies: number}} Progress
 * @typedef {{first: Progress, last: Progress, group: string}} Copying `group` holds the place in the source
 * @typedef {{rate: number, copies: number, startMs: number, serverUs: number, clientUs: number}} Run CPU time is for each message of the source */

/** @type {Shape} */
export const DEEP = { name: 'deep', partitions: 10, depth: 1500 * SECONDS, perPush: 100 };
/** @type {Shape} */
const WIDE = { name: 'wide', partitions: 1000 * SECONDS, depth: 4, perPush: 4 };

/** The load generator fills `f` with the letters a to p, so the condition holds for a quarter. @type {Sink[]} */
const SINKS = [
  { name: 'ordered', options: {} },
  { name: 'job queue', options: { profile: 'jobs' } },
  { name: 'ordered, with a condition', options: {}, where: "data.f < 'e'", matches: ({ f }) => f < 'e' },
];

const BATCH = 100;
const CLIENTS = 8;
const POLL_MS = 5;
const LIMIT_MS = 60_000 * SECONDS; // of one run
const HEADER = ['source', 'copies go to', 'reader, msg/s', '1 client', 'ratio', `${CLIENTS} clients`, 'ratio',
  'CPU µs/msg: reader', `${CLIENTS} clients`, 'the clients themselves', "reader's first copy, ms"];

/** Resolves to a new queue of that shape. @param {Host} host @param {Shape} shape */
export async function fillSource({ instance }, { partitions, depth, perPush }) {
  const prefix = unique('source');
  await fill(instance, partitions * depth, { prefix, partitions, messages: perPush });
  await instance.psql('vacuum analyze');
  return `${prefix}-0`;
}

/** The operations that forward a batch. The ack of a partition's last message settles the earlier ones.
 * @param {any[]} messages @param {string} queue @param {Sink} sink */
function forwarding(messages, queue, { options, matches = () => true }) {
  const lastOfEach = new Map(messages.map((message) => [message.partitionId, message]));
  return {
    acks: [...lastOfEach.values()].map(({ transactionId, partitionId, leaseId }) => ({ type: 'ack', transactionId, partitionId, leaseId, consumerGroup: queue })),
    links: messages.filter(({ data }) => matches(data)).map(({ partition, partitionId, offset }) => (
      { type: 'link', queue, partition: options.profile === 'jobs' ? undefined : partition, from: { partitionId, offset } })),
  };
}

/** @param {Host} host @param {Backlog} backlog @param {string} queue @param {number} clients @returns {Promise<Copying>} */
async function copyByClients({ call }, { source, messages: count, sink }, queue, clients) {
  const deadlineMs = performance.now() + LIMIT_MS;
  let acked = 0, last = { atMs: 0, copies: 0 }, first;
  await call('configure', { queue, options: sink.options });
  await Promise.all(Array.from({ length: clients }, async () => {
    while (acked < count) {
      if (performance.now() > deadlineMs) throw new Error(`the clients forwarded only ${acked} of ${count} messages`);
      const { messages = [] } = await call(`pop/queue/${source}?consumerGroup=${queue}&batch=${BATCH}&partitions=${BATCH}&wait=true&timeout=100`);
      if (messages.length === 0) continue;
      const { acks, links } = forwarding(messages, queue, sink);
      const answer = await call('transaction', { operations: [...acks, ...links] });
      if (!answer.success) throw new Error(`a transaction failed: ${answer.error}`);
      acked += messages.length;
      last = { atMs: performance.now(), copies: last.copies + links.length };
      first ??= last;
    }
  }));
  return { first, last, group: queue };
}

/** @param {Host} host @param {Backlog} backlog @param {string} queue @param {number} expected copies @returns {Promise<Copying>} */
async function copyByReader(host, { source, sink }, queue, expected) {
  const deadlineMs = performance.now() + LIMIT_MS, before = await written(host);
  async function watch() {
    let first;
    for (;;) {
      const last = { copies: await written(host) - before, atMs: performance.now() };
      if (last.copies > 0) first ??= last;
      if (last.copies >= expected) return { first, last, group: placeOf(queue) };
      if (last.atMs > deadlineMs) throw new Error(`the reader got only ${last.copies} of ${expected} copies`);
      await sleep(POLL_MS);
    }
  }
  // The copying may end before the configure of a job queue is answered.
  const options = { ...sink.options, from: source, where: sink.where, start: 'all' };
  const [copying] = await Promise.all([watch(), host.call('configure', { queue, options })]);
  return copying;
}

const serverSeconds = (/** @type {Host} */ { instance }) => total(Object.values(parts(instance)).map(({ cpu }) => cpu));

/** Copies the backlog into a new queue. The rate counts the source's messages, from the first commit to the last.
 * @param {Host} host @param {Backlog} backlog @param {(queue: string) => Promise<Copying>} copy @returns {Promise<Run>} */
async function runCopy(host, { source, messages }, copy) {
  const queue = unique('sink'), serverBefore = serverSeconds(host), clientBefore = process.cpuUsage(), beganMs = performance.now();
  const { first, last, group } = await copy(queue);
  const clientUs = total(process.cpuUsage(clientBefore)) / messages, serverUs = 1e6 * (serverSeconds(host) - serverBefore) / messages;
  await until(async () => await lag(host, source, group) === 0, `${group} has read all of ${source}`);
  await checkStored(host, [queue], last.copies);
  const rate = 1000 * messages * (1 - first.copies / last.copies) / (last.atMs - first.atMs);
  return { rate, copies: last.copies, startMs: first.atMs - beganMs, serverUs, clientUs };
}

/** The clients evaluate the condition themselves, so their count checks the reader's.
 * @param {Host} host @param {Backlog} backlog @returns {Promise<Record<string, Run>>} */
async function runRound(host, backlog) {
  const one = await runCopy(host, backlog, (queue) => copyByClients(host, backlog, queue, 1));
  const reader = await runCopy(host, backlog, (queue) => copyByReader(host, backlog, queue, one.copies));
  const several = await runCopy(host, backlog, (queue) => copyByClients(host, backlog, queue, CLIENTS));
  const expected = backlog.sink.where ? one.copies : backlog.messages, counts = [one, reader, several].map(({ copies }) => copies);
  if (counts.some((count) => count !== expected)) throw new Error(`one client, the reader and ${CLIENTS} clients made ${counts.join(', ')} copies instead of ${expected}`);
  return { one, reader, several };
}

/** @param {Host} host @param {Shape} shape @returns {Promise<import('./readers.mjs').Target[]>} */
async function compareOn(host, shape) {
  const source = await fillSource(host, shape), title = `${shape.partitions} partitions of ${shape.depth}`, targets = [];
  for (const sink of SINKS) {
    const rounds = [];
    for (let i = 0; i < RUNS; i++) rounds.push(await runRound(host, { source, messages: shape.partitions * shape.depth, sink }));
    const typical = (/** @type {string} */ way, /** @type {keyof Run} */ figure) => round(median(rounds.map((runs) => runs[way][figure])));
    const [toOne, toSeveral] = ['one', 'several'].map((way) => median(rounds.map((runs) => runs.reader.rate / runs[way].rate)));
    line('A backlog', HEADER, [title, sink.name, typical('reader', 'rate'), typical('one', 'rate'), showRatio(toOne), typical('several', 'rate'), showRatio(toSeveral),
      typical('reader', 'serverUs'), typical('several', 'serverUs'), typical('several', 'clientUs'), typical('reader', 'startMs')]);
    targets.push([`${title}, ${sink.name}: reader / 1 client`, toOne, '>= 1']);
  }
  return targets;
}

/** @type {import('./readers.mjs').ReaderLoad[]} */
export const BACKLOG_LOADS = [DEEP, WIDE].map((shape) => ({ name: `backlog, ${shape.name}`, run: () => onHost((host) => compareOn(host, shape)) }));
