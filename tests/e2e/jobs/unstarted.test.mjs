// An ack with `unstarted` gives a message back without counting an attempt.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, wide, workOff } from '../../lib/jobs.mjs';
import { expireLeases, makeOld } from '../../lib/old_queue.mjs';
import { freePort } from '../../lib/ports.mjs';
import { ERROR_LEASE, unique, useQueen } from '../../lib/queen.mjs';
import { startHandler, startWorker } from '../ctl/worker.mjs';

const c = useQueen();

const unstarted = (message, rest) => ackOf(message, 'retry', { unstarted: true, ...rest });
const show = async (queue, partition) => (await jobRoutes(c.queen, queue).get('x', { partition })).json;
const outcomes = ({ history = [] }) => history.map(({ outcome }) => outcome);
const takeAll = async (queue, ids, more) => (await c.queen.take(queue, ids, { ...wide(ids.length), ...more })).messages;
const take = async (queue, id = 'x') => (await takeAll(queue, [id], { wait: true, timeout: 20000 }))[0];

async function jobQueueWith(fields, options) {
    const queue = await jobQueue(c.queen, [], options);
    await c.queen.pushItems([{ queue, transactionId: 'x', payload: 1, ...fields }]);
    return queue;
}

const ROUTES = {
    ack: (item) => c.queen.ack(item),
    'ack without a lease id': (item) => c.queen.ack({ ...item, leaseId: undefined }),
    batch: ({ consumerGroup, ...item }) => c.queen.ackBatch([item], consumerGroup),
    transaction: (item) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...item }] }),
};

const KINDS = {
    'a job': () => jobQueueWith({}),
    'a job in a flow': () => jobQueueWith({ flow: { key: unique(), concurrency: 1 } }),
    'a job in a named partition': () => jobQueueWith({ partition: 'named' }, { retryMode: 'later' }),
    'a message that is retried in order': () => jobQueueWith({ partition: 'named' }, { retryMode: 'inOrder' }),
};

/** Gives x back twice through each route. It has had so many attempts. */
async function assertUncounted(queue, attempts) {
    for (const [route, send] of Object.entries(ROUTES)) {
        const message = await take(queue);
        assert.equal(message.deliveryAttempt, attempts + 1, `before ${route}`);
        for (const round of ['first', 'repeat']) {
            const { json, headers } = await send(unstarted(message));
            const job = await show(queue, message.partition);
            assert.equal(headers['queen-warning'], undefined);
            if (round === 'first') assert.equal([json].flat()[0].success, true, route);
            assert.deepEqual([job.state, job.attempts], ['ready', attempts], `${route}, ${round}`);
        }
    }
}

describe('the attempts of a message that is given back unstarted', { concurrency: 4 }, () => {
    for (const [kind, create] of Object.entries(KINDS)) {
        it(`stay as they were for ${kind}, before and after a failure`, async () => {
            const queue = await create();
            await assertUncounted(queue, 0);
            await c.queen.ack(ackOf(await take(queue), 'failed', { error: 'first' }));
            await assertUncounted(queue, 1);
            const { partition } = await take(queue);
            assert.equal((await show(queue, partition)).lastError, 'first');
        });
    }

    for (const kind of ['a job', 'a job in a named partition']) {
        it(`stay at zero while ${kind} waits for delaySeconds`, async () => {
            const queue = await KINDS[kind]();
            await c.queen.ack(unstarted(await take(queue), { delaySeconds: HOUR }));
            await c.queen.nothing(queue);
            const [listed] = (await jobRoutes(c.queen, queue).list({ state: 'retrying' })).json.jobs;
            assert.equal(listed.attempts, 0);
            await jobRoutes(c.queen, queue).run('x');
            assert.equal((await take(queue)).deliveryAttempt, 1);
        });
    }

    for (const expired of ['batch', 'retry']) {
        it(`stay at one after an expired ${expired}, and the routes find the old message by its id`, async () => {
            const queue = await KINDS['a job in a named partition'](), routes = jobRoutes(c.queen, queue);
            if (expired === 'retry') {
                await c.queen.ack(unstarted(await take(queue), { delaySeconds: HOUR }));
                await hastenJobs(c.queen, queue);
            }
            await expireLeases(c.instance, { partitionId: (await take(queue)).partitionId });
            await hastenJobs(c.queen, queue, 'running');
            await c.queen.ack(unstarted(await take(queue), { delaySeconds: HOUR }));
            await makeOld(c.instance, queue);
            const job = await show(queue);
            assert.deepEqual([job.state, job.attempts, job.failedAt], ['retrying', 1, null]);
            assert.equal((await routes.run('x')).json.changed, true);
            assert.equal((await take(queue)).deliveryAttempt, 2);
        });
    }

    it('rise to one with the next delivery, during which the routes find the old message by its id', async () => {
        const queue = await KINDS['a job in a named partition'](), routes = jobRoutes(c.queen, queue);
        await c.queen.ack(unstarted(await take(queue), { delaySeconds: HOUR }));
        await makeOld(c.instance, queue);
        await routes.run('x');
        await take(queue);
        assert.equal((await routes.cancel('x')).status, 409);
        const job = await show(queue);
        assert.deepEqual([job.state, job.attempts], ['running', 1]);
    });

    it('stay at zero while queenctl work cannot reach its handler', async (t) => {
        const queue = await jobQueue(c.queen, ['x']);
        const port = await freePort();
        await startWorker(t, c, queue, ['--post', `http://127.0.0.1:${port}/jobs`]).says(/cannot reach/);
        const handler = await startHandler(t, undefined, { port });
        const [{ headers }] = await handler.called(1);
        assert.equal(headers['queen-job-attempt'], '1');
    });

    it('leave no failure time and no history', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        await c.queen.ack(unstarted(await take(queue)));
        assert.equal((await show(queue)).failedAt, null);
        await c.queen.ack(ackOf(await take(queue), 'completed'));
        const job = await show(queue);
        assert.deepEqual([job.attempts, outcomes(job)], [1, ['completed']]);
    });

    it('keep the expired leases that count for maxDeliveries, also after a late ack', async () => {
        const queue = await jobQueue(c.queen, ['x'], { maxDeliveries: 2 });
        const expired = await take(queue);
        await hastenJobs(c.queen, queue, 'running');
        assert.equal((await c.queen.ack(unstarted(expired))).json[0].error, ERROR_LEASE);
        await assertUncounted(queue, 1);
        assert.equal((await take(queue)).leaseExpiries, 1);
        await hastenJobs(c.queen, queue, 'running');
        await c.queen.nothing(queue);
        const job = await show(queue);
        assert.deepEqual([job.state, job.attempts, outcomes(job)], ['dead', 2, ['expired', 'expired']]);
    });

    it('do not change when the ack is repeated during the next delivery', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        const ack = unstarted(await take(queue));
        await c.queen.ack(ack);
        await take(queue);
        assert.equal((await c.queen.ack(ack)).json[0].error, ERROR_LEASE);
        const job = await show(queue);
        assert.deepEqual([job.state, job.attempts], ['running', 1]);
    });

    it('rise if the same request also fails the job', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        const message = await take(queue);
        const operations = [unstarted(message), ackOf(message, 'failed')].map((ack) => ({ type: 'ack', ...ack }));
        await c.queen.post('/api/v1/transaction', { operations });
        assert.equal((await take(queue)).deliveryAttempt, 2);
    });

    it('rise in an ordered queue only if the first message of the batch may have run', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.ack(unstarted((await takeAll(queue, ['a', 'b']))[0]));
        const [, second] = await takeAll(queue, ['a', 'b']);
        assert.equal(second.deliveryAttempt, 1);
        await c.queen.ack(unstarted(second));
        assert.equal((await take(queue, 'a')).deliveryAttempt, 2);
    });
});

