// A page of the feed names the queues that have lost messages before its reader came.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { feedPage, idsOf } from '../../lib/feed.mjs';
import { purgeFeeds } from '../../lib/internals/feed.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const c = useQueen({
    workers: 1,
    env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', RETENTION_INTERVAL: '200' },
});

async function tenantWith(claims = {}) {
    const id = claims.tenant ?? randomUUID();
    const options = bearer(await sign({ sub: 'test', role: 'admin', exp: 2 ** 32, tenant: id, ...claims }));
    const call = async (method, path, body) => {
        const headers = { ...options.headers, 'Content-Type': 'application/json' };
        const answer = await c.queen.request(method, `/api/v1/${path}`, { headers, body: body && JSON.stringify(body) });
        assert.ok(answer.status < 300, `${path}: ${answer.text}`);
        return answer.json;
    };
    const page = (body) => feedPage(c.queen, body, options);
    return {
        id, call, page,
        push: (queue, ...ids) => call('POST', 'push', { items: ids.map((transactionId) => ({ queue, partition: 'p', transactionId, payload: 1 })) }),
        next: async () => (await page({})).next,
        lost: async (body) => (await page(body)).mayHaveLost,
    };
}

/* Has retention delete the messages of the queue q before an offset. */
const retain = (beforeOffset, options) => async (tenant) => {
    await tenant.call('POST', 'configure', { queue: 'q', options: { retentionEnabled: true, ...options } });
    const first = { entries: [{ queue: 'q', partition: 'p', offset: 0, limit: 1 }] };
    await until(async () => (await tenant.call('POST', 'fetch', first)).entries[0].logStartOffset === beforeOffset, 'retention deletes');
};
const truncate = (beforeOffset) => (tenant) => tenant.call('POST', 'queues/q/truncate', { partition: 'p', beforeOffset, force: true });

const DELETIONS = {
    'a truncation': truncate(2),
    'a truncation inside a batch': truncate(1),
    'a clear': (tenant) => tenant.call('DELETE', 'queues/q/clear'),
    'an erase': (tenant) => tenant.call('POST', 'queues/q/erase', { partition: 'p' }),
    'the deletion of the queue': (tenant) => tenant.call('DELETE', 'resources/queues/q'),
    retentionSeconds: retain(3, { retentionSeconds: 1 }),
    retentionBytes: retain(3, { retentionBytes: 1 }),
    retentionKeepLast: retain(2, { retentionSeconds: 1, retentionKeepLast: 1 }),
};

describe('a page of the feed', { concurrency: true }, () => {
    for (const [cause, remove] of Object.entries(DELETIONS)) {
        it(`names the queue after ${cause}, but not to a reader that had its messages`, async () => {
            const tenant = await tenantWith();
            const before = await tenant.next();
            await tenant.push('q', 'a', 'b');
            await tenant.push('q', 'c');
            const after = await tenant.next();
            await remove(tenant);
            await tenant.push('other', 'd');
            const read = async () => [await tenant.lost({ from: before }), await tenant.lost({ from: after })];
            assert.deepEqual(await read(), [['q'], []]);
            await purgeFeeds(c.instance);
            assert.deepEqual(await read(), [['q'], []]);
        });

        it(`names the queue once after ${cause}, if the messages had no position yet`, async () => {
            const tenant = await tenantWith();
            const from = await tenant.next();
            await tenant.push('q', 'a', 'b');
            await tenant.push('q', 'c');
            await remove(tenant);
            const page = await tenant.page({ from });
            assert.deepEqual([page.mayHaveLost, await tenant.lost({ from: page.next })], [['q'], []]);
        });
    }
});

describe('the queues that may have lost messages', () => {
    it('are those of the page, also if a condition ends it', async () => {
        const tenant = await tenantWith();
        await tenant.push('other', 'a');
        await tenant.push('q', 'b');
        await tenant.push('other', 'c');
        await tenant.next();
        await truncate(1)(tenant);
        for (const filter of [{}, { where: 'offset >= 0' }]) {
            const first = await tenant.page({ from: 'earliest', maxRecords: 1, ...filter });
            const second = await tenant.page({ from: first.next, ...filter });
            assert.deepEqual([first, second].map((page) => [idsOf(page.entries), page.mayHaveLost]), [['a', []], ['c', ['q']]]);
        }
    });

    it('are those that the filter and the token cover', async () => {
        const [tenant, stranger] = [await tenantWith(), await tenantWith()];
        await tenant.call('POST', 'configure', { queue: 'deleted', namespace: 'shop', options: {} });
        for (const queue of ['deleted', 'q', 'kept']) await tenant.push(queue, queue);
        const { entries } = await tenant.page({ from: 'earliest' });
        await tenant.call('DELETE', 'resources/queues/deleted');
        await truncate(1)(tenant);
        for (const [filter, expected] of [
            [{}, ['deleted', 'q']], [{ queues: ['d*', 'kept'] }, ['deleted']], [{ namespace: 'shop' }, ['deleted']], [{ namespace: 'bank' }, []],
            [{ since: entries[1].ts }, ['q']], [{ since: entries[2].ts }, []],
        ]) assert.deepEqual(await tenant.lost({ from: 'earliest', ...filter }), expected, JSON.stringify(filter));
        const confined = await tenantWith({ tenant: tenant.id, role: 'read-only', queues: ['q', 'kept'] });
        assert.deepEqual([await confined.lost({ from: 'earliest' }), await stranger.lost({ from: 'earliest' })], [['q'], []]);
    });

    it('do not include the copies of a filtered group', async () => {
        const tenant = await tenantWith();
        await tenant.push('q', 'a');
        const from = await tenant.next();
        await tenant.call('GET', 'pop/queue/q?consumerGroup=g&where=data=1&wait=true&autoAck=true');
        await tenant.call('DELETE', 'consumer-groups/g');
        await purgeFeeds(c.instance);
        assert.deepEqual(await tenant.lost({ from }), []);
    });

    it('end a wait', async () => {
        const tenant = await tenantWith();
        const from = await tenant.next();
        await tenant.push('q', 'a');
        await truncate(1)(tenant);
        const waiting = tenant.page({ from, maxWaitMs: 30000 });
        await quiet(c.instance);
        await tenant.push('q', 'b');
        const page = await waiting;
        assert.deepEqual([page.entries, page.mayHaveLost], [[], ['q']]);
    });
});
