// A release that knew no reprieves is upgraded in the middle of a crash loop.
import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { Instance } from '../../lib/instance.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { Queen } from '../../lib/queen.mjs';
import { buildRelease, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '4f6fa2b3';

it(`an upgrade from ${RELEASE} keeps the expiries of two suspects, and reprieves both`, { skip: skipUnlessBuilt(RELEASE, 'the upgrade in a crash loop'), timeout: 600000 }, async (t) => {
    const release = await import(path.join(await buildRelease(RELEASE), 'tests/lib/instance.mjs'));
    const queen = new Queen(await release.startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '' } }));
    t.after(() => {
        queen.close();
        return queen.instance.stop();
    });
    const take = async (partition) => (await queen.popPartition('q', partition, { batch: 1 })).json.messages[0].deliveryAttempt;

    await queen.configure('q', { maxDeliveries: 2 });
    for (const id of ['a', 'b']) await queen.push('q', [id], id);
    for (const attempt of [1, 2]) {
        assert.deepEqual([await take('a'), await take('b')], [attempt, attempt]);
        await expireLeases(queen.instance, 'q');
    }

    await queen.instance.down();
    queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
    await queen.instance.up();

    const { partitions } = (await queen.get('/api/v1/resources/queues/q/why')).json;
    assert.deepEqual(partitions.map(({ expiries }) => expiries), [2, 2]);
    assert.deepEqual([await take('a'), await take('b')], [3, 3]);
});
