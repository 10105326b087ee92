// What make soak selects, when it ends, and what it prints.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { SUITES } from '../pool/suites.mjs';

process.chdir(checkout);

it('selects only the tests that have a long form', () => {
    delete process.env.QUEEN_TEST_DATABASE_URL;
    const selected = SUITES.soak('soak').map(({ name }) => path.basename(name).replace(/^\d+_|\..*/g, ''));
    const long = ['queue_model', 'options', 'kill', 'privileges', 'local_queue', 'board_model_test', 'work_model'];
    assert.deepEqual([...long, 'pop', 'soak', 'shm_test', 'replica_identity'].filter((name) => selected.includes(name)), long);
});

describe('make soak', () => {
    const tree = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-soak-'));
    after(() => fs.rmSync(tree, { recursive: true }));
    const LONG = 'tests/long.test.mjs';
    const SEEDED = ['tests/e2e/a/a_model.test.mjs', 'tests/e2e/b/b_model.test.mjs', 'tests/e2e/system/differential.test.mjs', 'tests/chaos/a_ledger.test.mjs'];
    const TEST = `import fs from 'node:fs';
        const { env } = process, file = import.meta.filename.slice(process.cwd().length + 1), seed = env.QUEEN_TEST_SEED ?? env.QUEEN_LEDGER_SEED;
        fs.appendFileSync('runs', JSON.stringify({ file, seed, isLong: Boolean(env.QUEEN_TEST_SOAK) }) + '\\n');
        if (file === env.FAILING) {
            console.log(Array.from({ length: 5000 }, (_, i) => 'step ' + i).slice(-(env.QUEEN_TEST_HISTORY ?? 30)).join('\\n'));
            process.exitCode = 1;
        }`;
    for (const name of ['Makefile', 'deploy/install.mk', 'tests/e2e/soak.mk', 'tests/pool', 'tests/lib']) fs.cpSync(name, path.join(tree, name), { recursive: true });
    for (const [name, text] of Object.entries({
        ...Object.fromEntries([LONG, ...SEEDED, 'tests/e2e/a/plain.test.mjs'].map((file) => [file, TEST])),
        'tests/pool/suites.mjs': `export const fileJobs = (name) => [{ name, suite: 'files', command: ['node', name] }], SUITES = { soak: () => fileJobs('${LONG}') };`,
        // On the pool's clock, each test takes ten minutes.
        'clock.mjs': "import fs from 'node:fs'; process.uptime = () => 600 * (fs.readFileSync('runs', 'utf8').split('\\n').length - 1);",
    })) {
        fs.mkdirSync(path.dirname(path.join(tree, name)), { recursive: true });
        fs.writeFileSync(path.join(tree, name), text);
    }

    function run(command) {
        const runs = path.join(tree, 'runs'), env = { PATH: process.env.PATH, QUEEN_TEST_JOBS: '1', NODE_OPTIONS: `--import=${tree}/clock.mjs` };
        fs.writeFileSync(runs, '');
        const result = spawnSync('sh', ['-c', command], { cwd: tree, env, encoding: 'utf8' });
        return { ...result, runs: fs.readFileSync(runs, 'utf8').split('\n').filter(Boolean).map((line) => JSON.parse(line)) };
    }
    const soak = (variables = '') => run(`make -s -o all -o test-tools soak ${variables}`);
    const files = ({ runs }) => runs.map(({ file }) => file);

    it('runs the long forms with their own seeds, and then random seeds until 30 minutes have passed', () => {
        const result = soak('QUEEN_TEST_SEED=5');
        assert.equal(result.status, 0, result.stdout + result.stderr);
        assert.deepEqual(files(result), [LONG, ...SEEDED.slice(0, 2)]);
        assert.deepEqual(result.runs.map(({ isLong, seed }) => [isLong, Boolean(seed)]), [[true, false], [false, true], [false, true]]);
        assert.doesNotMatch(result.stdout, /no random seed/);
    });

    it('takes a longer time, gives each file its turn, and prints each seed when it starts and ends', () => {
        const result = soak('MINUTES=90'), seeds = result.runs.slice(1).map(({ seed }) => seed);
        assert.deepEqual(files(result), [LONG, ...SEEDED, ...SEEDED]);
        assert.ok(new Set(seeds).size > SEEDED.length);
        for (const event of ['started', 'passed']) assert.deepEqual(result.stdout.match(new RegExp(`(?<=${event}: \\w+_SEED=)\\d+`, 'g')), seeds);
    });

    it('finishes the long forms when the time is up, and says that no seed ran', () => {
        const result = soak('MINUTES=0');
        assert.deepEqual([result.status, files(result)], [0, [LONG]]);
        assert.match(result.stdout, /\nno random seed ran: .*\n$/);
    });

    it('fails after a long form has failed, but still runs the seeds', () => {
        const result = soak(`FAILING=${LONG}`);
        assert.deepEqual([result.status, files(result)], [2, [LONG, ...SEEDED.slice(0, 2)]]);
    });

    it('fails after a seed has failed, and prints its whole history and a command that repeats it', () => {
        const { status, stdout, runs } = soak(`FAILING=${SEEDED[0]}`);
        assert.deepEqual([status, runs.length], [2, 3]);
        assert.match(stdout, /^step 0$[^]*^step 4999$/m);
        assert.deepEqual(run(/^FAILED: (.*), after/m.exec(stdout)[1]).runs, [runs[1]]);
    });

    it('refuses a time that is no number, before any test', () => {
        const { status, stderr, runs } = soak('MINUTES=2h');
        assert.deepEqual([status, runs], [2, []]);
        assert.match(stderr, /MINUTES must be a number/);
    });
});
