// The warning about a link that is dropped as a duplicate.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { drain, pushEvents } from '../../lib/readers.mjs';

describe('a link that is dropped as a duplicate', () => {
    const c = useQueen();

    it('gets a warning in a transaction, whether the id is stored or comes earlier in the request', async () => {
        const source = unique(), target = unique();
        await pushEvents(c.queen, source, ['a', 'b', 'c'].map((order) => ['paid', { order }, order]));
        async function link(...partitions) {
            const operations = partitions.map((partition) => ({ type: 'link', queue: target, from: { queue: source, partition, offset: 0 } }));
            const answer = await c.queen.post('/api/v1/transaction', { operations });
            assert.equal(answer.json.success, true, answer.text);
            return answer.headers['queen-warning'];
        }
        assert.match(await link('a', 'b', 'c'), /^links dropped as duplicates: 2, first operation 1; .* ids of their own$/);
        assert.match(await link('b'), /: 1, first operation 0;/);
        assert.deepEqual((await drain(c.queen, target)).map((copy) => copy.data), [{ order: 'a' }]);
    });

    it('gets a warning in a stream cycle that stores another sink', async () => {
        const source = unique(), target = unique();
        await pushEvents(c.queen, source, [['created'], ['paid']]);
        await pushEvents(c.queen, target, [['paid']]);
        const [{ partitionId }] = await drain(c.queen, source);
        const query = await c.queen.post('/streams/v1/queries', { name: source, source_queue: source, config_hash: 'h' });
        const answer = await c.queen.post('/streams/v1/cycle', { query_id: query.json.query_id, partition_id: partitionId, consumer_group: 'g',
            push_items: [0, 1].map((offset) => ({ queue: target, link: { offset } })) });
        assert.deepEqual(answer.json.push_results.map(({ status }) => status), ['queued', 'duplicate']);
        assert.match(answer.headers['queen-warning'], /: 1, first sink 1;/);
    });
});
