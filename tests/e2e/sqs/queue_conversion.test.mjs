// CreateQueue on a queue that a native call has created.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageBacklog, predateQueue } from '../../lib/internals/sqs_queues.mjs';
import { unique } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, bodies, FIFO, HOUR, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs();
const options = async (name) => ({ ...(await c.queen.get(`/api/v1/resources/queues/${name}`)).json.options, namespace: 'from its name' });
const create = (QueueName, Attributes) => c.sqs.call('CreateQueue', { QueueName, Attributes });
const LONG = { VisibilityTimeout: `${HOUR}` };
const KEPT = { dedupWindowSeconds: 3600, retentionEnabled: false, retentionSeconds: 0, completedRetentionSeconds: 0 };

describe('CreateQueue', { concurrency: true }, () => {
    for (const [use, earlier, begin] of [
        ['push', ['old'], (queue) => queue.push(undefined, 'old')],
        ['pop', [], ({ name }) => c.queen.pop(name)],
        ['delayed push and a pop', [], ({ name }) => c.queen.pushItems([{ queue: name, payload: 1, delaySeconds: HOUR }]).then(() => c.queen.pop(name))],
    ]) {
        for (const [suffix, attributes] of [['', LONG], ['.fifo', { ...LONG, ...FIFO }]]) {
            it(`converts a queue${suffix} from a ${use}`, async () => {
                const queue = new SqsQueue(c.sqs, unique() + suffix), fresh = await c.sqs.create(attributes);
                await begin(queue);
                await c.sqs.ok('GetQueueUrl', { QueueName: queue.name });
                for (const { status, text } of await Promise.all([1, 2].map(() => create(queue.name, attributes)))) assert.equal(status, 200, text);
                assert.deepEqual(await options(queue.name), { ...await options(fresh.name), ...KEPT });
                await queue.send('a', 'b', 'c');
                assert.deepEqual(bodies([...await queue.receive(), ...await queue.receive()]).sort(), ['a', 'b', 'c', ...earlier]);
                assertSqsError(await create(queue.name, { VisibilityTimeout: '5' }), 'QueueNameExists');
            });
        }
    }

    it('warns of a conversion, and applies only the given attributes', async () => {
        const name = unique();
        await c.queen.push(name, ['a']);
        const before = await options(name);
        assert.match((await create(name, { MessageRetentionPeriod: '600' })).headers['queen-warning'], /was converted/);
        const { leaseTime, retentionEnabled, retentionSeconds } = await options(name);
        assert.deepEqual([leaseTime, retentionEnabled, retentionSeconds], [before.leaseTime, true, 600]);
    });

    it('adopts a queue from a delayed push of 0.7.0 only while it is unused', async () => {
        const [unused, used] = [unique(), unique()], fresh = await c.sqs.create();
        await c.queen.pushItems([unused, used].map((queue) => ({ queue, payload: 1, delaySeconds: HOUR })));
        await c.queen.push(used, ['a']);
        for (const [name, expected] of [[unused, await options(fresh.name)], [used, await options(used)]]) {
            await predateQueue(c.instance, name);
            assert.equal((await create(name)).status, 200);
            assert.deepEqual(await options(name), expected);
        }
    });

    it('converts nothing if it is refused', async () => {
        const name = unique();
        await c.queen.push(name, ['a']);
        const before = await options(name);
        assertSqsError(await create(name, FIFO), 'QueueNameExists', /FifoQueue/);
        assertSqsError(await create(name, { DelaySeconds: '901' }), 'InvalidAttributeValue');
        await ageBacklog(c.instance, name);
        assertSqsError(await create(name, { MessageRetentionPeriod: '600' }), 'QueueNameExists', /would delete/);
        assert.deepEqual(await options(name), before);
    });

    for (const [route, body] of [['configure', (queue) => ({ queue })], ['apply', (queue) => ({ queues: { [queue]: { options: { leaseTime: 60 } } } })]]) {
        it(`leaves a queue ordered after ${route}, and warns as a send does`, async () => {
            const queue = new SqsQueue(c.sqs, unique());
            await queue.push(undefined, 'a');
            const before = await options(queue.name);
            assert.equal((await c.queen.post(`/api/v1/${route}`, body(queue.name))).status, 200);
            for (const { headers } of [await create(queue.name), await queue.call('SendMessage', { MessageBody: 'm' })]) {
                assert.match(headers['queen-warning'], /one message in flight/);
            }
            assert.deepEqual(await options(queue.name), before);
        });
    }

    it('does not pass a configured job queue off as a FIFO queue', async () => {
        const name = `${unique()}.fifo`;
        await c.queen.configure(name, { profile: 'jobs' });
        assertSqsError(await create(name, FIFO), 'QueueNameExists', /FifoQueue/);
        assert.match((await create(name)).headers['queen-warning'], /keeps no order/);
    });
});
