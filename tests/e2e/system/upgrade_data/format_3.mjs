// The kinds of data that format 3 was the first to store.
import assert from 'node:assert/strict';
import { until } from '../../../lib/queen.mjs';
import * as schedules from '../../../lib/schedules.mjs';
import { assertKept, deadLetters, get, IDS, lock, post, queen, search, take } from './client.mjs';

export const FORMAT_3 = {
    async 'the pause of a queue and of a group'() {
        const group = { consumerGroup: 'g', subscriptionMode: 'all' };
        for (const queue of ['halted', 'halted-group']) await queen.push(queue, IDS);
        await queen.configure('halted', { paused: true });
        await post('/api/v1/consumer-groups/g/queues/halted-group/pause', {});
        return async () => {
            for (const queue of ['halted', 'halted-group']) await queen.nothing(queue, group);
            await queen.configure('halted', { paused: false });
            await post('/api/v1/consumer-groups/g/queues/halted-group/resume', {});
            for (const queue of ['halted', 'halted-group']) await take(queue, IDS, group);
        };
    },

    async 'what maxConcurrency and rateLimit have counted, and the work list'() {
        await queen.configure('capped', { maxConcurrency: 1, leaseTime: 3600 });
        await queen.configure('throttled', { rateLimit: { messages: 1, perSeconds: 86400 } });
        for (const queue of ['capped', 'throttled']) await queen.push(queue, ['a'], 'a');
        const batch = await take('capped', ['a']);
        await (await take('throttled', ['a'])).complete();
        for (const queue of ['capped', 'throttled']) await queen.push(queue, ['b'], 'b');
        return async () => {
            for (const queue of ['capped', 'throttled']) await queen.nothing(queue);
            await batch.complete();
            await take('capped', ['b']);
        };
    },

    async 'partitions, cursors and keys in a later generation'() {
        const ids = Array.from({ length: 100 }, (_, i) => `m${i}`);
        for (const id of ids) await queen.push('busy', [id]);
        for (const id of ids.slice(0, -1)) await (await take('busy', [id])).complete();
        for (const value of ids) await post('/api/v1/kv', [{ op: 'put', ns: 'n', key: 'busy', value, forever: true }]);
        return async () => {
            await queen.push('busy', ['new']);
            assertKept((await take('busy', ['m99', 'new'])).messages, [{ offset: 99 }, { offset: 100 }]);
            assert.equal((await get('/api/v1/kv/n/busy')).value, 'm99');
        };
    },

    async 'protection, and a removed label'() {
        const configured = await queen.configure('guarded.mail', { protected: true, leaseTime: 7, namespace: '' });
        return async () => assertKept((await queen.configure('guarded.mail', { leaseTime: 8 })).options, configured.options);
    },

    async 'a step that a later one has overtaken'() {
        await queen.push('steps', IDS);
        const { partitionId, leaseId } = await take('steps', IDS, { leaseSeconds: 3600 });
        const step = async (transactionId) => (await queen.post('/api/v1/transaction', {
            operations: [{ type: 'ack', transactionId, partitionId, leaseId }, { type: 'push', queue: 'steps-next', payload: 1 }],
        })).json.success;
        assert.ok(await step('t2'));
        return async () => assert.deepEqual([await step('t0'), await step('t0')], [true, false]);
    },

    async 'the last renewal of a lock'() {
        const renew = { op: 'renew', name: 'renewed', owner: 'a', ttlSeconds: 3600 };
        const { token } = await lock({ ...renew, op: 'acquire' });
        const first = await lock({ ...renew, token });
        return async () => assert.ok((await lock({ ...renew, token })).token > first.token);
    },

    async 'the origin of a replayed copy'() {
        await queen.push('replayed', ['t0']);
        await (await take('replayed', ['t0'], { consumerGroup: 'g' })).ack([['t0', 'dlq']]);
        await (await take('replayed', ['t0'], { consumerGroup: 'h' })).ack([['t0', 'dlq']]);
        const letters = await deadLetters('replayed');
        await post(`/api/v1/dlq/${letters[0].id}/replay`, {});
        return async () => {
            await post(`/api/v1/dlq/${letters[1].id}/replay`, {});
            assertKept((await get('/api/v1/pop/queue/replayed')).messages, [{ transactionId: 't0' }, { replayOf: { transactionId: 't0' } }]);
        };
    },

    async 'the last error, and what a seek has skipped'() {
        await queen.push('sought', ['t0']);
        await take('sought', ['t0'], { consumerGroup: 'g' });
        await post('/api/v1/consumer-groups/g/queues/sought/seek', { toEnd: true });
        await queen.push('sought', ['t1']);
        await (await take('sought', ['t1'], { consumerGroup: 'g' })).ack([['t1', 'failed', 'the reason']]);
        return async () => {
            assertKept(await search({ queue: 'sought', transactionId: 't0' }), [{ groups: [{ name: 'g', state: 'skipped' }] }]);
            assertKept((await get('/api/v1/resources/queues/sought/why')).partitions, [{ lastError: { error: 'the reason', offset: 1 } }]);
        };
    },

    async 'the history of a backlog'() {
        await queen.push('charted', IDS);
        await until(async () => (await post('/api/v1/stats/refresh', {})).queuesUpdated > 0, 'a measurement');
        await queen.instance.psql(`update queen.backlog_minutes set minute = minute - interval '30 minutes';
                                   update queen.backlog_changes set minute = minute - interval '30 minutes'`);
        return async () => {
            const { minutes } = await get('/api/v1/resources/activity?minutes=60&queue=charted');
            assert.equal(minutes.slice(0, 40).findLast(({ pending }) => pending !== null).pending, IDS.length);
        };
    },

    // The timers above have switched firing off until their check.
    async 'a schedule and its due tick'() {
        await schedules.put(queen, 'ticking', 'k');
        await schedules.makeDue(queen.instance, 'ticking', 1);
        return async () => {
            await schedules.fired(queen, 'ticking', 'k', 1);
            await schedules.makeDue(queen.instance, 'ticking', 2);
            await schedules.fired(queen, 'ticking', 'k', 2);
            await take('ticking', [1, 2].map((second) => `k@${schedules.past(second)}`));
        };
    },
};
