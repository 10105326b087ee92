// Reading queues beside a host of 1.0.0, which knows nothing of them, and while a reload upgrades that host.
// Each test goes on from the programs that the one before has left.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, run, signal, startInstance } from '../../lib/instance.mjs';
import { assertError, Queen, unique, until } from '../../lib/queen.mjs';
import { keeperOf, suspendKeeper } from '../../lib/reader_faults.mjs';
import { copies, idsByPartition, lagOf, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '9f7c862c';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of reading queues during an upgrade')
    : 'its hosts no longer run on this schema';

/* What create() of Queen MQ's JavaScript client sends. */
const CREATE = { leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0, retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false };

describe('reading queues and a host of 1.0.0', { skip }, () => {
    let current, old;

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

    async function newPair() {
        const source = await newQueue(old);
        return { source, reader: await newQueue(current, { from: source, where: 'data.n > 0', dedupWindowSeconds: 0 }) };
    }

    /* Pushes and pops go through the old host. */
    async function assertCopies({ source, reader }) {
        const [first, other, second] = [unique(), unique(), unique()];
        await pushEvents(old, source, [[first, { n: 1 }, 'a'], [other, { n: 0 }, 'a'], [second, { n: 2 }, 'b']]);
        assert.deepEqual(idsByPartition(await copies(old, reader, source)), { a: [first], b: [second] });
    }

    const configureOnOld = (queue, options) => old.post('/api/v1/configure', { queue, options });

    it('its pushes are copied, and its polls get the copies', async () => {
        const pair = await newPair();
        await assertCopies(pair);
        const poll = old.take(pair.reader, ['late'], {}, { waitMs: 30000 });
        await pushEvents(old, pair.source, [['late', { n: 1 }]]);
        await poll;
    });

    it('its configure with from or where gets 400 and changes nothing', async () => {
        const pair = await newPair(), other = await newQueue(old), fresh = unique();
        const shown = () => current.configure(pair.reader);
        const earlier = await shown();
        for (const options of [{ from: other }, { from: [pair.source, other] }, { where: 'data.n = 0' }]) {
            assertError(await configureOnOld(pair.reader, { ...options, leaseTime: 7 }), 400, /from and where/);
        }
        assertError(await configureOnOld(fresh, { from: other }), 400, /from and where/);
        assert.equal((await current.get(`/api/v1/resources/queues/${fresh}`)).status, 404);
        assert.deepEqual(await shown(), earlier);
        await assertCopies(pair);
    });

    it('its create() and its mode replace keep the intake', async () => {
        const pair = await newPair();
        await old.configure(pair.reader, CREATE);
        await assertCopies(pair);
        await old.configure(pair.reader, {}, { mode: 'replace' });
        await assertCopies(pair);
    });

    it('it cannot delete a source or a place, nor make the source a job queue', async () => {
        const pair = await newPair(), { source, reader } = pair;
        assertError(await old.delete(source), 400, /is read by/);
        assertError(await old.request('DELETE', `/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}`), 409, /place of the reading queue/);
        assertError(await configureOnOld(source, { profile: 'jobs' }), 400, /cannot be a job queue/);
        await assertCopies(pair);
    });

    it('its deletion of a reader frees the source', async () => {
        const { source, reader } = await newPair();
        for (const queue of [reader, source]) assert.equal((await old.delete(queue)).status, 200);
    });

    it('a new keeper beside its workers copies what has waited, and a reload completes the upgrade', async (t) => {
        const pair = await newPair(), { source, reader } = pair;
        t.after(await suspendKeeper(current.instance));
        await pushEvents(old, source, [['waiting', { n: 1 }]]);
        assert.equal(await lagOf(old, source, reader), 1);

        const program = `${old.instance.runDir}/bin/queen-keeper`;
        fs.copyFileSync(`${current.instance.runDir}/bin/queen-keeper`, `${program}.new`);
        fs.renameSync(`${program}.new`, program);
        signal([await keeperOf(old.instance)], 'SIGTERM');
        assert.deepEqual(idsByPartition(await copies(old, reader, source)), { Default: ['waiting'] });
        assertError(await configureOnOld(unique(), { from: source }), 400, /from and where/);
        await assertCopies(pair);

        const env = { ...old.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR };
        assert.match(await run(`${checkout}/deploy/queen.sh`, ['reload'], { env }), /^reloaded/m);
        await assertCopies(pair);
        await until(async () => (await configureOnOld(unique(), { from: source })).status === 200, 'the new workers accept from');
    });
});
