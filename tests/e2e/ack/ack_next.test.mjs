// An ack that fetches the next messages.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { Batch, ERROR_LEASE, unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };
const SINGLE = { ...GROUP, batch: 1 };
const c = useQueen();

for (const [kind, makeQueue] of [['an ordered queue', orderedQueue], ['a job queue', jobQueue]]) {
    describe(`next on ${kind}`, () => {
        async function start(ids, options, parameters = SINGLE) {
            const queue = await makeQueue(c.queen, ids, options);
            return { queue, first: await c.queen.take(queue, ids.slice(0, 1), parameters) };
        }

        for (const [who, parameters] of [['a group', SINGLE], ['queue mode', { batch: 1 }]]) {
            it(`works off a backlog in ${who} with one request for each message, and ends with null`, async () => {
                const ids = jobIds(12), { queue, first } = await start(ids, {}, parameters), seen = [];
                for (let batch = first.json; batch !== null;) {
                    assert.deepEqual(Object.keys(batch), Object.keys(first.json));
                    seen.push(...idsOf(batch));
                    const { json, headers } = await ackNext(c.queen, batch, { queue, batch: 1 });
                    assert.deepEqual([Object.keys(json), json.results.map((r) => r.success), headers['queen-warning']], [['results', 'next'], [true], undefined]);
                    batch = json.next;
                }
                assert.deepEqual(seen, ids);
            });
        }

        it('takes the place that its ack frees under maxConcurrency', async () => {
            const ids = jobIds(12), { queue, first } = await start(ids, { maxConcurrency: 1 });
            let batch = first;
            for (const id of ids.slice(1)) {
                batch = (await ackNext(c.queen, batch, { queue, batch: 1 })).json.next;
                assert.deepEqual(idsOf(batch), [id]);
            }
        });

        it('gets a message again that its nack has returned', async () => {
            const { queue, first } = await start(['a']);
            const { next } = (await ackNext(c.queen, first, { queue }, { status: 'failed' })).json;
            assert.deepEqual(next.messages.map((m) => [m.transactionId, m.deliveryAttempt]), [['a', 2]]);
        });

        it('obeys batch, partitions, leaseSeconds and autoAck', async () => {
            const { queue, first } = await start(jobIds(5));
            const { next } = (await ackNext(c.queen, first, { queue, ...wide(3), leaseSeconds: '7200' })).json;
            assert.deepEqual(idsOf(next), ['j1', 'j2', 'j3']);
            assert.ok(Date.parse((await c.queen.extend(next.leaseId)).json.expiresAt) > Date.now() + 3600_000);
            assert.deepEqual(idsOf((await ackNext(c.queen, next, { queue, autoAck: true })).json.next), ['j4']);
            assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}/depth?group=g`)).json.pending, 0);
        });

        it('gets nothing from a paused queue, and does not wait', async () => {
            const { queue, first } = await start(['a', 'b']);
            await c.queen.configure(queue, { paused: true }, { mode: 'merge' });
            assert.match((await c.queen.post('/api/v1/ack/batch', { acknowledgments: [], next: { queue, wait: true } })).json.error, /next never waits/);
            const { json } = await ackNext(c.queen, first, { queue, batch: 1 });
            assert.deepEqual([json.results[0].success, json.next], [true, null]);
        });

        it('pops another queue, also after a refused ack', async () => {
            const { first } = await start(['a', 'b']), queue = await makeQueue(c.queen, ['x']);
            const stale = { consumerGroup: 'g', messages: [{ ...first.messages[0], leaseId: ZERO_UUID }] };
            const { json } = await ackNext(c.queen, stale, { queue, ...SINGLE });
            assert.deepEqual([json.results[0].error, idsOf(json.next)], [ERROR_LEASE, ['x']]);
        });

        it('gives each message to one of several consumers', async () => {
            const ids = jobIds(200), queue = await makeQueue(c.queen, []), seen = [];
            await c.queen.pushItems(ids.map((transactionId, i) => ({ queue, transactionId, payload: i, ...makeQueue === orderedQueue && { partition: `p${i % 9}` } })));
            await Promise.all(Array.from({ length: 6 }, async () => {
                while (seen.length < ids.length) {
                    const popped = await c.queen.pop(queue, { ...SINGLE, wait: true, timeout: 100 });
                    for (let batch = popped.status === 204 ? null : popped.json; batch !== null;) {
                        seen.push(...batch.messages);
                        const { json } = await ackNext(c.queen, batch, { queue, batch: 1 });
                        assert.equal(json.results[0].success, true);
                        batch = json.next;
                    }
                }
            }));
            assert.deepEqual(idsOf({ messages: seen }).sort(), [...ids].sort());
            assert.ok(seen.every((m, i) => m.deliveryAttempt === 1 && !seen.slice(i).some((later) => later.partitionId === m.partitionId && later.data < m.data)));
        });
    });
}

describe('the field next', () => {
    async function start() {
        const queue = await orderedQueue(c.queen, ['a', 'b']);
        return { queue, first: await c.queen.take(queue, ['a'], SINGLE) };
    }

    for (const [fields, error] of [
        [{ queue: null }, /queue is required/],
        [{ queue: 'q'.repeat(513) }, /queue .*512/],
        [{ batch: 'many' }, /batch/],
        [{ consumerGroup: 'other' }, /consumerGroup must be that of the acks/],
        [{ where: 'x > 1' }, /where/],
        [{ dryRun: true }, /dryRun/],
        [{ conflation: true, autoAck: true }, /conflation cannot be combined/],
        [{ queue: unique(), subscriptionFrom: 'soon' }, /subscriptionFrom/],
    ]) {
        it(`holds the error ${error}, and the ack stands`, async () => {
            const { queue, first } = await start();
            const { results, next } = (await ackNext(c.queen, first, { queue, ...fields })).json;
            assert.deepEqual([results[0].success, next.success, next.messages, Math.floor(next.status / 100)], [true, false, [], 4]);
            assert.match(next.error, error);
            await c.queen.take(queue, ['b'], SINGLE);
        });
    }

    it('warns of what it ignores or limits', async () => {
        const { queue, first } = await start();
        const { json, headers } = await ackNext(c.queen, first, { queue, batch: 1e6, colour: 'red' });
        assert.deepEqual(idsOf(json.next), ['b']);
        assert.match(headers['queen-warning'], /colour.*batch 1000000 was lowered/);
    });

    it('changes no answer unless it is an object in a batch', async () => {
        const { queue, first } = await start();
        for (const [answer, warning] of [
            [await ackNext(c.queen, first, null), /^$/],
            [await c.queen.ack(ackOf(first.messages[0], 'completed', { next: { queue } })), /next/],
        ]) {
            assert.equal(answer.json[0].success, true);
            assert.match(answer.headers['queen-warning'] ?? '', warning);
        }
        await c.queen.take(queue, ['b'], SINGLE);
    });

    it('names a partition, needs no acks, and goes with counts and a large answer', async () => {
        const queue = await orderedQueue(c.queen, ['a']), payload = 'x'.repeat(5 << 20);
        await c.queen.pushItems([{ queue, partition: 'p', payload }]);
        const { json } = await c.queen.post('/api/v1/ack/batch', { acknowledgments: [], answer: 'counts', next: { queue, partition: 'p' } });
        assert.deepEqual(json.results, { count: 0, success: 0, failed: 0, error: null });
        assert.ok(json.next.messages[0].data === payload);
        await new Batch(c.queen, json.next).complete();
    });

    it('leases nothing if the acks are malformed', async () => {
        const queue = await orderedQueue(c.queen, ['a']);
        assert.equal((await c.queen.post('/api/v1/ack/batch', { acknowledgments: [1], next: { queue } })).status, 400);
        await c.queen.take(queue, ['a']);
    });
});
