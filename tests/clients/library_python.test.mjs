// What only the Python package has to deal with. The cases are in libraries/test_*.py.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout } from '../lib/instance.mjs';
import { tenancyNoted } from '../lib/internals/tenancy.mjs';
import { useQueen } from '../lib/queen.mjs';
import { COVERAGE_ENV } from '../libraries/coverage.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('django');

async function unittestOn(context, t, module) {
    const { url, runDir } = context.instance;
    const tests = start(context, ['-m', 'unittest', ...[module].flat()], { program: python, env: {
        QUEEN_URL: url, PGHOST: `${runDir}/postgres`, PGUSER: 'queen', PGDATABASE: 'queen', PYTHONPYCACHEPREFIX: `${checkout}/build/clients/pycache`,
        PYTHONPATH: `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`,
        ...COVERAGE_ENV,
    } });
    t.after(() => tests.child.kill('SIGKILL'));
    assert.equal((await tests.ended).code, 0, tests.err);
}

describe('the Python package', { timeout: 600000, concurrency: 2 }, () => {
    const context = useQueen();
    const unittest = (t, module) => unittestOn(context, t, module);

    for (const module of ['test_children', 'test_event_loop', 'test_process', 'test_django', 'test_client', 'test_transport', 'test_shared_adds', 'test_worker']) it(`passes ${module}.py`, (t) => unittest(t, module));

    it('passes the tests of requests', (t) => unittest(t, ['test_requests', 'test_secrets', 'test_gunicorn']));

    it('passes test_child_programs.py', (t) => unittest(t, 'test_child_programs'));

    it('passes test_monitoring.py', (t) => unittest(t, 'test_monitoring'));

    it('passes the tests of tasks', (t) => unittest(t, ['calls', 'handlers', 'transactions', 'steps', 'transaction_objects', 'traces', 'fakes', 'schemas', 'clear'].map((name) => `test_task_${name}`)));

    it('passes the rules of calls and tasks', (t) => unittest(t, ['test_call_rules', 'test_thread_bridge', 'test_add_in_transaction']));

    it("passes the tests of the worker's rules", (t) => unittest(t, ['test_worker_rules', 'test_polls', 'test_blocked_loop']));

    it('passes test_eager_tasks.py', (t) => unittest(t, 'test_eager_tasks'));
});

describe('the Python package with tenants', { timeout: 600000 }, () => {
    const context = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    before(() => tenancyNoted(context.instance));
    it('passes test_transaction_tenants.py', (t) => unittestOn(context, t, 'test_transaction_tenants'));
});
