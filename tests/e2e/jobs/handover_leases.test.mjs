// One push serves polls that differ in queue, group and lease length. Each gets the lease that it asked for.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ackOf, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const ROUNDS = 10;
const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

/* Pushes a job for each poll, and resolves to the number of polls that the push itself has served. */
async function serve(polls) {
    const waiting = polls.map(({ queue, ...asked }) => c.queen.pop(queue, { wait: true, timeout: 50000, batch: 1, ...asked }));
    await quiet(c.instance);
    const before = await c.queen.servedCounters();
    await c.queen.pushItems(polls.map(({ queue }) => ({ queue, transactionId: unique(), payload: queue })));
    for (const [i, { json: { messages: [job] } }] of (await Promise.all(waiting)).entries()) {
        const { queue, consumerGroup, leaseSeconds } = polls[i];
        const { json: shown } = await jobRoutes(c.queen, queue, { consumerGroup }).get(job.transactionId);
        const hours = Math.round((Date.parse(shown.leaseExpiresAt) - Date.now()) / 1000 / HOUR);
        assert.deepEqual([job.data, shown.state, hours], [queue, 'running', leaseSeconds / HOUR]);
        assert.equal((await c.queen.post('/api/v1/ack', ackOf(job, 'completed'))).json[0].success, true);
    }
    return (await c.queen.servedCounters()).pop_handovers - before.pop_handovers;
}

for (const [name, targets] of Object.entries({ 'one queue': [0, 0], 'two queues': [0, 1], 'a queue with one poll between two with two': [0, 0, 1, 2, 2] })) {
    // The first push makes the partitions, and any may meet a look of the ready board.
    it(`a push gives each poll its own lease in ${name}`, async () => {
        const queues = await Promise.all([...new Set(targets)].map(() => jobQueue(c.queen, [])));
        const polls = targets.map((target, i) => ({ queue: queues[target], consumerGroup: `g${target}`, leaseSeconds: (i + 1) * HOUR }));
        let served;
        for (let i = 0; i < ROUNDS && served !== polls.length; i++) served = await serve(polls);
        assert.equal(served, polls.length);
    });
}
