// What the worker of every package must do.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobsOf, stop } from '../form.mjs';
import { connectionScenarios } from './connection.mjs';
import { crashScenarios } from './crashes.mjs';
import { heartbeatScenarios } from './heartbeats.mjs';
import { leaseScenarios } from './leases.mjs';
import { outcomeScenarios } from './outcomes.mjs';
import { slotScenarios } from './slots.mjs';
import { stopScenarios } from './stops.mjs';

const SCENARIOS = [crashScenarios, leaseScenarios, connectionScenarios, heartbeatScenarios, stopScenarios, slotScenarios, outcomeScenarios];

/* The instance is restarted, so it must be the caller's own. */
export function workerScenarios(context, forms) {
    const { add, ended } = jobsOf(context);

    for (const form of forms) describe(`in ${form.name}`, { concurrency: 8 }, () => SCENARIOS.forEach((declare) => declare(form)));

    it('outlasts a restart of the broker, and then acks what it has finished', async (t) => {
        const runs = await Promise.all(forms.map(async (form) => {
            const queue = await form.queue(), [id] = await add(queue, ['hold']), worker = form.worker(t, [queue], { leaseSeconds: 600 });
            await worker.says(id);
            return { form, queue, id, worker };
        }));
        await context.instance.down();
        for (const { form, id, worker } of runs) {
            form.release(id);
            await worker.says('cannot ack');
        }
        await context.instance.up();
        for (const { queue, id, worker } of runs) {
            for (const job of [id, ...await add(queue, [1])]) assert.equal((await ended(queue, job)).state, 'completed');
            await stop(worker);
            assert.equal(worker.starts().length, 2);
        }
    });
}
