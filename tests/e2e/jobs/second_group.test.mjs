// The warning for a pop that adds a further consumer group to a job queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('a further group', { concurrency: 8 }, () => {
    const c = useQueen({ workers: 1 });
    const warningOf = async (answer) => (await answer).headers['queen-warning'];
    const G = 'consumerGroup=g&subscriptionMode=all';

    /* A job queue whose job the group first has finished. */
    async function finished() {
        const namespace = unique(), queue = await jobQueue(c.queen, ['a'], { namespace });
        assert.equal(await warningOf(c.queen.pop(queue, { consumerGroup: 'first', subscriptionMode: 'all', autoAck: true })), undefined);
        return { queue, namespace };
    }

    for (const [way, pop] of Object.entries({
        'a pop': ({ queue }) => c.queen.get(`/api/v1/pop/queue/${queue}?${G}`),
        'a poll': ({ queue }) => c.queen.get(`/api/v1/pop/queue/${queue}?${G}&batch=1&wait=true&timeout=100`),
        'a pop without a group': ({ queue }) => c.queen.pop(queue),
        'a pop of a partition': ({ queue }) => c.queen.get(`/api/v1/pop/queue/${queue}/partition/Default?${G}`),
        'a list': ({ queue }) => c.queen.post(`/api/v1/pop/queues?${G}`, { queues: [{ queue: unique() }, { queue }] }),
        'a pop by namespace': ({ namespace }) => c.queen.get(`/api/v1/pop?namespace=${namespace}&${G}`),
        'the next of an ack': async ({ queue }) => {
            const [job] = (await c.queen.pop(await jobQueue(c.queen, ['other']))).json.messages;
            return c.queen.post('/api/v1/ack/batch', { acknowledgments: [ackOf(job, 'completed', { consumerGroup: undefined })], next: { queues: [{ queue }] } });
        },
    })) {
        it(`warns ${way} that adds it, and no later one`, async () => {
            const made = await finished();
            assert.match(await warningOf(pop(made)), new RegExp(`finished jobs too.*"${made.queue}"`));
            assert.equal(await warningOf(pop(made)), undefined);
        });
    }

    it('is not said to repeat finished jobs if it starts now', async () => {
        assert.match(await warningOf(c.queen.pop((await finished()).queue, { consumerGroup: 'g', subscriptionMode: 'new' })), /every new job/);
    });

    it('warns none of the pops beside it', async () => {
        const { queue } = await finished(), groups = ['first', 'first', 'first', 'first', 'g', 'first', 'first'];
        const warnings = await Promise.all(groups.map((consumerGroup) => warningOf(c.queen.pop(queue, { consumerGroup, autopilot: true }))));
        assert.deepEqual(warnings.map(Boolean), groups.map((group) => group === 'g'));
    });

    it('is normal on an ordered queue', async () => {
        const queue = unique();
        for (const consumerGroup of ['first', 'g']) assert.equal(await warningOf(c.queen.pop(queue, { consumerGroup })), undefined);
    });
});
