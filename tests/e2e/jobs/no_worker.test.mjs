// Ready jobs that nobody polls for are reported after a minute. Those of a busy or restricted consumer are not.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { LIST_POLLS, NamedTimers, SCRAPE } from '../../lib/internals/named_timers.mjs';
import { hasListPoll, passTime } from '../../lib/internals/workers.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };
const timers = new NamedTimers();
timers.skip(LIST_POLLS);
timers.hold(SCRAPE);
const c = useQueen({ env: timers.env });

const api = (path) => c.queen.get(`/api/v1/${path}`).then(({ status, json, text }) => status === 200 ? json : assert.fail(text));
const pass = (queues, seconds = 70) => passTime(c.instance, queues, seconds);
const filled = (ids, options) => jobQueue(c.queen, ids, { leaseTime: HOUR, ...options });
const take = async (queue, id) => (await c.queen.take(queue, [id], G)).messages[0];
const measure = () => until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
const scrape = async (queue) => (await c.queen.get('/metrics/prometheus')).text.split('\n')
    .filter((line) => line.startsWith(`queen_jobs_no_worker_seconds{queue="${queue}"`));
const beat = (queues, more, host = c) => host.queen.post(`/api/v1/workers/${queues[0]}`,
    { kind: 'test', host: 'h', queues: queues.map((queue) => ({ queue, consumerGroup: 'g' })), ...more });

async function subscribed(options) {
    const queue = await filled([], options);
    await c.queen.nothing(queue, G);
    return queue;
}

/* Each of `expected` is a group with its number of ready jobs. */
async function assertReported(queue, ...expected) {
    const listed = (await api('resources/attention?limit=1000')).findings.filter((f) => f.queue === queue && f.state === 'no_worker');
    const explained = (await api(`resources/queues/${queue}/why`)).findings.filter((f) => f.state === 'no_worker');
    assert.deepEqual(listed.map((f) => [f.consumerGroup, f.count]), expected);
    assert.deepEqual(explained.map((f) => f.groups), expected.map(([group]) => group ? [group] : []));
}

describe('no_worker is reported', () => {
    it('before dead jobs, in the overview that is sorted by trouble', async () => {
        const withDead = await filled(['a']);
        await c.queen.ack(ackOf(await take(withDead, 'a'), 'dlq'));
        const unserved = await filled(['a']);
        await pass(unserved);
        await measure();
        const { queues } = await api('resources/jobs?sort=trouble');
        assert.deepEqual(queues.map(({ queue, trouble }) => [queue, trouble]), [[unserved, ['no_worker']], [withDead, ['dead']]]);
    });

    it('for a queue that never had a consumer, in the metrics without waiting for a measurement', async () => {
        const queue = await filled(['a', 'b']);
        await measure();
        await assertReported(queue);
        assert.deepEqual(await scrape(queue), []);
        await pass(queue);
        await assertReported(queue, [null, 2]);
        await until(async () => (await scrape(queue)).length === 1, 'the metric');
        await measure();
        assert.ok(Number((await scrape(queue))[0].split(' ')[1]) >= 70);
        assert.equal((await api(`resources/jobs?queue=${queue}`)).queues[0].noWorker, true);
        await c.queen.ack(ackOf(await take(queue, 'a'), 'completed'));
        await assertReported(queue);
        assert.deepEqual(await scrape(queue), []);
        await pass(queue);
        await measure();
        assert.equal((await scrape(queue)).length, 1);
        await take(queue, 'b');
        assert.deepEqual(await scrape(queue), []);
    });

    it('for the group that has left, also by queenctl, whatever is pushed and cancelled', async () => {
        const queue = await subscribed();
        await c.queen.push(queue, ['a', 'b']);
        await pass(queue);
        await c.queen.take(queue, ['a'], { ...G, consumerGroup: 'other' });
        await c.queen.push(queue, ['c'], 'eu');
        await c.queen.configure(queue, { retryLimit: 9 });
        await jobRoutes(c.queen, queue, { consumerGroup: 'g' }).cancel('b');
        await assertReported(queue, ['g', 2]);
        assert.match((await finish(c, ['why', queue])).out, /no worker of the group g has polled[^]*queenctl workers/);
        assert.match((await finish(c, ['queues', '--search', queue])).out, /no worker/);
        assert.deepEqual((await finish(c, ['lag', queue])).out.match(/\S+(?= +\d.* no worker)/g)[0], 'g');
    });

    for (const partition of [undefined, 'eu']) {
        it(`for a retry in ${partition ?? 'no partition'}, a minute after it is due`, async () => {
            const queue = await filled([], { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR });
            await c.queen.push(queue, ['a'], partition);
            await c.queen.ack(ackOf(await take(queue, 'a'), 'failed'));
            await pass(queue);
            await assertReported(queue);
            await pass(queue, 2 * HOUR);
            await assertReported(queue, ['g', 1]);
        });
    }

    it('for a killed worker with live leases, also those that it had no time to name', async () => {
        const queue = await filled(['a', 'b', 'c']), { leaseId } = await take(queue, 'a');
        await pass(queue);
        await beat([queue], { leases: [leaseId] });
        await take(queue, 'b');
        await pass(queue);
        await assertReported(queue, ['g', 1]);
    });

    it('for a killed worker that holds every place of maxConcurrency, but not while it lives', async () => {
        const queue = await filled(['a', 'b'], { maxConcurrency: 1 }), { leaseId } = await take(queue, 'a');
        for (const state of ['working', 'stopping']) {
            await pass(queue);
            await beat([queue], { leases: [leaseId], concurrency: 10, state });
            await assertReported(queue);
        }
        await pass(queue);
        await assertReported(queue, ['g', 1]);
    });

    it('for a worker that has a free slot or is stopping, but not for one that is busy with another queue', async () => {
        const first = await subscribed(), queue = await subscribed();
        await c.queen.push(queue, ['a']);
        await pass(queue);
        for (const body of [{ running: 0 }, { running: 1, concurrency: 2 }, { running: 1, state: 'stopping' }]) await beat([first, queue], body);
        await assertReported(queue, ['g', 1]);
        await beat([first, queue], { running: 1 });
        await assertReported(queue);
    });
});

