// What 2.0.0 is the first to store.
import assert from 'node:assert/strict';
import { FilteredGroup } from '../../../lib/filters.mjs';
import { deadLetters, post, queen, WAIT } from './client.mjs';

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
};
