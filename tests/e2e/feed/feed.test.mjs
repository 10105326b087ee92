// POST /api/v1/feed: its order, pages, filters and waits.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { feedEntries, feedPage, idsOf, pushTogether } from '../../lib/feed.mjs';
import { assertError, TIME, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen({ workers: 2 });
const page = (body) => feedPage(c.queen, body);
const entries = (body) => feedEntries(c.queen, body);
const ids = async (body) => idsOf(await entries(body));
const item = (queue, partition, transactionId, more) => ({ queue, partition, transactionId, payload: { t: transactionId }, ...more });

describe('the feed', () => {
    it('has the messages from before its first call, with all their fields', async () => {
        const queue = unique();
        await c.queen.pushItems([item(queue, 'P', 'a', { headers: { h: '1' } })]);
        await c.queen.push(`${queue}.2`, ['b']);
        await c.queen.push(queue, ['c'], 'P');
        const read = await page({ from: 'earliest', queues: [`${queue}*`] });
        const [message] = (await c.queen.take(queue, ['a', 'c'], { batch: 10 })).messages;
        assert.equal(idsOf(read.entries), 'a b c');
        assert.deepEqual(read.entries[0], {
            kind: 'push', position: read.applied - 2, queue, partition: 'P', partitionId: message.partitionId, offset: 0, id: message.id,
            transactionId: 'a', payload: { t: 'a' }, ts: message.createdAt, headers: { h: '1' },
        });
        assert.equal('headers' in read.entries[1], false);
        assert.deepEqual([read.next, read.caughtUp, read.mayHaveLost], [read.applied + 1, true, []]);
        assert.ok(Number.isSafeInteger(read.next));
        assert.match(read.resolvedTs, TIME);
        assert.ok(read.resolvedTs >= read.entries[2].ts);
    });

    it('starts after every earlier push by default', async () => {
        const queue = unique();
        await c.queen.push(queue, ['old']);
        const now = await page({});
        assert.deepEqual([now.entries, now.caughtUp, now.next], [[], true, now.applied + 1]);
        await c.queen.push(queue, ['new']);
        assert.equal(await ids({ from: String(now.next) }), 'new');
    });

    it('starts at a time that is sent alone', async () => {
        const queues = [unique()];
        for (const id of 'abc') await c.queen.push(queues[0], [id]);
        const all = await page({ since: '2020-01-01', queues });
        assert.equal(idsOf(all.entries), 'a b c');
        assert.equal(idsOf((await page({ since: all.entries[1].ts, queues })).entries), 'b c');
        for (const start of [{ since: '2020-01-01', from: 'now' }, { since: '2999-01-01' }, { since: null }]) {
            const read = await page({ ...start, queues });
            assert.deepEqual([read.entries, read.caughtUp], [[], true]);
        }
    });

    it('gives a transaction one position, and a page whole positions', async () => {
        const [first, second] = [unique('a'), unique('b')];
        const { next: from } = await page({});
        await pushTogether(c.queen, [item(second, 'p', 'c'), item(first, 'p', 'a'), item(first, 'p', 'b')]);
        await c.queen.push(first, ['d'], 'p');
        for (const limit of [{ maxRecords: 1 }, { maxBytes: 1 }]) {
            const read = await page({ from, ...limit });
            assert.deepEqual(read.entries.map((e) => [e.transactionId, e.position]), [['a', from], ['b', from], ['c', from]]);
            assert.deepEqual([read.next, read.caughtUp, read.resolvedTs], [from + 1, false, read.entries[0].ts]);
        }
    });

    it('filters by queue, namespace, partition, time, condition and shard', async () => {
        const queue = unique();
        await c.queen.configure(`${queue}_b`, {}, { namespace: `n${queue}` });
        const { next: from } = await page({});
        await c.queen.push(`${queue}.a`, ['1', '2'], 'a');
        await c.queen.push(`${queue}_b`, ['3'], 'b');
        await c.queen.push(`${queue}.cc`, ['4'], 'é');
        const all = await entries({ from });
        const many = Array.from({ length: 256 }, (_, n) => String(n + 4));
        // FNV-1a gives 3826002220 for a, 3876335077 for b and 513665217 for é.
        for (const [filter, expected] of [
            [{ queues: [`${queue}?a`, 'unknown'] }, '1 2'], [{ queues: [`${queue}_*`] }, '3'], [{ queues: ['%'] }, ''],
            [{ namespace: `n${queue}` }, '3'], [{ partitions: ['b', 'é'] }, '3 4'], [{ partitions: [], queues: [], kinds: ['push'] }, '1 2 3 4'],
            [{ since: all[2].ts }, '3 4'], [{ where: "data.t != '1' and partition = 'a'" }, '2'], [{ where: 'offset > 0' }, '2'],
            [{ where: [{ field: 'position', op: '=', value: all[2].position }] }, '3'], [{ where: [['transactionId', 'in', many]] }, '4'],
            [{ shard: { count: 1000, index: 220 } }, '1 2'], [{ shard: { count: 1000, index: 217 } }, '4'],
            [{ shard: { count: 1000, index: 77, queues: [`${queue}.a`] } }, '3 4'],
        ]) {
            const read = await page({ from, ...filter });
            assert.deepEqual([idsOf(read.entries), read.next], [expected, read.applied + 1], JSON.stringify(filter));
        }
    });

    it('refuses wrong input, and a position that it has not given', async () => {
        for (const [body, pattern] of [
            [{ from: -1 }, /from must be a position/], [{ from: 'latest' }, /from must be a position/], [{ colour: 1 }, /unknown field "colour"/],
            [{ queues: 'a' }, /queues/], [{ queues: [null] }, /queues/], [{ queues: Array(257).fill('a') }, /256/], [{ partitions: Array(1001).fill('a') }, /1000/],
            [{ kinds: ['ack'] }, /kinds/], [{ since: 'soon' }, /since/], [{ maxRecords: -1 }, /maxRecords/], [{ where: 'size > 1' }, /where/],
            [{ where: "offset = '1'" }, /must be a number/], [{ shard: { count: 2, index: 2 } }, /shard.index/], [{ shard: { count: 4097, index: 0 } }, /shard.count/],
            [{ shard: { count: 2 } }, /shard/],
        ]) {
            const answer = await c.queen.post('/api/v1/feed', body);
            assertError(answer, 400, pattern);
            assert.equal(answer.json.code, undefined);
        }
        const { applied } = await page({});
        for (const from of [applied + 2, applied + 2 ** 20, 999])
            assertError(await c.queen.post('/api/v1/feed', { from }), 400, new RegExp(`from is ${from}, which the feed has not given`));
        const far = await c.queen.post('/api/v1/feed', { from: applied + 2 ** 21 });
        assert.deepEqual([far.status, far.json.code], [503, 'feed_position_ahead']);
    });

    it('waits for a match without a connection, also in a queue that is created meanwhile', async () => {
        const queue = unique();
        const { next: from } = await page({});
        const waits = Array.from({ length: 30 }, (_, n) => page({ from, queues: [n % 2 ? queue : `${queue}*`], where: "data.t = 'hit'", maxWaitMs: 30000 }));
        await quiet(c.instance);
        await c.queen.push(queue, ['miss']);
        await quiet(c.instance);
        await c.queen.push(queue, ['hit']);
        for (const read of await Promise.all(waits)) assert.equal(idsOf(read.entries), 'hit');
    });

    it('moves resolvedTs on a quiet feed, and stamps later messages after it', async () => {
        const queue = unique();
        const first = await page({});
        const later = await until(async () => {
            const read = await page({ from: first.next, maxWaitMs: 50 });
            return read.resolvedTs > first.resolvedTs && read;
        }, 'resolvedTs moves');
        await c.queen.push(queue, ['a']);
        assert.ok((await entries({ from: later.next }))[0].ts > later.resolvedTs);
    });

    it('has jobs, fired timers and the copies of a reading queue, but no ephemeral messages', async () => {
        const queue = unique();
        const { next: from } = await page({});
        await c.queen.configure(queue, { profile: 'jobs' });
        await c.queen.configure(`${queue}.timed`);
        await c.queen.configure(`${queue}.reader`, { from: [`${queue}.timed`] });
        assert.equal((await c.queen.post('/api/v1/ephemeral/push', { queue: `${queue}.e`, messages: [{ payload: 1 }] })).status, 201);
        await c.queen.push(queue, ['job']);
        await c.queen.pushItems([item(`${queue}.timed`, 'p', 'timer', { delaySeconds: 1 })]);
        const found = await until(async () => {
            const read = await entries({ from });
            return read.length >= 3 && read;
        }, 'the copy and the timer arrive');
        assert.deepEqual(found.map((e) => `${e.queue.slice(queue.length)} ${e.partition} ${e.transactionId}`).sort(),
            [' Default job', '.reader p timer', '.timed p timer']);
    });

    it('serves a position that is larger than any limit, and cuts the page after it', async () => {
        const queue = unique();
        const { next: from } = await page({});
        const text = randomBytes(1 << 20).toString('hex');
        await pushTogether(c.queen, [...'abc'].map((id) => item(queue, id, id, { payload: text })));
        await c.queen.push(queue, ['d']);
        const read = await page({ from });
        assert.deepEqual([idsOf(read.entries), read.caughtUp, read.entries[2].payload === text], ['a b c', false, true]);
    });
});
