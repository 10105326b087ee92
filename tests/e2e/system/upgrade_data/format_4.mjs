// The kinds of data that format 4 was the first to store.
import assert from 'node:assert/strict';
import { workOff } from '../../../lib/jobs.mjs';
import { assertKept, IDS, items, post, queen } from './client.mjs';

// upgrade_retries.test.mjs has the stored retries.
export const FORMAT_4 = {
    async 'a delayed push, which a repeat finds'() {
        const item = { queue: 'delayed', transactionId: 't0', payload: 1 };
        await queen.configure('delayed');
        await post('/api/v1/push', { items: [{ ...item, delaySeconds: 3600 }] });
        return async () => {
            assertKept(await post('/api/v1/push', { items: [item] }), [{ status: 'duplicate' }]);
            await queen.nothing('delayed');
        };
    },

    async 'a job queue, whose partitions drain after spread=null'() {
        const { options } = await queen.configure('jobs', { profile: 'jobs' });
        delete options.enforce;
        await queen.push('jobs', IDS);
        return async () => {
            assert.deepEqual((await queen.configure('jobs', { profile: 'jobs' })).options, { retryScope: 'message', ...(options.leaseScope && { jobHistory: false }), ...options });
            assertKept(await post('/api/v1/push', { items: items('jobs') }), IDS.map(() => ({ status: 'duplicate' })));
            assertKept((await queen.configure('jobs', { spread: null })).options, { ...options, spread: 0, leaseScope: 'message' });
            await queen.push('jobs', ['new']);
            assert.deepEqual((await workOff(queen, 'jobs', 4)).flat().sort(), ['new', ...IDS]);
            await queen.nothing('jobs');
        };
    },
};
