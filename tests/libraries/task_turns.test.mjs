// The Node worker with tasks. tests/clients runs the same scenarios in Python.
import fs from 'node:fs';
import { describe } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { useNodeForm } from './form.mjs';
import { taskScenarios } from './scenarios/tasks.mjs';

describe('a Node worker of tasks', { concurrency: 3 }, () => {
    const form = useNodeForm(useQueen());
    fs.copyFileSync(new URL('task_driver.mjs', import.meta.url), `${form.project}/driver.mjs`);
    taskScenarios(form);
});