describe('the order of jobs that are given back unstarted', { concurrency: 4 }, () => {
    const POPS = { 'one job': wide(1), 'many jobs': wide(4), 'many retries': { ...wide(4), batchRetries: true } };

    for (const [name, parameters] of Object.entries(POPS)) {
        it(`is the push order for pops of ${name}`, async () => {
            const ids = jobIds(12);
            const queue = await jobQueue(c.queen, ids);
            const messages = await takeAll(queue, ids.slice(0, 6));
            for (const index of [3, 5, 0, 4, 1, 2]) await c.queen.ack(unstarted(messages[index]));
            await c.queen.ack(unstarted(await take(queue, ids[0])));
            assert.deepEqual((await workOff(c.queen, queue, ids.length, parameters)).flat(), ids);
        });
    }

    for (const width of [1, 2]) {
        it(`leaves retries and new jobs their turns, with pops of ${width}`, async () => {
            const queue = await jobQueue(c.queen, ['r1', 'r2', 'u1', 'u2', 'new']);
            const [r1, r2, u1, u2] = await takeAll(queue, ['r1', 'r2', 'u1', 'u2']);
            await c.queen.ackBatch([ackOf(r1, 'failed'), ackOf(r2, 'failed'), unstarted(u1)]);
            assert.deepEqual((await workOff(c.queen, queue, 2, wide(width))).flat(), ['u1', 'r1']);
            await c.queen.ack(unstarted(u2));
            assert.deepEqual((await workOff(c.queen, queue, 3, wide(width))).flat(), ['u2', 'new', 'r2']);
        });
    }

    it("holds in the ack's own next pop", async () => {
        const queue = await jobQueue(c.queen, ['x', 'y']);
        const acknowledgments = [unstarted(await take(queue))];
        const { json } = await c.queen.post('/api/v1/ack/batch', { acknowledgments, next: { queue, batch: 1 } });
        const [{ transactionId, deliveryAttempt }] = json.next.messages;
        assert.deepEqual([transactionId, deliveryAttempt], ['x', 1]);
    });
});

describe('unstarted where it cannot apply', () => {
    const CASES = [
        [{ status: 'failed' }, /unstarted needs the status retry/],
        [{ unstarted: [1] }, /unstarted must be/],
        [{ error: 'text' }, /error cannot be combined with unstarted/],
    ];

    for (const route of ['ack', 'transaction']) {
        it(`refuses the ${route}`, async () => {
            for (const [fields, error] of CASES) {
                const queue = await jobQueue(c.queen, ['x']);
                assert.match((await ROUTES[route](unstarted(await take(queue), fields))).json.error, error);
                assert.equal((await show(queue)).state, 'running');
            }
        });
    }

    it('gets a warning from an ephemeral queue', async () => {
        const acks = [{ id: 'x', status: 'retry', unstarted: true }];
        const { headers } = await c.queen.post('/api/v1/ephemeral/ack', { queue: unique(), acks });
        assert.match(headers['queen-warning'], /"unstarted" is not used here/);
    });
});
