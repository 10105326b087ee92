// The README of this folder: the results that the manual's performance page leaves out.
import { DELAYED, LOAD_NAMES, QUEEN } from './loads.mjs';
import { AFTERMATH_SECONDS } from './million.mjs';
import { LEASE_SECONDS, RENEW_MS } from './neighbour.mjs';
import { FLOODS, NORMAL, TIMEOUT_SECONDS, WARMUP_SECONDS } from './overload.mjs';
import { RUNS, SECONDS } from './patterns.mjs';
import { markdown, ratio, show, whenAndWhere } from './results.mjs';

function manyPartitions(results) {
  const [size] = results.rows('Migration');
  if (!size) return '## Many idle partitions\n\nNot measured in this run.';
  const [partitions, version, seconds] = size;
  return `## Many idle partitions

One queue has ${show(partitions)} idle partitions with one message each, which three groups have consumed. The data starts in the schema of version ${version}.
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

export function detailsPage(results, seconds) {
  const [added, roundTrip] = results.medians('Delay');
  const standbyDelay = results.rows('Standby')[0]?.at(-1);
  const delayed = LOAD_NAMES.map((name) => [name, ratio(results.load(DELAYED, name).rate, results.load(QUEEN, name).rate)]);
  return `# Benchmarks

These results add to the manual's [performance page](../../docs/performance.md), which describes the loads and the method.
${whenAndWhere()}

## Usage patterns

Each load alternates with its reference in runs of ${SECONDS} s, with one worker unless stated. The ratio is the load's rate divided by the reference's,
as the median of ${RUNS} such pairs. Below 1, the load is slower.

${results.table('Patterns')}

${manyPartitions(results)}

${overload(results, seconds)}

## One request for each message

Consumers take one message at a time. The ratio is their rate with \`next\` divided by their rate with two requests; each rate is the median of ${RUNS} alternating runs.
The delayed standby is the one [described below](#a-synchronous-standby).

${results.table('Next', Infinity)}

## A remote database

${added ? `A relay on the same cores adds ${added} ms on the way to PostgreSQL, as with a managed database. An empty query took ${roundTrip} ms through it.\n\n` : ''}${markdown(['load', 'rate relative to a local database'], delayed)}

## A synchronous standby

The load is pop 1 + ack. ${standbyDelay ? `A relay delays each confirmation of the standby by ${standbyDelay} ms. ` : ''}With [\`QUEEN_CONSUME_FAST\`](../../docs/reliability.md#faster-pops), only the ack waits for the standby.

${results.table('Standby', 4)}

## The limit of nginx and FastCGI

A bare nginx and workers that do nothing show what HTTP and FastCGI alone cost on these cores. A message that is popped and acked singly takes two requests.

${results.table('Ceiling')}

## Security features

Throughput relative to an instance without the feature, as the median of alternating runs.

${results.table('Security')}

## Running the benchmarks

\`\`\`sh
sudo tests/bench/install-peers.sh      # RabbitMQ, NATS, Valkey and ElasticMQ; needs micromamba and Maven, and starts no service
make bench                             # measures everything and rewrites both pages
QUEEN_BENCH_SECTIONS=jobs make bench   # measures and rewrites only some sections
QUEEN_BENCH_RESUME=1 make bench        # repeats only the parts that did not finish, and rewrites both pages
QUEEN_BENCH_ONLY=queen,kv make bench   # prints some parts and leaves the pages alone
QUEEN_BENCH_ONLY=previous make bench   # compares with the last release, or the build directory in QUEEN_BENCH_PREVIOUS
QUEEN_BENCH_ONLY=job-rows make bench   # job queues against that build, with retries, and under an open snapshot
\`\`\`

The sections are \`everyday\`, \`sustained\`, \`brokers\` (throughput, latency and sizing), \`jobs\`, \`work\`, \`sqs\` and \`details\` (this page). Only \`brokers\` needs \`install-peers.sh\`; without it, \`sqs\` leaves out ElasticMQ.
The headers of \`everyday.mjs\`, \`soak.mjs\`, \`sqs.mjs\` and \`previous.mjs\` list their variables.

\`parts.mjs\` lists the parts, including a longer run for idle cost. The output of a run has more detail, such as commits and CPU time per message.
`;
}
