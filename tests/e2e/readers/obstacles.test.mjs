// A reader that cannot copy falls behind and skips nothing, while its source and other readers go on.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { lastObstacle } from '../../lib/internals/readers.mjs';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { beforeWrites, watchCursorMoves, watchLeases, WRITES } from '../../lib/internals/write_hooks.mjs';
import { sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, idsByPartition, lagOf, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

const numbered = (count, partition) => Array.from({ length: count }, (_, i) => [`${i}`, {}, partition]);

describe('a reading queue', () => {
    const c = useQueen({ workers: 1 });
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    const meets = (reader, pattern) => until(async () => pattern.test(await lastObstacle(c.instance, reader)), `${reader} meets ${pattern}`);
    const place = async (reader, source, action, body = {}) =>
        assert.equal((await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, body)).status, 200);

    it('that is full takes more as it is consumed, and never more than its maxSize', async () => {
        const source = await queue();
        const reader = await queue({ from: source, maxSize: 4 });
        await push(source, ...numbered(10));
        await meets(reader, /^full$/);
        assert.equal(await lagOf(c.queen, source, reader), 6);
        const ids = [];
        while (ids.length < 10) {
            const { messages } = (await c.queen.pop(reader, { batch: 10, autoAck: true, wait: true, timeout: 30000 })).json;
            assert.ok(messages.length <= 4);
            ids.push(...messages.map((copy) => copy.transactionId));
        }
        assert.deepEqual(ids, numbered(10).map(([id]) => id));
    });

    it('that is nearly full passes any number of other messages in one claim', async () => {
        const source = await queue();
        await push(source, ...numbered(500, 'a'), ['first', { match: true }, 'a'], ['second', { match: true }, 'a']);
        const moves = await watchCursorMoves(c.instance);
        const reader = await queue({ from: source, start: 'all', where: 'data.match = true', maxSize: 1 });
        await meets(reader, /^full$/);
        assert.deepEqual(await moves(), [500]);
        await (await c.queen.take(reader, ['first'])).complete();
        await c.queen.take(reader, ['second'], {}, { waitMs: 30000 });
    });

    it('that is full claims little more than it can take', async () => {
        const source = await queue();
        await push(source, ...Array.from({ length: 200 }, (_, i) => [`${i}`, {}, `p${i}`]));
        const leases = await watchLeases(c.instance, source);
        const reader = await queue({ from: source, start: 'all', maxSize: 2 });
        let taken = 0;
        await until(async () => (taken += (await drain(c.queen, reader)).length) >= 12, 'twelve copies');
        assert.ok(await leases() <= 200 + 4 * (taken + 2), `${await leases()} leases for ${taken} copies`);
    });

    it('is known to be full as soon as a claim does not fit', async () => {
        const source = await queue({ rateLimit: { messages: 3, perSeconds: 3600 } }); // allows no second claim
        await push(source, ...numbered(3));
        await meets(await queue({ from: source, start: 'all', maxSize: 1 }), /^full$/);
    });

    it('does not fill a source with a maxSize, which still counts for other groups', async () => {
        const source = await queue({ maxSize: 5 });
        const reader = await queue({ from: source });
        const pushFour = async () => (await c.queen.pushItems(numbered(4).map(() => ({ queue: source, payload: {} })))).status;
        await place(reader, source, 'pause');
        assert.deepEqual([await pushFour(), await pushFour()], [201, 201]);
        assert.equal((await drain(c.queen, source, { consumerGroup: 'g' })).length, 8);
        assert.deepEqual([await pushFour(), await pushFour()], [201, 429]);
        await place(reader, source, 'resume');
        assert.equal((await copies(c.queen, reader, source)).length, 12);
    });

    it('whose writes fail copies everything once they work again', async () => {
        const source = await queue(), partition = unique();
        const reader = await queue({ from: source, partitionBy: 'data.to' }), other = await queue({ from: source });
        const repair = await beforeWrites(c.instance, [WRITES.partition(partition)], "raise exception 'refused by the test'");
        await push(source, ['1', { to: partition }], ['2', { to: partition }]);
        await meets(reader, /^write_failed: .*refused by the test/);
        assert.equal((await copies(c.queen, other, source)).length, 2);
        assert.equal(await lagOf(c.queen, source, reader), 2);
        await repair();
        assert.deepEqual(idsByPartition(await copies(c.queen, reader, source)), { [partition]: ['1', '2'] });
    });

    it('whose partition stays locked lets other readers through', async () => {
        const source = await queue();
        const locked = await queue({ from: source }), other = await queue({ from: source });
        await push(locked, ['own']);
        const release = await hold(c.instance, lockPartitionsSql(locked));
        try {
            await push(source, ['1']);
            await meets(locked, /^write_failed: .*lock/);
            await push(source, ['2']);
            assert.equal((await copies(c.queen, other, source)).length, 2);
        } finally {
            await release();
        }
        assert.deepEqual(idsByPartition(await copies(c.queen, locked, source)), { Default: ['own', '1', '2'] });
    });

    it('stops before a damaged segment, copies the other partitions, and goes on after a seek', async () => {
        const source = await queue();
        for (const id of ['0', '1', '2']) await push(source, [id, {}, 'bad']);
        await damageSegments(c.instance, source, [1]);
        await push(source, ['x', {}, 'good']);
        const reader = await queue({ from: source, start: 'all' });
        await meets(reader, /^unreadable: offset 1: .*partition "bad"/);
        await push(source, ['y', {}, 'good']);
        await until(async () => await lagOf(c.queen, source, reader) === 2, 'the other partition is copied');
        assert.deepEqual(idsByPartition(await drain(c.queen, reader)), { bad: ['0'], good: ['x', 'y'] });
        await place(reader, source, 'partitions/bad/seek', { offset: 2 });
        assert.deepEqual(idsByPartition(await copies(c.queen, reader, source)), { bad: ['2'] });
    });

    it('keeps its pace beside a damaged partition that fills a claim', async () => {
        const source = await queue();
        await push(source, ...numbered(1000, 'bad'));
        await damageSegments(c.instance, source, [0]);
        // With a rest after each claim of the damaged partition, these would take 50 s.
        for (let i = 0; i < 10; i++) await push(source, ...numbered(5000, 'good').map(([id, ...rest]) => [`${i}-${id}`, ...rest]));
        const reader = await queue({ from: source, start: 'all', where: 'data.match exists' });
        await until(async () => await lagOf(c.queen, source, reader) === 1000, 'the other partition is read');
        await c.queen.request('DELETE', `/api/v1/resources/queues/${reader}`);
    });

    it('waits during push maintenance', async () => {
        const source = await queue();
        await push(source, ['1']);
        const maintain = async (enabled) => assert.equal((await c.queen.post('/api/v1/system/maintenance', { enabled })).status, 200);
        await maintain(true);
        const reader = await queue({ from: source, start: 'all' });
        const looks = async () => (await c.queen.servedCounters()).keeper_looks, first = await looks();
        await until(async () => await looks() >= first + 3, 'the keeper has had its turns');
        assert.equal(await lagOf(c.queen, source, reader), 1);
        await maintain(false);
        assert.equal((await copies(c.queen, reader, source)).length, 1);
    });
});

