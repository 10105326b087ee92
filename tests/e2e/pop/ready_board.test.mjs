// The ready board (app/shm/board.h) must never be the reason why a poll waits: several workers, clients that leave,
// locked cursors, rules that change, hosts that share a database, a database that is away.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { hideFunctions } from '../../lib/internals/host_knowledge.mjs';
import { lockCursorsSql, lockPartitionsSql, STOP_CURSOR_WRITES } from '../../lib/internals/log_locks.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { Batch, sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

/* Far below the polls' own timeouts and above everything that waking takes. */
const PROMPT_MS = 20000;
const LONG = { wait: true, timeout: 50000, batch: 1 };
const ids = (answer) => (answer.status === 200 ? answer.json.messages.map((m) => m.transactionId) : []);
const board = async (queen) => (await queen.get('/api/v1/system/shared-state')).json.board;

async function promptly(promise, what) {
    const late = once(AbortSignal.timeout(PROMPT_MS), 'abort').then(() => Promise.reject(new Error(`not within ${PROMPT_MS} ms: ${what}`)));
    late.catch(() => {});
    return Promise.race([promise, late]);
}

/* Counts arrivals, because earlier polls leave the gauge of parked ones at any time. A first look may still be under way. */
async function park(queen, polls) {
    const arrived = async () => (await queen.servedCounters()).pop_requests;
    const before = await arrived();
    const started = polls.map((p) => p());
    await until(async () => await arrived() >= before + polls.length, `${polls.length} polls have arrived`);
    assert.equal(await Promise.race([...started, 'parked']), 'parked');
    return started;
}

/* These writes hang until the result is called. They wait for no lock, because a statement may give up on one. */
async function stall(instance, write) {
    const remove = await beforeWrites(instance, [write], 'while not pg_try_advisory_xact_lock_shared(7) loop perform pg_sleep(0.05); end loop'); // the pace of the loop
    const release = await hold(instance, 'select pg_advisory_xact_lock(7)');
    return () => release().then(remove);
}

const stalled = (instance) => until(() => instance.psql("select pid from pg_stat_activity where wait_event = 'PgSleep'"), 'a write hangs');

