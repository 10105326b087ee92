// Receives on two hosts without a fallback poll: wake-ups, changed attributes, and an outage.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { useCountedHosts } from '../../lib/everyday.mjs';
import { knowsOfPolls } from '../../lib/far_host.mjs';
import { NamedTimers, SQS_PATIENCE } from '../../lib/internals/named_timers.mjs';
import { lengthenZeroVisibilityLease } from '../../lib/internals/sqs_queues.mjs';
import { until } from '../../lib/queen.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { bodies, FIFO, receiveCounts, SqsQueue } from '../../lib/sqs_queue.mjs';

const timers = new NamedTimers();
const c = useCountedHosts(1, 1, { QUEEN_SQS: 'true', ...timers.env });
const create = (attributes) => SqsQueue.create(new Sqs(c.queen), attributes);

for (const [kind, attributes] of Object.entries({ standard: {}, FIFO })) {
    for (const host of [0, 1]) {
        test(`${kind}: a shorter visibility wakes a poll on ${host ? 'another' : 'the same'} host`, async () => {
            const q = await create(attributes), there = q.via(new Sqs(c.hosts[host]));
            await q.send('a');
            let [m] = await q.receive();
            for (const seconds of [0, 1]) {
                const waiting = there.poll();
                if (host > 0) await knowsOfPolls(c.queen);
                await c.quiet();
                assert.equal((await q.hide(m, seconds)).status, 200);
                [m] = await waiting;
                assert.equal(m?.Body, 'a');
            }
            await q.deleteAll([m]);
        });
    }
}

test('a send hands its message to a waiting poll', async () => {
    const q = await create(), handovers = async () => (await c.queen.servedCounters()).pop_handovers;
    for (const MaxNumberOfMessages of [1, 10]) {
        const before = await handovers();
        await until(async () => {
            const waiting = q.poll({ MaxNumberOfMessages });
            await c.quiet();
            await q.send('a');
            assert.deepEqual(bodies(await waiting), ['a']);
            await q.deleteAll(await waiting);
            return await handovers() > before;
        }, 'a send serves the poll');
    }
});

test('a visibility of 0 frees a place under maxConcurrency for a waiting poll', async () => {
    const q = await create();
    await c.queen.configure(q.name, { maxConcurrency: 1 });
    await q.send('a');
    const [m] = await q.receive(), waiting = q.via(new Sqs(c.hosts[1])).poll();
    await knowsOfPolls(c.queen);
    await c.quiet();
    await q.hide(m, 0);
    assert.deepEqual(bodies(await waiting), ['a']);
});

test('a long poll obeys what another host has changed since its worker last saw the queue', async (t) => {
    t.after(timers.hold(SQS_PATIENCE));
    const [q, dead] = await Promise.all([create(), create()]), there = q.via(new Sqs(c.hosts[1]));
    const set = (Attributes) => q.call('SetQueueAttributes', { Attributes });
    await q.send('a');
    assert.deepEqual(receiveCounts(await there.poll({ VisibilityTimeout: 0 })), [1]);
    await set({ VisibilityTimeout: '0' });
    await lengthenZeroVisibilityLease(c.server, q.name);
    assert.deepEqual(receiveCounts(await there.poll()), [2]);
    assert.deepEqual(receiveCounts(await q.receive()), [3]);
    await set({ VisibilityTimeout: '900' });
    const [m] = await there.poll();
    await q.hide(m, 0);
    await set({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${dead.name}`, maxReceiveCount: 4 }) });
    await q.send('b');
    assert.deepEqual(bodies(await there.poll()), ['b']);
    assert.deepEqual(bodies(await dead.receive()), ['a']);
    await q.call('DeleteQueue');
    assert.equal((await there.call('ReceiveMessage', { WaitTimeSeconds: 20 })).code, 'QueueDoesNotExist');
});

test('in an outage a delete and a visibility change get 503, and their handle holds afterwards', async () => {
    const q = await create(), { instance } = c.hosts[1], there = q.via(new Sqs(c.hosts[1]));
    await q.send('a');
    const [m] = await q.receive();
    await instance.down();
    instance.env.QUEEN_REQUEST_TIMEOUT_MS = '2000';
    await instance.up();
    await until(async () => (await there.hide(m, 43200)).status === 200, 'the host knows the queue');
    await c.server.ctl('stop', '-m', 'fast');
    const [received, ...refused] = await Promise.all([there.call('ReceiveMessage'), there.delete(m), there.hide(m, 43200),
        there.call('DeleteMessageBatch', { Entries: [{ Id: 'a', ReceiptHandle: m.ReceiptHandle }] })]);
    assert.deepEqual([received.status, received.json], [200, {}]);
    for (const answer of refused) assert.deepEqual([answer.status, answer.code], [503, 'ServiceUnavailable']);
    await instance.down(); // or its flusher might still complete the message
    await c.server.ctl('start');
    await until(async () => (await q.hide(m, 0)).status === 200, 'the handle applies');
    assert.deepEqual(receiveCounts(await q.poll()), [2]);
});
