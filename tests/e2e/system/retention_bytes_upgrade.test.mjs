// retentionBytes on a host of 1.1.0, after the database has been migrated and before any host runs this build.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { segmentCount } from '../../lib/internals/segments.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = skipUnlessBuilt(RELEASE, 'the test of retentionBytes during an upgrade');

it('a host of 1.1.0 stores retentionBytes, keeps it in a replace, and its keeper enforces it', { skip, timeout: 600000 }, async (t) => {
    const release = await importRelease(RELEASE);
    const current = await startInstance({ workers: 1, env: { RETENTION_INTERVAL: '86400000' } });
    const instances = [current];
    t.after(async () => {
        for (const instance of instances) await instance.stop();
    });
    const QUEEN_DATABASE_URL = `host=${current.runDir}/postgres user=queen dbname=queen`;
    const old = new Queen(await release.startInstance({ workers: 1, env: { RETENTION_INTERVAL: '200', QUEEN_ACK_REGISTRY_MB: '8', QUEEN_BUILD_DIR: '', QUEEN_DATABASE_URL } }));
    instances.unshift(old.instance);

    const queue = unique();
    await old.configure(queue, { retentionEnabled: true, retentionBytes: 5e9 });
    const { json } = await old.post('/api/v1/configure', { queue, mode: 'replace', options: { retentionEnabled: true } });
    assert.equal(json.options.retentionBytes, 5e9);
    for (const id of ['a', 'b', 'c']) await old.push(queue, [id]);
    await old.configure(queue, { retentionBytes: 1, retentionKeepLast: 1 });
    await until(async () => await segmentCount(current, queue) === 1, 'the old keeper has deleted two messages');
    await old.take(queue, ['c']);
    old.close();
});
