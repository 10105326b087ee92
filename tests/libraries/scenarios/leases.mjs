// A worker keeps its leases, and knows when it has lost one.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { hastenJobs } from '../../lib/jobs.mjs';
import { jobsOf, startedIds, stop } from '../form.mjs';

export function leaseScenarios(form) {
    const { context } = form, { add, get, ended, outcomes } = jobsOf(context);

    const lossOf = (queue, id) => `The job ${id} of ${queue} has lost its lease`;

    it('stops only the cancelled and the expired job among three leases, while it drains', async (t) => {
        const [a, b, c] = [await form.queue(), await form.queue(), await form.queue()];
        const [cancelled, kept] = await add(a, ['hold', 'hold']), [other] = await add(b, ['hold']), [expired] = await add(c, ['hold']);
        const worker = form.worker(t, [a, b, c], { concurrency: 4, leaseSeconds: 18 });
        await worker.until(() => worker.starts().length === 4);
        const { leaseExpiresAt } = await get(b, other), stopped = stop(worker);
        await context.queen.post(`/api/v1/jobs/${a}/${cancelled}/cancel`, { running: true });
        await hastenJobs(context.queen, c, 'running');
        await context.queen.pop(c, { wait: true });
        for (const text of [`stopped ${cancelled}`, `stopped ${expired}`, lossOf(c, expired)]) await worker.says(text);
        await worker.until(async () => (await get(b, other)).leaseExpiresAt > leaseExpiresAt);
        for (const id of [kept, other]) form.release(id);
        await stopped;
        assert.deepEqual([await outcomes(a, cancelled), await outcomes(a, kept), await outcomes(b, other)], [['cancelled'], ['completed'], ['completed']]);
        assert.equal(worker.err.trim().split('\n').length, 1, worker.err);
    });

    it('stops a job whose renewals get no answer, but not one whose lease is renewed', async (t) => {
        const queue = await form.queue(), [kept] = await add(queue, ['hold']);
        let keptLease;
        const QUEEN_URL = await startRelay(t, context.instance.url, (request) => routeOf(request) === 'lease' && request.url !== (keptLease ??= request.url));
        const worker = form.worker(t, [queue], { concurrency: 2, leaseSeconds: 6 }, { QUEEN_URL });
        await worker.until(() => keptLease);
        const [lost] = await add(queue, ['hold']);
        for (const text of [`stopped ${lost}`, lossOf(queue, lost), `start ${lost} 2`]) await worker.says(text);
        form.release(kept);
        await ended(queue, kept);
        assert.deepEqual(await outcomes(queue, kept), ['completed']);
    });

    it('gets the lease length that it asks for, beside a worker with another', async (t) => {
        const queue = await form.queue(), lengths = [1000, 5000];
        const workers = lengths.map((leaseSeconds) => form.worker(t, [queue], { concurrency: 1, leaseSeconds }, { HEALTH: '1' }));
        for (const worker of workers) await worker.becomesHealthy(true);
        await add(queue, ['hold', 'hold']);
        for (const [i, worker] of workers.entries()) {
            const { leaseExpiresAt } = await get(queue, await worker.until(() => startedIds(worker)[0]));
            assert.equal(Math.round((Date.parse(leaseExpiresAt) - Date.now()) / 1e6) * 1000, lengths[i]);
        }
    });
}
