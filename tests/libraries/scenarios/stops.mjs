// The end of a worker.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { until } from '../../lib/wait.mjs';
import { jobsOf, stop } from '../form.mjs';

export function stopScenarios(form) {
    const { context } = form, { add, outcomes } = jobsOf(context);

    it('gives jobs back after the grace time, and lets their handlers clean up', async (t) => {
        const queue = await form.queue(), ids = await add(queue, ['hold', 'hang', 'cleanUp']), worker = form.worker(t, [queue], { graceSeconds: 0 });
        await worker.until(() => worker.starts().length === 3);
        await stop(worker);
        assert.ok(worker.out.includes(`cleaned ${ids[2]}`), worker.out);
        for (const id of ids) assert.equal((await outcomes(queue, id))[0], 'postponed');
    });

    // until() gives up before a request's own time limit.
    for (const from of ['resources', 'ack']) it(`exits although the broker falls silent at a request for ${from}`, async (t) => {
        const queue = await form.queue();
        let silent = false;
        await add(queue, ['hold', 1]);
        const QUEEN_URL = await startRelay(t, context.instance.url, (request) => (silent ||= routeOf(request) === from));
        const worker = form.worker(t, [queue], { graceSeconds: 0.1 }, { QUEEN_URL });
        await worker.until(() => silent);
        worker.child.kill();
        await until(() => worker.code === 0, () => `the exit\n${worker.err}`);
    });
}
