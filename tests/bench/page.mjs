// Writes performance.md and its chart. Every figure comes from the lines of one benchmark run.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { postgresBin } from '../lib/postgres.mjs';
import { chart } from './chart.mjs';
import { JOB_LOAD } from './jobs.mjs';
import { DELAYED, LOADS, QUEEN } from './loads.mjs';
import { AFTERMATH_SECONDS } from './million.mjs';
import { LEASE_SECONDS, RENEW_MS } from './neighbour.mjs';
import { FLOODS, NORMAL, TIMEOUT_SECONDS, WARMUP_SECONDS } from './overload.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { brokers as peers } from './peers/brokers.mjs';
import { median, round } from './report.mjs';

const BROKERS = [QUEEN, ...peers.map((peer) => peer.name).reverse()];
const LOAD_NAMES = LOADS.map((load) => load.name).filter(Boolean);

const show = (cell) => (cell === undefined ? 'not measured' : cell.toLocaleString('en-US', { maximumFractionDigits: 4 }));
const markdown = (header, rows) => [header, header.map(() => '---'), ...rows].map((row) => `| ${row.map(show).join(' | ')} |`).join('\n');
const ratio = (a, b) => (a && b ? round(a / b, 2) : undefined);

class Results {
  constructor(lines) {
    this.lines = lines;
  }

  rows(heading) {
    return this.lines.filter((line) => line.heading === heading).map((line) => line.cells);
  }

  /** The first columns. The others appear only in the output of the run. */
  table(heading, columns = 3) {
    const first = this.lines.find((line) => line.heading === heading);
    return first ? markdown(first.header.slice(0, columns), this.rows(heading).map((row) => row.slice(0, columns))) : 'Not measured in this run.';
  }

  /** The median of each remaining column, over the rows that start with `key`. */
  medians(heading, ...key) {
    const runs = this.rows(heading).filter((row) => key.every((cell, i) => row[i] === cell));
    return (runs[0] ?? []).map((_, column) => median(runs.map((row) => row[column]))).slice(key.length);
  }

  /** One row for each value of the first column. */
  distinct(heading) {
    return [...new Map(this.rows(heading).map((row) => [row[0], row])).values()];
  }

  load(broker, name) {
    const [rate, cores, mib, walBytes] = this.medians('Loads', broker, name);
    return { rate, cores, mib, walBytes };
  }
}

function comparison(rates, missing) {
  const rows = rates.map(([load, ours, ...theirs]) =>
    [load, ours, ...theirs.map((rate) => (rate && ours ? `${show(rate)} (${ratio(ours, rate)}×)` : rate))]);
  return `# Performance

Messages per second on one machine, with durable writes. Queen's rate relative to each broker is in parentheses: below 1×, Queen is slower.

${markdown(['load', ...BROKERS], rows)}

![The table above as a bar chart](performance.svg)
${missing.length > 0 ? `\nThese parts of the run did not finish: ${missing.join(', ')}.\n` : ''}`;
}

function method(results, seconds) {
  const cpus = os.cpus();
  const [postgres] = /\d+\.\d+/.exec(execFileSync(path.join(postgresBin, 'postgres'), ['--version'], { encoding: 'utf8' }));
  const durability = [[QUEEN, `PostgreSQL ${postgres}`, 'Messages, leases and acks are on disk before they are answered.'], ...results.distinct('Durability')];
  return `## Method

\`make bench\` wrote this page on ${new Date().toISOString().slice(0, 10)}, on ${cpus.length} cores (${cpus[0].model.trim()}) with ${Math.round(os.totalmem() / 2 ** 30)} GiB of memory.
Each broker runs alone and shares these cores with the load generator. Queen runs with its default settings, including nginx and PostgreSQL.

- 64 clients each send their next request when the last one is answered. Payloads are 100 bytes and compress to half.
- Queen has 100 partitions and is reached over HTTP. The other brokers have 100 queues or streams and use their own protocols.
- In the **thin cycle**, single messages pass through 100 queues, each with one consumer that waits, receives and acks.
- With **ack each**, a consumer waits for the answer to one ack before it sends the next. RabbitMQ does not answer acks, so its consumers never wait.
- The brokers take turns, and each figure is the median of ${RUNS} runs. A run starts with empty storage and lasts up to ${seconds} s, so checkpoints and vacuum are not included.
- A run counts only if no request failed and the broker holds the number of messages that the generator counted.

${markdown(['broker', 'version', 'durability'], durability)}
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
- **Use at least as many partitions as consumers in a group.** A partition has one lease per group at a time.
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

- Of the ${show(jobs)} **mixed jobs**, 1% take ${slowMs / 1000} s and the others ${quickMs} ms, and 5% fail once. Queen's consumers pop one job at a time. Neither system's consumers wait for their acks. Each system retries after its default pause.
- graphile-worker batches its completions and fetches 500 jobs at once, except in the row "one at a time". **In batches**, Queen's consumers pop and ack up to 500 of ${show(emptyJobs)} jobs.

${results.table('Jobs', 4)}

A job waits while an earlier one of its partition runs. This is how long the quick jobs waited in one run, with mixed jobs arriving at ${steadyPerSecond} a second:

${results.table('Waits of jobs', 4)}`;
}

