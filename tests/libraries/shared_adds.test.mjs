// Concurrent adds of the Node package share a request, and end as separate ones would.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { jobQueue } from '../lib/jobs.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { startRelay } from './relay.mjs';

const range = (length) => [...Array(length).keys()], sorted = (numbers) => numbers.sort((a, b) => a - b);
const statuses = (adds) => Promise.all(adds.map((add) => add.then(() => 201, (error) => error.status)));

describe('shared adds in Node', () => {
    const context = useQueen();

    /* Without a dedup window, a job that is sent twice is stored twice. */
    async function setUp(t, options, token) {
        const relay = await startRelay(t, context.instance.url), queue = await jobQueue(context.queen, [], { dedupWindowSeconds: 0, ...options });
        const jobs = new Jobs({ url: relay.url, token }), task = jobs.define(queue);
        return { relay, task, add: (...job) => jobs.addOrFind(queue, ...job),
            sizes: () => sorted(relay.pushes.map(({ items }) => items.length)), count: async () => (await task.list()).jobs.length };
    }

    it('gives each caller its own job, with the payload as it was at the call', async (t) => {
        const { add, task, sizes } = await setUp(t), payload = {};
        const added = await Promise.all(range(8).map((n) => add(Object.assign(payload, { n }))));
        assert.deepEqual(sizes(), [1, 1, 6]);
        for (const [n, { id }] of added.entries()) assert.deepEqual((await task.get(id)).payload, { n });
    });

    it("bounds a request's jobs and bytes", async (t) => {
        const { relay, task, sizes } = await setUp(t);
        await Promise.all(range(510).map((n) => task.add(n)));
        assert.deepEqual(sizes(), [1, 1, 8, 500]);
        relay.pushes = [];
        await Promise.all(range(6).map(() => task.add('é'.repeat(50000))));
        assert.deepEqual(sizes(), [1, 1, 2, 2]);
    });

    it('fails a bad or oversized job alone', async (t) => {
        const later = { delaySeconds: 600 };
        for (const [payload, options] of [[1, { id: 'i'.repeat(70000) }], [1, { ...later, id: 'i'.repeat(600) }], ['x'.repeat(1100000), later], [1, { ...later, id: 'a\0' }]]) {
            const { add, count } = await setUp(t), [alone] = await statuses([add(payload, options)]);
            const adds = range(6).map((n) => (n === 4 ? add(payload, options) : add(n, { delaySeconds: options.delaySeconds })));
            assert.deepEqual([await statuses(adds), await count()], [[201, 201, 201, 201, alone, 201], 5]);
        }
    });

    it('finds the duplicates that separate adds would', async (t) => {
        for (const [dedupWindowSeconds, twin, duplicates] of [[3600, { id: 'a' }, 2], [0, { id: 'a' }, 0], [0, { uniqueKey: 'k' }, 2]]) {
            const { add } = await setUp(t, { dedupWindowSeconds }), added = await Promise.all(range(6).map((n) => add(n, n > 2 && twin)));
            assert.deepEqual([added.filter(({ duplicate }) => duplicate).length, new Set(added.map(({ id }) => id)).size], [duplicates, 4]);
        }
    });

    it('fills a queue to its size limit', async (t) => {
        const { add, count } = await setUp(t, { maxSize: 4 });
        assert.deepEqual([sorted(await statuses(range(7).map((n) => add(n)))), await count()], [[201, 201, 201, 201, 429, 429, 429], 4]);
    });

    it("sends each job with its caller's token", async (t) => {
        const users = new AsyncLocalStorage(), { relay, add, sizes } = await setUp(t, {}, async () => users.getStore());
        await Promise.all([...'ababababab'].map((user) => users.run(user, add, user)));
        assert.deepEqual(sizes(), [1, 1, 1, 1, 3, 3]);
        for (const { items, headers } of relay.pushes) assert.ok(items.every(({ payload }) => headers.authorization === `Bearer ${payload}`));
    });

    it('does not repeat a request whose outcome is unknown', async (t) => {
        const { relay, add, count } = await setUp(t);
        relay.onPush = ({ response, forward }) => forward().then(() => response.writeHead(503).end());
        assert.deepEqual([await statuses(range(4).map((n) => add(n))), await count()], [[503, 503, 503, 503], 4]);
    });

    it('does not wait for requests that hang', async (t) => {
        const { relay, add } = await setUp(t), held = [];
        relay.onPush = ({ pass }) => (held.length < 2 ? held.push(pass) : pass());
        const first = statuses([add(1), add(2)]);
        await until(() => held.length === 2, 'two pushes are open');
        await add(3);
        held.forEach((pass) => pass());
        assert.deepEqual(await first, [201, 201]);
    });
});