describe('ready board, with no fallback poll to lean on', () => {
    const c = useQueen({ workers: 3, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    it('a lease that nobody acks goes from parked poll to parked poll', async () => {
        const queue = unique();
        const polls = await park(c.queen, Array.from({ length: 4 }, () => () => c.queen.pop(queue, { ...LONG, leaseSeconds: 1 })));
        await c.queen.push(queue, ['a']);
        const open = new Map(polls.map((p, i) => [i, p.then((answer) => [i, answer])]));
        for (let attempt = 1; attempt <= 4; attempt++) {
            const [i, answer] = await promptly(Promise.race(open.values()), `attempt ${attempt}`);
            open.delete(i);
            assert.equal(answer.json.messages[0].deliveryAttempt, attempt);
        }
    });

    it('a lease that ends without an ack does not hide what is pushed next', async () => {
        const ends = {
            seek: (queue) => c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true }),
            clear: (queue) => c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`),
        };
        for (const [name, end] of Object.entries(ends)) {
            const queue = unique();
            for (const t of ['a', 'b']) { // now the board knows the partition
                await c.queen.push(queue, [t]);
                await (await c.queen.take(queue, [t], { consumerGroup: 'g' })).complete();
                await c.queen.nothing(queue, { consumerGroup: 'g' });
            }
            await c.queen.push(queue, ['leased']);
            await c.queen.take(queue, ['leased'], { consumerGroup: 'g' });
            assert.equal((await end(queue)).status, 200);
            const [poll] = await park(c.queen, [() => c.queen.pop(queue, { ...LONG, consumerGroup: 'g' })]);
            await c.queen.push(queue, ['next']);
            assert.deepEqual(ids(await promptly(poll, name)), ['next']);
        }
    });

    it('every group gets its own, whatever the others do with theirs', async () => {
        const queue = unique();
        const groups = ['a', 'b', 'c'];
        const polls = await park(c.queen, groups.flatMap((consumerGroup) => [1, 2].map(() => () => c.queen.pop(queue, { ...LONG, consumerGroup }))));
        await c.queen.push(queue, ['x', 'y']);
        const first = await promptly(Promise.all([0, 1, 2].map((g) => Promise.race([polls[2 * g], polls[2 * g + 1]]))), 'one of each group');
        assert.deepEqual(first.map(ids), [['x'], ['x'], ['x']]);
        await new Batch(c.queen, first[0].json).complete();
        await new Batch(c.queen, first[1].json).ack([['x', 'retry']]);
        const second = await promptly(Promise.all([Promise.all(polls.slice(0, 2)), Promise.all(polls.slice(2, 4))]), 'the second of two groups');
        assert.deepEqual(second.map((answers) => answers.flatMap(ids).sort()), [['x', 'y'], ['x', 'x']]);
        await new Batch(c.queen, first[2].json).complete();
        assert.deepEqual((await promptly(Promise.all(polls.slice(4)), 'the third group')).flatMap(ids).sort(), ['x', 'y']);
    });

    it('what autoAck leaves behind goes to the polls of other workers', async () => {
        const queue = unique();
        const polls = await park(c.queen, Array.from({ length: 12 }, () => () => c.queen.pop(queue, { ...LONG, autoAck: true })));
        const messages = Array.from({ length: 12 }, (_, i) => `m${String(i).padStart(2, '0')}`);
        await c.queen.push(queue, messages);
        assert.deepEqual((await promptly(Promise.all(polls), 'all twelve')).flatMap(ids).sort(), messages);
    });

    it('a client that leaves while its claim is on its way: others get the batch', async () => {
        const queues = Array.from({ length: 8 }, () => unique());
        for (const queue of queues) {
            await c.queen.push(queue, ['first']);
            await (await c.queen.take(queue, ['first'])).complete();
        }
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const gone = (await c.queen.servedCounters()).pop_gone;
        const leaving = queues.map(() => new AbortController());
        await c.queen.pushItems(queues.map((queue) => ({ queue, transactionId: 'a', payload: 1 })));
        const left = await park(c.queen, queues.map((queue, i) => () => c.queen.pop(queue, LONG, { signal: leaving[i].signal }).catch(() => 'left')));
        await blocked(c.instance, 1);
        const polls = await park(c.queen, queues.map((queue) => () => c.queen.pop(queue, LONG)));
        for (const a of leaving) a.abort();
        await until(async () => (await c.queen.servedCounters()).pop_gone >= gone + queues.length, 'the workers noticed that the clients left');
        await release();
        for (const answer of await promptly(Promise.all(polls), 'the other polls')) assert.deepEqual(ids(answer), ['a']);
        assert.ok((await Promise.all(left)).every((l) => l === 'left'));
    });

    it('a cursor that somebody else locks and leaves alone is looked at again', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).complete();
        const polls = await park(c.queen, [() => c.queen.pop(queue, LONG), () => c.queen.pop(queue, LONG)]);
        const release = await hold(c.instance, lockCursorsSql(queue));
        const before = (await board(c.queen)).missed;
        await c.queen.push(queue, ['b']);
        await until(async () => (await board(c.queen)).missed > before, 'a claim came back in vain');
        await release();
        assert.deepEqual(ids(await promptly(Promise.race(polls), 'the lock is gone')), ['b']);
    });

    /* A queue that the board knows to be empty, and has asked about just now. */
    async function known(parameters = {}) {
        const queue = unique();
        await c.queen.push(queue, ['first']);
        await (await c.queen.take(queue, ['first'], parameters)).complete();
        for (let i = 0; i < 3; i++) {
            await c.queen.nothing(queue, parameters);
            await c.queen.configure(queue, { leaseTime: 60 + i }); // makes it doubt
        }
        await c.queen.nothing(queue, parameters);
        return queue;
    }

    it('the next pop sees new options, although the partition is known to be ready', async () => {
        const age = (answer) => Date.now() - Date.parse(answer.json.messages[0].createdAt);
        const rules = [[{ minPopWaitTime: 2000 }, { batch: 10 }], [{ delayedProcessing: 2 }, {}], [{ windowBuffer: 2 }, {}]];
        await Promise.all(rules.map(async ([options, parameters]) => {
            const queue = await known();
            await c.queen.push(queue, ['a']);
            await c.queen.configure(queue, options);
            const answer = await promptly(c.queen.pop(queue, { ...LONG, ...parameters }), JSON.stringify(options));
            assert.ok(age(answer) >= 2000, `${JSON.stringify(options)}: delivered at the age of ${age(answer)} ms`);
        }));
    });

    it('a group that comes back with another policy gets it', async () => {
        const group = { consumerGroup: 'g' };
        const queue = await known(group);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}?deleteMetadata=true`);
        await c.queen.push(queue, ['b', 'c']);
        const newest = await c.queen.pop(queue, { ...group, conflation: true });
        assert.deepEqual([newest.json.conflation, ids(newest)], [true, ['c']]);
        await new Batch(c.queen, newest.json).ack([['c', 'retry']]);
        assert.deepEqual(ids(await c.queen.pop(queue, group)), ['c']);
    });

    it('after a batch that was completed in whatever way, nothing is claimed in vain', async () => {
        const consumerGroup = 'g';
        const queue = await known({ consumerGroup });
        const query = await c.queen.post('/streams/v1/queries', { name: unique('s'), source_queue: queue, sink_queue: unique('sink'), config_hash: 'h' });
        const ways = {
            ack: (b) => b.complete(),
            transaction: (b) => c.queen.post('/api/v1/transaction', { requiredLeases: [b.leaseId],
                operations: b.messages.map((m) => ({ type: 'ack', transactionId: m.transactionId, partitionId: m.partitionId, consumerGroup })) }),
            cycle: (b) => c.queen.post('/streams/v1/cycle', { query_id: query.json.query_id, partition_id: b.partitionId, consumer_group: consumerGroup,
                ack: { transactionId: b.messages[0].transactionId, leaseId: b.leaseId, status: 'completed' } }),
        };
        for (const [way, complete] of Object.entries(ways)) {
            await c.queen.push(queue, [way]);
            await complete(await c.queen.take(queue, [way], { consumerGroup }));
            await quiet(c.instance);
            const before = await board(c.queen);
            await c.queen.nothing(queue, { consumerGroup });
            const after = await board(c.queen);
            assert.deepEqual([after.taken - before.taken, after.missed - before.missed], [0, 0], way);
        }
    });

    it('more partitions than PostgreSQL looks at at once: each message comes once, however many a pop takes', async () => {
        const queue = unique();
        const partitions = 3000;
        for (let from = 0; from < partitions; from += 1000) {
            const items = Array.from({ length: 1000 }, (_, i) => ({ queue, partition: `p${from + i}`, transactionId: `t${from + i}`, payload: 1 }));
            assert.equal((await c.queen.post('/api/v1/push', JSON.stringify({ items }))).status, 201);
        }
        const got = [];
        const consumer = async (options) => {
            for (;;) {
                const answer = await promptly(c.queen.pop(queue, options), `${got.length} messages came, and no more`);
                if (answer.status === 204) return;
                assert.equal(answer.status, 200, answer.text);
                assert.ok(answer.json.messages.length <= options.batch);
                got.push(...ids(answer));
                await new Batch(c.queen, answer.json).complete();
            }
        };
        const first = await c.queen.pop(queue, { batch: 1 });
        got.push(...ids(first));
        await new Batch(c.queen, first.json).complete();
        await Promise.all([1, 1, 40, 40, 1000].map((n) => consumer({ partitions: n, batch: n })));
        assert.equal(got.length, partitions);
        assert.equal(new Set(got).size, partitions);
    });

    it('workers that are killed with claims on their way leave nothing behind', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).complete();
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        await c.queen.push(queue, ['b']);
        const lost = c.queen.pop(queue, { ...LONG, leaseSeconds: 1 }).catch(() => 'lost');
        await blocked(c.instance, 1);
        const workers = c.instance.pids().worker;
        signal(workers, 'SIGKILL');
        await release();
        await until(() => c.instance.pids().worker.filter((pid) => !workers.includes(pid)).length === workers.length, 'new workers are there');
        await until(async () => (await c.queen.get('/health').catch(() => ({}))).status === 200, 'they serve');
        // Without wait PostgreSQL has the word, whatever the board believes.
        await until(async () => ids(await c.queen.pop(queue))[0] === 'b', 'the message of the lost claim');
        assert.notEqual((await lost).status, 200);
    });
});

