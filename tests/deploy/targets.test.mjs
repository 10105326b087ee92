// What the test targets and .ci/run select, report and leave behind.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { checkout, signal, startInstance } from '../lib/instance.mjs';
import { quiet } from '../lib/quiet.mjs';
import { RELEASES } from '../lib/release.mjs';
import { until } from '../lib/wait.mjs';
import { MANUAL_TESTS } from '../manual/files.mjs';
import { QUICK_FILES } from '../pool/quick.mjs';
import { isCrashTest } from '../pool/second_run.mjs';
import { leftOutOfShortForm, LONG_FILES } from '../pool/short.mjs';
import { fileJobs, SUITES } from '../pool/suites.mjs';

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-targets-'));
after(() => fs.rmSync(directory, { recursive: true }));

/* A checkout with copies of some files, and with scripts of the test's own. */
function makeTree(copies, scripts) {
    const tree = fs.mkdtempSync(path.join(directory, 'tree-'));
    for (const name of copies) fs.cpSync(path.join(checkout, name), path.join(tree, name), { recursive: true });
    for (const [name, text] of Object.entries(scripts)) {
        fs.mkdirSync(path.dirname(path.join(tree, name)), { recursive: true });
        fs.writeFileSync(path.join(tree, name), text, { mode: 0o755 });
    }
    return { cwd: tree, env: { PATH: `${tree}/bin:${process.env.PATH}` }, encoding: 'utf8' };
}

process.chdir(checkout);
const filesIn = (folder, ending) => fs.readdirSync(folder, { recursive: true }).filter((name) => name.endsWith(ending)).map((name) => `${folder}/${name}`);

