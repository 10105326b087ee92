// A truncation beside a host of 1.1.0, which does not know the route.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { purgeHashes } from '../../lib/internals/txns.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of a truncation during an upgrade')
    : 'its hosts no longer run on this schema';
const idsOf = (messages) => messages.map(({ transactionId }) => transactionId).join('');

describe('a truncation and a host of 1.1.0', { skip }, () => {
    let current, old;

    before(async () => {
        const release = await importRelease(RELEASE);
        const env = { QUEEN_ACK_REGISTRY_MB: '8' };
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

    it('that host returns only the rest of the segment, finds duplicates, and takes the acks of a lease across the cut', async () => {
        const queue = unique();
        await old.push(queue, [...'abcde']);
        const batch = await current.take(queue, [...'abc'], { batch: 3, leaseSeconds: 900 });
        const { status } = await current.post(`/api/v1/queues/${queue}/truncate`, { partition: 'Default', beforeOffset: 2, force: true });
        assert.equal(status, 200);

        const { entries } = (await old.post('/api/v1/fetch', { entries: [1, 2].map((offset) => ({ queue, partition: 'Default', offset })) })).json;
        assert.deepEqual([entries[0].error, idsOf(entries[1].records)], ['OFFSET_OUT_OF_RANGE', 'cde']);
        assert.equal(idsOf((await old.get(`/api/v1/messages?queue=${queue}`)).json.messages), 'edc');
        assert.equal((await old.get(`/api/v1/messages/${batch.partitionId}/b`)).status, 404);
        await old.take(queue, [...'cde'], { consumerGroup: 'new', subscriptionMode: 'all', batch: 10 });
        const repeats = await old.pushItems([...'bd'].map((transactionId) => ({ queue, transactionId, payload: { t: transactionId } })));
        assert.deepEqual(repeats.json.map((item) => [item.status, item.offset]), [['duplicate', 1], ['duplicate', 3]]);

        await purgeHashes(current.instance, queue, 5);
        batch.queen = old;
        await batch.complete();
        await old.take(queue, [...'de'], { batch: 10 });
    });
});
