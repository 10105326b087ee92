// The jobs of each suite. Paths are relative to the checkout.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { lintJobs } from '../lint/jobs.mjs';
import { MANUAL_TESTS } from '../manual/files.mjs';
import { CORES } from './capacity.mjs';
import { isQuick, QUICK_FILES } from './quick.mjs';
import { leftOutOfShortForm } from './short.mjs';
import { CERTIFICATES, testFileJob } from './test_files.mjs';

/** @typedef {import('./pool.mjs').Job} Job */

const MAIN_ROUTES = /\/(push\/push|jobs\/routes|pop|ack_status|ack_fast_path|retry_dlq|transaction|kv|configure)\.test\.mjs$/;
/** What depends most on the version of PostgreSQL: that the functions compile, and the plans and row counts of push, pop and ack. */
const MAIN_PLANS = ['bodies', 'plans', 'push/push_planning', 'plan_age', 'flat', 'pop/pop_one', 'ack/ack_by_offset', 'pop/pop_deliver', 'pop/caught_up',
    'message_cost'].map((name) => `tests/sql/${name}.sql`);
const SQL_RUNNER = 'tests/sql/run.sh';
const GUARDS = 'tests/bench/guards';
// Without --test, a file takes one process instead of two.
const REPORTERS = ['spec', new URL('reporter.mjs', import.meta.url).href].flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout']);
const NODE_OPTIONS = [...REPORTERS, `--import=${new URL('crashes.mjs', import.meta.url).href}`];

/** @type {Job} */
const OLD_RELEASES = { name: 'build the old releases', suite: 'build', background: true, command: [process.execPath, 'tests/pool/build_releases.mjs'] };
/** It waits for the disk, so it gets no copied cluster and no directory in memory. */
const SMOKE_RUN = { name: 'tests/bench/smoke.mjs', command: [process.execPath, 'tests/bench/smoke.mjs'], env: { TMPDIR: os.tmpdir() }, showsOutput: true };
/** @type {Job} */
const PACKAGE = { name: 'tests/package/run.sh', suite: 'test-package', background: true, command: ['tests/package/run.sh'] };
/** One job for each build directory, however many selections need it. @type {Map<string, Job>} */
const unitBuilds = new Map();

/** @type {(folder: string, ending: string) => string[]} */
const filesIn = (folder, ending) => fs.readdirSync(folder, { recursive: true }).map((name) => `${folder}/${name}`).filter((file) => file.endsWith(ending)).sort();
/** @type {(file: string, pattern: RegExp) => boolean} */
const mentions = (file, pattern) => pattern.test(fs.readFileSync(file, 'utf8'));
/** @type {(folder: string) => string[]} */
const testsIn = (folder) => filesIn(folder, '.test.mjs');
/** @type {(file: string) => boolean} */
const startsInstances = (file) => mentions(file, /startInstance|useFarHost|withTwoHosts/);

/**
 * @param {string[]} files
 * @param {string} suite
 * @returns {Job[]}
 */
