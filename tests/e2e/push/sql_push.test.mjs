// queen.push() inside an application's own transaction, with the keepers of two hosts draining.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { READ_OUTBOX, ageOutboxSql, outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { ackOf } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const WAIT = { waitMs: 20000 };
const push = (queue, ...ids) => ids.map((id) => `select queen.push('${queue}', null, '{}', '${id}')`).join(';');

describe('push from SQL', () => {
    // Without the fallback poll, only a notification starts a drain in time.
    const settings = { workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_TENANCY_HEADER: 'true' } };
    const c = useQueen(settings);
    const far = useFarHost(c, settings);
    const app = (sql) => c.instance.psql(`set role app; ${sql}`);
    const drained = () => until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
    before(() => c.instance.psql(`create role app; create role other; grant usage on schema queen to app, other;
        grant execute on function queen.push to app`));

    it('reports its backlog, and counts each stored message once', async () => {
        const queue = unique();
        const gauge = async (name) => Number((await c.queen.get('/metrics/prometheus')).text.match(`\nqueen_outbox_${name} (.+)`)[1]);
        const stored = async () => (await c.queen.counters()).push_messages + (await far.queen.counters()).push_messages;
        await c.queen.push(queue, ['a']);
        const release = await hold(c.instance, lockPartitionsSql(undefined, { mode: 'no key update' }));
        try {
            await c.instance.psql(`${push(queue, ...'abbc')}; ${ageOutboxSql('1 hour')}`);
            assert.equal(await gauge('pending_messages'), 4);
            assert.ok(await gauge('oldest_age_seconds') >= 3600);
        } finally {
            await release();
        }
        await drained();
        await until(async () => await stored() === 3, 'three messages are counted');
        assert.deepEqual([await gauge('pending_messages'), await gauge('oldest_age_seconds')], [0, 0]);
    });

    it('delivers what commits, as text, json or jsonb', async () => {
        const queue = unique();
        const parked = c.queen.take(queue, ['a', 'b', 'c'], {}, WAIT);
        await knowsOfPolls(far.queen); // whose keeper may be the one that drains
        await app(`begin; ${push(queue, 'rolled back')}; rollback`);
        const ids = await app(`begin; savepoint s; ${push(queue, 'undone')}; rollback to s;
            select queen.push('${queue}', 'p', ' {"é":1}', 'a'), queen.push('${queue}', 'p', json_build_array(2), 'b'),
                   queen.push('${queue}', 'p', to_jsonb(3), 'c'); commit`);
        const batch = await parked;
        assert.deepEqual(batch.messages.map((m) => m.data), [{ é: 1 }, [2], 3]);
        assert.ok(ids.endsWith(batch.messages.map((m) => m.id).join('|')));
        await batch.complete();
        await c.queen.nothing(queue);
    });

    it('an open transaction holds up nobody', async () => {
        const queue = unique();
        const release = await hold(c.instance, push(queue, 'open'));
        try {
            await c.queen.push(queue, ['a']);
            await app(push(queue, 'b'));
            await drained();
            await c.queen.take(queue, ['a', 'b']);
        } finally {
            await release();
        }
    });

    it('overlapping serializable transactions keep the order of their commits', async () => {
        const queue = unique();
        const begin = 'begin isolation level serializable';
        const release = await hold(c.instance, 'select pg_advisory_xact_lock(7)');
        const slow = app(`${begin}; ${push(queue, 'second')}; select pg_advisory_xact_lock(7); commit`);
        await until(async () => await c.instance.psql('select count(*) from pg_locks where objid = 7 and not granted') === '1', 'the first call is made');
        await app(`${begin}; set local queen.notify = off; ${push(queue, 'first')}; commit`);
        await release();
        await slow;
        await drained();
        await c.queen.take(queue, ['first', 'second']);
    });

    for (const [dedupWindowSeconds, stored] of [[60, 'abc'], [0, 'ababc']]) {
        it(`a dedup window of ${dedupWindowSeconds} s is shared with HTTP pushes`, async () => {
            const queue = unique();
            await c.queen.configure(queue, { dedupWindowSeconds });
            await c.queen.push(queue, ['a']);
            await app(push(queue, ...'babc'));
            await drained();
            await c.queen.take(queue, [...stored], { autoAck: true });
            const again = await c.queen.pushItems([{ queue, payload: 1, transactionId: 'c' }]);
            assert.equal(again.json[0].status, dedupWindowSeconds ? 'duplicate' : 'queued');
        });
    }

    it('stores once when both keepers are killed while they store', async () => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        await c.queen.push(queue, ['0']);
        const release = await hold(c.instance, lockPartitionsSql(undefined, { mode: 'no key update' }));
        try {
            await app(`select count(queen.push('${queue}', null, '1', n::text)) from generate_series(1, 2499) n`);
            await blocked(c.instance, 2);
            signal([...c.instance.pids().keeper, ...far.instance.pids().keeper], 'SIGKILL');
        } finally {
            await release();
        }
        await drained();
        await c.queen.take(queue, Array.from({ length: 2500 }, (_, n) => String(n)), { batch: 10000 });
    });

    it('push_as reaches only the tenant that it names', async () => {
        const [queue, tenant] = [unique(), randomUUID()];
        await c.instance.psql(`select queen.push_as('${tenant}', '${queue}', null, '7')`);
        await drained();
        const answer = await c.queen.pop(queue, {}, { headers: { 'x-queen-tenant': tenant } });
        assert.equal(answer.json.messages[0].data, 7);
        await c.queen.nothing(queue);
    });

    it("push_as postpones a tenant's delayed message that a consumer holds, again and again", async () => {
        const [queue, tenant] = [unique(), randomUUID()], asTenant = { headers: { 'x-queen-tenant': tenant } };
        let held;
        for (const round of [1, 2, 3]) {
            await c.instance.psql(`select queen.push_as('${tenant}', '${queue}', 'p', '${round}', 'x', delay_seconds => 0.2)`);
            if (held) await c.queen.post('/api/v1/ack', ackOf(held, 'completed'), asTenant);
            // No long poll: a keeper that has just restarted may not know of it, and here no fallback follows.
            held = await until(async () => {
                const answer = await c.queen.pop(queue, {}, asTenant);
                return answer.status === 200 && answer.json.messages[0];
            }, `the message of round ${round}`);
            assert.equal(held.data, round);
        }
    });

    it('refuses bad arguments and roles without the grant', async () => {
        await c.queen.configure('secret', { encryptionEnabled: true });
        for (const [sql, error] of [
            ["select queen.push('', null, '1')", /queue has 0 bytes; 1 to 512/],
            ["select queen.push('q', repeat('é', 257), '1')", /partition has 514 bytes/],
            ["select queen.push('q', null, '1', repeat('x', 1025))", /transaction_id has 1025 bytes/],
            ["select queen.push('q', null, '{oops')", /invalid input syntax for type json/],
            ["select queen.push('q', null, null)", /payload has 0 bytes/],
            ["select queen.push('q', null, now())", /must be json, jsonb or text/],
            [push('secret', 'a'), /is encrypted/],
            ["select queen.push_as(gen_random_uuid(), 'q', null, '1')", /permission denied/],
            [READ_OUTBOX, /permission denied/],
            [`set role other; ${push('q', 'a')}`, /permission denied/],
        ]) await assert.rejects(app(sql), error);
    });
});
