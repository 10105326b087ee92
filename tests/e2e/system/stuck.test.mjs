// What no longer moves, or is gone without having ended, must not hold up the rest.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockCursorsSql, lockQueueSql } from '../../lib/internals/log_locks.mjs';
import { Batch, sleep, unique, until, useQueen } from '../../lib/queen.mjs';

describe('stuck', () => {
    // Nothing here may end because a worker no longer waits for the flusher.
    const c = useQueen({ workers: 2, env: { QUEEN_ACK_VERDICT_TIMEOUT_MS: '600000', QUEEN_STMT_TIMEOUT_MS: '600000' } });
    const lease = async (queue) => {
        await c.queen.push(queue, ['a']);
        return c.queen.take(queue, ['a']);
    };

    it('a flusher that is stopped: acks go on without it, and through it when it goes on', { timeout: 60000 }, async () => {
        const { flusher } = c.instance.pids();
        const before = await lease(unique());
        signal(flusher, 'SIGSTOP');
        try {
            assert.ok((await before.complete()).every((r) => r.success && r.leaseReleased));
            const after = await lease(unique());
            assert.ok((await after.complete()).every((r) => r.success && r.leaseReleased));
        } finally {
            signal(flusher, 'SIGCONT');
        }
        const { flusher_commits: commits } = await c.queen.counters();
        await until(async () => {
            await (await lease(unique())).complete();
            return (await c.queen.counters()).flusher_commits > commits + 1;
        }, 'the flusher commits again');
    });

    it('a locked cursor holds up its own acks only', { timeout: 60000 }, async () => {
        const queue = unique();
        const locked = await lease(queue);
        const others = await Promise.all(Array.from({ length: 20 }, () => lease(unique())));
        const release = await hold(c.instance, lockCursorsSql(locked));
        const waiting = locked.complete();
        await blocked(c.instance, 1);
        for (const batch of others) assert.ok((await batch.complete()).every((r) => r.success));
        await release();
        assert.ok((await waiting).every((r) => r.success && r.leaseReleased));
    });

    it('an ack that was committed is not refused when others have had the lease since', { timeout: 60000 }, async () => {
        const queue = unique();
        const { flusher } = c.instance.pids();
        await c.queen.push(queue, ['a', 'b', 'c']);
        const first = await c.queen.take(queue, ['a'], { batch: 1 });
        const release = await hold(c.instance, lockCursorsSql(first));
        const ack = c.queen.post('/api/v1/ack/batch', { acknowledgments: [{ ...first.messages[0], partitionId: first.partitionId, leaseId: first.leaseId, status: 'completed' }] });
        await blocked(c.instance, 1);
        signal(flusher, 'SIGSTOP'); // what PostgreSQL answers is heard by nobody
        try {
            await release();
            const next = await until(async () => {
                const answer = await c.queen.pop(queue, { batch: 10 });
                return answer.status === 200 && new Batch(c.queen, answer.json);
            }, 'the rest');
            const last = next.messages.at(-1).transactionId;
            assert.equal(last, 'c');
            await next.ack([[last, 'completed']]);
            const answer = await ack;
            assert.ok(answer.status === 503 || answer.json[0].success, answer.text);
        } finally {
            signal(flusher, 'SIGCONT');
        }
    });

    it('a pop without wait gives up soon when its cursor rows cannot be made', { timeout: 60000 }, async () => {
        const [queue, consumerGroup] = [unique(), unique('g')];
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'], { consumerGroup })).complete();
        await c.queen.request('DELETE', `/api/v1/consumer-groups/${consumerGroup}?deleteMetadata=false`);
        const release = await hold(c.instance, lockQueueSql(queue));
        const { pop_claims: before } = await c.queen.counters();
        try {
            assert.equal((await c.queen.pop(queue, { consumerGroup })).status, 204);
        } finally {
            await release();
        }
        assert.ok((await c.queen.counters()).pop_claims - before < 100);
        // The one that gave up may still claim the message, and hands it back.
        assert.equal((await c.queen.pop(queue, { consumerGroup, wait: true, timeout: 20000 })).status, 200);
    });

    it('removed FIFOs: the programs start anew and find each other again', { timeout: 60000 }, async () => {
        const { worker, flusher, keeper } = c.instance.pids();
        const old = [...worker, ...flusher, ...keeper];
        for (const name of fs.readdirSync(c.instance.runDir)) if (name.endsWith('.fifo')) fs.rmSync(path.join(c.instance.runDir, name));
        await until(() => {
            const now = c.instance.pids();
            const pids = [...now.worker, ...now.flusher, ...now.keeper];
            return pids.length === 4 && !pids.some((pid) => old.includes(pid));
        }, 'all are replaced');
        for (let i = 0; i < 10; i++) assert.ok((await (await lease(unique())).complete()).every((r) => r.success && r.leaseReleased));
    });

    it('removed shared memory: the programs start anew, all with the same', { timeout: 60000 }, async () => {
        const { worker, flusher, keeper } = c.instance.pids();
        const old = [...worker, ...flusher, ...keeper];
        const leased = await Promise.all(Array.from({ length: 20 }, () => lease(unique())));
        // Workers look once a second: one at least shall not have noticed when the next flusher comes.
        await until(async () => JSON.parse(await c.instance.queenctl('status', '--json')).slots.find((s) => s.pid === worker[0]).heartbeatAgeMs < 200, 'it has just looked');
        fs.rmSync(fs.readFileSync(`/proc/${worker[0]}/maps`, 'utf8').match(/\/dev\/shm\/queen\.\S+/)[0]);
        signal(flusher, 'SIGKILL'); // its successor makes a new one
        const acks = [];
        for (const batch of leased) {
            acks.push(batch.complete());
            await sleep(50); // spreads the acks over the second in which the workers notice
        }
        for (const ack of acks) assert.ok((await ack).every((r) => r.success && r.leaseReleased));
        await until(async () => {
            const now = c.instance.pids();
            const pids = [...now.worker, ...now.flusher, ...now.keeper];
            return pids.length === 4 && !pids.some((pid) => old.includes(pid));
        }, 'all are replaced');
        const batches = await Promise.all(Array.from({ length: 20 }, () => lease(unique())));
        for (const batch of batches) assert.ok((await batch.complete()).every((r) => r.success && r.leaseReleased));
    });
});
