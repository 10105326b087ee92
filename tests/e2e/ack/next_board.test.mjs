// A pop of a list that cannot wait finds the work that its own host has released, although the ready board is wrong about an earlier queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { entries, popList } from '../../lib/lists.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POPS = {
    "an ack's next": async (queen, queues, leased) => (await ackNext(queen, leased.json, { queues: entries(queues), batch: 1 })).json.next,
    'a poll without time': async (queen, queues) => (await popList(queen, queues, { wait: true, timeout: 0 })).json,
};

for (const [way, pop] of Object.entries(POPS)) describe(`${way} behind a queue that only seems to have work`, () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    for (const [kind, makeQueue] of [['an ordered queue', orderedQueue], ['a job queue', jobQueue]]) {
        it(`gets a message that a seek has brought back, behind ${kind}`, async () => {
            const queues = [await makeQueue(c.queen, []), await orderedQueue(c.queen, ['again'])], [first, second] = queues;
            const done = await c.queen.take(second, ['again']);
            await done.complete();
            const leased = await c.queen.take(await orderedQueue(c.queen, ['other']), ['other']);
            for (const purpose of ['subscribe', 'fill the ready board']) {
                assert.equal((await popList(c.queen, queues, { wait: true, timeout: 50 })).status, 204, purpose);
                await quiet(c.instance);
            }
            await c.queen.push(first, ['paused']);
            await c.queen.post('/api/v1/configure', { queue: first, options: { paused: true } });
            const seek = await c.queen.post(`/api/v1/consumer-groups/${done.json.consumerGroup}/queues/${second}/seek`, { timestamp: '2000-01-01T00:00:00Z' });
            assert.equal(seek.status, 200, seek.text);

            assert.deepEqual(idsOf(await pop(c.queen, queues, leased)), ['again']);
        });
    }
});
