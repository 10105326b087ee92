// uniqueKey and overlap: one waiting job is enough, and no change is missed.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { LOCK_OUTCOMES_SQL, lockJobLeaseSql } from '../../lib/internals/job_rows.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { fired, makeDue, NEVER, past, put, tryPut, untilSchedule } from '../../lib/schedules.mjs';
import { finish } from '../ctl/program.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const c = useQueen({ workers: 2, env: { QUEEN_TENANCY_HEADER: 'true' } });

const item = (queue, transactionId, more) => ({ queue, transactionId, payload: transactionId ?? 0, uniqueKey: 'k', ...more });
const push = async (...items) => (await c.queen.pushItems(items)).json.map((r) => `${r.status} ${r.transaction_id}`).join();
const transact = async (items, rest) => (await c.queen.post('/api/v1/transaction', { operations: items.map((one) => ({ type: 'push', ...one })), ...rest })).json;
const counts = async (queue) => (await jobRoutes(c.queen, queue).list({ limit: 0 })).json.counts;

describe('a push with a uniqueKey', { concurrency: 4 }, () => {
    for (const [name, more] of [['a field', {}], ['a header', { uniqueKey: undefined, headers: { 'Queen-Unique-Key': 'k' } }]]) {
        it(`as ${name} names the waiting job, until some group has started that`, async () => {
            const queue = await jobQueue(c.queen, []);
            await c.queen.nothing(queue, { ...A, consumerGroup: 'idle' });
            const [first] = (await c.queen.pushItems([item(queue, 'x', more)])).json;
            assert.deepEqual((await c.queen.pushItems([item(queue, 'y', more)])).json, [{ ...first, status: 'duplicate' }]);
            const batch = await c.queen.take(queue, ['x'], { ...A, ...wide(9) });
            assert.deepEqual([batch.messages[0].data, await push(item(queue, 'y', more)), await push(item(queue, 'z', more))], ['x', 'queued y', 'duplicate y']);
        });
    }

    it('is stored once among many that arrive together', async () => {
        const queue = await jobQueue(c.queen, []);
        assert.equal(await push(item(queue, 'x'), item(queue, 'y'), item(queue, 'y'), item(queue, 'z', { uniqueKey: 7 })), 'queued x,duplicate x,duplicate x,queued z');
        const answers = await Promise.all(Array.from({ length: 12 }, (_, i) => (i % 3 ? push : (one) => transact([one]))(item(queue, `t${i}`, { uniqueKey: 'raced' }))));
        assert.deepEqual([answers.filter((answer) => answer.success).length, (await counts(queue)).ready], [4, 3]);
    });

    it('is stored if the other job is due later, cancelled, cleared, refused or only a repeat', async () => {
        const queue = await jobQueue(c.queen, [], { maxSize: 2 }), later = { delaySeconds: HOUR };
        assert.deepEqual([await push(item(queue, 'a', later)), await push(item(queue, 'b', later))], ['queued a', 'duplicate a']);
        await jobRoutes(c.queen, queue).cancel('a');
        assert.deepEqual([await push(item(queue, 'b', later)), await push(item(queue, 'c')), await push(item(queue, 'd', later))], ['queued b', 'queued c', 'duplicate c']);
        await jobRoutes(c.queen, queue).cancel('c');
        assert.equal(await push(item(queue, 'd')), 'queued d');
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await c.queen.push(queue, ['full', 'now']);
        assertError(await c.queen.pushItems([item(queue, 'e')]), 429);
        await (await c.queen.take(queue, ['full', 'now'], wide(2))).complete();
        assert.equal(await push(item(queue, 'full'), item(queue, 'f')), 'duplicate full,queued f');
    });

    it('rolls no transaction back, unless that repeats its id', async () => {
        const queue = await jobQueue(c.queen, []);
        assert.deepEqual([(await transact([item(queue, 'x')])).success, (await transact([item(queue, 'x')])).reason], [true, 'duplicate']);
        const { results } = await transact([item(queue, 'y', { delaySeconds: HOUR }), item(queue, 'plain', { uniqueKey: null })]);
        assert.deepEqual(results.map((r) => [r.transactionId, r.duplicate]), [['x', true], ['plain', undefined]]);
        await c.queen.take(queue, ['x', 'plain'], wide(9));
    });

    it('belongs to its queue and tenant, and is refused where it does not apply', async () => {
        const queue = await jobQueue(c.queen, []), tenant = { headers: { 'X-Queen-Tenant': randomUUID() } };
        assert.equal(await push(item(queue, 'x'), item(await jobQueue(c.queen, []), 'y')), 'queued x,queued y');
        await c.queen.post('/api/v1/configure', { queue, options: { profile: 'jobs' } }, tenant);
        assert.equal((await c.queen.post('/api/v1/push', { items: [item(queue, 'z')] }, tenant)).json[0].status, 'queued');
        for (const other of [{ partition: 'named' }, { queue: unique() }, { uniqueKey: {} }]) {
            const answer = await c.queen.pushItems([item(queue, undefined, other)]);
            assert.match(`${answer.status}: ${answer.json.error}`, /^400: .*uniqueKey/);
        }
    });

    it('can come from queenctl', async () => {
        const queue = await jobQueue(c.queen, []);
        await finish(c, ['push', queue, '--unique-key', 'k'], { input: '1\n2\n' });
        assert.equal((await counts(queue)).ready, 1);
    });

    it('from SQL shares its keys with HTTP', async () => {
        const queue = await jobQueue(c.queen, []);
        await push(item(queue, 'http'));
        await c.instance.psql(['k:a', 'other:c', 'other:b', 'last:d'].map((pair) => `select queen.push_unique('${queue}', '${pair.replace(':', "', '1', '")}')`).join(';'));
        await until(async () => (await jobRoutes(c.queen, queue).get('d')).json.state === 'ready', 'the last is stored');
        assert.equal(await push(item(queue, 'e', { uniqueKey: 'other' })), 'duplicate c');
        assert.deepEqual((await c.queen.pop(queue, wide(9))).json.messages.map((m) => m.transactionId).sort(), ['c', 'd', 'http']);
    });
});