describe('the selection of tests', () => {
    delete process.env.QUEEN_TEST_DATABASE_URL;
    delete process.env.QUEEN_TEST_SHORT;
    process.env.QUEEN_TEST_SKIPPED = '/dev/null';
    Object.assign(process.env, { QUEEN_TEST_LINT_STAMPS: directory, QUEEN_TEST_LINT_FILES: '.ci/run' });
    const [quick, slow, all, lint, extended, guards, plans] = ['test', 'test-slow', 'test-all', 'lint', 'test-extended', 'bench-guards', 'test-plans']
        .map((suite) => SUITES[suite](suite).map(({ name }) => name));
    const manual = Object.keys(MANUAL_TESTS).map((file) => `released ${file}`);
    const missing = (names, from) => names.filter((name) => !from.includes(name));

    it('puts every file but the guards on loads, and the linters into test-all, and each of these into either test or test-slow', () => {
        const files = ['e2e', 'deploy', 'chaos', 'dashboard', 'bench', 'libraries'].flatMap((folder) => filesIn(`tests/${folder}`, '.test.mjs'));
        assert.deepEqual(missing([...files, lint[0], 'tests/clients/library_worker.test.mjs', 'build-address-undefined/unit/shm_test'], all).sort(), guards);
        assert.deepEqual([...quick, ...slow].sort(), [...new Set(all)].sort());
    });

    it('adds the real clients, the failover, the package and the released manual to test-slow in test-extended, each once', () => {
        const added = [...filesIn('tests/clients', '.test.mjs'), 'tests/failover/patroni.test.mjs', 'tests/package/run.sh', ...manual];
        assert.deepEqual([...extended].sort(), [...new Set([...slow, ...added])].sort());
    });

    it('leaves only the released manual and files of long.txt out of the short test-extended', (t) => {
        process.env.QUEEN_TEST_SHORT = '1';
        t.after(() => delete process.env.QUEEN_TEST_SHORT);
        const short = SUITES['test-extended']('').map(({ name }) => name);
        assert.deepEqual(missing(extended, [...short, ...lint]).sort(), [...manual, ...Object.values(leftOutOfShortForm(checkout)).flat()].sort());
        assert.deepEqual(missing(LONG_FILES, extended), []);
    });

    it('keeps in the short form the main routes, the readers, the models, the kills and the packages', () => {
        const kept = /\/(push|pop|ack|transaction|readers|chaos|failover|libraries|sql|unit)\/|_model|\/library_(?!monitoring)/;
        assert.deepEqual(LONG_FILES.filter((file) => kept.test(file) || isCrashTest(file)), []);
    });

    describe('in the short form, after a release', () => {
        const [long, second, third] = LONG_FILES, migration = 'sql/migrations/0001_first.sql';
        const tree = makeTree(['tests/pool', 'tests/lib'], { [long]: '', [second]: '', [third]: '', [migration]: '', 'sql/migrations/README.md': '',
            'tests/pool/long.txt': `${long}\n${second}\n${third}\n`, 'tests/pool/durations.txt': `70 ${long}\n70 ${second}\n10 ${third}\n` });
        const commit = 'git -c user.name=t -c user.email=t@localhost commit -qam t';
        const script = `const { BUILT_RELEASES } = await import('./tests/lib/release.mjs'), { leftOutOfShortForm } = await import('./tests/pool/short.mjs');
            console.log(JSON.stringify({ built: BUILT_RELEASES, ...leftOutOfShortForm('.') }));`;
        execFileSync('sh', ['-ec', `git init -q; git add .; ${commit}; git tag ${RELEASES.at(-1)}`], tree);

        function afterChange(change, env = { QUEEN_TEST_SHORT: '1' }) {
            const commands = `git reset -q --hard ${RELEASES.at(-1)}; git clean -qf; ${change}; node --input-type=module -e "$0"`;
            return JSON.parse(execFileSync('sh', ['-ec', commands, script], { ...tree, env: { ...tree.env, ...env } }));
        }

        it('leaves out a long file until it changes', () => {
            assert.deepEqual([':', `echo >>${long}`].map((change) => afterChange(change).unchanged), [[long, second, third], [second, third]]);
        });

        it('leaves out the long files that changed first, if there is no time for all', () => {
            const withoutTime = (...files) => afterChange(files.map((file) => `echo >>${file}`).join(`; ${commit}; `)).withoutTime;
            assert.deepEqual(withoutTime(third, long), []);
            assert.deepEqual(withoutTime(third, long, second), [long]);
            assert.deepEqual(withoutTime(second, long, third), [second]);
            assert.deepEqual(withoutTime(long, second, third), [long]);
        });

        it('builds older releases only for a new migration', () => {
            assert.deepEqual(afterChange('echo >>sql/migrations/README.md').built, [RELEASES.at(-1)]);
            assert.deepEqual(afterChange('touch sql/migrations/0002_second.sql').built, [RELEASES[0], RELEASES.at(-1)]);
            for (const env of [{}, { QUEEN_TEST_SHORT: '1', QUEEN_TEST_SOAK: '1' }]) assert.deepEqual(afterChange(':', env).built, RELEASES);
        });
    });

    it('has no test that builds a release of its own choice without skipUnlessBuilt()', () => {
        const choosesOne = new RegExp(`'(${RELEASES.join('|')})'`);
        const files = ['e2e', 'deploy'].flatMap((folder) => filesIn(`tests/${folder}`, '.test.mjs'));
        assert.deepEqual(files.filter((file) => {
            const text = fs.readFileSync(file, 'utf8');
            return /(import|build)Release\(/.test(text) && choosesOne.test(text) && !text.includes('skipUnlessBuilt(');
        }), []);
    });

    it('gives the other versions of PostgreSQL only SQL tests of bodies, and of the plans of push, pop and ack', () => {
        assert.deepEqual(missing(plans, filesIn('tests/sql', '.sql')), []);
        assert.deepEqual(missing(['bodies', 'push/push', 'plans', 'flat', 'message_cost'].map((name) => `tests/sql/${name}.sql`), plans),
            ['tests/sql/push/push.sql']);
    });

    it('runs in test exactly the listed files', () => {
        assert.deepEqual(SUITES.test().map((job) => job.source ?? job.name).sort(), [...QUICK_FILES].sort());
    });

    it('selects by a folder its own tests, and refuses a folder without any', () => {
        const sources = (folder) => fileJobs(path.resolve(folder)).map((job) => job.source ?? job.name).sort();
        for (const [folder, ending] of [['tests/sql', '.sql'], ['tests/sql/work', '.sql'], ['tests/e2e/pop', '.test.mjs'], ['tests/unit/base', '_test.c']]) {
            assert.deepEqual(sources(folder), filesIn(folder, ending).sort());
        }
        assert.throws(() => sources('sql/functions/pop'), /no tests in sql\/functions\/pop/);
    });

    it('builds the unit programs once for several selections', () => {
        assert.equal(new Set([...fileJobs(path.resolve('tests/unit/base')), ...SUITES.unit('unit')].map((job) => job.needs)).size, 1);
    });

    it('makes one job of the SQL tests in a database that the caller names, also in test', (t) => {
        process.env.QUEEN_TEST_DATABASE_URL = 'dbname=unused';
        t.after(() => delete process.env.QUEEN_TEST_DATABASE_URL);
        assert.equal(SUITES.test().filter((job) => job.suite === 'test-sql').length, 1);
        assert.deepEqual(fileJobs(path.resolve('tests/sql/pop')).map((job) => job.command), [['tests/sql/run.sh', ...filesIn('tests/sql/pop', '.sql').sort()]]);
    });

    it('names in the last line of test what it left out', () => {
        const tree = makeTree(['tests/pool', 'tests/lib'], { 'tests/pool/suites.mjs': 'export const SUITES = { test: () => [] }, fileJobs = null;' });
        assert.match(spawnSync('node', ['tests/pool/run.mjs', 'test'], tree).stdout, /\nleft out: the linters, .*make test-all.*\n$/);
    });
});

describe('.ci/run', () => {
    const runFailing = (pattern) => spawnSync('.ci/run', makeTree(['.ci'], { 'bin/make': `#!/bin/sh\ncase $1 in ${pattern}) echo "why $1"; exit 2 ;; esac\n` }));
    const steps = ({ stdout }) => stdout.match(/(?<=^-- make )[\w-]+/gm);

    it('runs all its steps even if some fail, and ends with the failures', () => {
        const [passing, failing] = ['none', 'test|test-sanitize'].map(runFailing);
        assert.deepEqual([passing.status, failing.status], [0, 1]);
        assert.deepEqual(steps(passing).slice(0, 2), ['test', 'test-extended']);
        assert.deepEqual(steps(failing), steps(passing));
        assert.match(failing.stdout, /why test\n.*\nwhy test-sanitize\nFAILED: make test\nFAILED: make test-sanitize SHORT=1\n$/);
    });

    it('asks for second runs, and ends with the files that needed one', () => {
        const make = '#!/bin/sh\n[ "$1 $QUEEN_TEST_SECOND_RUN" != "test 1" ] || echo "passed only in a second run: a"\n';
        assert.match(spawnSync('.ci/run', makeTree(['.ci'], { 'bin/make': make })).stdout, /\npassed only in a second run: a\nall steps passed\n$/);
    });

    it('prints the use of each part beside its budget, and passes over a budget', () => {
        const make = `#!/bin/sh
            [ $1 != test-extended ] || echo 'passed by suite (CPU seconds): lint 7/7 (12), test-sql 3/4 (31)'
            [ $1 != test ] || node -e 'while (process.cpuUsage().user < 1e6);'`;
        const budgets = '# a comment\n900 test\n900 test-extended\n20 test-extended/lint\n30 test-extended/test-sql\n';
        const { status, stdout } = spawnSync('.ci/run', makeTree(['.ci'], { 'bin/make': make, '.ci/budgets.txt': budgets }));
        assert.equal(status, 0);
        assert.match(stdout.replace(/ +/g, ' '),
            /\n test [1-9]\d* of 900\n test-extended \d+ of 900\n lint 12 of 20\n test-sql 31 of 30 over its budget\n all [1-9]\d* of 1800\nall steps passed\n$/);
    });

    it('has a budget for each step, and for each suite of test-extended but the manual', () => {
        const suites = [...new Set(SUITES['test-extended']('').filter((job) => job.suite !== 'manual').flatMap((job) => [job.suite, job.needs?.suite ?? job.suite]))];
        const parts = [...steps(runFailing('none')), ...suites.map((suite) => `test-extended/${suite}`)];
        assert.deepEqual(fs.readFileSync('.ci/budgets.txt', 'utf8').match(/(?<=^ *\d+ )\S+/gm).sort(), parts.sort());
    });

    it('runs each step whole for make test-release, two of them beside the others, and keeps their output', () => {
        // Each of the two ends only after a later step has.
        const make = `#!/bin/sh
            after() { for i in $(seq 600); do [ ! -e $1.done ] || return 0; sleep 0.1; done; exit 3; }
            echo "output of $*"
            case $1 in
            test-container) after test-postgres-versions; touch $1.done; exit 2 ;;
            test-systemd) [ -e test-extended.done ] && after test-postgres-versions || exit 3 ;;
            bench-guards) [ -e test-container.done ] && [ -e test-systemd.done ] || exit 3 ;;
            esac
            touch $1.done`;
        const tree = makeTree(['.ci', 'Makefile'], { 'bin/make': make, 'deploy/install-dependencies.sh': '#!/bin/sh\n' });
        const { stdout } = spawnSync('/usr/bin/make', ['-s', 'test-release'], tree);
        const all = ['bench-guards', 'test', 'test-container', 'test-extended', 'test-postgres-versions', 'test-sanitize', 'test-systemd'];
        assert.deepEqual(stdout.match(/(?<=^-- make ).*(?=: \d+ s)/gm).slice(-all.length).sort(), all);
        assert.match(stdout, /\nin all: \d+ s\n-- the end of make test-container\noutput of test-container\nFAILED: make test-container\n$/);
        for (const target of all) assert.equal(fs.readFileSync(`${tree.cwd}/build/test-logs/make-${target}.log`, 'utf8'), `output of ${target}\n`);
    });

    it('passes SIGTERM on to the running steps', async () => {
        const make = '#!/bin/sh\n[ $1 != test ] || exit 0\ntrap "touch $1.ended; kill \\$!" TERM\nsleep 60 &\ntouch $1.began\nwait\n';
        const tree = makeTree(['.ci'], { 'bin/make': make });
        const both = (state) => ['test-extended', 'test-container'].every((target) => fs.existsSync(`${tree.cwd}/${target}.${state}`));
        const script = spawn('.ci/run', ['release'], { ...tree, stdio: 'ignore' });
        await until(() => both('began'), 'the steps begin');
        script.kill('SIGTERM');
        await until(() => both('ended'), 'the steps end');
    });
});

describe('a test target leaves no server running', () => {
    // In place of each runner: it starts a daemon, and does not clean up.
    const runner = '#!/bin/sh\n(setsid sh -c \'echo $$ >pid.new; mv pid.new pid; exec sleep 600\' &)\nsleep 600\n';
    const runners = ['bin/node', ...['sanitize/run', 'package/run', 'package/boot', 'debian/run'].map((name) => `tests/${name}.sh`)];
    const rules = fs.readdirSync('tests').filter((name) => !/\.|node_modules/.test(name)).flatMap((name) => filesIn(`tests/${name}`, '.mk'));
    const tree = makeTree(['Makefile', 'deploy/install.mk', 'tests/pool', ...rules],
        { ...Object.fromEntries(runners.map((name) => [name, runner])), 'deploy/install-dependencies.sh': '#!/bin/sh\n' });
    const pidFile = path.join(tree.cwd, 'pid');
    const STOPS = { 'SIGTERM': (make) => make.kill('SIGTERM'), 'Ctrl-C': (make) => process.kill(-make.pid, 'SIGINT') };

    it('nor the shared memory of an instance', async (t) => {
        const instance = await startInstance({ workers: 1, up: false });
        t.after(() => instance.stop());
        const target = spawn('tests/pool/contained.sh', ['sh', '-c', 'deploy/queen.sh up >&2; echo up; sleep 600'], { env: instance.env });
        await once(target.stdout, 'data');
        const mapped = () => instance.pids().keeper.flatMap((pid) => fs.readFileSync(`/proc/${pid}/maps`, 'utf8').match(/\/dev\/shm\/queen\.\S+/) ?? []);
        const segment = await until(() => mapped()[0], 'the keeper has started');
        await quiet(instance); // a program that is still starting would make the segment again
        target.kill('SIGTERM');
        await once(target, 'exit');
        assert.deepEqual([instance.processes(), fs.existsSync(segment)], [[], false]);
    });

    for (const target of ['test', 'check', 'soak', ...['all', 'extended', 'e2e', 'clients', 'failover', 'sanitize', 'package', 'systemd', 'debian'].map((name) => `test-${name}`)]) {
        for (const [how, stop] of Object.entries(STOPS)) {
            it(`make ${target}, after ${how}`, async () => {
                fs.rmSync(pidFile, { force: true });
                const make = spawn('make', ['-o', 'all', '-o', 'test-tools', 'MAKE=true', target], { ...tree, detached: true, stdio: 'ignore' });
                const ended = once(make, 'exit');
                await until(() => fs.existsSync(pidFile), 'the daemon starts');
                const daemon = Number(fs.readFileSync(pidFile, 'utf8'));
                stop(make);
                await ended;
                const survives = fs.existsSync(`/proc/${daemon}`);
                if (survives) signal([daemon, -make.pid], 'SIGTERM');
                assert.equal(survives, false);
            });
        }
    }
});
