// Python's child processes, also under uvloop and gevent. The cases are in libraries/test_child*.py.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { COVERAGE_ENV } from '../libraries/coverage.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('django');

// Of the tests that library_python.test.mjs runs with asyncio, these depend on the loop or on threads.
const REPEATED = [
    'test_children.Children.test_outcomes_and_hooks',
    'test_child_programs.MainThread',
    'test_child_programs.Stops.test_a_clean_up_is_not_interrupted',
    'test_child_programs.Stops.test_a_clean_up_can_use_the_connection_of_an_interrupted_query',
];

describe("Python's child processes", { timeout: 600000, concurrency: 2 }, () => {
    const context = useQueen();

    async function unittest(t, runtime, ...tests) {
        const { url, runDir } = context.instance;
        const command = start(context, ['-m', 'unittest', ...tests], { program: python, env: {
            RUNTIME: runtime, QUEEN_URL: url, PGHOST: `${runDir}/postgres`, PGUSER: 'queen', PGDATABASE: 'queen',
            PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`,
            PYTHONPYCACHEPREFIX: process.env.PYTHONPYCACHEPREFIX,
            ...COVERAGE_ENV,
        } });
        t.after(() => command.child.kill('SIGKILL'));
        assert.equal((await command.ended).code, 0, command.err);
    }

    for (const runtime of ['uvloop', 'gevent']) {
        it(`work under ${runtime}`, (t) => unittest(t, runtime, 'test_child_loops', ...REPEATED));
    }

    it('keep their loop in one thread', (t) => unittest(t, 'asyncio', 'test_child_loops'));

    it('get a job only when they can run it', (t) => unittest(t, 'asyncio', 'test_child_slots'));
});
