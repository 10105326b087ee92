// A consumer that is always busy has no waiting poll. Its host must still hear of urgent jobs that another host stores.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { ackNext, idsOf } from '../../lib/next.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

/* So long the ready board trusts what it knows, which outlasts the test's waits. */
const settings = { workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } };

describe('a busy consumer of several queues', () => {
    const near = useQueen(settings);
    const far = useFarHost(near, settings);

    it('gets the urgent job that another host has stored', async () => {
        const urgent = await jobQueue(near.queen, []);
        const bulk = await jobQueue(near.queen, jobIds(2000));
        const next = { queues: [urgent, bulk].map((queue) => ({ queue, batch: 1 })) };
        let delivery = (await near.queen.take(bulk, ['j0'], { batch: 1 })).json;
        async function work() {
            delivery = (await ackNext(near.queen, delivery, next)).json.next;
            return idsOf(delivery)[0];
        }
        assert.deepEqual([await work(), await work(), await work()], ['j1', 'j2', 'j3']);
        await until(async () => (await far.queen.servedCounters()).hosts_listening === 1, 'the other host knows of the busy consumer');
        assert.equal((await far.queen.servedCounters()).hosts_waiting, 0);
        await far.queen.push(urgent, ['urgent']);
        await until(async () => await work() === 'urgent', 'the urgent job is delivered');
    });
});
