// Pushed items with delaySeconds or deliverAt: over HTTP, in transactions and from SQL.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { checkout, run } from '../../lib/instance.mjs';
import { lockPartitionsSql, pinTimerSql } from '../../lib/internals/log_locks.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { ageFirstDelay, ageReceipt, purgeReceipts, receiptCount } from '../../lib/internals/receipts.mjs';
import { fireTimers, fireTimersSql, makeTimersDue, makeTimersDueSql, storedTimers, timerCount } from '../../lib/internals/timers.mjs';
import { ageHashes } from '../../lib/internals/txns.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';

const HOUR = { delaySeconds: 3600 };
const SOON = { delaySeconds: 0.05 };
const item = (queue, transactionId, more = HOUR) => ({ queue, transactionId, payload: { t: transactionId }, ...more });
const statuses = (results) => results.map((result) => result.status);

describe('delayed pushes', () => {
    // Without the fallback poll, only a hint wakes the keeper in time.
    const settings = { workers: 1, env: {
        QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), QUEEN_PUSH_SPOOL_AFTER_MS: '0',
    } };
    const c = useQueen(settings);
    const far = useFarHost(c, { workers: 1, env: { ...settings.env, QUEEN_REQUEST_TIMEOUT_MS: '4000' } });
    const sql = (text) => c.instance.psql(text);
    const timer = async (queue, key, options) => (await c.queen.get(`/api/v1/timers/${queue}/${key}`, options)).json;
    const waiting = (queue) => timerCount(c.instance, queue);
    const transact = async (items, more) => (await c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }], ...more })).json;
    const drained = () => until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
    // No long poll: either keeper may fire the timer, and the far one need not know of the poll yet.
    async function takeFired(queue, id) {
        await until(async () => !(await timer(queue, id)).found, 'the timer fires');
        return c.queen.take(queue, [id], { batch: 10 });
    }
    async function push(...items) {
        const answer = await c.queen.pushItems(items);
        assert.equal(answer.status, 201, answer.text);
        return answer.json;
    }

    it('waits as a timer that a repeat does not move, until it is cancelled', async () => {
        const queue = unique();
        const deliverAt = new Date(Date.now() + 86400000).toISOString();
        const first = await push(item(queue, 'a'), item(queue, 'now', { delaySeconds: 0 }), item(queue, 'b', { deliverAt }),
            item(queue, 'a'), item(queue, 'null', { delaySeconds: null, deliverAt: null }));
        assert.deepEqual(statuses(first), ['queued', 'queued', 'queued', 'duplicate', 'queued']);
        await (await c.queen.take(queue, ['now', 'null'], { batch: 10 })).complete();
        const before = await timer(queue, 'a');
        assert.equal(Date.parse(before.deliverAt) - Date.parse(before.createdAt), 3600000);
        assert.equal(Date.parse((await timer(queue, 'b')).deliverAt), Date.parse(deliverAt));
        const [repeat] = await push(item(queue, 'a', SOON));
        assert.deepEqual([repeat.status, repeat.message_id], ['duplicate', first[0].message_id]);
        assert.deepEqual(await timer(queue, 'a'), before);
        assert.equal((await c.queen.request('DELETE', `/api/v1/timers/${queue}/a`)).json.status, 'cancelled');
        assert.deepEqual(statuses(await push(item(queue, 'a', SOON))), ['queued']);
        await takeFired(queue, 'a');
    });

    it('without an id creates its partition, and the id that it gets is a duplicate from then on', async () => {
        const queue = unique(), unnamed = { queue, partition: 'p', payload: 1 };
        const [{ transaction_id: id, status }] = await push({ ...unnamed, ...HOUR });
        assert.equal(status, 'queued');
        assert.deepEqual((await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.partitions.map(({ name }) => name), ['p']);
        const repeats = async () => statuses([...await push({ ...unnamed, transactionId: id }), ...await push({ ...unnamed, transactionId: id, ...HOUR })]);
        assert.deepEqual(await repeats(), ['duplicate', 'duplicate']);
        await makeTimersDue(c.instance, queue);
        await fireTimers(c.instance);
        assert.deepEqual(await repeats(), ['duplicate', 'duplicate']);
        await push({ ...unnamed, transactionId: 'logged' });
        assert.deepEqual(statuses(await push({ ...unnamed, ...HOUR }, { ...unnamed, transactionId: 'logged', ...HOUR })), ['queued', 'duplicate']);
    });

    it('arrives whole, and is a duplicate for the dedup window from then on', async () => {
        const queue = unique();
        await c.queen.configure(queue, { encryptionEnabled: true, spread: 4 });
        const sent = item(queue, 'a', { ...SOON, traceId: randomUUID(), headers: { kind: 'mail' } });
        const [first] = await push(sent);
        const batch = await takeFired(queue, 'a');
        const [m] = batch.messages;
        assert.deepEqual([m.id, m.data, m.traceId, m.headers], [first.message_id, sent.payload, sent.traceId, sent.headers]);
        assert.match(m.partition, /^Default-[0-3]$/);
        assert.equal((await c.queen.get(`/api/v1/messages/${m.partitionId}/a`)).json.isEncrypted, true);
        await batch.complete();
        for (const repeat of await Promise.all([sent, item(queue, 'a', { deliverAt: '2020-01-01' }), item(queue, 'a', {})].map((i) => push(i))))
            assert.deepEqual([repeat[0].status, repeat[0].message_id], ['duplicate', first.message_id]);
        assert.equal(await waiting(queue), 0);
        await ageReceipt(c.instance, first.message_id, '61 min');
        await ageHashes(c.instance, m, '61 min');
        assert.deepEqual(statuses(await push(item(queue, 'a'))), ['queued']);
        await purgeReceipts(c.instance);
        assert.equal(await receiptCount(c.instance, first.message_id), 0);
    });

    it('is no duplicate for another tenant, or after its queue was deleted', async () => {
        const queue = unique();
        await push(item(queue, 'a', SOON));
        await takeFired(queue, 'a');
        const tenant = { headers: { 'X-Queen-Tenant': randomUUID() } };
        assert.deepEqual(statuses((await c.queen.post('/api/v1/push', { items: [item(queue, 'a')] }, tenant)).json), ['queued']);
        assert.deepEqual([(await timer(queue, 'a', tenant)).found, (await timer(queue, 'a')).found], [true, false]);
        await c.queen.delete(queue);
        assert.deepEqual(statuses(await push(item(queue, 'a'))), ['queued']);
    });

    it('a repeat that meets the fire of the first is a duplicate', async () => {
        const queue = unique();
        await push(item(queue, 'a'));
        const release = await hold(c.instance, 'select pg_advisory_xact_lock(1)');
        const fire = sql(`${makeTimersDueSql(queue)}; ${fireTimersSql(10)}; select pg_advisory_xact_lock(1)`);
        await until(async () => await sql("select count(*) from pg_stat_activity where wait_event = 'advisory'") === '1', 'the fire waits');
        const repeat = push(item(queue, 'a'));
        await blocked(c.instance, 1);
        await release();
        await fire;
        assert.deepEqual([statuses(await repeat), await waiting(queue)], [['duplicate'], 0]);
    });

    it('waits under its message id if another timer has its key, and stays a duplicate there', async () => {
        const queue = unique(), inP = item(queue, 'a', { ...HOUR, partition: 'p' });
        await c.queen.post('/api/v1/timers', [{ op: 'schedule', queue, timerKey: 'set', data: 1, ...HOUR }]);
        const results = await push(item(queue, 'a'), inP, item(queue, 'set'));
        assert.deepEqual(statuses(results), ['queued', 'queued', 'queued']);
        assert.equal((await transact([item(queue, 'a', { ...HOUR, partition: 'q' })])).success, true);
        assert.deepEqual([(await timer(queue, 'a')).partition, (await timer(queue, results[1].message_id)).partition], ['Default', 'p']);

        async function assertRepeatsAreDuplicates() {
            const repeats = [...await push(inP), ...await push({ ...inP, delaySeconds: undefined }), ...await push(item(queue, 'set'))];
            assert.deepEqual(repeats.map((one) => [one.status, one.message_id]), [1, 1, 2].map((i) => ['duplicate', results[i].message_id]));
            assert.equal((await transact([inP])).reason, 'duplicate');
        }
        await assertRepeatsAreDuplicates();
        for (const key of ['a', 'set']) await c.queen.request('DELETE', `/api/v1/timers/${queue}/${key}`);
        await assertRepeatsAreDuplicates();
        assert.equal(await waiting(queue), 3);

        await makeTimersDue(c.instance, queue);
        await until(async () => {
            await fireTimers(c.instance);
            return await waiting(queue) === 0;
        }, 'the timers fire');
        await assertRepeatsAreDuplicates();
        const { messages } = (await c.queen.pop(queue, { batch: 10, partitions: 10 })).json;
        assert.deepEqual(messages.map((m) => `${m.partition} ${m.transactionId}`).sort(), ['Default set', 'p a', 'q a']);
    });

    it('stays a duplicate after its timer was replaced', async () => {
        const queue = unique(), first = item(queue, 'a', { ...HOUR, partition: 'p' });
        await push(first);
        await c.queen.post('/api/v1/timers', [{ op: 'schedule', queue, timerKey: 'a', txn: 'a', delayMs: 0, data: 1 }]);
        await takeFired(queue, 'a');
        assert.deepEqual(statuses(await push(first)), ['duplicate']);
    });

    it('is refused with the ordinary items that a full queue refuses', async () => {
        const queue = unique();
        await c.queen.configure(queue, { maxSize: 1 });
        assert.deepEqual(statuses(await push(item(queue, 'a'), item(queue, 'b', {}))), ['queued', 'queued']);
        assertError(await c.queen.pushItems([item(queue, 'c'), item(queue, 'd', {})]), 429);
        assert.equal(await waiting(queue), 1);
    });

    it('refuses a bad value, and stores nothing of the request', async () => {
        const queue = unique();
        for (const [more, status, pattern] of [
            [{ delaySeconds: 'soon' }, 400, /items\[1\].*delaySeconds must be a number/],
            [{ delaySeconds: 1e30 }, 400, /delaySeconds: the limit is 315360000 s/],
            [{ deliverAt: 'soon' }, 400, /deliverAt/],
            [{ delaySeconds: true }, 400, /delaySeconds must be a number/],
            [{ deliverAt: '9000-01-01' }, 400, /deliverAt: the limit is 315360000 s/],
            [{ delaySeconds: 1, deliverAt: '2020-01-01' }, 400, /not both/],
            [{ ...HOUR, transactionId: 'a\0' }, 400, /transactionId of a delayed item/],
            [{ ...HOUR, transactionId: 'x'.repeat(513) }, 413, /transactionId.*limit is 512/],
            [{ ...HOUR, payload: 'x'.repeat(1 << 20) }, 413, /payload.*limit is 1048576/],
        ]) assertError(await c.queen.pushItems([item(queue, 'a', {}), item(queue, 'b', more)]), status, pattern);
        await c.queen.nothing(queue);
    });

    it('serves values that mean no delay', async () => {
        const queue = unique();
        const blanks = ['', 0, '0', -1];
        const items = [
            ...blanks.flatMap((value) => [{ delaySeconds: value }, { deliverAt: value }, { delaySeconds: value, deliverAt: value }]),
            { deliverAt: '0001-01-01T00:00:00Z' }, { deliverAt: '2020-01-01', payload: 'x'.repeat(1 << 20) },
        ].map((more, i) => item(queue, `m${i}`, more));
        const later = [item(queue, 'seconds', { ...HOUR, deliverAt: '' }), item(queue, 'time', { delaySeconds: 0, deliverAt: new Date(Date.now() + 3600000) })];
        assert.equal((await c.queen.pushItems([...items, ...later])).status, 201);
        assert.equal((await transact([item(queue, 'transaction', { delaySeconds: '', deliverAt: '' })])).success, true);
        await c.queen.take(queue, [...items.map((i) => i.transactionId), 'transaction'], { batch: 100 });
        assert.equal(await waiting(queue), 2);
    });

    // Each resolves to whether the item was stored, where its caller learns that.
    const writers = {
        push: async (...items) => statuses(await push(...items)).every((status) => status === 'queued'),
        transaction: async (...items) => {
            const answer = await transact(items);
            assert.ok(answer.success || answer.reason === 'duplicate', answer.error);
            return answer.success;
        },
        'queen.push': async (...items) => {
            await sql(items.map((i) => `select queen.push('${i.queue}', null, '1', '${i.transactionId}', ${i.delaySeconds ?? null},
                ${i.deliverAt ? `'${i.deliverAt}'` : null})`).join(';'));
            await drained();
        },
    };
    const makeDue = (queue) => makeTimersDue(c.instance, queue);
    const fireDue = (queue) => fireTimers(c.instance).then(() => waiting(queue));
    async function delivered(queue) {
        await makeDue(queue);
        await until(async () => await fireDue(queue) === 0, 'the timers fire');
        const answer = await c.queen.pop(queue, { batch: 1000, partitions: 10 });
        return answer.json?.messages.map((m) => m.transactionId) ?? [];
    }

    for (const [name, write] of Object.entries(writers)) {
        it(`${name} creates the queue, and keeps the order of messages that are due together`, async () => {
            const queue = unique(), at = { deliverAt: new Date(Date.now() + 3600000).toISOString() };
            const ids = ['created', 'paid', 'shipped', 'delivered', ...Array.from({ length: 150 }, (_, i) => `m${999 - i}`)];
            await write(...ids.map((id) => item(queue, id, at)));
            assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}`)).status, 200);
            for (const id of ['b', 'a']) await write(item(queue, id, at));
            assert.deepEqual(await delivered(queue), [...ids, 'b', 'a']);
        });
    }

    it('a timer does not overtake one of its partition that another host is firing', async (t) => {
        const queue = unique();
        await push(item(queue, 'first'), item(queue, 'second'), item(queue, 'other', { ...HOUR, partition: 'p' }));
        const release = await hold(c.instance, pinTimerSql(queue, 'first'));
        t.after(release);
        await makeDue(queue);
        await until(async () => await fireDue(queue) < 3, 'the other partition fires');
        assert.equal((await timer(queue, 'second')).found, true);
        await release();
        assert.deepEqual((await delivered(queue)).filter((id) => id !== 'other'), ['first', 'second']);
    });

    for (const [what, options] of Object.entries({ 'a new queue': null, spread: { spread: 4 }, maxSize: { maxSize: 100 } })) {
        it(`a repeat is a duplicate if only one push has a delay: ${what}`, async () => {
            const queue = unique(), ids = [];
            if (options) await c.queen.configure(queue, options);
            for (const [name, write] of Object.entries(writers)) {
                for (const [kind, first, second] of [['now', {}, HOUR], ['late', HOUR, {}]]) {
                    const id = `${name}-${kind}`, [original] = await push(item(queue, id, first));
                    assert.notEqual(await write(item(queue, id, second)), true, id);
                    const [repeat, fresh] = await push(item(queue, id, second), item(queue, `${id}-new`, second));
                    assert.deepEqual([repeat.status, repeat.message_id, fresh.status], ['duplicate', original.message_id, 'queued'], id);
                    await write(item(queue, `${id}-both`, first), item(queue, `${id}-both`, second));
                    assert.equal((await timer(queue, `${id}-both`)).found, first === HOUR, `the first of ${id} wins`);
                    ids.push(id, `${id}-new`, `${id}-both`);
                }
            }
            assert.deepEqual((await delivered(queue)).sort(), ids.sort());
        });
    }

    it('one of two pushes that meet is a duplicate, whichever has the delay', async (t) => {
        const queue = unique();
        await c.queen.push(queue, ['seed']);
        for (const [id, first, second] of [['a', HOUR, {}], ['b', {}, HOUR], ['c', HOUR, {}]]) {
            // The first round is the queue's first delayed push, and the others come long after it.
            await ageFirstDelay(c.instance, queue, '1 hour');
            await far.queen.push(queue, [`${id}-teaches-the-index`]);
            const release = await hold(c.instance, lockPartitionsSql(queue, { mode: 'no key update' }));
            t.after(release);
            const answers = [c.queen.pushItems([item(queue, id, first)])];
            await blocked(c.instance, 1);
            answers.push(far.queen.pushItems([item(queue, id, second)]));
            await blocked(c.instance, 2);
            await release();
            assert.deepEqual((await Promise.all(answers)).map((answer) => answer.json[0].status).sort(), ['duplicate', 'queued'], id);
        }
    });

    it('takes thousands among ordinary items', async () => {
        const queue = unique();
        const items = Array.from({ length: 4000 }, (_, i) => item(queue, `m${i}`, i % 4 === 0 ? {} : HOUR));
        const first = await push(...items), again = await push(...items);
        assert.ok(first.every((r, i) => r.status === 'queued' && again[i].status === 'duplicate' && again[i].message_id === r.message_id));
        assert.equal(await waiting(queue), 3000);
    });

    it('commits with its transaction, which a duplicate rolls back', async () => {
        const queue = unique();
        await c.queen.push(queue, ['seed'], 'p');
        const done = await transact([item(queue, 'late'), item(queue, 'now', {}), item(queue, 'soon', SOON), item(queue, 'late')], {
            timers: [{ op: 'schedule', queue, timerKey: 'rider', data: 1, ...HOUR }],
            positions: [{ queue, partition: 'p', consumerGroup: 'g', offset: 1 }],
        });
        assert.deepEqual(done.results.map((r) => [r.index, r.type, r.duplicate ?? r.timerKey]),
            [[0, 'push', undefined], [1, 'push', undefined], [2, 'push', undefined], [3, 'push', true], [4, 'timer', 'rider'], [5, 'position', undefined]]);
        assert.equal((await timer(queue, 'late')).messageId, done.results[0].messageId);
        await until(async () => await waiting(queue) === 2, 'the early one fires');
        for (const id of ['late', 'soon']) {
            const refused = await transact([item(queue, 'new'), item(queue, id), item(queue, 'other', {})]);
            assert.equal(refused.reason, 'duplicate');
            assert.match(refused.error, /^QDUP.*operation 1/);
        }
        assert.equal((await transact([item(queue, 'new'), item(queue, 'now', {})])).reason, 'duplicate');
        assert.equal(await waiting(queue), 2);
        const stored = (await c.queen.popPartition(queue, 'Default', { batch: 10 })).json.messages;
        assert.deepEqual(stored.map((m) => m.transactionId), ['now', 'soon']);
    });

    it('transactions that share a commit each get their own results', async () => {
        const queue = unique();
        const answers = await Promise.all(Array.from({ length: 40 }, (_, i) => transact([item(queue, `m${i % 30}`)],
            { timers: [{ op: 'schedule', queue, timerKey: `rider${i}`, txn: `t${i}`, data: 1, ...HOUR }] })));
        answers.forEach((answer, i) => assert.equal(answer.success ? answer.results[1].txn : answer.reason, answer.success ? `t${i}` : 'duplicate'));
        assert.equal(await waiting(queue), 60);
    });

    it('queen.push takes a delay or a time, and loses no message whose key is taken', async () => {
        const queue = unique();
        const call = (id, more, partition = 'null') => `queen.push('${queue}', ${partition}, '1', '${id}', ${more})`;
        const ids = await sql(`select ${call('late', 'delay_seconds => 3600')}, ${call('soon', "deliver_at => now() + interval '0.2 s'")},
            ${call('now', '0')}, ${call('late', '1')}, ${call('late', '3600', "'p'")}, ${call('late', '3600', "'p'")}`);
        await until(async () => await waiting(queue) === 2 && await outboxIsEmpty(c.instance), 'the early one fires');
        assert.equal((await timer(queue, 'late')).messageId, ids.split('|')[0]);
        await sql(`select ${call('soon', '0.01')}, ${call('late', '3600', "'q'")}`);
        await drained();
        assert.deepEqual((await storedTimers(c.instance, queue)).map(({ partition }) => partition).sort(), ['Default', 'p', 'q']);
        assert.deepEqual((await c.queen.pop(queue, { batch: 10 })).json.messages.map((m) => m.transactionId).sort(), ['now', 'soon']);
        for (const [text, error] of [
            [call('x', '1, now()'), /not both/],
            [call('x', "'NaN'"), /delay_seconds: the limit/], [call('x', "null, 'infinity'"), /deliver_at: the limit/],
            [call('x'.repeat(513), '1'), /transaction_id has 513 bytes/],
        ]) await assert.rejects(sql(`select ${text}`), error);
    });

    it('a retry after a lost answer is queued once', async () => {
        const queue = unique();
        await far.queen.pushItems([item(queue, 'prepares')]);
        far.relay.cut('push_delayed', 'after');
        const answer = await far.queen.pushItems([item(queue, 'late'), item(queue, 'prepares')]);
        assert.deepEqual([far.relay.hits, statuses(answer.json), await waiting(queue)], [1, ['queued', 'duplicate'], 2]);
    });

    it('while PostgreSQL is away, refuses the whole request', async () => {
        const queue = unique();
        const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, c.instance.runDir], { env: c.instance.env });
        const items = [item(queue, 'now', {}), item(queue, 'late')];
        await postgres('stop');
        const refused = await far.queen.pushItems(items);
        await postgres('start');
        assert.deepEqual([refused.status, refused.headers['retry-after']], [503, '1']);
        await push(items[1]);
        await c.queen.nothing(queue);
    });
});
