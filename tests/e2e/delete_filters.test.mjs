// A deleting route removes exactly what its query selects, and refuses a parameter it does not know.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, query, unique, useQueen } from './lib/queen.mjs';

describe('filters of deleting routes', () => {
    const c = useQueen();
    const remove = (target, body) => c.queen.request('DELETE', `/api/v1/${target}`, { body });
    const listed = async (filter) => (await c.queen.dlq(filter)).json.messages;

    /* Four dead letters, newest first: partitions a and b, for groups g and h. */
    async function deadLetters(queue) {
        for (const partition of ['a', 'b']) {
            await c.queen.push(queue, [partition], partition);
            for (const consumerGroup of ['g', 'h']) {
                const batch = await c.queen.take(queue, [partition], { consumerGroup });
                await batch.ack([[partition, 'dlq']]);
            }
        }
        return listed({ queue });
    }

    const purges = [
        ['a time before all of them', 0, () => ({ to: '2020-01-01T00:00:00Z' })],
        ['partition', 2, () => ({ partition: 'a' })],
        ['partition and group', 1, () => ({ partition: 'b', consumerGroup: 'h' })],
        ['a time range', 2, (all) => ({ from: all[2].failedAt, to: all[1].failedAt })],
    ];
    for (const [name, count, filterOf] of purges) {
        it(`a purge by ${name} deletes what the same query lists`, async () => {
            const queue = unique();
            const all = await deadLetters(queue);
            const filter = { queue, ...filterOf(all) };
            const selected = (await listed(filter)).map((letter) => letter.id);
            assert.equal((await remove(`dlq${query(filter)}`)).json.deleted, count);
            assert.deepEqual(await listed({ queue }), all.filter((letter) => !selected.includes(letter.id)));
        });
    }

    it('a filter in the body is refused and deletes nothing', async () => {
        const queue = unique();
        const all = await deadLetters(queue);
        await c.queen.push(queue, ['kept']);
        for (const target of [`dlq?queue=${queue}`, `queues/${queue}/clear`, `resources/queues/${queue}`, `consumer-groups/g/queues/${queue}`]) {
            for (const body of ['{"partition":"a"}', 'partition=a', '["a"]']) assertError(await remove(target, body), 400, /no body.*query parameters/);
        }
        for (const body of ['', ' ', 'null', '{ }', '[]']) {
            assert.equal((await remove(`dlq?queue=${queue}&partition=none`, body)).json.deleted, 0, body);
        }
        assert.deepEqual(await listed({ queue }), all);
        await c.queen.take(queue, ['kept'], { consumerGroup: 'g' });
    });

    it('an unknown or malformed filter is refused and deletes nothing', async () => {
        const queue = unique();
        const all = await deadLetters(queue);
        await c.queen.push(queue, ['kept']);
        const refusals = [
            [`dlq?queue=${queue}&Partition=a`, /Partition: .*queue, consumerGroup, partition, from, to/],
            [`dlq?queue=${queue}&limit=1`, /limit/],
            [`dlq?queue=${queue}&to=soon`, /\bto\b/],
            [`queues/${queue}/clear?Partition=a`, /Partition/],
            [`resources/queues/${queue}?partition=a`, /partition: .*none/],
            ['consumer-groups/nobody?queue=other', /queue/],
            [`consumer-groups/g/queues/${queue}?partition=a`, /partition/],
            [`messages/${all[0].partitionId}/b?consumerGroup=g`, /consumerGroup/],
            [`timers/${queue}/key?prefix=k`, /prefix/],
        ];
        for (const [target, pattern] of refusals) assertError(await remove(target), 400, pattern);
        assert.deepEqual(await listed({ queue }), all);
        await c.queen.take(queue, ['kept'], { consumerGroup: 'g' });
    });
});
