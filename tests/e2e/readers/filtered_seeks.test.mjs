// Seeks and positions move a filtered group as they move any other.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup } from '../../lib/filters.mjs';
import { cutMessages, holdCopying, storedCopies } from '../../lib/internals/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { newQueue } from '../../lib/readers.mjs';

const c = useQueen({ workers: 2, env: holding(FILTER_PATIENCE) });
const json = async (target) => (await c.queen.get(`/api/v1/${target}`)).json;
const AUTO = { autoAck: true }, NEW = { subscriptionMode: 'new' };

const position = (g, offset, partition = 'P') => ({ queue: g.queue, partition, consumerGroup: 'g', offset });
const MOVES = {
    'a seek': (g, offset) => g.call('POST', 'partitions/P/seek', { offset }),
    'a position': (g, offset) => g.call('POST', '/api/v1/transaction', { positions: [position(g, offset)] }),
};

/** A queue with the messages, each in a push of its own, and a group that has yet to pop. */
async function filled(ids, options) {
    const g = new FilteredGroup(c.queen, await newQueue(c.queen, options));
    for (const id of ids) await g.push([id]);
    return g;
}

for (const [name, move] of Object.entries(MOVES)) {
    describe(`${name} of a filtered group`, () => {
        it("goes to the queue's offset", async () => {
            const g = await filled(['n0', 'y1', 'n2', 'n3', 'y4', 'y5']);
            await g.take(['y1'], { subscriptionMode: 'all', batch: 1 });
            for (const [offset, ids] of [[4, ['y4', 'y5']], [2, ['y4', 'y5']], [0, ['y1', 'y4', 'y5']], [5, ['y5']], [6, []]]) {
                await move(g, offset);
                await g.take(ids, AUTO);
            }
            await cutMessages(c.instance, g.queue, 'completed');
            assert.equal((await json(`resources/queues/${g.queue}`)).totals.total, 0, 'no second cursor holds the messages');
        });

        it('goes back before the start of a new group', async () => {
            const g = await filled(['y0', 'n1', 'y2']);
            await g.take([], NEW);
            await g.push(['y3']);
            await g.take(['y3']);
            await move(g, 1);
            await g.take(['y2', 'y3'], AUTO);
            await move(g, 0);
            const { messages } = await g.take(['y0', 'y2', 'y3'], AUTO), originals = await c.queen.take(g.queue, ['y0', 'n1', 'y2', 'y3']);
            assert.deepEqual(messages.map((m) => m.createdAt), [0, 2, 3].map((offset) => originals.messages[offset].createdAt));
            assert.equal(await storedCopies(c.instance, g.queue), 3);
        });

        it('comes before its first pop', async () => {
            const g = await filled(['y0', 'n1', 'y2', 'y3']);
            await move(g, 1);
            await g.take(['y2', 'y3'], { ...AUTO, ...NEW });
            await move(g, 0);
            await g.take(['y0', 'y2', 'y3']);
            assert.deepEqual((await json(`consumer-groups?queue=${g.queue}`)).map((row) => row.name), ['g']);
        });

        it('comes before its first match', async () => {
            const g = await filled(['n0', 'n1']);
            await g.take([], { subscriptionMode: 'all' });
            await move(g, 1);
            await g.push(['y2']);
            await g.take(['y2']);
        });

        it('passes what the keeper has yet to judge, and can return to it', async () => {
            const g = await FilteredGroup.start(c.queen);
            await g.push(['y0']);
            await g.depth();
            await holdCopying(c.instance, g.queue, true);
            await g.push(['y1', 'y2', 'y3']);
            await move(g, 3);
            await holdCopying(c.instance, g.queue, false);
            await g.take(['y3'], AUTO);
            await move(g, 2);
            await g.take(['y2', 'y3']);
        });

        it('keeps its retries, its completed messages and its earlier matches after passing the keeper', async () => {
            const g = await FilteredGroup.start(c.queen, { retryMode: 'later', retryDelay: 3600000 });
            await g.push(['y0', 'y1']);
            await (await g.take(['y0', 'y1'])).ack([['y0', 'failed'], ['y1', 'completed']]);
            await holdCopying(c.instance, g.queue, true);
            await g.push(['y2', 'y3', 'y4']);
            await move(g, 5);
            await move(g, 4);
            await holdCopying(c.instance, g.queue, false);
            await g.take(['y4'], AUTO);
            await g.call('POST', '/api/v1/consumer-groups/g/subscription', { queue: g.queue, where: "data.k = 'n'" });
            await move(g, 3);
            await g.take(['y3', 'y4'], { ...AUTO, where: undefined });
            assert.equal((await g.depth()).waitingRetries, 1);
        });

        it('goes before its start without doubling a replay', async () => {
            const g = await filled(['y0']);
            await g.take([], NEW);
            await g.push(['y1']);
            await (await g.take(['y1'])).ack([['y1', 'dlq']]);
            await holdCopying(c.instance, g.queue, true);
            await move(g, 0);
            await g.call('POST', '/api/v1/dlq/replay', { queue: g.queue });
            await holdCopying(c.instance, g.queue, false);
            await g.take(['y0', 'y1'], AUTO);
            await g.take([]);
        });

        it('holds after its cursors were deleted', async () => {
            const g = await filled(['y0']);
            await g.take([], NEW);
            await g.call('DELETE', `${g.path}?deleteMetadata=false`);
            await move(g, 0);
            await g.take(['y0']);
        });
    });
}

