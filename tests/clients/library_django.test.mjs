// Django's tasks, in the project of django/ with the blocks of the manual's page.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { useQueen } from '../lib/queen.mjs';
import { django5, django6 } from './django_versions.mjs';

const blocks = blocksOf('docs/django.md');

// `live` has the tests that need a broker, each with its settings.
const VERSIONS = [
    { name: '5.2', django: await django5(), isBackport: true, live: { live: 'previous', switch: 'switched', children: 'shrinking' } },
    { name: '6', django: await django6(), isBackport: false, live: { live: 'switched' } },
];

async function writeProject(project, isBackport) {
    fs.cpSync(`${checkout}/tests/clients/django`, project, { recursive: true });
    for (const { text } of blocks.filter(({ language }) => language === 'python')) {
        fs.appendFileSync(`${project}/${text.match(/^# (.*)/)[1]}`, text);
    }
    if (isBackport) {
        const renames = 's/django\\.tasks/django_tasks/; s/InvalidTask/InvalidTaskError/';
        await run('find', [project, '-name', '*.py', '-exec', 'sed', '-i', renames, '{}', '+']);
    }
}

function testBackend({ django: { python, packages }, isBackport, live }) {
    // The page's queues have fixed names, so the instance is not shared.
    const context = useQueen({ QUEEN_WORKERS: 1 });
    const project = fs.mkdtempSync(`${os.tmpdir()}/queen-django-`);
    before(() => writeProject(project, isBackport));
    after(() => fs.rmSync(project, { recursive: true }));

    async function manage(t, settings, ...args) {
        const { url, runDir } = context.instance;
        const command = start(context, ['-C', project, python, 'manage.py', ...args], { program: 'env', env: {
            DJANGO_SETTINGS_MODULE: `config.${settings}`,
            QUEEN_URL: url, PGHOST: `${runDir}/postgres`, PGUSER: 'queen', PYTHONPYCACHEPREFIX: process.env.PYTHONPYCACHEPREFIX,
            PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries:${packages}`,
            WORKER: blocks.find(({ language }) => language === 'console').text.replace('$ python ', ''),
        } });
        t.after(() => command.child.kill('SIGKILL'));
        assert.equal((await command.ended).code, 0, command.err);
        assert.match(command.err, /^Ran [1-9]/m);
    }

    it('exports its released names, also through the file in the examples', async () => {
        const program = 'from queen_jobs.django import Backend, Context; print(Backend.__name__, Context.__name__)';
        const options = { cwd: `${checkout}/docs/examples`, env: { ...process.env, PYTHONPATH: packages } };
        assert.match(await run(python, ['-c', program], options), /^Backend Context$/m);
    });

    it("passes a project's tests without the schema or the broker", async (t) => {
        await manage(t, 'settings', 'test');
        const answer = await fetch(`${context.instance.url}/api/v1/resources/queues`);
        assert.deepEqual((await answer.json()).queues, []);
    });

    for (const [module, settings] of Object.entries(live)) {
        const program = `import unittest; unittest.main("${module}", argv=["${module}"])`;
        it(`passes ${module}.py with config.${settings}`, (t) => manage(t, settings, 'shell', '-c', program));
    }
}

for (const version of VERSIONS) {
    const skip = !version.django && 'needs Python 3.12 or micromamba';
    describe(`the backend for Django ${version.name}`, { timeout: 600000, skip }, () => testBackend(version));
}
