// The commits by which several jobs reach the polls that wait for them. No fallback poll hides a lost wake-up.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ackOf, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POLL = { wait: true, timeout: 50000 }, JOBS = 6, ROUNDS = 10;
const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

const single = (parameters) => ([queue]) => c.queen.pop(queue, { ...POLL, ...parameters });
const list = (queues) => popList(c.queen, queues, { ...POLL, batch: 1 });
const push = (items) => c.queen.pushItems(items);

/* Resolves to the commits of claims, and the polls that the push has served. */
async function burst(queues, { poll = single({ batch: 1 }), polls = JOBS, store = push, targets = 1 }) {
    const ids = jobIds(JOBS, unique()), waiting = Array.from({ length: polls }, () => poll(queues));
    await quiet(c.instance);
    const before = await c.queen.servedCounters();
    await store(ids.map((transactionId, i) => ({ queue: queues[i % targets], transactionId, payload: transactionId })));
    const jobs = (await Promise.all(waiting)).flatMap(({ json }) => json.messages), after = await c.queen.servedCounters();
    assert.deepEqual(jobs.map((job) => [job.transactionId, job.data]).sort(), ids.map((id) => [id, id]));
    for (const job of jobs) assert.equal((await c.queen.post('/api/v1/ack', ackOf(job, 'completed'))).json[0].success, true);
    return ['pop_commits', 'pop_handovers'].map((name) => after[name] - before[name]);
}

for (const [name, expected, how] of [
    ['a push leases a job to each poll', [0, JOBS], {}],
    ['a push leases a job to each poll with autopilot', [0, JOBS], { poll: single({ autopilot: true }) }],
    ['a push leases several jobs to a poll for several', [0, 2], { poll: single(wide(4)), polls: 2 }],
    ['a push leases the jobs of two queues to their lists', [0, JOBS], { poll: list, targets: 2 }],
    ['the jobs of a transaction need one claim', [1, 0], { store: (items) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }] }) }],
    ['jobs from SQL need one claim', [1, 0], {
        store: (items) => c.instance.psql(`select ${items.map(({ queue, payload }) => `queen.push('${queue}', null, '"${payload}"'::jsonb, '${payload}')`)}`),
    }],
]) {
    // The first push makes the partition, and any may meet a look of the ready board.
    it(name, async () => {
        const queues = await Promise.all([0, 1].map(() => jobQueue(c.queen, [])));
        let seen;
        for (let i = 0; i < ROUNDS && String(seen) !== String(expected); i++) seen = await burst(queues, how);
        assert.deepEqual(seen, expected);
    });
}