describe('a push serves the poll that waits for its message', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });
    const handovers = async () => (await c.queen.servedCounters()).pop_handovers;

    /* A queue whose partitions the worker knows, all drained. */
    async function drained(partitions = ['Default'], groups = [undefined]) {
        const queue = unique();
        await c.queen.pushItems(partitions.map((partition) => ({ queue, partition, transactionId: 'first', payload: 0 })));
        for (const consumerGroup of groups)
            for (let i = 0; i < partitions.length; i++) await (await c.queen.take(queue, ['first'], { consumerGroup })).complete();
        return queue;
    }

    /* A claim may serve the poll instead: run(n) again until so many pushes have handed their messages over. */
    async function untilHandedOver(count, run) {
        const before = await handovers();
        for (let n = 0; (await handovers()) < before + count; n++) {
            assert.ok(n < 200, `${(await handovers()) - before} of ${n} pushes handed their messages over`);
            await run(n);
        }
    }

    it('as a claim would: first attempt, its lease is acked, the rest comes next', async () => {
        const queue = await drained();
        await untilHandedOver(5, async (n) => {
            const [poll] = await park(c.queen, [() => c.queen.pop(queue, LONG)]);
            await c.queen.push(queue, [`a${n}`, `b${n}`]);
            let answer = await promptly(poll, 'the poll');
            for (const id of [`a${n}`, `b${n}`]) {
                assert.deepEqual(answer.json.messages.map((m) => [m.transactionId, m.deliveryAttempt]), [[id, 1]]);
                await new Batch(c.queen, answer.json).complete();
                answer = await c.queen.pop(queue, { batch: 1 });
            }
            assert.equal(answer.status, 204);
        });
    });

    it('every other group gets it too', async () => {
        const queue = await drained(['Default'], ['x', 'y']);
        await untilHandedOver(5, async (n) => {
            const polls = await park(c.queen, ['x', 'y'].map((consumerGroup) => () => c.queen.pop(queue, { ...LONG, consumerGroup })));
            await c.queen.push(queue, [`a${n}`]);
            const answers = await promptly(Promise.all(polls), 'both');
            assert.deepEqual(answers.map(ids), [[`a${n}`], [`a${n}`]]);
            for (const answer of answers) await new Batch(c.queen, answer.json).complete();
        });
    });

    it('but not with autoAck: a message whose answer is lost would be gone', async () => {
        const queue = await drained();
        const before = await handovers();
        for (let n = 0; n < 3; n++) {
            const [poll] = await park(c.queen, [() => c.queen.pop(queue, { ...LONG, autoAck: true })]);
            await quiet(c.instance);
            await c.queen.push(queue, [`a${n}`]);
            assert.deepEqual(ids(await promptly(poll, 'the poll')), [`a${n}`]);
        }
        assert.equal(await handovers(), before);
    });

    it('a poll whose time ends while the push is on its way is answered', async () => {
        const queue = await drained();
        const restore = await beforeWrites(c.instance, [WRITES.segment], 'perform pg_sleep(1)'); // outlasts the poll
        const release = await hold(c.instance, lockCursorsSql(queue)); // nothing can be leased
        try {
            for (let n = 0; n < 3; n++) {
                const poll = c.queen.pop(queue, { ...LONG, timeout: 700 });
                await quiet(c.instance);
                const push = c.queen.push(queue, [`a${n}`]);
                assert.equal((await promptly(poll, 'the poll')).status, 204);
                await push;
            }
        } finally {
            await release();
            await restore();
        }
    });

    it('a partition whose row is locked does not keep the poll from another', async () => {
        const queue = await drained(['locked', 'free']);
        for (let n = 0; n < 5; n++) {
            const [poll] = await park(c.queen, [() => c.queen.pop(queue, LONG)]);
            const release = await hold(c.instance, lockPartitionsSql(queue, { name: 'locked' }));
            const held = c.queen.pushItems([{ queue, partition: 'locked', transactionId: `l${n}`, payload: 1 }]);
            let answer;
            try {
                await blocked(c.instance, 1);
                await c.queen.pushItems([{ queue, partition: 'free', transactionId: `f${n}`, payload: 1 }]);
                answer = await promptly(poll, 'the free partition');
            } finally {
                await release();
            }
            assert.deepEqual(ids(answer), [`f${n}`]);
            assert.equal((await held).json[0].status, 'queued');
            await new Batch(c.queen, answer.json).complete();
            await (await c.queen.take(queue, [`l${n}`])).complete();
        }
    });

    it('a client that leaves while the push is on its way: the next poll gets the message', async () => {
        const queue = await drained();
        await untilHandedOver(3, async (n) => {
            const leaving = new AbortController();
            const resume = await stall(c.instance, WRITES.lease);
            let push;
            try {
                const { pop_gone: gone } = await c.queen.servedCounters();
                const [left] = await park(c.queen, [() => c.queen.pop(queue, LONG, { signal: leaving.signal }).catch(() => 'left')]);
                push = c.queen.push(queue, [`a${n}`]);
                await stalled(c.instance);
                leaving.abort();
                assert.equal(await left, 'left');
                await until(async () => (await c.queen.servedCounters()).pop_gone > gone, 'the worker noticed');
            } finally {
                await resume();
            }
            await push;
            const answer = await promptly(c.queen.pop(queue, LONG), 'the next poll');
            assert.deepEqual(ids(answer), [`a${n}`]);
            await new Batch(c.queen, answer.json).complete();
        });
    });
});

