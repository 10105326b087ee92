// What 1.1.0 was the first to store.
import assert from 'node:assert/strict';
import { jobRoutes, wide } from '../../../lib/jobs.mjs';
import { copies, pushEvents } from '../../../lib/readers.mjs';
import { queen, take } from './client.mjs';

export const ABSENT_GROUP = 'the flow and the size limit of a queue whose labels have brought it an absent group';

export const FORMAT_11 = {
    async 'a subscription by labels'() {
        const group = { consumerGroup: 'g', subscriptionMode: 'new' };
        await queen.popDiscover({ namespace: 'followed', ...group });
        return async () => {
            await queen.push('followed.later', ['a']);
            await take('followed.later', ['a'], group);
        };
    },

    async [ABSENT_GROUP]() {
        const queue = 'absent.shared';
        const push = (transactionId, flow) => queen.pushItems([{ queue, transactionId, payload: 1, flow }]);
        const work = async (id) => (await take(queue, [id], { consumerGroup: 'workers' })).complete();
        await queen.popDiscover({ namespace: 'absent', consumerGroup: 'absent', subscriptionMode: 'new' });
        await queen.configure(queue, { profile: 'jobs', maxSize: 3, enforce: ['maxSize'] });
        for (const id of ['a', 'b']) await push(id, { key: queue, concurrency: 1 });
        await work('a');
        return async () => {
            await work('b');
            for (const id of ['c', 'd']) {
                assert.equal((await push(id)).status, 201);
                await work(id);
                assert.equal((await jobRoutes(queen, queue).get(id)).json.state, 'completed');
            }
            await queen.take(queue, ['a', 'b', 'c', 'd'], { consumerGroup: 'absent', ...wide(10) });
            assert.equal((await push('e')).status, 429);
        };
    },

    async 'a job that was cancelled while its only group was absent'() {
        const queue = 'unattended.jobs';
        await queen.popDiscover({ namespace: 'unattended', consumerGroup: 'absent', subscriptionMode: 'new' });
        await queen.configure(queue, { profile: 'jobs' });
        await queen.push(queue, ['cancelled', 'ready']);
        assert.equal((await jobRoutes(queen, queue).cancel('cancelled')).status, 200);
        return async () => assert.equal((await jobRoutes(queen, queue).get('cancelled')).json.state, 'cancelled');
    },

    async 'a condition whose fields and texts look like later operators'() {
        const where = "data.not exists and data.or = 'contains' and data.contains in (''' not (', '[]') and data.'a or b' != 'or'";
        const matching = { not: 1, or: 'contains', contains: "' not (", 'a or b': 'and' };
        await queen.configure('words.source');
        await queen.configure('words.matches', { from: 'words.source', where });
        return async () => {
            await pushEvents(queen, 'words.source', [['no', { ...matching, or: 'not' }], ['yes', matching]]);
            assert.deepEqual((await copies(queen, 'words.matches', 'words.source')).map((message) => message.transactionId), ['yes']);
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
