// Reads without a lease: fetch, fetch/offsets and partitions/changed.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { STOP_FETCH_RECORD_READS, STOP_FETCH_RECORD_WRITES } from '../../lib/internals/fetches.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { caller } from '../../lib/tenant_routes.mjs';

const c = useQueen();
const post = (route, entries, more) => caller(c.queen).ok('POST', `/api/v1/${route}`, { entries, ...more });
const read = async (...request) => (await post('fetch', ...request)).entries;
const ids = (entry) => entry.records.map((r) => r.transactionId).join('');

/* A queue with the segments abc and de. */
async function filled() {
    const queue = unique();
    for (const segment of ['abc', 'de']) await c.queen.push(queue, [...segment]);
    return queue;
}

describe('fetch', () => {
    it('reads from any offset and consumes nothing', async () => {
        const queue = await filled();
        const entries = await read([1, 4, 5].map((offset) => ({ queue, offset })));
        assert.deepEqual(entries.map(ids), ['bcde', 'e', '']);
        const { messages } = await c.queen.take(queue, [...'abcde'], { batch: 10 });
        assert.deepEqual(entries[1], {
            queue, partition: 'Default', highWatermark: 5, logStartOffset: 0, nextOffset: 5, hasMore: false, partitionId: messages[4].partitionId,
            records: [{ offset: 4, transactionId: 'e', payload: { t: 'e' }, ts: messages[4].createdAt }],
        });
    });

    it('does not depend on recording that the queue has a reader', async () => {
        const queue = await filled();
        for (const lock of [STOP_FETCH_RECORD_WRITES, STOP_FETCH_RECORD_READS]) {
            const release = await hold(c.instance, lock);
            assert.deepEqual((await read([{ queue, offset: 0 }]).finally(release)).map(ids), ['abcde']);
        }
    });

    it('returns headers and the exact payload, and takes a number as the partition', async () => {
        const queue = unique();
        await c.queen.post('/api/v1/push', `{"items":[{"queue":"${queue}","partition":"7","payload":[1.10,"\\u0000"],"headers":{"a":"b"}}]}`);
        const answer = await c.queen.post('/api/v1/fetch', { entries: [{ queue, partition: 7, offset: 0 }] });
        assert.ok(answer.text.includes('"payload":[1.10,"\\u0000"]'), answer.text);
        assert.deepEqual(answer.json.entries[0].records[0].headers, { a: 'b' });
    });

    it('reports an error per entry, with the bounds', async () => {
        const queue = await filled();
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        const entries = await read([{ queue, offset: 0 }, { queue, offset: 6 }, { queue, partition: 'new', offset: 0 }, { queue: unique(), offset: 0 }]);
        assert.deepEqual(entries.map((e) => [e.error, e.logStartOffset, e.highWatermark]),
            [['OFFSET_OUT_OF_RANGE', 5, 5], ['OFFSET_OUT_OF_RANGE', 5, 5], [undefined, 0, 0], ['UNKNOWN_TOPIC_OR_PARTITION', 0, 0]]);
    });

    it('keeps to the byte limits of the call and of an entry', async () => {
        const entry = { queue: await filled(), offset: 0 };
        assert.deepEqual((await read([entry, entry, entry], { maxBytes: 6 * 9 + 1 })).map(ids), ['abcde', 'ab', '']);
        assert.deepEqual((await read([{ ...entry, maxBytes: 1 }, entry])).map(ids), ['abc', 'abcde']);
    });

    it('waits for minBytes, or until its time is up', async () => {
        const entry = { queue: await filled(), offset: 4 };
        assert.deepEqual((await read([entry], { minBytes: 10, maxWaitMs: 50 })).map(ids), ['e']);
        const waiting = read([entry], { minBytes: 10, maxWaitMs: 30000 });
        await quiet(c.instance);
        await c.queen.push(entry.queue, ['f']);
        assert.deepEqual((await waiting).map(ids), ['ef']);
    });

    it('fails on a damaged segment instead of skipping it', async () => {
        const queue = await filled();
        const { partitionId } = await c.queen.take(queue, ['a'], { batch: 1 });
        await damageSegments(c.instance, { partitionId }, [3]);
        assertError(await c.queen.post('/api/v1/fetch', { entries: [{ queue, offset: 0 }] }), 500, /entry 0: offset 3/);
        await c.queen.delete(queue);
    });

    it('finds the offset at a time', async () => {
        const queue = await filled();
        const [{ records }] = await read([{ queue, offset: 0 }]);
        const { entries } = await post('fetch/offsets', [0, 9e9, records[3].ts, Date.now() + 1e6].map((timestamp) => ({ queue, timestamp })));
        assert.deepEqual(entries.map((e) => [e.offset, e.ts]), [[0, records[0].ts], [0, records[0].ts], [3, records[3].ts], [null, null]]);
        assert.equal((await post('fetch/offsets', [{ queue: unique(), timestamp: 0 }])).entries[0].error, 'UNKNOWN_TOPIC_OR_PARTITION');
    });

    it('refuses bad entries', async () => {
        for (const [route, entry, text] of [['fetch', { offset: -1 }, /negative offset/], ['fetch/offsets', {}, /timestamp/], ['partitions/changed', { since: 'x' }, /since/]]) {
            const send = (entries) => c.queen.post(`/api/v1/${route}`, { entries });
            assertError(await send([{ queue: 'q', ...entry }]), 400, text);
            assertError(await send([{ offset: 0, timestamp: 0 }]), 400, /queue/);
            assertError(await send(Array(1025).fill({})), 400, /1024/);
            assert.deepEqual((await send([])).json.entries, []);
        }
    });
});

