// A grant for some partitions changes nothing in the others: neither their group, nor their timers.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { V1, assertDenied, withClaims, withToken } from '../../lib/grants.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';

const scopeHeader = (...layers) => ({ 'X-Queen-Scope': JSON.stringify({ v: 1, layers }) });
const wire = (kind, partition, ops) => ({ kind, name: '*', partition, group: '*', key: '*', ops });
const pop = (who, queue, partition, parameters) => who.send('GET',
    `${V1}/pop/queue/${queue}${partition ? `/partition/${partition}` : ''}?${new URLSearchParams({ consumerGroup: 'g', ...parameters })}`);
const position = (who, queue, more) =>
    who.send('POST', `${V1}/transaction`, { positions: [{ queue, partition: 'a', consumerGroup: 'g', offset: 0, ...more }] });

function idsOf(answer) {
    assert.ok([200, 204].includes(answer.status), answer.text);
    return answer.status === 204 ? [] : answer.json.messages.map((message) => message.transactionId);
}

/* Callers that have the same rights in partition a, by each way of narrowing a request. */
async function callersOfA(c, kind, ops) {
    const backend = await withClaims(c, { grants: [{ [kind]: '*', partition: '{sub}', ops }] });
    return [await withClaims(c, { grants: [{ [kind]: '*', partition: 'a', ops }] }),
        await withClaims(c, {}, scopeHeader([wire(kind, '=a', ops)])),
        withToken(c, (await backend.ok('POST', `${V1}/tokens`, { sub: 'a' })).token)];
}

async function filledQueue(admin) {
    const queue = unique();
    await admin.push(...['a1', 'b1', 'b2'].map((id) => ({ queue, partition: id[0], transactionId: id, payload: { id } })));
    return queue;
}

