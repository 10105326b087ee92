// The benchmark of the null workers starts all that it needs.
import assert from 'node:assert/strict';
import test from 'node:test';
import { onNullWorkers } from './ceiling.mjs';
import { asArguments, generate } from './measure.mjs';

test('the null workers answer every push of the load generator', () => onNullWorkers(async (port) => {
    const { loadgen } = await generate(asArguments({ port, scenario: 'push', warmup: 0, seconds: 60, expect: 640 }));
    assert.deepEqual([loadgen.pushed, loadgen.errors], [640, 0]);
}));