describe('a transaction with a uniqueKey', () => {
    for (const [name, meanwhile] of Object.entries({
        'before the commit': () => {},
        'and a later one takes its key': (queue) => push(item(queue, 'z', { delaySeconds: HOUR })),
    })) {
        it(`stores its job if the waiting one starts ${name}`, async () => {
            const queue = await jobQueue(c.queen, []), [step] = (await c.queen.take(await jobQueue(c.queen, ['step']), ['step'])).messages;
            await push(item(queue, 'x'));
            const release = await hold(c.instance, lockJobLeaseSql(step.leaseId));
            const answer = transact([item(queue, 'y'), { type: 'ack', ...ackOf(step, 'completed') }]);
            await blocked(c.instance, 1).then(() => c.queen.take(queue, ['x'])).then(() => meanwhile(queue)).finally(release);
            assert.deepEqual((await answer).results.map((r) => r.transactionId), ['y', 'step']);
            await c.queen.take(queue, ['y']);
        });
    }

    it('stores its job, or holds back the waiting one, while it commits', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.nothing(queue);
        await push(item(queue, 'x'));
        const release = await hold(c.instance, LOCK_OUTCOMES_SQL);
        const answer = transact([item(queue, 'y')]);
        const early = await blocked(c.instance, 1).then(() => c.queen.pop(queue)).finally(release);
        await answer;
        await c.queen.take(queue, early.json?.messages?.length ? ['y'] : ['x'], wide(9));
    });
});

describe('a schedule with overlap "skip"', () => {
    const SKIPS = { everySeconds: NEVER, payload: 1, overlap: 'skip' };

    it('pushes no tick while its last one is unfinished in some group, and says why', async () => {
        const queue = await jobQueue(c.queen, []);
        let skips = 0;
        async function assertSkips(reason) {
            await makeDue(c.instance, queue, ++skips);
            const schedule = await untilSchedule(c.queen, queue, 's', ({ skipped }) => skipped === skips);
            assert.deepEqual([schedule.lastFiredAt, schedule.lastSkippedAt, schedule.lastSkipReason], [past(0), past(skips), `the last job is still ${reason}`]);
        }
        await put(c.queen, queue, 's', SKIPS);
        await makeDue(c.instance, queue, 0);
        await fired(c.queen, queue, 's', 0);
        await assertSkips('ready, and no group reads the queue');
        const [first] = (await c.queen.pop(queue)).json.messages, [second] = (await c.queen.pop(queue, A)).json.messages;
        await c.queen.ack(ackOf(first, 'completed'));
        await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/pause`, {});
        assert.equal((await put(c.queen, queue, 's', SKIPS)).changed, false);
        await assertSkips('running in the group "a", and delivery is paused');
        await c.queen.ack(ackOf(second, 'dlq'));
        for (const tick of [10, 11]) {
            await makeDue(c.instance, queue, tick);
            await fired(c.queen, queue, 's', tick);
            await put(c.queen, queue, 's', { ...SKIPS, overlap: 'allow' });
        }
        assert.equal((await c.queen.pop(queue, wide(9))).json.messages.length, 2);
    });

    it('is exported and applied', async () => {
        const queue = await jobQueue(c.queen, []);
        await put(c.queen, queue, 's', SKIPS);
        const { out: input } = await finish(c, ['export', queue]);
        await put(c.queen, queue, 's');
        await finish(c, ['apply', '-'], { input });
        assert.match((await finish(c, ['schedule', 'show', queue, 's'])).out, /overlap: +skip \(0 skipped\)/);
    });

    it('is refused where it cannot apply, and warns until its queue is a job queue', async () => {
        const queue = await jobQueue(c.queen, []);
        for (const more of [{ partition: 'named' }, { overlap: true }]) {
            assert.match((await tryPut(c.queen, queue, 's', { ...SKIPS, ...more })).json.error, /overlap/);
        }
        assert.match((await tryPut(c.queen, unique(), 's', SKIPS)).headers['queen-warning'], /overlap has no effect/);
    });
});
