// Which repeats of a transactionId count as a consumer's postponement, on every way in.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { binaryPush, binaryTransaction, IDS } from '../../lib/binary_body.mjs';
import { useFarHost } from '../../lib/far_host.mjs';
import { signal } from '../../lib/instance.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { fireTimers, makeTimersDue, timerCount } from '../../lib/internals/timers.mjs';
import { ackOf, hastenJobs, HOUR, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all', leaseSeconds: HOUR };
const B = { ...A, consumerGroup: 'b' };
const LATER = { delaySeconds: HOUR };
const PASSED = { deliverAt: '2020-01-01T00:00:00Z' };
const WARNING = /transactionId "x" was delivered already.*postponeByPush=false/;
const KINDS = { 'a job queue': { profile: 'jobs' }, 'an ordered queue': {}, 'a spread queue that retries later': { spread: 4, retryMode: 'later' } };

let c, far; // two hosts on one database

const item = (queue, when, transactionId = 'x') => ({ queue, transactionId, payload: 1, ...when });
const pushOf = (...args) => ({ type: 'push', ...item(...args) });
const completion = (message) => ({ type: 'ack', ...ackOf(message, 'completed') });
const incr = (queue) => [{ op: 'incr', ns: queue, key: 'count', delta: 1, forever: true }];
const counted = async (queue) => (await c.queen.get(`/api/v1/kv/${queue}/count`)).json.value ?? 0;
const drained = () => until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
const take = (queue, group = A) => c.queen.take(queue, ['x'], group);

async function fire(queue) {
    await makeTimersDue(c.instance, queue);
    await until(() => fireTimers(c.instance).then(async () => await timerCount(c.instance, queue) === 0), 'the timers fire');
}

/* A queue whose messages, by default x alone, are ready. */
async function queueWith(options, when, ids = ['x']) {
    const queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.pushItems(ids.map((id) => item(queue, when, id)));
    if (when) await fire(queue);
    return queue;
}

function isStored(answer, stored) {
    assert.equal(WARNING.test(answer.headers['queen-warning']), stored, answer.text);
    return stored;
}

async function transact(body, host = c.queen) {
    const answer = await host.post('/api/v1/transaction', body);
    assert.ok(answer.json.success || answer.json.reason === 'duplicate', answer.text);
    return isStored(answer, answer.json.success);
}

// Each repeats x, and resolves to whether that was stored. The push goes to the other host.
const WAYS = {
    async push(queue, when) {
        const answer = await far.queen.pushItems([item(queue, when)]);
        assert.match(answer.json[0].status, /queued|duplicate/);
        return isStored(answer, answer.json[0].status === 'queued');
    },
    async transaction(queue, when) {
        const before = await counted(queue), stored = await transact({ operations: [pushOf(queue, when)], kv: incr(queue) });
        assert.equal(await counted(queue), before + stored);
        return stored;
    },
    async 'queen.push'(queue, when) {
        await c.instance.psql(`select queen.push('${queue}', null, '1', 'x', ${when.delaySeconds ?? null}, ${when.deliverAt ? `'${when.deliverAt}'` : null})`);
        await drained();
        return await timerCount(c.instance, queue) > 0;
    },
};
const ALL = Object.keys(WAYS);
const WHILE_HELD = ['push', 'queen.push']; // a transaction must also ack

/* The ways on which a repeat of x is stored. Each repeat is cancelled again. */
async function waysThatStore(queue, when = LATER) {
    const ways = [];
    for (const [name, send] of Object.entries(WAYS)) {
        const stored = await send(queue, when), { status } = (await c.queen.request('DELETE', `/api/v1/timers/${queue}/x`)).json;
        assert.equal(status, stored ? 'cancelled' : 'absent', name);
        if (stored) ways.push(name);
    }
    return ways;
}

const expire = (queue) => Promise.all([expireLeases(c.instance, queue), hastenJobs(c.queen, queue, 'running')]);
const nack = async (queue) => (await take(queue)).ack([['x', 'failed']], LATER);

// What has become of x, and the ways that store a repeat if x had no delay, and if it had one.
const STATES = [
    ['was not delivered', () => {}, [], []],
    ['is leased', take, ALL, WHILE_HELD],
    ['is completed', async (queue) => (await take(queue)).complete(), ALL, []],
    ['is a dead letter', async (queue) => (await take(queue)).ack([['x', 'dlq']]), ALL, []],
    ['has an expired lease', (queue) => take(queue).then(() => expire(queue)), ALL, []],
    ['waits for a retry', nack, [], []],
    ['is due for a retry', async (queue) => (await take(queue)).ack([['x', 'retry']], { delaySeconds: 0 }), [], []],
    ['is leased for a retry', async (queue) => (await take(queue)).ack([['x', 'retry']], { delaySeconds: 0 }).then(() => take(queue)), ALL, WHILE_HELD],
    ['waits for a retry in one group, and is leased in another', (queue) => nack(queue).then(() => take(queue, B)), ALL, WHILE_HELD],
];

describe('repeats of a transactionId', () => {
    c = useQueen({ workers: 1 });
    far = useFarHost(c, { workers: 1 });

    for (const [kind, options] of Object.entries(KINDS)) {
        describe(`in ${kind}, a repeat of a message that`, { concurrency: 3 }, () => {
            for (const [state, reach, plain, delayed] of STATES) {
                it(state, async () => {
                    for (const [when, ways] of [[undefined, plain], [LATER, delayed]]) {
                        const queue = await queueWith(options, when);
                        await reach(queue);
                        assert.deepEqual(await waysThatStore(queue), ways, when ? 'after a delay' : 'without a delay');
                    }
                });
            }

            it('is leased is a duplicate if its time has passed, or postponeByPush is false', async () => {
                for (const when of [undefined, LATER]) {
                    const queue = await queueWith(options, when), batch = await take(queue);
                    assert.deepEqual(await waysThatStore(queue, PASSED), []);
                    assert.equal(await transact({ operations: [completion(batch.messages[0]), pushOf(queue, PASSED)] }), false);
                    await c.queen.configure(queue, { postponeByPush: false });
                    assert.deepEqual(await waysThatStore(queue), []);
                    assert.equal(await transact({ operations: [completion(batch.messages[0]), pushOf(queue, LATER)] }), false);
                    await batch.complete();
                    assert.deepEqual(await waysThatStore(queue), []);
                    await c.queen.nothing(queue, A);
                }
            });

            for (const [name, send] of Object.entries(WAYS)) {
                it(`its consumer acks and then postpones by ${name} comes again three times`, async () => {
                    const queue = await queueWith(options);
                    for (let i = 0; i < 3; i++) {
                        await (await take(queue)).complete();
                        assert.equal(await send(queue, LATER), true, `postponement ${i + 1}`);
                        await fire(queue);
                        assert.deepEqual(await waysThatStore(queue), [], 'before the delivery');
                    }
                    await take(queue);
                });
            }

            it('its consumer postpones comes once each time', async () => {
                const queue = await queueWith(options), later = pushOf(queue, LATER);
                const post = (body) => far.queen.request('POST', '/api/v1/transaction', { body });
                for (const postpone of [
                    async (batch) => await batch.complete() && WAYS['queen.push'](queue, LATER),
                    async (batch) => await WAYS.push(queue, LATER) && !await WAYS.push(queue, LATER) && batch.complete(),
                    ({ messages: [m] }) => transact({ operations: [completion(m), later], kv: incr(queue) }),
                    ({ messages: [m], leaseId }) => transact({ operations: [later, { ...completion(m), leaseId: undefined }], requiredLeases: [leaseId] }, far.queen),
                    ({ messages: [{ partition, offset }], leaseId }) =>
                        transact({ operations: [later], positions: [{ queue, partition, consumerGroup: 'a', offset: offset + 1 }], requiredLeases: [leaseId] }),
                    async ({ messages: [m] }) => isStored(await post(binaryTransaction(0, { operations: [completion(m), later] })), true),
                ]) {
                    assert.ok(await postpone(await take(queue)), String(postpone));
                    await c.queen.nothing(queue, A);
                    await fire(queue);
                }
                await (await take(queue)).complete();
                await c.queen.nothing(queue, A);
                assert.equal(await counted(queue), 1);
            });
        });
    }

    describe('a repeat of a unique job that', { concurrency: 3 }, () => {
        const fromSql = (time) => (queue) => c.instance.psql(`select queen.push_unique('${queue}', 'key', '1', 'x', ${time})`);
        for (const [state, reach, plain, delayed] of STATES.slice(0, 6)) {
            it(state, async () => {
                for (const [name, push, ways] of [
                    ['over HTTP', (queue) => c.queen.pushItems([item(queue, { uniqueKey: 'key' })]), plain],
                    ['without a time', fromSql('null'), state === 'is completed' ? [] : plain],
                    ['with a delay', fromSql(HOUR), delayed],
                    ['with a past time', fromSql(`null, '${PASSED.deliverAt}'`), delayed],
                ]) {
                    const queue = unique();
                    await c.queen.configure(queue, { profile: 'jobs' });
                    await push(queue);
                    await drained();
                    await fire(queue);
                    await reach(queue);
                    assert.deepEqual(await waysThatStore(queue), ways, name);
                }
            });
        }
    });

    describe('a repeat is a duplicate', () => {
        it('of a job that was cancelled after it started', async () => {
            for (const when of [undefined, LATER]) {
                for (const start of [take, nack]) {
                    const queue = await queueWith({ profile: 'jobs' }, when);
                    await start(queue);
                    assert.equal((await jobRoutes(c.queen, queue).cancel('x', { running: true })).json.changed, true);
                    assert.deepEqual(await waysThatStore(queue), []);
                }
            }
        });

        it('from queen.push_unique without a delay', async () => {
            const queue = await queueWith({ profile: 'jobs' });
            await (await take(queue)).complete();
            await c.instance.psql(`select queen.push_unique('${queue}', 'key', '1', 'x')`);
            await drained();
            await fire(queue);
            await c.queen.nothing(queue, A);
        });

        it('from a binary push and from the spool, which have no delays', async (t) => {
            const queue = await queueWith({}), batch = await take(queue);
            const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
            t.after(() => maintenance(false));
            assert.equal(await WAYS.push(queue, LATER), true);
            const body = binaryPush(IDS, [queue, 'Default', [{ transactionId: 'x', payload: '1' }]]);
            assert.equal((await c.queen.request('POST', '/api/v1/push', { body })).json[0].status, 'duplicate');
            await maintenance(true);
            assert.deepEqual((await c.queen.pushItems([item(queue), item(queue, {}, 'new')])).json.map(({ status }) => status), ['buffered', 'buffered']);
            await maintenance(false);
            await batch.complete();
            await c.queen.take(queue, ['new'], { ...A, batch: 10 }, { waitMs: 20000 });
            assert.equal(await timerCount(c.instance, queue), 1);
        });

        for (const [kind, options] of Object.entries({ job: { profile: 'jobs' }, message: {} })) {
            it(`in a transaction that acks only another ${kind} of the lease`, async () => {
                const queue = await queueWith(options, LATER, ['before', 'x', 'after']);
                const { messages } = await c.queen.take(queue, ['before', 'x', 'after'], { ...A, batch: 3, partitions: 3 });
                const acking = (...some) => transact({ operations: [...some.map(completion), pushOf(queue, LATER)], kv: incr(queue) });
                assert.equal(await acking(messages[0]), false);
                assert.equal(await counted(queue), 0);
                // In an ordered queue, an ack also completes the earlier messages of its batch.
                assert.equal(await acking(messages[2]), kind === 'message');
            });

            it(`in a transaction that shares its commit with the ack of the ${kind}`, async () => {
                const queues = await Promise.all([0, 1].map(() => queueWith(options, LATER)));
                const [swept, postponed] = queues, [first, second] = await Promise.all(queues.map(async (queue) => (await take(queue)).messages[0]));
                async function together(...lists) {
                    const workers = c.instance.pids().worker;
                    signal(workers, 'SIGSTOP');
                    const answers = lists.map((operations) => c.queen.post('/api/v1/transaction', { operations }));
                    await quiet(c.instance).finally(() => signal(workers, 'SIGCONT'));
                    return (await Promise.all(answers)).map((answer) => [answer.json.success, WARNING.test(answer.headers['queen-warning'])]);
                }
                const others = () => Array.from({ length: 6 }, () => [pushOf(swept, LATER, unique())]), plain = Array(6).fill([true, false]);
                assert.deepEqual(await together(...others(), [completion(first)], [pushOf(swept, LATER)]), [...plain, [true, false], [false, false]]);
                assert.deepEqual(await together(...others(), [completion(second), pushOf(postponed, LATER)]), [...plain, [true, true]]);
            });
        }
    });

    describe('a postponement', () => {
        it('from queen.push is kept if its time passes before a keeper reads it, and is logged', async () => {
            const queue = await queueWith({});
            await (await take(queue)).complete();
            await c.instance.psql(`select queen.push('${queue}', null, '1', 'x', 0.001), pg_sleep(0.002)`);
            await drained();
            await fire(queue);
            await take(queue);
            await until(() => [c, far].some(({ instance }) => /stored again as a postponement.*postponeByPush=false/.test(instance.log('keeper'))), 'a keeper warns');
        });

        it('of a unique job from queen.push is kept if the ack comes before a keeper reads it', async (t) => {
            const queue = unique(), maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
            const pushUnique = (delay) => c.instance.psql(`select queen.push_unique('${queue}', 'key', '1', 'x', ${delay})`);
            await c.queen.configure(queue, { profile: 'jobs' });
            await pushUnique(null);
            await drained();
            await fire(queue);
            const batch = await take(queue);
            t.after(() => maintenance(false));
            await maintenance(true);
            await pushUnique(HOUR);
            await batch.complete();
            await maintenance(false);
            await drained();
            assert.equal((await jobRoutes(c.queen, queue).cancel('x')).json.changed, true);
            await pushUnique(HOUR);
            await drained();
            assert.equal(await timerCount(c.instance, queue), 0, 'a repeat after the ack');
        });

        it('of a delayed message from queen.push is kept if the ack comes before a keeper reads it', async (t) => {
            const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
            t.after(() => maintenance(false));
            for (const [options, partition] of [[{ profile: 'jobs' }, 'Default'], [{}, 'p']]) {
                const queue = unique();
                await c.queen.configure(queue, options);
                await c.queen.pushItems([item(queue, { ...LATER, partition })]);
                for (let i = 0; i < 2; i++) {
                    await fire(queue);
                    const batch = await take(queue);
                    await maintenance(true);
                    await c.instance.psql(`select queen.push('${queue}', '${partition}', '1', 'x', ${HOUR})`);
                    await batch.complete();
                    await maintenance(false);
                    await drained();
                    assert.equal(await timerCount(c.instance, queue), 1);
                }
            }
        });

        it('is told apart from the duplicates and new ids of its request, with one warning', async () => {
            const queue = await queueWith({}, undefined, ['x', 'y', 'waits']);
            await c.queen.take(queue, ['x', 'y'], { ...A, batch: 2 });
            const answer = await c.queen.pushItems(['new', 'waits', 'x', 'x', 'y'].map((id) => item(queue, LATER, id)));
            assert.deepEqual(answer.json.map(({ status }) => status), ['queued', 'duplicate', 'queued', 'duplicate', 'queued']);
            assert.match(answer.headers['queen-warning'], /^transactionId "x" \(and 1 more\) was delivered already[^"]*$/);
            assert.equal(await timerCount(c.instance, queue), 3);
        });

        it('by an ack or a timer does not depend on postponeByPush, which a replace keeps', async () => {
            const queue = await queueWith({ profile: 'jobs', postponeByPush: false });
            assert.equal((await c.queen.configure(queue, {}, { mode: 'replace' })).options.postponeByPush, false);
            await (await take(queue)).ack([['x', 'retry']], LATER);
            await hastenJobs(c.queen, queue);
            const [m] = (await take(queue)).messages;
            const timers = [{ op: 'schedule', queue, timerKey: 'x', txn: 'x', delayMs: 60000, data: 1 }];
            assert.equal((await c.queen.post('/api/v1/transaction', { operations: [completion(m)], timers })).json.success, true);
            await fire(queue);
            await take(queue);
        });
    });
});
