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
