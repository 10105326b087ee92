// A deleting route removes exactly what its query selects, and refuses what might be another filter.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, query, unique, useQueen } from '../../lib/queen.mjs';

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

    it('input that cannot narrow a deletion is ignored with a warning', async () => {
        const extras = [['_=1'], ['force=true&dryRun=false'], ['1772359200'], ['', '{"force":true,"comment":"old","partition":null}'], ['', 'confirm=yes'],
            ['confirm=DELETE&cascade&delete_messages=1&cacheBuster=x&no-cache&access_token=x']];
        for (const [search, body] of extras) {
            const queue = unique();
            const [letter] = await deadLetters(queue);
            const ignored = async (target) => {
                const answer = await remove(`${target}${search}`, body);
                assert.equal(answer.status, 200, `${target}: ${answer.text}`);
                assert.match(answer.headers['queen-warning'], /ignored/);
            };
            for (const target of [`messages/${letter.partitionId}/b?`, `dlq?queue=${queue}&`]) await ignored(target);
            assert.deepEqual(await listed({ queue }), []);
            for (const target of [`timers/${queue}/k`, `queues/${queue}/clear`, `consumer-groups/g/queues/${queue}`, `consumer-groups/${queue}`, `resources/queues/${queue}`]) {
                await ignored(`${target}?`);
            }
            assertError(await c.queen.get(`/api/v1/resources/queues/${queue}`), 404);
        }
    });

    it('a body may repeat what the path and the query select', async () => {
        const queue = unique();
        await deadLetters(queue);
        const send = (target, more) => remove(target, JSON.stringify({ queue, ...more }));
        for (const more of [{ partition: 'b' }, { reason: 'timeout' }, { dryRun: true }, { force: false }, { purge: { consumerGroup: 'g' } }]) {
            assertError(await send(`dlq?queue=${queue}&partition=a`, more), 400, new RegExp(`^${Object.keys(more)} might narrow`));
        }
        assert.equal((await send(`dlq?queue=${queue}&partition=a`, { partition: 'a' })).json.deleted, 2);
        assertError(await send(`consumer-groups/${queue}`), 400, /^queue/);
        assertError(await send(`consumer-groups/g/queues/${queue}`, { deleteMetadata: false }), 400, /^deleteMetadata/);
        assert.equal((await send(`consumer-groups/g/queues/${queue}`, { deleteMetadata: true })).status, 200);
        assert.equal((await send(`resources/queues/${queue}`, { reason: 'unused' })).json.deleted, true);
    });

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
            [`dlq?queue=${queue}&to=05.01.2099`, /^to is ambiguous/],
            [`queues/${queue}/clear?_=1&dryRun`, /dryRun/],
            [`queues/${queue}/clear?Partition=a`, /Partition/],
            ...['purge=completed', 'cascade=none', 'deleteCompletedMessages=true', 'deleteOldData=1', 'cacheOnly=true', 'pageToken=2']
                .map((search) => [`queues/${queue}/clear?${search}`, /might narrow/]),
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
