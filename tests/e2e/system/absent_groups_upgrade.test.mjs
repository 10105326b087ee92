// The groups that labels brought to a queue under 1.1.0 are absent after the upgrade, also for a host that keeps running.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { jobRoutes, wide } from '../../lib/jobs.mjs';
import { Queen } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of absent groups during an upgrade')
    : 'its hosts no longer run on this schema';

describe('absent groups and a host of 1.1.0', { skip }, () => {
    let current, old;
    const push = (host, transactionId, flow) => host.pushItems([{ queue: 'n.shared', transactionId, payload: 1, flow }]);
    const work = async (id) => (await old.take('n.shared', [id], { consumerGroup: 'workers' }, { waitMs: 30000 })).complete();

    before(async () => {
        const env = { QUEEN_ACK_REGISTRY_MB: '8' };
        old = new Queen(await (await importRelease(RELEASE)).startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '' } }));
        await old.popDiscover({ namespace: 'n', consumerGroup: 'absent', subscriptionMode: 'new' });
        await old.configure('n.shared', { profile: 'jobs', maxSize: 3, enforce: ['maxSize'] });
        for (const id of ['a', 'b']) await push(old, id, { key: 'k', concurrency: 1 });
        await work('a');
        await old.configure('n.alone', { profile: 'jobs' });
        await old.push('n.alone', ['cancelled', 'ready']);
        assert.equal((await jobRoutes(old, 'n.alone').cancel('cancelled')).status, 200);

        const QUEEN_DATABASE_URL = `host=${old.instance.runDir}/postgres user=queen dbname=queen`;
        current = new Queen(await startInstance({ workers: 1, env: { ...env, QUEEN_DATABASE_URL } }));
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [current, old]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    it('a stopped flow goes on, and the group counts from its first pop through the old host', async () => {
        await work('b');
        for (const [host, id] of [[old, 'c'], [current, 'd']]) {
            assert.equal((await push(host, id)).status, 201);
            await work(id);
            assert.equal((await jobRoutes(host, 'n.shared').get(id)).json.state, 'completed');
        }
        await old.take('n.shared', ['a', 'b', 'c', 'd'], { consumerGroup: 'absent', ...wide(10) });
        for (const host of [old, current]) assert.equal((await push(host, 'e')).status, 429);
    });

    it('a job that was cancelled in the only group stays cancelled', async () => {
        assert.equal((await jobRoutes(current, 'n.alone').get('cancelled')).json.state, 'cancelled');
    });
});
