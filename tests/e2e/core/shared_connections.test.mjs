// A call that waits for a row, or is slow, holds up neither the health check nor the other calls of its connection.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, countBlocked, hold } from '../../lib/hold.mjs';
import { lockKeysSql } from '../../lib/internals/kv.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

describe('calls that share a connection', () => {
    // No deadline frees a connection here.
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_REQUEST_TIMEOUT_MS: '600000', QUEEN_STMT_TIMEOUT_MS: '600000' } });
    const hasty = useFarHost(c, { workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '900' } });
    const stranger = { 'X-Queen-Tenant': randomUUID() };
    const send = (method, target, body, headers) => c.queen.request(method, target, { body: JSON.stringify(body), headers });
    const put = (key, headers) => send('PUT', `/api/v1/kv/space/${key}`, { value: 1, forever: true }, headers);
    const endLease = (queue) => `/api/v1/consumer-groups/g/queues/${queue}/partitions/Default/end-lease`;

    /* A queue whose one message the group g has leased, and the statement that locks its cursor. */
    async function leased() {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const batch = await c.queen.take(queue, ['a'], { consumerGroup: 'g', subscriptionMode: 'all' });
        return { queue, batch, lock: lockCursorsSql(batch) };
    }

    /* One call for each single connection, as the default tenant and as another. */
    async function othersAreServed() {
        for (const headers of [undefined, stranger]) {
            const queue = unique();
            const answers = await Promise.all([
                send('GET', '/health'),
                send('POST', '/api/v1/configure', { queue }, headers),
                send('GET', '/api/v1/resources/namespaces', undefined, headers),
                send('POST', '/api/v1/fetch', { entries: [{ queue, partition: 'Default', offset: 0 }] }, headers),
                put(unique(), headers),
            ]);
            assert.deepEqual(answers.map((answer) => answer.status), [200, 200, 200, 200, 200]);
        }
    }

    /* Resolves to the answers of the calls, which must not come before the lock is released. */
    async function whileLocked(t, lock, start) {
        const release = await hold(c.instance, lock);
        t.after(release);
        let answered = 0;
        const calls = start().map((call) => call.finally(() => answered++));
        await blocked(c.instance, 1);
        await othersAreServed();
        assert.equal(answered, 0);
        await release();
        const answers = await Promise.all(calls);
        for (const answer of answers) assert.equal(answer.status, 200, answer.text);
        return answers.map((answer) => answer.json);
    }

    it('end-lease behind a locked cursor, many times', { timeout: 30000 }, async (t) => {
        const { queue, lock } = await leased();
        const answers = await whileLocked(t, lock, () => Array.from({ length: 8 }, () => send('POST', endLease(queue), {})));
        assert.equal(answers.filter((answer) => answer.ended).length, 1);
    });

    it('a seek behind a locked cursor', { timeout: 30000 }, async (t) => {
        const { queue, lock } = await leased();
        await whileLocked(t, lock, () => [send('POST', `/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true })]);
    });

    it('a seek gets through many cursors that slow transactions keep locking', { timeout: 30000 }, async (t) => {
        const [queue, partitions] = [unique(), Array.from({ length: 16 }, (_, i) => `p${i}`)];
        await send('POST', '/api/v1/push', { items: partitions.map((partition) => ({ queue, partition, payload: 1 })) });
        const pops = await Promise.all(partitions.map((name) => send('GET', `/api/v1/pop/queue/${queue}/partition/${name}?consumerGroup=g&subscriptionMode=all&autoAck=true`)));
        await c.instance.psql('create table public.enough ()');
        const holders = pops.map(({ json }, i) => c.instance.psql(`do $$ begin while not exists (select from public.enough) loop
            execute $lock$${lockCursorsSql(json)}$lock$;
            perform pg_sleep(${0.3 + (i * 7 % 16) / 40}); commit; perform pg_sleep(0.02); end loop; end $$`));
        t.after(() => Promise.all([c.instance.psql('insert into public.enough default values'), ...holders]));
        await until(async () => Number(await c.instance.psql("select count(*) from pg_stat_activity where wait_event = 'PgSleep'")) === partitions.length, 'all hold');
        assert.equal((await send('POST', `/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true })).status, 200);
    });

    it('a stream cycle behind a locked cursor', { timeout: 30000 }, async (t) => {
        const { queue, batch, lock } = await leased();
        const { json: query } = await send('POST', '/streams/v1/queries', { name: unique(), source_queue: queue, config_hash: 'h' });
        const ack = { transactionId: 'a', leaseId: batch.leaseId, status: 'completed', count: 1 };
        const cycle = { query_id: query.query_id, partition_id: batch.partitionId, consumer_group: 'g', ack };
        const [answer] = await whileLocked(t, lock, () => [send('POST', '/streams/v1/cycle', cycle)]);
        assert.equal(answer.success, true);
    });

    it('an increment behind a locked key counts once', { timeout: 30000 }, async (t) => {
        const key = unique();
        await put(key);
        await whileLocked(t, lockKeysSql(key), () => [send('POST', '/api/v1/kv', { operations: [{ op: 'incr', ns: 'space', key, delta: 1, forever: true }] })]);
        assert.equal((await send('GET', `/api/v1/kv/space/${key}`)).json.value, 2);
    });

    /* Without a lease id, an ack goes by hash. Each call has its own queue, so that none is merged or waits for another. */
    const settlers = {
        acks: ({ batch }) => send('POST', '/api/v1/ack', { transactionId: 'a', partitionId: batch.partitionId, consumerGroup: 'g', status: 'completed' }),
        transactions: ({ queue, batch }) => send('POST', '/api/v1/transaction', { operations: [
            { type: 'ack', transactionId: 'a', partitionId: batch.partitionId, leaseId: batch.leaseId, consumerGroup: 'g', status: 'completed' },
            { type: 'push', items: [{ queue: `${queue}-out`, payload: 1 }] },
        ] }),
    };
    for (const [name, settle] of Object.entries(settlers)) {
        it(`${name} behind locked cursors hold up no others`, { timeout: 30000 }, async (t) => {
            const [free, ...held] = await Promise.all([leased(), leased(), leased(), leased()]);
            const release = await hold(c.instance, held.map(({ lock }) => lock).join('; '));
            t.after(release);
            const timeouts = () => c.instance.log('postgres').split('due to lock timeout').length;
            const earlier = timeouts();
            const calls = held.map(settle);
            // Both connections wait only until the first tries have given up, which a busy machine can miss.
            await until(async () => await countBlocked(c.instance) >= 2 || timeouts() >= earlier + held.length, 'the calls have met the locks');
            const succeeded = ({ json, text }) => assert.equal([json].flat()[0].success, true, text);
            succeeded(await settle(free));
            await release();
            (await Promise.all(calls)).forEach(succeeded);
            for (const { queue } of name === 'transactions' ? held : [])
                assert.equal((await send('GET', `/api/v1/pop/queue/${queue}-out?batch=10`)).json.messages.length, 1);
        });
    }

    it('a row that stays locked gives 503', { timeout: 30000 }, async (t) => {
        const [{ queue, lock }, key] = [await leased(), unique()];
        await put(key);
        t.after(await hold(c.instance, `${lock}; ${lockKeysSql(key)}`));
        const answers = await Promise.all([
            hasty.queen.post(endLease(queue), {}),
            hasty.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true }),
            hasty.queen.request('DELETE', `/api/v1/kv/space/${key}`),
        ]);
        assert.deepEqual(answers.map((answer) => answer.status), [503, 503, 503]);
    });

    /* Makes the insertion of this queue busy, without a lock, until the returned function has run. */
    async function slowQueue(t, name) {
        await c.instance.psql(`create table public.${name} ()`);
        await beforeWrites(c.instance, [WRITES.queue(name)], `while not exists (select from public.${name}) loop perform pg_sleep(0.02); end loop`);
        const finish = () => c.instance.psql(`insert into public.${name} default values`);
        t.after(finish);
        return finish;
    }
    const sleeps = () => until(() => c.instance.psql("select pid from pg_stat_activity where wait_event = 'PgSleep'"), 'the statement runs');

    it('a slow configure holds up no other', { timeout: 30000 }, async (t) => {
        const finish = await slowQueue(t, 'slow');
        const slow = send('POST', '/api/v1/configure', { queue: 'slow' });
        await sleeps();
        assert.equal((await send('GET', '/health')).status, 200);
        assert.equal((await send('POST', '/api/v1/configure', { queue: unique() }, stranger)).status, 200);
        await finish();
        assert.equal((await slow).status, 200);
    });

    it('the health check does not wait for a busy connection', { timeout: 30000 }, async () => {
        const backend = Number(await until(() => c.instance.psql("select pid from pg_stat_activity where application_name like 'queen-admin %' and client_port = -1 order by backend_start limit 1"), 'the backend'));
        process.kill(backend, 'SIGSTOP');
        const busy = send('GET', '/api/v1/system/kv-timers');
        try {
            await until(async () => (await send('GET', '/health')).status === 200, 'a check that came second', 5000);
            for (let i = 0; i < 3; i++) assert.equal((await send('GET', '/health')).status, 200);
        } finally {
            process.kill(backend, 'SIGCONT');
        }
        assert.equal((await busy).status, 200);
    });
});
