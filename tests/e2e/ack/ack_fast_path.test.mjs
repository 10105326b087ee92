// Which acks take the fast path (counters), through any worker, and that it never changes an answer.
// The settings of the instance decide what is expected: QUEEN_ACK_REGISTRY, QUEEN_ACK_FUSION.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { ackMixed } from '../../lib/mixed_acks.mjs';
import { ERROR_LEASE, Queen, unique, useQueen } from '../../lib/queen.mjs';

const off = (value) => ['0', 'false', 'no', 'off'].includes(String(value ?? '').trim().toLowerCase());

describe('ack fast path', () => {
    const c = useQueen();
    const registry = () => !off(c.instance.env?.QUEEN_ACK_REGISTRY ?? process.env.QUEEN_ACK_REGISTRY);
    const fusion = () => !off(c.instance.env?.QUEEN_ACK_FUSION ?? process.env.QUEEN_ACK_FUSION);
    const leased = async (transactionIds, parameters = {}) => {
        const queue = unique();
        await c.queen.push(queue, transactionIds);
        return { queue, batch: await c.queen.take(queue, transactionIds.slice(0, parameters.batch), parameters) };
    };
    /* How the counters of acks moved while fn ran. The pool lends an instance to one file at a time. */
    const counted = async (fn) => {
        const before = await c.queen.counters();
        await fn();
        const after = await c.queen.counters();
        return Object.fromEntries(Object.keys(after).map((k) => [k, after[k] - before[k]]));
    };

    it('whole batches take it, acked through whatever worker, also another than delivered them', async () => {
        const batches = await Promise.all(Array.from({ length: 60 }, () => leased(['a', 'b', 'c'])));
        const agents = [];
        const moved = await counted(async () => {
            await Promise.all(batches.map(async ({ batch }) => {
                const other = new Queen(c.instance); // a connection of its own: any worker may get it
                agents.push(other);
                batch.queen = other;
                for (const r of await batch.complete()) assert.deepEqual([r.leaseReleased, r.noop, r.dlq], [true, false, false]);
            }));
        });
        for (const a of agents) a.close();
        for (const { queue } of batches) await c.queen.nothing(queue);
        if (registry()) {
            assert.ok(moved.ack_registry_hits >= 60, JSON.stringify(moved));
            assert.ok(moved[fusion() ? 'ack_fused' : 'ack_positional'] >= 60, JSON.stringify(moved));
            if (fusion()) {
                assert.ok(moved.flusher_requests >= 60 && moved.flusher_rows >= 60 && moved.flusher_commits >= 1, JSON.stringify(moved));
                assert.ok(moved.flusher_commits <= moved.flusher_rows);
                assert.equal(moved.flusher_errors, 0);
            } else assert.equal(moved.ack_fused, 0);
            assert.equal(moved.ack_hash, 0);
        } else {
            assert.equal(moved.ack_registry_hits, 0);
            assert.equal(moved.ack_fused, 0);
            assert.ok(moved.ack_hash >= 60, JSON.stringify(moved));
        }
    });

    const slow = {
        'a partial ack': [['a', 'completed']],
        'the last message only': [['c', 'completed']],
        'one failed': [['a', 'completed'], ['b', 'completed'], ['c', 'failed']],
        'one retry': [['a', 'retry'], ['b', 'completed'], ['c', 'completed']],
        'one unknown transaction more': [['a', 'completed'], ['b', 'completed'], ['c', 'completed'], ['ghost', 'completed']],
    };
    for (const [name, marks] of Object.entries(slow)) {
        it(`is not taken by ${name}`, async () => {
            const { batch } = await leased(['a', 'b', 'c']);
            const moved = await counted(async () => {
                await ackMixed(batch, marks);
            });
            assert.ok(moved.ack_hash >= 1, JSON.stringify(moved));
            assert.equal(moved.ack_registry_hits, 0);
        });
    }

    it('a batch is completed although one message is named twice', async () => {
        for (const complete of [
            async (batch) => (await batch.ack([['a'], ['b'], ['b']])).map((r) => r.success),
            async ({ messages: [a, b] }) => {
                const operations = [a, b, b].map(({ transactionId, partitionId, leaseId, consumerGroup }) => (
                    { type: 'ack', transactionId, partitionId, leaseId, consumerGroup, status: 'completed' }));
                const response = await fetch(`${c.instance.url}/api/v1/transaction`, { method: 'POST', body: JSON.stringify({ operations }) });
                return (await response.json()).results.map((r) => r.success);
            },
        ]) {
            const { queue, batch } = await leased(['a', 'b', 'c'], { batch: 2 });
            assert.deepEqual(await complete(batch), [true, true, true]);
            await c.queen.take(queue, ['c']);
        }
    });

    it('acks of parts of a batch are committed by the flusher, and the last one frees the partition', async () => {
        const { queue, batch } = await leased(['a', 'b', 'c', 'd', 'e', 'f'], { batch: 5 });
        const moved = await counted(async () => {
            for (const [ids, released] of [[['a'], false], [['c', 'b'], false], [['e'], true]]) {
                for (const r of await batch.ack(ids.map((id) => [id, 'completed']))) {
                    assert.deepEqual([r.success, r.leaseReleased, r.noop], [true, released, false]);
                }
            }
        });
        if (fusion()) assert.ok(moved.flusher_rows >= 3, JSON.stringify(moved));
        await c.queen.take(queue, ['f']);
    });

    it('acks in order need no search, one by one or several at a time, until one is out of order', async () => {
        const { queue, batch } = await leased(['a', 'b', 'c', 'd', 'e', 'f'], { batch: 5 });
        const ack = async (...ids) => (await batch.ack(ids.map((id) => [id]))).map((r) => [r.success, r.leaseReleased, r.noop]);
        const moved = await counted(async () => {
            assert.deepEqual(await ack('a'), [[true, false, false]]);
            assert.deepEqual(await ack('b', 'c'), [[true, false, false], [true, false, false]]);
            assert.deepEqual(await ack('c'), [[true, false, true]]);
            assert.deepEqual(await ack('d', 'e'), [[true, true, false], [true, true, false]]);
        });
        if (registry() && fusion()) assert.equal(moved.ack_in_order, 2, JSON.stringify(moved));
        await c.queen.take(queue, ['f']);
    });

    it('the order of the items does not matter to it, and a repeated one gets the same answer without it', async () => {
        const shuffled = [['c', 'ok'], ['a', 'success'], ['b']];
        for (const [marks, hits] of [[shuffled, 1], [[...shuffled, ['a', 'acked'], ['c', 'completed']], 0]]) {
            const { queue, batch } = await leased(['a', 'b', 'c']);
            const moved = await counted(async () => {
                assert.ok((await batch.ack(marks)).every((r) => r.success && r.leaseReleased && !r.noop));
            });
            if (registry()) assert.equal(moved.ack_registry_hits, hits);
            await c.queen.nothing(queue);
        }
    });

    it('a stale hit is refused by PostgreSQL and answered as the hash path does', async () => {
        const { queue, batch } = await leased(['a', 'b'], { leaseSeconds: 1 });
        await batch.expired();
        const moved = await counted(async () => {
            for (const r of await batch.ack([['a', 'completed'], ['b', 'completed']])) assert.equal(r.error, ERROR_LEASE);
        });
        if (registry()) assert.ok(moved.ack_rejected >= 1, JSON.stringify(moved));
        await c.queen.take(queue, ['a', 'b']);
    });

    it('a completed batch gives the next one a fresh retry budget, on every path', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryLimit: 1 });
        await c.queen.push(queue, ['a']);
        assert.equal((await (await c.queen.take(queue, ['a'])).ack([['a', 'failed']]))[0].dlq, false);
        assert.equal((await (await c.queen.take(queue, ['a'])).complete())[0].leaseReleased, true);
        await c.queen.push(queue, ['b']);
        const second = await c.queen.take(queue, ['b']);
        assert.equal(second.messages[0].deliveryAttempt, 1);
        assert.equal((await second.ack([['b', 'failed']]))[0].dlq, false, 'the failure of a is forgotten');
        assert.equal((await (await c.queen.take(queue, ['b'])).ack([['b', 'failed']]))[0].dlq, true);
    });

    it('several partitions in one call: each group takes its own path', async () => {
        const queue = unique();
        for (const p of ['x', 'y', 'z']) await c.queen.push(queue, [`${p}1`, `${p}2`], p);
        const { json } = await c.queen.pop(queue, { partitions: 3 });
        const items = json.messages.map((m) => ({ transactionId: m.transactionId, partitionId: m.partitionId, leaseId: m.leaseId,
            status: m.transactionId === 'y2' ? 'retry' : 'completed' }));
        const moved = await counted(async () => {
            const { json: results } = await c.queen.ackBatch(items);
            assert.ok(results.every((r) => r.success && r.leaseReleased));
        });
        if (registry()) assert.ok(moved.ack_registry_hits >= 2, JSON.stringify(moved));
        assert.ok(moved.ack_hash >= 1);
        await c.queen.take(queue, ['y2'], { partitions: 3 });
    });

    it('many acks at once on many partitions: every cursor moves, none twice', async () => {
        const queue = unique();
        const partitions = Array.from({ length: 100 }, (_, i) => `p${i}`);
        const items = partitions.flatMap((p) => [1, 2].map((n) => ({ queue, partition: p, transactionId: `${p}.${n}`, payload: n })));
        await c.queen.pushItems(items);
        const answers = await Promise.all(partitions.map((p) => c.queen.popPartition(queue, p, { wait: true, timeout: 20000 })));
        const acked = await Promise.all(answers.map((a) => c.queen.ackBatch(a.json.messages.map((m) => (
            { transactionId: m.transactionId, partitionId: m.partitionId, leaseId: m.leaseId, status: 'completed' })))));
        for (const a of acked) assert.ok(a.json.every((r) => r.success && r.leaseReleased && !r.noop), a.text);
        await c.queen.nothing(queue, { partitions: 100 });
        assert.deepEqual((await storedCursors(c.instance, queue)).map(({ consumed }) => consumed), Array(100).fill(2));
    });
});
