// The Node worker fetches ahead while its jobs are quick.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Heartbeat } from '../../app/clients/node/worker/heartbeat.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { until } from '../lib/wait.mjs';

describe('a Node worker with two slots', () => {
    const context = useQueen();

    /* Ten long jobs follow the quick ones. Resolves to their runs. */
    async function blockedAfter(t, quick) {
        const now = performance.now(), queue = unique('ahead'), runs = [];
        let open = 0;
        const jobs = new Jobs({ url: context.instance.url, fetch: (...request) => ++open && fetch(...request).finally(() => open--) });
        t.mock.method(performance, 'now', () => now); // so all quick jobs end within one second
        let release;
        const released = new Promise((resolve) => (release = resolve));
        const inState = async (state) => (await context.queen.get(`/api/v1/jobs/${queue}?state=${state}`)).json.jobs.length;
        await jobs.createQueue(queue, { retryLimit: 0 });
        await jobs.addMany(queue, Array.from({ length: quick + 10 }, (_, payload) => ({ payload })));
        const worker = jobs.work({ [queue]: (n, { attempt }) => n >= quick && runs.push({ n, attempt }) && released }, { concurrency: 2 });
        t.after(() => release() ?? worker.stop());
        await until(async () => runs.length >= 2 && open === 0 && await inState('running') === 2, 'only two jobs are leased');
        assert.equal(runs.length, 2);
        release();
        await until(() => runs.length >= 10, 'all long jobs run');
        await worker.stop();
        assert.deepEqual([runs.length, new Set(runs.map(({ n }) => n)).size, await inState('dead'), await inState('running')], [10, 10, 0, 0]);
        return runs;
    }

    it('gives back what it has fetched ahead when long jobs fill the slots, and uses no retry', async (t) => {
        assert.ok((await blockedAfter(t, 400)).some(({ attempt }) => attempt > 1));
    });

    it('fetches nothing ahead after a few quick jobs', async (t) => {
        assert.deepEqual((await blockedAfter(t, 30)).filter(({ attempt }) => attempt > 1), []);
    });
});

it('a heartbeat names the leases of jobs fetched ahead, but does not count them as running', async () => {
    const sent = [], leases = ['a', 'b', 'c'];
    const heartbeat = new Heartbeat({ request: (_method, _path, body) => sent.push(body) }, () => ({ concurrency: 2, leases }));
    heartbeat.start();
    await heartbeat.stop();
    assert.deepEqual([sent[0].running, sent[0].leases], [2, leases]);
});
