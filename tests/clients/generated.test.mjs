// Generates a TypeScript and a Python client from docs/openapi.yaml, and type-checks and runs the programs of generated/ with them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { checkTypes, projectWith, runTool } from './node_project.mjs';
import { pythonWith } from './venv.mjs';

const DESCRIPTION = path.join(checkout, 'docs/openapi.yaml');

describe('a client generated from the OpenAPI document', { timeout: 600000, concurrency: 2 }, () => {
    const c = useQueen({ workers: 1 });

    async function project(t, program) {
        const cwd = await projectWith(`tests/clients/generated/${program}`);
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        return { cwd, env: { ...process.env, QUEEN_URL: c.instance.url } };
    }

    async function assertJobsEnded(queue) {
        const { completed, cancelled } = (await c.queen.get(`/api/v1/jobs/${queue}`)).json.counts;
        assert.deepEqual([completed, cancelled], [1, 1]);
    }

    it('by openapi-typescript', async (t) => {
        const options = await project(t, 'life.mjs');
        await runTool(options.cwd, 'openapi-typescript', [DESCRIPTION, '--output', 'api.d.ts']);
        await checkTypes(options.cwd, 'life.mjs');
        await run(process.execPath, ['life.mjs'], options);
        await assertJobsEnded('typescript');
    });

    it('by openapi-python-client, which leaves nothing out', async (t) => {
        const [options, python, mypy] = await Promise.all([project(t, 'life.py'), pythonWith('generator'), pythonWith('mypy')]);
        fs.writeFileSync(`${options.cwd}/generator.yaml`, 'post_hooks: []\n'); // They only format the code.
        await run(python, ['-m', 'openapi_python_client', 'generate', '--path', DESCRIPTION, '--config', 'generator.yaml',
            '--meta', 'none', '--output-path', 'queen_api', '--fail-on-warning'], options);
        await run(mypy, ['-m', 'mypy', '--strict', '--follow-imports', 'silent', '--python-executable', python, 'life.py'], options);
        await run(python, ['life.py'], options);
        await assertJobsEnded('python');
    });
});
