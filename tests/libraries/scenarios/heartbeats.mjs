// A worker appears in the broker's list.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';

export function heartbeatScenarios(form) {
    const { context } = form;

    const api = async (path) => (await context.queen.get(`/api/v1/${path}`)).json;

    it('lists the worker and its job until it has stopped', async (t) => {
        const queue = await form.queue(), worker = form.worker(t, [queue]), listed = async () => (await api(`workers?queue=${queue}`)).workers;
        await context.queen.pushItems([{ queue, payload: 'hold', transactionId: queue }]);
        const shown = await worker.until(async () => (await api(`jobs/${queue}/${queue}`)).worker), [found] = await listed();
        assert.deepEqual(shown, { id: found.id, host: hostname(), pid: worker.child.pid });
        assert.deepEqual([found.kind, found.state, found.queues, found.running], [form.name === 'Node' ? 'node' : 'python', 'working', [queue], 1]);
        worker.child.kill();
        await worker.until(async () => (await listed())[0].state === 'stopping');
        form.release(queue);
        await worker.until(async () => (await listed()).length === 0);
    });

    it('holds its leases under its host and pid, also those that its acks fetch', async (t) => {
        const queue = await form.queue(), ids = [`${queue}-1`, `${queue}-2`];
        await context.queen.pushItems(ids.map((transactionId) => ({ queue, payload: 'hold', transactionId })));
        const worker = form.worker(t, [queue], { concurrency: 1 });
        for (const id of ids) {
            await worker.says(id);
            assert.equal((await api(`jobs/${queue}/${id}`)).holder, `${hostname()}:${worker.child.pid}`);
            form.release(id);
        }
    });

    for (const status of [404, 'no answer']) it(`does not disturb the work or the stop if it gets ${status}`, async (t) => {
        let beats = 0;
        const queue = await form.queue(), url = await startRelay(t, context.instance.url,
            (request, response) => routeOf(request) === 'workers' && ++beats && (status !== 404 || response.writeHead(404).end()));
        const worker = form.worker(t, [queue], {}, { QUEEN_URL: url });
        await worker.until(() => beats > 0);
        await context.queen.pushItems([{ queue, payload: 7, transactionId: 'a' }]);
        await worker.until(async () => (await api(`jobs/${queue}/a`)).state === 'completed');
        worker.child.kill();
        assert.deepEqual([(await worker.ended).code, worker.err], [0, '']);
    });
}
