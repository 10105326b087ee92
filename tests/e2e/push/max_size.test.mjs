// maxSize holds under bursts, on several workers and hosts, and while PostgreSQL cannot decide.
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { describe, it } from 'node:test';
import { AS_LAST_RESORT, useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { hideFunctions, makeRoomSlowly } from '../../lib/internals/host_knowledge.mjs';
import { STOP_SEGMENT_WRITES, lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { arrive, refusals, times } from '../../lib/load_probe.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';

// Admission refuses nothing and nothing times out, however slow the machine is.
const PATIENT = { QUEEN_ADMIT_WAIT_MS: '50000', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000' };

const push = (queen, queue, more = {}) => queen.pushItems([{ queue, payload: 1, ...more }]);
const transact = (queen, queue, more = {}, ...others) =>
    queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue, payload: 1, ...more }, ...others] });
const statuses = (answer) => answer.json.map((item) => item.status);

/* How often each outcome occurs: stored, buffered, failed, or the code of a refusal. */
function tally(answers) {
    const counts = {};
    for (const { status, json } of answers) {
        const word = status >= 400 ? json.code : json.success || json[0]?.status === 'queued' ? 'stored' : json[0]?.status ?? json.reason;
        counts[word] = (counts[word] ?? 0) + 1;
    }
    return counts;
}

