// CreateQueue on a queue that nobody has configured, and that native consumers read.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sweepPartitions } from '../../lib/internals/partitions.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const options = async (name) => (await c.queen.get(`/api/v1/resources/queues/${name}`)).json.options;
const take = (name, parameters) => c.queen.take(name, ['a'], parameters);

const USES = {
    'a lease': take,
    'a lease of a named group': (name) => take(name, { consumerGroup: 'g', subscriptionMode: 'all' }),
    'a pop with autoAck': (name) => take(name, { autoAck: true }),
    async 'an ack, when its partition has come to rest'(name) {
        await (await take(name)).complete();
        await until(async () => await sweepPartitions(c.instance, name) === 0, 'the sweep', 60000);
    },
};

describe('CreateQueue leaves a queue alone, and warns,', { concurrency: true }, () => {
    for (const [use, begin] of Object.entries(USES)) {
        it(`after ${use}`, async () => {
            const QueueName = unique();
            await c.queen.push(QueueName, ['a']);
            await begin(QueueName);
            const before = await options(QueueName);
            for (const [Attributes, warning] of [[{}, /left as it is/], [{ VisibilityTimeout: '7' }, /left as it is.*VisibilityTimeout/]]) {
                const { status, text, headers } = await c.sqs.call('CreateQueue', { QueueName, Attributes });
                assert.equal(status, 200, text);
                assert.deepEqual(await options(QueueName), before);
                assert.match(headers['queen-warning'], warning);
            }
        });
    }
});
