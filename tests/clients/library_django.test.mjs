// Django's tasks, in the project of django/ with the blocks of the manual's page.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { useQueen } from '../lib/queen.mjs';
import { pythonWith } from './venv.mjs';

const blocks = blocksOf('docs/django.md');
const python = await pythonWith('django');

// The tests that need a broker, each with its settings.
const LIVE_SWITCHING = { live: 'previous', switch: 'switched', children: 'shrinking' };
const LIVE_FROM_THE_START = { live: 'switched' };

function writeProject(project) {
    fs.cpSync(`${checkout}/tests/clients/django`, project, { recursive: true });
    for (const { text } of blocks.filter(({ language }) => language === 'python')) {
        fs.appendFileSync(`${project}/${text.match(/^# (.*)/)[1]}`, text);
    }
}

function testBackend(live) {
    // The page's queues have fixed names, so the instance is not shared.
    const context = useQueen({ QUEEN_WORKERS: 1 });
    const project = fs.mkdtempSync(`${os.tmpdir()}/queen-django-`);
    before(() => writeProject(project));
    after(() => fs.rmSync(project, { recursive: true }));

    async function manage(t, settings, ...args) {
        const { url, runDir } = context.instance;
        const command = start(context, ['-C', project, python, 'manage.py', ...args], { program: 'env', env: {
            DJANGO_SETTINGS_MODULE: `config.${settings}`,
            QUEEN_URL: url, PGHOST: `${runDir}/postgres`, PGUSER: 'queen', PYTHONPYCACHEPREFIX: process.env.PYTHONPYCACHEPREFIX,
            PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`,
            WORKER: blocks.find(({ language }) => language === 'console').text.replace('$ python ', ''),
        } });
        t.after(() => command.child.kill('SIGKILL'));
        assert.equal((await command.ended).code, 0, command.err);
        assert.match(command.err, /^Ran [1-9]/m);
    }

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

describe('the backend for Django', { timeout: 600000 }, () => {
    describe('on a site that switches to a queue for each task', () => testBackend(LIVE_SWITCHING));
    describe('on a site that starts with a queue for each task', () => testBackend(LIVE_FROM_THE_START));
});
