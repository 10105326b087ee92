// An ack that ends a lease grants the next one to its own `next`, in the same write, unless another pop waits for the partition.
// ack/next_faults.test.mjs has its faults.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { storeOptions } from '../../lib/internals/host_knowledge.mjs';
import { ackNext, idsOf } from '../../lib/next.mjs';
import { Batch, Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };
const SINGLE = { ...GROUP, batch: 1 };
const WAIT = { wait: true, timeout: 60000 };

describe("the next of an ack, in that ack's statement", () => {
    const database = useQueen();
    let instance, queen;
    before(async () => {
        const QUEEN_DATABASE_URL = `host=${database.instance.runDir}/postgres user=queen dbname=queen`;
        // No clock makes the board ask again, which a pop must then wait for.
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL, QUEEN_FALLBACK_POLL_MS: '60000' } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    const piggybacks = async () => (await queen.servedCounters()).pop_piggybacks;
    const cursor = async ({ partitionId }) => (await storedCursors(database.instance, { partitionId })).find(({ group }) => group === 'g');

    /* Resolves once the worker has no statement open for its polls. */
    async function parked(polls) {
        await until(async () => {
            const { pop_parked: waiting, database_connections: up, database_idle: idle } = await queen.counters();
            return waiting === polls && up === idle;
        }, `${polls} polls are parked`);
        await quiet(instance, database.instance);
    }

    async function subscribedQueue() {
        const queue = unique();
        await queen.configure(queue, {}, { namespace: queue });
        await queen.nothing(queue, SINGLE);
        await queen.nothing(queue, SINGLE); // the first pop after the subscription opens the ready board
        return queue;
    }

    /* Leases a of a, b and c. */
    async function leaseFirst(parameters = SINGLE, payload = 2) {
        const queue = await subscribedQueue();
        await queen.push(queue, ['a']);
        await queen.pushItems(['b', 'c'].map((transactionId) => ({ queue, transactionId, payload })));
        const first = await queen.take(queue, ['a'], { ...parameters, ...WAIT });
        await parked(0);
        return { queue, first };
    }

    /* Resolves to the answer, and to whether the ack's statement has leased its next. */
    async function ackWithNext(first, next) {
        const count = await piggybacks();
        const { json } = await ackNext(queen, first.json, next);
        return { ...json, followed: await piggybacks() > count };
    }

    /* The board asks PostgreSQL now and then, and no pop follows an ack meanwhile. So the attempt is repeated until one has. */
    const untilOneFollows = (attempt) => until(attempt, 'a pop follows an ack');

    it('gets the answer that a claim gives, with the requests of a client that leaves the partitions to the broker', () => untilOneFollows(async () => {
        const sizes = { batch: 1, autopilot: true, leaseSeconds: 77 }, parameters = { ...GROUP, ...sizes };
        const { queue, first } = await leaseFirst(parameters);
        const { results, next, followed } = await ackWithNext(first, { queue, ...sizes });
        assert.equal(results[0].leaseReleased, true);
        const second = new Batch(queen, next);
        assert.equal(Math.round((await cursor(first)).leaseSeconds), 77);
        assert.equal((await first.complete())[0].leaseReleased, true, 'a repeat of the ack');
        assert.equal((await queen.extend(second.leaseId)).status, 200);
        await second.ack([['b', 'retry']]);
        const claimed = await queen.take(queue, ['b'], parameters);
        const comparable = ({ json }) => JSON.stringify(json).replaceAll(json.leaseId, '');
        assert.equal(comparable(second), comparable(claimed).replace('"deliveryAttempt":2', '"deliveryAttempt":1'));
        assert.deepEqual(second.json.autopilot, { partitions: 1, batch: 1, waitMs: 100 });
        return followed;
    }));

    for (const [name, sizes, payload, expected] of [
        ['wants a larger batch', { batch: 2 }, 2, ['b', 'c']],
        ['has autoAck', { batch: 1, autoAck: true }, 2, ['b']],
        ['would get a large segment', { batch: 1 }, Array.from({ length: 2000 }, () => unique()).join(), ['b']],
    ]) {
        it(`claims for itself if it ${name}`, async () => {
            const { queue, first } = await leaseFirst(SINGLE, payload);
            const { next, followed } = await ackWithNext(first, { queue, ...sizes });
            assert.deepEqual(next.messages.map((m) => [m.transactionId, m.data]), expected.map((id) => [id, payload]));
            assert.equal(followed, false);
        });
    }

    /* Resolves to whether the next of an ack follows it while `rival` waits. */
    async function followsBeside(rival) {
        const leaving = new AbortController();
        const { queue, first } = await leaseFirst();
        await rival(queue, { signal: leaving.signal });
        const { followed } = await ackWithNext(first, { queue, batch: 1 });
        leaving.abort();
        await parked(0);
        return followed;
    }
    const localRival = (start) => async (queue, options) => {
        assert.equal((await start(queue, SINGLE)).status, 204); // a poll counts as parked before its first look has ended
        const waits = start(queue, { ...SINGLE, ...WAIT }, options);
        waits.catch(() => {}); // it may be aborted
        await parked(1);
    };

    /* Twice, because no pop follows an ack while the board asks PostgreSQL. */
    async function assertYieldsTo(rival) {
        for (let i = 0; i < 2; i++) assert.equal(await followsBeside(rival), false);
    }

    it('leaves a chance to a poll of the same queue', () => assertYieldsTo(localRival((...pop) => queen.pop(...pop))));

    it('leaves a chance to a poll that names the partition', () =>
        assertYieldsTo(localRival((queue, ...rest) => queen.popPartition(queue, 'Default', ...rest))));

    it('takes no notice of a poll for another partition', () => untilOneFollows(() =>
        followsBeside(localRival((queue, ...rest) => queen.popPartition(queue, 'empty', ...rest)))));

    it('gets nothing from a queue that another host has just paused', async () => {
        const { queue, first } = await leaseFirst();
        await storeOptions(database.instance, queue, { paused: true });
        assert.equal(idsOf((await ackWithNext(first, { queue, batch: 1 })).next), undefined);
        assert.equal((await cursor(first)).leaseId, null);
        await queen.configure(queue, { paused: false }, { mode: 'merge' });
        await queen.take(queue, ['b'], SINGLE);
    });

    // These two come last, because the host remembers such polls for all queues.
    it('leaves a chance to a discovery poll', () =>
        assertYieldsTo(localRival((namespace, parameters, options) => queen.popDiscover({ ...parameters, namespace }, options))));

    it('leaves a chance to a poll on another host', async () => {
        await instance.down();
        await instance.up();
        await assertYieldsTo(async (queue, options) => {
            const waits = database.queen.pop(queue, { ...SINGLE, ...WAIT }, options);
            waits.catch(() => {}); // it may be aborted
            await until(async () => (await queen.counters()).hosts_waiting > 0, 'the hosts know of each other');
        });
    });
});
