// A host of 0.9.0 ignores the header Queen-Task, and can drain a spool that holds the jobs of a task.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { Jobs } from '../../../app/clients/node/index.mjs';
import { useFarHost } from '../../lib/far_host.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '0395f1c3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, "the test of a task's queue during an upgrade")
    : 'its hosts no longer run on this schema';

describe('a host of 0.9.0', { skip }, () => {
    const c = useQueen({ workers: 1 });
    const far = useFarHost(c, { workers: 1, env: { QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });

    it("serves the current package without a warning, and drains a newer host's spool", async (t) => {
        const warn = t.mock.method(console, 'warn');
        const release = await importRelease(RELEASE);
        const env = {
            QUEEN_BUILD_DIR: '',
            QUEEN_ACK_REGISTRY_MB: '8',
            QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen`,
        };
        const old = await release.startInstance({ workers: 1, env });
        t.after(() => old.stop());
        const jobs = new Jobs({ url: old.url });
        const task = jobs.define('mail', { retryLimit: 20 });

        await far.relay.close();
        const spooled = await new Jobs({ url: far.instance.url }).define('mail').add(1);
        for (const file of fs.readdirSync(`${far.instance.runDir}/spool`).filter((name) => name.endsWith('.spool'))) {
            fs.linkSync(`${far.instance.runDir}/spool/${file}`, `${old.runDir}/spool/${file}`);
        }
        await until(() => task.get(spooled), 'the old host has stored the job');

        const added = await task.add(2);
        const worker = jobs.work([task.handle((payload) => payload)]);
        const ended = await Promise.all([spooled, added].map((id) => task.wait(id, 300))).finally(worker.stop);
        const { leaseScope, retryLimit } = (await c.queen.get('/api/v1/resources/queues/mail')).json.options;
        assert.deepEqual([ended.map(({ result }) => result), leaseScope, retryLimit], [[1, 2], 'message', 20]);

        await task.addMany([{ payload: 3 }, { payload: 4, delaySeconds: 3600 }]);
        await c.queen.post('/api/v1/workers/w', { kind: 'test', host: 'h', queues: [{ queue: 'mail' }] });
        assert.ok((await task.workers()).some(({ id }) => id === 'w'));
        assert.deepEqual([await task.isPaused(), await task.clear(), (await task.counts()).cancelled], [false, 2, 2]);
        assert.deepEqual(warn.mock.calls.map((call) => call.arguments), []);
    });
});
