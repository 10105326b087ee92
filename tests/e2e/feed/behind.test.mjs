// Reads of a feed that cannot take a step: another one is running, or the disk is full.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import os from 'node:os';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { feedEntries, feedPage, idsOf } from '../../lib/feed.mjs';
import { countBlocked, hold } from '../../lib/hold.mjs';
import { feedBehindSql, feedRows, feedTurnSql } from '../../lib/internals/feed.mjs';
import { FEED_PATIENCE, NamedTimers } from '../../lib/internals/named_timers.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const timers = new NamedTimers();
const env = { ...timers.env, QUEEN_TENANCY_HEADER: 'true' };
const c = useQueen({ workers: 1, env });

async function tenantWith(ids) {
    const id = randomUUID(), options = { headers: { 'X-Queen-Tenant': id } };
    const push = (transactionId) => c.queen.post('/api/v1/push', { items: [{ queue: 'q', transactionId, payload: 1 }] }, options);
    for (const transactionId of ids) assert.equal((await push(transactionId)).status, 201);
    return { id, options, push, read: (body, host = c.queen) => host.post('/api/v1/feed', body, options) };
}

async function whileHeld(statement, action) {
    const release = await hold(c.instance, statement);
    try {
        await action(release);
    } finally {
        await release();
    }
}

describe('while a step of the feed is running', () => {
    it('many readers get what is numbered without waiting for it', async () => {
        const tenant = await tenantWith('ab');
        await feedPage(c.queen, {}, tenant.options);
        await whileHeld(feedTurnSql(tenant.id), async () => {
            const readings = await Promise.all(Array.from({ length: 50 }, () => feedEntries(c.queen, {}, tenant.options)));
            for (const entries of readings) assert.equal(idsOf(entries), 'a b');
        });
    });

    it('a reader waits for it if a push would be missing', async () => {
        const tenant = await tenantWith('a');
        await feedPage(c.queen, {}, tenant.options);
        await whileHeld(feedTurnSql(tenant.id), async (release) => {
            await tenant.push('b');
            const reading = feedPage(c.queen, { from: 'earliest' }, tenant.options);
            await until(() => countBlocked(c.instance), 'the reader waits');
            await release();
            assert.equal(idsOf((await reading).entries), 'a b');
        });
    });

    it('a history is served as far as it is numbered, and has no now', async () => {
        const tenant = await tenantWith('abc');
        await whileHeld(feedBehindSql(tenant.id), async (release) => {
            const page = await feedPage(c.queen, { from: 'earliest' }, tenant.options);
            assert.deepEqual([idsOf(page.entries), page.caughtUp], ['a', false]);
            const endSkip = timers.skip(FEED_PATIENCE);
            const refused = await tenant.read({}).finally(endSkip);
            assert.deepEqual([refused.status, refused.json.code, refused.headers['retry-after']], [503, 'feed_catching_up', '1']);

            const endHold = timers.hold(FEED_PATIENCE);
            const waiting = feedPage(c.queen, {}, tenant.options).finally(endHold);
            await until(async () => (await c.queen.servedCounters()).pop_parked === 1, 'the read waits without a connection');
            await release();
            const now = await waiting;
            assert.deepEqual([now.entries, now.next, now.caughtUp], [[], page.next + 2, true]);
        });
    });
});

describe('on a full disk', () => {
    const full = useFarHost(c, { workers: 1, env: { ...env, QUEEN_DATA_DIR: os.tmpdir(), QUEEN_DISK_RESERVE_MB: '16777216' } });
    const assertFull = (answer) => assert.deepEqual([answer.status, answer.json.code], [507, 'storage_full']);

    it('no feed begins', async () => {
        const tenant = await tenantWith('a');
        assertFull(await tenant.read({ from: 'earliest' }, full.queen));
        assert.equal(await feedRows(c.instance, tenant.id), 0);
    });

    it('a history ends where it is numbered', async () => {
        const tenant = await tenantWith('abc');
        await whileHeld(feedBehindSql(tenant.id), async () => {
            const page = await feedPage(full.queen, { from: 'earliest' }, tenant.options);
            assert.equal(idsOf(page.entries), 'a');
            for (const from of [page.next, 'now']) assertFull(await tenant.read({ from }, full.queen));
        });
    });

    it('a reader that keeps up gets the last pushes', async () => {
        const tenant = await tenantWith('a');
        await feedPage(c.queen, {}, tenant.options);
        await tenant.push('b');
        assert.equal(idsOf(await feedEntries(full.queen, {}, tenant.options)), 'a b');
    });
});
