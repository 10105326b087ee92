// A handler fails its whole batch. Under autopilot, only the message that causes this becomes a dead letter.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobIds } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const IDS = jobIds(40, 'm');
const BAD = IDS[35];
const KINDS = {
    'a partition for each message': { options: {}, partitionOf: (id) => id },
    'one partition': { options: {}, partitionOf: () => 'p' },
    'a job queue': { options: { profile: 'jobs' }, partitionOf: () => undefined },
};

describe('one bad message of 40 under autopilot', { concurrency: 4 }, () => {
    const c = useQueen();

    async function filled({ options, partitionOf }, retryLimit) {
        const queue = unique();
        await c.queen.configure(queue, { ...options, retryLimit, retryDelay: 0 });
        await c.queen.pushItems(IDS.map((id) => ({ queue, partition: partitionOf(id), transactionId: id, payload: 1 })));
        return queue;
    }

    for (const [name, kind] of Object.entries(KINDS)) {
        for (const [consumerGroup, retryLimit] of [['g', 0], ['g', 1], [undefined, 0]]) {
            it(`is the only dead letter in ${name}, with retryLimit ${retryLimit} and ${consumerGroup ? 'a' : 'no'} group`, async () => {
                const queue = await filled(kind, retryLimit);
                const pop = () => c.queen.pop(queue, { autopilot: true, consumerGroup, subscriptionMode: consumerGroup && 'all' });
                for (let answer = await pop(); answer.status === 200; answer = await pop()) {
                    const { messages } = answer.json;
                    const status = messages.some(({ transactionId }) => transactionId === BAD) ? 'failed' : 'completed';
                    await c.queen.ackBatch(messages.map((message) => ackOf(message, status)), consumerGroup);
                }
                assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map(({ transactionId }) => transactionId), [BAD]);
            });
        }
    }

    it('does not shorten a batch that the client has set, or one that autoAck completes', async () => {
        for (const parameters of [{ batch: 40 }, { autoAck: true }]) {
            await c.queen.take(await filled(KINDS['one partition'], 0), IDS, { autopilot: true, ...parameters });
        }
    });
});