describe('ready board, two hosts on one database', () => {
    const near = useQueen({ workers: 2 });
    const far = useFarHost(near, { workers: 2 });

    it('pushes, acks and nacks of one host wake the polls of the other', async () => {
        const queue = unique();
        const polls = await park(far.queen, [1, 2, 3].map(() => () => far.queen.pop(queue, LONG)));
        await near.queen.push(queue, ['a', 'b']);
        const first = await promptly(Promise.race(polls), 'a push');
        assert.deepEqual(ids(first), ['a']);
        await new Batch(near.queen, first.json).ack([['a', 'retry']]);
        const rest = polls.filter((p) => p !== undefined);
        const served = [];
        for (const p of rest) p.then((answer) => served.push(answer));
        await until(() => served.length === 2, 'a nack', PROMPT_MS);
        await new Batch(near.queen, served[1].json).complete();
        await until(() => served.length === 3, 'an ack that leaves something behind', PROMPT_MS);
        assert.deepEqual(served.map(ids), [['a'], ['a'], ['b']]);
    });

    it('a lease of one host that runs out wakes the polls of the other', async () => {
        const queue = unique();
        await near.queen.push(queue, ['a']);
        await near.queen.take(queue, ['a'], { leaseSeconds: 2 });
        const answer = await promptly(far.queen.pop(queue, LONG), 'expiry');
        assert.equal(answer.json.messages[0].deliveryAttempt, 2);
    });

    it('a queue that is deleted and made again on one host, a group that is deleted', async () => {
        const queue = unique();
        await far.queen.push(queue, ['old']);
        await (await far.queen.take(queue, ['old'], { consumerGroup: 'g' })).complete();
        const [poll] = await park(far.queen, [() => far.queen.pop(queue, { ...LONG, consumerGroup: 'g' })]);
        assert.equal((await near.queen.delete(queue)).json.deleted, true);
        await near.queen.push(queue, ['new']);
        const answer = await promptly(poll, 'the new queue');
        assert.deepEqual(ids(answer), ['new']);
        await new Batch(far.queen, answer.json).complete();
        await near.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}?deleteMetadata=true`);
        assert.deepEqual(ids(await promptly(far.queen.pop(queue, { ...LONG, consumerGroup: 'g' }), 'the group starts over')), ['new']);
    });

    it('a partition of the other host does not starve while there is always something here', async () => {
        const queue = unique();
        const items = (n) => Array.from({ length: 50 }, (_, i) => ({ queue, partition: `here${n}.${i}`, payload: 1 }));
        await near.queen.pushItems(items(0));
        let found = false;
        const consumers = Array.from({ length: 4 }, async () => {
            while (!found) if (ids(await near.queen.pop(queue, { ...LONG, autoAck: true })).includes('there')) found = true;
        });
        await far.queen.push(queue, ['there'], 'there');
        const started = Date.now();
        for (let n = 1; !found && Date.now() < started + PROMPT_MS; n++) await near.queen.pushItems(items(n));
        assert.ok(found, 'it was served');
        await near.queen.pushItems(items('last')); // for consumers that have run dry
        await Promise.all(consumers);
    });

    it('polls that wait for nothing ask nothing', async () => {
        const queues = Array.from({ length: 5 }, () => unique());
        for (const queue of queues) {
            await near.queen.push(queue, ['a']);
            await (await near.queen.take(queue, ['a'])).complete();
        }
        const leaving = new AbortController();
        const polls = await park(near.queen, queues.map((queue) => () => near.queen.pop(queue, LONG, { signal: leaving.signal }).catch(() => 'left')));
        const asked = async () => (await board(near.queen)).asked;
        await until(async () => {
            const before = await asked();
            await sleep(1500); // more than a fallback interval
            return (await asked()) === before;
        }, 'the questions end');
        leaving.abort();
        await Promise.all(polls);
    });

    it('when PostgreSQL refuses to tell what is ready, pops search as they did', async () => {
        const queue = unique();
        await far.queen.push(queue, ['first']);
        await (await far.queen.take(queue, ['first'])).complete();
        await far.queen.pop(queue, { wait: true, timeout: 100 }); // now the board serves it
        const restore = await hideFunctions(near.instance, 'readyPartitions');
        try {
            for (const t of ['a', 'b', 'c']) {
                await near.queen.push(queue, [t]);
                const answer = await promptly(far.queen.pop(queue, LONG), t);
                assert.deepEqual(ids(answer), [t]);
                await new Batch(far.queen, answer.json).complete();
            }
            const asked = async () => (await board(far.queen)).asked;
            const before = await asked(), started = Date.now();
            for (let i = 0; i < 100; i++) await far.queen.nothing(queue);
            const intervals = (Date.now() - started) / 1000; // of the fallback poll
            assert.ok((await asked()) - before <= 10 + intervals, 'not every pop asks in vain');
        } finally {
            await restore();
        }
    });

    it('while the database is away, polls end at their deadline, also for what is known to be ready', async () => {
        const queue = unique();
        await far.queen.push(queue, ['a']);
        await (await far.queen.take(queue, ['a'])).complete();
        assert.equal((await far.queen.pop(queue, { wait: true, timeout: 500 })).status, 204);
        await far.queen.push(queue, ['b']);
        await far.relay.close();
        const polls = [1, 2].map(() => far.queen.pop(queue, { wait: true, timeout: 1000 }));
        assert.deepEqual((await promptly(Promise.all(polls), 'their answers')).map((a) => a.status), [204, 204]);
    });
});

describe('polls that wait for a connection', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_POP_CONNECTIONS: '1', QUEEN_FALLBACK_POLL_MS: '60000' } });
    /* One claim blocks the only connection; the others wait behind it, for a search or for the board. */
    async function queued() {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).complete();
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const stuck = c.queen.popPartition(unique(), 'p', { wait: true, timeout: 50000 });
        await blocked(c.instance, 1);
        const polls = await park(c.queen, [() => c.queen.popPartition(queue, 'p', LONG), () => c.queen.popDiscover({ ...LONG, namespace: queue }), () => c.queen.pop(queue, LONG)]);
        return { release, stuck, polls };
    }

    it('are answered when pops are paused', async () => {
        const { release, stuck, polls } = await queued();
        assert.equal((await c.queen.post('/api/v1/system/maintenance/pop', { enabled: true })).status, 200);
        assert.deepEqual((await promptly(Promise.all(polls), 'the pause')).map((a) => a.status), [204, 204, 204]);
        await release();
        assert.equal((await stuck).status, 204);
        assert.equal((await c.queen.post('/api/v1/system/maintenance/pop', { enabled: false })).status, 200);
    });

    /* As PostgreSQL does when it is stopped in good order. */
    const endSessions = () => c.instance.psql("select count(pg_terminate_backend(pid)) from pg_stat_activity where application_name like 'queen-pop %'");

    it('are answered at their deadline when the server ends the session of their common claim', async () => {
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const stuck = c.queen.popPartition(unique(), 'p', { wait: true, timeout: 4000 });
        await blocked(c.instance, 1);
        const second = hold(c.instance, STOP_CURSOR_WRITES); // after the claim that is stuck, before the next
        await until(async () => Number(await c.instance.psql("select count(*) from pg_locks where not granted")) >= 2, 'the second lock waits');
        const polls = await park(c.queen, [1, 2, 3].map(() => () => c.queen.popPartition(unique(), 'p', { wait: true, timeout: 4000 })));
        await release();
        const releaseSecond = await second;
        await blocked(c.instance, 1);
        await endSessions();
        try {
            assert.deepEqual((await promptly(Promise.all(polls), 'the deadline')).map((a) => a.status), [204, 204, 204]);
        } finally {
            await releaseSecond();
        }
        assert.equal((await stuck).status, 204);
    });

    for (const [way, pop] of [['a search', (queue, o) => c.queen.popPartition(queue, 'Default', o)], ['the board', (queue, o) => c.queen.pop(queue, o)]]) {
        it(`are answered near their deadline when PostgreSQL hangs in their own claim, by ${way}; what that brings is handed back`, async () => {
            const queue = unique();
            await c.queen.push(queue, ['a']);
            await (await c.queen.take(queue, ['a'])).complete();
            assert.equal((await c.queen.pop(queue, { wait: true, timeout: 500 })).status, 204); // now the board serves it
            await c.queen.push(queue, ['b']);
            const release = await hold(c.instance, STOP_CURSOR_WRITES);
            try {
                assert.equal((await promptly(pop(queue, { wait: true, timeout: 1000 }), 'the deadline')).status, 204);
                await blocked(c.instance, 1);
            } finally {
                await release();
            }
            const answer = await promptly(c.queen.pop(queue, LONG), 'the message, with no lease to run out');
            assert.deepEqual(ids(answer), ['b']);
            assert.equal(answer.json.messages[0].deliveryAttempt, 1, 'nobody was given it before');
        });
    }

    it('and who does not wait is told so, after five seconds of a claim in vain', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).complete();
        assert.equal((await c.queen.pop(queue, { wait: true, timeout: 500 })).status, 204); // now the board serves it
        await c.queen.push(queue, ['b']);
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const pop = c.queen.pop(queue);
        await blocked(c.instance, 1);
        await sleep(5200); // outlasts the time in which a claim is repeated
        await endSessions();
        try {
            assert.equal((await promptly(pop, 'an answer')).status, 503);
        } finally {
            await release();
        }
        await (await c.queen.take(queue, ['b'])).complete();
    });

    it('are answered when the worker stops', async () => {
        const { release, stuck, polls } = await queued();
        signal(c.instance.pids().worker, 'SIGTERM');
        assert.deepEqual((await promptly(Promise.all(polls), 'SIGTERM')).map((a) => a.status), [204, 204, 204]);
        await release();
        assert.equal((await stuck).status, 204);
    });
});
