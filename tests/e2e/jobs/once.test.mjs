// What a task does from SQL: its first add, and queen.once. A job keeps its receipt and its headers on every path.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { deleteStoredJobs, expireJobReceipts } from '../../lib/internals/job_receipts.mjs';
import { ackOf, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
const asShop = (sql) => c.instance.psql(`set role shop; ${sql}`);
const addSql = (queue, options) => `select queen.add('${queue}', '1', '${JSON.stringify({ jobQueue: true, ...options })}')`;
const onceSql = (m) => `select queen.once('${m.partitionId}', ${m.offset}, '${m.consumerGroup}', '${m.transactionId}')`;
const once = async (message) => await asShop(onceSql(message)) === 't';
const next = async (queue, more, options) => (await c.queen.pop(queue, { wait: true, timeout: 30000, batch: 1, ...more }, options)).json.messages[0];
const ack = async (...how) => assert.equal((await c.queen.ack(ackOf(...how))).json[0].success, true);
const created = (queue) => until(async () => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options, 'the queue exists');
const headers = { traceparent: '00-ab-cd-01', user: 'é' };

describe('tasks in SQL', { concurrency: true }, () => {
    before(() => c.instance.psql(`create role shop; create role producer; grant usage on schema queen to shop, producer;
        grant execute on function queen.add to shop, producer; grant execute on function queen.once to shop`));

    const kinds = {
        plain: () => ({}),
        delayed: () => ({ delaySeconds: 0.05 }),
        unique: () => ({ uniqueKey: 'k' }),
        flow: () => ({ flow: { key: unique(), concurrency: 1 } }),
    };
    const ways = {
        debounced: (queue) => c.queen.post('/api/v1/timers', [{ op: 'schedule', queue, timerKey: 'a', txn: 'a', data: 1, delaySeconds: 0, headers }]),
        scheduled: (queue) => c.queen.post('/api/v1/definitions', { queues: { [queue]: { schedules: { a: { everySeconds: 3600, payload: 1, headers } } } } })
            .then(() => c.queen.post(`/api/v1/schedules/${queue}/a/run`, {})),
    };
    for (const [kind, options] of Object.entries(kinds)) {
        ways[kind] = (queue) => c.queen.pushItems([{ queue, payload: 1, transactionId: 'a', headers, ...options() }]);
        ways[`${kind} SQL`] = (queue) => asShop(addSql(queue, { transactionId: 'a', headers, ...options() }));

        it(`a first ${kind} add creates a job queue, while another one is uncommitted`, async (t) => {
            const queue = unique();
            t.after(await hold(c.instance, addSql(queue, options())));
            await asShop(`${addSql(queue, options())}; ${addSql(queue)}`);
            await created(queue);
            assert.notEqual((await next(queue)).partitionId, (await next(queue)).partitionId);
        });
    }

    it('an add leaves an existing queue as it is', async () => {
        const queue = unique();
        await c.queen.configure(queue);
        await asShop(addSql(queue));
        await next(queue);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options.leaseScope, undefined);
        await assert.rejects(asShop(addSql(queue, kinds.flow())), /flow needs a job queue/);
        await assert.rejects(asShop(addSql(queue, { jobQueue: 'yes' })), /jobQueue must be a boolean/);
    });

    for (const [way, add] of Object.entries(ways)) {
        it(`a ${way} job keeps its headers and receipt, and the next one with its id has no receipt`, async () => {
            const queue = await jobQueue(c.queen, [], { dedupWindowSeconds: 0 }), jobs = jobRoutes(c.queen, queue);
            await add(queue);
            for (const [status, rest] of [['failed'], ['retry', { delaySeconds: 0.01 }], ['dlq'], ['completed']]) {
                const job = await next(queue);
                assert.deepEqual(job.headers, headers);
                assert.equal(await once(job), status === 'failed', status);
                await ack(job, status, rest);
                assert.deepEqual((await jobs.get(job.transactionId)).json.headers, headers);
                if (status !== 'dlq') continue;
                assert.deepEqual((await jobs.list({ state: 'dead' })).json.jobs[0].headers, headers);
                await jobs.run(job.transactionId);
            }
            await add(queue);
            assert.equal(await once(await next(queue)), true);
        });
    }

    it('another group, tenant or life of the queue has its own receipt', async () => {
        const queue = await jobQueue(c.queen, ['a']), first = await next(queue);
        assert.equal(await once(first), true);
        assert.equal(await once(await next(queue, { consumerGroup: 'second', subscriptionMode: 'all' })), true);
        await c.queen.delete(queue);
        await assert.rejects(once(first), /job "a" is not in this database/);
        for (const options of [{}, { headers: { 'X-Queen-Tenant': randomUUID() } }]) {
            await c.queen.post('/api/v1/definitions/create', { queues: { [queue]: {} } }, options);
            await c.queen.post('/api/v1/push', { items: [{ queue, payload: 1, transactionId: 'a' }] }, options);
            assert.equal(await once(await next(queue, {}, options)), true);
        }
        await until(async () => (await expireJobReceipts(c.instance, first)).length === 0, 'the receipts of the deleted queue are gone');
    });

    it('once needs its own grant', async () => {
        const job = await next(await jobQueue(c.queen, ['a']));
        await assert.rejects(c.instance.psql(`set role producer; ${onceSql(job)}`), /permission denied for function once/);
    });

    it('a receipt stays while its job can run, even without the message', async () => {
        const queue = await jobQueue(c.queen, ['done']), jobs = jobRoutes(c.queen, queue), { flow } = kinds.flow();
        const add = (transactionId) => c.queen.pushItems([{ queue, payload: 1, transactionId, flow }]).then(() => next(queue));
        const done = await next(queue), dead = await add('dead');
        const assertLeft = async (...left) => assert.deepEqual(await expireJobReceipts(c.instance, done), left.map(({ offset }) => offset));
        for (const job of [done, dead]) await once(job);
        await ack(done, 'completed');
        await ack(dead, 'dlq');
        await assertLeft(done, dead);
        await deleteStoredJobs(c.instance, done);
        await assertLeft(dead);
        await assert.rejects(once(done), /is not in this database/);

        const blocker = await add('blocker');
        assert.equal((await jobs.run('dead')).json.state, 'held');
        await assertLeft(dead);
        await ack(blocker, 'completed');
        const replay = await next(queue);
        await assertLeft(dead);
        assert.equal(await once(replay), false);
        await ack(replay, 'completed');
        await assertLeft();
    });
});
