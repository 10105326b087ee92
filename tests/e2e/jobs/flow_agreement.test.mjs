// A flow agrees with its jobs about delays, failures and duplicates.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { passHours } from '../../lib/internals/clock.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });
const ONE = { concurrency: 1 }, FINAL = { after: 'completed' }, TOMORROW = { delaySeconds: 86400 };
const statuses = (results) => results.map(({ status }) => status).join(' ');
const listed = async (f, state) => (await f.jobs.list({ state })).json.jobs.map((job) => job.transactionId).join('');
const stateOf = async (f, id) => (await f.jobs.get(id)).json.state;
const move = (f, id, delaySeconds) => c.queen.post(`/api/v1/jobs/${f.queue}/${id}/move`, { delaySeconds });

async function addFromSql(f, ids, flow) {
    const { instance } = c.queen;
    await instance.psql([...ids].map((id) => `select queen.push_flow('${f.queue}', '1', '${JSON.stringify({ key: f.key, ...flow })}', '${id}')`).join(';'));
    await until(() => outboxIsEmpty(instance), 'the outbox is empty');
}

describe('before its own time, a job of a flow', { concurrency: 4 }, () => {
    async function withDelays() {
        const f = await flowKey(c.queen);
        await f.push('ab', ONE);
        await f.push('x', ONE, TOMORROW);
        await f.push('y', FINAL, TOMORROW);
        return [f, await f.take('a')];
    }

    it('is scheduled in every report', async () => {
        const [f] = await withDelays(), { counts } = (await f.jobs.list()).json;
        assert.deepEqual([counts.scheduled, counts.held, await listed(f, 'scheduled'), await listed(f, 'held')], [2, 1, 'xy', 'b']);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${f.queue}/depth`)).json.held, 1);
        assert.deepEqual((await c.queen.get(`/api/v1/flows/${f.key}`)).json.jobs.map((job) => job.state), ['running', 'held', 'scheduled', 'scheduled']);
        assert.deepEqual((await c.queen.get(`/api/v1/timers/${f.queue}`)).json.rows.map((timer) => timer.timerKey), ['x', 'y']);
        assert.deepEqual([(await move(f, 'b', 3600)).json.state, (await move(f, 'x', 0)).json.state], ['scheduled', 'held']);
    });

    it('is counted and listed apart from the held jobs of its key', async () => {
        const [f] = await withDelays(), show = async (query) => (await c.queen.get(`/api/v1/flows/${f.key}?${query}`)).json;
        await f.push('w', {}, TOMORROW);
        await f.push('z', FINAL, TOMORROW);
        await f.push('c', FINAL);
        const { scheduled, held } = await show('limit=0');
        assert.deepEqual([scheduled, held], [4, 2]);
        for (const [state, ids] of Object.entries({ scheduled: 'wxyz', held: 'bc', '': 'abcwxyz' })) {
            let page = { nextAfter: '' };
            for (const id of ids) {
                page = await show(`state=${state}&limit=1&after=${page.nextAfter}`);
                assert.equal(page.jobs[0].transactionId, id);
            }
            assert.equal(page.nextAfter, null);
        }
    });

    it('is not blocked by a failure', async () => {
        const [f] = await withDelays();
        const isBlocked = async () => (await c.queen.get(`/api/v1/resources/queues/${f.queue}/why`)).text.includes('flow_blocked');
        await f.push('z', FINAL, TOMORROW);
        await f.jobs.cancel('b');
        assert.equal(await isBlocked(), false);
        await move(f, 'y', 0);
        assert.equal(await isBlocked(), true);
    });

    it('is cancelled with the scheduled jobs, and is not run or cleared with the held ones', async () => {
        const [f] = await withDelays();
        assert.equal((await f.jobs.all('run', 'held')).json.count, 1);
        await c.queen.request('DELETE', `/api/v1/queues/${f.queue}/clear`);
        for (const dryRun of [true, false]) assert.equal((await f.jobs.all('cancel', 'scheduled', { dryRun })).json.count, 2);
    });

    it('keeps to its flow when all scheduled jobs are run', async () => {
        const [f, running] = await withDelays();
        assert.equal((await f.jobs.all('run', 'scheduled')).json.count, 2);
        await f.is({ a: 'open', b: 'held', x: 'held', y: 'held' });
        await f.ack(running);
        for (const id of 'bxy') await f.ack(await f.take(id));
    });

    for (const [how, change] of Object.entries({
        move: (f) => move(f, 'x', 0.2),
        'the timer routes': (f) => c.queen.post('/api/v1/timers', { operations: [{ op: 'reschedule', queue: f.queue, timerKey: 'x', txn: 'x', delayMs: 200, payload: btoa('1') }] }),
    })) {
        it(`starts at the earlier time that it gets from ${how}, although nothing else wakes its key`, async () => {
            const f = await flowKey(c.queen);
            await f.push('x', ONE, TOMORROW);
            await f.is({ x: 'held' });
            assert.equal((await change(f)).status, 200);
            await f.take('x');
        });
    }
});

describe('a failure', { concurrency: 4 }, () => {
    it('ends its cooldown although its group is removed meanwhile', async () => {
        const f = await flowKey(c.queen, { jobHistory: false }), [G, H] = ['g', 'h'].map((consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' }));
        await f.push('ab', { ...ONE, cooldownSeconds: 1.5 });
        for (const job of [await f.take('a', G), await f.take('a', H)]) await f.ack(job, 'dlq');
        await until(async () => (await c.queen.get(`/api/v1/flows/${f.key}`)).json.failed === 1, 'it has failed');
        await c.queen.request('DELETE', `/api/v1/consumer-groups/h/queues/${f.queue}`);
        await f.take('b', G);
    });

    for (const [way, add] of Object.entries({
        'a push': (f) => f.push('a'),
        'a transaction': (f) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [f.item('a')] }] }),
        SQL: (f) => addFromSql(f, 'a'),
    })) {
        it(`no longer counts once ${way} has added its cancelled id again`, async () => {
            const f = await flowKey(c.queen);
            await f.push('a', {}, TOMORROW);
            await f.push('z', FINAL);
            await f.jobs.cancel('a');
            await add(f);
            await f.is({ a: 'open', z: 'held' });
            for (const id of 'az') await f.ack(await f.take(id));
        });

        it(`still counts after a duplicate from ${way}, unless there is no dedup window`, async () => {
            const f = await flowKey(c.queen);
            await f.push('a');
            await f.push('z', FINAL);
            await f.ack(await f.take('a'), 'dlq');
            await add(f);
            await f.is({ a: 'failed', z: 'held' });
            await c.queen.configure(f.queue, { dedupWindowSeconds: 0 });
            await add(f);
            for (const id of 'az') await f.ack(await f.take(id));
        });
    }

    it('in a chain leaves its turn to the step that is added with its id', async () => {
        const f = await flowKey(c.queen, { dedupWindowSeconds: 0 });
        await f.push('abcde', FINAL);
        const first = await f.take('a');
        for (const id of 'cd') await f.jobs.cancel(id);
        await addFromSql(f, 'd', FINAL);
        await f.push('c', FINAL, { delaySeconds: 0.3 });
        await f.ack(first);
        await f.ack(await f.take('b'));
        for (const mend of [() => f.jobs.run('c'), () => f.push('c', FINAL)]) {
            await f.ack(await f.take('c'), 'dlq');
            await f.is({ c: 'failed', d: 'held', e: 'held' });
            await mend();
        }
        for (const id of 'cde') await f.ack(await f.take(id));
    });

    it('still counts when another queue or key uses its id', async () => {
        const f = await flowKey(c.queen), other = await flowKey(c.queen, {}, f.key);
        await f.push('a', {}, TOMORROW);
        await f.push('z', FINAL);
        await f.jobs.cancel('a');
        await f.push('a', { key: `${f.key}.other` });
        await other.push('a');
        for (const one of [f, other]) await one.ack(await one.take('a'));
        await f.is({ a: 'failed', z: 'held' });
    });
});

describe('an undelayed job of a flow deduplicates like a plain one', { concurrency: 4 }, () => {
    for (const [way, add] of Object.entries({
        'one push': (f, ids, rest) => f.push(ids, ONE, rest),
        'several pushes': async (f, ids, rest) => { for (const id of ids) await f.push(id, ONE, rest); },
    })) {
        it(`without a window, in ${way}`, async () => {
            const [f, plain] = await Promise.all([1, 2].map(() => flowKey(c.queen, { dedupWindowSeconds: 0 })));
            await add(plain, 'abbb', { flow: null });
            await add(f, 'abbb');
            for (const id of await listed(plain, 'ready')) await f.ack(await f.take(id));
            await f.is({});
        });
    }

    it('without a window, from SQL; a look-up and a cancel reach the copies that wait', async () => {
        const f = await flowKey(c.queen, { dedupWindowSeconds: 0 });
        await addFromSql(f, 'babb', ONE);
        await f.ack(await f.take('b'));
        await f.take('a');
        assert.deepEqual([await listed(f, 'held'), await stateOf(f, 'b')], ['bb', 'held']);
        for (const left of ['b', '']) {
            await f.jobs.cancel('b');
            assert.equal(await listed(f, 'held'), left);
        }
    });

    it('after a cancel or a clear', async () => {
        const f = await flowKey(c.queen);
        await f.push('abc', ONE);
        await f.take('a');
        await f.jobs.cancel('b');
        await c.queen.request('DELETE', `/api/v1/queues/${f.queue}/clear`);
        assert.equal(statuses(await f.push('abc', ONE)), 'duplicate duplicate duplicate');
        await addFromSql(f, 'bc', ONE);
        await f.is({ a: 'failed', b: 'failed', c: 'failed' });
    });
});

describe('hours later', () => {
    it('a dead job blocks beyond completedRetentionSeconds, until it has completed', async () => {
        const f = await flowKey(c.queen, { completedRetentionSeconds: 3600 });
        await f.push('a');
        await f.push('b', {}, TOMORROW);
        await f.ack(await f.take('a'), 'dlq');
        await f.jobs.cancel('b');
        await f.is({ a: 'failed', b: 'failed' });
        await passHours(c.queen.instance, 2, false);
        await f.is({ a: 'failed' });
        await f.push('z', FINAL);
        await f.is({ a: 'failed', z: 'held' });
        await f.jobs.run('a');
        for (const id of 'az') await f.ack(await f.take(id));
    });

    it('a push without a flow may use the id of a held job, but not that of a delayed one', async () => {
        const f = await flowKey(c.queen, { leaseTime: 86400 }), repeat = async () => statuses(await f.push('bx', {}, { flow: null }));
        await f.push('ab', ONE);
        await f.push('x', ONE, TOMORROW);
        await f.take('a');
        assert.equal(await repeat(), 'duplicate duplicate');
        await passHours(c.queen.instance, 2, false);
        assert.deepEqual([await repeat(), await repeat()], ['queued duplicate', 'duplicate duplicate']);
        await f.take('b');
        assert.equal(statuses(await f.push('b', ONE)), 'duplicate');
        await f.is({ a: 'open', b: 'held', x: 'held' });
    });

    it('the ids of held and cancelled jobs are free, once', async () => {
        const f = await flowKey(c.queen, { leaseTime: 86400 });
        await f.push('abc', ONE);
        await f.take('a');
        await f.jobs.cancel('c');
        await passHours(c.queen.instance, 2, false);
        assert.deepEqual([statuses(await f.push('bc', ONE)), statuses(await f.push('bc', ONE))], ['queued queued', 'duplicate duplicate']);
    });
});
