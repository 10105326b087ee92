// Building on other systems than the one that runs the tests: without apt, and with a compiler that warns.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const scratch = scratchDirectory();
after(() => fs.rmSync(scratch, { recursive: true }));

describe('without apt', () => {
    /* Runs the check with every program of this machine but apt, dpkg and the hidden ones. */
    function check(hidden, env = {}) {
        const bin = fs.mkdtempSync(`${scratch}/bin-`);
        for (const name of fs.readdirSync('/usr/bin')) {
            if (!/^(apt|dpkg)/.test(name) && !hidden.includes(name)) fs.symlinkSync(`/usr/bin/${name}`, `${bin}/${name}`);
        }
        const { status, stderr } = spawnSync(`${checkout}/deploy/install-dependencies.sh`, ['run'], { env: { PATH: bin, ...env }, encoding: 'utf8' });
        return { status, missing: stderr.split('\n').slice(1, -1).map((line) => line.trim()) };
    }

    it('a complete system passes', () => assert.deepEqual(check([]), { status: 0, missing: [] }));

    it('missing libraries and programs are named, and only those', () => {
        // Without pg_config, Debian's libpq-fe.h is not found.
        fs.writeFileSync(`${scratch}/libzstd.so`, 'INPUT(-lnowhere)');
        assert.deepEqual(check(['pg_config', 'spawn-fcgi'], { LDFLAGS: `-L${scratch}` }), {
            status: 1,
            missing: [
                "library libpq with its header libpq-fe.h (Debian's libpq-dev)",
                "library libzstd with its header zstd.h (Debian's libzstd-dev)",
                "program spawn-fcgi (Debian's spawn-fcgi)",
            ],
        });
    });

    it('a missing compiler does not make every library look missing', () => {
        assert.deepEqual(check(['cc']), { status: 1, missing: ["program cc; the libraries cannot be checked without it (Debian's gcc)"] });
    });
});

describe('a compiler warning', () => {
    it("stops a developer's build, also after a user's build has passed it", async () => {
        const tree = `${scratch}/tree`;
        fs.mkdirSync(tree);
        fs.copyFileSync(`${checkout}/Makefile`, `${tree}/Makefile`);
        fs.writeFileSync(`${tree}/warns.c`, 'int f(void) { int unused; return 0; }\n');
        // The object is the first goal, and the other goal is taken as done.
        const build = (goal) => run('make', ['-C', tree, `--old-file=${goal}`, 'build/warns.o', goal], { env: { PATH: process.env.PATH } });
        for (const goal of ['run', 'up', 'all']) {
            fs.rmSync(`${tree}/build`, { recursive: true, force: true });
            await build(goal);
        }
        for (const goal of ['test', 'check', 'unit']) await assert.rejects(build(goal), /-Werror=unused-variable/);
    });
});