export function nodeJobs(files, suite) {
    return files.map((file) => ({ ...testFileJob(file, NODE_OPTIONS, suite), needs: mentions(file, /(import|build)Release\(/) ? OLD_RELEASES : undefined }));
}

/**
 * @param {string} suite
 * @param {string} directory of the build
 * @param {string[]} variables for make
 * @returns {Job[]}
 */
function unitJobs(suite, directory, ...variables) {
    const command = ['make', '-s', `--jobs=${CORES}`, `BUILD=${directory}`, ...variables, 'unit-programs'];
    const needs = unitBuilds.getOrInsert(directory, { name: `build ${directory}/unit`, suite: 'build', background: true, command });
    return filesIn('tests/unit', '_test.c').map((file) => {
        const name = `${directory}/unit/${path.basename(file, '.c')}`;
        return { name, source: file, suite, needs, command: [name], startsPostgres: true };
    });
}

/**
 * A database that the caller names can be filled only once, so there the files are one job.
 * @param {string} suite
 * @param {string[]} files
 * @returns {Job[]}
 */
function sqlJobs(suite, files = filesIn('tests/sql', '.sql')) {
    if (process.env.QUEEN_TEST_DATABASE_URL && files.length > 0) {
        return [{ name: SQL_RUNNER, source: files.find((file) => QUICK_FILES.includes(file)), suite, command: [SQL_RUNNER, ...files] }];
    }
    return files.map((name) => ({ name, suite, command: [SQL_RUNNER, name], isSql: true }));
}

/**
 * @param {string} wanted the absolute path of a test, or of a folder with tests at any depth
 * @returns {Job[]}
 */
export function fileJobs(wanted) {
    if (/\.m?js$/.test(wanted)) return nodeJobs([wanted], 'files');
    /** @type {(file: string) => boolean} */
    const isWanted = (file) => `${path.resolve(file)}/`.startsWith(path.join(wanted, '/'));
    const isFolder = fs.statSync(wanted).isDirectory();
    const jobs = [
        ...SUITES.unit('files').filter((job) => isWanted(String(job.source))),
        ...sqlJobs('files', filesIn('tests/sql', '.sql').filter(isWanted)),
        ...nodeJobs(isFolder ? testsIn(wanted) : [], 'files'),
    ];
    if (jobs.length === 0) throw new Error(`no tests in ${path.relative('.', wanted)}`);
    return jobs;
}

/** @type {() => Job[]} */
const clientJobs = () => nodeJobs(testsIn('tests/clients'), 'test-clients');

/** @type {(file: string) => Job} */
const manualJob = (file) => ({
    name: `released ${file}`,
    suite: 'manual',
    command: [process.execPath, 'tests/manual/run.mjs', file],
    env: CERTIFICATES,
    instance: 'own',
    startsPostgres: true,
    installs: true,
});

/**
 * @param {Job[]} jobs
 * @returns {Job[]} with SHORT=1, those of the short form
 */
function inChosenForm(jobs) {
    if (!process.env.QUEEN_TEST_SHORT) return jobs;
    const { unchanged, withoutTime } = leftOutOfShortForm('.'), leftOut = new Set([...unchanged, ...withoutTime]);
    if (withoutTime.length > 0 && process.env.QUEEN_TEST_SKIPPED) {
        fs.appendFileSync(process.env.QUEEN_TEST_SKIPPED, `skipped: SHORT=1 has no time for these changed files: ${withoutTime.join(' ')}\n`);
    }
    return jobs.filter((job) => job.suite !== 'manual' && !leftOut.has(job.source ?? job.name));
}

/** @type {(job: Job) => boolean} */
const testsOurPackages = (job) => job.name.startsWith('tests/clients/library_');

/** @type {() => Job[]} */
const allTests = () => ['unit', 'unit-sanitize', 'test-sql', 'test-e2e', 'test-instances', 'libraries', 'test-dashboard', 'test-deploy', 'test-chaos', 'bench-smoke']
    .flatMap((suite) => SUITES[suite](suite));

/** @type {Record<string, (suite: string) => Job[]>} */
export const SUITES = {
    'test': () => allTests().filter(isQuick),
    'test-slow': () => SUITES['test-all']('').filter((job) => !isQuick(job)),
    'test-all': () => [...SUITES.lint('lint'), ...allTests(), ...clientJobs().filter(testsOurPackages)],
    'test-extended': () => inChosenForm([
        PACKAGE,
        ...SUITES['test-slow'](''),
        ...clientJobs().filter((job) => !testsOurPackages(job)),
        ...nodeJobs(testsIn('tests/failover'), 'test-failover'),
        ...SUITES.manual(''),
    ]),
    'manual': () => Object.keys(MANUAL_TESTS).map(manualJob),
    'unit': (suite) => unitJobs(suite, process.env.QUEEN_TEST_BUILD ?? 'build'),
    'unit-sanitize': (suite) => unitJobs(suite, 'build-address-undefined', 'SANITIZE=address,undefined'),
    'lint': () => lintJobs(process.env.QUEEN_TEST_LINT_FILES?.match(/\S+/g) ?? undefined),
    'test-sql': sqlJobs,
    'test-main-routes': (suite) => nodeJobs(testsIn('tests/e2e').filter((file) => MAIN_ROUTES.test(file)), suite),
    'test-data-plane': (suite) => nodeJobs(['push', 'pop', 'ack', 'transaction', 'jobs'].flatMap((name) => testsIn(`tests/e2e/${name}`)), suite),
    'test-e2e': (suite) => nodeJobs(testsIn('tests/e2e').filter((file) => !startsInstances(file)), suite),
    'test-instances': (suite) => nodeJobs(testsIn('tests/e2e').filter(startsInstances), suite),
    'libraries': (suite) => nodeJobs(testsIn('tests/libraries'), suite),
    'test-dashboard': (suite) => nodeJobs(testsIn('tests/dashboard'), suite),
    'test-deploy': (suite) => nodeJobs(testsIn('tests/deploy'), suite),
    'test-chaos': (suite) => nodeJobs(testsIn('tests/chaos'), suite),
    'test-plans': (suite) => sqlJobs(suite, MAIN_PLANS),
    'bench-smoke': (suite) => [...nodeJobs(testsIn('tests/bench').filter((file) => !file.startsWith(GUARDS)), suite), { ...SMOKE_RUN, suite }],
    'bench-guards': (suite) => nodeJobs(testsIn(GUARDS), suite),
    // The tests that have a long form.
    'soak': (suite) => ['unit', 'unit-sanitize', 'test-sql', 'test-e2e', 'test-instances', 'libraries', 'test-deploy', 'test-chaos']
        .flatMap((name) => SUITES[name](suite))
        .filter((job) => job.name === SQL_RUNNER || mentions(job.source ?? job.name, /lib\/(soak|model\/runs)\.mjs'|\/soak\.h"|pg_temp\.sized\(/)),
};
