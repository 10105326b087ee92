// A host of 0.9.0 packs new ids into its copies. It must not make a job with a receipt write twice.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { consumerOf, deadLetters, replayRequests } from '../../lib/dead_jobs.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { Queen } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '0395f1c3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of receipts during an upgrade')
    : 'its hosts no longer run on this schema';

describe('a host of 0.9.0', { skip }, () => {
    let current;
    let old;

    before(async () => {
        const release = await importRelease(RELEASE);
        current = new Queen(await startInstance({ workers: 1 }));
        const env = {
            QUEEN_BUILD_DIR: '',
            QUEEN_ACK_REGISTRY_MB: '8',
            QUEEN_DATABASE_URL: `host=${current.instance.runDir}/postgres user=queen dbname=queen`,
        };
        old = new Queen(await release.startInstance({ workers: 1, env }));
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    async function deadJob(route, how) {
        const queue = await jobQueue(current, ['a']);
        const consumer = consumerOf(current, queue);
        await consumer.handle('dlq', how);
        const [letter] = await deadLetters(current, queue);
        const { path, body } = replayRequests(letter)[route];
        return { queue, consumer, replay: (fields) => old.post(path, { ...body, ...fields }) };
    }

    for (const route of ['by id', 'by address', 'in bulk']) {
        it(`replays a job with a receipt ${route} only under its id`, async () => {
            const { consumer, replay } = await deadJob(route);
            for (const fields of [{}, { onlyFailedGroup: true }]) {
                assert.match((await replay(fields)).json.error, /refused the replay|has a receipt/);
            }
            assert.equal((await replay({ keepId: true })).status, 200);
            assert.deepEqual(await consumer.handle('completed'), { id: 'a', wrote: false });
        });

        it(`copies a job without a receipt ${route}`, async () => {
            const { consumer, replay } = await deadJob(route, { once: false });
            assert.equal((await replay()).status, 200);
            assert.match((await consumer.handle('completed')).id, /^dlq:/);
        });
    }

    it('runs all dead jobs, but refuses to select them by cause', async () => {
        const { queue, consumer } = await deadJob('in bulk');
        const jobs = jobRoutes(old, queue);
        assert.equal((await jobs.all('run', 'dead', { cause: 'other' })).status, 400);
        assert.equal((await jobs.all('run', 'dead')).json.count, 1);
        assert.deepEqual(await consumer.handle('completed'), { id: 'a', wrote: false });
    });
});
