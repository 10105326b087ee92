// Rewrites the measured sections of performance.md, its chart and the README's headline.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { postgresBin } from '../lib/postgres.mjs';
import { chart } from './chart.mjs';
import { SLOW_DISK_MS } from './disk/delay.mjs';
import { EVERYDAY } from './everyday.mjs';
import { FLOW_LOAD } from './flows.mjs';
import { headline } from './headline.mjs';
import { JOB_LOAD } from './jobs.mjs';
import { LIBRARY_LOAD, secondsOf } from './libraries.mjs';
import { PG_BOSS_BATCH } from './library_systems.mjs';
import { BATCH_SECONDS, LATENCY_LOADS, LOAD_NAMES, QUEEN } from './loads.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { brokers as peers } from './peers/brokers.mjs';
import { BROKER_LOADS, BROKER_RUNS } from './published.mjs';
import { PARTITIONS } from './queen_clients.mjs';
import { markdown, ratio, Results, show, whenAndWhere } from './results.mjs';
import { withSection } from './sections.mjs';
import { SQS_LOAD } from './sqs.mjs';
import { PEER, WAIT_FIGURES, WAITS } from './waits.mjs';
import { WORK_SLOTS } from './work.mjs';

const BROKERS = [QUEEN, ...peers.map((peer) => peer.name).reverse()];
const LOADS = LOAD_NAMES.filter((name) => new RegExp(BROKER_LOADS).test(name));

const fromRuns = (runs = RUNS) => (runs > 1 ? `Each figure is the median of ${runs} alternating runs` : 'Each figure comes from one run');

/** @param {Results} results @param {(disk: Results) => string} table */
const onBothDisks = (results, table) => `**Plain disk**\n\n${table(results.onDisk(0))}\n\n**Slow disk**\n\n${table(results.onDisk(SLOW_DISK_MS))}`;

const everyday = (/** @type {Results} */ results) => `## Everyday load

What one message costs when single messages arrive at ${EVERYDAY.rate} a second and ${EVERYDAY.consumers} consumers wait for them. The wait lasts from the push to the handler.
Queen MQ's client libraries use [autopilot](concepts.md#batch-sizes) by default.

${results.table('Everyday')}

- CPU time is per delivery, and includes the push, the ack and background work. The broker's includes nginx. The clients' is not counted.
- At a few jobs a second, background work is a larger share, and a job can cost PostgreSQL more with Queen than with graphile-worker.
- Queen has one worker. Ordered messages go round ${PARTITIONS} partitions.
- graphile-worker and BullMQ run with their defaults and a concurrency of ${EVERYDAY.consumers}, on a PostgreSQL with the same settings.

${fromRuns()} of ${EVERYDAY.seconds} s. ${whenAndWhere()}

### Whole applications

Jobs arrive at random times, ${EVERYDAY.rate} a second, and \`queenctl work --concurrency ${EVERYDAY.consumers} --post\` runs them.
The ratio is PostgreSQL's CPU time for a job, divided by its time for a job of graphile-worker with the same arrivals: above 1, Queen costs more.

${results.table('Applications')}

- graphile-worker delays with \`runAt\`, and adds from SQL with \`add_job\`.
- Neither system gets an id to deduplicate by. The wait of a delayed job starts at its due time.`;

const rates = (/** @type {Results} */ results) => LOADS.map((name) => [name, ...BROKERS.map((broker) => results.load(broker, name).rate)]);

/** @param {Results} results */
function throughput(results) {
  const rows = (/** @type {Results} */ disk) => rates(disk).map(([load, ours, ...theirs]) =>
    [load, ours, ...theirs.map((rate) => (rate && ours ? `${show(rate)} (${ratio(ours, rate)}×)` : rate))]);
  return `## Throughput

Messages per second on one machine, with durable writes. Queen's rate relative to each broker is in parentheses: below 1×, Queen is slower.

${onBothDisks(results, (disk) => disk.table('Loads', ['load', ...BROKERS], rows(disk)))}

![The rates on the plain disk as a bar chart](performance.svg)

${method(results)}`;
}

