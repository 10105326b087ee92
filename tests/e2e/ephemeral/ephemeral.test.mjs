// Ephemeral queues on one host.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EPHEMERAL, ephemeral } from '../../lib/ephemeral.mjs';
import { ageEphemeral } from '../../lib/internals/ephemeral.mjs';
import { assertError, until, useQueen } from '../../lib/queen.mjs';

describe('ephemeral queues', () => {
    const c = useQueen();
    const WAIT = { wait: true, timeout: 60000 };
    const age = (q, part) => ageEphemeral(c.instance, q.queue, part);
    const subscribed = (q) => until(async () => (await q.listed())?.groups > 0, 'a pop waits');
    async function declared(options) {
        const q = ephemeral(c.queen);
        await q.configure(options);
        return q;
    }

    it('delivers in order, and frees what is acknowledged', async () => {
        const q = ephemeral(c.queen);
        assert.deepEqual([await q.push([]), await q.push([{ a: '\0' }, null], 'a:b')], [{ pushed: 0 }, { pushed: 2 }]);
        await c.queen.nothing(q.queue);
        const messages = await q.pop();
        assert.deepEqual(messages.map((m) => [m.partition, m.attempts, m.payload]), [['a:b', 1, { a: '\0' }], ['a:b', 1, null]]);
        assert.deepEqual(await q.pop(), []);
        assert.deepEqual(await q.ack([messages[1], { id: 'x' }]), ['acked', 'unknown']);
        assert.deepEqual(await q.ack(messages), ['acked', 'unknown']);
        const { tier, depth, bytes } = await q.listed();
        assert.deepEqual([tier, depth, bytes], ['implicit', 0, 0]);
    });

    it('redelivers after a failure or an expired lease, up to retryLimit', async () => {
        const q = await declared({ retryLimit: 2 });
        await q.push(['fails', 'expires']);
        for (const [attempts, outcome] of [[1, 'redelivered'], [2, 'acked']]) {
            const messages = await q.pop();
            assert.deepEqual(messages.map((m) => m.attempts), [attempts, attempts]);
            await age(q, 'leases');
            assert.deepEqual(await q.ack([messages[0]], 'failed'), [outcome]);
        }
        assert.deepEqual(await q.pop(), []);
        assert.deepEqual((await q.listed()).drops, { bounds: 0, ttl: 0, retry: 2 });
    });

    it('redelivers a failed message only to the group that failed it', async () => {
        const q = await declared({ leaseSeconds: 600 });
        await q.push([1]);
        const [failing, working] = [await q.pop({ group: 'fails' }), await q.pop({ group: 'works' })];
        assert.deepEqual(await q.ack(failing, 'failed', 'fails'), ['redelivered']);
        assert.deepEqual(await q.pop({ group: 'works' }), []);
        assert.deepEqual(await q.take({ group: 'fails' }), [1]);
        assert.deepEqual(await q.ack(working, 'completed', 'works'), ['acked']);
    });

    it('gives each group every message of its partitions once', async () => {
        const q = ephemeral(c.queen);
        for (const reader of [{ group: 'all' }, { group: 'some', partition: 'b' }]) await q.pop(reader);
        await q.push([1, 2], 'a');
        await q.push([3, 4], 'b');
        assert.deepEqual(await q.take({ group: 'all', partition: 'b', batch: 1 }), [3]);
        assert.deepEqual(await q.take({ group: 'all' }), [1, 2, 4]);
        assert.deepEqual(await q.take({ group: 'all', partition: 'b' }), []);
        const messages = await q.pop({ group: 'some', partition: 'b', batch: 1 });
        assert.deepEqual(await q.depth('some'), {
            queue: q.queue, group: 'some', tier: 'implicit', pending: 2, partitionsPending: 1, bytes: 2,
            partitions: [{ partition: 'b', pending: 2, bytes: 2 }],
            groups: [{ group: 'all', pending: 0, skipped: 0 }, { group: 'some', pending: 2, skipped: 0 }],
        });
        assert.deepEqual(await q.take({ group: 'late' }), [3, 4]);
        await q.ack(messages, 'retry', 'some');
        assert.deepEqual(await q.take({ group: 'some', partition: 'b' }), [3, 4]);
        assert.equal((await q.depth()).pending, 0);
    });

    it('shares messages among waiting consumers', async () => {
        const q = ephemeral(c.queen);
        const numbers = [...Array(40).keys()];
        const waiting = numbers.map(() => q.take({ ...WAIT, batch: 1 }));
        await subscribed(q);
        await Promise.all([q.push(numbers.slice(20)), ...numbers.slice(0, 20).map((n) => q.push([n], `p${n % 3}`))]);
        assert.deepEqual((await Promise.all(waiting)).flat().sort((a, b) => a - b), numbers);
        assert.deepEqual(await q.pop({ wait: true, timeout: 30 }), []);
    });

    for (const bound of ['maxLength', 'maxBytes']) {
        it(`refuses a whole push over ${bound}, or drops the oldest`, async () => {
            const q = await declared({ [bound]: 3 });
            await q.pop();
            await q.push([1, 2]);
            await assert.rejects(q.push([8, 9]), /429 .*"code":"queue_full"/);
            await q.configure({ policy: 'dropOldest' });
            await q.push([3, 4, 5]);
            assert.deepEqual(await q.take(), [3, 4, 5]);
            assert.deepEqual([(await q.listed()).drops.bounds, (await q.depth()).groups[0].skipped], [2, 2]);
        });
    }

    it('never delivers a message past ttlSeconds', async () => {
        const q = await declared({ ttlSeconds: 600 });
        await q.push(['old']);
        await age(q, 'messages');
        await q.push(['new']);
        assert.deepEqual(await q.take(), ['new']);
        assert.equal((await q.listed()).drops.ttl, 1);
    });

    it('holds a waiting pop until the window is full or over', async () => {
        const q = await declared({ windowBuffer: { count: 3, ms: 600000 } });
        await q.push([1]);
        const waiting = q.take(WAIT);
        await subscribed(q);
        await q.push([2, 3]);
        assert.deepEqual(await waiting, [1, 2, 3]);
        await q.push([4]);
        assert.deepEqual(await q.take({ wait: true, timeout: 30 }), [4]);
        await q.configure({ windowBuffer: { ms: 30 } });
        await q.push([5]);
        assert.deepEqual(await q.take(WAIT), [5]);
    });

    it('resets and deletes', async () => {
        const q = await declared({ retryLimit: 9, maxLength: 5 });
        await q.push([1, 2]);
        const old = await q.pop();
        assert.deepEqual(await q.reset(), { queue: q.queue, dropped: 2 });
        await q.push([3]);
        await q.pop();
        assert.deepEqual(await q.ack(old), ['stale', 'stale']);
        const { options } = await q.configure({ maxLength: null });
        assert.deepEqual([options.retryLimit, options.maxLength], [9, 10000]);
        for (const was of [true, false]) assert.deepEqual(await q.delete(), { queue: q.queue, deleted: was, declared: was });
        await assert.rejects(q.depth(), /404 .*ephemeral_queue_not_found/);
    });

    it('sweeps idle implicit queues, expired messages and idle subscriptions', async () => {
        const [idle, busy, kept] = [ephemeral(c.queen), ephemeral(c.queen), await declared({ ttlSeconds: 600 })];
        for (const q of [idle, busy, kept]) await q.push([1]);
        await kept.pop({ partition: 'reply' });
        await Promise.all([age(kept, 'queue'), age(kept, 'messages'), age(kept, 'groups')]);
        await age(idle, 'queue');
        await until(async () => !await idle.listed(), 'the keeper sweeps');
        const { drops, groups } = await kept.listed();
        assert.deepEqual([drops.ttl, groups, await busy.take()], [1, 0, [1]]);
    });

    it('names the field of a bad request', async () => {
        for (const [verb, body, text] of [
            ['push', { queue: 'a\n', messages: [] }, /queue/], ['push', { partition: 'p'.repeat(513), messages: [] }, /partition.*512/],
            ['push', {}, /messages/], ['push', { messages: [{}] }, /payload/], ['push', { messages: Array(10001).fill({}) }, /10000/],
            ['ack', { acks: [{ id: 'x', status: 'dlq' }] }, /status/], ['reset', { queue: null }, /queue/],
            ...Object.entries({ maxLen: 1, policy: 'x', leaseSeconds: 0, windowBuffer: 5 })
                .map(([name, value]) => ['configure', { options: { [name]: value } }, new RegExp(name)]),
        ]) {
            const answer = await c.queen.post(`${EPHEMERAL}/${verb}`, { queue: 'q', ...body });
            assertError(answer, 400, text);
            assert.equal(answer.json.code, 'ephemeral_bad_request');
        }
    });
});
