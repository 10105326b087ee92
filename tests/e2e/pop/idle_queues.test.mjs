// A list of queues that are idle most of the time, under the default fallback interval: what it costs, and what it still finds.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { runWork } from '../../lib/everyday.mjs';
import { keepPolls } from '../../lib/far_host.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { keepWritesRecent, pushUnannounced } from '../../lib/internals/recent_writes.mjs';
import { COUNTING, countWithin, startCounting } from '../../lib/internals/statement_counts.mjs';
import { stopSweeps } from '../../lib/internals/switches.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Batch, Queen, sleep, unique, until } from '../../lib/queen.mjs';

/* A slow machine only puts off the first window without a statement. Work that repeats every second leaves none. */
const WINDOW_MS = 1500;
const PATIENCE_MS = 60000;

describe('a list of idle queues', () => {
    let server, queen;
    before(async () => {
        server = await startPostgres(COUNTING);
        await startCounting(server);
        queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } }));
        await stopSweeps(server); // a partition that leaves the work list is not looked at either
    }, { timeout: 120000 });
    after(async () => {
        queen?.close();
        await queen?.instance.stop();
        await server?.remove();
    });

    const windowWithout = (kind) => until(async () => await countWithin(server, kind, WINDOW_MS) === 0, `a window without ${kind}`, PATIENCE_MS);

    it('costs no look in most seconds after its jobs are done, whenever each queue got its own', async (t) => {
        const queues = await Promise.all(Array.from({ length: 20 }, () => jobQueue(queen, [])));
        const { done } = await runWork(t, queen, queues);
        for (const queue of queues) {
            await queen.pushItems([{ queue, payload: 1 }]);
            await keepWritesRecent(server);
            await sleep(250); // the rate of the load
        }
        await until(() => done() === queues.length, 'the jobs are done');
        await windowWithout('looks');
    });

    it('costs no sweep in most seconds', () => windowWithout('sweeps'));

    /* So many queues are refreshed once a minute, which is later than the poll's end. */
    const crowd = jobIds(240, unique());
    async function take(queue, parameters) {
        const answer = await popList(queen, [...crowd, queue], { consumerGroup: 'g', wait: true, timeout: 25000, ...parameters });
        assert.equal(answer.status, 200);
        return new Batch(queen, answer.json);
    }

    it('gets each job whose push nobody announced', async () => {
        const queue = await jobQueue(queen, ['a']);
        await (await take(queue)).complete();
        await keepWritesRecent(server);
        for (let i = 0; i < 3; i++) {
            const taken = take(queue, { autoAck: true });
            await sleep(WINDOW_MS); // spans a look of the keeper
            await pushUnannounced(server, queue);
            await taken;
        }
    });

    it('gets a job again whose lease ends beyond the second that a claim looks ahead', async () => {
        const queue = await jobQueue(queen, ['a']);
        await take(queue, { leaseSeconds: 3 });
        await take(queue);
    });

    it('gets a message again that another host has pushed and leased at once', async (t) => {
        const other = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } }));
        t.after(() => other.instance.stop().finally(() => other.close()));
        await keepPolls([queen, other], t.signal);
        for (const queue of [unique(), await jobQueue(queen, [])]) {
            await queen.push(queue, ['first']);
            await (await take(queue)).complete();
            const lost = other.take(queue, ['a'], { consumerGroup: 'g', leaseSeconds: 3 }, { waitMs: 50000 });
            await popList(queen, [...crowd, queue], { consumerGroup: 'g', wait: true, timeout: WINDOW_MS });
            await other.push(queue, ['a']);
            await lost;
            await take(queue);
        }
    });
});
