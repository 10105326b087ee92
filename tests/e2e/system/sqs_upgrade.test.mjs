// An upgrade of queues whose SQS attributes promise what this build would refuse.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkout, Instance, run } from '../../lib/instance.mjs';
import { Queen } from '../../lib/queen.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { SETTINGS } from './upgrade_data/client.mjs';

const RELEASE = '4f6fa2b3'; // 1.2.0, the last that only stored them

it('an upgrade names such queues before it stops anything, and a stopped database still opens', { skip: skipUnlessBuilt(RELEASE, 'the upgrade test'), timeout: 600000 }, async (t) => {
    const release = await importRelease(RELEASE);
    const queen = new Queen(await release.startInstance({ workers: 1, env: { ...SETTINGS, QUEEN_SQS: 'true' } })), sqs = new Sqs(queen);
    t.after(async () => {
        queen.close();
        await queen.instance.stop();
    });
    const queues = { kms: { KmsMasterKeyId: 'alias/a' }, plain: { SqsManagedSseEnabled: 'false' }, policy: { Policy: '{}' }, sse: { SqsManagedSseEnabled: 'true' } };
    for (const [QueueName, Attributes] of Object.entries(queues)) await sqs.ok('CreateQueue', { QueueName, Attributes });

    const workers = queen.instance.pids().worker;
    queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
    const reload = run(`${checkout}/deploy/queen.sh`, ['reload'], { env: queen.instance.env });
    await assert.rejects(reload, /Nothing was changed.*SqsManagedSseEnabled.*\(3\): "kms", "policy", "sse"/);
    assert.deepEqual(queen.instance.pids().worker, workers);
    assert.match(await queen.instance.queenctl('--version'), /1\.2\.0/, 'no program was replaced');

    await sqs.ok('SetQueueAttributes', { QueueUrl: sqs.url('kms'), Attributes: { KmsMasterKeyId: '' } });
    await queen.configure('cards', { encryptionEnabled: true });
    await queen.instance.down();
    await queen.instance.up();
    assert.match(queen.instance.log('migrate'), /^warning: encrypted queues .*\(1\): "cards"\n^warning: .*SQS attributes.*\(2\): "policy", "sse"$/m);
    for (const name of Object.keys(queues)) {
        const { options } = (await queen.get(`/api/v1/resources/queues/${name}`)).json;
        assert.deepEqual([options.encryptionEnabled, options.sqs], [name === 'sse', undefined], name);
    }
});
