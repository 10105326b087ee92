// make test-compat runs the released files that differ from today's, or whose helpers do.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { releasedTests, selectTests } from '../compat/selection.mjs';
import { shortName } from '../compat/verdict.mjs';
import { checkout } from '../lib/instance.mjs';
import { RELEASES, skipWithout } from '../lib/release.mjs';

const RELEASE = {
    'tests/e2e/push.test.mjs': "import '../lib/queen.mjs'; import '../lib/internals/rows.mjs'; run('deploy/queen.sh');",
    'tests/e2e/ctl/work.test.mjs': "read(new URL('words.txt', import.meta.url)); read(`${checkout}/app/routes.c`);",
    'tests/e2e/recipes.test.mjs': 'read(`docs/recipes/${name}.md`);',
    'tests/e2e/system/standby.test.mjs': "import '../../lib/queen.mjs';",
    'tests/e2e/push/paced_cost.test.mjs': '',
    'tests/e2e/system/queue_model.test.mjs': '',
    'tests/clients/library_python.test.mjs': 'run(`${checkout}/app/clients/python:${checkout}/tests/clients/libraries`);',
    'tests/lib/queen.mjs': "import './wait.mjs'; // see docs/api.md",
    'tests/lib/wait.mjs': "import './queen.mjs';",
    ...Object.fromEntries(['tests/lib/internals/rows.mjs', 'tests/e2e/ctl/words.txt', 'app/routes.c', 'deploy/queen.sh', 'docs/api.md',
        'docs/recipes/mail.md', 'tests/clients/libraries/test_client.py', 'app/clients/python/client.py'].map((name) => [name, ''])),
};
const TESTS = Object.keys(RELEASE).filter((name) => name.endsWith('.test.mjs'));
const COMMIT = 'git add -A; git -c user.name=t -c user.email=t@localhost commit -qm t';

for (const [what, change, expected, options = {}] of [
    ['no change', ':', []],
    ['a changed test', 'echo >>tests/e2e/push.test.mjs', ['push']],
    ['a renamed test', `git mv tests/e2e/push.test.mjs tests/e2e/send.test.mjs; ${COMMIT}`, ['push']],
    ['a change that a patch makes too', 'echo | tee -a tests/lib/wait.mjs ../tree/tests/lib/wait.mjs', []],
    ["a helper's helper", 'echo >>tests/lib/wait.mjs', ['push', 'system/standby']],
    ['data beside a test', 'echo >>tests/e2e/ctl/words.txt', ['ctl/work']],
    ['source that a test reads', 'echo >>app/routes.c', ['ctl/work']],
    ['a deleted page of the manual', 'rm docs/recipes/mail.md', ['recipes']],
    ["a case of a package's test", 'echo >>tests/clients/libraries/test_client.py', ['tests/clients/library_python']],
    ['files that no test takes from the release', 'echo | tee -a app/clients/python/client.py deploy/queen.sh tests/lib/internals/rows.mjs docs/api.md', []],
    ['ALL=1', ':', TESTS.map(shortName), { all: true }],
    ['ALL=1 before a later release', `echo >>tests/lib/wait.mjs; ${COMMIT}; rm -r docs`, ['push', 'system/standby'], { all: true, next: 'HEAD' }],
    ['SHORT=1', 'rm -r tests', ['push', 'ctl/work', 'recipes', 'system/queue_model', 'tests/clients/library_python'], { short: true }],
]) {
    it(`${what} selects ${expected.join(', ') || 'nothing'}`, (t) => {
        const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-selection-'));
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        for (const [name, text] of Object.entries(RELEASE)) {
            fs.mkdirSync(path.dirname(`${cwd}/tree/${name}`), { recursive: true });
            fs.writeFileSync(`${cwd}/tree/${name}`, text);
        }
        execFileSync('sh', ['-ec', `cp -r tree checkout; cd checkout; git init -q; ${COMMIT}; git tag released; ${change}`], { cwd });
        assert.deepEqual(selectTests(TESTS, { checkout: `${cwd}/checkout`, release: 'released', tree: `${cwd}/tree` }, options).map(shortName), expected);
    });
}

it("takes the latest release's models, and its tests of the packages", { skip: skipWithout(RELEASES.at(-1), 'the list of released tests') }, () => {
    const names = releasedTests(checkout, RELEASES.at(-1)).map(shortName);
    const wanted = ['system/queue_model', 'system/job_model', 'tests/libraries/worker', 'tests/clients/library_children', 'tests/clients/node_package'];
    assert.deepEqual(wanted.filter((name) => !names.includes(name)), []);
});