describe('partitions/changed', () => {
    async function changed(entry) {
        const { safeTime, entries: [page] } = await post('partitions/changed', [entry]);
        return { ...page, safeTime, names: page.partitions.map((p) => p.name).join('') };
    }

    it('gives the id of each partition, which is new after a deletion', async () => {
        const queue = unique(), ids = [];
        for (let round = 0; round < 2; round++) {
            await c.queen.push(queue, ['1']);
            ids.push((await changed({ queue })).partitions[0].id);
            assert.equal(ids[round], (await c.queen.take(queue, ['1'])).partitionId);
            await c.queen.request('DELETE', `/api/v1/resources/queues/${queue}`);
        }
        assert.notEqual(ids[0], ids[1]);
    });

    it('pages by name, and reports a write between two pages in the next round', async () => {
        const queue = unique();
        for (const partition of 'abc') await c.queen.push(queue, ['1'], partition);
        const first = await changed({ queue, limit: 2 });
        await c.queen.push(queue, ['2'], 'a');
        const second = await changed({ queue, limit: 2, after: first.next });
        assert.deepEqual([first.names, second.names, second.next], ['ab', 'c', null]);
        const [a] = (await changed({ queue, since: second.safeTime })).partitions;
        assert.deepEqual([a.name, a.lastOffset, a.logStart], ['a', 1, 0]);
        assert.equal((await changed({ queue, since: a.lastWriteAt })).names, 'a');
        for (const after of ['x', '7b7d', 'ff']) assert.equal((await changed({ queue, after })).error, 'BAD_CURSOR');
        assert.equal((await changed({ queue: unique() })).error, 'UNKNOWN_TOPIC_OR_PARTITION');
    });

    it('keeps safeTime before a write that has not committed', async () => {
        const queue = await filled();
        const { partitionId, leaseId } = await c.queen.take(queue, ['a'], { batch: 1 });
        const release = await hold(c.instance, lockCursorsSql({ partitionId }));
        const commit = c.queen.post('/api/v1/transaction', { operations: [
            { type: 'push', items: [{ queue, payload: 1 }] }, { type: 'ack', transactionId: 'a', partitionId, leaseId }] });
        const { safeTime } = await blocked(c.instance, 1).then(() => changed({ queue })).finally(release);
        await commit;
        assert.equal((await changed({ queue, since: safeTime })).partitions[0].lastOffset, 5);
    });
});
