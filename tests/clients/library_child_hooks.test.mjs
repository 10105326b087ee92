// Async hooks and background tasks beside a plain function in Python's child processes.
// The cases are in libraries/test_child_hooks.py.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { COVERAGE_ENV } from '../libraries/coverage.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('django');

const CASES = {
    asyncio: ['Hooks', 'Stops', 'PinnedLoops'],
    uvloop: ['Hooks.test_with_async_tasks', 'Stops'],
    gevent: ['Hooks.test_with_async_tasks', 'Stops'],
};

describe("a plain function in Python's child processes", { timeout: 600000, concurrency: 2 }, () => {
    const context = useQueen();

    for (const [runtime, cases] of Object.entries(CASES)) {
        it(`runs beside the event loop under ${runtime}`, async (t) => {
            const tests = cases.map((name) => `test_child_hooks.${name}`);
            const command = start(context, ['-m', 'unittest', ...tests], { program: python, env: {
                RUNTIME: runtime,
                QUEEN_URL: context.instance.url,
                PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`,
                PYTHONPYCACHEPREFIX: process.env.PYTHONPYCACHEPREFIX,
                ...COVERAGE_ENV,
            } });
            t.after(() => command.child.kill('SIGKILL'));
            assert.equal((await command.ended).code, 0, command.err);
        });
    }
});
