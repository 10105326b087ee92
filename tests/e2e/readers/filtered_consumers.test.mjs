// The consumer of a filtered group can do all that a plain one can.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup, MATCH, MISS, WHERE } from '../../lib/filters.mjs';
import { endRetryPause, expireLeases } from '../../lib/internals/cursors.mjs';
import { cutMessages, restPartitions } from '../../lib/internals/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 2, env: holding(FILTER_PATIENCE) });
const start = (options, parameters) => FilteredGroup.start(c.queen, options, parameters);
const json = async (target) => (await c.queen.get(`/api/v1/${target}`)).json;
const letters = async (g) => (await c.queen.dlq({ queue: g.queue })).json.messages;
const ackOf = ({ transactionId, partitionId, leaseId }, status = 'completed') => ({ transactionId, partitionId, leaseId, consumerGroup: 'g', status });
const WAIT = { wait: true, timeout: 30000 };

async function leased(ids, options, parameters) {
    const g = await start(options);
    await g.push(ids);
    return [g, await g.take(ids.filter((id) => id.startsWith('y')), parameters)];
}

describe('a delayed push of a stored id', () => {
    const item = (g, transactionId) => ({ queue: g.queue, partition: 'P', transactionId, payload: transactionId.startsWith('y') ? MATCH : MISS, delaySeconds: 3600 });
    const repeat = async (g, id) => (await c.queen.pushItems([item(g, id)])).json[0].status;

    it('postpones only what the group has received', async () => {
        const g = await start();
        await g.push(['n0', 'y1', 'n2', 'y3', 'y4']);
        await (await g.take(['y1'], { batch: 1 })).complete();
        await g.take(['y3'], { batch: 1 });
        const statuses = [];
        for (const id of ['n0', 'y1', 'n2', 'y3', 'y4']) statuses.push(await repeat(g, id));
        assert.deepEqual(statuses, ['duplicate', 'queued', 'duplicate', 'queued', 'duplicate']);
    });

    it('postpones a message that retention has deleted after its ack', async () => {
        const [g, batch] = await leased(['n0', 'y1']);
        await batch.complete();
        await cutMessages(c.instance, g.queue, 'completed');
        assert.equal(await repeat(g, 'y1'), 'queued');
    });

    it('postpones a delayed message during its lease, alone or with its ack', async () => {
        for (const together of [false, true]) {
            const g = await start();
            await c.queen.pushItems([{ ...item(g, 'y1'), delaySeconds: 0.05 }]);
            const [message] = (await g.take(['y1'], WAIT)).messages;
            if (together) {
                const answer = await g.call('POST', '/api/v1/transaction', { operations: [{ type: 'push', items: [item(g, 'y1')] }, { type: 'ack', ...ackOf(message) }] });
                assert.equal(answer.success, true, JSON.stringify(answer));
            } else assert.equal(await repeat(g, 'y1'), 'queued');
            assert.equal((await json(`timers/${g.queue}`)).rows.length, 1);
        }
    });
});

