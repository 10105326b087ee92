// A link whose transactionId the target partition already has.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { purgeHashes } from '../../lib/internals/txns.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { drain, newQueue, pushEvents } from '../../lib/readers.mjs';

describe('a link whose id is taken', { concurrency: true }, () => {
    const c = useQueen();

    /* Each order has a partition with one event `paid`. */
    async function orders(...names) {
        const source = unique();
        const pushed = await pushEvents(c.queen, source, names.map((order) => ['paid', { order }, order]));
        return { source, extended: Object.fromEntries(names.map((order, i) => [order, `paid~${pushed[i].message_id}`])) };
    }
    const linkOf = (source, queue, partition, more) => ({ type: 'link', queue, from: { queue: source, partition, offset: 0 }, ...more });
    const commit = (operations) => c.queen.post('/api/v1/transaction', { operations });
    async function link(source, target, ...partitions) {
        const answer = await commit(partitions.map((partition) => linkOf(source, target, partition)));
        assert.equal(answer.json.success, true, answer.text);
        return answer.json.results.map(({ transactionId, duplicate }) => [transactionId, duplicate ?? false]);
    }
    const copies = async (target) => (await drain(c.queen, target)).map(({ data }) => data.order);

    for (const [kind, options] of Object.entries({ 'an ordered queue': {}, 'a job queue': { profile: 'jobs' }, 'a spread queue': { spread: 8 } })) {
        it(`is stored once in ${kind}, whichever message has the id and however often it is repeated`, async () => {
            const { source, extended } = await orders('a', 'b', 'c', 'd'), target = await newQueue(c.queen, options);
            assert.deepEqual(await link(source, target, 'a', 'b', 'a'), [['paid', false], [extended.b, false], ['paid', true]]);
            assert.deepEqual(await link(source, target, 'c', 'c', 'a', 'b'), [[extended.c, false], [extended.c, true], ['paid', true], [extended.b, true]]);
            assert.deepEqual(await link(source, target, 'd'), [[extended.d, false]]);
            assert.deepEqual(await link(source, target, 'd'), [[extended.d, true]]);
            assert.deepEqual(await copies(target), ['a', 'b', 'c', 'd']);
        });
    }

    it('is stored for each of many steps that ack and link at once', async () => {
        const names = [...'abcdefgh'], { source } = await orders(...names), target = unique();
        const { messages } = (await c.queen.pop(source, { batch: 8, partitions: 8 })).json;
        await Promise.all(messages.map(({ transactionId, partitionId, leaseId, partition }) =>
            commit([{ type: 'ack', transactionId, partitionId, leaseId }, linkOf(source, target, partition)])));
        assert.deepEqual((await copies(target)).sort(), names);
    });

    it('is stored beside a push or a delayed push that has the id', async () => {
        const { source, extended } = await orders('a'), [target, delayed] = [unique(), unique()];
        const push = { transactionId: 'paid', payload: { order: 'pushed' } };
        await commit([{ type: 'push', queue: target, ...push }, linkOf(source, target, 'a')]);
        assert.deepEqual(await copies(target), ['pushed', 'a']);
        await c.queen.pushItems([{ queue: delayed, delaySeconds: 3600, ...push }]);
        assert.deepEqual(await link(source, delayed, 'a'), [[extended.a, false]]);
    });

    it('is no repeat of another message at its expectedOffset, also after the dedup window', async () => {
        const { source, extended } = await orders('a', 'b'), target = unique();
        const append = (order, expectedOffset) => commit([linkOf(source, target, order, { partition: 'p', expectedOffset })]);
        await append('a', 0);
        assert.equal((await append('b', 0)).status, 409);
        assert.equal((await append('b', 1)).json.results[0].transactionId, extended.b);
        await purgeHashes(c.instance, target);
        assert.equal((await append('b', 0)).status, 409);
        assert.equal((await append('a', 0)).json.results[0].duplicate, true);
    });

    it('is stored once by a sink whose source is gone, or that names its message id', async () => {
        const { source } = await orders('a'), target = unique();
        await pushEvents(c.queen, target, [['paid', { order: 'pushed' }]]);
        const [{ partitionId }] = await drain(c.queen, source);
        const query = await c.queen.post('/streams/v1/queries', { name: source, source_queue: source, config_hash: 'h' });
        const sink = (order, offset, more) => ({ queue: target, payload: { order }, link: { offset, transactionId: 'paid' }, ...more });
        const sinks = [sink('gone', 7), sink('gone too', 8), sink('named', 0, { messageId: randomUUID() })];
        for (const status of ['queued', 'duplicate']) {
            const answer = await c.queen.post('/streams/v1/cycle', { query_id: query.json.query_id, partition_id: partitionId, consumer_group: 'g', push_items: sinks });
            assert.deepEqual(answer.json.push_results.map((one) => one.status), Array(3).fill(status));
        }
        assert.deepEqual(await copies(target), ['pushed', 'gone', 'gone too', 'named']);
    });

    it('is stored once by a stream cycle, unless the sink has an id of its own', async () => {
        const { source, extended } = await orders('a'), target = unique();
        await pushEvents(c.queen, target, [['paid', { order: 'pushed' }], ['own', { order: 'own' }]]);
        const [{ partitionId }] = await drain(c.queen, source);
        const query = await c.queen.post('/streams/v1/queries', { name: source, source_queue: source, config_hash: 'h' });
        const sink = { queue: target, payload: { order: 'a' }, link: { offset: 0, transactionId: 'paid' } };
        for (const status of ['queued', 'duplicate']) {
            const answer = await c.queen.post('/streams/v1/cycle', {
                query_id: query.json.query_id, partition_id: partitionId, consumer_group: 'g', push_items: [sink, { ...sink, transactionId: 'own' }],
            });
            assert.deepEqual(answer.json.push_results.map((one) => [one.transactionId, one.status]), [[extended.a, status], ['own', 'duplicate']]);
        }
        assert.deepEqual(await copies(target), ['pushed', 'own', 'a']);
    });
});
