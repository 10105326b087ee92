// What 1.0.0 has stored stays usable on a server that has since begun to refuse MD5.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { deadLetters } from '../lib/dead_letters.mjs';
import { flowKey } from '../lib/flow_key.mjs';
import { run, startInstance } from '../lib/instance.mjs';
import { databaseUrl, postgresBin, startPostgres } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { importRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { refuseMd5 } from '../lib/without_md5.mjs';
import { runScript } from './lib/script.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const WITH_MD5 = '9f7c862c';

describe('the dead letters, traces and failed jobs of 1.0.0', { skip: skipUnlessBuilt(WITH_MD5, 'the upgrade without MD5') }, () => {
    let dir, server, instance, queen, partitionId, flow;

    before(async () => {
        dir = scratchDirectory();
        server = await startPostgres({ jit: 'off' });
        const env = { QUEEN_DATABASE_URL: databaseUrl([server]) }, release = await importRelease(WITH_MD5);
        queen = new Queen(await release.startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '', QUEEN_ACK_REGISTRY_MB: '8' } }));
        try {
            await deadLetters(queen, 'orders', ['a']);
            [{ partitionId }] = (await queen.dlq({ queue: 'orders' })).json.messages;
            await queen.post('/api/v1/traces', { partitionId, transactionId: 'a', data: { step: 1 } });
            flow = await flowKey(queen, { dedupWindowSeconds: 0 });
            await flow.push('a');
            await flow.push('z', { after: 'completed' });
            await flow.ack(await flow.take('a'), 'dlq');
            await flow.is({ a: 'failed', z: 'held' });
        } finally {
            queen.close();
            await queen.instance.stop();
        }
        await run(`${postgresBin}/pg_dump`, ['-Fc', '--schema=queen', '-f', `${dir}/queen.dump`, env.QUEEN_DATABASE_URL]);
        await refuseMd5(server);
        instance = await startInstance({ workers: 1, env });
    }, { timeout: 600000 });

    after(async () => {
        await instance?.stop();
        await server?.remove();
        fs.rmSync(dir, { recursive: true });
    });

    async function assertUsable(t) {
        queen = new Queen(instance);
        t.after(() => queen.close());
        assert.deepEqual((await queen.get(`/api/v1/traces/${partitionId}/a`)).json.traces.map((trace) => trace.data), [{ step: 1 }]);
        assert.equal((await queen.post(`/api/v1/messages/${partitionId}/a/retry`, '')).status, 200);
        await deadLetters(queen, 'more', ['b']);
        assert.equal((await queen.pushItems([flow.item('a')])).status, 201);
        for (const id of ['a', 'z']) await (await queen.take(flow.queue, [id], {}, { waitMs: 60000 })).complete();
    }

    it('are found after an upgrade', assertUsable);

    it('are found after a restore', async (t) => {
        await instance.down();
        runScript(instance, 0, ['restore', `${dir}/queen.dump`]);
        await instance.up();
        await assertUsable(t);
    });
});
