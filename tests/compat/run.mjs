// node tests/compat/run.mjs [FILE...]: runs the end-to-end tests of each release, unedited, against the current build.
// Only their library's choice of ports is replaced (lib/release.mjs), and the files in settings.mjs get further settings.
// Every failure must be listed in exceptions.mjs, and every listed failure must occur unless it is marked `sometimes`.
// A file runs once more for a failure that races.mjs lists, or as pool/second_run.mjs says. That run counts, and the last lines show both.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { extractRelease, instanceModule, RELEASES, skipWithout, USES_HISTORY } from '../lib/release.mjs';
import { runJobs } from '../pool/pool.mjs';
import { getsSecondRun } from '../pool/second_run.mjs';
import { testFileJob } from '../pool/test_files.mjs';
import { EXCEPTIONS } from './exceptions.mjs';
import { RACES } from './races.mjs';
import { CURRENT_FOLDERS, selectTests } from './selection.mjs';
import { SETTINGS } from './settings.mjs';
import { judge, shortName } from './verdict.mjs';

const REPORTER = path.join(checkout, 'tests/compat/reporter.mjs');
const SELECTION = { all: Boolean(process.env.QUEEN_TEST_ALL), short: Boolean(process.env.QUEEN_TEST_SHORT) };
const SUMMARY_WIDTH = 400;

const wanted = process.argv.slice(2).map(shortName);
const problems = [], transient = []; // the latter did not recur in a second run
const totals = { passed: 0, excepted: 0 };
let interrupted = false;

async function listFiles(release) {
    const names = await run('git', ['-C', checkout, 'ls-tree', '-r', '--name-only', release, 'tests/e2e']);
    return names.split('\n').filter((name) => name.endsWith('.test.mjs') && !USES_HISTORY.test(name)).map(shortName);
}

async function judgeFiles(release, tree, files) {
    const crashes = new URL(`../pool/crashes.mjs?${new URLSearchParams({ library: instanceModule(tree) })}`, import.meta.url);
    const verdicts = new Map(), applies = ({ releases }) => releases.includes(release);
    const jobs = files.map((file) => ({
        ...testFileJob(file, ['--test', `--test-reporter=${REPORTER}`, `--import=${crashes}`], 'files'),
        env: SETTINGS.find((entry) => applies(entry) && entry.file === shortName(file))?.env,
    }));
    const problemsOf = (job) => (verdicts.get(job)?.problems ?? ['it did not run']).map((problem) => `${release} ${shortName(job.name)}: ${problem}`);
    interrupted = !await runJobs(jobs, (result) => {
        const { job, seconds, isSecondRun } = result;
        const verdict = judge({ ...result, file: job.name }, EXCEPTIONS.filter(applies), RACES.filter(applies)), passed = verdict.problems.length === 0;
        if (isSecondRun && passed) transient.push(...problemsOf(job));
        verdicts.set(job, verdict);
        const outcome = `${passed ? 'passed' : 'FAILED'}${isSecondRun ? ' in its second run,' : ''}`;
        console.log([`== ${release} ${shortName(job.name)}: ${outcome} after ${seconds.toFixed()} s`, ...verdict.problems].join('\n'));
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

/* The released test of the OpenAPI file refuses any field that the file does not name, but an answer may gain fields. */
async function allowNewFields(tree) {
    const file = path.join(tree, 'docs/openapi.yaml');
    if (!fs.existsSync(file)) return;
    const { default: YAML } = await import('yaml'); // not installed where the run is skipped
    const open = (key, node) => (node?.properties && key !== 'properties' ? { additionalProperties: true, ...node } : node);
    fs.writeFileSync(file, JSON.stringify(YAML.parse(fs.readFileSync(file, 'utf8')), open));
}

/* The same for the released check of an ack's result, which still needs its own fields first and in order. */
function allowNewAckFields(tree) {
    for (const file of ['tests/lib/queen.mjs', 'tests/e2e/lib/queen.mjs'].map((name) => path.join(tree, name)).filter(fs.existsSync)) {
        fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('Object.keys(result), ACK_KEYS', 'Object.keys(result).slice(0, ACK_KEYS.length), ACK_KEYS'));
    }
}

async function runRelease(release, names, next) {
    const tree = fs.mkdtempSync(path.join(os.tmpdir(), `queen-${release}-`));
    try {
        await extractRelease(release, tree);
        await allowNewFields(tree);
        for (const folder of CURRENT_FOLDERS) {
            fs.rmSync(path.join(tree, folder), { recursive: true, force: true });
            fs.mkdirSync(path.dirname(path.join(tree, folder)), { recursive: true });
            fs.symlinkSync(path.join(checkout, folder), path.join(tree, folder));
        }
        const tests = names.map((name) => `tests/e2e/${name}.test.mjs`);
        const selected = wanted.length > 0
            ? tests.filter((test) => wanted.includes(shortName(test)))
            : selectTests(tests, { checkout, release, tree }, { ...SELECTION, next });
        allowNewAckFields(tree); // after the selection, which would take it for a changed helper
        console.log(`== ${release}: ${selected.length} of its ${tests.length} files run`);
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

const filesOf = {};
for (const release of RELEASES) filesOf[release] = await listFiles(release);
for (const { releases, file, test, error, corrects, race } of [...EXCEPTIONS, ...RACES]) {
    if (!error || !(corrects ?? race) || !releases.every((release) => filesOf[release]?.includes(file))) {
        throw new Error(`the exception for "${test}" needs a released file, an error and a reason`);
    }
}
const releases = process.env.QUEEN_TEST_RELEASES?.match(/\S+/g)?.map((name) => (name === 'latest' ? RELEASES.at(-1) : name)) ?? RELEASES;
const unknown = [
    ...releases.filter((release) => !RELEASES.includes(release)),
    ...wanted.filter((name) => !releases.some((release) => filesOf[release]?.includes(name))),
];
if (unknown.length > 0) throw new Error(`no such release or released test file: ${unknown.join(', ')}`);

for (const [i, release] of releases.entries()) {
    if (!interrupted) await runRelease(release, filesOf[release], releases[i + 1]);
}
for (const problem of transient) summarise('passed only in a second run', problem);
for (const problem of problems) summarise('FAILED', problem);
console.log(`released tests: ${totals.passed} passed, ${totals.excepted} failed as listed, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
