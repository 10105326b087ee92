// The feed and what is stored: open transactions, deletions, tenants, encryption and a reload.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { feedEntries, feedPage, idsOf } from '../../lib/feed.mjs';
import { hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { feedRows, feedSegments } from '../../lib/internals/feed.mjs';
import { commitIsLate, commitWaits, gateCommits, HOLD_COMMITS_SQL, passGate } from '../../lib/internals/late_commits.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const c = useQueen({
    workers: 1,
    env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), RETENTION_INTERVAL: '200' },
});

async function tenantWith(claims = {}) {
    const id = claims.tenant ?? randomUUID();
    const options = bearer(await sign({ sub: 'test', role: 'admin', exp: 2 ** 32, tenant: id, ...claims }));
    const call = async (method, path, body) => {
        const answer = await c.queen.request(method, `/api/v1/${path}`, { headers: { ...options.headers, 'Content-Type': 'application/json' }, body: body && JSON.stringify(body) });
        assert.ok(answer.status < 300, `${path}: ${answer.text}`);
    };
    return {
        id, options, call,
        push: (queue, partition, ...ids) => call('POST', 'push', { items: ids.map((transactionId) => ({ queue, partition, transactionId, payload: { t: transactionId } })) }),
        page: (body) => feedPage(c.queen, body, options),
        entries: (body = {}) => feedEntries(c.queen, body, options),
    };
}

describe('the feed', () => {
    it('shows a tenant its own queues, a confined token those of its claim, and stores nothing for others', async () => {
        const [own, other] = [await tenantWith(), await tenantWith()];
        await own.push('a', 'p', '1');
        await own.push('b', 'p', '2');
        await other.push('a', 'p', 'foreign');
        assert.deepEqual((await own.entries()).map((e) => `${e.queue} ${e.transactionId}`), ['a 1', 'b 2']);
        const confined = await tenantWith({ tenant: own.id, role: 'read-only', queues: ['b'] });
        assert.equal(idsOf(await confined.entries({ queues: ['a*', '*'] })), '2');
        assert.equal((await c.queen.post('/api/v1/feed', { queues: ['b', 'a'] }, confined.options)).status, 403);
        const writer = await tenantWith({ tenant: own.id, role: 'write-only' });
        assert.equal((await c.queen.post('/api/v1/feed', {}, writer.options)).status, 403);
        await other.call('DELETE', 'queues/a/clear');
        assert.equal(await feedRows(c.instance, other.id), 0);
    });

    it('starts from now only after a history that takes several steps', async () => {
        const tenant = await tenantWith();
        await tenant.call('POST', 'push', { items: Array.from({ length: 2100 }, (_, n) => ({ queue: 'wide', partition: `p${n}`, payload: n })) });
        const { next, caughtUp } = await tenant.page({});
        assert.deepEqual([caughtUp, await tenant.entries({ from: next })], [true, []]);
        assert.equal((await tenant.entries()).length, 2100);
    });

    it('decrypts messages, also for a condition', async () => {
        const tenant = await tenantWith();
        await tenant.call('POST', 'configure', { queue: 'secret', options: { encryptionEnabled: true } });
        await tenant.push('secret', 'p', 'a', 'b');
        assert.deepEqual((await tenant.entries({ where: "data.t = 'b'" })).map((e) => e.payload), [{ t: 'b' }]);
    });

    it('deletes its rows with their messages, and keeps the positions of the others', async () => {
        const tenant = await tenantWith();
        for (const queue of ['cleared', 'erased', 'deleted', 'expired']) await tenant.push(queue, 'p', queue);
        await tenant.push('truncated', 'p', 'a');
        await tenant.push('truncated', 'p', 'b', 'c');
        const before = await tenant.entries();
        assert.equal(await feedSegments(c.instance, tenant.id), 6);
        await tenant.call('DELETE', 'queues/cleared/clear');
        await tenant.call('POST', 'queues/erased/erase', { partition: 'p' });
        await tenant.call('DELETE', 'resources/queues/deleted');
        await tenant.call('POST', 'queues/truncated/truncate', { partition: 'p', beforeOffset: 2, force: true });
        await tenant.call('POST', 'configure', { queue: 'expired', options: { retentionEnabled: true, retentionSeconds: 1 } });
        await until(async () => await feedSegments(c.instance, tenant.id) === 1, 'the entries are purged');
        assert.deepEqual(await tenant.entries(), before.slice(-1));
        await c.instance.queenctl('tenant', 'delete', '--yes', tenant.id);
        assert.equal(await feedRows(c.instance, tenant.id), 0);
    });

    it('is numbered by the keeper while nobody reads it', async () => {
        const tenant = await tenantWith();
        await tenant.page({});
        await tenant.push('q', 'p', 'a');
        await until(async () => await feedSegments(c.instance, tenant.id) === 1, 'the keeper takes a step');
    });

    it('passes open transactions, and has a push that commits much later', async () => {
        const tenant = await tenantWith();
        await tenant.push('late', 'p', 'first');
        await tenant.push('prompt', 'p', 'second');
        await gateCommits(c.instance);
        await passGate(c.instance, 'prompt');
        const endSnapshot = await hold(c.instance, 'set transaction isolation level repeatable read; select pg_current_xact_id()');
        const commit = await hold(c.instance, HOLD_COMMITS_SQL);
        try {
            const late = tenant.call('POST', 'transaction', { operations: [{ type: 'push', items: [{ queue: 'late', partition: 'p', transactionId: 'late', payload: 1 }] }] });
            await until(() => commitWaits(c.instance), 'the commit waits');
            await tenant.page({});
            await until(() => commitIsLate(c.instance), 'the commit is late');
            await tenant.push('prompt', 'p', 'third');
            const passed = await tenant.page({ from: 'earliest' });
            assert.deepEqual([idsOf(passed.entries), passed.caughtUp], ['first second third', true]);
            await commit();
            await late;
            const found = await tenant.entries({ from: passed.next });
            assert.equal(idsOf(found), 'late');
            assert.ok(found[0].ts > passed.resolvedTs);
        } finally {
            await commit();
            await endSnapshot();
        }
    });

    it('answers a waiting read when its worker stops', async () => {
        const tenant = await tenantWith();
        const { next: from } = await tenant.page({});
        const waiting = tenant.page({ from, maxWaitMs: 30000 });
        await quiet(c.instance);
        signal(c.instance.pids().worker, 'SIGTERM');
        const read = await waiting;
        assert.deepEqual([read.entries, read.next], [[], from]);
    });
});
