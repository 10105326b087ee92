// A move of a group's cursors counts as its activity, also in partitions that have long been idle.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sweepPartitions } from '../../lib/internals/partitions.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const c = useQueen();

/** @type {Record<string, (queue: string) => [string, object]>} */
const MOVES = {
    'a seek of the queue': (queue) => [`consumer-groups/a/queues/${queue}/seek`, { toEnd: true }],
    'a seek of a partition': (queue) => [`consumer-groups/a/queues/${queue}/partitions/p/seek`, { timestamp: '2100-01-01T00:00:00Z' }],
    'a position': (queue) => ['transaction', { positions: [{ queue, partition: 'p', consumerGroup: 'a', offset: 1 }] }],
};

describe('lastActiveAt of a group in resting partitions', () => {
    for (const [name, move] of Object.entries(MOVES)) {
        it(`follows ${name} that moves nothing`, async () => {
            const queue = unique(), [path, body] = move(queue);
            const rest = () => until(async () => await sweepPartitions(c.instance, queue) === 0, 'the partition rests');
            const activeAt = async () => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json.groups[0].lastActiveAt;
            await c.queen.push(queue, ['x'], 'p');
            await (await c.queen.take(queue, ['x'], A)).complete();
            await rest();
            const before = await activeAt();
            assert.equal((await c.queen.post(`/api/v1/${path}`, body)).json.success, true);
            const after = await activeAt();
            assert.ok(after > before, `${after} > ${before}`);
            await rest();
            assert.equal(await activeAt(), after);
        });
    }
});