function method(results) {
  const [postgres] = /\d+\.\d+/.exec(execFileSync(path.join(postgresBin, 'postgres'), ['--version'], { encoding: 'utf8' }));
  const durability = [[QUEEN, `PostgreSQL ${postgres}`, 'Messages, leases and acks are on disk before they are answered.'], ...results.distinct('Durability')];
  return `### Method

${whenAndWhere()}
Each broker runs alone and shares these cores with the load generator. Queen runs with its default settings, including nginx and PostgreSQL.

- 64 clients each send their next request when the last one is answered. Payloads are 100 bytes and compress to half.
- Queen has 100 partitions and is reached over HTTP. The other brokers have 100 queues or streams and use their own protocols.
- With **pop 1 + ack**, a consumer of Queen, NATS or Valkey makes two round trips for each message.
- With **ack with next 1**, it makes one: Queen's ack fetches a message with \`next\`, and NATS and Valkey get the ack and the next fetch in one write.
  RabbitMQ does the same work in both rows: with a prefetch of 1 for each queue, it sends a message when the last one is acked.
- With **ack each**, a consumer waits for the answer to one ack before it sends the next. RabbitMQ does not answer acks, so its consumers never wait.
- ${fromRuns(BROKER_RUNS)}. A run starts with empty storage and a load lasts up to ${SECONDS} s (push 100: ${BATCH_SECONDS} s), so checkpoints and vacuum are not included.
- NATS has synchronous files in place of fsync, so the slow disk delays its writes of messages. It answers acks before it writes them, and these writes are not delayed.
- Compare the ratios, not the rates: on a shared virtual machine, the rates can halve from one hour to the next.
- A run counts only if no request failed and the broker holds the number of messages that the generator counted.

${markdown(['broker', 'version', 'durability'], durability)}
`;
}

function latency(results) {
  const [{ rate, queues }] = LATENCY_LOADS;
  const rows = (/** @type {Results} */ disk) => BROKERS.map((broker) => {
    const [p50, p99, cores] = disk.medians('Latency', broker, rate);
    return [broker, p50, p99, cores];
  });
  return `## Latency

The time from when a push was due until a waiting consumer has the message. Single messages arrive at ${rate} a second in ${queues} queues, each with one consumer. These figures and those under Sizing come from the throughput runs.

${onBothDisks(results, (disk) => disk.table('Latency', ['broker', 'median, ms', '99th percentile, ms', 'cores'], rows(disk)))}
`;
}

function sizing(results) {
  const plain = results.onDisk(0);
  const rows = LOADS.map((name) => {
    const { cores, mib, walBytes } = plain.load(QUEEN, name);
    return [name, cores, mib, walBytes];
  });
  return `## Sizing

What nginx, the broker and PostgreSQL use together at the plain disk's rates, and what PostgreSQL writes to its log (WAL).

${plain.table('Loads', ['load', 'cores', 'memory, MiB', 'WAL bytes per message'], rows)}

- **Batch first.** Most of the cost is per request, not per message.
- **Give an ordered queue at least as many partitions as a group has consumers.** A partition has one lease per group at a time. A job queue leases each job by itself, and needs no partitions.
- **Send requests concurrently.** Concurrent requests share commits; a single client waits for one commit per request. Writes to the same key do not share a commit.
- **Keep the default of one worker per two cores** until a worker fills a core. Each worker opens its own database connections; see [Scaling](scaling.md).
- **Avoid long transactions on the primary.** An open snapshot, such as that of \`pg_dump\`, keeps old row versions until it ends. The database grows meanwhile, and ephemeral queues slow down.
`;
}

/** @param {Results} disk */
function waitsTable(disk) {
  const heading = 'Waits of jobs', titles = [WAIT_FIGURES.p50, WAIT_FIGURES.p99, WAIT_FIGURES.database];
  return disk.table(heading, ['load', ...titles], disk.distinct(heading).map(([load]) => {
    const [ours, theirs] = [QUEEN, PEER].map((system) => disk.medians(heading, load, system));
    return [load, ...titles.map((_, i) => `${show(ours[i])} (${show(theirs[i])})`)];
  }));
}