describe('a filtered group that began as new', () => {
    it('gets the history of every partition after a seek to a time, as the preview says', async () => {
        const g = await filled(['y0', 'y1']);
        await g.push(['y2'], 'Q');
        const { messages } = await c.queen.take(g.queue, ['y0', 'y1']), target = { timestamp: messages[1].createdAt };
        await g.take([], NEW);
        const { partitions, redelivered } = await g.call('POST', 'seek', { ...target, dryRun: true });
        assert.deepEqual([partitions, redelivered, (await g.depth()).pending], [2, 2, 0]);
        const done = await g.call('POST', 'seek?counts=true', target);
        assert.deepEqual([done.partitionsUpdated, done.redelivered, (await g.depth()).pending], [2, 2, 2]);
        assert.deepEqual((await g.pop({ partitions: 2 })).json.messages.map((m) => m.transactionId).sort(), ['y1', 'y2']);
    });

    it('acks and goes back in one transaction, and a position of null returns it to its start', async () => {
        const g = await filled(['y0']);
        await g.take([], NEW);
        await g.push(['y1']);
        const [{ transactionId, partitionId, leaseId }] = (await g.take(['y1'])).messages;
        const ack = { type: 'ack', transactionId, partitionId, leaseId, consumerGroup: 'g', status: 'completed' };
        assert.equal((await g.call('POST', '/api/v1/transaction', { operations: [ack], positions: [position(g, 0)] })).success, true);
        await g.take(['y0', 'y1'], AUTO);
        await MOVES['a position'](g, null);
        await g.take(['y1']);
    });

    it('takes a position beyond the end, in a partition that does not exist', async () => {
        const g = await FilteredGroup.start(c.queen);
        await g.call('POST', '/api/v1/transaction', { positions: [position(g, 2, 'later')] });
        await g.push(['y0', 'y1', 'y2'], 'later');
        await g.take(['y2']);
    });

    it('starts again from a changed start time once its cursors are deleted', async () => {
        const name = unique('g'), g = new FilteredGroup(c.queen, (await filled(['y0'])).queue, name);
        await g.take([], NEW);
        await g.call('POST', `/api/v1/consumer-groups/${name}/subscription`, { subscriptionTimestamp: '2020-01-01T00:00:00Z' });
        await g.call('DELETE', `${g.path}?deleteMetadata=false`);
        await g.take(['y0']);
    });

    it('keeps the start that its labels have given it', async () => {
        const namespace = unique();
        await c.queen.popDiscover({ namespace, consumerGroup: 'g', ...NEW });
        const g = await filled(['n0', 'y1'], { namespace });
        await g.take(['y1'], NEW);
    });
});