describe('maxSize', () => {
    const near = useQueen({ workers: 1, env: PATIENT });
    const far = useFarHost(near, { workers: 1, env: { ...PATIENT, QUEEN_PUSH_SPOOL_AFTER_MS: '100' } });
    const hasty = useFarHost(near, { workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '1500' } });

    async function limited(maxSize, options = {}) {
        const queue = unique();
        await near.queen.configure(queue, { maxSize, ...options });
        return queue;
    }
    const stored = (queue) => appendedCount(near.instance, queue);
    const holdPartitions = (...queues) => hold(near.instance, queues.map((queue) => lockPartitionsSql(queue)).join(';'));

    /* Waits until the host knows the limits, which may be later than configure's answer on a slow machine.
     * Only then does it refuse a push whole that also has an item for another queue. */
    const learnt = (host, ...queues) => Promise.all(queues.map((queue) => until(async () => {
        const items = [{ queue: 'probe', payload: 1 }, ...times(101, () => ({ queue, payload: 1 }))];
        return (await host.queen.pushItems(items)).status === 413;
    }, 'the host knows the limit')));

    /* Pushes and transactions at once, through both hosts. */
    const burst = (queue, count) => Promise.all(times(count, (n) =>
        (n % 4 < 2 ? push : transact)(n % 2 ? near.queen : far.queen, queue, { partition: `p${n % 7}` })));

    // It comes first, because admission has more room after a busy time.
    it('blocked queues hold up no other queue, and drop the requests of clients that leave', async () => {
        const [other, ...queues] = await Promise.all(times(6, () => limited(100)));
        await Promise.all(queues.map((queue) => near.queen.push(queue, ['a'])));
        await learnt(far, ...queues);
        const leaving = new AbortController();
        setMaxListeners(0, leaving.signal);
        const send = (route, body) => far.queen.post(`/api/v1/${route}`, body, { signal: leaving.signal }).catch(() => 'left');
        const item = (n) => ({ queue: queues[n % 5], payload: 1 });
        const release = await holdPartitions(...queues);
        try {
            await arrive(far, 'push_requests', 150, () => times(150, (n) => send('push', { items: [item(n)] })));
            await arrive(far, 'transactions', 150, () => times(150, (n) => send('transaction', { operations: [{ type: 'push', ...item(n) }] })));
            await until(async () => (await far.queen.counters()).admission_waiting === 0, 'none waits for its admission', 20000);
            const others = [other, unique()].flatMap((name) => [push(far.queen, name), transact(far.queen, name)]);
            assert.deepEqual(tally(await Promise.all(others)), { stored: 4 });
            leaving.abort();
            await until(async () => await refusals(far, 'producing', 'client_left') === 300, 'all are dropped');
        } finally {
            leaving.abort();
            await release();
        }
        assert.deepEqual(tally(await Promise.all(queues.map((queue) => transact(far.queen, queue)))), { stored: 5 });
        assert.deepEqual(await Promise.all(queues.map(stored)), times(5, () => 2));
    });

    describe('with a working database', { concurrency: true }, () => {
        it('a burst straight after configure fills the queue exactly', async () => {
            const queue = await limited(10);
            assert.deepEqual(tally(await burst(queue, 120)), { stored: 10, queue_full: 110 });
            assert.equal(await stored(queue), 10);
        });

        it('concurrent requests for two limited queues and a free one are stored whole or not at all', async () => {
            const [small, large] = await Promise.all([limited(6), limited(20)]);
            const free = unique();
            await Promise.all([near, far].map((host) => learnt(host, small, large)));
            const answers = await Promise.all(times(40, (n) => {
                const queues = n % 2 ? [large, free, small, small] : [small, small, free, large];
                return (n % 4 < 2 ? near : far).queen.pushItems(queues.map((queue, i) => ({ queue, partition: `p${i}`, payload: n })));
            }));
            assert.deepEqual(tally(answers), { stored: 3, queue_full: 37 });
            assert.deepEqual(await Promise.all([small, large, free].map(stored)), [6, 3, 3]);
        });

        it('duplicates name their original, and take no room from the rest of a burst', async () => {
            const queue = await limited(12);
            const [original] = await near.queen.push(queue, ['a']);
            const answers = await Promise.all(times(10, (n) => near.queen.pushItems(
                ['a', `new${n}`, `new${n}`].map((transactionId) => ({ queue, transactionId, payload: 1 })))));
            for (const answer of answers) {
                assert.deepEqual(statuses(answer), ['duplicate', 'queued', 'duplicate']);
                assert.equal(answer.json[0].message_id, original.message_id);
            }
            assert.equal(await stored(queue), 11);
        });

        for (const [dedupWindowSeconds, expected] of [[3600, { stored: 1, duplicate: 11 }], [0, { stored: 12 }]])
            it(`concurrent pushes of one id, with a dedup window of ${dedupWindowSeconds}`, async () => {
                const queue = await limited(100, { dedupWindowSeconds });
                assert.deepEqual(tally(await Promise.all(times(12, () => push(far.queen, queue, { transactionId: 'a' })))), expected);
                assert.equal(await stored(queue), expected.stored);
            });

        it('an ack exempts only its own transaction', async () => {
            const queue = await limited(8);
            const acks = [];
            for (let n = 0; n < 8; n++) {
                await near.queen.push(queue, ['a'], `p${n}`);
                const { partitionId, leaseId } = await near.queen.take(queue, ['a']);
                acks.push({ type: 'ack', transactionId: 'a', partitionId, leaseId });
            }
            const answers = await Promise.all(acks.flatMap((ack) => [transact(far.queen, queue, {}, ack), transact(far.queen, queue)]));
            assert.deepEqual(answers.map((answer) => answer.status), acks.flatMap(() => [200, 429]));
            assert.equal(await stored(queue), 16);
        });

        it('during a flood of refusals, a push after an ack on another host is accepted', async () => {
            const queue = await limited(2);
            await near.queen.push(queue, ['m0', 'm1']);
            let flooding = true;
            const flood = Promise.all(times(8, async () => {
                while (flooding) assertError(await far.queen.pushItems(times(2, () => ({ queue, payload: 1 }))), 429);
            }));
            try {
                for (let n = 0; n < 10; n++) {
                    await (await near.queen.take(queue, [`m${n}`], { batch: 1 })).complete();
                    await far.queen.push(queue, [`m${n + 2}`]);
                }
            } finally {
                flooding = false;
                await flood;
            }
        });
    });

    it('concurrent pushes to limited queues share commits', async () => {
        const queues = await Promise.all(times(5, () => limited(100)));
        const before = (await far.queen.counters()).push_commits;
        const release = await hold(near.instance, STOP_SEGMENT_WRITES);
        const { answers } = await arrive(far, 'push_requests', 100, () => times(100, (n) => push(far.queen, queues[n % 5]))).finally(release);
        assert.deepEqual(tally(await answers), { stored: 100 });
        const commits = (await far.queen.counters()).push_commits - before;
        assert.ok(commits <= 50, `${commits} commits`);
    });

    it('a blocked queue admits nothing unchecked, and keeps 16 MiB of requests waiting', async () => {
        const [queue, large] = await Promise.all([limited(51), limited(10)]);
        await Promise.all([queue, large].map((name) => near.queen.push(name, ['a'])));
        await learnt(far, queue, large);
        const before = await refusals(far, 'producing', 'backlog');
        const release = await holdPartitions(queue, large);
        const [small, big] = [[], []];
        const sent = [
            ...times(100, async (n) => small.push(await (n % 2 ? push : transact)(far.queen, queue))),
            ...times(8, async () => big.push(await push(far.queen, large, { payload: 'x'.repeat(4 << 20) }))),
        ];
        try {
            await until(() => big.length === 8 - 4, () => `refusals: ${small.length}, ${big.length}`);
            assert.deepEqual(tally([...small, ...big]), { overloaded: 4 });
            assert.equal(await refusals(far, 'producing', 'backlog'), before + 4);
        } finally {
            await release();
        }
        await Promise.all(sent);
        assert.deepEqual([tally(small), tally(big)], [{ stored: 50, queue_full: 50 }, { overloaded: 4, stored: 4 }]);
        assert.equal(await stored(queue), 51);
    });

    it('a request that stays blocked gets 503', async () => {
        const queue = await limited(10);
        await near.queen.push(queue, ['a']);
        await learnt(hasty, queue);
        const release = await holdPartitions(queue);
        const answers = await Promise.all([push, transact].map((send) => send(hasty.queen, queue))).finally(release);
        assert.deepEqual(answers.map((answer) => answer.status), [503, 503]);
    });

    it('refuses a crowd although a consumer makes a little room all the time', async () => {
        const queue = await limited(1);
        await learnt(far, queue);
        const stop = await makeRoomSlowly(near.instance, queue);
        const answers = [];
        const sent = times(120, async () => answers.push(await push(far.queen, queue)));
        await until(() => answers.length === 120 || tally(answers).queue_full > 0, 'a refusal').finally(stop);
        await Promise.all(sent);
        assertError(answers.find((answer) => answer.status !== 201) ?? answers[0], 429, /earlier requests take the rest/);
    });

    it('a check that fails admits nothing', async (t) => {
        const queue = await limited(1);
        await near.queen.push(queue, ['a']);
        t.after(await hideFunctions(near.instance, 'queueLoad'));
        assert.deepEqual(tally(await burst(queue, 12)), { not_stored: 6, db_error: 6 });
        assert.equal(await stored(queue), 1);
    });

    it('holds on workers that have not learnt of the limit', async (t) => {
        const queue = unique();
        await far.queen.push(queue, ['a'], 'p1');
        t.after(await hideFunctions(near.instance, 'limitedQueues'));
        await near.queen.configure(queue, { maxSize: 10 });
        assert.deepEqual(tally(await burst(queue, 60)), { stored: 9, queue_full: 51 });
        assert.deepEqual(statuses(await far.queen.pushItems([{ queue, payload: 1 }, { queue: unique(), payload: 1 }])), ['failed', 'queued']);
        assert.equal(await stored(queue), 10);
    });

    it('a request that fills the queue is stored once when its connection breaks', async () => {
        const cases = [['push_limited', push], ['transaction', transact]].flatMap((kind) => ['before', 'after'].map((when) => [...kind, when]));
        const queues = await Promise.all(cases.map(() => limited(1, { dedupWindowSeconds: 0 })));
        for (const [n, [statement, send, when]] of cases.entries()) {
            far.relay.cut(statement, when);
            assert.deepEqual([tally([await send(far.queen, queues[n])]), far.relay.hits], [{ stored: 1 }, 1], `${statement} ${when}`);
            far.relay.cut(statement, when);
            assert.deepEqual([tally([await send(far.queen, queues[n])]), far.relay.hits], [{ queue_full: 1 }, 1], `${statement} ${when}`);
            assert.equal(await stored(queues[n]), 1);
        }
    });

    it('a worker spools at most maxSize messages of a queue, in maintenance and in an outage', async () => {
        const [queue, full] = await Promise.all([limited(5), limited(1)]);
        const flood = async () => tally(await Promise.all(times(20, () => far.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, AS_LAST_RESORT))));
        await near.queen.push(full, ['a']);
        await learnt(far, queue, full);
        await far.queen.post('/api/v1/system/maintenance', { enabled: true });
        assert.deepEqual(await flood(), { buffered: 5, queue_full: 15 });
        assertError(await push(far.queen, full), 429);
        await far.queen.post('/api/v1/system/maintenance', { enabled: false });
        await until(async () => await stored(queue) === 5, 'the spool has drained');
        assertError(await push(far.queen, queue), 429);

        await far.relay.close();
        await until(async () => (await far.queen.get('/health')).status === 503, 'the host has lost the database');
        assert.deepEqual(await flood(), { buffered: 5, queue_full: 15 });
    });
});
