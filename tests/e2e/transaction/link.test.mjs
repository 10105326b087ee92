// Links in transactions and stream sinks: copies of stored messages under their own ids.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { watchLinkReads } from '../../lib/internals/write_hooks.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const LIMIT = 4 << 20;
const TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const HEADERS = { kind: 'order', region: 'eu' };

describe('links', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_MAX_BODY_BYTES: String(LIMIT), QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
    const commit = (operations, options) => c.queen.post('/api/v1/transaction', { operations }, options);
    const popAll = async (queue) => (await c.queen.pop(queue, { batch: 10000, autoAck: true })).json?.messages ?? [];
    const link = (queue, { partitionId, offset, transactionId }, more) => ({ type: 'link', queue, from: { partitionId, offset, transactionId }, ...more });
    const content = ({ id, transactionId, traceId, data, headers }) => ({ id, transactionId, traceId, data, headers });
    const ack = ({ transactionId, partitionId, leaseId }) => ({ type: 'ack', transactionId, partitionId, leaseId });

    /* A queue with so many leased messages. */
    async function source(count, payload = (i) => ({ n: i }), options = {}) {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.pushItems(Array.from({ length: count }, (_, i) => ({ queue, transactionId: `t${i}`, payload: payload(i), traceId: randomUUID(), headers: HEADERS })));
        return { queue, messages: (await c.queen.pop(queue, { batch: count })).json.messages };
    }

    it('copies a message with its ids and attributes, together with the ack', async () => {
        const { queue, messages: [a, b] } = await source(2);
        const target = unique();
        const byName = { type: 'link', queue: target, from: { queue, offset: 0, transactionId: 't0', consumerGroup: 'g' }, headers: { region: 'us', by: 'x' } };
        const answer = await commit([ack(b), link(target, b), byName]);
        assert.equal(answer.headers['queen-warning'], undefined);
        assert.deepEqual(answer.json.results[1], { index: 1, type: 'link', success: true, transactionId: 't1', messageId: b.id, queueName: target, offset: 0 });
        assert.deepEqual((await popAll(target)).map(content), [content(b), { ...content(a), headers: { kind: 'order', region: 'us', by: 'x' } }]);
        await c.queen.nothing(queue);
    });

    it('commits although the target has the id, which a push does not', async () => {
        const { messages: [a, b, d] } = await source(3);
        const target = unique();
        await commit([link(target, a), link(target, d)]);
        const pushOf = (transactionId) => ({ type: 'push', queue: target, transactionId, payload: 0 });
        const refused = await commit([link(target, a), link(target, b), pushOf('t2')]);
        assert.deepEqual([refused.json.reason, refused.json.error.split(': ')[1]], ['duplicate', 'operation 2']);
        assert.equal((await commit([link(target, a), pushOf('t0')])).json.reason, 'duplicate');
        const { json } = await commit([link(target, a), link(target, b), link(target, d), link(target, b), pushOf('new')]);
        assert.deepEqual(json.results.map((r) => r.duplicate ?? false), [true, false, true, true, false]);
        assert.deepEqual((await commit([link(target, a)])).json.results.map((r) => r.duplicate), [true]);
        assert.deepEqual((await popAll(target)).map((m) => m.transactionId), ['t0', 't2', 't1', 'new']);
    });

    it('copies thousands of messages in any order, and skips them all when it is repeated', async () => {
        const { messages } = await source(2500, (i) => `${i} ${'x'.repeat(300)}`);
        const target = unique();
        const order = [...messages.slice(1250), ...messages.slice(0, 1250).reverse()];
        const operations = order.map((m) => link(target, m));
        assert.equal((await commit(operations)).json.success, true);
        assert.equal((await commit(operations)).json.results.filter((r) => r.duplicate).length, 2500);
        assert.deepEqual((await popAll(target)).map(content), order.map(content));
    });

    it('reads each segment once, however the links alternate between segments', async () => {
        const [{ messages: left }, { messages: right }] = [await source(40), await source(40)];
        const target = unique();
        const order = left.flatMap((m, i) => [m, right[39 - i]]);
        const segmentsRead = await watchLinkReads(c.instance);
        assert.equal((await commit(order.map((m, i) => link(target, m, { partition: `p${i % 2}` })))).json.success, true);
        assert.equal(await segmentsRead(), 2);
    });

    it('rolls back when the source is gone, foreign or another message', async () => {
        const { queue, messages: [a] } = await source(1);
        const target = unique();
        for (const [from, reason, options] of [
            [{ ...a, offset: 1 }, 'source_gone'],
            [{ ...a, partitionId: 'none' }, 'source_gone'],
            [{ ...a, transactionId: 'other' }, 'source_mismatch'],
            [a, 'source_gone', TENANT],
        ]) {
            const { status, json } = await commit([{ type: 'push', queue: target, payload: 1 }, link(target, from)], options);
            assert.deepEqual([status, json.success, json.reason, json.error.split(': ')[1]], [200, false, reason, 'operation 1']);
        }
        assert.equal((await commit([{ type: 'link', queue: target, from: { queue, offset: 0 } }], TENANT)).json.reason, 'source_gone');
        assertError(await c.queen.get(`/api/v1/resources/queues/${target}`), 404);
    });

    it('refuses a malformed link, and copies beyond the body limit', async () => {
        const { messages: [a] } = await source(1, () => 'x'.repeat(LIMIT / 3));
        const target = unique();
        for (const [operation, error] of [
            [{ type: 'link', queue: target }, /needs queue and from/],
            [link(target, { ...a, offset: undefined }), /from: offset is required/],
            [link(target, { ...a, offset: -1 }), /offset/],
            [link(target, { offset: 0 }), /partitionId or queue is required/],
        ]) assertError(await commit([operation]), 400, error);
        assertError(await commit(['x', 'y', 'z'].map((partition) => link(target, a, { partition }))), 413, new RegExp(`operation 2: .* ${LIMIT} bytes`));
        assertError(await c.queen.get(`/api/v1/resources/queues/${target}`), 404);
    });

    it('never stores in plain text what either queue encrypts', async () => {
        for (const [from, to] of [[true, false], [false, true]]) {
            const { messages: [a] } = await source(1, () => 'secret', { encryptionEnabled: from });
            const target = unique();
            await c.queen.configure(target, { encryptionEnabled: to });
            await commit([link(target, a)]);
            assert.deepEqual((await c.queen.get(`/api/v1/messages?queue=${target}`)).json.messages.map((m) => [m.data, m.isEncrypted]), [['secret', true]]);
        }
    });

    describe('in a stream sink', () => {
        async function cycle(queue, { partitionId }, items) {
            const query = await c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' });
            return c.queen.post('/streams/v1/cycle', { query_id: query.json.query_id, partition_id: partitionId, consumer_group: 'g', push_items: items });
        }

        it("keeps the source's ids and headers, with or without a payload", async () => {
            const { queue, messages: [a, b] } = await source(2);
            const sink = unique();
            const items = [{ queue: sink, payload: 7, link: { offset: 0, transactionId: 't0' } }, { queue: sink, link: { offset: 1, transactionId: 't1' } }];
            for (const status of ['queued', 'duplicate']) {
                const answer = await cycle(queue, a, items);
                assert.equal(answer.headers['queen-warning'], undefined);
                assert.deepEqual(answer.json.push_results.map((r) => [r.transactionId, r.status]), [['t0', status], ['t1', status]]);
            }
            assert.deepEqual((await popAll(sink)).map(content), [{ ...content(a), data: 7 }, content(b)]);
        });

        it('encrypts the payload if the source is encrypted', async () => {
            const { queue, messages: [a] } = await source(1, () => 'secret', { encryptionEnabled: true });
            const sink = unique();
            await cycle(queue, a, [{ queue: sink, payload: 'secret', link: { offset: 0 } }]);
            assert.deepEqual((await c.queen.get(`/api/v1/messages?queue=${sink}`)).json.messages.map((m) => [m.data, m.isEncrypted]), [['secret', true]]);
        });

        it('stores its payload with a warning if the link is unusable, and fails without one', async () => {
            const { queue, messages: [a] } = await source(1);
            const sink = unique();
            const gone = { offset: 5, transactionId: 'gone' };
            const { json } = await cycle(queue, a, [{ queue: sink, link: gone }]);
            assert.deepEqual([json.success, json.error], [false, 'source_gone']);
            assert.match((await cycle(queue, a, [{ queue: sink, payload: 1, link: gone }])).headers['queen-warning'], /source_gone/);
            assert.match((await cycle(queue, a, [{ queue: sink, payload: 2, transactionId: 'own', link: 5 }])).headers['queen-warning'], /link was ignored/);
            assert.deepEqual((await popAll(sink)).map((m) => [m.transactionId, m.data]), [['gone', 1], ['own', 2]]);
        });
    });
});
