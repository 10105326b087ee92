// Retention meets a retry in a named partition of a job queue.
import { it } from 'node:test';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });

it('a retry comes alone, also after retention has deleted an open message before it', async () => {
    const queue = await jobQueue(c.queen, []);
    await c.queen.push(queue, ['old'], 'p');
    await ageMessages(c.instance, queue, '2 days');
    await c.queen.push(queue, ['bad', 'next'], 'p');
    const batch = await c.queen.take(queue, ['old', 'bad', 'next'], { batch: 3 });
    await batch.ack([['bad', 'failed']]);
    await c.queen.configure(queue, { maxWaitTimeSeconds: 86400 });
    await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'the old message is deleted');
    await c.queen.take(queue, ['bad'], { batch: 3, wait: true, timeout: 20000 });
});