describe('no_worker on two hosts', () => {
    const far = useFarHost(c, { workers: 1, env: timers.env });

    it('counts the polls and heartbeats that the other host received', async () => {
        const queues = [await subscribed(), await subscribed()], [first, queue] = queues;
        for (const name of queues) await c.queen.push(name, ['a']);
        await pass(queues);
        await assertReported(queue, ['g', 1]);
        const { json } = await far.queen.post('/api/v1/pop/queues?consumerGroup=g&batch=1', { queues: queues.map((queue) => ({ queue })) });
        await until(() => hasListPoll(c.instance, queue), 'the poll is recorded');
        await pass(queues);
        await assertReported(queue);
        await beat(queues, { leases: [json.messages[0].leaseId] }, far);
        await assertReported(queue);
        await pass(first);
        await assertReported(queue, ['g', 1]);
    });
});

describe('no_worker is not reported', () => {
    for (const partition of [undefined, 'eu']) {
        it(`while a client without heartbeats runs a long job in ${partition ?? 'no partition'}, or has just ended it`, async () => {
            const queue = await filled([]);
            await c.queen.push(queue, ['a'], partition);
            const job = await take(queue, 'a');
            await c.queen.push(queue, ['b']);
            await pass(queue);
            await assertReported(queue);
            await c.queen.ack(ackOf(job, 'completed'));
            await assertReported(queue);
            await pass(queue);
            await assertReported(queue, ['g', 1]);
        });
    }

    const POLLS = {
        list: (queues) => c.queen.post('/api/v1/pop/queues?consumerGroup=g&batch=1', { queues: queues.map((queue) => ({ queue })) }),
        namespace: (_, namespace) => c.queen.get(`/api/v1/pop?consumerGroup=g&batch=1&namespace=${namespace}`),
    };
    for (const [kind, poll] of Object.entries(POLLS)) {
        it(`while such a client is busy with another queue of its ${kind}`, async () => {
            const namespace = unique(), queues = [await subscribed({ namespace }), await subscribed({ namespace })], [first, queue] = queues;
            await c.queen.push(first, ['a', 'b']);
            const [job] = (await poll(queues, namespace)).json.messages;
            await c.queen.push(queue, ['c']);
            await until(() => hasListPoll(c.instance, queue), 'the poll is recorded');
            await pass(queues);
            await assertReported(queue);
            await c.queen.ack(ackOf(job, 'completed'));
            await take(first, 'b'); // by a client of that queue alone
            await pass(queues);
            await assertReported(queue, ['g', 1]);
        });
    }

    it('during a pause, or in the minute after it', async () => {
        const queue = await subscribed();
        await c.queen.push(queue, ['a']);
        for (const pause of [(paused) => c.queen.configure(queue, { paused }), (on) => finish(c, [on ? 'pause' : 'resume', queue, '--group', 'g'])]) {
            await pause(true);
            await pass(queue);
            await assertReported(queue);
            await pause(false);
            await assertReported(queue);
            await pass(queue);
            await assertReported(queue, ['g', 1]);
        }
    });

    it('for a used-up rate, for delayed or cancelled jobs, or for an ordered queue', async () => {
        const limited = await filled(['a', 'b'], { rateLimit: { messages: 1, perSeconds: HOUR } }), other = await subscribed(), ordered = unique();
        const queues = [limited, other, ordered, await filled(['a'], { delayedProcessing: HOUR })];
        await c.queen.ack(ackOf(await take(limited, 'a'), 'completed'));
        await c.queen.pushItems([{ queue: other, payload: 1, delaySeconds: HOUR }, { queue: other, payload: 1, transactionId: 'a' }, { queue: ordered, payload: 1 }]);
        await jobRoutes(c.queen, other).cancel('a');
        await pass(queues);
        for (const queue of queues) await assertReported(queue);
    });

    it('for the dead-letter queue of an SQS queue', async () => {
        const queue = await filled(['a']), namesake = queue.slice(0, -1);
        await c.queen.configure(namesake, { profile: 'jobs' });
        await c.queen.push(namesake, ['a']);
        const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${queue}`, maxReceiveCount: 3 });
        await filled([], { sqs: { attributes: { RedrivePolicy } } });
        await pass([queue, namesake]);
        await assertReported(queue);
        await assertReported(namesake, [null, 1]);
    });

    it('for a job that its flow holds', async () => {
        const first = await subscribed(), queue = await subscribed();
        await c.queen.pushItems([{ queue: first, payload: 1, delaySeconds: HOUR, flow: { key: queue } }, { queue, payload: 1, flow: { key: queue, after: 'ended' } }]);
        await pass(queue);
        assert.equal((await api(`jobs/${queue}`)).counts.held, 1);
        await assertReported(queue);
    });

    it('during pop maintenance, or in the minute after it', async () => {
        const queue = await filled(['a']);
        await pass(queue);
        for (const enabled of [true, false]) {
            await c.queen.post('/api/v1/system/maintenance/pop', { enabled });
            await assertReported(queue);
        }
    });
});