describe('a grant for one partition', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET } });
    let admin;

    before(async () => {
        admin = await withClaims(c, {});
    });

    describe('and the first pop of a group', () => {
        const CHOICES = [{ where: "data.id = 'a1'" }, { where: '[]' }, { subscriptionMode: 'new' }, { subscriptionFrom: 'now' },
            { subscriptionFrom: '2999-01-01T00:00:00Z' }, { conflation: true }];
        const groupsOf = (queue) => admin.ok('GET', `${V1}/consumer-groups?queue=${queue}`);
        let vans, van;

        before(async () => {
            vans = await callersOfA(c, 'queue', ['consume']);
            [van] = vans;
        });

        it('chooses no condition, start or conflation', async () => {
            const queue = await filledQueue(admin);
            for (const who of vans)
                for (const choice of CHOICES)
                    for (const waiting of [{}, { wait: true, timeout: 600000 }])
                        assertDenied(await pop(who, queue, 'a', { ...choice, ...waiting }), /all partitions/);
            assert.deepEqual(await groupsOf(queue), []);
            assert.deepEqual(idsOf(await pop(admin, queue, 'b', { batch: 10 })), ['b1', 'b2']);
        });

        it('creates no queue with a refused pop', async () => {
            const queue = unique();
            assertDenied(await pop(van, queue, 'a', { subscriptionMode: 'new' }));
            assert.equal((await admin.send('GET', `${V1}/resources/queues/${queue}`)).status, 404);
        });

        it('chooses nothing by the next of an ack, or by a position', async () => {
            const queue = await filledQueue(admin), other = await filledQueue(admin);
            const [{ transactionId, partitionId, leaseId }] = (await pop(van, other, 'a')).json.messages;
            for (const choice of CHOICES) {
                const { results, next } = await van.ok('POST', `${V1}/ack/batch`,
                    { consumerGroup: 'g', acknowledgments: [{ transactionId, partitionId, leaseId }], next: { queue, partition: 'a', ...choice } });
                assert.deepEqual([results[0].success, next?.status, next?.code], [true, 403, 'scope_denied']);
            }
            assertDenied(await position(van, queue, { subscriptionMode: 'new' }), /positions\[0\].*subscriptionMode.*all partitions/);
            assert.deepEqual(await groupsOf(queue), []);
        });

        it('chooses nothing for a group that a seek or a position has prepared', async () => {
            const sought = await filledQueue(admin), placed = await filledQueue(admin);
            await admin.ok('POST', `${V1}/consumer-groups/g/queues/${sought}/partitions/a/seek`, { toEnd: true });
            assertDenied(await pop(van, sought, 'a', { subscriptionMode: 'new' }));
            assert.equal((await position(van, placed)).json.success, true);
            assertDenied(await pop(van, placed, 'a', { conflation: true }));
            assert.equal((await position(van, placed, { subscriptionMode: 'new' })).json.success, true);
            assert.deepEqual(idsOf(await pop(van, placed, 'a', { subscriptionMode: 'new' })), ['a1']);
            for (const queue of [sought, placed]) assert.deepEqual(idsOf(await pop(admin, queue, 'b', { batch: 10 })), ['b1', 'b2']);
        });

        it('starts a group with the defaults', async () => {
            for (const parameters of [{}, { subscriptionMode: 'all', conflation: false }, { consumerGroup: '__QUEUE_MODE__', subscriptionMode: 'new' }])
                assert.deepEqual(idsOf(await pop(van, await filledQueue(admin), 'a', parameters)), ['a1']);
        });

        it('repeats what a grant for all partitions has chosen', async () => {
            const backend = await withClaims(c, { grants: [{ queue: '*', group: 'g', ops: ['consume'] }] });
            for (const choice of [{ where: 'data.id exists' }, { subscriptionMode: 'new' }, { subscriptionFrom: 'now' }, { conflation: true }]) {
                const queue = unique();
                await admin.ok('POST', `${V1}/configure`, { queue, options: {} });
                assert.deepEqual(idsOf(await pop(backend, queue, 'b', choice)), []);
                await admin.push({ queue, partition: 'a', transactionId: 'a1', payload: { id: 1 } });
                assert.deepEqual(idsOf(await pop(van, queue, 'a', { ...choice, wait: true, timeout: 600000 })), ['a1']);
            }
        });

        it('does not fail the pops that run beside a refused one', async () => {
            const queues = await Promise.all(Array.from({ length: 8 }, () => filledQueue(admin)));
            await Promise.all(queues.flatMap((queue) => [
                pop(van, queue, 'a', { consumerGroup: 'h', conflation: true }).then((answer) => assertDenied(answer)),
                pop(admin, queue, 'a', { wait: true, timeout: 600000 }).then((answer) => assert.deepEqual(idsOf(answer), ['a1']))]));
        });
    });

    describe("and another partition's timer", () => {
        const OPS = ['read', 'write'];
        const timer = (queue, timerKey, partition, op = 'schedule') => ({ op, queue, timerKey, partition, delayMs: 3600000, data: partition });
        const cancel = (queue, timerKey) => ({ op: 'cancel', queue, timerKey });
        const batch = (who, ...operations) => who.send('POST', `${V1}/timers`, { operations });
        const rider = (who, ...timers) => who.send('POST', `${V1}/transaction`, { timers });
        const timersOf = async (queue) => (await admin.ok('GET', `${V1}/timers/${queue}`)).rows;
        let vans;

        before(async () => {
            vans = [...await callersOfA(c, 'timers', OPS),
                await withClaims(c, { grants: [{ timers: '*', partition: 'a', key: 'k*', ops: OPS }, { timers: '*', partition: 'a', key: 'retry:*', ops: OPS }] })];
        });

        async function assertUntouchable(queue, key) {
            const stored = await timersOf(queue);
            assert.deepEqual(stored.map((row) => row.partition), ['secret']);
            for (const who of vans) {
                const answers = [];
                for (const method of ['GET', 'DELETE']) answers.push(await who.send(method, `${V1}/timers/${queue}/${key}`));
                for (const send of [batch, rider])
                    for (const operation of [timer(queue, key, 'a'), timer(queue, key, 'a', 'reschedule'), cancel(queue, key)])
                        answers.push(await send(who, timer(queue, 'k0', 'a'), operation));
                for (const answer of answers) {
                    assertDenied(answer);
                    assert.doesNotMatch(answer.text, /secret/);
                }
                assert.equal((await who.ok('GET', `${V1}/timers/${queue}?mode=count&prefix=${key}`)).count, 0);
            }
            assert.deepEqual(await timersOf(queue), stored);
        }

        it('cannot replace, cancel, read or count it', async () => {
            const queue = unique();
            await batch(admin, timer(queue, 'k1', 'secret'));
            await assertUntouchable(queue, 'k1');
        });

        it('cannot do so to a delayed push', async () => {
            const queue = unique();
            await admin.push({ queue, partition: 'secret', transactionId: 'k1', delaySeconds: 3600 });
            await assertUntouchable(queue, 'k1');
        });

        it('cannot do so to a waiting retry, but cancels its own', async () => {
            const queue = unique();
            const retry = async (partition) => {
                await admin.push({ queue, partition });
                const [{ transactionId, partitionId, leaseId }] = (await pop(admin, queue, partition)).json.messages;
                await admin.ok('POST', `${V1}/ack`, { transactionId, partitionId, leaseId, consumerGroup: 'g', status: 'failed' });
                return (await timersOf(queue)).find((row) => row.partition === partition).timerKey;
            };
            await admin.ok('POST', `${V1}/configure`, { queue, options: { retryMode: 'later', retryDelay: 3600000 } });
            await assertUntouchable(queue, await retry('secret'));
            assert.equal((await vans[0].ok('DELETE', `${V1}/timers/${queue}/${await retry('a')}`)).status, 'cancelled');
        });

        it('replaces, reads, counts and cancels its own', async () => {
            for (const who of vans) {
                const queue = unique();
                await batch(admin, timer(queue, 'k1', 'a'), timer(queue, 'k2', 'a'), timer(queue, 'k3', 'b'));
                for (const send of [batch, rider]) assert.match((await send(who, timer(queue, 'k1', 'a'))).text, /rescheduled/);
                assert.equal((await who.ok('GET', `${V1}/timers/${queue}/k1`)).partition, 'a');
                assert.equal((await who.ok('GET', `${V1}/timers/${queue}?mode=count&prefix=k`)).count, 2);
                assert.equal((await who.ok('DELETE', `${V1}/timers/${queue}/k1`)).status, 'cancelled');
                assert.match((await rider(who, cancel(queue, 'k2'))).text, /cancelled/);
                assert.deepEqual((await timersOf(queue)).map((row) => row.timerKey), ['k3']);
            }
        });

        it('moves a timer only between the partitions that every layer allows', async () => {
            const queue = unique();
            const who = await withClaims(c, { grants: ['a*', 'b'].map((partition) => ({ timers: queue, partition, ops: OPS })) },
                scopeHeader(['=a1', '=a*', '^b', '=c'].map((partition) => wire('timers', partition, OPS))));
            for (const [partition, status] of [['a1', 200], ['b', 200], ['a2', 403], ['b1', 403], ['c', 403]]) {
                await batch(admin, timer(queue, 'k', partition));
                assert.equal((await batch(who, timer(queue, 'k', 'a1'))).status, status, partition);
            }
        });

        it('does not fail the transactions that run beside a refused one', async () => {
            const queue = unique(), keys = Array.from({ length: 8 }, (_, i) => `k${i}`);
            await batch(admin, ...keys.map((key) => timer(queue, key, 'b')));
            await Promise.all(keys.flatMap((key) => [
                rider(vans[0], timer(queue, key, 'a')).then((answer) => assertDenied(answer)),
                rider(vans[0], timer(queue, `${key}a`, 'a')).then((answer) => assert.equal(answer.json.success, true, answer.text))]));
            assert.deepEqual((await timersOf(queue)).map((row) => row.partition), keys.flatMap(() => ['b', 'a']));
        });
    });
});

describe('a grant for one partition, where groups start at new messages', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET, DEFAULT_SUBSCRIPTION_MODE: 'new' } });

    it('starts a group there, and does not choose the old messages for the other partitions', async () => {
        const admin = await withClaims(c, {}), [van] = await callersOfA(c, 'queue', ['consume']), queue = await filledQueue(admin);
        assertDenied(await pop(van, queue, 'a', { subscriptionMode: 'all' }));
        assertDenied(await position(van, queue, { subscriptionMode: 'all' }));
        for (const parameters of [{}, { consumerGroup: 'h', subscriptionMode: 'new' }]) assert.deepEqual(idsOf(await pop(van, queue, 'a', parameters)), []);
    });
});
