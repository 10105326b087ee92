// The wheel of the Python package.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { packages, scratchWith } from './installed.mjs';
import { projectOf } from './node_project.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('django');
const [, wheel] = await packages();
const pipInstall = (...options) => run(python, ['-m', 'pip', 'install', '--no-compile', ...options]);

describe('the wheel of the Python package', { timeout: 600000 }, () => {
    const context = useQueen();
    const project = scratchWith();
    before(() => pipInstall('--no-deps', '--target', project, wheel));
    after(() => fs.rmSync(project, { recursive: true }));

    const unittest = (module) => run(python, ['-m', 'unittest', module], {
        cwd: project,
        env: { ...process.env, QUEEN_URL: context.instance.url, PYTHONPATH: `${checkout}/tests/clients/libraries` },
    });

    it('installs beside the pinned packages without changing or adding another', async () => {
        assert.match(await pipInstall('--no-index', '--dry-run', wheel), /^Would install queen.jobs-[\d.]+$/m);
    });

    for (const module of ['test_fastapi', 'test_public_names']) {
        it(`passes ${module}.py`, () => unittest(module));
    }

    it('has a README that links to no file', () => {
        const folder = fs.readdirSync(project).find((name) => name.endsWith('.dist-info'));
        const metadata = fs.readFileSync(path.join(project, folder, 'METADATA'), 'utf8');
        assert.match(metadata, /^# queen_jobs$/m);
        assert.deepEqual(metadata.match(/\]\([^#].*?\)/g), null);
    });

    it('has complete types', async (t) => {
        const tools = await projectOf('tests/clients/packaging');
        t.after(() => fs.rmSync(tools, { recursive: true }));
        // Django has no types of its own.
        const stubs = `${checkout}/tests/clients/requirements/django-stubs.txt`;
        await pipInstall('--no-deps', '--target', `${tools}/stubs`, '-r', stubs);
        const pyright = path.join(tools, '../node_modules/.bin/pyright');
        const env = {
            ...process.env,
            PATH: `${path.dirname(python)}:${process.env.PATH}`,
            PYTHONPATH: `${project}:${tools}/stubs`,
        };
        const report = await run(pyright, ['--verifytypes', 'queen_jobs', '--ignoreexternal'], { cwd: tools, env });
        assert.match(report, /^Type completeness score: 100%$/m);
    });
});