describe('the failures of a filtered group', () => {
    it('pause it, use its retries, and end in a dead letter', async () => {
        const [g, batch] = await leased(['n0', 'y1', 'y2'], { retryLimit: 1, retryDelay: 3600000 });
        await batch.ack([['y1', 'failed', 'first']]);
        await g.take([]);
        assert.ok(await endRetryPause(c.instance, { partitionId: batch.partitionId }) > 0);
        assert.equal((await (await g.take(['y1', 'y2'])).ack([['y1', 'failed', 'second']]))[0].dlq, true);
        assert.deepEqual((await letters(g)).map((l) => [l.transactionId, l.errorMessage, l.data]), [['y1', 'second', MATCH]]);
        await g.take(['y2']);
    });

    it('step aside with retryMode later, or with delaySeconds', async () => {
        const [g, batch] = await leased(['n0', 'y1'], { retryMode: 'later', retryDelay: 3600000 });
        await batch.ack([['y1', 'failed']]);
        await g.push(['y2', 'y3']);
        await (await g.take(['y2'], { batch: 1 })).ack([['y2', 'retry']], { delaySeconds: 3600 });
        await (await g.take(['y3'])).complete();
        const depth = await g.depth();
        assert.deepEqual([depth.pending, depth.waitingRetries], [2, 2]);
    });

    it('find the message that crashes its consumer, with maxDeliveries', async () => {
        const g = await start({ maxDeliveries: 2, retryDelay: 0 }), completed = [];
        await g.push(['y0', 'n1', 'y2', 'y3']);
        for (let round = 0; round < 20 && completed.length < 2; round++) {
            const { messages, leaseId } = (await g.pop(WAIT)).json;
            if (messages.some((m) => m.transactionId === 'y2')) await expireLeases(c.instance, { leaseId }, 3600);
            else completed.push(...(await c.queen.ackBatch(messages.map((m) => ackOf(m)), 'g')).json.map((result) => result.transactionId));
        }
        assert.deepEqual([completed, (await letters(g)).map((l) => l.transactionId)], [['y0', 'y3'], ['y2']]);
    });

    it('can be set aside, and show on the page of the copy and of the original', async () => {
        const [g, batch] = await leased(['y0', 'n1', 'y2', 'y3'], { retryLimit: 100, retryDelay: 0 });
        const source = (await json(`resources/queues/${g.queue}`)).partitions[0].id;
        const states = (id) => Promise.all([batch.partitionId, source].map(async (partitionId) => {
            const page = await json(`messages/${partitionId}/${id}`);
            return page.consumerGroups?.map((group) => `${page.status}, ${group.name} ${group.state ?? group.consumed}`).join();
        }));
        await batch.ack([['y2', 'failed', 'declined']]);
        assert.equal((await json(`resources/queues/${g.queue}/why`)).partitions[0]?.failing.transactionId, 'y2');
        assert.match((await states('y2')).join(' | '), /^\w+, g retrying \| \w+, g retrying$/);
        assert.equal((await g.call('POST', `/api/v1/messages/${batch.partitionId}/y2/dlq?counts=true`, { consumerGroup: 'g' })).skipped, 1);
        assert.deepEqual(await states('y2'), Array(2).fill('dead_letter, g dead_letter'));
        assert.deepEqual(await states('y3'), Array(2).fill('pending, g false'));
        for (const id of ['y0', 'y3']) await (await g.take([id], { batch: 1 })).complete();
        assert.deepEqual(await states('y3'), Array(2).fill('completed, g true'));
        assert.deepEqual(await states('n1'), Array(2).fill('skipped, g skipped'));
        const found = async (id) => (await json(`messages/search?queue=${g.queue}&transactionId=${id}`)).messages.map((hit) => hit.groups.map((group) => `${group.name} ${group.state}`));
        assert.deepEqual(await Promise.all(['y0', 'n1', 'y2'].map(found)), [[['g completed']], [['g skipped']], [['g dead_letter']]]);
        assert.deepEqual([(await letters(g)).map((l) => l.errorMessage), (await g.depth()).pending], [['declined'], 0]);
    });

    it("show as dead in the queue's list of messages", async () => {
        const g = await start();
        await g.push(['n0', 'y1', 'n2', 'y3', 'y4']);
        for (const [id, status] of [['y1', 'dlq'], ['y3', 'completed'], ['y4', 'dlq']]) await (await g.take([id], { batch: 1 })).ack([[id, status]]);
        const listed = async (query) => (await json(`messages?queue=${g.queue}${query}`)).messages.map((m) => `${m.transactionId} ${m.status}`);
        for (const rests of [false, true]) {
            if (rests) await until(() => restPartitions(c.instance, g.queue), 'the partitions rest');
            assert.deepEqual(await listed(''), ['y4 dead_letter', 'y3 completed', 'n2 skipped', 'y1 dead_letter', 'n0 skipped']);
            assert.deepEqual([await listed('&status=completed'), await listed('&status=skipped')], [['y3 completed'], ['n2 skipped', 'n0 skipped']]);
            assert.deepEqual(await listed('&status=dead_letter'), ['y4 dead_letter', 'y1 dead_letter']);
            assert.deepEqual(await listed('&status=dead_letter&limit=1&offset=1'), ['y1 dead_letter']);
        }
    });

    it('stay as dead letters of the queue when the group is deleted', async () => {
        const [g, batch] = await leased(['n0', 'n1', 'y2']);
        await batch.ack([['y2', 'dlq', 'declined']]);
        const [before] = await letters(g);
        await g.call('DELETE', g.path);
        const page = await json(`resources/queues/${g.queue}`);
        assert.deepEqual(await letters(g), [before]);
        assert.deepEqual([before.partitionId, before.offset], [page.partitions[0].id, 2]);
        assert.equal(page.totals.deadLetter, 1);
        await g.take([], { subscriptionMode: 'new' });
        await g.call('POST', `/api/v1/dlq/${before.id}/replay`, {});
        await (await g.take([`dlq:${before.id}`])).ack([[`dlq:${before.id}`, 'dlq']]);

        await cutMessages(c.instance, g.queue, 'age');
        await g.call('DELETE', g.path);
        assert.deepEqual((await letters(g)).map((letter) => letter.data), [MATCH], 'also if the message is gone');
    });
});

