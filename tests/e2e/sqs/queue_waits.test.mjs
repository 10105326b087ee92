// Which actions on queues wait for the workers. A call that waits for a held timer never answers.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { NamedTimers, QUEUE_CONFIRM, SQS_TRUST } from '../../lib/internals/named_timers.mjs';
import { reportingHosts } from '../../lib/internals/sqs_queues.mjs';
import { until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';

describe('actions on queues', { timeout: 240000 }, () => {
    const timers = new NamedTimers(), c = useSqs({ workers: 2, env: timers.env });
    const hostsReport = (count) => until(async () => await reportingHosts(c.instance) === count, 'the hosts have reported');

    async function assertTakesJobs(queue, queen) {
        await Promise.all([...'abcdef'].map((id) => queen.push(queue.name, [id])));
        assert.equal((await queue.receive()).length, 6);
    }

    it('on a single host, CreateQueue answers as soon as its workers know the queue', async (t) => {
        await hostsReport(1);
        t.after(timers.hold(QUEUE_CONFIRM));
        for (let i = 0; i < 5; i++) {
            const queue = await SqsQueue.create(c.sqs);
            await assertTakesJobs(queue, c.queen);
            await c.sqs.ok('CreateQueue', { QueueName: queue.name });
        }
    });

    it('a send does not bring back a queue that its host has deleted natively', async (t) => {
        t.after(timers.hold(SQS_TRUST));
        const queue = await SqsQueue.native(c.sqs);
        const sends = () => Promise.all([1, 2, 3, 4].map(async () => (await queue.call('SendMessage', { MessageBody: 'm' })).code));
        await sends();
        await c.queen.delete(queue.name);
        assert.deepEqual(await sends(), Array(4).fill('QueueDoesNotExist'));
    });

    describe('beside another host', () => {
        const far = useFarHost(c, { workers: 1 });
        before(() => hostsReport(2));

        it('CreateQueue waits for that host', async () => {
            const began = performance.now(), queue = await SqsQueue.create(c.sqs), waitedMs = performance.now() - began;
            await assertTakesJobs(queue, far.queen);
            assert.ok(waitedMs >= 1000);
        });

        it('a call does not wait for what no worker remembers, and DeleteQueue waits only before it deletes', async (t) => {
            const queue = await SqsQueue.create(c.sqs, { MaximumMessageSize: '2048' });
            t.after(timers.hold(QUEUE_CONFIRM));
            await c.sqs.create(FIFO);
            for (const Attributes of [{ MaximumMessageSize: '2048' }, { DelaySeconds: '0' }, { MessageRetentionPeriod: '600' }]) {
                await queue.ok('SetQueueAttributes', { Attributes });
            }
            await queue.ok('DeleteQueue');
            await far.queen.push(queue.name, ['a', 'b']);
            assert.equal((await queue.receive()).length, 1, 'the push has created an ordered queue');
        });
    });
});
