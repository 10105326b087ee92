// A reader with dedupBy message beside a host of 1.1.0, whose keeper would merge its messages.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { gateClaims } from '../../lib/internals/reader_claims.mjs';
import { Queen } from '../../lib/queen.mjs';
import { duringClaims, suspendKeeper } from '../../lib/reader_faults.mjs';
import { caughtUp, copies, lagOf, newQueue, pushEvents } from '../../lib/readers.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of dedupBy during an upgrade')
    : 'its hosts no longer run on this schema';
const EVENTS = ['a', 'b', 'c'].map((order) => ['paid', { to: 'all' }, order]);

describe('dedupBy and a host of 1.1.0', { skip }, () => {
    let current, old;
    const newReader = (host, from, options) => newQueue(host, { from, partitionBy: 'data.to', ...options });

    before(async () => {
        const release = await importRelease(RELEASE);
        const env = { QUEEN_FALLBACK_POLL_MS: '100', QUEEN_ACK_REGISTRY_MB: '8' };
        current = new Queen(await startInstance({ workers: 1, env }));
        const QUEEN_DATABASE_URL = `host=${current.instance.runDir}/postgres user=queen dbname=queen`;
        old = new Queen(await release.startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '', QUEEN_DATABASE_URL } }));
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    it('its keeper serves and counts other readers, and leaves this one to a newer keeper', async () => {
        const source = await newQueue(old), reader = await newReader(old, source, { dedupBy: 'message' });
        const later = await newReader(old, source); // a round serves the readers in this order
        const resume = await suspendKeeper(current.instance);
        try {
            await pushEvents(old, source, EVENTS);
            assert.equal((await copies(old, later, source)).length, 1);
            assert.deepEqual((await old.get(`/api/v1/resources/queues/${later}`)).json.routeCounts.from, [{ queue: source, judged: 3, matched: 3 }]);
            assert.equal(await lagOf(old, source, reader), 3);
        } finally {
            resume();
        }
        assert.equal((await copies(old, reader, source)).length, 3);
    });

    it('its configure and its queue file keep the option', async () => {
        const source = await newQueue(old), reader = await newReader(current, source, { dedupBy: 'message' });
        for (const mode of ['merge', 'replace']) {
            assert.equal((await old.configure(reader, { from: source, leaseTime: 7 }, { mode })).options.dedupBy, 'message');
        }
        const file = (await old.get(`/api/v1/export?queue=${reader}`)).json;
        file.queues[reader].options.leaseTime = 8;
        assert.deepEqual((await old.post('/api/v1/apply', file)).json.changes.map(({ name }) => name), ['leaseTime']);
        await pushEvents(old, source, EVENTS);
        assert.equal((await copies(old, reader, source)).length, 3);
    });

    it('its keeper gives up a claim during which the option was set', async () => {
        const source = await newQueue(old), reader = await newReader(current, source), later = await newReader(current, source);
        await gateClaims(current.instance);
        const resume = await suspendKeeper(current.instance);
        try {
            await duringClaims(current.instance, {
                supply: () => pushEvents(old, source, EVENTS),
                stop: () => current.configure(reader, { dedupBy: 'message' }),
            });
            await caughtUp(old, source, later);
        } finally {
            resume();
        }
        assert.equal((await copies(old, reader, source)).length, 3);
    });
});
