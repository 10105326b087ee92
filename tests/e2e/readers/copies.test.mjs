// What a reading queue receives, and in which partitions.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ackOf } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, idsByPartition, lagOf, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

describe('the copies of a reading queue', () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    const received = async (reader, ...sources) => idsByPartition(await copies(c.queen, reader, ...sources));
    const place = async (reader, source, action, body = {}) => {
        const answer = await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, body);
        assert.equal(answer.status, 200, answer.text);
    };

    it('are the matches, in the order of their partitions, and the source keeps all', async () => {
        const orders = await queue();
        const big = await queue({ from: orders, where: 'data.total >= 1000' });
        await push(orders, ['1', { total: 1000 }, 'a'], ['2', { total: 999 }, 'a'], ['3', { total: 2e3 }, 'b'], ['4', {}, 'b']);
        await push(orders, ['5', { total: 5000 }, 'a'], ['6', { total: '5000' }, 'c']);
        assert.deepEqual(await received(big, orders), { a: ['1', '5'], b: ['3'] });
        assert.equal((await drain(c.queen, orders)).length, 6);
    });

    it('keep the ids, the bytes of the payload, the headers and the trace id', async () => {
        const source = await queue();
        const reader = await queue({ from: source });
        const payload = '{"z": 12345678901234567890, "a": "\\u00e9", "a": 1.0}', traceId = randomUUID();
        const pushed = await c.queen.post('/api/v1/push',
            `{"items":[{"queue":"${source}","transactionId":"t","traceId":"${traceId}","headers":{"kind":"x"},"payload":${payload}}]}`);
        const answer = await c.queen.pop(reader, { wait: true, timeout: 30000 });
        const [copy] = answer.json.messages;
        assert.ok(answer.text.includes(`"data":${payload}`), answer.text);
        assert.deepEqual([copy.id, copy.transactionId, copy.traceId, copy.headers], [pushed.json[0].message_id, 't', traceId, { kind: 'x' }]);
    });

    it('begin after the call, or with start=all at the oldest message', async () => {
        const source = await queue();
        await push(source, ['old', {}, 'a'], ['resting', {}, 'b']);
        const now = await queue({ from: source }), all = await queue({ from: source, start: 'all' });
        await push(source, ['new', {}, 'a']);
        assert.deepEqual(await received(now, source), { a: ['new'] });
        assert.deepEqual(await received(all, source), { a: ['old', 'new'], b: ['resting'] });
    });

    it('come from all partitions of a source that has too many for one claim or one registration', async () => {
        const source = await queue();
        const events = (prefix) => Array.from({ length: 1300 }, (_, i) => [`${prefix}${i}`, {}, `p${i}`]);
        await push(source, ...events('old'));
        const now = await queue({ from: source }), all = await queue({ from: source, start: 'all' });
        await push(source, ...events('new').slice(600));
        const expected = (old) => Object.fromEntries(events('').map(([i, , name]) => [name, [...old ? [`old${i}`] : [], ...i >= 600 ? [`new${i}`] : []]])
            .filter(([, ids]) => ids.length > 0));
        assert.deepEqual(await received(now, source), expected(false));
        assert.deepEqual(await received(all, source), expected(true));
    });

    it('merge several sources, each under its own condition or the common one, beside pushes', async () => {
        const [a, b] = [await queue(), await queue()];
        const reader = await queue({ from: [a, { queue: b, where: [['data.n', '<', 0]] }], where: `data.n > 0 and queue = '${a}'` });
        await push(a, ['a+', { n: 1 }, 'x'], ['a-', { n: -1 }, 'x']);
        await push(b, ['b+', { n: 1 }, 'y'], ['b-', { n: -1 }, 'y']);
        await push(reader, ['own', {}, 'z']);
        assert.deepEqual(await received(reader, a, b), { x: ['a+'], y: ['b-'], z: ['own'] });
    });

    it('pass along a chain', async () => {
        const first = await queue();
        const second = await queue({ from: first, where: 'data.n > 1' });
        const third = await queue({ from: second, where: 'data.n < 3' });
        await push(first, ['1', { n: 1 }], ['2', { n: 2 }], ['3', { n: 3 }]);
        await caughtUp(c.queen, first, second);
        assert.deepEqual(await received(third, second), { Default: ['2'] });
    });

    it('go to the partition that partitionBy names, and otherwise keep that of the source', async () => {
        const source = await queue();
        const byData = await queue({ from: source, partitionBy: 'data.to.0' });
        const byHeader = await queue({ from: source, partitionBy: 'headers.Region' });
        const values = ['x', 7, 'x', '', null, true, {}, 'y'.repeat(513), 'a\u0000b', '__QUEEN_JOBS__'];
        await push(source, ...values.map((value, i) => [`${i}`, { to: [value] }, 'own']));
        await c.queen.pushItems([{ queue: source, partition: 'own', transactionId: 'h', payload: {}, headers: { region: 'eu' } }]);
        assert.deepEqual(await received(byData, source), { x: ['0', '2'], 7: ['1'], Default: ['9'], own: ['3', '4', '5', '6', '7', '8', 'h'] });
        assert.deepEqual(await received(byHeader, source), { eu: ['h'], own: values.map((_, i) => `${i}`) });
    });

    it('are parallel jobs with their own retries in a job queue', async () => {
        const events = await queue();
        const mails = await queue({ from: events, profile: 'jobs', retryDelay: 0 });
        const ordered = await queue({ from: events, profile: 'jobs', partitionBy: 'same' });
        await push(events, ['1', {}, 'customer'], ['2', {}, 'customer']);
        await caughtUp(c.queen, events, mails);
        const [one] = (await c.queen.pop(mails, { batch: 1 })).json.messages, [two] = (await c.queen.pop(mails, { batch: 1 })).json.messages;
        assert.deepEqual([one, two].map((job) => [job.transactionId, job.partition]), [['1', 'Default'], ['2', 'Default']]);
        assert.equal((await c.queen.ack(ackOf(one, 'failed'))).json[0].success, true);
        assert.equal((await c.queen.ack(ackOf(two, 'completed'))).json[0].success, true);
        await c.queen.take(mails, ['1'], { batch: 1 }, { waitMs: 30000 });
        assert.deepEqual(await received(ordered, events), { customer: ['1', '2'] });
    });

    it('are dropped by the dedup window of a reader with dedupBy transactionId, and only by that', async () => {
        const source = await queue();
        const merged = { from: source, partitionBy: 'data.to', dedupBy: 'transactionId' };
        const dedups = await queue(merged), keeps = await queue({ ...merged, dedupWindowSeconds: 0 });
        await push(source, ['same', { to: 'x' }, 'a'], ['same', { to: 'x' }, 'b']);
        await caughtUp(c.queen, source, dedups);
        await caughtUp(c.queen, source, keeps);
        await push(source, ['before', { to: 'x' }, 'c'], ['same', { to: 'x' }, 'c'], ['after', { to: 'x' }, 'c'], ['same', { to: 'y' }, 'd']);
        assert.deepEqual(await received(dedups, source), { x: ['same', 'before', 'after'], y: ['same'] });
        await caughtUp(c.queen, source, keeps);
        const delivered = [];
        while (delivered.length < 6) {
            const { messages } = (await c.queen.pop(keeps, { batch: 1 })).json;
            assert.equal((await c.queen.ack(ackOf(messages[0], 'completed'))).json[0].success, true);
            delivered.push(...messages);
        }
        assert.deepEqual(idsByPartition(delivered), { x: ['same', 'same', 'before', 'same', 'after'], y: ['same'] });
        await c.queen.nothing(keeps);
    });

    it('follow a changed condition from where the reader stands', async () => {
        const source = await queue();
        const reader = await queue({ from: source, where: 'data.n = 1', start: 'all', dedupWindowSeconds: 0 });
        await push(source, ['a1', { n: 1 }], ['a2', { n: 2 }]);
        await caughtUp(c.queen, source, reader);
        await c.queen.configure(reader, { from: source, where: 'data.n = 2', start: 'all' });
        await push(source, ['b1', { n: 1 }], ['b2', { n: 2 }]);
        assert.deepEqual(await received(reader, source), { Default: ['a1', 'b2'] });
    });

    it('wait while the place is paused, also through a repeated configure, and come again after a seek', async () => {
        const source = await queue();
        const options = { from: source, dedupWindowSeconds: 0 };
        const reader = await queue(options), witness = await queue({ from: source });
        await place(reader, source, 'pause');
        await push(source, ['1']);
        await caughtUp(c.queen, source, witness);
        await c.queen.configure(reader, options);
        assert.equal(await lagOf(c.queen, source, reader), 1);
        await place(reader, source, 'resume');
        assert.deepEqual(await received(reader, source), { Default: ['1'] });
        await place(reader, source, 'seek', { timestamp: '2000-01-01T00:00:00Z' });
        assert.deepEqual(await received(reader, source), { Default: ['1'] });
    });

    it('end with from=null, and what has arrived stays', async () => {
        const source = await queue();
        const reader = await queue({ from: source }), witness = await queue({ from: source });
        await push(source, ['kept']);
        await caughtUp(c.queen, source, reader);
        await c.queen.configure(reader, { from: null });
        await push(source, ['missed']);
        await caughtUp(c.queen, source, witness);
        await c.queen.configure(reader, { from: source });
        await push(source, ['again']);
        assert.deepEqual(await received(reader, source), { Default: ['kept', 'again'] });
    });

    it('include messages that come from a transaction, a delayed push and SQL', async () => {
        const source = await queue();
        const reader = await queue({ from: source });
        await c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [{ queue: source, partition: 'a', transactionId: 't', payload: 1 }] }] });
        await c.queen.pushItems([{ queue: source, partition: 'b', transactionId: 'd', payload: 1, delaySeconds: 1 }]);
        await c.instance.psql(`select queen.push('${source}', 'c', '1'::jsonb, 's')`);
        const messages = [];
        await until(async () => messages.push(...await drain(c.queen, reader)) >= 3, 'three copies arrive');
        assert.deepEqual(idsByPartition(messages), { a: ['t'], b: ['d'], c: ['s'] });
    });

    for (const options of [{ delayedProcessing: 1 }, { windowBuffer: 1 }, { maxConcurrency: 1 }, { rateLimit: { messages: 2, perSeconds: 1 } }]) {
        it(`all arrive from a source with ${Object.keys(options)}`, async () => {
            const source = await queue(options);
            const reader = await queue({ from: source });
            await push(source, ['1', {}, 'a'], ['2', {}, 'a'], ['3', {}, 'b']);
            assert.deepEqual(await received(reader, source), { a: ['1', '2'], b: ['3'] });
        });
    }

    it('reach a reader whose name has the greatest length', async () => {
        const source = await queue();
        const [one, two] = ['1', '2'].map((end) => unique().padEnd(511, 'x') + end);
        for (const reader of [one, two]) await c.queen.configure(reader, { from: source });
        await push(source, ['1']);
        for (const reader of [one, two]) await c.queen.take(reader, ['1'], {}, { waitMs: 30000 });
    });
});
