// Both packages with Sentry and OpenTelemetry loaded. libraries/test_monitoring.py has more cases.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { Form, jobsOf } from '../libraries/form.mjs';
import { outcomeScenarios } from '../libraries/scenarios/outcomes.mjs';
import { projectOf } from './node_project.mjs';
import { pythonWith } from './venv.mjs';

const TRACE_ID = '7'.repeat(32);
const PRODUCER_ID = '3'.repeat(16);
const HEADERS = { traceparent: `00-${TRACE_ID}-${PRODUCER_ID}-01` };
const STATUS_ERROR = 2;

const python = await pythonWith('django');
const project = await projectOf(
    'tests/clients/monitoring',
    'tests/clients/monitoring/monitor.mjs',
    'tests/clients/monitoring/producer.mjs',
    ...['driver', 'task_driver', 'stub_broker'].map((name) => `tests/libraries/${name}.mjs`),
    ...['driver', 'task_driver', 'monitor'].map((name) => `tests/clients/libraries/${name}.py`),
);
fs.mkdirSync(`${project}/node_modules`);
fs.symlinkSync(`${checkout}/app/clients/node`, `${project}/node_modules/queen-jobs`);
await run(python, ['-c', 'import monitor'], { cwd: project }); // Compiles it for all workers.

const COMMANDS = {
    Node: (driver) => [
        process.execPath,
        '--liftoff-only',
        '--import=./monitor.mjs',
        `${driver}.mjs`,
    ],
    Python: (driver) => [python, '-m', 'monitor', `${driver}.py`],
};

function spanScenario(form) {
    const { add, get } = jobsOf(form.context);

    it('gives each attempt a span, and its own requests none', async (t) => {
        const { queen, instance } = form.context;
        const queue = await form.queue({ retryLimit: 0 });
        const hasty = await form.queue({ retryLimit: 0 });
        const payloads = [0, 'fail', 'postpone', 'hold'];
        const [good, failed, postponed, cancelled] = await add(queue, payloads, {
            headers: HEADERS,
        });
        const [late] = await add(hasty, [600000]);
        const tasks = { [queue]: {}, [hasty]: { timeoutSeconds: 0.1 } };
        const worker = form.worker(t, tasks, { leaseSeconds: 18 }, { SHOW_SPANS: '1' });
        await worker.says(`start ${cancelled}`);
        await queen.post(`/api/v1/jobs/${queue}/${cancelled}/cancel`, { running: true });

        const spans = () =>
            (worker.out.match(/(?<=^span ).*\n/gm) ?? []).map((line) => JSON.parse(line));
        await worker.until(() => spans().length >= 6);
        const endings = spans().map(({ name, attributes, status }) => [
            attributes['messaging.message.id'] ?? name,
            status === STATUS_ERROR,
            attributes['error.type'],
        ]);
        const expected = [
            [good, false, undefined],
            [failed, true, form.name === 'Node' ? 'RangeError' : 'ValueError'],
            [postponed, false, undefined],
            [postponed, false, undefined],
            [cancelled, true, 'JobCancelled'],
            [late, true, 'TimeoutError'],
        ];
        assert.deepEqual(endings.sort(), expected.sort());

        const span = spans().find(({ attributes }) => attributes['messaging.message.id'] === good);
        const ours = Object.entries(span.attributes).filter(
            ([name]) => !name.startsWith('sentry.'),
        );
        assert.deepEqual([span.name, span.linked], [`process ${queue}`, [PRODUCER_ID]]);
        assert.deepEqual(Object.fromEntries(ours), {
            'messaging.system': 'queen',
            'messaging.operation.name': 'process',
            'messaging.operation.type': 'process',
            'messaging.destination.name': queue,
            'messaging.consumer.group.name': (await get(queue, good)).consumerGroup,
            'messaging.message.id': good,
            'server.address': '127.0.0.1',
            'server.port': Number(new URL(instance.url).port),
        });
    });
}

describe('with Sentry and OpenTelemetry', { timeout: 600000 }, () => {
    const context = useQueen();
    const env = { PYTHONPATH: `${checkout}/app/clients/python` };
    after(() => fs.rmSync(project, { recursive: true }));

    for (const [name, commandOf] of Object.entries(COMMANDS)) {
        describe(`the worker in ${name}`, { concurrency: 2 }, () => {
            const formOf = (driver) => new Form(context, name, project, commandOf(driver), env);
            spanScenario(formOf('task_driver'));
            outcomeScenarios(formOf('driver'));
        });
    }

    it('a Node producer passes its tests', () =>
        run(process.execPath, ['producer.mjs'], { cwd: project }));
});
