// What programs that were written for the single-file job modules rely on. No broker runs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { npmInstall, scratchWith } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const python = async (cwd, code) => run(await pythonWith('flask'), ['-B', '-c', code], { cwd });

describe('a program for the single-file job modules', { timeout: 300000 }, () => {
    it('imports them from the examples of a checkout and of an installation', async (t) => {
        const stage = scratchWith();
        t.after(() => fs.rmSync(stage, { recursive: true }));
        await run('make', ['-s', 'install-docs', `DESTDIR=${stage}`, 'PREFIX=/usr'], { cwd: checkout, env: { ...process.env, MAKEFLAGS: '' } });
        for (const folder of [`${checkout}/docs/examples`, `${stage}/usr/share/doc/queen/examples`]) {
            assert.equal(typeof (await import(`${folder}/queen_jobs.mjs`)).Jobs, 'function');
            assert.match(await python(folder, 'from queen_jobs import Jobs; print(Jobs.add.__name__)'), /^add/);
        }
    });

    it('is told what to install for a copy of them, which then works', async (t) => {
        const cwd = scratchWith('docs/examples/queen_jobs.mjs', 'docs/examples/queen_jobs.py');
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        const node = () => run(process.execPath, ['--input-type=module', '-e', "import { Jobs } from './queen_jobs.mjs'; console.log(Jobs.name)"], { cwd });
        await assert.rejects(node(), /Cannot find package 'queen-jobs'/);
        await npmInstall(cwd, '--install-links', `${checkout}/app/clients/node`);
        assert.match(await node(), /^Jobs/);

        await assert.rejects(python(cwd, 'import queen_jobs'), /ImportError: .*pip install/);
        const withoutHttpx = run(await pythonWith('flask'), ['-BS', '-c', 'import queen_jobs'], { cwd: `${checkout}/docs/examples` });
        await assert.rejects(withoutHttpx, /ImportError: .*pip install/);
        assert.match(await python(cwd, `import sys; sys.path.append("${checkout}/app/clients/python"); from queen_jobs import Jobs; print(Jobs.__name__)`), /^Jobs/);
    });

    it('finds no job for a missing id in Node', async () => {
        const jobs = new Jobs({ fetch: async () => new Response('{"error":"no such job"}', { status: 404 }) });
        for (const id of [null, undefined]) {
            assert.deepEqual([await jobs.get('q', id), await jobs.wait('q', id, 0), await jobs.cancel('q', id)], [null, null, false]);
        }
        await assert.rejects(jobs.debounce('q', undefined, 1, { delaySeconds: 1 }), /cannot be empty/);
    });

    it('does not wait for the broker in a transaction in Node', async () => {
        const signals = [];
        const fetch = (url, { signal }) => new Promise((resolve, reject) => {
            signals.push(signal);
            signal.onabort = () => reject(signal.reason);
        });
        const jobs = new Jobs({ fetch });
        for (const payload of [1, 2]) await jobs.addInTransaction({ query: async () => {} }, 'q', payload);
        assert.deepEqual(signals.map(({ aborted }) => aborted), [false]);
    });

    it('does not wait for the broker in a transaction in Python', async () => {
        const out = await python(`${checkout}/app/clients/python`, `
import asyncio, os, threading
from unittest.mock import Mock
from queen_jobs import AsyncJobs, Jobs
from queen_jobs._http.broker import Broker

committed = threading.Event()
async def request(*args, **options):
    os.write(1, b"blocked " if threading.current_thread() is threading.main_thread() or not committed.wait(60) else b"later ")
    raise TimeoutError
Broker.request = request

jobs, async_jobs = Jobs(), AsyncJobs()
for payload in 1, 2:
    jobs.add_in_transaction(Mock(), "q", payload)
    asyncio.run(async_jobs.add_in_transaction(Mock(), "q", payload))
committed.set()`);
        assert.equal(out.trim(), 'later later');
    });
});
