// The local queue, on a simulated clock. local_queue_history.mjs has the invariants.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LocalQueue } from '../../app/clients/node/worker/local_queue.mjs';
import { sized } from '../lib/soak.mjs';
import { History, NEVER, randomSetup } from './local_queue_history.mjs';

/** A task with a backlog of empty jobs. */
function backlog(jobs, settings) {
    const usual = { priority: 0, limit: 10, prefetchRate: 0, jobMs: 0.125, bytes: 100 };
    return { ...usual, bursts: [{ at: 0, jobs }], ...settings };
}

const withTenSlots = (...sources) => new History({ concurrency: 10, latencyMs: 10, sources });

it('keeps its invariants in random histories', () => {
    const seen = { prefetch: false, giveBack: false };
    for (let seed = 1; seed <= sized(60, 3000); seed++) {
        try {
            const history = new History(randomSetup(seed));
            seen.prefetch ||= history.mostWaiting > history.concurrency;
            seen.giveBack ||= history.givenBack.length > 0;
        } catch (cause) {
            throw new Error(`seed ${seed}: ${cause.message}`, { cause });
        }
    }
    assert.deepEqual(seen, { prefetch: true, giveBack: true });
});

it('keeps the push order with one slot, although slow jobs make it give others back', () => {
    for (const concurrency of [1, 10]) {
        const sources = [backlog(1500, { limit: 1, slowShare: 0.005 }), backlog(300, { limit: 1, jobMs: 25 })];
        const history = new History({ concurrency, latencyMs: 40, sources });
        assert.ok(history.givenBack.length > 0);
    }
});

it('fetches the backlogs of thirty tasks in a few answers each', () => {
    const { answers } = withTenSlots(...Array(30).fill(backlog(200)));
    assert.ok(answers <= 30 * 5, `${answers} answers`);
});

it('lists no more entries for 400 idle tasks than for 100', () => {
    const [few, many] = [100, 400].map((idle) => withTenSlots(backlog(1500, { jobMs: 10 }), ...Array(idle).fill(backlog(0))));
    assert.ok(many.entries < 1.5 * few.entries, `${few.entries} and ${many.entries} entries`);
});

it('refills a task at its limit with its ack, although it was empty just before', () => {
    const [limited, other] = [1, 10].map((limit) => backlog(0, { queue: `${limit} slots`, limit, isReady: true }));
    const localQueue = new LocalQueue([limited, other], 10);
    const poll = () => localQueue.reserve({ prefetch: false }, 0);
    const job = { source: limited, bytes: 1 };
    localQueue.close(poll());
    localQueue.close(poll(), limited.queue);
    localQueue.hold(job);
    assert.deepEqual(poll().entries.map(({ source }) => source), [other]);

    localQueue.release(job);
    assert.deepEqual(localQueue.reserve({ prefetch: true }, 0)?.entries, [{ source: limited, jobs: 1 }]);
});

it('fills the buffer, and no more', () => {
    const { mostWaiting } = withTenSlots(backlog(4000));
    assert.ok(mostWaiting >= 490 && mostWaiting <= 1000, `${mostWaiting} jobs`);
});

it('counts the waiting jobs of a queue that has turned slow against the 8 MiB', () => {
    const [quick, slow] = [10, 1].map((limit) => backlog(0, { queue: `${limit} slots`, limit, isReady: true }));
    const localQueue = new LocalQueue([quick, slow], 10);
    const arrive = (job) => {
        localQueue.hold(job);
        localQueue.enqueue(job, 0);
    };
    const nextBatch = () => {
        const reservation = localQueue.reserve({ prefetch: true }, 0);
        localQueue.close(reservation, quick.queue);
        return reservation.entries[0].jobs;
    };
    for (let i = 0; i < 100; i++) {
        arrive({ source: quick, bytes: 1 });
        const job = localQueue.start();
        localQueue.finish(job, 0, 0);
        localQueue.release(job);
    }
    assert.ok(nextBatch() > 10);
    for (let i = 0; i < 8; i++) arrive({ source: slow, bytes: 1 << 20 });
    assert.equal(nextBatch(), 9, 'only the free slots');
});

const NOT_PREFETCHED = {
    'before 40 jobs have finished': backlog(39),
    'jobs that take longer than six round trips': backlog(200, { jobMs: 150 }),
    'a queue with a limit in the broker': backlog(200, { prefetchRate: NEVER }),
    'jobs of over 4 MiB': backlog(200, { bytes: 5 << 20 }),
    'the jobs of an expired lease': backlog(200, { jobMs: 25, limit: 2, redeliveryShare: 1 }),
};
for (const [name, source] of Object.entries(NOT_PREFETCHED)) {
    it(`does not prefetch ${name}`, () => {
        assert.equal(withTenSlots(source).largestBatch, source.limit);
    });
}

it('gives slow jobs their share of the slots during a flood, and no more', () => {
    const slow = backlog(0, { jobMs: 5000, bursts: [{ at: 200, jobs: 20 }] });
    const { started } = withTenSlots(backlog(2000, { jobMs: 2 }), slow);
    assert.equal(started.slice(0, 1800).filter(({ source }) => source.id === 1).length, 5);
});
