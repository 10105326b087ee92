// A keeper that has begun to drain the outbox empties it, with neither a notification nor the fallback poll.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { signal } from '../../lib/instance.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { storedSegments } from '../../lib/internals/segments.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const pushSql = (queue, payload = "'1'") => `set_config('queen.notify', 'off', true), queen.push('${queue}', 'p', ${payload}::json)`;

describe('a drain of the outbox', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    /* Pushes so many rows for the first round of a new keeper. */
    async function drain(queue, rows, payload) {
        const { keeper } = c.instance.pids();
        signal(keeper, 'SIGSTOP');
        await c.instance.psql(`select ${pushSql(queue, payload)} from generate_series(1, ${rows})`);
        signal(keeper, 'SIGKILL');
        await until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
    }

    for (const [limit, rows, payload] of [['1,000 rows', 1001], ['8 MiB', 3, "to_json(repeat('x', 4 << 20))"]]) {
        it(`commits after ${limit}, and goes on`, async () => {
            const queue = unique(), commits = new Map();
            await drain(queue, rows, payload);
            for (const { commit, lastOffset } of await storedSegments(c.instance, queue)) commits.set(commit, lastOffset + 1);
            assert.deepEqual([...commits.values()], [rows - 1, rows]);
        });
    }

    it('goes on for a row that arrives meanwhile', async (t) => {
        const [first, second] = [unique(), unique()];
        t.after(await beforeWrites(c.instance, [WRITES.segmentOfSeveral(first)], `perform ${pushSql(second)}`));
        await drain(first, 2);
        assert.equal((await c.queen.pop(second)).json.messages.length, 1);
    });
});
