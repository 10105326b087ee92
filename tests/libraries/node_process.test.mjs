// How the Node worker shares the process and its event loop with the application.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startRelay } from '../e2e/docs/relay.mjs';
import { useQueen } from '../lib/queen.mjs';
import { jobsOf, stop, useNodeForm } from './form.mjs';

describe('a Node worker in its process', { concurrency: 4 }, () => {
    const context = useQueen(), form = useNodeForm(context), { add, ended, outcomes } = jobsOf(context);

    it("lets the application's listener for uncaught errors end the process", async (t) => {
        const queue = await form.queue(), worker = form.worker(t, [queue], {}, { CRASH_STATUS: '42' });
        await add(queue, ['inTimer']);
        assert.equal((await worker.ended).code, 42, worker.err);
    });

    for (const [payload, code] of [['inTimer', 1], ['importedExit', 3]]) it(`ends with contain: false at ${payload}`, async (t) => {
        const queue = await form.queue(), worker = form.worker(t, [queue], { contain: false }), [id] = await add(queue, [payload]);
        await worker.says(id);
        await worker.until(() => worker.code === code);
    });

    it('acks and renews between handlers that block the event loop', async (t) => {
        const queue = await form.queue(), ids = await add(queue, Array(8).fill('block'));
        const worker = form.worker(t, [queue], { concurrency: 8, leaseSeconds: 5 });
        for (const id of ids) await ended(queue, id);
        await stop(worker);
        assert.deepEqual([worker.starts().length, worker.err], [8, '']);
        for (const id of ids) assert.deepEqual(await outcomes(queue, id), ['completed']);
    });

    it('outlasts a progress report that arrives after the end of its job', async (t) => {
        const queue = await form.queue(), [id] = await add(queue, ['unawaitedProgress']);
        const QUEEN_URL = await startRelay(t, context.instance.url, async (request) => {
            if (request.url.endsWith('/progress')) await ended(queue, id);
        });
        const worker = form.worker(t, [queue], {}, { QUEEN_URL });
        await worker.says(id);
        await stop(worker);
        assert.deepEqual([await outcomes(queue, id), worker.err], [['completed'], '']);
    });
});
