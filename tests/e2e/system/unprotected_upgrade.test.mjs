// An upgrade of queues that promise a protection which they lack, and whose programs this build would refuse.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkout, Instance, run } from '../../lib/instance.mjs';
import { Queen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { SETTINGS, TENANT } from './upgrade_data/client.mjs';

const RELEASE = '4f6fa2b3'; // 1.2.0, the last that served them

it('an upgrade names such queues before it stops anything, and a stopped database still opens', { skip: skipUnlessBuilt(RELEASE, 'the upgrade test'), timeout: 600000 }, async (t) => {
    const release = await importRelease(RELEASE);
    const queen = new Queen(await release.startInstance({ workers: 1, env: { ...SETTINGS, QUEEN_SQS: 'true', QUEEN_TENANCY_HEADER: 'true' } })), sqs = new Sqs(queen);
    t.after(async () => {
        queen.close();
        await queen.instance.stop();
    });
    const workers = queen.instance.pids().worker;
    queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
    const migrate = (...args) => queenctl(`host=${queen.instance.runDir}/postgres user=queen dbname=queen`, ['migrate', ...args]);
    const encrypt = (encryptionEnabled) => queen.post('/api/v1/configure', { queue: 'notes', options: { encryptionEnabled } }, TENANT);

    async function assertRefused(named) {
        for (const { code, output } of [await migrate('--check'), await migrate()]) {
            assert.equal(code, 1);
            assert.match(output, named);
        }
        await assert.rejects(run(`${checkout}/deploy/queen.sh`, ['reload'], { env: queen.instance.env }), named);
        assert.deepEqual(queen.instance.pids().worker, workers);
        assert.match(await queen.instance.queenctl('--version'), /1\.2\.0/, 'no program was replaced');
    }

    await encrypt(true);
    await assertRefused(new RegExp(`Nothing was changed.*QUEEN_ENCRYPTION_KEY.*encryptionEnabled.*"notes" of tenant ${TENANT.headers['X-Queen-Tenant']}`));
    await encrypt(false);
    assert.equal((await migrate('--check')).code, 0);

    const queues = { kms: { KmsMasterKeyId: 'alias/a' }, plain: { SqsManagedSseEnabled: 'false' }, policy: { Policy: '{}' }, sse: { SqsManagedSseEnabled: 'true' } };
    for (const [QueueName, Attributes] of Object.entries(queues)) await sqs.ok('CreateQueue', { QueueName, Attributes });
    await assertRefused(/Nothing was changed.*SqsManagedSseEnabled.*\(3\): "kms", "policy", "sse"/);

    await queen.configure('cards', { encryptionEnabled: true });
    await queen.instance.down();
    await queen.instance.up();
    assert.match(queen.instance.log('migrate'), /^warning: encrypted queues .*\(1\): "cards"\n^warning: .*SQS attributes.*\(3\): "kms", "policy", "sse"$/m);
    for (const name of Object.keys(queues)) {
        const { options } = (await queen.get(`/api/v1/resources/queues/${name}`)).json;
        assert.deepEqual([options.encryptionEnabled, options.sqs], [['kms', 'sse'].includes(name), undefined], name);
    }
    assert.equal((await migrate('--check')).code, 0, 'a migrated database needs no step');
});
