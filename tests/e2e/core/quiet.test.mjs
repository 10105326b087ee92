// quiet() of tests/lib, on which other tests rely.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { countBlocked, hold } from '../../lib/hold.mjs';
import { STOP_CURSOR_WRITES } from '../../lib/internals/log_locks.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('once the broker is quiet', () => {
    const c = useQueen();

    it('every poll is parked, and every push has reached its poll', async () => {
        const queues = Array.from({ length: 30 }, () => unique());
        const polls = queues.map((queue) => c.queen.pop(queue, { wait: true, timeout: 120000 }));
        await quiet(c.instance);
        const before = await c.queen.servedCounters();
        const pushes = queues.map((queue) => c.queen.push(queue, ['a']));
        await quiet(c.instance);
        const after = await c.queen.servedCounters();
        await Promise.all([...polls, ...pushes]);
        assert.deepEqual([before.pop_parked - after.pop_parked, after.pop_messages - before.pop_messages], [30, 30]);
    });

    it('a request behind a lock waits for it', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const pop = c.queen.take(queue, ['a'], {}, { waitMs: 120000 });
        const waiting = await quiet(c.instance).then(() => countBlocked(c.instance)).finally(release);
        await pop;
        assert.ok(waiting > 0);
    });
});
