// node tests/compat/run.mjs [FILE...]: runs the end-to-end tests of each release, unedited, against the current build.
// Every failure must be listed in exceptions.mjs, and every listed failure must occur unless it is marked `sometimes`.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { extractRelease, RELEASES, skipWithout } from '../lib/release.mjs';
import { runFiles } from '../pool/test_files.mjs';
import { EXCEPTIONS } from './exceptions.mjs';

const REPORTER = path.join(checkout, 'tests/compat/reporter.mjs');
// The released tests start the server from these folders.
const CURRENT_FOLDERS = ['build', 'deploy', 'tests/node_modules'];

const shortName = (file) => file.replace(/^.*tests\/e2e\//, '').replace(/\.test\.mjs$/, '');
const wanted = process.argv.slice(2).map(shortName);
const problems = [];
const totals = { passed: 0, excepted: 0 };

/* The tests that build an old release need the git history. Their current versions cover the releases. */
async function listFiles(release) {
    const names = await run('git', ['-C', checkout, 'ls-tree', '-r', '--name-only', release, 'tests/e2e']);
    return names.split('\n').filter((name) => name.endsWith('.test.mjs')).map(shortName).filter((name) => !/(upgrade|released_broker)$/.test(name));
}

const covers = (exception, failure) =>
    exception.file === failure.file && exception.test === failure.test && failure.error.includes(exception.error);

/* A test that runs other files again fails with their report. It is excepted if all the failures in that report are. */
function isExcepted(failure, exceptions) {
    const nested = failure.error.split(/^test at /m).slice(1).map((error) => {
        const [, file = '', test] = /^(.*):\d+:\d+\n✖ (.*) \([\d.]+ms\)/.exec(error) ?? [];
        return { file: shortName(file), test, error };
    });
    return (nested.length > 0 ? nested : [failure]).every((each) => exceptions.some((exception) => covers(exception, each)));
}

function judgeFile(release, { file, code, output, seconds }) {
    const name = shortName(file);
    const results = output.split('\n').filter((line) => line.startsWith('{"test":')).map((line) => JSON.parse(line));
    const failures = results.filter((result) => 'error' in result).map((result) => ({ ...result, file: name }));
    const listed = EXCEPTIONS.filter((exception) => exception.releases.includes(release));
    const unlisted = failures.filter((failure) => !isExcepted(failure, listed));
    const stale = listed.filter((exception) => exception.file === name && !exception.sometimes && !failures.some((failure) => covers(exception, failure)));
    const found = [
        ...unlisted.map(({ test, error }) => `"${test}" failed\n${error}`),
        ...stale.map(({ test }) => `"${test}" no longer fails as listed in tests/compat/exceptions.mjs`),
    ];
    if (results.length === 0 || code !== (failures.length > 0 ? 1 : 0)) found.push(`the file did not run to its end\n${output}`);
    totals.passed += results.length - failures.length;
    totals.excepted += failures.length - unlisted.length;
    problems.push(...found.map((text) => `${release} ${name}: ${text.split('\n')[0]}`));
    console.log([`== ${release} ${name}: ${found.length === 0 ? 'passed' : 'FAILED'} after ${seconds} s`, ...found].join('\n'));
}

/* The released test of the OpenAPI file refuses any field that the file does not name, but an answer may gain fields. */
async function allowNewFields(tree) {
    const file = path.join(tree, 'docs/openapi.yaml');
    if (!fs.existsSync(file)) return;
    const { default: YAML } = await import('yaml'); // not installed where the run is skipped
    const open = (key, node) => (node?.properties && key !== 'properties' ? { additionalProperties: true, ...node } : node);
    fs.writeFileSync(file, JSON.stringify(YAML.parse(fs.readFileSync(file, 'utf8')), open));
}

async function runRelease(release, names) {
    const tree = fs.mkdtempSync(path.join(os.tmpdir(), `queen-${release}-`));
    try {
        await extractRelease(release, tree);
        await allowNewFields(tree);
        for (const folder of CURRENT_FOLDERS) {
            fs.rmSync(path.join(tree, folder), { recursive: true, force: true });
            fs.symlinkSync(path.join(checkout, folder), path.join(tree, folder));
        }
        const files = names.map((name) => path.join(tree, 'tests/e2e', `${name}.test.mjs`));
        const notRun = await runFiles(files, REPORTER, (result) => judgeFile(release, result));
        problems.push(...notRun.map((what) => `${release} did not run ${shortName(what)}`));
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
for (const { releases, file, test, error, corrects } of EXCEPTIONS) {
    if (!error || !corrects || !releases.every((release) => filesOf[release]?.includes(file))) {
        throw new Error(`the exception for "${test}" needs a released file, an error and the wrong result that it corrects`);
    }
}
const releases = process.env.QUEEN_TEST_RELEASES?.match(/\S+/g) ?? RELEASES;
const unknown = [
    ...releases.filter((release) => !RELEASES.includes(release)),
    ...wanted.filter((name) => !releases.some((release) => filesOf[release]?.includes(name))),
];
if (unknown.length > 0) throw new Error(`no such release or released test file: ${unknown.join(', ')}`);

for (const release of releases) await runRelease(release, filesOf[release].filter((name) => wanted.length === 0 || wanted.includes(name)));
for (const problem of problems) console.log(`FAILED: ${problem}`);
console.log(`released tests: ${totals.passed} passed, ${totals.excepted} failed as listed, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
