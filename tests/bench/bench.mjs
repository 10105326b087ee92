// make bench: measures the published parts and writes docs/performance.md, tests/bench/README.md and the README's "Speed".
//
//   QUEEN_BENCH_SECTIONS=everyday     measures and rewrites only these sections (parts.mjs)
//   QUEEN_BENCH_ONLY=queen,kv         runs these parts (parts.mjs) and only prints
//   QUEEN_BENCH_RESUME=1              keeps the parts that the last run finished
//   QUEEN_BENCH_LIMIT_SECONDS (8400)  of the whole run; an unfinished section keeps its figures and their date
//   QUEEN_BENCH_SECONDS (3)           of a load
//   QUEEN_BENCH_RUNS (3)              alternating runs behind each figure
//   QUEEN_BENCH_MINUTES (10)          of the part sustained
//   QUEEN_BENCH_PARTITIONS (1000000)  idle ones, in the part million
//   QUEEN_BENCH_PREVIOUS              the build directory that the part previous compares with; by default the last release
//   QUEEN_BENCH_OUTPUT                another directory for both pages; the README then stays
//
// Exit code 1 when a part failed. A missed goal is not a failure.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { writePages } from './page.mjs';
import { EXTRA_SECONDS, GROUPS, PARTS, PUBLISHED, SECTIONS } from './parts.mjs';
import { LOAD_PATTERN } from './selection.mjs';

const { env } = process;
const context = { seconds: Number(env.QUEEN_BENCH_SECONDS || 3), base: null };
const RESULTS = path.join(env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bench-results.json');
const FOLDERS = env.QUEEN_BENCH_OUTPUT ? { manual: env.QUEEN_BENCH_OUTPUT, details: env.QUEEN_BENCH_OUTPUT }
    : { manual: path.join(checkout, 'docs'), details: path.join(checkout, 'tests/bench'), readme: checkout };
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

async function publish(sections) {
    const unknown = sections.filter((name) => !(name in SECTIONS));
    if (unknown.length > 0) throw new Error(`there is no section ${unknown}; the sections are ${Object.keys(SECTIONS)}`);
    if (LOAD_PATTERN || env.QUEEN_BENCH_PROFILE) throw new Error('QUEEN_BENCH_LOADS and QUEEN_BENCH_PROFILE need QUEEN_BENCH_ONLY');
    const deadline = Date.now() + 1000 * Number(env.QUEEN_BENCH_LIMIT_SECONDS || 8400);
    const results = env.QUEEN_BENCH_RESUME === '1' ? JSON.parse(fs.readFileSync(RESULTS, 'utf8')) : {};
    const missing = () => PUBLISHED.filter((name) => !results[name]?.finished && sections.some((section) => SECTIONS[section].includes(name)));
    const save = () => {
        fs.writeFileSync(RESULTS, JSON.stringify(results));
        const lines = PUBLISHED.flatMap((name) => results[name]?.lines ?? []);
        const finished = sections.filter((section) => SECTIONS[section].every((name) => results[name]?.finished));
        writePages(FOLDERS, { lines, sections: finished, seconds: context.seconds });
    };
    save();
    for (const name of missing()) {
        const leftMs = deadline - Date.now();
        if (leftMs <= 0) break;
        results[name] = await runPart(name, Math.min(leftMs, PART_LIMIT_MS + 1000 * (EXTRA_SECONDS[name] ?? 0)));
        save();
    }
    if (missing().length === 0) return;
    console.error(`Not finished: ${missing().join(', ')}. With QUEEN_BENCH_RESUME=1, the same command repeats only these.`);
    process.exitCode = 1;
}

if (env.QUEEN_BENCH_ONLY) await print(env.QUEEN_BENCH_ONLY.split(',').flatMap((name) => GROUPS[name] ?? name));
else await publish(env.QUEEN_BENCH_SECTIONS?.split(',') ?? Object.keys(SECTIONS));
