// A seek subscribes a group that has not popped yet. It and a change of the start time warn about what they may not mean.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { query, unique, useQueen } from '../../lib/queen.mjs';

const START = new Date(0), END = { toEnd: true };

describe('a group that a seek has made', { concurrency: 4 }, () => {
    const c = useQueen();
    const seek = (queue, group, target, partition) =>
        c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}${partition ? `/partitions/${partition}` : ''}/seek`, target);
    const changeStart = (group) => c.queen.post(`/api/v1/consumer-groups/${group}/subscription`, { subscriptionTimestamp: START });
    const warningOf = ({ status, headers, text }) => {
        assert.equal(status, 200, text);
        return headers['queen-warning'];
    };
    const listed = async (queue) => (await c.queen.get(`/api/v1/consumer-groups${query({ queue })}`)).json[0];
    async function drain(queue, consumerGroup, subscriptionMode) {
        const answer = await c.queen.pop(queue, { consumerGroup, subscriptionMode, batch: 100, partitions: 10, autoAck: true });
        return answer.status === 204 ? [] : answer.json.messages.map(({ transactionId }) => transactionId).sort();
    }
    async function filled() {
        const queue = unique();
        for (const partition of ['a', 'b']) await c.queen.push(queue, [`${partition}-old`], partition);
        return queue;
    }

    const FOLLOWING = ['a-later', 'b-later', 'c-later'];
    for (const [what, target, partition, mode, old] of [
        ['the queue to its end', END, undefined, 'new', []],
        ['the queue to its end', END, undefined, 'all', []],
        ['the queue to its start', { timestamp: START }, undefined, 'new', ['a-old', 'b-old']],
        ['the queue to a future time', { timestamp: '2999-01-01T00:00:00Z' }, undefined, 'new', []],
        ['a partition to its start', { timestamp: START }, 'a', 'new', ['a-old']],
        ['a partition to its end', END, 'a', 'all', ['b-old']],
    ]) {
        it(`gets all that follows a seek of ${what}, if its first pop says ${mode}`, async () => {
            const queue = await filled();
            await seek(queue, 'g', target, partition);
            for (const id of FOLLOWING) await c.queen.push(queue, [id], id[0]);
            assert.deepEqual(await drain(queue, 'g', mode), [...FOLLOWING, ...old].sort());
            assert.equal((await listed(queue)).subscriptionMode, mode);
        });
    }

    it('lags in a later partition before its first pop', async () => {
        const queue = await filled();
        await seek(queue, 'g', END);
        await c.queen.push(queue, ['m'], 'c');
        const { totalLag, partitionCursors } = await listed(queue);
        assert.deepEqual([totalLag, partitionCursors], [1, 3]);
    });

    it('gets a later partition as the group of a position does', async () => {
        const queue = await filled();
        const positions = [{ queue, partition: 'a', consumerGroup: 'g', subscriptionMode: 'new', offset: 1 }];
        assert.equal((await c.queen.post('/api/v1/transaction', { operations: [], positions })).json.success, true);
        await c.queen.push(queue, ['m'], 'c');
        assert.deepEqual(await drain(queue, 'g', 'new'), ['m']);
    });

    it('is refused a mistyped subscriptionFrom, which would choose its start', async () => {
        const queue = await filled();
        await seek(queue, 'g', END, 'a');
        assert.equal((await c.queen.pop(queue, { consumerGroup: 'g', subscriptionFrom: 'yesterdy' })).status, 400);
    });

    it('is announced by a warning, also in a dry run', async () => {
        for (const partition of [undefined, 'a']) {
            const queue = await filled();
            await drain(queue, 'billing');
            assert.equal(warningOf(await seek(queue, 'billing', END, partition)), undefined);
            assert.match(warningOf(await seek(queue, 'biling', { ...END, dryRun: true }, partition)), /no consumer group "biling", so this seek would create it/);
            assert.match(warningOf(await seek(queue, 'biling', END, partition)), /no consumer group "biling", so this seek created it; retention .* delete that group$/);
            assert.equal(warningOf(await seek(queue, 'biling', END, partition)), undefined);
        }
    });

    it('takes a new start time in the partitions that it has no cursor in', async () => {
        const queue = await filled(), group = unique('g');
        await seek(queue, group, END, 'a');
        assert.match(warningOf(await changeStart(group)), /moves no cursor that exists/);
        assert.deepEqual(await drain(queue, group, 'new'), ['b-old']);
    });

    it('is told when a new start time moves nothing', async () => {
        const queue = await filled(), group = unique('g');
        await drain(queue, group, 'new');
        assert.match(warningOf(await changeStart(group)), /moves no cursor that exists; to move the group, seek it/);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/${group}?deleteMetadata=false`);
        assert.equal(warningOf(await changeStart(group)), undefined);
        assert.deepEqual(await drain(queue, group, 'new'), ['a-old', 'b-old']);
    });
});
