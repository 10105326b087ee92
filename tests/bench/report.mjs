// What make bench collects - figures of runs, ratios against targets, baselines - and the page it becomes.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout } from '../e2e/lib/instance.mjs';
import { spreads } from './measure.mjs';

export const docs = path.join(checkout, 'docs');

const FIGURES = ['scenario', 'step', 'requests/s', 'msg/s', 'p50 ms', 'p99 ms', 'p99.9 ms', 'nginx', 'workers', 'flusher', 'PostgreSQL',
    'statements', 'commits', 'WAL B', 'rows/commit', 'MiB', 'PostgreSQL MiB', 'generator'];
const FIRST = ['Runs that failed', 'Against the targets', 'Baselines']; // on the page, whenever they were measured

const tables = new Map(); // heading -> {header, rows}

const notes = new Map(); // heading -> what a reader must know of the table

export const note = (heading, text) => notes.set(heading, text);

/* One more line of the table under the heading; also printed. */
export function line(heading, header, cells) {
    if (!tables.has(heading)) tables.set(heading, { header, rows: [] });
    tables.get(heading).rows.push(cells);
    console.log(cells.join(' | '));
}

export const round = (n, digits = 3) => Number(Number(n).toPrecision(digits));

/* Messages that a step of the run handled, by the product's own count. */
function handled(m, step) {
    return m.count({ push: 'push_messages', ack: 'ack_items' }[step] ?? 'pop_messages');
}

/* What a part of the instance used for 1,000 messages, in processor seconds. */
export const cpuPer1000 = (m, part, step) => (m.cpu[part] * m.seconds * 1000) / handled(m, step);

note('Against the targets', `What the hard ones run into: a push writes a partition's row, a segment and its hashes, where pgbench updates one row, and clients with rows of
their own share the disk's flushes just as pushes do. At 20 msg/s the machine sleeps between messages, and waking it costs more than the work: see the same path at
200 msg/s.`);

note('Scenarios', `Step: push, pop and ack are requests; delivery is from push to the arrival at the consumer. nginx, workers, flusher, PostgreSQL: processor
seconds for 1,000 messages. statements, commits (that wrote something), WAL B: of PostgreSQL, for each message. rows/commit: cursor rows that the flusher advanced
in a commit. MiB: memory of nginx and workers, then of PostgreSQL with its shared buffers, each page counted once. generator: its own share of a core.
Thin cycle: single messages through 100 queues, each with one consumer that long-polls and acks.`);

/* The figures of one measured run, a line for each of the steps. */
export function figures(name, m, steps) {
    for (const step of steps) {
        const f = m.load[step];
        if (!f) throw new Error(`${name}: nothing measured of ${step}`);
        const each = (n) => round(n / handled(m, step));
        const cpu = ['nginx', 'worker', 'flusher', 'postgres'].map((part) => round(cpuPer1000(m, part, step)));
        line('Scenarios', FIGURES, [name, step, f.ops_per_s, f.msgs_per_s, f.p50_ms, f.p99_ms, f.p999_ms, ...cpu, each(m.statements), each(m.commits), Math.round(each(m.walBytes)),
            round(m.rowsPerCommit), Math.round(m.memory.nginx + m.memory.worker), Math.round(m.memory.postgres), m.load.loadgen.cpu_share]);
    }
    return m;
}

/* A figure against its target: '>= 0.45' or '< 0.02'. */
export function target(what, value, wanted) {
    const [sign, bound] = wanted.split(' ');
    const met = sign === '>=' ? value >= Number(bound) : value < Number(bound);
    line('Against the targets', ['what', 'measured', 'target', 'met'], [what, round(value, 4), wanted, met ? 'yes' : '**no**']);
}

/* A figure beside that of each other broker under the same load; peers: the rows of peers.mjs, null without them. */
export function against(peers, scenario, value) {
    for (const { peer, msgs_per_s: theirs } of (peers ?? []).filter((row) => row.scenario === scenario)) {
        line('Against other brokers', ['load', 'msg/s', 'broker', 'its msg/s', 'ratio'], [scenario, value, peer, theirs, round(value / theirs)]);
    }
}

function noise() {
    const sorted = spreads.map((s) => Math.round(100 * s)).sort((a, b) => a - b);
    return `${sorted.length} figures are the middle one of three runs; the highest of the three was ${sorted[sorted.length >> 1]}% above the lowest in the median, ${sorted.at(-1)}% at most.`;
}

const version = (command) => execFileSync('/bin/sh', ['-c', `${command} 2>&1`], { encoding: 'utf8' }).trim();

function head({ seconds, minutes }) {
    const cpu = os.cpus();
    return `# Performance

Written by \`make bench\` on ${new Date().toISOString().slice(0, 10)}: ${cpu.length} x ${cpu[0].model}, ${Math.round(os.totalmem() / 2 ** 30)} GiB, Linux ${os.release()},
${version('$(ls /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1) --version')}, ${version('/usr/sbin/nginx -v')}. Commits are durable (fsync and synchronous_commit on); ${Math.ceil(cpu.length / 2)} worker(s) unless said, the default here.
${seconds} s a step (\`QUEEN_BENCH_SECONDS\`), ${minutes} min of mixed load (\`QUEEN_BENCH_MINUTES\`); \`QUEEN_BENCH_ONLY=a,c\` prints some parts and writes nothing.
The run also writes the plans of the hot statements to build/plans.md.

**How far to trust the figures.** ${noise()} Ratios within one run say more than absolute numbers. The load generator runs on the same
cores as what it measures and is not pinned: pinned to one of two cores it competes with whatever the kernel puts there. Its share of a core is in every line.

**Payloads** are 100 bytes unless said, of text that compression halves. **Latencies** of a load at a given rate count from when a request was due,
not from when it could be sent; without a rate, 64 clients send their next request when the last one is answered, and latency follows from throughput.
`;
}

/* Writes docs/performance.md. */
export function writePage(context) {
    const markdown = ({ header, rows }) => [header, header.map(() => '---'), ...rows].map((l) => `| ${l.join(' | ')} |`).join('\n');
    const headings = [...FIRST.filter((h) => tables.has(h)), ...[...tables.keys()].filter((h) => !FIRST.includes(h))];
    const sections = headings.map((h) => `\n## ${h}\n${notes.has(h) ? `\n${notes.get(h)}\n` : ''}\n${markdown(tables.get(h))}\n`);
    fs.writeFileSync(path.join(docs, 'performance.md'), head(context) + sections.join(''));
}
