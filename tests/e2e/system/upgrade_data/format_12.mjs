// What 1.2.0 was the first to store.
import assert from 'node:assert/strict';
import { until } from '../../../lib/queen.mjs';
import { copies, idsByPartition, placeOf, pushEvents } from '../../../lib/readers.mjs';
import { deadLetters, get, post, queen, WAIT } from './client.mjs';

const ackOf = ({ transactionId, partitionId, leaseId }, more) => ({ transactionId, partitionId, leaseId, status: 'completed', ...more });
const pop = async (queue) => (await queen.pop(queue, { batch: 10, wait: true, timeout: WAIT.waitMs })).json.messages;

/* The first leased batch of these ids. */
async function leased(queue, ids) {
    await queen.configure(queue, { dedupWindowSeconds: 0, leaseTime: 3600 });
    for (const id of ids) await queen.push(queue, [id]);
    return pop(queue);
}

export const FORMAT_12 = {
    async 'the default retryMode of a job queue, which is later in 1.2.0 and inOrder since'() {
        const { options } = await queen.configure('overtaking', { profile: 'jobs', retryDelay: 3600000 });
        await queen.push('overtaking', ['a', 'b'], 'ada');
        return async () => {
            await queen.configure('overtaking', { profile: 'jobs', retryDelay: 3600000 }, { mode: 'replace' });
            await post('/api/v1/ack', ackOf((await pop('overtaking'))[0], { status: 'failed' }));
            if (options.retryMode === 'later') assert.deepEqual((await pop('overtaking')).map(({ transactionId }) => transactionId), ['b']);
            else await queen.nothing('overtaking');
        };
    },

    async 'dedupBy, the ids of its copies, and the counts of a reader'() {
        await queen.configure('apart.source');
        await queen.configure('apart.copies', { from: 'apart.source', dedupBy: 'message' });
        const newCopies = async () => (await copies(queen, 'apart.copies', 'apart.source')).length;
        await queen.push('apart.source', ['a']);
        assert.equal(await newCopies(), 1);
        return async () => {
            await post(`/api/v1/consumer-groups/${placeOf('apart.copies')}/queues/apart.source/seek`, { timestamp: '2000-01-01T00:00:00Z' });
            assert.equal(await newCopies(), 0);
            assert.deepEqual((await get('/api/v1/resources/queues/apart.copies')).routeCounts.from, [{ queue: 'apart.source', judged: 2, matched: 2 }]);
        };
    },

    async 'a reader that merges partitions, and has no dedupBy'() {
        await queen.configure('merging.source');
        await queen.configure('merging.copies', { from: 'merging.source', partitionBy: 'data.to' });
        const newCopies = async (...events) => {
            const pushed = await pushEvents(queen, 'merging.source', events);
            return [pushed, idsByPartition(await copies(queen, 'merging.copies', 'merging.source'))];
        };
        await newCopies(['paid', { to: 'all' }, 'a']);
        return async () => {
            const [[second], received] = await newCopies(['paid', { to: 'all' }, 'b'], ['bare', {}, 'b']);
            assert.deepEqual(received, { all: [`paid~${second.message_id}`], b: ['bare'] });
        };
    },

    async 'readers, of which an erase must know where they put their copies'() {
        const readers = { jobs: { profile: 'jobs' }, keyed: { partitionBy: 'data.id' }, plain: {}, spread: { spread: 2 } };
        await queen.configure('erased.source');
        for (const [name, options] of Object.entries(readers)) await queen.configure(`erased.${name}`, { from: 'erased.source', ...options });
        const left = async (partition) => (await post('/api/v1/queues/erased.source/erase', { partition, force: true })).readers;
        return async () => {
            assert.deepEqual(await left('p'), ['erased.jobs', 'erased.keyed']);
            assert.deepEqual(await left('Default'), ['erased.jobs', 'erased.keyed', 'erased.spread']);
        };
    },

    async 'conditions with or, not, contains, an array and an empty list'() {
        const forms = [
            ['data.n = 1 or data.n = 2', ['one', 'two']],
            ['not (data.n = 1)', ['two', 'none']],
            ['data.n not exists', ['none']],
            ["data.tags contains 'a'", ['one']],
            ['data.tags = []', ['two']],
            ['data.n in ()', []],
        ];
        await queen.configure('logic.source');
        for (const [n, [where]] of forms.entries()) await queen.configure(`logic.${n}`, { from: 'logic.source', where });
        return async () => {
            await pushEvents(queen, 'logic.source', [['one', { n: 1, tags: ['a'] }], ['two', { n: 2, tags: [] }], ['none', {}]]);
            for (const [n, [where, expected]] of forms.entries()) {
                assert.deepEqual((await copies(queen, `logic.${n}`, 'logic.source')).map((message) => message.transactionId), expected, where);
            }
        };
    },

    async 'a partition that is truncated inside a leased segment, and one that is truncated to its end'() {
        await queen.configure('cut.log', { leaseTime: 3600 });
        await queen.push('cut.log', ['a', 'b', 'c']);
        const batch = await pop('cut.log');
        await queen.push('cut.log', ['d'], 'emptied');
        for (const partition of ['Default', 'emptied']) await post('/api/v1/queues/cut.log/truncate', { partition, beforeOffset: 1, force: true });
        return async () => {
            const { entries } = await post('/api/v1/fetch', { entries: ['Default', 'emptied'].map((partition) => ({ queue: 'cut.log', partition, offset: 1 })) });
            assert.deepEqual(entries.map(({ logStartOffset, records }) => [logStartOffset, records.map(({ transactionId }) => transactionId)]), [[1, ['b', 'c']], [1, []]]);
            for (const message of batch) assert.equal((await post('/api/v1/ack', ackOf(message)))[0].success, true);
        };
    },

    async 'the count of a queue with maxSize, and what was pushed after it'() {
        const queue = 'counted.size';
        const push = async (count) => (await queen.pushItems(Array.from({ length: count }, () => ({ queue, payload: 1 })))).status;
        await queen.configure(queue, { enforce: ['maxSize'], maxSize: 30 });
        assert.deepEqual([await push(10), await push(10)], [201, 201]);
        return async () => assert.deepEqual([await push(11), await push(10)], [429, 201]);
    },

    async 'retentionBytes and its count'() {
        const size = async () => (await get('/api/v1/resources/queues/sized')).retainedBytes;
        await queen.configure('sized', { retentionEnabled: true, retentionBytes: 2 ** 40 });
        for (const id of ['a', 'b']) await queen.push('sized', [id]);
        return async () => {
            assert.equal((await queen.configure('sized')).options.retentionBytes, 2 ** 40);
            await until(async () => await size() > 0, 'the queue has a size');
            await queen.configure('sized', { retentionBytes: 1 });
            await until(async () => await size() === 0, 'the limit has deleted both messages');
        };
    },

    async 'a batch that is delivered singly after a nack of a shared id'() {
        const [first] = await leased('shared.nacked', 'aaa');
        await post('/api/v1/ack', ackOf(first, { status: 'retry' }));
        return async () => {
            for (const offset of [0, 1, 2]) {
                const batch = await pop('shared.nacked');
                assert.deepEqual(batch.map((message) => message.offset), [offset]);
                await post('/api/v1/ack', ackOf(batch[0]));
            }
        };
    },

    async 'the failure of a message in the middle of its batch, for a dead letter by request'() {
        const [, failing] = await leased('failing.second', 'abc');
        await post('/api/v1/ack', ackOf(failing, { status: 'failed', error: 'declined' }));
        return async () => {
            await post(`/api/v1/messages/${failing.partitionId}/b/dlq`, {});
            assert.deepEqual((await deadLetters('failing.second')).map(({ errorMessage }) => errorMessage), ['declined']);
            for (const id of ['a', 'c']) {
                const batch = await pop('failing.second');
                assert.deepEqual(batch.map(({ transactionId }) => transactionId), [id]);
                await post('/api/v1/ack', ackOf(batch[0]));
            }
        };
    },

    async 'the offsets of the messages that a transaction has passed'() {
        const batch = await leased('shared.passed', 'abc');
        const step = async (offset) => (await queen.post('/api/v1/transaction', {
            operations: [{ type: 'ack', ...ackOf(batch[offset], { offset }) }, { type: 'push', queue: 'shared.results', payload: offset }],
        })).json.success;
        assert.equal(await step(2), true);
        return async () => assert.deepEqual([await step(1), await step(1), await step(0)], [true, false, true]);
    },
};
