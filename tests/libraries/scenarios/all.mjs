// What the worker of every package must do.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { run } from '../../lib/instance.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { jobsOf, stop } from '../form.mjs';
import { connectionScenarios } from './connection.mjs';
import { crashScenarios } from './crashes.mjs';
import { heartbeatScenarios } from './heartbeats.mjs';
import { lateAnswerScenarios } from './late_answers.mjs';
import { leaseScenarios } from './leases.mjs';
import { outcomeScenarios } from './outcomes.mjs';
import { cancelScenarios } from './prefetch.mjs';
import { slotScenarios } from './slots.mjs';
import { stopScenarios } from './stops.mjs';

const SCENARIOS = [crashScenarios, leaseScenarios, connectionScenarios, heartbeatScenarios, stopScenarios, slotScenarios, outcomeScenarios,
    cancelScenarios, lateAnswerScenarios];

/* The instance is restarted, so it must be the caller's own. */
export function workerScenarios(context, forms) {
    const { add, ended } = jobsOf(context);

    for (const form of forms) describe(`in ${form.name}`, { concurrency: 8 }, () => SCENARIOS.forEach((declare) => declare(form)));

    it("is not healthy while the broker's database is down, even if it is idle", async (t) => {
        const workers = await Promise.all(forms.map(async (form) => form.worker(t, [await form.queue()], {}, { HEALTH: '1' })));
        const allBecome = (healthy) => Promise.all(workers.map((worker) => worker.becomesHealthy(healthy)));
        const sql = (text) => run('psql', ['-h', `${context.instance.runDir}/postgres`, '-U', 'queen', 'postgres', '-c', text]);
        await allBecome(true);
        await quiet(context.instance);
        await sql('alter database queen allow_connections false');
        await sql("select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'queen-%'");
        await allBecome(false).finally(() => sql('alter database queen allow_connections true'));
        await allBecome(true);
    });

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
