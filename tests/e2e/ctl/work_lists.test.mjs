// queenctl work asks for all its queues in one request.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { routeOf, startRelay } from '../docs/relay.mjs';
import { finish } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

describe('the list of queenctl work', { concurrency: 4 }, () => {
    const c = useQueen();
    /** @type {(count: number) => Promise<string[]>} */
    const emptyQueues = (count) => Promise.all(Array.from({ length: count }, () => jobQueue(c.queen, [])));
    /** @param {import('node:test').TestContext} t */
    const relay = async (t) => {
        /** @type {{path: string, open: () => boolean}[]} */
        const pops = [];
        const url = await startRelay(t, c.instance.url, (request, response) => {
            if (routeOf(request) === 'pop') pops.push({ path: request.url, open: () => !response.headersSent });
        });
        return { url, pops };
    };

    for (const concurrency of ['1', '10']) {
        it(`is one long poll for 20 idle queues, with ${concurrency} slots`, async (t) => {
            const [first, ...others] = await emptyQueues(20), { url, pops } = await relay(t), handler = await startHandler(t);
            const worker = startWorker(t, c, first, [...others, '--concurrency', concurrency, '--url', url, '--post', handler.url]);
            await until(() => pops.length >= 2, 'a second poll');
            assert.ok(pops.filter(({ open }) => open()).length <= 1);
            await c.queen.push(others[18], ['a']);
            assert.deepEqual((await worker.done(1)).map(({ queue, outcome }) => [queue, outcome]), [[others[18], 'completed']]);
            assert.deepEqual(pops.filter(({ path }) => !/pop\/queues\?.*wait=true/.test(path)), []);
        });
    }

    it('fetches with its acks across groups, and gives each queue its own lease', async (t) => {
        const queues = [await jobQueue(c.queen, ['old'], { leaseTime: 100 }), await jobQueue(c.queen, ['old'], { leaseTime: 9000 })];
        const { url, pops } = await relay(t), leases = new Set();
        for (const [i, queue] of queues.entries()) {
            await (await c.queen.take(queue, ['old'], { consumerGroup: `group${i}` })).complete();
            await c.queen.push(queue, jobIds(10, `q${i}-`));
        }
        const handler = await startHandler(t, async ({ headers }, response) => {
            const { jobs: [job] } = (await c.queen.get(`/api/v1/jobs/${headers['queen-job-queue']}?state=running`)).json;
            leases.add(`${headers['queen-job-group']} ${Date.parse(job.leaseExpiresAt) - Date.now() > 1e6 ? 'long' : 'short'}`);
            response.end();
        });
        await finish(c, ['work', ...queues, '--until-empty', '--url', url, '--post', handler.url]);
        assert.deepEqual(handler.calls.map(({ id }) => id), [...jobIds(10, 'q0-'), ...jobIds(10, 'q1-')]);
        assert.deepEqual([...leases], ['group0 short', 'group1 long']);
        assert.ok(pops.length <= 3, `${pops.length} pops`);
        assert.doesNotMatch(pops.at(-1).path, /wait/);
    });

    it('fetches with an ack beside a slow pop, when its queues each have few jobs', async (t) => {
        const queues = await Promise.all(['a', 'b', 'c'].map((id) => jobQueue(c.queen, [id]))), handler = await startHandler(t, () => {});
        let pops = 0;
        const url = await startRelay(t, c.instance.url, (request) => routeOf(request) === 'pop' && ++pops >= 3);
        startWorker(t, c, queues[0], [...queues.slice(1), '--concurrency', '10', '--url', url, '--post', handler.url]);
        await until(() => pops >= 3 && handler.calls.length === 2, 'a pop that gets no answer');
        await c.queen.push(queues[0], ['d', 'e']);
        handler.calls[0].response.end();
        await handler.called(4);
        assert.equal(pops, 3);
    });

    it('tells queues apart whose names need escapes', async (t) => {
        const queues = ['é "x"\\', 'a/b%20', ' padded '].map((name) => `${name}${unique()}${name}`), handler = await startHandler(t);
        for (const queue of queues) await c.queen.push(queue, ['a']);
        const worker = await startWorker(t, c, queues[0], [...queues.slice(1), '--until-empty', '--post', handler.url]).ended;
        assert.deepEqual(worker.reports().map(({ queue, outcome }) => [queue, outcome]), queues.map((queue) => [queue, 'completed']));
    });

    it('fails if an answer has jobs of a queue that it did not ask for', async (t) => {
        const [first, second] = await emptyQueues(2), handler = await startHandler(t), answer = JSON.stringify({ queue: 'other', messages: [{ id: 'a' }] });
        const url = await startRelay(t, c.instance.url, (request, response) => request.url.includes('pop/queues') && response.end(answer));
        const worker = startWorker(t, c, first, [second, '--until-empty', '--url', url, '--post', handler.url]);
        assert.equal((await worker.ended).code, 1);
        assert.match(worker.err, /jobs of a queue that the runner did not ask for/);
    });

    it('gives way to single pops if a gateway forbids its route', async (t) => {
        const queues = [await jobQueue(c.queen, ['a']), await jobQueue(c.queen, ['b'])], handler = await startHandler(t);
        const url = await startRelay(t, c.instance.url, (request, response) => request.url.includes('pop/queues') && response.writeHead(403).end('<html>'));
        await finish(c, ['work', ...queues, '--until-empty', '--url', url, '--post', handler.url]);
        assert.deepEqual(handler.calls.map(({ id }) => id), ['a', 'b']);
    });
});
