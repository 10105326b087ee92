// The Node worker with tasks. tests/clients runs the same scenarios in Python.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { Demand } from '../../app/clients/node/worker/demand.mjs';
import { Source } from '../../app/clients/node/worker/source.mjs';
import { Turns } from '../../app/clients/node/worker/turns.mjs';
import { useQueen } from '../lib/queen.mjs';
import { useNodeForm } from './form.mjs';
import { taskScenarios } from './scenarios/tasks.mjs';

describe('a Node worker of tasks', { concurrency: 3 }, () => {
    const form = useNodeForm(useQueen());
    fs.copyFileSync(new URL('task_driver.mjs', import.meta.url), `${form.project}/driver.mjs`);
    taskScenarios(form);
});

it('asks ahead neither for one job, nor after a lone redelivery, nor while large jobs wait', () => {
    const asked = (held, deliveryAttempt, heldBytes = 0) => {
        const source = Object.assign(new Source({}, { latestOptions: new Map() }), { consumerGroup: 'g', streak: 40, meanMs: 0.01, held, heldBytes });
        source.noteAnswer([{ deliveryAttempt }], 1);
        return new Demand([source], 2).open({ ahead: true })[0]?.jobs ?? 0;
    };
    assert.deepEqual([asked(40, 1), asked(41, 1), asked(1, 2), asked(2, 2), asked(9, 1, 9 << 20)], [2, 0, 1, 0, 0]);
});

it('no job starts before one that a crash would count against, and none beyond the concurrency of its task', async () => {
    const [low, high] = [{}, { priority: 1, concurrency: 1 }].map((work) => new Source(work, { latestOptions: new Map() }));
    const turns = new Turns([low, high], 2), started = [];
    const all = [low, low, low, high, high, low].map(async (source, i) => await turns.take({ source, message: { deliveryAttempt: 1 }, alone: i === 5 }) && started.push(i));
    for (const source of [low, low, low, high]) turns.end(source);
    await Promise.all(all);
    assert.deepEqual(started, [0, 1, 5, 3, 2, 4]);
});
