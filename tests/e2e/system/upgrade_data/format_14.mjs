// What 2.1.0 is the first to store.
import assert from 'node:assert/strict';
import { feedPage } from '../../../lib/feed.mjs';
import { FilteredGroup } from '../../../lib/filters.mjs';
import { get, post, queen, WAIT } from './client.mjs';

export const FORMAT_14 = {
    async 'the replay of a filtered group whose message has no copy'() {
        const group = () => new FilteredGroup(queen, 'filtered.again');
        await queen.configure('filtered.again');
        await group().push(['n0', 'y1']);
        await (await group().take(['y1'], { subscriptionMode: 'all', wait: true, timeout: WAIT.waitMs })).ack([['y1', 'dlq']]);
        await group().call('DELETE', group().path);
        await group().take([], { subscriptionMode: 'new' });
        await group().call('POST', '/api/v1/dlq/replay', { queue: 'filtered.again' });
        return async () => assert.equal((await group().take(['y1'])).messages[0].offset, 1);
    },

    async 'a block and a suspension'() {
        const tenant = '7c9e6679-7425-40de-944b-e07fc1f90ae7';
        await queen.instance.psql(`select queen.block_put_v1(queen.tenant_default_v1()::uuid, 'van', 86400, 'stolen', 'ops'),
                                          queen.block_put_v1('${tenant}', '', 0, '', '')`);
        const { blocks } = await get('/api/v1/blocks');
        assert.equal(blocks[0].reason, 'stolen');
        return async () => {
            assert.deepEqual((await get('/api/v1/blocks')).blocks, blocks);
            assert.deepEqual((await get('/api/v1/system/suspensions')).suspensions.map((row) => row.tenant), [tenant]);
        };
    },

    async 'a loss in the feed'() {
        const queue = 'fed-truncated', { next: from } = await feedPage(queen, {});
        await queen.push(queue, ['a'], 'p');
        await post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset: 1, force: true });
        return async () => assert.deepEqual((await feedPage(queen, { from, queues: [queue] })).mayHaveLost, [queue]);
    },
};
