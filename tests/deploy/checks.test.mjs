// The project's own checks fail when they should.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { RELEASES } from '../lib/release.mjs';

describe('checks', () => {
    const directory = fs.mkdtempSync(path.join(checkout, 'build', 'checks-'));
    const lint = path.join(checkout, 'tests/lint/lint.sh');
    after(() => fs.rmSync(directory, { recursive: true }));

    function write(name, text) {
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
        ['long.py', `x = '${'x'.repeat(135)}'\n`, /E501 line too long \(141 > 140/],
        ['syntax.php', '<?php\n\necho (;\n', /Errors parsing/],
        ['loose.php', '<?php\n\necho 1;\n', /RequireStrictTypes/, withoutPhpcs],
        ['untyped.php', '<?php\n\nfunction f($x)\n{\n}\n\nclass C\n{\n    public $y;\n}\n', /Declared\.Return[^]*Declared\.Parameter[^]*Declared\.Property/, withoutPhpcs],
    ]) {
        it(`lint refuses ${name}`, { skip }, () => assert.rejects(run(lint, [write(name, text)]), finding));
    }

    it('lint refuses an untyped example', () => {
        write('untyped.mjs', 'export const twice = (n) => 2 * n;\n');
        const project = { extends: path.join(checkout, 'docs/examples/tsconfig.json'), files: ['untyped.mjs'] };
        return assert.rejects(run(lint, [write('tsconfig.json', JSON.stringify(project))]), /TS7006/);
    });

    it('lint fails without a linter', () => assert.rejects(run(lint, [], { env: { PATH: directory } }), /clang-format is not installed/));

    for (const [source, cause, makeHistory] of [
        ['a source archive', 'this is not a git clone', ':'],
        ['a shallow clone', 'this clone is shallow', 'git init -q && git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m t && git rev-parse HEAD >.git/shallow'],
    ]) {
        it(`in ${source}, the tests of old releases say why they are skipped, and CI fails`, async (t) => {
            const tree = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-source-'));
            t.after(() => fs.rmSync(tree, { recursive: true }));
            for (const part of ['.ci', 'deploy/run-tests.sh', 'tests/lib', 'tests/compat', 'tests/e2e/system']) {
                fs.cpSync(path.join(checkout, part), path.join(tree, part), { recursive: true });
            }
            fs.writeFileSync(path.join(tree, 'Makefile'),
                'test: ; deploy/run-tests.sh upgrade\nupgrade: ; node --test tests/e2e/system/upgrade.test.mjs\n');
            const inTree = (command) => run('sh', ['-c', command], { cwd: tree, env: { PATH: process.env.PATH } });
            await inTree(makeHistory);
            assert.match(await inTree('make -s test'), new RegExp(`upgrade +passed .*\\n(skipped: the upgrade test needs commit \\w+, but ${cause}.*\\n){${RELEASES.length}}$`));
            assert.match(await inTree('node tests/compat/run.mjs'), new RegExp(`^skipped: .* but ${cause}`));
            await assert.rejects(inTree('.ci/run'), new RegExp(`${cause}[^]*upgrade +FAILED`));
        });
    }

    it('undefined behaviour ends a sanitized program', async () => {
        const source = write('overflow.c', 'int main(void) { volatile int n = 2147483647; n = n + 1; return 0; }\n');
        const program = path.join(directory, 'overflow');
        await run('make', ['-s', '-C', checkout, 'SANITIZE=address,undefined', `--eval=probe: ; $(CC) $(CFLAGS) -o '${program}' '${source}'`, 'probe']);
        await assert.rejects(run(program, []), /signed integer overflow/);
    });
});
