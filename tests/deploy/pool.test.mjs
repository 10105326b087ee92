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
import { testFileJob } from '../pool/test_files.mjs';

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

    it('starts further tests only while the CPU has time to spare, one for each sample and up to a limit', { skip: (CORES < 2 || CORES > 8) && 'the limits meet' }, (t) => {
        let busy = 0, idle = 0, now = 0;
        for (const name of ['QUEEN_TEST_JOBS', 'QUEEN_TEST_LANES']) delete process.env[name];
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

    it('gives a core each to the tests that kill, freeze or wait for a deadline', (t) => {
        const files = ['chaos/kill', 'e2e/system/frozen_host', 'e2e/core/stall', 'e2e/push/push'];
        const jobs = files.map((name) => testFileJob(`${checkout}/tests/${name}.test.mjs`, [], 'files'));
        assert.deepEqual(jobs.map((job) => job.needsCore), [true, true, true, false]);
        for (const name of ['QUEEN_TEST_JOBS', 'QUEEN_TEST_LANES']) delete process.env[name];
        const capacity = new Capacity(), [killing, , , plain] = jobs, allButOne = Array(CORES - 1).fill(killing);
        t.mock.method(capacity, 'admits', () => true);
        const admitted = (...others) => [killing, plain].map((job) => capacity.admitsJob(job, [...allButOne, ...others]));
        assert.deepEqual([admitted(), admitted(plain), admitted(killing)], [[true, true], [false, true], [false, false]]);
    });

    it('starts the tests that need a core first, then long ones, and those that share instances last', () => {
        const long = 'tests/deploy/lifecycle.test.mjs';
        const order = [{ name: 'new', needsCore: true }, { name: long }, { name: 'new', instance: 'own' }, { name: long, instance: 'shared' }, { name: 'new', instance: 'shared' }];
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
