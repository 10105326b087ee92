// A renamed task keeps its jobs, in Python and in Django. tests/libraries has the same for Node.
import fs from 'node:fs';
import os from 'node:os';
import { describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { pythonWith } from './venv.mjs';

const PYTHONPATH = `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`;
const python = await pythonWith('django');

describe('a renamed task', { timeout: 600000 }, () => {
    // The Django site's queues have fixed names, so the instance is not shared.
    const context = useQueen({ QUEEN_WORKERS: 1 });
    const envWith = (variables) => ({ ...process.env, QUEEN_URL: context.instance.url, PYTHONPATH, ...variables });

    it('keeps its jobs in Django', async (t) => {
        const cwd = fs.mkdtempSync(`${os.tmpdir()}/queen-django-`);
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        fs.cpSync(`${checkout}/tests/clients/django_renames`, cwd, { recursive: true });
        const env = envWith({ DJANGO_SETTINGS_MODULE: 'settings', RELEASE: 'listed' });
        await run(python, ['manage.py', 'shell', '-c', 'import unittest; unittest.main("deploy", argv=["deploy"])'], { cwd, env });
    });

    it('passes test_former_names.py', () => run(python, ['-m', 'unittest', 'test_former_names'], { env: envWith() }));
});
