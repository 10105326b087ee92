// queenctl work with jobs that time out, crash their handler, kill the worker or lose their lease.
// tests/unit/ctl/work_policy_test.c and work_outage_test.c have the cases that take minutes or hours.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { CRASH_SPREAD, NamedTimers } from '../../lib/internals/named_timers.mjs';
import { ackOf, hastenJobs, jobIds, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { hangUp, startRelay } from '../docs/relay.mjs';
import { finish } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

/** @typedef {ReturnType<typeof startWorker>} Worker */

/** @type {(worker: Worker, outcome: string) => string[]} */
const ended = (worker, outcome) => worker.reports().filter((report) => report.outcome === outcome).map((report) => report.transactionId).sort();
/** @type {(worker: Worker, count: number) => Promise<unknown>} */
const settles = (worker, count) =>
    until(() => ended(worker, 'completed').length + ended(worker, 'dead').length >= count, () => `${count} jobs end\n${worker.out}${worker.err}`, 180000);

/** Fails these calls in what the runner takes for one crash, however late it notices each. It reports none of them before it has noticed two.
 * @param {Worker} worker @param {NamedTimers} timers @param {import('node:http').ServerResponse[]} responses */
async function crashTogether(worker, timers, responses, crash = hangUp) {
    if (responses.length < 2) return responses.forEach(crash);
    const runs = responses.map(({ req: { headers } }) => `${headers['queen-job-transaction-id']} ${headers['queen-job-attempt']}`);
    const isReported = () => worker.reports().some((report) => runs.includes(`${report.transactionId} ${report.deliveryAttempt}`));
    const endHold = timers.hold(CRASH_SPREAD);
    responses.forEach(crash);
    return until(isReported, 'a report of the crash', 60000).finally(endHold);
}

describe('queenctl work with faulty jobs', { concurrency: 12 }, () => {
    const c = useQueen();
    /** @type {(t: import('node:test').TestContext, queue: string, handler: {url: string}, ...args: string[]) => Worker} */
    const work = (t, queue, handler, ...args) => startWorker(t, c, queue, ['--post', handler.url, ...args]);

    it('counts the fourth 504 of a job, and shows the error of a free one', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 1 });
        const worker = work(t, queue, await startHandler(t, (_, response) => response.writeHead(504).end('too slow')), '--until-empty');
        await worker.done(1);
        assert.match((await jobRoutes(c.queen, queue).list()).json.jobs[0].lastError, /^HTTP 504.*: too slow$/);
        assert.deepEqual(await worker.outcomes(5), ['x returned', 'x returned', 'x returned', 'x failed', 'x dead']);
        assert.equal((await worker.ended).code, 0);
    });

    it('lets a lone job that crashes its handler use retries after retryDelayMax', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 1, retryDelayMax: 1000 });
        const worker = work(t, queue, await startHandler(t, (_, response) => response.writeHead(502).end()));
        assert.deepEqual(await worker.outcomes(5), ['x returned', 'x returned', 'x returned', 'x failed', 'x dead']);
    });

    for (const [when, concurrency, retryLimit] of [['beside', '2', 0], ['after', '1', 1]]) {
        it(`keeps a job through an outage, although another has succeeded ${when} its first run`, async (t) => {
            const queue = await jobQueue(c.queen, ['x', 'a'], { retryLimit });
            const handler = await startHandler(t, async ({ id }, response) => {
                await handler.called(Number(concurrency));
                response.writeHead(id === 'a' || handler.calls.length > 6 ? 200 : 502).end();
            });
            const worker = work(t, queue, handler, '--concurrency', concurrency);
            await settles(worker, 2);
            assert.deepEqual(ended(worker, 'completed'), ['a', 'x']);
            await worker.says(/the handler is unavailable/);
        });
    }

    it('counts the 504s of a job across workers', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 1, jobHistory: false }), handler = await startHandler(t, () => {}), outcomes = [];
        for (let run = 0; run < 5; run++) {
            const worker = work(t, queue, handler), { response } = (await handler.called(run + 1))[run];
            worker.child.kill();
            await worker.says(/stopping|finish/);
            response.writeHead(504).end('(failing since never, timeout 0)');
            await worker.ended;
            outcomes.push(...await worker.outcomes(1));
        }
        assert.deepEqual(outcomes, ['x returned', 'x returned', 'x returned', 'x failed', 'x dead']);
    });

    it('lets a lone job that crashes its handler die in a later run of --until-empty', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 0, jobHistory: false });
        const handler = await startHandler(t, (_, response) => response.writeHead(502).end('gone'));
        assert.equal((await work(t, queue, handler, '--until-empty').ended).code, 1);
        await hastenJobs(c.queen, queue);
        const [message] = (await c.queen.take(queue, ['x'], { consumerGroup: 'g' })).messages;
        await c.queen.ack(ackOf(message, 'retry', { error: message.lastError.replace(/\d{4}/, (year) => year - 1) })); // a year passes
        assert.equal((await work(t, queue, handler, '--until-empty').ended).code, 0);
        const { state, lastError } = (await jobRoutes(c.queen, queue).get('x')).json;
        assert.deepEqual([state, lastError], ['dead', 'HTTP 502: gone']);
    });

    it('notes the 504s of a job in its error as 0.6.0 does, and does not count its postponements', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 0, jobHistory: false });
        for (let i = 0; i < 4; i++) await c.queen.ack(ackOf((await c.queen.take(queue, ['x'], { consumerGroup: 'g', subscriptionMode: 'all' })).messages[0], 'retry'));
        const handler = await startHandler(t, () => {});
        for (const count of [1, 2]) {
            const worker = work(t, queue, handler), { response } = (await handler.called(count))[count - 1];
            worker.child.kill();
            await worker.says(/stopping|finish/);
            response.writeHead(504).end('too slow');
            await worker.ended;
            const { lastError } = (await jobRoutes(c.queen, queue).get('x')).json;
            assert.deepEqual(await worker.outcomes(1), ['x returned']);
            assert.match(lastError, new RegExp(`^HTTP 504 \\(failing since [-\\d]{10}T[:\\d]{8}Z, timeout ${count}\\): too slow$`));
        }
    });

    it('goes on counting the 504s that a runner of 0.6.0 has noted in the error', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 0 });
        for (const count of [1, 2]) {
            const [message] = (await c.queen.take(queue, ['x'], { consumerGroup: 'g', subscriptionMode: 'all' })).messages;
            await c.queen.ack(ackOf(message, 'retry', { error: `HTTP 504 (failing since 2026-12-01T03:40:00Z, timeout ${count}): too slow` }));
        }
        const worker = work(t, queue, await startHandler(t, (_, response) => response.writeHead(504).end()));
        assert.deepEqual(await worker.outcomes(2), ['x returned', 'x dead']);
    });

    it('runs a suspect beside a long job, and other jobs beside both', async (t) => {
        const a = await jobQueue(c.queen, ['x'], { maxDeliveries: 2 }), b = await jobQueue(c.queen, ['long']);
        await c.queen.take(a, ['x'], { consumerGroup: 'g', subscriptionMode: 'all' });
        const handler = await startHandler(t, ({ id }, response) => ['long', 'x'].includes(id) || response.end());
        const worker = work(t, a, handler, b, '--concurrency', '4');
        await handler.called(1);
        await hastenJobs(c.queen, a, 'running');
        await worker.says(/the job x .* may have caused a crash/);
        await c.queen.push(b, jobIds(5));
        await settles(worker, 5);
        assert.deepEqual([ended(worker, 'completed'), handler.calls.length], [jobIds(5), 7]);
    });

    for (const what of ['handler', 'runner']) {
        it(`runs other jobs while long ones return from two restarts of the ${what}`, async (t) => {
            const long = await jobQueue(c.queen, jobIds(4), { maxDeliveries: 9 }), urgent = await jobQueue(c.queen, []);
            const handler = await startHandler(t, ({ id }, response) => id.startsWith('j') || response.end());
            /** A runner that will be killed has no free slot, because its last poll could still get a job.
             * @param {boolean} survives */
            const begin = (survives) => work(t, urgent, handler, long, '--concurrency', survives ? '10' : '4');
            let worker = begin(what === 'handler');
            for (const calls of [4, 8]) {
                const running = (await handler.called(calls)).slice(-4);
                if (what === 'handler') {
                    for (const { response } of running) hangUp(response);
                } else {
                    worker.child.kill('SIGKILL');
                    await worker.ended;
                    await hastenJobs(c.queen, long, 'running');
                    worker = begin(calls === 8);
                }
            }
            await handler.called(9);
            await c.queen.push(urgent, ['u']);
            await c.queen.push(long, ['v']);
            await settles(worker, 2);
            assert.deepEqual([ended(worker, 'completed'), ended(worker, 'dead'), ended(worker, 'failed')], [['u', 'v'], [], []]);
            for (let i = 8; ended(worker, 'completed').length < 6; i++) {
                await until(() => handler.calls[i] || ended(worker, 'completed').length === 6, 'the next long job', 60000);
                handler.calls[i]?.response.end();
            }
        });
    }

    it('waits at least 250 ms after a crash for the jobs beside it to crash too', async (t) => {
        const handler = await startHandler(t, () => {}), worker = work(t, await jobQueue(c.queen, ['a', 'b']), handler, '--concurrency', '2');
        const [{ id, response }] = await handler.called(2), began = performance.now();
        hangUp(response);
        assert.deepEqual(await worker.outcomes(1), [`${id} returned`]);
        assert.ok(performance.now() - began >= 249);
    });

    it('lets only the job die that crashes the handler while other jobs keep flowing', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { retryLimit: 0 }), flow = await jobQueue(c.queen, [], { retryLimit: 0 });
        const timers = new NamedTimers();
        let beside = 0, recovery = Promise.resolve();
        /** @type {import('node:http').ServerResponse | undefined} */
        let killer;
        /** A quick crash is excused as part of a restart, unless a job has started and succeeded since the runner noted the last one.
         * @param {string} id */
        const recover = async (id) => {
            await until(() => worker.reports().filter((report) => report.transactionId === 'x').length >= beside, 'the report of the crash');
            await c.queen.push(queue, [id]);
            await until(() => ended(worker, 'completed').includes(id), `${id} succeeds`);
        };
        const handler = await startHandler(t, async ({ id, headers }, response) => {
            if (id === 'x') {
                killer = response;
                await recovery;
                await c.queen.push(flow, [`beside${beside++}`]);
            } else if (id.startsWith('beside') && headers['queen-job-attempt'] === '1') {
                recovery = crashTogether(worker, timers, [killer, response]).then(() => recover(`after-${id}`));
            } else {
                response.end();
            }
        });
        const worker = startWorker(t, c, queue, ['--post', handler.url, flow, '--concurrency', '4'], { env: timers.env });
        await settles(worker, 11);
        assert.deepEqual([ended(worker, 'dead'), beside], [['x'], 5]);
    });

    for (const concurrency of ['1', '5']) {
        it(`runs the good jobs behind many that crash, which then die, ${concurrency} at a time`, async (t) => {
            const bad = jobIds(15, 'bad'), good = jobIds(10, 'good');
            // Only a good job that starts after a crash shows that the handler is up. So some must be left by then.
            const haveAllCrashed = () => bad.every((id) => worker.reports().some(({ transactionId }) => transactionId === id));
            const handler = await startHandler(t, async ({ id }, response) => {
                if (good.includes(id)) await until(haveAllCrashed, 'each bad job has crashed');
                response.writeHead(bad.includes(id) ? 502 : 200).end();
            });
            const worker = work(t, await jobQueue(c.queen, [...bad, ...good], { retryLimit: 1 }), handler, '--concurrency', concurrency);
            await settles(worker, 25);
            assert.deepEqual([ended(worker, 'dead'), ended(worker, 'completed')], [bad.sort(), good]);
        });

        for (const status of [502, 429]) {
            it(`serves the second queue while the first gets ${status}, ${concurrency} at a time`, async (t) => {
                const a = await jobQueue(c.queen, jobIds(500, 'a'), { retryLimit: 0 }), b = await jobQueue(c.queen, jobIds(100, 'b'));
                const handler = await startHandler(t, ({ id }, response) => response.writeHead(id.startsWith('a') ? status : 200, { 'Retry-After': '1' }).end());
                const worker = work(t, a, handler, b, '--concurrency', concurrency);
                await settles(worker, 100);
                await until(() => worker.reports().some((report) => report.deliveryAttempt > 1), 'a job of the first queue returns');
                await worker.says(new RegExp(`\\(queue ${a}\\)`));
                assert.deepEqual(ended(worker, 'dead'), []);
            });
        }
    }

    it('leaves a slot to an idle queue while the probes of two others hang', async (t) => {
        const a = await jobQueue(c.queen, ['a']), b = await jobQueue(c.queen, ['b']), healthy = await jobQueue(c.queen, []);
        const handler = await startHandler(t, ({ id, headers }, response) => {
            if (id.startsWith('good')) response.end();
            else if (id.length === 1 && headers['queen-job-attempt'] === '1') response.writeHead(503).end();
        });
        const worker = work(t, a, handler, b, healthy, '--concurrency', '3');
        await handler.called(4);
        for (const queue of [a, b]) await c.queen.push(queue, jobIds(3));
        await sleep(1500); // a further probe would start in this time
        await c.queen.push(healthy, ['good']);
        await settles(worker, 1);
        assert.equal(handler.calls.length, 5);
    });

    it('leaves slots to the second queue while the probes of the first hang', async (t) => {
        const a = await jobQueue(c.queen, jobIds(50, 'a')), b = await jobQueue(c.queen, []);
        const handler = await startHandler(t, ({ id }, response) => {
            if (id.startsWith('b')) setTimeout(() => response.end(), 100); // the length of a job
            else if (['a0', 'a1'].includes(id)) response.writeHead(503).end();
        });
        const worker = work(t, a, handler, b, '--concurrency', '2');
        await handler.called(3);
        await c.queen.push(b, jobIds(20, 'b'));
        await settles(worker, 20);
        assert.deepEqual(ended(worker, 'completed'), jobIds(20, 'b').sort());
    });

    for (const [how, crash] of Object.entries({ 'breaks all connections': hangUp, 'causes 502 for all': (response) => response.writeHead(502).end() })) {
        it(`lets only the job die that ${how}`, async (t) => {
            const others = ['a', 'b', 'c', 'd'], open = new Set(), queue = await jobQueue(c.queen, ['x', ...others, 'quick'], { retryLimit: 0 });
            const timers = new NamedTimers(), takeOpen = () => [...open].filter((each) => open.delete(each));
            const handler = await startHandler(t, ({ id }, response) => {
                open.add(response);
                const end = () => (id === 'x' ? crashTogether(worker, timers, takeOpen(), crash) : open.delete(response) && response.end());
                setTimeout(end, { x: 1000, quick: 0 }[id] ?? 1500); // the length of a job
            });
            const worker = startWorker(t, c, queue, ['--post', handler.url, '--concurrency', '5'], { env: timers.env });
            await settles(worker, 6);
            assert.deepEqual(ended(worker, 'dead'), ['x']);
        });
    }

    for (const [ids, maxDeliveries] of [['xabcd', 3], ['abxcd', 3], ['abcdx', 2]]) {
        it(`lets only the job die that kills the worker (${ids}, maxDeliveries ${maxDeliveries})`, async (t) => {
            const queue = await jobQueue(c.queen, [...ids], { maxDeliveries });
            let worker;
            const handler = await startHandler(t, ({ id }, response) => {
                const { child } = worker;
                setTimeout(() => (id === 'x' ? child.kill('SIGKILL') : response.end()), id === 'x' ? 1000 : 1500); // the length of a job
            });
            for (let starts = 0; starts < 20 && (await c.queen.dlq({ queue })).json.messages.length === 0; starts++) {
                await hastenJobs(c.queen, queue, 'running');
                worker = work(t, queue, handler, '--concurrency', '5', '--until-empty');
                await worker.ended;
            }
            await hastenJobs(c.queen, queue);
            await work(t, queue, handler, '--until-empty').ended;
            const { jobs } = (await jobRoutes(c.queen, queue).list({ state: 'completed' })).json;
            assert.deepEqual(jobs.map((job) => job.transactionId).sort(), [...'abcd']);
            assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.transactionId), ['x']);
        });
    }

    for (const [when, concurrency, leaseTime] of [['its renewal', '4', 9], ['its second delivery', '5', 3600]]) {
        it(`stops the one job of a shared lease that end-lease names, at ${when}`, async (t) => {
            const queue = await jobQueue(c.queen, jobIds(4), { leaseTime }), handler = await startHandler(t, () => {});
            const worker = work(t, queue, handler, '--concurrency', concurrency);
            await handler.called(4);
            const { partitionId } = (await jobRoutes(c.queen, queue).list({ state: 'running' })).json.jobs.find((job) => job.transactionId === 'j2');
            await finish(c, ['end-lease', queue, '-g', 'g', '--partition', partitionId, '--yes']);
            assert.deepEqual(await worker.outcomes(1), ['j2 lost']);
            for (const { response } of await handler.called(5)) response.end();
            await settles(worker, 4);
            assert.deepEqual([ended(worker, 'completed'), ended(worker, 'lost')], [jobIds(4), ['j2']]);
        });
    }

    it('fetches many returning jobs under one lease, with a pop and with an ack', async (t) => {
        const ids = jobIds(40), queue = await jobQueue(c.queen, ids), handler = await startHandler(t, () => {});
        await (await c.queen.take(queue, ids, { ...wide(40), consumerGroup: 'g' })).ack(ids.map((id) => [id, 'failed']));
        const leases = new Set();
        const url = await startRelay(t, c.instance.url, (_, response, forward) => {
            forward(async (reply) => {
                const body = await text(reply);
                for (const [, id] of body.matchAll(/"leaseId":"([^"]+)"/g)) leases.add(id);
                response.writeHead(reply.statusCode, reply.headers).end(body);
            });
            return true;
        });
        const worker = work(t, queue, handler, '--concurrency', '20', '--url', url);
        const first = [...await handler.called(20)];
        assert.equal(leases.size, 2);
        for (const { response } of first) response.end();
        await handler.called(40);
        assert.ok(leases.size < 22);
        assert.doesNotMatch(worker.err, /warning/);
    });
});
