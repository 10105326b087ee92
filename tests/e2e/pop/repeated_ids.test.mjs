// A leased batch ends before a repeated id, so that an ack's id names one of its messages.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POLL = { wait: true, timeout: 30000 };

describe('a partition with a repeated id', { concurrency: 4 }, () => {
    const c = useQueen();
    const idsOf = ({ messages }) => messages.map(({ transactionId }) => transactionId).join('');

    async function filled(ids, options) {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0, namespace: queue, ...options });
        for (const id of ids) await c.queen.push(queue, [id]);
        return queue;
    }

    for (const [name, pop] of Object.entries({
        'a pop': (queue) => c.queen.pop(queue),
        'a poll': (queue) => c.queen.pop(queue, POLL),
        'autopilot': (queue) => c.queen.pop(queue, { ...POLL, autopilot: true, consumerGroup: 'g', subscriptionMode: 'all' }),
        'a pop of the partition': (queue) => c.queen.popPartition(queue, 'Default'),
        'a pop of a list': (queue) => popList(c.queen, [`${queue}-empty`, queue], POLL),
        'a pop of a namespace': (queue) => c.queen.popDiscover({ namespace: queue }),
    })) {
        it(`gives ${name} each message once, though every ack is repeated`, async () => {
            const queue = await filled('abaacb');
            for (const ids of ['ab', 'a', 'acb']) {
                const batch = new Batch(c.queen, (await pop(queue)).json);
                assert.equal(idsOf(batch), ids);
                for (const id of ids) for (let i = 0; i < 2; i++) assert.equal((await batch.ack([[id]]))[0].error, null);
            }
        });
    }

    it('keeps the second message from a late repeat that has the lease id or the offset', async () => {
        const queue = await filled('aa', { retryDelay: 0 }), first = await c.queen.take(queue, ['a']);
        await first.complete();
        const second = await c.queen.take(queue, ['a']);
        await first.complete();
        await first.ack([['a']], { leaseId: undefined, offset: 0 });
        assert.equal((await second.ack([['a', 'failed']]))[0].error, null);
        assert.equal((await c.queen.take(queue, ['a'])).messages[0].offset, 1);
    });

    it('ends the batch of each partition by itself', async () => {
        const queue = await filled('');
        for (const [partition, ids] of Object.entries({ p: 'aba', q: 'abc', r: 'cc' })) for (const id of ids) await c.queen.push(queue, [id], partition);
        for (const expected of ['pa pb qa qb qc rc', 'pa rc']) {
            const { messages } = (await c.queen.pop(queue, { partitions: 3 })).json;
            assert.equal(messages.map(({ partition, transactionId }) => partition + transactionId).sort().join(' '), expected);
            await c.queen.ackBatch(messages.map((message) => ackOf(message, 'completed')));
        }
        await c.queen.nothing(queue);
    });

    it('ends the next batch of an ack', async () => {
        const queue = await filled('xaba');
        let { messages } = await c.queen.take(queue, ['x'], { batch: 1 });
        for (const ids of ['ab', 'a']) {
            const acknowledgments = messages.map((message) => ackOf(message, 'completed'));
            ({ messages } = (await c.queen.post('/api/v1/ack/batch', { acknowledgments, next: { queue, batch: 10 } })).json.next);
            assert.equal(idsOf({ messages }), ids);
        }
    });

    it('wakes a waiting poll for the rest of one push', async () => {
        const queue = await filled('');
        await c.queen.nothing(queue);
        const polls = [c.queen.pop(queue, POLL), c.queen.pop(queue, POLL)];
        await quiet(c.instance);
        await c.queen.post('/api/v1/timers', { operations: [...'xy'].map((timerKey) => ({ op: 'schedule', queue, timerKey, txn: 'a', delayMs: 0, data: 1 })) });
        await new Batch(c.queen, (await Promise.race(polls)).json).complete();
        assert.deepEqual((await Promise.all(polls)).map(({ json }) => idsOf(json)), ['a', 'a']);
    });

    it('counts only the delivered messages towards a rate limit', async () => {
        const queue = await filled('aabcd', { rateLimit: { messages: 4, perSeconds: 3600 } });
        for (const ids of ['a', 'abc']) await (await c.queen.take(queue, [...ids])).complete();
        await c.queen.nothing(queue);
    });

    it('gives autoAck all messages at once', async () => {
        await c.queen.take(await filled('aba'), [...'aba'], { autoAck: true });
    });
});
