// make bench: every scenario, with baselines and other brokers in the same run, to docs/performance.md.
//
//   QUEEN_BENCH_SECONDS (5)    of a step
//   QUEEN_BENCH_MINUTES (10)   of the mixed run
//   QUEEN_BENCH_ONLY=a,c       these parts only, and prints only; parts: baselines, peers, a ... l, patterns, plans
//
// Exit code 1 when a run had errors; a missed target is none.
import { baselines } from './baselines.mjs';
import { patterns } from './patterns.mjs';
import { peers } from './peers.mjs';
import { plans } from './plans.mjs';
import { line, note, round, writePage } from './report.mjs';
import * as scenarios from './scenarios.mjs';
import { mixed } from './soak.mjs';

const only = process.env.QUEEN_BENCH_ONLY?.split(',');
const context = {
    seconds: Number(process.env.QUEEN_BENCH_SECONDS || 5),
    minutes: Number(process.env.QUEEN_BENCH_MINUTES || 10),
    write: !only,
    base: null,
    peers: null,
};

function failed(part, error) {
    line('Runs that failed', ['part', 'error'], [part, error.split('\n')[0]]);
    process.exitCode = 1;
}

async function otherBrokers() {
    const rows = await peers(context);
    context.peers = rows.filter((r) => !r.problem);
    note('Other brokers', [...new Set(context.peers.map((r) => `${r.peer} ${r.version}: ${r.durability}.`))].join('\n'));
    for (const { problem, version, durability, ...row } of rows) {
        if (problem) failed(`peers: ${row.peer}`, problem);
        else line('Other brokers', Object.keys(row), Object.values(row).map((v) => (typeof v === 'number' ? round(v) : v)));
    }
}

const parts = {
    baselines: async ({ seconds }) => (context.base = await baselines(seconds)),
    peers: otherBrokers,
    a: scenarios.push1,
    b: scenarios.push100,
    c: scenarios.thinCycle,
    d: scenarios.popAck,
    e: scenarios.acks,
    f: scenarios.latency,
    g: scenarios.idling,
    h: scenarios.partitions,
    i: scenarios.dedup,
    j: scenarios.payloads,
    k: scenarios.workers,
    l: mixed,
    patterns: () => patterns(failed),
    plans,
};

const unknown = only?.filter((name) => !(name in parts));
if (unknown?.length > 0) throw new Error(`QUEEN_BENCH_ONLY: there is no ${unknown}`);
for (const [name, run] of Object.entries(parts)) {
    if (only && !only.includes(name)) continue;
    try {
        await run(context);
    } catch (error) {
        failed(name, error.message);
    }
}
if (context.write) writePage(context);