const waits = (/** @type {Results} */ results) => `## Waits of jobs

The time from a push until the job's handler starts, and PostgreSQL's CPU time for a job. graphile-worker gets the same arrivals and durations, and its figures are in parentheses.

${onBothDisks(results, waitsTable)}

- **Single jobs** arrive evenly for ten consumers, and do nothing. Queen's consumers use autopilot.
- **Random arrivals** keep ten slots 80% busy, with handlers of ${WAITS.meanHandlerMs} ms on average. So some jobs wait for a slot with any system. \`queenctl work --post\` runs Queen's.
- **Mixed jobs** are pushed five at a time to ${JOB_LOAD.consumers} consumers. 1% take ${JOB_LOAD.slowMs / 1000} s and the others ${JOB_LOAD.quickMs} ms, and 5% fail once.
  Queen's consumers pop one at a time, and graphile-worker fetches ahead into its local queue. For the other loads it has its defaults.

${fromRuns()} of ${WAITS.seconds} s, after a warm-up of ${WAITS.warmupSeconds} s. If a system cannot keep up, its waits grow with the length of the run.
${whenAndWhere()}`;

const backgroundJobs = (/** @type {Results} */ results) => `## Background jobs

One process with a concurrency of ${LIBRARY_LOAD.concurrency} works off a backlog, with [Queen's packages](jobs.md) and with other libraries on the same PostgreSQL.
The ratio is Queen's rate divided by the other's: below 1, Queen is slower.

${onBothDisks(results, (disk) => disk.table('Libraries'))}

- **Empty** jobs do nothing, and **mixed** ones are those [above](#waits-of-jobs). Python's handlers are plain functions.
- All other options have their defaults, with which each slot of pg-boss fetches one job every two seconds.
- **Tuned**, graphile-worker fetches ${LIBRARY_LOAD.localQueue} jobs ahead. pg-boss listens for new jobs and uses its shortest intervals, and each slot fetches ${PG_BOSS_BATCH} jobs, which it runs in turn.

A rate counts the first attempts that start within ${secondsOf(false)} s, or ${secondsOf(true)} s for mixed jobs. ${fromRuns()}. ${whenAndWhere()}`;

const flows = (/** @type {Results} */ results) => `## Flows

Queen's Node package is compared with the group concurrency and the flows of pg-boss. Each has ${FLOW_LOAD.slots} slots, and a key may run ${FLOW_LOAD.concurrency} jobs at a time.
The members of the fan-in have no limit. CPU time is per job.

${results.table('Flows')}

${fromRuns()}. ${whenAndWhere()}`;

const worker = (results) => `## queenctl work

One \`queenctl work --concurrency ${WORK_SLOTS}\` posts a backlog of jobs to a handler that does nothing: an nginx on the same cores that answers 200. Each figure ${RUNS > 1 ? `is the median of ${RUNS} runs` : 'comes from one run'}.
Cores and memory are those of the runner alone. RSS counts shared libraries in full; PSS divides them among the processes that use them.

${results.table('Worker')}

${whenAndWhere()}`;

const sqs = (/** @type {Results} */ results) => `## The SQS endpoint

A standard queue is compared with the native calls on a job queue with the same options. Each ratio is the SQS figure divided by the native one.
${SQS_LOAD.clients} clients send to one queue for ${SECONDS} s, and then receive and delete for up to ${SECONDS} s. Payloads are 100 bytes. Only the SQS requests carry the headers of an SDK, including its signature.

${results.table('SQS rates')}

${fromRuns()}. ${whenAndWhere()}`;

/** By the names of SECTIONS in published.mjs. */
const WRITERS = { everyday: [everyday], waits: [waits], brokers: [throughput, latency, sizing], jobs: [backgroundJobs], flows: [flows], work: [worker], sqs: [sqs] };

/** Everything but `sections` stays as it is in the checkout.
 * @param {{manual: string, readme?: string}} folders
 * @param {{lines: object[], sections: string[]}} run lines: {heading, header, cells, machine} as report.mjs records them */
export function writePages({ manual, readme }, { lines, sections }) {
  const results = new Results(lines), read = (/** @type {string} */ file) => fs.readFileSync(path.join(checkout, file), 'utf8');
  const page = sections.flatMap((name) => WRITERS[name]).map((write) => write(results)).reduce(withSection, read('docs/performance.md'));
  fs.writeFileSync(path.join(manual, 'performance.md'), page);
  if (sections.includes('brokers')) fs.writeFileSync(path.join(manual, 'performance.svg'), chart(BROKERS, rates(results.onDisk(0))));
  const speed = headline(page);
  if (readme && speed) fs.writeFileSync(path.join(readme, 'README.md'), withSection(read('README.md'), speed));
}
