// Unique keys, schedules, searches and SQS, in a queue that labels have given an absent group.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobRoutes, wide } from '../../lib/jobs.mjs';
import { unique } from '../../lib/queen.mjs';
import { fired, makeDue, NEVER, past, put, untilSchedule } from '../../lib/schedules.mjs';
import { search } from '../../lib/search.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const WORKERS = { consumerGroup: 'workers' }, JOBS = { profile: 'jobs' };

const work = async (queue, ids) => (await c.queen.take(queue, ids, { ...WORKERS, ...wide(10) }, { waitMs: 30000 })).complete();

/* A namespace without queues, and the group that has popped it. */
async function join() {
    const namespace = unique('n'), absent = { consumerGroup: unique('absent') };
    await c.queen.popDiscover({ namespace, ...absent, subscriptionMode: 'new' });
    return { labels: { namespace }, absent };
}

async function queueWithAbsentGroup(options) {
    const { labels, absent } = await join(), queue = unique();
    await c.queen.configure(queue, options, labels);
    return { queue, absent };
}

async function pushUnique(queue, transactionId) {
    const [result] = (await c.queen.pushItems([{ queue, transactionId, payload: 1, uniqueKey: 'k' }])).json;
    return `${result.status} ${result.transaction_id}`;
}

describe('beside an absent group', { concurrency: 3 }, () => {
    it('a unique key names the waiting job, and is free once that is cancelled or started', async () => {
        const { queue, absent } = await queueWithAbsentGroup(JOBS);
        assert.deepEqual([await pushUnique(queue, 'a'), await pushUnique(queue, 'b')], ['queued a', 'duplicate a']);
        await jobRoutes(c.queen, queue).cancel('a');
        assert.equal(await pushUnique(queue, 'b'), 'queued b');
        await work(queue, ['b']);
        assert.deepEqual([await pushUnique(queue, 'c'), await pushUnique(queue, 'd')], ['queued c', 'duplicate c']);
        await c.queen.take(queue, ['b', 'c'], { ...absent, ...wide(10) });
    });

    it('a unique key names no job that the group will never get', async () => {
        const queue = unique();
        await c.queen.configure(queue, JOBS);
        await pushUnique(queue, 'early');
        const { labels, absent } = await join();
        await c.queen.configure(queue, JOBS, labels);
        assert.equal(await pushUnique(queue, 'late'), 'queued late');
        await c.queen.take(queue, ['late'], { ...absent, ...wide(10) });
    });

    it('a schedule skips only while the workers have not finished its last job', async () => {
        const { queue } = await queueWithAbsentGroup(JOBS);
        await put(c.queen, queue, 's', { everySeconds: NEVER, payload: 1, overlap: 'skip' });
        await makeDue(c.instance, queue, 0);
        await fired(c.queen, queue, 's', 0);
        await makeDue(c.instance, queue, 1);
        await untilSchedule(c.queen, queue, 's', ({ skipped }) => skipped === 1);
        await work(queue, [`s@${past(0)}`]);
        await makeDue(c.instance, queue, 2);
        await fired(c.queen, queue, 's', 2);
    });

    it('a search shows the state in the other groups', async () => {
        const { queue } = await queueWithAbsentGroup(JOBS);
        await c.queen.push(queue, ['needle']);
        await work(queue, ['needle']);
        const { messages } = await search(c.queen, { queue, transactionId: 'needle' });
        assert.deepEqual(messages[0].groups, [{ name: 'workers', state: 'completed' }]);
    });

    it('SQS counts and converts the queue that it reads', async () => {
        const { labels } = await join(), queue = `${labels.namespace}.mail`;
        const call = (action, input) => c.sqs.ok(action, { QueueUrl: c.sqs.url(queue), ...input });
        await c.queen.push(queue, ['a']);
        const { Messages: [{ ReceiptHandle }] } = await call('ReceiveMessage', { WaitTimeSeconds: 20 });
        await call('DeleteMessage', { ReceiptHandle });
        const { Attributes } = await call('GetQueueAttributes', { AttributeNames: ['ApproximateNumberOfMessages'] });
        assert.equal(Attributes.ApproximateNumberOfMessages, '0');
        assert.match((await c.sqs.call('CreateQueue', { QueueName: queue })).headers['queen-warning'], /was converted/);
    });
});
