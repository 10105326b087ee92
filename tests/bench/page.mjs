// Rewrites the measured sections of performance.md, and its chart, the page of details and the README's headline.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { postgresBin } from '../lib/postgres.mjs';
import { chart } from './chart.mjs';
import { detailsPage } from './details_page.mjs';
import { EVERYDAY } from './everyday.mjs';
import { headline } from './headline.mjs';
import { IDLE } from './idle_consumers.mjs';
import { JOB_LOAD } from './jobs.mjs';
import { LATENCY_LOADS, LOAD_NAMES, QUEEN } from './loads.mjs';
import { WHOLE_MINUTE } from './measure.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { brokers as peers } from './peers/brokers.mjs';
import { PARTITIONS } from './queen_clients.mjs';
import { markdown, ratio, Results, show, whenAndWhere } from './results.mjs';
import { withSection } from './sections.mjs';
import { SUSTAINED } from './soak.mjs';
import { SQS_LOAD } from './sqs.mjs';
import { WAIT_SECONDS } from './sqs_clients.mjs';
import { WORK_SLOTS } from './work.mjs';

const BROKERS = [QUEEN, ...peers.map((peer) => peer.name).reverse()];

const everyday = (/** @type {Results} */ results) => `## Everyday load

What one message costs when single messages arrive at ${EVERYDAY.rate} a second and ${EVERYDAY.consumers} consumers wait for them. The wait lasts from the push to the handler.
Queen MQ's client libraries use [autopilot](concepts.md#batch-sizes) by default.

${results.table('Everyday', Infinity)}

- CPU time is per delivery, and includes the push, the ack and background work. The broker's includes nginx. The clients' is not counted.
- Queen has one worker on each host unless stated. Ordered messages go round ${PARTITIONS} partitions. The Python consumers get ${EVERYDAY.pythonRate} messages a second.
- graphile-worker and BullMQ run with their defaults and a concurrency of ${EVERYDAY.consumers}, on a PostgreSQL with the same settings.

Each figure is the median of ${RUNS} alternating runs of ${EVERYDAY.seconds} s. ${whenAndWhere()}

### Whole applications

Jobs arrive at random times, ${EVERYDAY.rate} a second unless stated, and \`queenctl work --concurrency ${EVERYDAY.consumers} --post\` runs them. The ordered queues have ${EVERYDAY.consumers} polls with autopilot instead.
The ratio is PostgreSQL's CPU time for a job, divided by its time for a job of graphile-worker with the same arrivals: above 1, Queen costs more.

${results.table('Applications', Infinity)}

- graphile-worker has a task for each queue and a named queue for each named partition. It delays with \`runAt\`, and adds from SQL with \`add_job\`. It runs without limits.
- Neither system gets an id to deduplicate by. The wait of a delayed job starts at its due time.
- At five jobs a second, both systems run at the same time for ${WHOLE_MINUTE} s, after a warm-up of that length. So each run includes the work that comes once a minute.

### Idle consumers

What PostgreSQL uses while a consumer waits on empty queues, and without that consumer, over ${IDLE.seconds} s. Both are measured at the same time, on separate instances that were just vacuumed. The other queue gets ${IDLE.pushRate} pushes a second.

${results.table('Idle', Infinity)}`;

const sustained = (/** @type {Results} */ results) => `## Sustained load

A job queue and an ordered queue each get ${show(SUSTAINED.rate)} single messages a second for ${SUSTAINED.minutes} minutes, and each has ${SUSTAINED.consumers} consumers with autopilot.
The waits are the medians over those minutes. Payloads are about 100 bytes, and no message is deleted in this time. Sizes include indexes, but not the WAL.

${results.table('Sustained', Infinity)}

This was each queue's worst minute, by the 99th percentile of its waits:

${results.table('Worst minute', 8)}

Both queues run at the same time and on the same cores, each with its own broker and PostgreSQL, so the waits include waiting for a core.
Autovacuum is on, and a checkpoint starts every five minutes, which is PostgreSQL's default.
${whenAndWhere()}`;

