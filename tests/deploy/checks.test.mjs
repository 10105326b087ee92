// The project's own checks fail when they should.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';

describe('checks', () => {
    const directory = fs.mkdtempSync(path.join(checkout, 'build', 'checks-'));
    const lint = path.join(checkout, 'tests/lint/lint.sh');
    after(() => fs.rmSync(directory, { recursive: true }));

    function write(name, text) {
        fs.writeFileSync(path.join(directory, name), text);
        return path.join(directory, name);
    }

    for (const [name, text, finding] of [
        ['format.h', 'int   x ;\n', /clang-format-violations/],
        ['null.c', 'int f(void)\n{\n    int *p = 0;\n    return *p;\n}\n', /NullDereference/],
        ['unquoted', '#!/bin/sh\nls $1\n', /SC2086/],
        ['weak.test.mjs', "import assert from 'node:assert';\nassert.ok(process.x >= 0);\n", /null >= 0 is true/],
    ]) {
        it(`lint refuses ${name}`, () => assert.rejects(run(lint, [write(name, text)]), finding));
    }

    it('lint fails without a linter', () => assert.rejects(run(lint, [], { env: { PATH: directory } }), /clang-format is not installed/));

    it('undefined behaviour ends a sanitized program', async () => {
        const source = write('overflow.c', 'int main(void) { volatile int n = 2147483647; n = n + 1; return 0; }\n');
        const program = path.join(directory, 'overflow');
        await run('make', ['-s', '-C', checkout, 'SANITIZE=address,undefined', `--eval=probe: ; $(CC) $(CFLAGS) -o '${program}' '${source}'`, 'probe']);
        await assert.rejects(run(program, []), /signed integer overflow/);
    });
});
