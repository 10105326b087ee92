// Django 6's tasks, in the project of django/ with the blocks of the manual's page.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { useQueen } from '../lib/queen.mjs';
import { pythonWith, recentPython } from './venv.mjs';

const python = await recentPython();
const blocks = blocksOf('docs/django.md');

/* Resolves to a PYTHONPATH. The other packages come from the environment of Django 5, and also work without their compiled parts. */
async function installDjango() {
    const older = await pythonWith('django'), target = `${checkout}/build/clients/django-6`;
    await run('sh', ['-ec', `cmp -s "$2" "$1/installed" || { rm -rf "$1"
        "$0" -m pip install --quiet --no-compile --no-deps --ignore-requires-python --target "$1" -r "$2"; cp "$2" "$1/installed"; }`,
    older, target, `${checkout}/tests/clients/requirements/django-6.txt`]);
    return `${target}:${(await run(older, ['-c', 'import site; print(site.getsitepackages()[0])'])).trim()}`;
}
const packages = python && await installDjango();

describe('the backend for Django', { timeout: 600000, skip: !python && 'needs Python 3.12 or micromamba' }, () => {
    // The page's queues have fixed names, so the instance is not shared.
    const context = useQueen({ QUEEN_WORKERS: 1 }), project = fs.mkdtempSync(`${os.tmpdir()}/queen-django-`);
    before(() => {
        fs.cpSync(`${checkout}/tests/clients/django`, project, { recursive: true });
        for (const { text } of blocks.filter(({ language }) => language === 'python')) fs.appendFileSync(`${project}/${text.match(/^# (.*)/)[1]}`, text);
    });
    after(() => fs.rmSync(project, { recursive: true }));

    async function manage(t, ...args) {
        const { url, runDir } = context.instance;
        const command = start(context, ['-C', project, python, 'manage.py', ...args], { program: 'env', env: {
            QUEEN_URL: url, PGHOST: `${runDir}/postgres`, PGUSER: 'queen', PYTHONPYCACHEPREFIX: process.env.PYTHONPYCACHEPREFIX,
            PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries:${packages}`,
            WORKER: blocks.find(({ language }) => language === 'console').text.replace('$ python ', ''),
        } });
        t.after(() => command.child.kill('SIGKILL'));
        assert.equal((await command.ended).code, 0, command.err);
        assert.match(command.err, /^Ran [1-9]/m);
    }
    const queue = (name) => fetch(`${context.instance.url}/api/v1/resources/queues/${name}`);

    it('exports its released names, also through the file in the examples', async () => {
        const program = 'from queen_jobs.django import Backend, Context; print(Backend.__name__, Context.__name__)';
        const options = { cwd: `${checkout}/docs/examples`, env: { ...process.env, PYTHONPATH: packages } };
        assert.match(await run(python, ['-c', program], options), /^Backend Context$/m);
    });

    it("passes a project's tests without the schema or the broker", async (t) => {
        await manage(t, 'test');
        for (const name of ['default', 'mail']) assert.equal((await queue(name)).status, 404);
    });

    it('runs tasks with the options of their queues', async (t) => {
        await manage(t, 'shell', '-c', 'import unittest; unittest.main("live", argv=["live"])');
        assert.equal((await (await queue('mail')).json()).options.retryLimit, 5);
    });
});