const rates = (/** @type {Results} */ results) => LOAD_NAMES.map((name) => [name, ...BROKERS.map((broker) => results.load(broker, name).rate)]);

/** @param {Results} results @param {number} seconds */
function throughput(results, seconds) {
  const rows = rates(results).map(([load, ours, ...theirs]) =>
    [load, ours, ...theirs.map((rate) => (rate && ours ? `${show(rate)} (${ratio(ours, rate)}×)` : rate))]);
  return `## Throughput

Messages per second on one machine, with durable writes. Queen's rate relative to each broker is in parentheses: below 1×, Queen is slower.

${markdown(['load', ...BROKERS], rows)}

![The table above as a bar chart](performance.svg)

${method(results, seconds)}`;
}

function method(results, seconds) {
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
- In the **thin cycle**, single messages pass through 100 queues, each with one consumer that waits, receives and acks.
- With **ack each**, a consumer waits for the answer to one ack before it sends the next. RabbitMQ does not answer acks, so its consumers never wait.
- The brokers take turns, and each figure is the median of ${RUNS} runs. A run starts with empty storage and lasts up to ${seconds} s, so checkpoints and vacuum are not included.
- Compare the ratios, not the rates: on a shared virtual machine, the rates can halve from one hour to the next.
- A run counts only if no request failed and the broker holds the number of messages that the generator counted.

${markdown(['broker', 'version', 'durability'], durability)}
`;
}

function latency(results) {
  const rows = LATENCY_LOADS.flatMap(({ rate }) => BROKERS.map((broker) => {
    const [p50, p99, cores] = results.medians('Latency', broker, rate);
    return [broker, rate, p50, p99, cores];
  }));
  return `## Latency

The time from when a push was due until a waiting consumer has the message. Single messages arrive at a fixed rate in ${LATENCY_LOADS[0].queues} queues, each with one consumer. These figures and those under Sizing come from the throughput runs.

${markdown(['broker', 'msg/s', 'median, ms', '99th percentile, ms', 'cores'], rows)}
`;
}

function sizing(results) {
  const rows = LOAD_NAMES.map((name) => {
    const { cores, mib, walBytes } = results.load(QUEEN, name);
    return [name, cores, mib, walBytes];
  });
  return `## Sizing

What nginx, the broker and PostgreSQL use together at the rates above, and what PostgreSQL writes to its log (WAL).

${markdown(['load', 'cores', 'memory, MiB', 'WAL bytes per message'], rows)}

- **Batch first.** Most of the cost is per request, not per message.
- **Give an ordered queue at least as many partitions as a group has consumers.** A partition has one lease per group at a time. A job queue leases each job by itself, and needs no partitions.
- **Send requests concurrently.** Concurrent requests share commits; a single client waits for one commit per request. Writes to the same key do not share a commit.
- **Keep the default of one worker per two cores** until a worker fills a core. Each worker opens its own database connections; see [Scaling](scaling.md).
- **Avoid long transactions on the primary.** An open snapshot, such as that of \`pg_dump\`, keeps old row versions until it ends. The database grows meanwhile, and ephemeral queues slow down.
`;
}

