// node tests/compat/run.mjs [FILE...]: runs each release's end-to-end tests and tests of the packages against the current build.
// tree.mjs has all that is changed in them, and the files in settings.mjs get further settings.
// Every failure must be listed in exceptions.mjs, and every listed failure must occur unless it is marked `sometimes`.
// A file runs once more for a failure that races.mjs lists, or as pool/second_run.mjs says. That run counts, and the last lines show both.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { instanceModule, RELEASES, skipWithout } from '../lib/release.mjs';
import { runJobs } from '../pool/pool.mjs';
import { getsSecondRun } from '../pool/second_run.mjs';
import { testFileJob } from '../pool/test_files.mjs';
import { EXCEPTIONS } from './exceptions.mjs';
import { readPatches } from './patches.mjs';
import { RACES } from './races.mjs';
import { isPackageTest, releasedTests, selectTests } from './selection.mjs';
import { SETTINGS } from './settings.mjs';
import { prepareTree } from './tree.mjs';
import { judge, shortName, whyTooWide } from './verdict.mjs';

const REPORTER = path.join(checkout, 'tests/compat/reporter.mjs');
const SELECTION = { all: Boolean(process.env.QUEEN_TEST_ALL), short: Boolean(process.env.QUEEN_TEST_SHORT) };
const SUMMARY_WIDTH = 400;

const wanted = process.argv.slice(2).map(shortName);
const problems = [], transient = []; // the latter did not recur in a second run
const totals = { passed: 0, excepted: 0 };
let interrupted = false;

async function judgeFiles(release, tree, files) {
    const crashes = new URL(`../pool/crashes.mjs?${new URLSearchParams({ library: instanceModule(tree) })}`, import.meta.url);
    const verdicts = new Map(), applies = ({ releases }) => releases.includes(release);
    const jobs = files.map((file) => {
        const job = testFileJob(file, ['--test', `--test-reporter=${REPORTER}`, `--import=${crashes}`], 'files');
        return { ...job, env: { ...job.env, ...SETTINGS.find((entry) => applies(entry) && entry.file === shortName(file))?.env } };
    });
    const problemsOf = (job) => (verdicts.get(job)?.problems ?? ['it did not run']).map((problem) => `${release} ${shortName(job.name)}: ${problem}`);
    interrupted = !await runJobs(jobs, (result) => {
        const { job, seconds, cpuSeconds, isSecondRun } = result;
        const verdict = judge({ ...result, file: job.name }, EXCEPTIONS.filter(applies), RACES.filter(applies)), passed = verdict.problems.length === 0;
        if (isSecondRun && passed) transient.push(...problemsOf(job));
        verdicts.set(job, verdict);
        const outcome = `${passed ? 'passed' : 'FAILED'}${isSecondRun ? ' in its second run,' : ''}`;
        console.log([`== ${release} ${shortName(job.name)}: ${outcome} after ${seconds.toFixed()} s (${cpuSeconds} CPU seconds)`, ...verdict.problems].join('\n'));
        return !passed && (verdict.raced || getsSecondRun(result, verdict.messages));
    });
    problems.push(...jobs.flatMap(problemsOf));
    for (const verdict of verdicts.values()) {
        totals.passed += verdict.passed;
        totals.excepted += verdict.excepted;
    }
}

/* Two lines, because a build server shows only the end of the output. */
const summarise = (label, problem) => console.log(`${label}: ${problem.split('\n').slice(0, 2).map((line) => line.slice(0, SUMMARY_WIDTH)).join('\n    ')}`);

async function runRelease(release, forPackages, next) {
    const tests = filesOf[release].filter((file) => isPackageTest(file) === forPackages);
    if (interrupted || tests.length === 0) return;
    const tree = fs.mkdtempSync(path.join(os.tmpdir(), `queen-${release}-`));
    try {
        await prepareTree(release, tree, forPackages);
        const selected = wanted.length > 0
            ? tests.filter((test) => wanted.includes(shortName(test)))
            : selectTests(tests, { checkout, release, tree }, { ...SELECTION, next });
        console.log(`== ${release}: ${selected.length} of its ${tests.length} ${forPackages ? 'tests of the packages' : 'HTTP tests'} run`);
        await judgeFiles(release, tree, selected.map((test) => path.join(tree, test)));
    } finally {
        fs.rmSync(tree, { recursive: true, force: true });
    }
}

const skipped = RELEASES.map((release) => skipWithout(release, 'make test-compat')).find(Boolean);
if (skipped) {
    console.log(`skipped: ${skipped}`);
    process.exit(0);
}

const filesOf = Object.fromEntries(RELEASES.map((release) => [release, releasedTests(checkout, release)]));
const hasFile = (release, name) => filesOf[release]?.some((file) => shortName(file) === name);
for (const { releases, file, test, error, corrects, race } of [...EXCEPTIONS, ...RACES]) {
    if (!error || !(corrects ?? race) || !releases.every((release) => hasFile(release, file))) {
        throw new Error(`the exception for "${test}" needs a released file, an error and a reason`);
    }
}
const tooWide = EXCEPTIONS.find(whyTooWide);
if (tooWide) throw new Error(`the exception for "${tooWide.test}" is too wide: ${whyTooWide(tooWide)}`);
const releases = process.env.QUEEN_TEST_RELEASES?.match(/\S+/g)?.map((name) => (name === 'latest' ? RELEASES.at(-1) : name)) ?? RELEASES;
const unknown = [
    ...[...releases, ...readPatches().flatMap((patch) => patch.releases)].filter((release) => !RELEASES.includes(release)),
    ...wanted.filter((name) => !releases.some((release) => hasFile(release, name))),
];
if (unknown.length > 0) throw new Error(`no such release or released test file: ${unknown.join(', ')}`);

for (const [i, release] of releases.entries()) {
    for (const forPackages of [false, true]) await runRelease(release, forPackages, releases[i + 1]);
}
for (const problem of transient) summarise('passed only in a second run', problem);
for (const problem of problems) summarise('FAILED', problem);
console.log(`released tests: ${totals.passed} passed, ${totals.excepted} failed as listed, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
