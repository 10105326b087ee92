// The options and the route in the rows of the queue list, from which Queen MQ's `queenctl apply` plans.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { caughtUp, newQueue, pushEvents } from '../../lib/readers.mjs';

describe('a row of the queue list', { concurrency: 4 }, () => {
    const c = useQueen();
    const rowOf = async (queue) => (await c.queen.get(`/api/v1/resources/queues?search=${queue}`)).json.queues[0];
    const pageOf = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;

    it('has the options of the page, but for the labels beside them', async () => {
        const queue = await newQueue(c.queen, { leaseTime: 7, maxDeliveries: 3, task: 't' });
        const { namespace, task, ...options } = (await pageOf(queue)).options;
        const row = await rowOf(queue);
        assert.deepEqual([row.options, row.namespace, row.task, row.route], [options, namespace, task, null]);
        assert.deepEqual([row.options.leaseTime, row.options.encryptionEnabled], [7, false]);
    });

    it('names sources and readers in its route, and not in its options', async () => {
        const [plain, judged] = [await newQueue(c.queen), await newQueue(c.queen)];
        const reader = await newQueue(c.queen, { from: [plain, { queue: judged, where: 'data.n = 1' }], partitionBy: 'data.user', start: 'all' });
        const { route, options } = await rowOf(reader);
        const from = [{ queue: plain, where: '' }, { queue: judged, where: 'data.n = 1' }];
        assert.deepEqual(route, { from, partitionBy: 'data.user', catchingUp: false, readers: [], holders: [] });
        assert.deepEqual(['from', 'where', 'partitionBy', 'start'].filter((name) => name in options), []);
        const readers = [{ queue: reader, where: 'data.n = 1' }];
        assert.deepEqual((await rowOf(judged)).route, { from: [], partitionBy: 'same', catchingUp: false, readers, holders: [] });
    });

    it('has no holders, like the page, which counts as unread what neither a group nor a reader will get', async () => {
        const source = await newQueue(c.queen, { paused: true });
        await pushEvents(c.queen, source, [['a'], ['b']]);
        assert.equal((await pageOf(source)).totals.unread, 2);
        await newQueue(c.queen, { from: source, start: 'all' });
        const { totals, route } = await pageOf(source);
        assert.deepEqual([totals.pending, totals.unread, route.holders], [2, 0, []]);
    });

    it('says whether a reader is catching up', async () => {
        const source = await newQueue(c.queen, { paused: true }), reader = unique();
        await pushEvents(c.queen, source, [['a']]);
        await c.queen.configure(reader, { from: source, start: 'all' });
        assert.equal((await rowOf(reader)).route.catchingUp, true);
        await c.queen.configure(source, { paused: false });
        await caughtUp(c.queen, source, reader);
        assert.equal((await rowOf(reader)).route.catchingUp, false);
    });
});
