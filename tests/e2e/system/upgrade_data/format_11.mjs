// What 1.1.0 was the first to store.
import assert from 'node:assert/strict';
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

    async 'a reading queue'() {
        await queen.configure('read.source');
        await queen.configure('read.matches', { from: 'read.source', where: "data.t prefix 'yes'" });
        return async () => {
            await queen.push('read.source', ['no', 'yes']);
            await queen.take('read.matches', ['yes'], {}, { waitMs: 30000 });
        };
    },

    async 'retentionKeepLast'() {
        await queen.configure('sparing', { maxWaitTimeSeconds: 1, retentionKeepLast: 1 });
        await queen.push('sparing', ['a']);
        return async () => {
            assert.equal((await queen.configure('sparing')).options.retentionKeepLast, 1);
            await take('sparing', ['a']);
        };
    },
};
