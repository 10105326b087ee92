// The Node worker. tests/clients runs the same scenarios in Python.
import { describe } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { useNodeForm } from './form.mjs';
import { workerScenarios } from './scenarios/all.mjs';

describe('the worker of the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 });
    workerScenarios(context, [useNodeForm(context)]);
});
