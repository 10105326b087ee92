// The Python worker with tasks, and the Node worker with pino. tests/libraries runs the same scenarios in Node.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { Form, jobsOf } from '../libraries/form.mjs';
import { History, randomSetup } from '../libraries/local_queue_history.mjs';
import { taskScenarios } from '../libraries/scenarios/tasks.mjs';
import { projectWith } from './node_project.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('flask'), env = { PYTHONPATH: `${checkout}/app/clients/python` };
const project = await projectWith('tests/libraries/task_driver.mjs', 'tests/clients/libraries/task_driver.py', 'tests/clients/libraries/replay_histories.py');

describe('a worker of tasks', { concurrency: 3 }, () => {
    const context = useQueen();
    after(() => fs.rmSync(project, { recursive: true }));

    taskScenarios(new Form(context, 'Python', project, [python, 'task_driver.py'], env));

    it("decides as Node's local queue does in seeded histories", async () => {
        const histories = Array.from({ length: 30 }, (_, i) => new History(randomSetup(i + 1)));
        fs.writeFileSync(`${project}/histories.json`, JSON.stringify(histories));
        const options = { cwd: project, env: { ...process.env, ...env } };
        const replayed = await run(python, ['replay_histories.py', 'histories.json'], options);
        assert.equal(Number(replayed), histories.flatMap(({ calls }) => calls).length);
    });

    it("logs through pino in Node, with the job's fields", async (t) => {
        fs.mkdirSync(`${project}/node_modules`);
        fs.symlinkSync(`${checkout}/app/clients/node`, `${project}/node_modules/queen-jobs`);
        const form = new Form(context, 'Node', project, [process.execPath, 'task_driver.mjs'], { PINO: '1' });
        const queue = await form.queue({ retryLimit: 0 }), [id] = await jobsOf(context).add(queue, ['fail']), worker = form.worker(t, { [queue]: {} });
        const line = JSON.parse(await worker.until(() => /^\{.*no user.*\n/m.exec(worker.out)?.[0]));
        assert.deepEqual([line.level, line.queue, line.jobId, line.attempt, worker.err], [40, queue, id, 1, '']);
    });
});
