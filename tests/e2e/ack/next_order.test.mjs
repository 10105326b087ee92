// The list of an ack's next keeps its order, although the ack itself frees one of its queues.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { entries, popList, takeFromList } from '../../lib/lists.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const HOST = { workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } };

describe('a slow ack', () => {
    const c = useQueen(HOST);
    const far = useFarHost(c, HOST);

    for (const [kind, makeQueue] of [['ordered queues', orderedQueue], ['job queues', jobQueue]]) {
        it(`gets its partition's next message between two ${kind}, when another host has emptied the first`, async () => {
            const queues = [await makeQueue(c.queen, []), await orderedQueue(c.queen, []), await makeQueue(c.queen, [])];
            const [high, middle, low] = queues;
            for (const purpose of ['subscribe', 'fill the ready board']) {
                assert.equal((await popList(c.queen, queues, { wait: true, timeout: 50 })).status, 204, purpose);
                await quiet(c.instance);
            }
            await c.queen.push(middle, ['m1', 'm2']);
            const leased = await takeFromList(c.queen, queues, ['m1'], { batch: 1 });
            await c.queen.push(low, ['low']);
            await c.queen.push(high, ['high']);
            await far.queen.take(high, ['high']);

            const release = await hold(c.instance, lockCursorsSql(middle));
            const answer = ackNext(c.queen, leased.json, { queues: entries(queues), batch: 1 });
            await quiet(c.instance);
            await release();
            assert.deepEqual(idsOf((await answer).json.next), ['m2']);
        });
    }

    it('gives the place that it frees under maxConcurrency to a job of that queue, before a later queue', async (t) => {
        const queues = [await jobQueue(c.queen, ['h1', 'h2', 'h3'], { maxConcurrency: 1 }), await jobQueue(c.queen, ['low'])];
        const { flusher } = c.instance.pids();
        t.after(() => signal(flusher, 'SIGCONT'));
        let leased = (await takeFromList(c.queen, queues, ['h1'], { batch: 1 })).json;
        for (const id of ['h2', 'h3']) {
            signal(flusher, 'SIGSTOP');
            const answer = ackNext(c.queen, leased, { queues: entries(queues), batch: 1 });
            await quiet(c.instance);
            signal(flusher, 'SIGCONT');
            leased = (await answer).json.next;
            assert.deepEqual(idsOf(leased), [id]);
        }
    });
});
