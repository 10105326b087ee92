// The project's own checks fail when they should.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { BODY_BEGIN, patchFunction } from '../lib/internals/patches.mjs';
import { RELEASES } from '../lib/release.mjs';

describe('checks', () => {
    const directory = fs.mkdtempSync(path.join(checkout, 'build', 'checks-'));
    const pool = path.join(checkout, 'tests/pool/run.mjs');
    const lint = (files, env) => run(process.execPath, [pool, 'lint'],
        { env: { ...process.env, QUEEN_TEST_LINT_FILES: files.join(' '), QUEEN_TEST_LINT_STAMPS: directory, QUEEN_TEST_LOGS: directory, ...env } });
    after(() => fs.rmSync(directory, { recursive: true }));

    function write(name, text) {
        fs.mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
        fs.writeFileSync(path.join(directory, name), text);
        return path.join(directory, name);
    }

    const withoutPhpcs = spawnSync('phpcs', ['--version']).error !== undefined && 'phpcs is not installed';
    for (const [name, text, finding, skip] of [
        ['format.h', 'int   x ;\n', /clang-format-violations/],
        ['null.c', 'int f(void)\n{\n    int *p = 0;\n    return *p;\n}\n', /NullDereference/],
        ['unquoted', '#!/bin/sh\nls $1\n', /SC2086/],
        ['weak.test.mjs', "import assert from 'node:assert';\nassert.ok(process.x >= 0);\n", /null >= 0 is true/],
        ['undefined.py', 'print(missing)\n', /F821/],
        ['long.py', `x = '${'x'.repeat(135)}'\n`, /E501 Line too long \(141 > 140/],
        ['sql/functions/long.sql', `${'-'.repeat(100)}\n${'-'.repeat(101)}\n`, /^(?![^]*long\.sql:1:)[^]*long\.sql:2: longer than 100 columns/],
        ['syntax.php', '<?php\n\necho (;\n', /Errors parsing/],
        ['loose.php', '<?php\n\necho 1;\n', /RequireStrictTypes/, withoutPhpcs],
        ['untyped.php', '<?php\n\nfunction f($x)\n{\n}\n\nclass C\n{\n    public $y;\n}\n', /Declared\.Return[^]*Declared\.Parameter[^]*Declared\.Property/, withoutPhpcs],
    ]) {
        it(`lint refuses ${name}`, { skip }, () => assert.rejects(lint([write(name, text)]), finding));
    }

    const fewLibraries = { lib: ['es5'], types: [], skipLibCheck: true };
    it('lint refuses an untyped example', () => {
        write('untyped.mjs', 'export const twice = (n) => 2 * n;\n');
        const project = { extends: path.join(checkout, 'docs/examples/tsconfig.json'), compilerOptions: fewLibraries, files: ['untyped.mjs'] };
        return assert.rejects(lint([write('tsconfig.json', JSON.stringify(project))]), /TS7006/);
    });

    const project = JSON.stringify({ compilerOptions: { checkJs: true, strict: true, ...fewLibraries } });
    for (const [change, files, changed, finding] of [
        ['the file', { 'a.py': 'print(1)\n' }, { 'a.py': 'print(missing)\n' }, /F821/],
        ['a header that a header includes', { 'a.c': '#include "a.h"\nint f(void)\n{\n    return 2 / N;\n}\n', 'a.h': '#include "b.h"\n', 'b.h': '#define N 1\n' },
            { 'b.h': '#define N 0\n' }, /DivideZero/],
        ['the configuration', { 'a.h': 'int x, y;\n' }, { '.clang-format': 'ColumnLimit: 7\n' }, /clang-format-violations/],
        ['a sourced script', { 'a.sh': '#!/bin/sh\n# shellcheck source-path=SCRIPTDIR\n. ./b.sh\necho "$word"\n', 'b.sh': 'word=1\n' }, { 'b.sh': ':\n' }, /SC2154/],
        ['the files of a project', { 'tsconfig.json': project, 'a.js': 'export const a = 1;\n' }, { 'b.js': 'export const b = (n) => n;\n' }, /TS7006/],
    ]) {
        it(`lint checks a file again only after a change of ${change}, and then until it passes`, async () => {
            const folder = path.basename(fs.mkdtempSync(path.join(directory, 'stamps-')));
            const writeAll = (texts) => Object.entries(texts).map(([name, text]) => write(`${folder}/${name}`, text));
            const [file] = writeAll(files);
            assert.match(await lint([file]), /^jobs: [12] passed/m);
            assert.match(await lint([file]), /^jobs: 0 passed/m);
            writeAll(changed);
            await assert.rejects(lint([file]), finding);
            await assert.rejects(lint([file]), finding);
        });
    }

    it('a short lint checks the files whose inputs differ from the release, and analyzes them unless only a header does', async () => {
        const cwd = fs.mkdtempSync(path.join(directory, 'short-'));
        const script = `import { lintJobs } from '${checkout}/tests/lint/jobs.mjs';
            const jobs = lintJobs(['a.c', 'b.c']).filter(({ name }) => name.startsWith('clang-tidy'));
            console.log(JSON.stringify(jobs.map(({ command }) => !command.includes('--checks=-clang-analyzer-*'))));`;
        const analyzedAfter = async (change, QUEEN_TEST_SHORT = '1') => JSON.parse(await run('sh', ['-ec', `${change}; node --input-type=module -e "$0"`, script],
            { cwd, env: { PATH: process.env.PATH, QUEEN_TEST_SHORT, QUEEN_TEST_SKIPPED: '/dev/null' } }));
        assert.deepEqual(await analyzedAfter(`mkdir -p tests/lint/Queen; touch tests/lint/exempt.txt .clang-tidy a.h b.c; echo '#include "a.h"' >a.c; git init -q`), [true, true]);
        assert.deepEqual(await analyzedAfter(`git add .; git -c user.name=t -c user.email=t@localhost commit -qm t; git tag ${RELEASES.at(-1)}`), []);
        assert.deepEqual(await analyzedAfter(':', ''), [true, true]);
        for (const [file, analyzed] of [['a.h', [false]], ['b.c', [true]], ['.clang-tidy', [true, true]]]) {
            assert.deepEqual(await analyzedAfter(`git checkout -q .; echo >>${file}`), analyzed, file);
        }
    });

    it('lint fails without a linter', async () => {
        const PATH = fs.mkdtempSync(path.join(directory, 'path-'));
        await run('sh', ['-c', 'for name in make pg_config sh; do ln -s "$(command -v $name)" "$0"; done', PATH]);
        await assert.rejects(lint([write('any.h', '')], { PATH }), /clang-format-22 is not installed/);
    });

    for (const [source, cause, makeHistory] of [
        ['a source archive', 'this is not a git clone', ':'],
        ['a shallow clone', 'this clone is shallow', 'git init -q && git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m t && git rev-parse HEAD >.git/shallow'],
    ]) {
        it(`in ${source}, the tests of old releases say why they are skipped, and CI fails`, async (t) => {
            const tree = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-source-'));
            t.after(() => fs.rmSync(tree, { recursive: true }));
            for (const part of ['.ci', 'tests/lib', 'tests/lint', 'tests/manual', 'tests/pool', 'tests/e2e/system']) {
                fs.cpSync(path.join(checkout, part), path.join(tree, part), { recursive: true });
            }
            // The tree has no programs from which the pool could make a cluster.
            fs.writeFileSync(path.join(tree, 'upgrade.mjs'), "import './tests/e2e/system/upgrade.test.mjs';\n");
            fs.writeFileSync(path.join(tree, 'Makefile'), 'test: ; node tests/pool/run.mjs upgrade.mjs\n');
            const inTree = (command) => run('sh', ['-c', command], { cwd: tree, env: { PATH: process.env.PATH } });
            await inTree(makeHistory);
            assert.match(await inTree('make -s test'), new RegExp(`jobs: 1 passed, 0 failed.*\\n(skipped: the upgrade test needs commit \\w+, but ${cause}.*\\n){${RELEASES.length}}$`));
            await assert.rejects(inTree('.ci/run'), new RegExp(`FAILED: .*upgrade[^]*${cause}`));
        });
    }

    it('the patch of an SQL function fails unless its pattern matches once', async () => {
        const patch = (text) => patchFunction({ psql: async () => text }, 'f', BODY_BEGIN, () => '');
        await assert.rejects(patch('-- begin\n'), /cannot patch queen\.f: .* matches 0 times/);
        await assert.rejects(patch('begin\nbegin\n'), /matches 2 times/);
    });

    it('undefined behaviour ends a sanitized program', async () => {
        const source = write('overflow.c', 'int main(void) { volatile int n = 2147483647; n = n + 1; return 0; }\n');
        const program = path.join(directory, 'overflow');
        await run('make', ['-s', '-C', checkout, 'SANITIZE=address,undefined', `--eval=probe: ; $(CC) $(CFLAGS) -o '${program}' '${source}'`, 'probe']);
        await assert.rejects(run(program, []), /signed integer overflow/);
    });
});
