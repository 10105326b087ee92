// Flows beside a host of 0.7.0, which knows nothing of them.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '0d308695';
const skip = RUNNING_RELEASES.includes(RELEASE) ? skipUnlessBuilt(RELEASE, 'the test of flows during an upgrade') : 'its hosts no longer run on this schema';

describe('a host of 0.7.0', { skip }, () => {
    let current, old;

    before(async () => {
        const release = await importRelease(RELEASE);
        current = new Queen(await startInstance({ workers: 1 }));
        const QUEEN_DATABASE_URL = `host=${current.instance.runDir}/postgres user=queen dbname=queen`;
        old = new Queen(await release.startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '', QUEEN_ACK_REGISTRY_MB: '8', QUEEN_DATABASE_URL } }));
        const { supervisor, keeper } = current.instance.pids();
        signal([...supervisor, ...keeper], 'SIGSTOP'); // leaves all releases to the old keeper
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    const take = (queue, id) => old.take(queue, [id], wide(10), { waitMs: 30000 });
    const itemOf = (queue, transactionId, flow) => ({ queue, transactionId, payload: 1, flow: { key: queue, ...flow } });
    const counts = async (key) => {
        const { held, open, failed } = (await current.get(`/api/v1/flows/${key}`)).json;
        return { held, open, failed };
    };

    /* Three jobs share one place, and a fourth waits for them. The first runs. */
    async function startFlow(condition) {
        const queue = await jobQueue(current, []);
        const answer = await current.pushItems([...['a', 'b', 'c'].map((id) => itemOf(queue, id, { concurrency: 1 })), itemOf(queue, 'last', { after: condition })]);
        assert.equal(answer.status, 201, answer.text);
        return { queue, first: await take(queue, 'a'), jobs: jobRoutes(old, queue) };
    }

    it('releases held jobs in turn', async () => {
        const { queue, first } = await startFlow('completed');
        await first.complete();
        for (const id of ['b', 'c', 'last']) await (await take(queue, id)).complete();
    });

    it('keeps the flow of a push from SQL', async () => {
        const queue = await jobQueue(current, []);
        for (const id of ['a', 'b']) await current.instance.psql(`select queen.push_flow('${queue}', '1'::jsonb, '{"key":"${queue}","concurrency":1}', '${id}')`);
        const first = await take(queue, 'a');
        await until(async () => (await counts(queue)).held === 1, 'the second job is held');
        await old.nothing(queue);
        await first.complete();
        await take(queue, 'b');
    });

    it('keeps the headers of queen.add', async () => {
        const queue = await jobQueue(current, []), headers = { a: 'b' };
        for (const options of [{ headers }, { headers, flow: { key: queue, concurrency: 1, strict: true } }]) {
            const id = await current.instance.psql(`select queen.add('${queue}', '1', '${JSON.stringify(options)}')`);
            const [message] = (await take(queue, id)).messages;
            assert.deepEqual([message.data, message.headers], [1, headers]);
        }
    });

    it('shows a held job, and does not run it with all scheduled jobs', async () => {
        const { queue, jobs } = await startFlow('ended');
        const shown = await jobs.get('b');
        assert.match(shown.json.state, /^(scheduled|held)$/, shown.text);
        assert.equal((await jobs.list()).json.counts.running, 1);
        assert.equal((await jobs.all('run', 'scheduled')).json.count, 0);
        assert.deepEqual(await counts(queue), { held: 3, open: 1, failed: 0 });
    });

    it('cancels and forces held jobs', async () => {
        const { queue, first, jobs } = await startFlow('ended');
        assert.equal((await jobs.cancel('b')).json.changed, true);
        assert.equal((await jobs.run('c')).json.changed, true);
        await (await take(queue, 'c')).complete();
        await first.ack([['a', 'dlq']]);
        await take(queue, 'last');
        assert.deepEqual(await counts(queue), { held: 0, open: 1, failed: 2 });
    });

    it('refuses to copy several strict dead jobs at once, keeps them, and replays them one by one', async () => {
        const queue = await jobQueue(current, []), replay = (limit) => old.post('/api/v1/dlq/replay', { queue, limit });
        await current.pushItems(['a', 'b', 'lock'].map((id) => itemOf(queue, id, { concurrency: 1, strict: true })));
        for (const id of ['a', 'b']) await (await take(queue, id)).ack([[id, 'dlq']]);
        await take(queue, 'lock');
        const refused = await replay(2);
        assert.match(`${refused.status} ${refused.text}`, /^400 .*flow.strict.*limit 1/);
        assert.deepEqual(await counts(queue), { held: 0, open: 1, failed: 2 });
        assert.deepEqual([(await replay(1)).status, (await replay(1)).status], [200, 200]);
        assert.deepEqual(await counts(queue), { held: 2, open: 1, failed: 0 });
    });

    it('clears held jobs with their queue', async () => {
        const { queue } = await startFlow('ended');
        assert.equal((await old.request('DELETE', `/api/v1/queues/${queue}/clear`)).status, 200);
        await until(async () => (await counts(queue)).failed === 4, 'all jobs have failed');
        await old.nothing(queue);
    });

    it('ignores the flow of its own push, with a warning and without the echo', async () => {
        const { queue } = await startFlow('ended');
        const answer = await old.pushItems([itemOf(queue, 'unheld', { concurrency: 1 })]);
        assert.deepEqual([answer.json[0].status, answer.json[0].flow], ['queued', undefined]);
        assert.match(answer.headers['queen-warning'], /flow/);
        await take(queue, 'unheld');
        assert.deepEqual(await counts(queue), { held: 3, open: 1, failed: 0 });
    });
});
