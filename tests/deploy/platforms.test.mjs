// Building on other systems than the one that runs the tests: without apt, with an old libcurl, compiler, Node or Python, and with a compiler that warns.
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

    it('a libcurl is refused only if it is older than 7.68', () => {
        const withVersion = (number) => {
            const include = fs.mkdtempSync(`${scratch}/include-`);
            fs.mkdirSync(`${include}/curl`);
            fs.writeFileSync(`${include}/curl/curl.h`, `#include_next <curl/curl.h>\n#undef LIBCURL_VERSION_NUM\n#define LIBCURL_VERSION_NUM ${number}\n`);
            return check([], { CFLAGS: `-I${include}` }).missing;
        };
        assert.deepEqual(withVersion('0x074300'), ["library libcurl with its header curl/curl.h, version 7.68 or later (Debian's libcurl4-openssl-dev)"]);
        assert.deepEqual(withVersion('0x074400'), []);
    });

    it('a missing compiler does not make every library look missing', () => {
        assert.deepEqual(check(['cc']), { status: 1, missing: ["program cc; the libraries cannot be checked without it (Debian's gcc)"] });
    });
});

/* A PATH on which these programs are scripts with the given text. */
function pathWith(scripts) {
    const bin = fs.mkdtempSync(`${scratch}/bin-`);
    for (const [name, text] of Object.entries(scripts)) fs.writeFileSync(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return `${bin}:${process.env.PATH}`;
}

const install = (purpose, PATH) => spawnSync(`${checkout}/deploy/install-dependencies.sh`, [purpose], { env: { PATH }, encoding: 'utf8' });

describe('the compiler', () => {
    const WITHOUT_C23 = 'case "$*" in *-std=c23*) exit 1 ;; esac';
    const chosen = (env) => run('make', ['-s', '-C', checkout, '--eval=compiler: ; @echo $(CC)', 'compiler'], { env });

    it('is cc if that accepts C23, and otherwise clang-22, unless CC names one', async () => {
        assert.equal(await chosen({ PATH: pathWith({ cc: '' }) }), 'cc\n');
        assert.equal(await chosen({ PATH: pathWith({ cc: WITHOUT_C23 }) }), 'clang-22\n');
        assert.equal(await chosen({ PATH: pathWith({ cc: WITHOUT_C23 }), CC: 'mine' }), 'mine\n');
    });

    it('is missing only where cc lacks C23', () => {
        // As an ordinary user, with every package but clang-22.
        const system = { 'id': 'echo 1000', 'dpkg-query': 'case "$*" in *clang-22) exit 1 ;; esac; echo installed' };
        assert.equal(install('run', pathWith({ ...system, cc: '' })).status, 0);
        assert.match(install('run', pathWith({ ...system, cc: WITHOUT_C23 })).stderr, /^Missing packages: clang-22$/m);
    });
});

describe('an older Node or Python', () => {
    const OLD = {
        node: `exec '${process.execPath}' --import 'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"24.9.0"})' "$@"`,
        python3: 'exit 1',
    };

    for (const [purpose, old, needed] of [
        ['quick', ['node', 'python3'], 'Node 26'],
        ['test', ['python3'], 'Python 3.15'],
        ['libraries', ['node', 'python3'], 'Node 26 and Python 3.15'],
    ]) {
        it(`is named in one line for the purpose ${purpose}`, () => {
            const { status, stdout, stderr } = install(purpose, pathWith(Object.fromEntries(old.map((name) => [name, OLD[name]]))));
            assert.deepEqual([status, stdout, stderr], [1, '', `This target needs ${needed} on the PATH; make run does not.\n`]);
        });
    }

    it('does not keep the broker from running', () => assert.equal(install('run', pathWith(OLD)).status, 0));
});

describe('the oldest libcurl', () => {
    it('has every name that the programs use', () => {
        const known = fs.readFileSync(new URL('libcurl_names.txt', import.meta.url), 'utf8').replace(/^#.*/gm, '').split(/\s+/);
        const used = fs.readdirSync(`${checkout}/app`, { recursive: true }).filter((file) => /\.[ch]$/.test(file))
            .flatMap((file) => fs.readFileSync(`${checkout}/app/${file}`, 'utf8').match(/\b(CURL|curl_)\w+/g) ?? []);
        assert.ok(used.includes('curl_multi_wakeup'));
        assert.deepEqual([...new Set(used)].filter((name) => !known.includes(name)), []);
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