function manyPartitions(results) {
  const [size] = results.rows('Migration');
  if (!size) return '## Many idle partitions\n\nNot measured in this run.';
  const [partitions, release, seconds] = size;
  return `## Many idle partitions

One queue has ${show(partitions)} idle partitions with one message each, which three groups have consumed. The data starts in the schema of release ${release}.
With the broker stopped, \`queenctl migrate\` took ${show(seconds)} s. The tables are vacuumed before the following measurements.

The loads run in that queue. The ratio compares each with an empty database whose queue has the same groups and 100 partitions, as the median of ${RUNS} alternating pairs.

${results.table('Loads among idle partitions')}

Each request and each page is timed up to ${RUNS} times. The pops follow a seek, while their group holds a lease. A page sends all its API calls at once.

${results.table('Requests among idle partitions')}

${results.table('Dashboard among idle partitions')}

Producers push to busy, idle and new partitions of the queue during each of these operations, and for ${AFTERMATH_SECONDS} s after it.
The last column counts what \`log_lock_waits\` reported in any session. A push that takes long without such a wait has waited for the disk or a core.

${results.table('Operations among idle partitions', 4)}`;
}

function overload(results, seconds) {
  if (results.rows('Overload').length === 0) return '## Overload\n\nNot measured in this run.';
  const { transaction, push } = FLOODS;
  return `## Overload

One tenant sends requests at a fixed multiple of the capacity, whatever the answers. Its clients ignore \`Retry-After\`, and close their connection after ${TIMEOUT_SECONDS} s without an answer.
A transaction pushes one message and writes one key. A large push has ${push.options.messages} messages of ${show(push.options.payload)} bytes.

- The **capacity** is the rate of ${transaction.clients} clients (${push.clients} for large pushes) that each wait for their answer.
- **Sent** is the multiple that the generator reached. It skips a request when all its ${show(transaction.pool)} connections (${show(push.pool)} for large pushes) are busy.
- **Served** counts successful answers that came in time, for ${seconds} s after a warm-up of ${WARMUP_SECONDS.otherwise} s, or ${WARMUP_SECONDS.overloaded} s above the capacity.
  The **peak** is the best rate of the same run, including the capacity.
- Percentages are of the requests sent. Each figure is the median of ${RUNS} runs. The generator shares the cores, so a larger flood leaves less for the broker.

${results.table('Overload', Infinity)}

Meanwhile, a second tenant pushes, pops, renews and acks. It also holds a lease and a lock of ${LEASE_SECONDS} s, and renews each every ${RENEW_MS} ms.
Its losses and refusals are totals of all runs, and its slowest request is the slowest of all runs.
**Recovery** is the median time from the flood's end until requests of both tenants take at most ${NORMAL.factor} times as long as on the idle broker, plus ${NORMAL.plusMs} ms.

${results.table('Beside the overload', Infinity)}`;
}

function details(results, seconds) {
  const [added, roundTrip] = results.medians('Delay');
  const standbyDelay = results.rows('Standby')[0]?.at(-1);
  const delayed = LOAD_NAMES.map((name) => [name, ratio(results.load(DELAYED, name).rate, results.load(QUEEN, name).rate)]);
  const latency = results.distinct('Latency').map(([rate]) => [rate, ...results.medians('Latency', rate)]);
  return `## Usage patterns

Each load alternates with its reference in runs of ${SECONDS} s, with one worker unless stated. The ratio is the load's rate divided by the reference's,
as the median of ${RUNS} such pairs. The row about renewals compares CPU time instead, so lower is better there.

${results.table('Patterns')}

${backgroundJobs(results)}

${manyPartitions(results)}

${overload(results, seconds)}

## Latency

The time from when a push was due until a waiting consumer has the message, at a fixed rate over 20 queues.

${markdown(['msg/s', 'p50 ms', 'p99 ms', 'cores'], latency)}

## A remote database

${added ? `A relay on the same cores adds ${added} ms on the way to PostgreSQL, as with a managed database. An empty query took ${roundTrip} ms through it.\n\n` : ''}${markdown(['load', 'rate relative to a local database'], delayed)}

## A synchronous standby

The load is pop 1 + ack. ${standbyDelay ? `A relay delays each confirmation of the standby by ${standbyDelay} ms. ` : ''}With [\`QUEEN_CONSUME_FAST\`](reliability.md#faster-pops), only the ack waits for the standby.

${results.table('Standby', 4)}

## The limit of nginx and FastCGI

A bare nginx and workers that do nothing show what HTTP and FastCGI alone cost on these cores. A message that is popped and acked singly takes two requests.

${results.table('Ceiling')}

## Security features

Throughput relative to an instance without the feature, as the median of alternating runs.

${results.table('Security')}

## Running the benchmarks

\`\`\`sh
sudo tests/bench/install-peers.sh      # RabbitMQ, NATS and Redis; starts no service
make bench                             # measures everything and rewrites this page
QUEEN_BENCH_RESUME=1 make bench        # repeats only the parts that did not finish
QUEEN_BENCH_ONLY=queen,kv make bench   # prints some parts and leaves this page alone
QUEEN_BENCH_ONLY=previous make bench   # compares with the last release, or the build directory in QUEEN_BENCH_PREVIOUS
\`\`\`

\`tests/bench/parts.mjs\` lists the parts, including longer runs for idle cost and sustained load. The output of a run has more detail, such as commits and CPU time per message.
`;
}

/** lines: {heading, header, cells} as report.mjs records them. missing: names of the parts that did not finish. */
export function writePage(directory, { lines, missing, seconds }) {
  const results = new Results(lines);
  const rates = LOAD_NAMES.map((name) => [name, ...BROKERS.map((broker) => results.load(broker, name).rate)]);
  fs.writeFileSync(path.join(directory, 'performance.svg'), chart(BROKERS, rates));
  fs.writeFileSync(path.join(directory, 'performance.md'), [comparison(rates, missing), method(results, seconds), sizing(results), details(results, seconds)].join('\n'));
}
