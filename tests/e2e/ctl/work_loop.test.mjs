// Which jobs queenctl work fetches, and when it holds back.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { freePort } from '../../lib/instance.mjs';
import { jobIds } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { hangUp, routeOf, startRelay } from '../docs/relay.mjs';
import { finish } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const JOBS = { profile: 'jobs', retryDelay: 1 };

describe('the loop of queenctl work', { concurrency: 7 }, () => {
    const c = useQueen();
    const work = (t, queue, handler, ...args) => startWorker(t, c, queue, ['--post', handler.url, ...args]);
    const filled = async (ids, options = JOBS) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        if (ids.length > 0) await c.queen.push(queue, ids);
        return queue;
    };
    const ended = (worker, outcome) => worker.reports().filter((report) => report.outcome === outcome).map((report) => report.transactionId).sort();
    const reaches = (worker, outcome, count) => until(() => ended(worker, outcome).length >= count, () => `${count} ${outcome}\n${worker.out}${worker.err}`, 60000);
    const seen = (handler) => handler.calls.map(({ id }) => id);
    const relay = async (t) => {
        const requests = [];
        const url = await startRelay(t, c.instance.url, (request, response) => void requests.push({ route: routeOf(request), url: request.url, response }));
        return { url, of: (route) => requests.filter((request) => request.route === route) };
    };

    for (const [kind, options] of [['a job queue', JOBS], ['a spread queue', { spread: 8 }], ['one partition', {}]]) {
        it(`loses no job of ${kind} to an outage of the handler`, async (t) => {
            const ids = jobIds(30), faults = [502, 503, 504, 0];
            let down = true;
            const handler = await startHandler(t, (_, response) => {
                const status = down ? faults[handler.calls.length % 4] : 200;
                return status ? response.writeHead(status).end() : hangUp(response);
            });
            const worker = work(t, await filled(ids, { ...options, retryLimit: 0 }), handler, '--concurrency', '4');
            assert.equal((await worker.done(1))[0].outcome, 'returned');
            await worker.says(/the handler is unavailable; jobs wait, and use no retries/);
            down = false;
            await reaches(worker, 'completed', ids.length);
            await worker.says(/the handler is available again/);
            assert.deepEqual(ended(worker, 'completed'), ids.sort());
        });
    }

    for (const [kind, poison, options] of [['a job queue', ['x', 'y'], JOBS], ['its only partition', ['x'], { retryDelayMax: 1 }]]) {
        it(`lets jobs die that crash the handler at the head of ${kind}`, async (t) => {
            const handler = await startHandler(t, ({ id }, response) => (poison.includes(id) ? hangUp(response) : response.end()));
            const worker = work(t, await filled([...poison, 'a', 'b'], { ...options, retryLimit: 2 }), handler);
            await reaches(worker, 'dead', poison.length);
            await reaches(worker, 'completed', 2);
            assert.deepEqual([ended(worker, 'dead'), ended(worker, 'failed').length], [poison, 2 * poison.length]);
        });
    }

    it('lets a job die that crashes the handler after the jobs beside it have succeeded', async (t) => {
        const handler = await startHandler(t, async ({ id }, response) => {
            if (id !== 'x') return response.end();
            await reaches(worker, 'completed', 2);
            return hangUp(response);
        });
        const worker = work(t, await filled(['x', 'a', 'b']), handler, '--concurrency', '3');
        await until(() => ended(worker, 'dead').length === 1 || ended(worker, 'returned').length > 1, () => worker.out);
        assert.deepEqual(ended(worker, 'dead'), ['x']);
    });

    it('fails no ordered message in a long outage that several partitions meet', async (t) => {
        const queue = await filled(['a'], { retryDelayMax: 1, retryLimit: 0 }), handler = await startHandler(t, (_, response) => hangUp(response));
        await c.queen.push(queue, ['b'], 'other');
        const reports = await work(t, queue, handler).done(7);
        assert.deepEqual([...new Set(reports.map(({ outcome }) => outcome))], ['returned']);
    });

    it('ends --until-empty with an error if only jobs are left that the handler never answers', async (t) => {
        const worker = work(t, await filled(['x']), await startHandler(t, (_, response) => hangUp(response)), '--until-empty');
        await worker.says(/the handler is still unavailable/);
        assert.equal((await worker.ended).code, 1);
    });

    it('slows down for a maintenance page', async (t) => {
        const handler = await startHandler(t, (_, response) => response.writeHead(503, { 'Retry-After': '60' }).end());
        await work(t, await filled(['a', 'b']), handler).says(/slowing down/);
    });

    it('says that a queue does not exist, also if the broker was away at first', async (t) => {
        let away = true;
        const url = await startRelay(t, c.instance.url, (request, response) => {
            if (!away) return false;
            away = routeOf(request) !== 'pop';
            return hangUp(response);
        });
        await work(t, unique(), await startHandler(t), '--url', url).says(/does not exist yet/);
    });

    it('slows down as a whole after a 429, and postpones by retryDelayMax at most', async (t) => {
        const times = [];
        const handler = await startHandler(t, (_, response) => response.writeHead(times.push(performance.now()) <= 2 ? 429 : 200, { 'Retry-After': '999' }).end());
        const worker = work(t, await filled(jobIds(5), { ...JOBS, retryDelayMax: 1000 }), handler);
        await handler.called(3);
        assert.ok(times[2] - times[0] >= 1900); // load can only lengthen it
        await reaches(worker, 'completed', 5);
        assert.equal(worker.reports()[0].delaySeconds, 1);
    });

    it('serves earlier queues first, also with jobs that arrive meanwhile, and exits when all are empty', async (t) => {
        const high = await filled(['h1', 'h2']), middle = await filled(['m1', 'm2'], {}), low = await filled(['l1', 'l2']);
        const handler = await startHandler(t, async ({ id }, response) => {
            if (id.startsWith('l')) await c.queen.push(high, [`after-${id}`]);
            response.end();
        });
        const worker = await work(t, high, handler, middle, low, '--until-empty').ended;
        assert.deepEqual([worker.code, seen(handler)], [0, ['h1', 'h2', 'm1', 'm2', 'l1', 'after-l1', 'l2', 'after-l2']]);
        assert.equal(worker.reports()[2].queue, middle);
        assert.match((await finish(c, ['work', low, low, '-g', 'g', '--', 'true'], { code: 2 })).err, /named twice/);
    });

    it('waits with --until-empty for a rate limit and an outage, but not for a later retry', async (t) => {
        const limited = await filled(['a', 'b', 'c'], { ...JOBS, retryDelay: 3e6, rateLimit: { messages: 1, perSeconds: 1 } });
        const failing = await startHandler(t, (_, response) => response.writeHead(500).end());
        const down = await startHandler(t, (_, response) => response.writeHead(down.calls.length === 1 ? 502 : 200).end());
        const workers = await Promise.all([work(t, limited, failing, '--until-empty').ended, work(t, await filled(['a']), down, '--until-empty').ended]);
        assert.deepEqual([workers.map(({ code }) => code), seen(failing), seen(down)], [[0, 0], ['a', 'b', 'c'], ['a', 'a']]);
    });

    it('fetches with its acks, holds one job for each slot, and renews a shared lease', async (t) => {
        let holding = true;
        const queue = await filled(jobIds(200), { ...JOBS, leaseTime: 6 }), broker = await relay(t);
        const handler = await startHandler(t, (_, response) => holding || response.end());
        const worker = work(t, queue, handler, '--concurrency', '20', '--url', broker.url);
        const first = [...await handler.called(20)];
        assert.equal(broker.of('pop').length, 2);
        await until(() => broker.of('lease').length >= 8, 'renewals beyond the first lease', 60000);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}/depth?group=g`)).json.processing, 20);
        holding = false;
        for (const { response } of first) response.end();
        await reaches(worker, 'completed', 200);
        assert.equal(handler.calls.length, 200);
        assert.ok(broker.of('pop').length + broker.of('ack').length < 200);
    });

    for (const retryMode of ['later', 'inOrder']) {
        it(`runs a named partition's messages one by one when a batch brings several (${retryMode})`, async (t) => {
            const queue = await filled(['job'], { ...JOBS, retryMode }), running = new Set();
            let pops = 0, most = 0, failures = 0;
            const url = await startRelay(t, c.instance.url, async (request) => {
                if (routeOf(request) === 'pop' && ++pops === 2) await c.queen.push(queue, ['a', 'b', 'c', 'd'], 'named');
            });
            const handler = await startHandler(t, async ({ id }, response) => {
                if (id === 'job') return;
                most = Math.max(most, running.add(id).size);
                await c.queen.dlq({ queue }); // gives another message the time to overlap
                running.delete(id);
                response.writeHead(id === 'b' && failures++ === 0 ? 500 : 200).end();
            });
            const worker = work(t, queue, handler, '--concurrency', '8', '--url', url);
            await reaches(worker, 'completed', 4);
            assert.match(seen(handler).join('').replace('job', ''), retryMode === 'later' ? /^ab(bcd|cbd|cdb)$/ : /^abbcd$/);
            assert.deepEqual([most, worker.reports().filter((report) => report.ackError)], [1, []]);
        });
    }

    it('keeps one poll for each queue while idle, and says which queue does not exist', async (t) => {
        const high = await filled([]), low = unique(), broker = await relay(t);
        const worker = work(t, high, await startHandler(t), low, '--concurrency', '20', '--url', broker.url);
        await until(() => broker.of('pop').length >= 6, 'a search and two rounds of polls');
        assert.ok(broker.of('pop').filter(({ response }) => !response.headersSent).length <= 2);
        assert.ok(broker.of('pop').slice(2).every(({ url }) => url.includes('wait=true')));
        assert.equal((await worker.says(/the queue (\S+) does not exist yet/))[1], low);
        await c.queen.push(low, ['a']);
        assert.deepEqual(await worker.outcomes(1), ['a completed']);
    });

    it("names the proxy that takes the broker's requests", async (t) => {
        const proxy = await startHandler(t, (_, response) => response.writeHead(403).end('<html>')), closed = `http://user:private@127.0.0.1:${await freePort()}`;
        const refused = await finish(c, ['work', unique(), '-g', 'g', '--', 'true'], { code: 4, env: { ALL_PROXY: proxy.url } });
        assert.match(refused.err, /the proxy in ALL_PROXY, which no_proxy=127.0.0.1 avoids/);
        const worker = startWorker(t, c, unique(), ['--post', proxy.url], { env: { http_proxy: closed } });
        await worker.says(/the proxy in http_proxy/);
        assert.doesNotMatch(worker.err, /private/);
        const direct = await finish(c, ['queues', '--url', proxy.url], { code: 4, env: { http_proxy: closed, no_proxy: '127.0.0.1' } });
        assert.doesNotMatch(direct.err, /proxy/);
    });
});
