// Hosts that write to one partition in turn learn each other's ids, and still need no search for duplicates.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { watchPushSearches } from '../../lib/internals/push_searches.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const WRITERS = {
    push: async (host, items) => (await host.pushItems(items)).json.every(({ status }) => status === 'queued'),
    transaction: async (host, items) => (await host.post('/api/v1/transaction', { operations: [{ type: 'push', items }] })).json.success,
};

describe('two hosts that write to one partition', () => {
    const c = useQueen({ workers: 1 });
    const far = useFarHost(c, { workers: 1 });

    it('know of each other, so that their statements wait for more requests', async () => {
        for (const host of [c.queen, far.queen]) await until(async () => (await host.servedCounters()).has_peers === 1, 'the host has peers');
    });

    for (const [name, write] of Object.entries(WRITERS)) {
        for (const size of [1, 100]) {
            it(`store each ${name} of ${size} without a search, and refuse the other's ids`, async (t) => {
                const queue = unique(), hosts = [c.queen, far.queen], searches = await watchPushSearches(c.instance);
                t.after(searches.end);
                let next = 0;
                const item = (transactionId) => ({ queue, transactionId, payload: 1 });
                const batch = () => Array.from({ length: size }, () => item(`id${next++}`));
                await until(async () => {
                    const before = await searches.count();
                    for (const host of [...hosts, ...hosts]) assert.ok(await write(host, batch()));
                    return await searches.count() === before;
                }, 'two rounds need no search');

                // The last id is in the first host's gap. It has been told the other one.
                for (const id of [next - 1, next - 1 - 2 * size]) {
                    assert.equal(await write(c.queen, [...batch().slice(1), item(`id${id}`)]), false, `id${id}`);
                }
            });
        }
    }
});
