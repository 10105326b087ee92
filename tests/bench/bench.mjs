// make bench: measures the published parts and writes docs/performance.md and tests/bench/README.md.
//
//   QUEEN_BENCH_ONLY=queen,kv         runs these parts (parts.mjs) and only prints
//   QUEEN_BENCH_RESUME=1              keeps the parts that the last run finished
//   QUEEN_BENCH_LIMIT_SECONDS (5400)  of the whole run; the page names what did not fit
//   QUEEN_BENCH_SECONDS (3)           of a load
//   QUEEN_BENCH_RUNS (3)              alternating runs behind each figure
//   QUEEN_BENCH_MINUTES (10)          of the mixed run
//   QUEEN_BENCH_PARTITIONS (1000000)  idle ones, in the part million
//   QUEEN_BENCH_PREVIOUS              the build directory that the part previous compares with; by default the last release
//   QUEEN_BENCH_OUTPUT                another directory for both pages
//
// Exit code 1 when a part failed. A missed goal is not a failure.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { writePages } from './page.mjs';
import { EXTRA_SECONDS, GROUPS, PARTS, PUBLISHED } from './parts.mjs';

const { env } = process;
const context = { seconds: Number(env.QUEEN_BENCH_SECONDS || 3), minutes: Number(env.QUEEN_BENCH_MINUTES || 10), base: null };
const RESULTS = path.join(env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bench-results.json');
const FOLDERS = { manual: env.QUEEN_BENCH_OUTPUT || path.join(checkout, 'docs'), details: env.QUEEN_BENCH_OUTPUT || path.join(checkout, 'tests/bench') };
const PART_LIMIT_MS = 100_000 * Math.max(context.seconds, 3);

async function print(names) {
    const unknown = names.filter((name) => !(name in PARTS));
    if (unknown.length > 0) throw new Error(`there is no part ${unknown}; the parts are ${Object.keys(PARTS)}`);
    for (const name of names) {
        try {
            await PARTS[name](context);
        } catch (error) {
            console.error(`${name} failed: ${error.message}`);
            process.exitCode = 1;
        }
    }
}

/* A part runs in a process of its own, so that a crash or a hang costs only that part. */
async function runPart(name, limitMs) {
    const started = Date.now();
    const child = fork(process.argv[1], { env: { ...env, QUEEN_BENCH_ONLY: name.split(':')[0] }, timeout: limitMs });
    const lines = [];
    child.on('message', (line) => lines.push(line));
    const [code] = await once(child, 'close');
    console.log(`-- ${name}: ${code === 0 ? 'finished' : 'FAILED'} after ${Math.round((Date.now() - started) / 1000)} s`);
    return { lines, finished: code === 0 };
}

async function publish() {
    const deadline = Date.now() + 1000 * Number(env.QUEEN_BENCH_LIMIT_SECONDS || 5400);
    const results = env.QUEEN_BENCH_RESUME === '1' ? JSON.parse(fs.readFileSync(RESULTS, 'utf8')) : {};
    const missing = () => PUBLISHED.filter((name) => !results[name]?.finished);
    const save = () => {
        fs.writeFileSync(RESULTS, JSON.stringify(results));
        const lines = PUBLISHED.flatMap((name) => results[name]?.lines ?? []);
        writePages(FOLDERS, { lines, missing: missing(), seconds: context.seconds });
    };
    save();
    for (const name of missing()) {
        const leftMs = deadline - Date.now();
        if (leftMs <= 0) break;
        results[name] = await runPart(name, Math.min(leftMs, PART_LIMIT_MS + 1000 * (EXTRA_SECONDS[name] ?? 0)));
        save();
    }
    if (missing().length === 0) return;
    console.error(`Not finished: ${missing().join(', ')}. QUEEN_BENCH_RESUME=1 make bench repeats only these.`);
    process.exitCode = 1;
}

if (env.QUEEN_BENCH_ONLY) await print(env.QUEEN_BENCH_ONLY.split(',').flatMap((name) => GROUPS[name] ?? name));
else await publish();
