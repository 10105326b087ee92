// Every path obeys the options of a group, and its neighbours keep those of the queue. The far host looks for missed wake-ups
// once a minute, so a poll that is served there before its timeout was woken.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { endRetryPause, expireLeases, storedCursor } from '../../lib/internals/cursors.mjs';
import { jobLeaseLeft } from '../../lib/internals/job_rows.mjs';
import { ackOf, hastenJobs, HOUR, jobQueue, jobRoutes, retryPauses, wide } from '../../lib/jobs.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { JsClient } from '../clients/javascript.mjs';
import { finish } from '../ctl/program.mjs';
import { startHandler, startWorker } from '../ctl/worker.mjs';

const OWN = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 }, OTHER = { ...OWN, consumerGroup: 'other' };
const WAIT = { wait: true, timeout: 20000 };
const hourly = (/** @type {number} */ messages) => ({ rateLimit: { messages, perSeconds: HOUR } });

describe('the options of a group', () => {
    const c = useQueen({ workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '100' } });
    const far = useFarHost(c, { workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    /** @param {string} queue @param {object} options */
    async function configureGroup(queue, options, group = 'g') {
        const answer = await c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/configure`, { options });
        assert.equal(answer.status, 200, answer.text);
    }

    /** A queue with one message in each of the partitions a and b. @param {object} own @param {object} [options] */
    async function filled(own, options) {
        const queue = unique();
        await c.queen.configure(queue, options, { namespace: queue });
        await configureGroup(queue, own);
        for (const name of ['a', 'b']) await c.queen.push(queue, [name], name);
        return queue;
    }

    /** Starts a poll of g, and waits until a claim has come back empty for it. @param {import('../../lib/queen.mjs').Queen} queen @param {string} queue */
    async function park(queen, queue) {
        const before = await queen.servedCounters(), poll = queen.pop(queue, { ...OWN, ...WAIT });
        await until(async () => {
            const now = await queen.servedCounters();
            return now.pop_requests > before.pop_requests && now.pop_parked > 0 && now.pop_commits > before.pop_commits;
        }, 'the poll is parked');
        if (queen === far.queen) await knowsOfPolls(c.queen);
        return { served: async () => new Batch(queen, (await poll).json) };
    }

    const why = async (/** @type {string} */ queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const letters = async (/** @type {string} */ queue) => (await c.queen.dlq({ queue })).json.messages.map((m) => `${m.consumerGroup} ${m.transactionId}`);
    const leaseSeconds = async (/** @type {Batch} */ { leaseId }) => Math.round((await storedCursor(c.instance, { leaseId })).leaseSeconds);

    it('a webhook gives up and a projection never skips, with the JavaScript client on two hosts', async () => {
        const queue = unique(), near = new JsClient(c.instance.url), projected = [], called = [];
        await near.createQueue(queue, { leaseTime: 300, retryLimit: 3 });
        await configureGroup(queue, { retryLimit: 1, retryDelay: 0 }, 'webhook');
        await configureGroup(queue, { retryLimit: 1000000, retryDelay: 0 }, 'projection');
        await near.createQueue(queue, { leaseTime: 300, retryLimit: 3 }); // as at each start of a program
        await near.push(queue, ['e1', 'e2'].map((id) => ({ data: id, transactionId: id })));
        let failures = 0;
        const consume = (client, consumerGroup, limit, handler) => client.consume(queue, { consumerGroup, subscriptionMode: 'all', limit, stopWhenEmpty: true }, handler);
        await Promise.all([
            consume(near, 'webhook', 3, ({ data }) => {
                called.push(data);
                if (data === 'e1') throw new Error('the receiver is gone');
            }),
            consume(new JsClient(far.instance.url), 'projection', 12, ({ data }) => {
                if (++failures <= 10) throw new Error('the database is down');
                projected.push(data);
            }),
        ]);
        assert.deepEqual([called, projected, await letters(queue)], [['e1', 'e1', 'e2'], ['e1', 'e2'], ['webhook e1']]);
    });

    it('leaseTime applies to every kind of pop, unless the pop names a length', async () => {
        const ways = {
            'one message': (queue) => c.queen.pop(queue, OWN),
            batch: (queue) => c.queen.pop(queue, { ...OWN, batch: 5 }),
            partition: (queue) => c.queen.popPartition(queue, 'b', OWN),
            autopilot: (queue) => c.queen.pop(queue, { ...OWN, partitions: 1, autopilot: true }),
            conflation: (queue) => c.queen.pop(queue, { ...OWN, conflation: true }),
            namespace: (namespace) => c.queen.popDiscover({ ...OWN, namespace }),
        };
        for (const [name, pop] of Object.entries(ways)) {
            const queue = await filled({ leaseTime: 777 }, { leaseTime: 111 });
            assert.equal(await leaseSeconds((await pop(queue)).json), 777, name);
            assert.equal(await leaseSeconds((await c.queen.pop(queue, OTHER)).json), 111, name);
        }
        assert.equal(await leaseSeconds((await c.queen.pop(await filled({ leaseTime: 777 }), { ...OWN, leaseSeconds: 55 })).json), 55);
    });

    it('a change leaves a live lease alone, and applies to a waiting poll and to the lease that an ack fetches', async () => {
        const queue = await orderedQueue(c.queen, [], { leaseTime: 111 });
        const poll = await park(c.queen, queue);
        await configureGroup(queue, { leaseTime: 777 });
        await c.queen.push(queue, ['m1', 'm2']);
        const first = await poll.served();
        await configureGroup(queue, { leaseTime: 888 });
        assert.equal(await leaseSeconds(first), 777);
        const { next } = (await ackNext(c.queen, first.json, { queues: [{ queue, consumerGroup: 'g', batch: 1 }] })).json;
        assert.deepEqual([idsOf(next), await leaseSeconds(next)], [['m2'], 888]);
    });

    it('a nack obeys the retry options that the group has by then, also in a transaction', async () => {
        const queue = await orderedQueue(c.queen, ['m'], { retryLimit: 0 });
        const held = await c.queen.take(queue, ['m'], OWN);
        await configureGroup(queue, { retryLimit: 3, retryDelay: 1000000, retryBackoff: 2, retryDelayMax: 3000000 });
        await held.ack([['m', 'failed']]);
        const pauses = [await endRetryPause(c.instance, queue)];
        while (pauses.length < 3) {
            const { messages: [message] } = await c.queen.take(queue, ['m'], { ...OWN, ...WAIT });
            assert.equal((await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(message, 'failed') }] })).json.success, true);
            pauses.push(await endRetryPause(c.instance, queue));
        }
        assert.deepEqual(pauses.map((seconds) => Math.round(seconds / 500) * 500), [1000, 2000, 3000]);
        for (const group of [OWN, OTHER]) assert.equal((await (await c.queen.take(queue, ['m'], { ...group, ...WAIT })).ack([['m', 'failed']]))[0].dlq, true);
    });

    it('under its retryMode later, only this group goes on behind a failure', async () => {
        const queue = await orderedQueue(c.queen, ['m1', 'm2'], { retryDelay: HOUR * 1000 });
        await configureGroup(queue, { retryMode: 'later' });
        for (const group of [OWN, OTHER]) await (await c.queen.take(queue, ['m1'], group)).ack([['m1', 'failed']]);
        await (await c.queen.take(queue, ['m2'], OWN)).complete();
        await c.queen.nothing(queue, OTHER);
        await hastenJobs(c.queen, queue);
        await c.queen.take(queue, ['m1'], { ...OWN, ...WAIT });
    });

    it('maxDeliveries buries a message only for this group, and ending its lease says so', async () => {
        const queue = await orderedQueue(c.queen, ['m'], { maxDeliveries: 0 });
        await configureGroup(queue, { maxDeliveries: 1 });
        const exhausted = [];
        for (const group of [OWN, OTHER]) {
            await c.queen.take(queue, ['m'], group);
            const { json } = await c.queen.post(`/api/v1/consumer-groups/${group.consumerGroup}/queues/${queue}/partitions/Default/end-lease`, {});
            exhausted.push('exhausted' in json);
        }
        await c.queen.nothing(queue, OWN);
        await c.queen.take(queue, ['m'], OTHER);
        assert.deepEqual([exhausted, await letters(queue)], [[true, false], ['g m']]);
    });

    it('jobs get the lease, the retries and the pause of their group', async () => {
        const queue = await jobQueue(c.queen, ['j'], { leaseTime: 111, retryLimit: 0 });
        await configureGroup(queue, { leaseTime: 7777, retryLimit: 5, retryDelay: HOUR * 1000 });
        const [own, other] = [await c.queen.take(queue, ['j'], OWN), await c.queen.take(queue, ['j'], OTHER)];
        assert.ok(await jobLeaseLeft(c.instance, own.leaseId) > 7000 && await jobLeaseLeft(c.instance, other.leaseId) <= 111);
        for (const [consumerGroup, left] of [['g', 5], ['other', 0]]) assert.equal((await jobRoutes(c.queen, queue, { consumerGroup }).get('j')).json.retriesLeft, left);
        for (const batch of [own, other]) await batch.ack([['j', 'failed']]);
        const pauses = await retryPauses(c.instance, queue);
        assert.deepEqual([pauses.length, pauses[0] >= HOUR, await letters(queue)], [1, true, ['other j']]);
    });

    it('a limit holds only this group, also with autoAck, and a group can be free of the limits of its queue', async () => {
        const all = wide(5);
        for (const [limit, more] of [[{ maxConcurrency: 1 }, {}], [hourly(1), {}], [hourly(1), { autoAck: true }]]) {
            const limited = await filled(limit), free = await filled({ maxConcurrency: 0, rateLimit: false }, limit);
            for (const [queue, held, unheld] of [[limited, OWN, OTHER], [free, OTHER, OWN]]) {
                assert.equal((await c.queen.pop(queue, { ...held, ...all, ...more })).json.messages.length, 1);
                await c.queen.nothing(queue, { ...held, ...more });
                assert.equal((await c.queen.popDiscover({ ...held, ...more, namespace: queue })).status, 204);
                assert.equal((await c.queen.pop(queue, { ...unheld, ...all, ...more })).json.messages.length, 2);
            }
        }
    });

    it('a new maxConcurrency counts the live leases, and an ack or a lifted limit wakes a poll on the other host', async () => {
        for (const makeQueue of [() => filled({ leaseTime: 500 }), () => jobQueue(c.queen, ['a', 'b'])]) {
            const queue = await makeQueue(), first = await c.queen.take(queue, ['a'], OWN);
            await configureGroup(queue, { maxConcurrency: 1 });
            await far.queen.nothing(queue, OWN);
            const afterAck = await park(far.queen, queue);
            await first.complete();
            assert.deepEqual(idsOf(await afterAck.served()), ['b']);

            await c.queen.push(queue, ['c']);
            await far.queen.nothing(queue, OWN);
            const afterLift = await park(far.queen, queue);
            await configureGroup(queue, { maxConcurrency: null });
            assert.deepEqual(idsOf(await afterLift.served()), ['c']);
        }
    });

    it("why shows a group's figures, and advises a change of the group only where that would help", async () => {
        const queue = await filled({ maxConcurrency: 1, retryLimit: 9 }, { maxConcurrency: 1, retryLimit: 2 });
        for (const group of [OWN, OTHER]) await c.queen.take(queue, ['a'], group);
        const { partitions, groups } = await why(queue);
        const [own, other] = ['g', 'other'].map((name) => partitions.find((entry) => entry.consumerGroup === name && entry.state === 'max_concurrency'));
        assert.deepEqual([own.retryLimit, other.retryLimit], [9, 2]);
        assert.equal(own.remedy, `${other.remedy} The group "g" has its own maxConcurrency, so change that with queenctl configure QUEUE -g GROUP maxConcurrency=VALUE.`);
        assert.deepEqual(groups.map((group) => [group.name, group.ownOptions]), [['g', { maxConcurrency: 1, retryLimit: 9 }], ['other', undefined]]);
        const { out } = await finish(c, ['why', queue]);
        assert.match(out, /\bg has options of its own: maxConcurrency=1 retryLimit=9\n/);
        assert.equal(out.match(new RegExp(`queenctl configure .*--group g ${queue} maxConcurrency=VALUE\n`, 'g')).length, 1);
    });

    it('why offers maxDeliveries to a crashing group that has turned it off', async () => {
        const queue = await orderedQueue(c.queen, ['m'], { maxDeliveries: 50 });
        await configureGroup(queue, { maxDeliveries: 0 });
        for (let crashes = 0; crashes < 4; crashes++) {
            await c.queen.take(queue, ['m'], { ...OWN, ...WAIT });
            await expireLeases(c.instance, queue);
        }
        assert.match((await why(queue)).partitions[0].remedy, /^Set maxDeliveries.*-g GROUP maxDeliveries=VALUE\.$/);
        assert.match((await finish(c, ['why', queue])).out, new RegExp(`fix it: +queenctl configure .*--group g ${queue} maxDeliveries=2\n`));
    });

    it('queenctl work leases for the time of its group, also of one that it finds itself', async (t) => {
        const queue = await jobQueue(c.queen, ['j1'], { leaseTime: 111 }), handler = await startHandler(t, () => {});
        await configureGroup(queue, { leaseTime: 7777 });
        const worker = startWorker(t, c, queue, ['--post', handler.url]);
        const [first] = await handler.called(1);
        assert.ok(await jobLeaseLeft(c.instance, first.headers['queen-job-lease-id']) > 7000);
        first.response.end();
        await worker.done(1);
        worker.child.kill();
        await worker.ended;

        await c.queen.push(queue, ['j2']);
        const ended = finish(c, ['work', queue, '--until-empty', '--post', handler.url], { warns: true });
        const [, second] = await handler.called(2), left = await jobLeaseLeft(c.instance, second.headers['queen-job-lease-id']);
        second.response.end();
        await ended;
        assert.ok(left > 7000, `${left} seconds`);
    });
});
