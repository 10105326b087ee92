// make bench: measures the published parts and writes docs/performance.md and the README's "Speed".
//
//   QUEEN_BENCH_SECTIONS=brokers      measures and rewrites only these sections (published.mjs)
//   QUEEN_BENCH_ONLY=queen,kv         runs these parts (parts.mjs) and only prints
//   QUEEN_BENCH_FSYNC_MS (0)          added to each fsync of those parts
//   QUEEN_BENCH_RESUME=1              keeps the parts that the last run finished
//   QUEEN_BENCH_LIMIT_SECONDS (8400)  of the whole run; an unfinished section keeps its figures and their date
//   QUEEN_BENCH_SECONDS (3)           of a load, unless its part has another default; 2 for the brokers
//   QUEEN_BENCH_RUNS (3)              alternating runs behind each figure; 2 for the brokers
//   QUEEN_BENCH_MINUTES (10)          of the parts sustained and endurance
//   QUEEN_BENCH_PARTITIONS (1000000)  idle ones, in the part million
//   QUEEN_BENCH_PREVIOUS              the commit, source tree or build directory to compare with; by default the last release
//   QUEEN_BENCH_QUEEN_MQ              with QUEEN_BENCH_QUEEN_MQ_SLOW, the addresses for the section queen-mq (queen_mq.mjs)
//   QUEEN_BENCH_OUTPUT                another directory for the page; the README then stays
//
// Exit code 1 when a part failed. A missed goal is not a failure.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { conditions, describeConditions, startConditions } from './conditions.mjs';
import { FSYNC_DELAY_MS, onDisk, writesSynchronously } from './disk/delay.mjs';
import { writePages } from './page.mjs';
import { GROUPS, PARTS } from './parts.mjs';
import { RUNS } from './patterns.mjs';
import { defaultSections, PRINTED_SECTIONS, SECTIONS } from './published.mjs';
import { checkAddresses } from './queen_mq.mjs';
import { LOAD_PATTERN } from './selection.mjs';

const { env } = process;
const context = { seconds: Number(env.QUEEN_BENCH_SECONDS || 3), base: null };
const RESULTS = path.join(env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bench-results.json');
const FOLDERS = env.QUEEN_BENCH_OUTPUT ? { manual: env.QUEEN_BENCH_OUTPUT } : { manual: path.join(checkout, 'docs'), readme: checkout };
const PART_LIMIT_MS = 40_000 * Math.max(context.seconds, 3) * Math.max(RUNS, 3);

async function print(names) {
    const unknown = names.filter((name) => !(name in PARTS));
    if (unknown.length > 0) throw new Error(`there is no part ${unknown}; the parts are ${Object.keys(PARTS)}`);
    for (const name of names) {
        try {
            startConditions();
            await PARTS[name](context);
            console.log(`All of ${name}: ${describeConditions([conditions()])}`);
        } catch (error) {
            console.error(`${name} failed: ${error.message}`);
            process.exitCode = 1;
        }
    }
}

/* A part runs in a process of its own, so that a crash or a hang costs only that part. */
async function runPart({ name, part, loads, delayMs }, limitMs) {
    const started = Date.now();
    const settings = { QUEEN_BENCH_ONLY: part, QUEEN_BENCH_LOADS: loads, QUEEN_BENCH_FSYNC_MS: String(delayMs) };
    const child = fork(process.argv[1], { ...onDisk(part, delayMs), env: { ...env, ...settings }, timeout: limitMs });
    const lines = [];
    child.on('message', (line) => lines.push(line));
    const [code] = await once(child, 'close');
    console.log(`-- ${name}: ${code === 0 ? 'finished' : 'FAILED'} after ${Math.round((Date.now() - started) / 1000)} s`);
    return { lines: lines.map((line) => ({ ...line, machine: lines.at(-1).machine })), finished: code === 0 };
}

/* Parts that need the same delay share a process, because the scenarios use the result of the part baselines. */
async function printDelayed(names) {
    for (const part of [names.filter((name) => !writesSynchronously(name)).join(), ...names.filter(writesSynchronously)].filter(Boolean)) {
        if (!(await runPart({ name: part, part, loads: LOAD_PATTERN, delayMs: FSYNC_DELAY_MS })).finished) process.exitCode = 1;
    }
}

async function publish(sections) {
    const unknown = sections.filter((name) => !(name in SECTIONS));
    if (unknown.length > 0) throw new Error(`there is no section ${unknown}; the sections are ${Object.keys(SECTIONS)}`);
    if (LOAD_PATTERN || env.QUEEN_BENCH_PROFILE || FSYNC_DELAY_MS) throw new Error('QUEEN_BENCH_LOADS, QUEEN_BENCH_FSYNC_MS and QUEEN_BENCH_PROFILE need QUEEN_BENCH_ONLY');
    if (sections.includes('queen-mq')) checkAddresses(env);
    const deadline = Date.now() + 1000 * Number(env.QUEEN_BENCH_LIMIT_SECONDS || 8400);
    const results = env.QUEEN_BENCH_RESUME === '1' ? JSON.parse(fs.readFileSync(RESULTS, 'utf8')) : {};
    const runs = sections.flatMap((section) => SECTIONS[section]);
    const missing = () => runs.filter(({ name }) => !results[name]?.finished);
    const save = () => {
        fs.writeFileSync(RESULTS, JSON.stringify(results));
        const lines = runs.flatMap(({ name }) => results[name]?.lines ?? []);
        const finished = sections.filter((section) => SECTIONS[section].every(({ name }) => results[name]?.finished));
        writePages(FOLDERS, { lines, sections: finished });
    };
    save();
    for (const run of missing()) {
        const leftMs = deadline - Date.now();
        if (leftMs <= 0) break;
        results[run.name] = await runPart(run, Math.min(leftMs, PART_LIMIT_MS));
        save();
    }
    if (missing().length === 0) return;
    console.error(`Not finished: ${missing().map(({ name }) => name).join(', ')}. With QUEEN_BENCH_RESUME=1, the same command repeats only these.`);
    process.exitCode = 1;
}

const partsOf = (names) => names.flatMap((name) => GROUPS[name] ?? name);

if (env.QUEEN_BENCH_ONLY) {
    await (FSYNC_DELAY_MS > 0 && !process.send ? printDelayed : print)(partsOf(env.QUEEN_BENCH_ONLY.split(',')));
} else {
    const sections = env.QUEEN_BENCH_SECTIONS?.split(',') ?? defaultSections(env);
    await publish(sections.filter((name) => !PRINTED_SECTIONS.includes(name)));
    await print(partsOf(sections.filter((name) => PRINTED_SECTIONS.includes(name))));
}
