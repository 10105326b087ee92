// The pool that runs the tests: what it prints, and that it leaves nothing running.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, describe, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { Capacity, CORES, LEAST, SAMPLE_MS } from '../pool/capacity.mjs';
import { inStartOrder } from '../pool/durations.mjs';
import { getsSecondRun } from '../pool/second_run.mjs';

describe('the pool of jobs', () => {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-pool-'));
    after(() => fs.rmSync(directory, { recursive: true }));

    function testFile(name, body) {
        const file = path.join(directory, `${name}.test.mjs`);
        fs.writeFileSync(file, `import assert from 'node:assert/strict'; import { before, describe, it } from 'node:test';\n${body}\n`);
        return file;
    }

    function startPool(files, env) {
        const child = spawn(process.execPath, [path.join(checkout, 'tests/pool/run.mjs'), ...files],
            { env: { ...process.env, V: '', QUEEN_TEST_LOGS: directory, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });
        return { child, ended: Promise.all([once(child, 'exit'), text(child.stdout)]).then(([[code], output]) => ({ code, output })) };
    }

    /* A file that starts a daemon in a session of its own, freezes it and then does `rest`. */
    function withDaemon(name, rest) {
        const pidFile = path.join(directory, `${name}.pid`);
        const file = testFile(name, `import { spawn } from 'node:child_process'; import fs from 'node:fs';
            const daemon = spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
            daemon.unref();
            daemon.kill('SIGSTOP');
            fs.writeFileSync('${pidFile}.new', String(daemon.pid));
            fs.renameSync('${pidFile}.new', '${pidFile}');
            ${rest}`);
        return { file, started: () => fs.existsSync(pidFile), isGone: () => !fs.existsSync(`/proc/${Number(fs.readFileSync(pidFile, 'utf8'))}`) };
    }
    const FOREVER = 'setInterval(() => {}, 1000);';

    it('runs a file of SQL tests', async () => {
        const { output } = await startPool([path.join(checkout, 'tests/sql/replica_identity.sql')], { V: '1' }).ended;
        assert.match(output, /Result: PASS[^]*^jobs: 1 passed, 0 failed/m);
    });

    it('runs a folder of SQL tests', async () => {
        const folder = path.join(checkout, 'tests/sql/sqs');
        const { output } = await startPool([folder]).ended;
        assert.match(output, new RegExp(`^jobs: ${fs.readdirSync(folder).length} passed, 0 failed`, 'm'));
    });

    it('has a runner of SQL tests that takes folders and files, and refuses a name that does not exist', () => {
        const run = (...names) => execFileSync('tests/sql/run.sh', names, { cwd: checkout, encoding: 'utf8', stdio: 'pipe' });
        assert.match(run('letters', 'tests/sql/replica_identity.sql'), /^letters\/causes\.sql .*ok$[^]*^replica_identity\.sql .*ok$[^]*^Result: PASS/m);
        assert.throws(() => run('letters', 'absent'), /absent: No such file/);
    });

    it('runs the tests of a folder and of those below it, and no other file', async () => {
        fs.mkdirSync(path.join(directory, 'folder/inner'), { recursive: true });
        for (const name of ['folder/upper', 'folder/inner/lower', 'folder_beside']) testFile(name, "it('passes', () => {});");
        for (const name of ['helper.mjs', 'fixture.sql']) fs.writeFileSync(path.join(directory, 'folder', name), 'no test');
        const { code, output } = await startPool([path.join(directory, 'folder')]).ended;
        assert.equal(code, 0, output);
        assert.match(output, /^jobs: 2 passed, 0 failed/m);
    });

    it('ends its output with the name, location and message of each failure, and prints only the progress of what passes', async () => {
        const { code, output } = await startPool([
            testFile('wrong', "it('adds up', () => assert.equal(1 + 1, 3)); it('is long', () => assert.fail('line\\n'.repeat(500)));"),
            testFile('hook', "describe('set up', () => { before(() => { throw new Error('no server'); }); it('never runs', () => {}); });"),
            testFile('crash', "throw new Error('cannot load');"),
            testFile('right', "it('is quiet', () => console.log('noise'));"),
        ]).ended;
        assert.equal(code, 1);
        const end = output.slice(output.lastIndexOf('=====\n'));
        assert.ok(end.split('\n').length < 40, end);
        for (const expected of [/adds up \(.*wrong\.test\.mjs:2\)\n.*\n +2 !== 3/, /no server/, /cannot load/, /^jobs: 1 passed, 3 failed.*\n$/m]) assert.match(end, expected);
        assert.match(output, /^\[[1-4]\/4\] passed: .*right\.test\.mjs/m);
        assert.doesNotMatch(output, /noise|is quiet/);
    });

    const TIME_OUT = "it('tries', () => until(() => !fails, text, 0));";

    /* Runs files that each fail so many times. `events` has a name for each start and end. */
    async function runFailing(failures, env, tests = TIME_OUT) {
        const log = path.join(fs.mkdtempSync(path.join(directory, 'runs-')), 'events');
        const files = Object.entries(failures).map(([name, times]) => testFile(name, `import fs from 'node:fs';
            const note = () => fs.appendFileSync('${log}', '${name} ');
            note();
            process.on('exit', note);
            const run = fs.readFileSync('${log}', 'utf8').split('${name} ').length / 2;
            const fails = run <= ${times}, text = '${name} in run ' + run;
            import { until } from '${checkout}/tests/lib/wait.mjs';
            ${tests}`));
        return { ...await startPool(files, env).ended, events: fs.readFileSync(log, 'utf8').trim().split(' ') };
    }
    const SECOND_RUN = { QUEEN_TEST_SECOND_RUN: '1' };

    it('runs each file that timed out once more, alone, and prints and keeps both results', async () => {
        const { code, output, events } = await runFailing({ one: 1, two: 1, good: 0 }, SECOND_RUN);
        assert.equal(code, 0, output);
        assert.match(events.slice(6).join(), /^(one,one,two,two|two,two,one,one)$/);
        assert.match(output, /^passed only in a second run: FAILED: .*one\.test\.mjs.*one in run 1$[^]*^jobs: 3 passed, 0 failed/m);
        assert.equal(fs.readdirSync(directory).filter((name) => /-one\.test\.mjs.*log$/.test(name)).length, 2);
    });

    it('fails if the second run fails too, and makes no third', async () => {
        const { code, output, events } = await runFailing({ twice: 2 }, SECOND_RUN);
        assert.deepEqual([code, events.length], [1, 4]);
        assert.match(output, /twice in run 1[^]*FAILED in its second run too[^]*twice in run 2[^]*^jobs: 0 passed, 1 failed/m);
    });

    it('makes no second run by default, nor of a model test', async () => {
        for (const { code, events } of [await runFailing({ once: 1 }), await runFailing({ kv_model: 1 }, SECOND_RUN)]) assert.deepEqual([code, events.length], [1, 2]);
    });

    for (const [what, tests] of Object.entries({
        'a wrong value': "it('counts', () => assert.equal(fails ? 2 : 1, 1));",
        'a wrong value beside a time-out': `${TIME_OUT} it('counts', () => assert.ok(!fails));`,
        'an exception outside the tests': "if (fails) throw new Error('no server');",
        'a test process that crashes after a time-out': `${TIME_OUT} process.on('exit', () => fails && process.kill(process.pid, 'SIGSEGV'));`,
        'a time-out after a crash of the broker': `import { useQueen } from '${checkout}/tests/lib/queen.mjs';
            describe('a broker', () => {
                const c = useQueen({ workers: 1 });
                before(async () => {
                    process.kill(c.instance.pids().worker[0], 'SIGSEGV');
                    await until(() => c.instance.log('worker').includes('ended with signal'), 'the pool notices');
                });
                ${TIME_OUT}
            });`,
    })) {
        it(`makes no second run after ${what}`, async () => {
            const { code, output, events } = await runFailing({ first: 1 }, SECOND_RUN, tests);
            assert.deepEqual([code, events.length], [1, 2], output);
        });
    }

    it('makes no second run of what looks for rare failures, nor of a linter', (t) => {
        Object.assign(process.env, SECOND_RUN);
        t.after(() => delete process.env.QUEEN_TEST_SECOND_RUN);
        const again = (name, output = '', background = false) => getsSecondRun({ job: { name, background }, output, hung: true }, []);
        const files = ['e2e/system/queue_model', 'clients/sqs_ledger', 'chaos/kill', 'failover/patroni', 'e2e/system/frozen_host', 'e2e/ctl/work_faults',
            'e2e/push/push_failures', 'e2e/system/rolling_upgrade', 'e2e/pop/pop'];
        assert.deepEqual(files.filter((name) => again(`tests/${name}.test.mjs`)), ['e2e/pop/pop']);
        assert.deepEqual(['tests/sql/work/work_model.sql', 'build/unit/board_model_test', 'build/unit/ctl_test'].map((name) => again(name)), [false, false, true]);
        assert.deepEqual([again('build/unit/ctl_test', '[  FAILED  ] counts'), again('tests/sql/ack/filing_and_renewal.sql', '# Failed test 3')], [false, false]);
        assert.deepEqual([again('build/unit/ctl_test', '==1==ERROR: AddressSanitizer: heap-use-after-free'), again('eslint', '', true)], [false, false]);
    });

    it('starts further tests only while the CPU has time to spare, one for each sample and up to a limit', { skip: (CORES < 2 || CORES > 8) && 'the limits meet' }, (t) => {
        let busy = 0, idle = 0, now = 0;
        delete process.env.QUEEN_TEST_JOBS;
        t.mock.method(fs, 'readFileSync', () => `cpu  ${busy} 0 0 ${idle} 0 0 0 0\ncpu0\n`);
        t.mock.method(performance, 'now', () => now);
        const capacity = new Capacity();
        const admitsAfter = (idlePercent, running) => {
            [busy, idle, now] = [busy + 100 - idlePercent, idle + idlePercent, now + SAMPLE_MS];
            return capacity.admits(running);
        };
        assert.deepEqual([admitsAfter(0, LEAST - 1), admitsAfter(1, LEAST), admitsAfter(50, LEAST)], [true, false, true]);
        assert.equal(capacity.admits(LEAST), false);
        assert.equal(admitsAfter(100, 3 * CORES), false);
    });

    it('starts long tests first, and those that share instances last', () => {
        const long = 'tests/deploy/lifecycle.test.mjs';
        const order = [{ name: long }, { name: 'new', instance: 'own' }, { name: long, instance: 'shared' }, { name: 'new', instance: 'shared' }];
        assert.deepEqual(inStartOrder([...order].reverse()), order);
    });

    it('runs its jobs under the batch scheduling policy', async () => {
        const file = testFile('policy', `import { execFileSync } from 'node:child_process';
            assert.match(execFileSync('chrt', ['--pid', String(process.pid)], { encoding: 'utf8' }), /SCHED_BATCH/);`);
        execFileSync('chrt', ['--other', '--pid', '0', String(process.pid)]); // this file may be a job itself
        const { code, output } = await startPool([file]).ended;
        assert.equal(code, 0, output);
    });

    it('ends what a passing job has left running', async () => {
        const daemon = withDaemon('leaves', '');
        assert.equal((await startPool([daemon.file]).ended).code, 0);
        assert.ok(daemon.isGone());
    });

    it('ends a job that hangs, and fails', async () => {
        const { code, output } = await startPool([testFile('hangs', FOREVER)], { QUEEN_TEST_JOB_SECONDS: '0.5' }).ended;
        assert.equal(code, 1);
        assert.match(output, /HUNG, ended: .*hangs\.test\.mjs/);
    });

    for (const signal of ['SIGINT', 'SIGKILL']) {
        it(`leaves nothing running after ${signal}`, async () => {
            const daemon = withDaemon(signal, FOREVER);
            const { child, ended } = startPool([daemon.file], { TMPDIR: directory });
            await until(daemon.started, 'the daemon starts');
            child.kill(signal);
            assert.notEqual((await ended).code, 0);
            await until(daemon.isGone, 'the daemon ends');
        });
    }
});