describe('the lease of a filtered group', () => {
    it('is renewed, listed and counted against maxConcurrency', async () => {
        const [g, batch] = await leased(['y1'], { maxConcurrency: 1 });
        assert.equal((await c.queen.extend(batch.leaseId, { seconds: 900 })).json.success, true);
        await g.push(['y2'], 'other');
        await g.take([]);
        const { leases } = await json(`resources/queues/${g.queue}/leases`);
        assert.deepEqual(leases.map((lease) => [lease.consumerGroup, lease.partition]), [['g', 'P']]);
        assert.ok(Date.parse(leases[0].expiresAt) > Date.parse(batch.messages[0].createdAt) + 800000);
        await batch.complete();
        await g.take(['y2']);
    });

    it('passes to the next match with each ack', async () => {
        const g = await start(), received = [];
        await g.push(['y0', 'n1', 'y2', 'n3', 'y4']);
        for (let [m] = (await g.take(['y0'], { batch: 1 })).messages; m;) {
            received.push(m.transactionId);
            const next = { queue: g.queue, batch: 1, ...received.length === 2 && { where: WHERE } };
            [m] = (await g.call('POST', '/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments: [ackOf(m)], next })).next.messages;
        }
        assert.deepEqual(received, ['y0', 'y2', 'y4']);
    });

    it('ends in the cycle of a stream, which keeps its state', async () => {
        const [g, batch] = await leased(['n0', 'y1']), sink = unique();
        const { query_id } = await g.call('POST', '/streams/v1/queries', { name: unique(), source_queue: g.queue, sink_queue: sink, config_hash: 'h' });
        const place = { query_id, partition_id: batch.partitionId };
        const cycle = await g.call('POST', '/streams/v1/cycle', { ...place, consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'k', value: 1 }],
            push_items: [{ queue: sink, transactionId: 'out', payload: 1 }], ack: { ...ackOf(batch.messages[0]), count: 1 } });
        assert.deepEqual([cycle.success, cycle.queueName, (await g.depth()).pending], [true, g.queue, 0], JSON.stringify(cycle));
        await c.queen.take(sink, ['out']);
        assert.equal((await g.call('POST', '/streams/v1/state/get', { ...place, keys: ['k'] })).rows[0].value, 1);
        const claim = await g.call('POST', '/streams/v1/claim', { query_id, consumer_group: 'g', partition_ids: [batch.partitionId] });
        assert.equal(claim.partitions[0].status, 'claimed');
    });
});
