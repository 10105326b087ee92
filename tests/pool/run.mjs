// node tests/pool/run.mjs SUITE|FOLDER|FILE...: runs suites (suites.mjs), folders of tests and single tests in one pool.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { formatDurations } from './durations.mjs';
import { runJobs } from './pool.mjs';
import { LEFT_OUT } from './quick.mjs';
import { failureMessages } from './reporter.mjs';
import { getsSecondRun } from './second_run.mjs';
import { NO_SEED_RAN, randomSeeds } from './soak.mjs';
import { fileJobs, SUITES } from './suites.mjs';
import { describeFailure, lastRuns, summarize } from './summary.mjs';

const LOGS = process.env.QUEEN_TEST_LOGS ?? 'build/test-logs';
const PROGRESS_SECONDS = 5;
/** @type {import('./pool.mjs').Result[]} */
const results = [];
let progressAt = -Infinity;

/** @type {import('./pool.mjs').Finished} */
function record(result, left) {
    const { job, code, output, seconds, cpuSeconds, isSecondRun } = result;
    results.push(result);
    const line = `${job.name}, after ${seconds.toFixed()} s (${cpuSeconds} CPU seconds)`;
    const log = `${job.name.replace(/[^\w.-]+/g, '-').slice(-200)}${isSecondRun ? '.second' : ''}.log`;
    fs.writeFileSync(path.join(LOGS, log), `${output}\nexit status ${code}: ${line}\n`);
    if (job.showsOutput || (job.isSeed && code !== 0) || process.env.V === '1') process.stdout.write(output);
    if (code !== 0) console.log(describeFailure(result).join('\n'));
    else if (job.isSeed) console.log(`passed: ${line}`);
    else if (!isSecondRun && process.uptime() - progressAt >= PROGRESS_SECONDS) {
        progressAt = process.uptime();
        console.log(`[${results.length}/${results.length + left}] passed: ${line}`);
    }
    return code !== 0 && getsSecondRun(result, failureMessages(output));
}

const wanted = process.argv.slice(2).map((name) => (name in SUITES ? name : path.resolve(name)));
const seeds = wanted.includes('soak') ? randomSeeds() : undefined;
process.chdir(checkout);
// Every job inherits this policy. A process that wakes no longer preempts its sender, which saves context switches.
spawnSync('chrt', ['--batch', '--pid', '0', String(process.pid)]);
fs.mkdirSync(LOGS, { recursive: true });
const notes = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-notes-'));
const skipped = path.join(notes, 'skipped'); // tests append why they did not run
try {
    fs.writeFileSync(skipped, '');
    process.env.QUEEN_TEST_SKIPPED = skipped;
    const complete = await runJobs(wanted.flatMap((name) => SUITES[name]?.(name) ?? fileJobs(name)), record)
        && (!seeds || await runJobs([], record, seeds));
    fs.writeFileSync(path.join(LOGS, 'durations.txt'), formatDurations(results));
    console.log(['=====', ...summarize(results, process.uptime(), LOGS), ...(complete ? [] : ['interrupted'])].join('\n'));
    process.stdout.write(fs.readFileSync(skipped));
    if (wanted.join() === 'test') console.log(LEFT_OUT);
    if (seeds && complete && !results.some(({ job }) => job.isSeed)) console.log(NO_SEED_RAN);
    process.exitCode = complete && lastRuns(results).every(({ code }) => code === 0) ? 0 : 1;
} finally {
    fs.rmSync(notes, { recursive: true });
}
