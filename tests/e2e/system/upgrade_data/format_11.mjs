// What the release after 1.0.0 was the first to store.
import { queen, take } from './client.mjs';

export const FORMAT_11 = {
    async 'a subscription by labels'() {
        const group = { consumerGroup: 'g', subscriptionMode: 'new' };
        await queen.popDiscover({ namespace: 'followed', ...group });
        return async () => {
            await queen.push('followed.later', ['a']);
            await take('followed.later', ['a'], group);
        };
    },
};