function backgroundJobs(results) {
  if (results.rows('Jobs').length === 0) return '## Background jobs\n\nNot measured in this run.';
  const { jobs, emptyJobs, consumers, quickMs, slowMs, steadyPerSecond } = JOB_LOAD;
  return `## Background jobs

${consumers} consumers in one Node process work off a backlog, from a queue with \`profile: "jobs"\` and from graphile-worker on the same PostgreSQL. Each figure is the median of ${RUNS} alternating runs.
A rate counts the time until the last job is done. The ratio is Queen's rate divided by graphile-worker's: below 1, Queen is slower.

- Of the ${show(jobs)} **mixed jobs**, 1% take ${slowMs / 1000} s and the others ${quickMs} ms, and 5% fail once. Each system retries after its default pause.
- With **a local queue**, the consumers share up to 500 jobs that are fetched ahead. **One at a time**, each fetches its own next job.
- With **\`next\`**, the answer to an ack brings that job. With **two requests**, a pop fetches it. Only consumers that use \`next\` wait for their acks.
- **In batches**, both systems fetch up to 500 of ${show(emptyJobs)} jobs at once. graphile-worker always batches its completions.

${results.table('Jobs', 4)}

This is how long the quick jobs waited, with mixed jobs arriving at ${steadyPerSecond} a second. Queen's consumers pop one at a time, and graphile-worker has its local queue.

${results.table('Waits of jobs', 4)}

${whenAndWhere()}`;
}

const worker = (results) => `## queenctl work

One \`queenctl work --concurrency ${WORK_SLOTS}\` posts a backlog of jobs to a handler that does nothing: an nginx on the same cores that answers 200. Each figure is the median of ${RUNS} runs.
Cores and memory are those of the runner alone. RSS counts shared libraries in full; PSS divides them among the processes that use them.

${results.table('Worker', Infinity)}

${whenAndWhere()}`;

/** @param {Results} results */
function sqs(results) {
  const [first] = results.rows('SQS rates');
  if (!first) return '## The SQS endpoint\n\nNot measured in this run.';
  const peer = first.length > 4 ? 'ElasticMQ keeps its messages in memory, while Queen answers once they are on disk. It runs alone, after a warm-up.'
    : 'ElasticMQ was not installed, so its column is left out.';
  return `## The SQS endpoint

A standard queue is compared with the native calls on a job queue with the same options. Each ratio is the SQS figure divided by the native one.
${SQS_LOAD.clients} clients send to one queue for ${SECONDS} s, and then receive and delete for up to ${SECONDS} s. Payloads are 100 bytes. Only the SQS requests carry the headers of an SDK, including its signature.

${results.table('SQS rates', Infinity)}

${peer}

For the costs, single messages arrive at ${EVERYDAY.rate} a second, and ${EVERYDAY.consumers} consumers each poll for one. The idle polls last ${WAIT_SECONDS} s, one on each of ${SQS_LOAD.idleQueues} empty queues.
Background work is included. An SQS request with a message also makes its worker look the queue up, at most once a second.

${results.table('SQS costs', Infinity)}

The idle polls run once, for ${WHOLE_MINUTE} s, on two instances at the same time. Each other figure ${RUNS > 1 ? `is the median of ${RUNS} alternating runs` : 'comes from one run'}.
${whenAndWhere()}`;
}

/** By the names of SECTIONS in parts.mjs. */
const WRITERS = { everyday: [everyday], sustained: [sustained], brokers: [throughput, latency, sizing], jobs: [backgroundJobs], work: [worker], sqs: [sqs], details: [] };

/** Everything but `sections` stays as it is in the checkout.
 * @param {{manual: string, details: string, readme?: string}} folders
 * @param {{lines: object[], sections: string[], seconds: number}} run lines: {heading, header, cells} as report.mjs records them */
export function writePages({ manual, details, readme }, { lines, sections, seconds }) {
  const results = new Results(lines), read = (/** @type {string} */ file) => fs.readFileSync(path.join(checkout, file), 'utf8');
  const page = sections.flatMap((name) => WRITERS[name]).map((write) => write(results, seconds)).reduce(withSection, read('docs/performance.md'));
  fs.writeFileSync(path.join(manual, 'performance.md'), page);
  if (sections.includes('brokers')) fs.writeFileSync(path.join(manual, 'performance.svg'), chart(BROKERS, rates(results)));
  if (sections.includes('details')) fs.writeFileSync(path.join(details, 'README.md'), detailsPage(results, seconds));
  if (readme) fs.writeFileSync(path.join(readme, 'README.md'), withSection(read('README.md'), headline(page)));
}