describe('a keeper that looks only once a minute', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });
    let source, reader;
    before(async () => {
        source = await newQueue(c.queen);
        await pushEvents(c.queen, source, [['first']]);
    });

    it('is woken by a new reader', async () => {
        reader = await newQueue(c.queen, { from: source, start: 'all' });
        await (await c.queen.take(reader, ['first'], {}, { waitMs: 25000 })).complete();
    });

    it('is woken by a push to a source that it has seen', async () => {
        for (const id of ['1', '2', '3']) {
            await sleep(200); // a round follows the one that has copied, and would find the message without a wake-up
            await pushEvents(c.queen, source, [[id]]);
            await (await c.queen.take(reader, [id], {}, { waitMs: 25000 })).complete();
        }
    });

    it('is woken by a push to more partitions than a worker names', async () => {
        await sleep(200); // as above
        await pushEvents(c.queen, source, Array.from({ length: 257 }, (_, i) => ['wide', {}, `p${i}`]));
        await caughtUp(c.queen, source, reader);
        assert.equal((await drain(c.queen, reader)).length, 257);
    });

    it('is woken by a message that it stores itself', async () => {
        await c.queen.pushItems([{ queue: source, transactionId: 'delayed', payload: {}, delaySeconds: 1 }]);
        await c.queen.take(reader, ['delayed'], {}, { waitMs: 25000 });
    });
});
