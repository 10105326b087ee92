// How why explains pauses, limits on consuming, and schedules.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { changeSchedules } from '../../lib/internals/schedules.mjs';
import { TIME, unique, useQueen } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };

describe('why on a paused, limited or scheduled queue', { concurrency: 4 }, () => {
    const c = useQueen();
    const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const states = ({ partitions }) => partitions.map((p) => `${p.consumerGroup} ${p.partition} ${p.state}`).sort();
    const filled = async (options) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ['a'], 'p1');
        await c.queen.push(queue, ['b'], 'p2');
        return queue;
    };

    it('shows a paused queue', async () => {
        const queue = await filled({ paused: true });
        await c.queen.nothing(queue, G);
        const found = await why(queue);
        assert.deepEqual([found.paused, found.findings.map((f) => f.state), states(found)], [true, ['paused'], ['g p1 paused', 'g p2 paused']]);
        assert.match(found.partitions[0].remedy, /Resume the queue/);
    });

    it('shows paused groups, also one that has never popped', async () => {
        const queue = await filled({});
        for (const group of ['g', 'later']) await c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/pause`, {});
        await c.queen.nothing(queue, G);
        await c.queen.take(queue, ['a'], { ...G, consumerGroup: 'h' });
        const found = await why(queue);
        assert.deepEqual(found.groups.map((g) => [g.name, g.paused]), [['g', true], ['h', false], ['later', true]]);
        assert.deepEqual(states(found), ['g p1 group_paused', 'g p2 group_paused', 'h p1 leased', 'h p2 waiting']);
        assert.match(found.partitions.find((p) => p.state === 'group_paused').remedy, /Resume the group/);
    });

    it('shows maxConcurrency, until an admin ends the lease', async () => {
        const queue = await filled({ maxConcurrency: 1 });
        await c.queen.take(queue, ['a'], { ...G, leaseSeconds: 3600 });
        const found = await why(queue);
        assert.deepEqual([found.maxConcurrency, states(found)], [1, ['g p1 leased', 'g p2 max_concurrency']]);
        assert.match(found.partitions[1].remedy, /raise maxConcurrency/);
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/p1/end-lease`, {});
        assert.deepEqual(states(await why(queue)), ['g p1 lease_expired', 'g p2 waiting']);
        await c.queen.take(queue, ['b'], G);
    });

    it('shows until when rateLimit holds a group', async () => {
        const rateLimit = { messages: 1, perSeconds: 3600 };
        const queue = await filled({ rateLimit });
        await (await c.queen.take(queue, ['a'], G)).complete();
        const found = await why(queue);
        assert.deepEqual([found.rateLimit, states(found)], [rateLimit, ['g p2 rate_limit']]);
        assert.match(found.partitions[0].limitedUntil, TIME);
        assert.match(found.partitions[0].remedy, /raise rateLimit/);
    });

    it('summarises the schedules, and says when one is overdue', async (t) => {
        const queue = await filled({});
        t.after(() => c.queen.delete(queue));
        const { json } = await c.queen.request('PUT', `/api/v1/schedules/${queue}/k`, { body: JSON.stringify({ everySeconds: 86400, payload: 1 }) });
        const { schedules, findings } = await why(queue);
        assert.deepEqual([schedules.count, schedules.nextAt, schedules.overdue, findings], [1, json.next[0], 0, []]);
        await changeSchedules(c.instance, queue, { nextAt: new Date(Date.now() - 3600e3).toISOString(), retryAt: new Date(Date.now() + 3600e3).toISOString() });
        const late = await why(queue);
        assert.deepEqual([late.schedules.overdue, late.findings.map((f) => f.state)], [1, ['schedules_overdue']]);
    });
});
