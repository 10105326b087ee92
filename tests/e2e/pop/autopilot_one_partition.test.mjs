// By default, autopilot gives a consumer without a group one partition or job, so a bad message fails no other customer's.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobIds } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const CUSTOMERS = jobIds(40, 'customer');
const BAD = ['customer13', 'customer29'];
const AUTO = { autopilot: true };
const POLL = { ...AUTO, wait: true, timeout: 30000 };

const KINDS = {
    partitions: { options: {}, item: (customer) => ({ partition: customer }) },
    jobs: { options: { profile: 'jobs' }, item: () => ({}) },
};

/* The handler fails its whole batch, as in Queen MQ's libraries. */
function acksOf(messages) {
    const status = messages.some(({ transactionId }) => BAD.includes(transactionId)) ? 'failed' : 'completed';
    return messages.map((message) => ackOf(message, status));
}

for (const [kind, { options, item }] of Object.entries(KINDS)) {
    describe(`autopilot without a group, on the ${kind} of 40 customers`, { concurrency: 4 }, () => {
        const c = useQueen();

        async function filled(more) {
            const queue = unique();
            await c.queen.configure(queue, { ...options, ...more, namespace: queue });
            await c.queen.pushItems(CUSTOMERS.map((customer) => ({ queue, transactionId: customer, payload: 1, ...item(customer) })));
            return queue;
        }

        /* Resolves to the size of the largest batch. */
        async function drain(queue, pop, next) {
            let largest = 0, messages;
            for (let left = CUSTOMERS.length; left > 0;) {
                messages ??= (await pop(queue)).json.messages;
                left -= messages.length;
                largest = Math.max(largest, messages.length);
                const answer = messages[0].leaseId ? await c.queen.post('/api/v1/ack/batch', { acknowledgments: acksOf(messages), next }) : undefined;
                messages = answer?.json.next?.messages;
            }
            return largest;
        }

        const byName = (parameters) => (queue) => c.queen.pop(queue, parameters);
        const CONSUMERS = {
            'a pop': (queue) => drain(queue, byName(AUTO)),
            'a poll': (queue) => drain(queue, byName(POLL)),
            'a poll with a batch size': (queue) => drain(queue, byName({ ...POLL, batch: 10 })),
            'a poll of a list': (queue) => drain(queue, () => popList(c.queen, [`${queue}-empty`, queue], POLL)),
            'a poll of a namespace': (queue) => drain(queue, () => c.queen.popDiscover({ ...POLL, namespace: queue })),
            'the next of an ack': (queue) => drain(queue, byName(POLL), { queue, ...AUTO }),
        };
        for (const [name, consume] of Object.entries(CONSUMERS)) {
            it(`${name} makes dead letters of the two bad messages only`, async () => {
                const queue = await filled({ retryLimit: 0 });
                const largest = await consume(queue);
                const dead = (await c.queen.dlq({ queue })).json.messages.map(({ transactionId }) => transactionId);
                assert.deepEqual([dead.sort(), largest], [BAD, 1]);
            });
        }

        it('a poll with autoAck gets one message at a time', async () => {
            assert.equal(await drain(await filled(), byName({ ...POLL, autoAck: true })), 1);
        });

        it('a pop that sets partitions gets that many', async () => {
            assert.equal((await c.queen.pop(await filled(), { ...AUTO, partitions: 5 })).json.messages.length, 5);
        });
    });
}
