// A queue with a backlog in many partitions keeps its maxSize while hosts of 1.1.0 and of this build push to it.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of maxSize during an upgrade')
    : 'its hosts no longer run on this schema';
const PARTITIONS = 300, ROOM = 40;

describe('the maxSize of a large queue beside a host of 1.1.0', { skip }, () => {
    const queue = unique();
    let current, old;

    before(async () => {
        const release = await importRelease(RELEASE);
        const env = { QUEEN_ACK_REGISTRY_MB: '8', QUEEN_ADMIT_WAIT_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000' };
        current = new Queen(await startInstance({ workers: 1, env }));
        const QUEEN_DATABASE_URL = `host=${current.instance.runDir}/postgres user=queen dbname=queen`;
        old = new Queen(await release.startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '', QUEEN_DATABASE_URL } }));
        await old.configure(queue, { enforce: ['maxSize'], maxSize: PARTITIONS + ROOM });
        await old.nothing(queue);
        const items = Array.from({ length: PARTITIONS }, (_, n) => ({ queue, partition: `p${n}`, payload: n }));
        assert.equal((await current.pushItems(items)).status, 201);
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    const pending = async () => (await current.get(`/api/v1/resources/queues/${queue}/depth`)).json.pending;

    /* Sends pushes and transactions through both hosts until the queue is full, and then once more. Returns how many were stored. */
    async function fill() {
        let stored = 0;
        const burst = () => Promise.all(Array.from({ length: 24 }, async (_, n) => {
            const host = n % 2 ? old : current, item = { queue, partition: `p${n % 5}`, payload: n };
            const { json } = await (n % 3 ? host.pushItems([item]) : host.post('/api/v1/transaction', { operations: [{ type: 'push', ...item }] }));
            if (json.success || json[0]?.status === 'queued') stored++;
        }));
        await until(async () => {
            await burst();
            return await pending() >= PARTITIONS + ROOM;
        }, 'the queue is full');
        await burst();
        return stored;
    }

    it('is reached exactly, and counts a delayed push that the size check does not see', async () => {
        await old.pushItems([{ queue, partition: 'p0', payload: 'later', delaySeconds: 1 }]);
        await until(async () => await pending() === PARTITIONS + 1, 'the delayed push has arrived');
        assert.equal(await fill(), ROOM - 1);
    });

    it('gives out exactly the room that a consumer has made', async () => {
        const { messages } = (await old.popPartition(queue, 'p299', { autoAck: true })).json;
        assert.equal(await fill(), messages.length);
    });
});
