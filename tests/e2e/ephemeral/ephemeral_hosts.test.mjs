// Ephemeral queues and fetch on two hosts with an encryption key, and when processes end.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EPHEMERAL, ephemeral } from '../../lib/ephemeral.mjs';
import { useFarHost } from '../../lib/far_host.mjs';
import { signal } from '../../lib/instance.mjs';
import { ephemeralPayloads } from '../../lib/internals/ephemeral.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

describe('ephemeral queues and fetch on two hosts', () => {
    const settings = { workers: 1, env: { QUEEN_ENCRYPTION_KEY: '5a'.repeat(32) } };
    const near = useQueen(settings);
    const far = useFarHost(near, { workers: 1, env: { QUEEN_ENCRYPTION_KEY: '6b'.repeat(32), QUEEN_ENCRYPTION_OLD_KEYS: '5a'.repeat(32) } });
    const WAIT = { wait: true, timeout: 300000 };
    const parked = (host, count) => until(async () => (await host.queen.counters()).pop_parked === count, `${count} polls wait`);

    it('share one encrypted queue', async () => {
        const q = ephemeral(near.queen);
        const waiting = ephemeral(far.queen, q.queue).pop(WAIT);
        await parked(far, 1);
        await q.push(['secret']);
        const messages = await waiting;
        assert.equal(messages[0].payload, 'secret');
        assert.deepEqual((await ephemeralPayloads(near.instance)).map((payload) => payload.includes('secret')), [false]);
        assert.deepEqual([await q.pop(), await q.ack(messages)], [[], ['acked']]);
    });

    it('consume nothing on a host that lacks the key', async () => {
        const q = ephemeral(far.queen);
        await q.push(['secret']);
        for (const autoAck of [true, false]) {
            const { status, json } = await near.queen.get(`${EPHEMERAL}/pop?queue=${q.queue}&autoAck=${autoAck}`);
            assert.deepEqual([status, json.code], [503, 'decryption_failed']);
        }
        assert.deepEqual(await q.take(), ['secret']);
    });

    it('fetch decrypts', async () => {
        const queue = unique();
        await near.queen.configure(queue, { encryptionEnabled: true });
        await near.queen.push(queue, ['a']);
        const { json } = await far.queen.post('/api/v1/fetch', { entries: [{ queue, offset: 0 }] });
        assert.deepEqual(json.entries[0].records[0].payload, { t: 'a' });
    });

    it('serve the next poll when a client leaves', async () => {
        const q = ephemeral(near.queen);
        const leave = new AbortController();
        const gone = assert.rejects(near.queen.get(`${EPHEMERAL}/pop?queue=${q.queue}&wait=true&autoAck=true`, { signal: leave.signal }));
        await parked(near, 1);
        const next = q.take(WAIT);
        await parked(near, 2);
        leave.abort();
        await Promise.all([gone, parked(near, 1)]);
        await q.push([1]);
        assert.deepEqual(await next, [1]);
    });

    it('answer waiting polls when a worker stops', async () => {
        const q = ephemeral(far.queen);
        const waiting = [q.pop(WAIT), q.pop(WAIT)];
        await parked(far, 2);
        signal(far.instance.pids().worker, 'SIGTERM');
        assert.deepEqual(await Promise.all(waiting), [[], []]);
    });

    it('keep only the declaration when PostgreSQL crashes', async () => {
        const q = ephemeral(near.queen);
        await q.configure({ maxLength: 7 });
        await q.push([1, 2]);
        const old = await q.pop({ batch: 1 });
        signal([Number(await near.instance.psql("select pid from pg_stat_activity where backend_type = 'checkpointer'"))], 'SIGKILL');
        await until(() => q.depth().then((d) => d.pending === 0, () => false), 'PostgreSQL recovers', 60000);
        assert.equal((await q.listed()).options.maxLength, 7);
        await q.push([3]);
        assert.deepEqual([(await q.pop()).length, await q.ack(old)], [1, ['stale']]);
    });
});
