// Many dead letters at once: the true count, reasons, and bulk replay to all groups.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters, manyDeadLetters, upTo } from '../../lib/dead_letters.mjs';
import { replaceLetterPayloads } from '../../lib/internals/letters.mjs';
import { assertError, Batch, unique, useQueen } from '../../lib/queen.mjs';

describe('dead letters in bulk', { concurrency: 4 }, () => {
    const c = useQueen();
    const send = (body, search = '') => c.queen.post(`/api/v1/dlq/replay${search}`, body);
    const replay = async (body) => {
        const answer = await send({ onlyFailedGroup: false, ...body });
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    };
    const count = async (filters) => (await c.queen.dlq({ ...filters, limit: 1, count: true })).json.total;
    const pop = async (queue, partition = 'Default') =>
        new Batch(c.queen, (await c.queen.popPartition(queue, partition, { consumerGroup: 'g', batch: 1000 })).json);

    it('counts all matches only with count=true', async () => {
        const queue = unique();
        await manyDeadLetters(c.queen, queue, 500);
        assert.equal((await c.queen.dlq({ queue, limit: 1 })).json.total, 1);
        assert.deepEqual([await count({ queue }), await count({ queue, offset: 900 }), await count({ queue, partition: 'x' })], [500, 500, 0]);
    });

    it('groups by reason, and each reason works as a filter', async () => {
        const queue = unique();
        const errors = { a: 'timeout\n at one', b: 'timeout\r\n at two', c: '😀'.repeat(300), d: ' ' };
        await deadLetters(c.queen, queue, Object.keys(errors), { reason: (id) => errors[id] });
        const { total, deadLetters: letters, reasons } = (await c.queen.get(`/api/v1/dlq/reasons?queue=${queue}`)).json;
        assert.deepEqual([total, letters, reasons[0].reason, reasons[0].count], [3, 4, 'timeout', 2]);
        for (const entry of reasons) assert.equal(await count({ queue, reason: entry.reason }), entry.count);
        assert.equal((await c.queen.request('DELETE', `/api/v1/dlq?queue=${queue}&reason=timeout`)).json.deleted, 2);
        assert.equal((await replay({ queue, reason: reasons[1].reason })).replayed, 1);
    });

    it('tells apart errors whose text begins after a line break', async () => {
        const queue = unique(), errors = { a: '\ndisk full', b: '\r\n no route\nmore', c: 'Error: \nbad call', d: 'Error: \nbad key' };
        await deadLetters(c.queen, queue, Object.keys(errors), { reason: (id) => errors[id] });
        const { reasons } = (await c.queen.get(`/api/v1/dlq/reasons?queue=${queue}`)).json;
        assert.deepEqual(reasons.map(({ reason }) => reason).sort(), ['Error: bad call', 'Error: bad key', 'disk full', 'no route']);
        assert.deepEqual((await c.queen.dlq({ queue, reason: 'disk full' })).json.messages.map(({ errorMessage }) => errorMessage), [errors.a]);
    });

    it('groups by cause on request, and lists, replays and purges exactly one cause', async () => {
        const queue = unique(), long = ' was declined'.repeat(12);
        const errors = { a: `card 7${long}`, b: 'no answer in 30 s', c: `card 47110815${long}`, d: 'no answer in 2.5 s', e: 'no answer in 30 s', f: 'no answer' };
        await deadLetters(c.queen, queue, Object.keys(errors), { reason: (id) => errors[id] });
        const report = (more) => c.queen.get(`/api/v1/dlq/reasons?queue=${queue}${more}`);
        assert.equal((await report('')).json.total, 5);
        assert.match((await report('&groupBy=case')).json.error, /reason or cause/);
        const { reasons } = (await report('&groupBy=cause')).json, [silent, declined] = reasons.map(({ cause }) => cause);
        assert.deepEqual(reasons.map((row) => [row.count, row.variants]), [[3, 2], [2, 2], [1, 1]]);
        assert.equal(silent, 'no answer in <*> s');
        for (const { cause, count: letters } of reasons) {
            for (const more of [{}, { consumerGroup: 'g' }, { partition: 'Default' }]) assert.equal(await count({ queue, cause, ...more }), letters);
        }
        assert.equal((await c.queen.dlq({ queue, cause: declined })).json.messages.length, 2);
        const first = await replay({ queue, cause: silent, limit: 2 }), last = await replay({ queue, cause: silent, startAt: first.next });
        assert.deepEqual([first.remaining, typeof first.next, last.replayed, last.remaining, last.next], [1, 'string', 1, 0, undefined]);
        assert.match((await c.queen.post('/api/v1/dlq/replay', { queue, startAt: 7 })).json.error, /startAt must be/);
        assert.deepEqual((await pop(queue)).messages.map((m) => m.data.t), ['b', 'd', 'e']);
        assert.equal((await c.queen.request('DELETE', `/api/v1/dlq?queue=${queue}&cause=${encodeURIComponent(declined)}`)).json.deleted, 2);
        assert.deepEqual((await report('')).json.reasons.map(({ reason }) => reason), ['no answer']);
    });

    it('replays in steps into the original partitions, after a dry run that changes nothing', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a', 'b', 'c'], { partition: 'p' });
        await deadLetters(c.queen, queue, ['x', 'y'], { partition: 'r' });
        const dry = await replay({ queue, dryRun: true });
        assert.deepEqual([dry.replayed, dry.remaining, dry.groups], [0, 5, ['g']]);
        assert.match(dry.note, /Every consumer group/);
        for (const expected of [[4, 1], [1, 0], [0, 0]]) {
            const step = await replay({ queue, limit: 4 });
            assert.deepEqual([step.replayed, step.remaining], expected);
        }
        assert.deepEqual((await pop(queue, 'p')).messages.map((m) => m.data.t), ['a', 'b', 'c']);
        assert.deepEqual((await pop(queue, 'r')).messages.map((m) => m.data.t), ['x', 'y']);
    });

    it('stores each message once and in order when replays race', async () => {
        const queue = unique();
        await manyDeadLetters(c.queen, queue, 300);
        const steps = await Promise.all(upTo(8).map(() => replay({ queue, limit: 50 })));
        assert.equal(steps.reduce((sum, step) => sum + step.replayed, 0), 300);
        assert.deepEqual((await pop(queue)).messages.map((m) => m.data), upTo(300));
    });

    it('does not replay a message that failed again after the returned time', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        const { to } = await replay({ queue });
        const batch = await pop(queue);
        await batch.ack([[batch.messages[0].transactionId, 'dlq']]);
        assert.equal((await replay({ queue, to })).replayed, 0);
        assert.equal(await count({ queue }), 1);
    });

    it('bounds a step by size, and keeps dead letters that have no payload', async () => {
        const queue = unique();
        await manyDeadLetters(c.queen, queue, 4);
        await replaceLetterPayloads(c.instance, queue, { from: 2, digits: 3 << 20 });
        const step = await replay({ queue });
        assert.deepEqual([step.replayed, step.remaining, step.unreadable], [2, 1, 1]);
    });

    it('refuses what it does not understand, and replays nothing', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        assertError(await send({}), 400, /queue is required/);
        assertError(await send([]), 400, /object/);
        assertError(await send({ queue, dry_run: true }), 400, /dry_run/);
        assertError(await send({ queue }, '?dryRun=true'), 400, /body/);
        assertError(await send({ queue, from: 'soon' }), 400, /from/);
        assertError(await send({ queue: unique() }), 404);
        assert.equal(await count({ queue }), 1);
    });
});
