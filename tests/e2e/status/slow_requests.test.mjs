// A slow request is logged and counted while it runs. The wait of a poll is not slow.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { checkout, run } from '../../lib/instance.mjs';
import { lockCursorsSql, lockPartitionsSql, STOP_SEGMENT_READS } from '../../lib/internals/log_locks.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

describe('a slow request', () => {
    const c = useQueen({ workers: 1 });
    const withId = (id) => ({ headers: { 'X-Request-Id': id } });
    const linesOf = (id) => c.instance.log('worker').split('\n').filter((line) => line.includes(`slow request request_id="${id}"`));

    async function assertLogged(id, route, queue, cause) {
        await until(() => linesOf(id).length > 0, `the line of ${id}`);
        for (const part of [`route="${route}"`, `queue="${queue}"`, `waits for ${cause}"`]) assert.ok(linesOf(id)[0].includes(part), linesOf(id)[0]);
    }

    it('names the lock behind which a push waits, while polls that wait longer are not slow', async (t) => {
        const queue = unique(), abort = new AbortController();
        t.after(() => abort.abort());
        await c.queen.push(queue, ['first']);
        for (const target of ['pop/queue/idle?', 'ephemeral/pop?queue=idle&']) {
            c.queen.get(`/api/v1/${target}wait=true&timeout=300000`, { signal: abort.signal }).catch(() => {});
        }
        await until(async () => (await c.queen.servedCounters()).pop_parked === 2, 'the polls wait');
        const release = await hold(c.instance, lockPartitionsSql(queue));
        t.after(release);
        const push = c.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, withId('push'));
        await assertLogged('push', '/api/v1/push', queue, 'a lock in PostgreSQL');
        await until(async () => /^queen_slow_requests_running 1$/m.test((await c.queen.get('/metrics/prometheus')).text), 'only the push is slow');
        assert.match(await run(`${checkout}/deploy/queen.sh`, ['status'], { env: c.instance.env }), /^slow requests: [1-9] running, [1-9]/m);
        await release();
        assert.equal((await push).status, 201);
        await until(async () => /^slow requests: 0 running, [1-9]/m.test(await c.instance.queenctl('status')), 'it has ended');
        assert.equal(linesOf('push').length, 1);
    });

    it('can be a poll whose claim is stuck', async (t) => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const release = await hold(c.instance, STOP_SEGMENT_READS);
        t.after(release);
        const poll = c.queen.pop(queue, { wait: true, timeout: 60000 }, withId('poll'));
        await assertLogged('poll', '/api/v1/pop/queue/*', queue, 'an answer from PostgreSQL');
        await release();
        assert.equal((await poll).status, 200);
    });

    it('has the queue of an ack, but not its lease', async (t) => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const { partitionId, leaseId } = await c.queen.take(queue, ['a']);
        const release = await hold(c.instance, lockCursorsSql(queue));
        t.after(release);
        const ack = c.queen.ack({ transactionId: 'a', partitionId, leaseId }, withId('ack'));
        await assertLogged('ack', '/api/v1/ack', queue, 'a lock in PostgreSQL');
        await release();
        assert.equal((await ack).status, 200);
        assert.ok(!c.instance.log('worker').includes(leaseId));
    });
});
