// With the default rules for overload, writes wait through a short stall of the database.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { STOP_KEY_WRITES, STOP_SEGMENT_WRITES } from '../../lib/internals/log_locks.mjs';
import { times } from '../../lib/load_probe.mjs';
import { sleep, until, useQueen } from '../../lib/queen.mjs';

// A slow machine may need more than the default deadlines to take in and serve so many.
const c = useQueen({ workers: 1, env: { QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '60000' } });
const push = (queue) => c.queen.pushItems([{ queue, payload: 1 }]);

/* The writes that have reached their handler, wait for that, or were refused. */
async function arrived() {
    const counters = await c.queen.counters();
    return ['push_requests', 'transactions', 'kv_operations', 'admission_waiting', 'responses_4xx'].reduce((sum, name) => sum + counters[name], 0);
}

/* send() returns the promises of answers, by name. A failure shows how often each got which refusal. */
async function assertServedAfterStall(send) {
    const before = await arrived();
    const release = await hold(c.instance, `${STOP_SEGMENT_WRITES}; ${STOP_KEY_WRITES}`);
    const loads = send(), wanted = Object.values(loads).flat().length, refused = {};
    let count;
    try {
        await until(async () => (count = await arrived() - before) >= wanted, () => `${wanted} writes arrive, not ${count}`);
        await sleep(3000); // a write that comes at the very end of a stall is part of an ordinary burst
    } finally {
        await release();
    }
    for (const [name, sent] of Object.entries(loads)) {
        for (const { status, text } of await Promise.all(sent)) {
            const what = `${name}: ${status} ${text}`;
            if (status >= 300) refused[what] = (refused[what] ?? 0) + 1;
        }
    }
    assert.deepEqual(refused, {});
}

it('a lock that is held for 3 s refuses no write', async () => {
    await c.queen.configure('limited', { maxSize: 1000 });
    await assertServedAfterStall(() => ({
        limited: times(100, () => push('limited')),
        pushes: times(800, () => push('plain')),
        transactions: times(250, () => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue: 'steps', payload: 1 }] })),
        keys: times(250, (n) => c.queen.post('/api/v1/kv', [{ op: 'put', ns: 'n', key: `k${n}`, value: 1, forever: true }])),
    }));
});

it('pushes that go on to wait for a queue with maxSize do not hide the stall', async () => {
    await c.queen.configure('mixed', { maxSize: 1000 });
    await assertServedAfterStall(() => ({ pushes: times(1200, (n) => push(n % 4 === 0 ? 'mixed' : 'plain')) }));
});
