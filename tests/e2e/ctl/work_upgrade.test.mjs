// queenctl work with a host of 0.6.0, which knows no lists of queues, alone and during its rolling upgrade to 0.7.0.
import assert from 'node:assert/strict';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';
import { routeOf, startRelay } from '../docs/relay.mjs';
import { finish } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const RELEASE = 'b02cbabf';
const WITH_LISTS = '0d308695';

describe(`queenctl work with a host of ${RELEASE}`, { concurrency: 4, skip: skipUnlessBuilt(RELEASE, 'the test of the runner with an older host') }, () => {
    const c = {};
    /** @type {{url: string, stop: () => Promise<unknown>}} */
    let old;
    before(async () => {
        const start = async (commit, env) => (await importRelease(commit)).startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '', ...env } });
        c.instance = await start(WITH_LISTS);
        c.queen = new Queen(c.instance);
        old = await start(RELEASE, { QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen` });
    });
    after(async () => {
        c.queen?.close();
        await old?.stop();
        await c.instance?.stop();
    });

    /** A balancer that notes the paths of its pops.
     * @param {import('node:test').TestContext} t @param {(route: string) => boolean} choosesOld */
    const balance = async (t, choosesOld) => {
        /** @type {string[]} */
        const pops = [];
        const url = await startRelay(t, c.instance.url, (request, response) => {
            if (routeOf(request) === 'pop') pops.push(request.url);
            if (!choosesOld(routeOf(request))) return false;
            const forwarded = http.request(old.url + request.url, { method: request.method, headers: request.headers, agent: false },
                (reply) => reply.pipe(response.writeHead(Number(reply.statusCode), reply.headers)));
            request.pipe(forwarded.on('error', () => response.destroy()));
            return true;
        });
        return { url, pops };
    };

    let requests = 0;
    /** @type {Record<string, (route: string) => boolean>} */
    const BALANCERS = { 'every request': () => true, 'every ack': (route) => route === 'ack', 'every other request': () => requests++ % 2 === 0 };
    for (const [share, choosesOld] of Object.entries(BALANCERS)) {
        it(`runs each job once and in the order of the queues if that host gets ${share}`, async (t) => {
            const ids = [jobIds(15, 'a'), [], jobIds(15, 'c')], queues = await Promise.all(ids.map((own) => jobQueue(c.queen, own)));
            const { url } = await balance(t, choosesOld), handler = await startHandler(t);
            const { err } = await finish(c, ['work', ...queues, '--until-empty', '--url', url, '--post', handler.url]);
            assert.deepEqual(handler.calls.map(({ id }) => id), ids.flat());
            assert.doesNotMatch(err, /may run again|waiting for the broker/);
        });
    }

    it('polls each queue there, and returns to one list after the upgrade', async (t) => {
        let upgraded = false;
        const queues = [await jobQueue(c.queen, []), await jobQueue(c.queen, [])], handler = await startHandler(t);
        const { url, pops } = await balance(t, () => !upgraded);
        const worker = startWorker(t, c, queues[0], [queues[1], '--concurrency', '5', '--url', url, '--post', handler.url]);
        await until(() => queues.every((queue) => pops.some((path) => path.includes(queue) && path.includes('wait=true'))), 'a poll for each queue');
        await c.queen.push(queues[1], jobIds(20));
        await worker.done(20);
        upgraded = true;
        await until(() => pops.slice(-2).every((path) => path.includes('pop/queues')), 'two lists in a row', 60000);
        await c.queen.push(queues[1], ['later']);
        assert.deepEqual((await worker.outcomes(21)).sort(), [...jobIds(20), 'later'].map((id) => `${id} completed`).sort());
        assert.doesNotMatch(worker.err, /warning/);
    });
});
