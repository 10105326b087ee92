// What 2.0.0 is the first to store.
import assert from 'node:assert/strict';
import { feedEntries, idsOf, pushTogether } from '../../../lib/feed.mjs';
import { FilteredGroup } from '../../../lib/filters.mjs';
import { assertKept, deadLetters, get, post, queen, succeeded, take, WAIT } from './client.mjs';

export const FORMAT_13 = {
    async 'a filtered group with its condition, its copies and a dead letter'() {
        const group = () => new FilteredGroup(queen, 'filtered'), wait = { wait: true, timeout: WAIT.waitMs };
        await queen.configure('filtered');
        await group().push(['n0', 'y1', 'n2', 'y3', 'y4']);
        await (await group().take(['y1'], { ...wait, subscriptionMode: 'all', batch: 1 })).ack([['y1', 'dlq']]);
        return async () => {
            assert.deepEqual((await deadLetters('filtered')).map((letter) => [letter.transactionId, letter.consumerGroup]), [['y1', 'g']]);
            await post('/api/v1/queues/filtered/truncate', { partition: 'P', beforeOffset: 4, force: true });
            await group().take(['y4'], { ...wait, where: undefined, autoAck: true });
            await group().push(['n5', 'y6']);
            await group().take(['y6'], wait);
        };
    },

    async 'a filtered group that has popped by namespace, with a dead letter, a trace and a receipt'() {
        const queue = 'filtered.labelled', group = () => new FilteredGroup(queen, queue), wait = { wait: true, timeout: WAIT.waitMs };
        const byNamespace = async () => (await queen.popDiscover({ namespace: 'sieved', consumerGroup: 'g', subscriptionMode: 'all', autoAck: true })).json.messages;
        const once = (partitionId, offset) => queen.instance.psql(`select queen.once('${partitionId}', ${offset}, 'g', 'y2')`);
        await queen.configure(queue, { namespace: 'sieved' });
        await group().push(['n0', 'n1', 'y2', 'y3']);
        const batch = await group().take(['y2'], { ...wait, subscriptionMode: 'all', batch: 1 }), [{ partitionId, offset }] = batch.messages;
        await queen.post('/api/v1/traces', { partitionId, transactionId: 'y2', consumerGroup: 'g', data: {} });
        await once(partitionId, offset);
        await batch.ack([['y2', 'dlq']]);
        await byNamespace();
        return async () => {
            const [letter] = await deadLetters(queue);
            assert.deepEqual([letter.offset, letter.partitionId], [2, (await get(`/api/v1/resources/queues/${queue}`)).partitions[0].id]);
            assert.deepEqual([(await get(`/api/v1/traces/${partitionId}/y2`)).traces.length, await once(partitionId, 2)], [1, 'f']);
            await group().push(['n4', 'y5']);
            assert.deepEqual((await byNamespace()).at(-1).offset, 5);
            assert.equal((await get(`/api/v1/resources/queues/${queue}/depth`)).pending, 0);
        };
    },

    async 'a message that is set aside ahead of its cursor, and one that was dropped'() {
        const queue = 'set.aside';
        await queen.configure(queue, { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false });
        await queen.push(queue, ['dropped', 'a', 'aside', 'b']);
        await (await take(queue, ['dropped'])).ack([['dropped', 'failed']]);
        const batch = await take(queue, ['a', 'aside', 'b']);
        await batch.ack([['aside', 'retry', 'declined']]);
        await post(`/api/v1/messages/${batch.partitionId}/aside/dlq`, {});
        return async () => {
            for (const id of ['a', 'b']) await (await take(queue, [id], { batch: 10 })).complete();
            assert.equal((await get(`/api/v1/messages/${batch.partitionId}/dropped`)).consumerGroups[0].state, 'skipped');
        };
    },

    async 'the positions and times of the feed'() {
        const read = () => feedEntries(queen, { queues: ['fed.*'] });
        succeeded(await pushTogether(queen, ['a', 'b'].map((id) => ({ queue: `fed.${id}`, transactionId: id, payload: id }))));
        const numbered = await read();
        await queen.push('fed.a', ['c']);
        return async () => {
            await queen.push('fed.b', ['d']);
            const entries = await read();
            assert.equal(idsOf(entries), 'a b c d');
            assertKept(entries.slice(0, 2), numbered);
        };
    },
};
