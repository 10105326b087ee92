// Where commits are slow, a lone worker and the flusher wait for the clients that they have just answered.
// commit_delay gives each commit a lower bound. tests/unit/pg/slow_commits_test.c checks what the waits gain.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { until } from '../../lib/wait.mjs';

const PARTITIONS = Array.from({ length: 16 }, (_, i) => `p${i}`);
const IDS = [...'abcdefgh'];

describe('slow commits', () => {
    let server, instance, queen;
    before(async () => {
        server = await startPostgres();
        const slow = { fsync: 'on', commit_siblings: 0, commit_delay: 10000 };
        for (const [name, value] of Object.entries(slow)) await server.psql(`alter system set ${name} = ${value}`);
        await server.ctl('reload');
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await server?.remove();
    });

    const waits = async () => (await queen.counters()).gather_waits;
    const pushSingly = async (queue, partition) => {
        for (const id of IDS) await queen.push(queue, [id], partition);
    };

    it('do not delay a lone client', async () => {
        const queue = unique();
        await pushSingly(queue, 'p');
        for (const id of IDS) await (await queen.take(queue, [id], { batch: 1 })).complete();
        assert.equal(await waits(), 0);
    });

    it('make pushes gather, in their order', async () => {
        const earlier = await waits();
        const queue = await until(async () => {
            const name = unique();
            await Promise.all(PARTITIONS.map((partition) => pushSingly(name, partition)));
            return await waits() > earlier && name;
        }, 'a wait of the worker');
        for (let i = 0; i < PARTITIONS.length; i++) await queen.take(queue, IDS, { batch: IDS.length, partitions: 1 });
    });

    it('make acks gather in the flusher, and commit them all', async () => {
        await until(async () => {
            const queue = unique(), batches = [];
            for (const partition of PARTITIONS) {
                await queen.push(queue, IDS, partition);
                batches.push(await queen.take(queue, IDS, { batch: IDS.length, partitions: 1 }));
            }
            const earlier = await waits();
            await Promise.all(batches.map(async (batch) => {
                for (const id of IDS) assert.equal((await batch.ack([[id, 'completed']]))[0].success, true);
            }));
            await queen.nothing(queue);
            return await waits() > earlier;
        }, 'a wait of the flusher');
    });
});
