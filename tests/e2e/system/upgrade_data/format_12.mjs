// What the release after 1.1.0 was the first to store.
import assert from 'node:assert/strict';
import { copies, placeOf } from '../../../lib/readers.mjs';
import { get, post, queen } from './client.mjs';

export const FORMAT_12 = {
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
};
