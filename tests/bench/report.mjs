// The lines that a benchmark reports: figures of runs, and ratios against targets.
import { conditions, describeConditions } from './conditions.mjs';

const FIGURES = ['scenario', 'step', 'requests/s', 'msg/s', 'p50 ms', 'p99 ms', 'p99.9 ms', 'nginx', 'workers', 'flusher', 'PostgreSQL',
    'statements', 'commits', 'WAL B', 'rows/commit', 'MiB', 'PostgreSQL MiB', 'generator'];

let lastHeading;

const notes = new Map(); // heading -> what a reader must know of the table

export const note = (heading, text) => notes.set(heading, text);

/* Prints a line of the table under the heading, and passes it to the process that writes the page. */
export function line(heading, header, cells) {
    const machine = conditions();
    if (heading !== lastHeading) console.log([heading, notes.get(heading), describeConditions([machine]), header.join(' | ')].filter(Boolean).join('\n'));
    lastHeading = heading;
    notes.delete(heading);
    console.log(cells.join(' | '));
    process.send?.({ heading, header, cells, machine });
}

export const round = (n, digits = 3) => Number(Number(n).toPrecision(digits));

export function median(values) {
    const sorted = [...values].sort((a, b) => a - b);
    const [low, high] = [sorted[(values.length - 1) >> 1], sorted[values.length >> 1]];
    return typeof high === 'number' ? round((low + high) / 2, 12) : high;
}

/** Two decimals, also if they are zeros; one from 10 on. @param {number} ratio */
export const showRatio = (ratio) => ratio.toFixed(ratio < 10 ? 2 : 1);

/** Three cells: the median of each side, and the first of them divided by the second. @param {number[][]} pairs */
export function compared(pairs) {
    const [a, b] = [0, 1].map((side) => round(median(pairs.map((pair) => pair[side]))));
    return [a, b, showRatio(a / b)];
}

/* Messages that a step of the run handled, by the product's own count. */
function handled(m, step) {
    return m.count({ push: 'push_messages', ack: 'ack_items' }[step] ?? 'pop_messages');
}

/* What a part of the instance used for 1,000 messages, in processor seconds. */
export const cpuPer1000 = (m, part, step) => (m.cpu[part] * m.seconds * 1000) / handled(m, step);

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

/* A figure against its target: '>= 0.45', '<= 1.2' or '< 0.02'. */
export function target(what, value, wanted) {
    const [sign, bound] = wanted.split(' ');
    const met = { '>=': value >= Number(bound), '<=': value <= Number(bound), '<': value < Number(bound) }[sign];
    line('Against the targets', ['what', 'measured', 'target', 'met'], [what, round(value, 4), wanted, met ? 'yes' : '**no**']);
}
