// Whichever request meets a damaged segment, the log names its queue and partition.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

/* A worker logs ten lines of one kind in ten seconds, so this file causes fewer. */
describe('the log of a damaged segment', () => {
    const c = useQueen({ workers: 1 });

    async function assertLogged(queue, partition) {
        const isAbout = (line) => line.includes('segment at offset 0 cannot be read') && line.includes(`queue="${queue}"`);
        const line = await until(() => c.instance.log('worker').split('\n').find(isAbout), 'the log names the queue');
        assert.ok(line.includes(`partition="${partition}"`), line);
    }

    const link = (from) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'link', queue: unique(), from }] });
    const requests = {
        'a pop': ({ queue }) => c.queen.pop(queue, { consumerGroup: 'late', subscriptionMode: 'all' }),
        'a listing': ({ queue }) => c.queen.get(`/api/v1/messages?queue=${queue}`),
        'a message\'s page': ({ batch }) => c.queen.get(`/api/v1/messages/${batch.partitionId}/a`),
        'a search': ({ queue }) => c.queen.get(`/api/v1/messages/search?queue=${queue}&text=a`),
        'a dead letter': ({ batch }) => batch.ack([['a', 'dlq']]),
        'a link': ({ queue }) => link({ queue, partition: 'customer-7', offset: 0 }),
    };
    for (const [name, send] of Object.entries(requests)) {
        it(`names them for ${name}`, async () => {
            const queue = unique();
            await c.queen.push(queue, ['a'], 'customer-7');
            const batch = await c.queen.take(queue, ['a']);
            await damageSegments(c.instance, queue);
            await send({ queue, batch });
            await assertLogged(queue, 'customer-7');
        });
    }

    for (const [name, target] of [['a job', (queue) => `/api/v1/jobs/${queue}/a`], ['the overview of jobs', (queue) => `/api/v1/resources/jobs?queue=${queue}`]]) {
        it(`names them for ${name}`, async () => {
            const queue = await jobQueue(c.queen, ['a']);
            await c.queen.take(queue, ['a']);
            await damageSegments(c.instance, queue);
            await c.queen.get(target(queue));
            await assertLogged(queue, 'Default');
        });
    }
});
