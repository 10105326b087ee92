// Which connections warm up, and that they serve whatever happens to the warm-up. tests/sql/warm/warm_up.sql counts its plans.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { lockQueueSql } from '../../lib/internals/log_locks.mjs';
import { holding, WARM_UP } from '../../lib/internals/named_timers.mjs';
import { replaceWarmUp } from '../../lib/internals/warm_ups.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_ACK_CONNECTIONS: '1', ...holding(WARM_UP) } });

const endSessions = (lanes) => c.instance.psql(`select pg_terminate_backend(pid, 30000) from pg_stat_activity
    where application_name ~ '^queen-(${lanes}) '`);

/** Blocks the first connection for pops, so that a second one must deliver a message. */
async function popOnExtraConnection() {
    const [locked, queue] = [unique(), unique()];
    await c.queen.push(locked, ['a']);
    await c.queen.push(queue, ['b']);
    const release = await hold(c.instance, lockQueueSql(locked));
    const waiting = c.queen.pop(locked);
    try {
        await blocked(c.instance, 1);
        await c.queen.take(queue, ['b']);
    } finally {
        await release();
        await waiting;
    }
}

test('unused connections warm up once, and an extra one does before it serves', async () => {
    const warmed = await replaceWarmUp(c.instance);
    await endSessions('push|pop|ack|flusher|kv');
    await until(async () => await warmed() === 'ack flusher pop push', 'the four lanes warm up');
    await popOnExtraConnection();
    assert.match(await warmed(), /^ack flusher pop pop push/);
});

for (const [fault, statement] of Object.entries({
    'fails': 'raise division_by_zero',
    'hangs': 'perform pg_sleep(3600)', // until it is cancelled
    'loses its connection': 'perform pg_terminate_backend(pg_backend_pid())',
})) {
    test(`a lane serves although every warm-up ${fault}`, async () => {
        await c.instance.psql('drop sequence if exists public.tries; create sequence public.tries');
        await replaceWarmUp(c.instance, `perform nextval('public.tries'); ${statement}`);
        await endSessions('pop');
        await until(async () => await c.instance.psql('select is_called from public.tries') === 't', 'a warm-up starts');
        await until(async () => (await c.queen.pop(unique())).status === 204, 'the lane is back');
        await popOnExtraConnection();
    });
}
