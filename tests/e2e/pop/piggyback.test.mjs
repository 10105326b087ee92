// An ack that ends a lease grants the next one to a pop that waits, in the same write.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { storeOptions } from '../../lib/internals/host_knowledge.mjs';
import { startPgRelay } from '../../lib/pg_relay.mjs';
import { Batch, Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { sendTogether } from '../../lib/together.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };
const SINGLE = { ...GROUP, batch: 1 };
const WAIT = { wait: true, timeout: 60000 };

describe('a pop that follows an ack', () => {
    const database = useQueen();
    let relay, instance, queen;
    before(async () => {
        relay = await startPgRelay(`${database.instance.runDir}/postgres/.s.PGSQL.5432`);
        const QUEEN_DATABASE_URL = `host=127.0.0.1 port=${relay.port} user=queen dbname=queen sslmode=disable`;
        // No clock makes the board ask again, which a pop must then wait for.
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL, QUEEN_FALLBACK_POLL_MS: '60000' } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await relay?.close();
    });

    const counter = async (name) => Number(new RegExp(`^queen_${name}(?:\\{.*\\})? (\\d+)$`, 'm').exec((await queen.get('/metrics/prometheus')).text)[1]);
    const piggybacks = () => counter('pop_piggybacks_total');
    const ackOf = ({ messages: [{ transactionId, partitionId }], leaseId }) => ({ transactionId, partitionId, leaseId, consumerGroup: 'g' });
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

    /* Leases a of a, b and c, and parks a poll. */
    async function leaseAndWait(parameters = SINGLE, { payload = 2, signal: abort } = {}) {
        const queue = await subscribedQueue();
        await queen.push(queue, ['a']);
        await queen.pushItems(['b', 'c'].map((transactionId) => ({ queue, transactionId, payload })));
        const first = await queen.take(queue, ['a'], { ...parameters, ...WAIT, batch: 1, autoAck: undefined });
        const poll = queen.pop(queue, { ...parameters, ...WAIT }, { signal: abort });
        poll.catch(() => {}); // the caller awaits it
        await parked(1);
        return { queue, first, poll, before: await piggybacks() };
    }

    /* The board asks PostgreSQL now and then, and no pop follows an ack meanwhile. So the attempt is repeated until one has. */
    const untilOneFollows = (attempt) => until(async () => (await attempt()) < await piggybacks(), 'a pop follows an ack');

    it('gets the answer that a claim gives, with the requests of a client that leaves the partitions to the broker', () => untilOneFollows(async () => {
        const parameters = { ...SINGLE, autopilot: true, leaseSeconds: 77 };
        const { queue, first, poll, before: count } = await leaseAndWait(parameters);
        assert.equal((await first.complete())[0].leaseReleased, true);
        const second = new Batch(queen, (await poll).json);
        assert.equal(Math.round((await cursor(first)).leaseSeconds), 77);
        assert.equal((await first.complete())[0].leaseReleased, true, 'a repeat of the ack');
        assert.equal((await queen.extend(second.leaseId)).status, 200);
        await second.ack([['b', 'retry']]);
        const claimed = await queen.take(queue, ['b'], parameters);
        const comparable = ({ json }) => JSON.stringify(json).replaceAll(json.leaseId, '');
        assert.equal(comparable(second), comparable(claimed).replace('"deliveryAttempt":2', '"deliveryAttempt":1'));
        assert.deepEqual(second.json.autopilot, { partitions: 1, batch: 1, waitMs: 100 });
        return count;
    }));

    it('is held for the next ack if it arrives while one is in flight', () => untilOneFollows(async () => {
        const queue = await subscribedQueue(), count = await piggybacks();
        for (const partition of ['x', 'y']) await queen.push(queue, [1, 2, 3].map((n) => partition + n), partition);
        const batches = [];
        for (let i = 0; i < 2; i++) batches.push((await queen.pop(queue, SINGLE)).json);
        const [one, other] = batches.map((batch) => ({ target: '/api/v1/ack', body: ackOf(batch) }));
        const [[acked], popped, [ackedToo]] = await sendTogether(instance, [one, { target: `/api/v1/pop/queue/${queue}?consumerGroup=g&batch=1&wait=true` }, other]);
        assert.deepEqual([acked.success, ackedToo.success], [true, true]);
        assert.match(popped.messages[0].transactionId, /^[xy]2$/);
        return count;
    }));

    for (const [name, parameters, payload, expected] of [
        ['wants a larger batch', { ...GROUP, batch: 2 }, 2, ['b', 'c']],
        ['has autoAck', { ...SINGLE, autoAck: true }, 2, ['b']],
        ['would get a large segment', SINGLE, Array.from({ length: 2000 }, () => unique()).join(), ['b']],
    ]) {
        it(`claims for itself if it ${name}`, async () => {
            const { first, poll, before: count } = await leaseAndWait(parameters, { payload });
            await first.complete();
            assert.deepEqual((await poll).json.messages.map((m) => [m.transactionId, m.data]), expected.map((id) => [id, payload]));
            assert.equal(await piggybacks(), count);
        });
    }

    /* Leases a message, and parks a poll that could follow its ack. Resolves to whether it did, with `rival` waiting too. */
    async function followsBeside(rival) {
        const leaving = new AbortController();
        const { queue, first, poll, before: count } = await leaseAndWait(SINGLE, { signal: leaving.signal });
        const { waits } = await rival(queue, { signal: leaving.signal });
        await first.complete();
        await Promise.race([poll, waits]);
        leaving.abort();
        await parked(0);
        return await piggybacks() > count;
    }
    const localRival = (start) => async (queue, options) => {
        assert.equal((await start(queue, SINGLE)).status, 204); // a poll counts as parked before its first look has ended
        const waits = start(queue, { ...SINGLE, ...WAIT }, options);
        waits.catch(() => {}); // it may be aborted
        await parked(2);
        return { waits };
    };

    /* Twice, because no pop follows an ack while the board asks PostgreSQL. */
    async function assertYieldsTo(rival) {
        for (let i = 0; i < 2; i++) assert.equal(await followsBeside(rival), false);
    }

    it('leaves a chance to a poll that names the partition', () =>
        assertYieldsTo(localRival((queue, ...rest) => queen.popPartition(queue, 'Default', ...rest))));

    it('takes no notice of a poll for another partition', () => until(() =>
        followsBeside(localRival((queue, ...rest) => queen.popPartition(queue, 'empty', ...rest))), 'a pop follows an ack'));

    it('gets nothing from a queue that another host has just paused', async () => {
        const { queue, first, poll } = await leaseAndWait();
        await storeOptions(database.instance, queue, { paused: true });
        await first.complete();
        assert.equal((await cursor(first)).leaseId, null);
        await queen.configure(queue, { paused: false }, { mode: 'merge' });
        assert.equal((await poll).json.messages[0].transactionId, 'b');
    });

    it("gets the message once, as a first attempt, if the flusher loses PostgreSQL's answer", () => until(async () => {
        const { first, poll } = await leaseAndWait();
        relay.cut('ack_lease', 'after');
        await first.complete();
        const second = new Batch(queen, (await poll).json);
        assert.deepEqual([second.messages[0].transactionId, second.messages[0].deliveryAttempt], ['b', 1]);
        await second.complete();
        return relay.hits === 1;
    }, 'a pop follows an ack'));

    /* Sends the ack to a stopped flusher. Resolves to {acked}, the promise of its answer. */
    async function ackIntoStoppedFlusher(t, first) {
        const { flusher } = instance.pids(), sent = await counter('ack_fused_total');
        signal(flusher, 'SIGSTOP');
        t.after(() => signal(flusher, 'SIGCONT'));
        const acked = first.complete();
        await until(async () => await counter('ack_fused_total') > sent, 'the ack is sent');
        return { acked, flusher };
    }

    it('hands its lease back if its client has left', async (t) => {
        const leaving = new AbortController();
        const { queue, first } = await leaseAndWait(SINGLE, { signal: leaving.signal });
        const { acked, flusher } = await ackIntoStoppedFlusher(t, first), gone = await counter('pop_client_gone_total');
        leaving.abort();
        await until(async () => await counter('pop_client_gone_total') > gone, 'the worker notices');
        signal(flusher, 'SIGCONT');
        await acked;
        assert.equal((await queen.take(queue, ['b'], { ...SINGLE, ...WAIT })).messages[0].deliveryAttempt, 1);
    });

    it('keeps no other poll waiting while the flusher is stopped', (t) => untilOneFollows(async () => {
        const { queue, first, poll, before: count } = await leaseAndWait();
        const other = queen.pop(queue, { ...SINGLE, ...WAIT });
        await parked(2);
        const { acked, flusher } = await ackIntoStoppedFlusher(t, first);
        await queen.push(queue, ['x'], 'other');
        const answers = Promise.all([poll, other]);
        await Promise.race([poll, other]); // if that takes until the worker gives up the flusher, no pop follows the ack
        signal(flusher, 'SIGCONT');
        await acked;
        assert.deepEqual((await answers).map(({ json }) => json.messages[0].transactionId).sort(), ['b', 'x']);
        return count;
    }));

    it('is served if the flusher is killed', async (t) => {
        const { first, poll } = await leaseAndWait();
        const { acked, flusher } = await ackIntoStoppedFlusher(t, first);
        signal(flusher, 'SIGKILL');
        await acked;
        assert.equal((await poll).json.messages[0].transactionId, 'b');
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
            return { waits };
        });
    });
});
