// What a token's tenant and queues claims allow, on every route.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { addSeriesPoints } from '../../lib/internals/series.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { search, searchStep, searchTarget } from '../../lib/search.mjs';
import {
    ack, assertApart, byQueue, byTenant, caller, item, methodOf, onlyReads, populate, put, sendChanged, sendTo, snapshot, spanning,
} from '../../lib/tenant_routes.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const JWT = { JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET };

async function holder(c, claims, headers) {
    const token = await sign({ role: 'admin', ...claims });
    return caller(c.queen, { authorization: `Bearer ${token}`, ...headers });
}

describe('the queues claim', () => {
    const c = useQueen({ env: JWT });
    const confined = async (prefix = unique()) => populate(await holder(c, { queues: [`${prefix}.*`] }), { queue: `${prefix}.orders`, kv: false });
    let other, reader;

    before(async () => {
        other = await populate(await holder(c, {}));
        other.before = await snapshot(other);
        reader = await confined();
        await addSeriesPoints(c.instance);
    });

    for (const route of Object.keys(byQueue)) {
        it(route, async () => {
            const w = onlyReads(route) ? reader : await confined();
            for (const { status, text } of await sendChanged(route, w, { queue: other.queue })) {
                assert.equal(status, 403, text);
                assert.match(text, /queues claim/);
            }
            await assertApart(route, w, [other]);
        });
    }

    it('refuses what cannot be confined', async () => {
        for (const [route, requests] of Object.entries(byTenant)) {
            for (const [target, , body] of requests(reader)) assertError(await reader.send(methodOf(route), target, body), 403, /queues claim/);
        }
        for (const route of spanning) assertError(await sendTo(reader, route), 403, /queues claim/);
        assert.equal((await reader.send('POST', '/api/v1/transaction', { operations: [], kv: [put(reader)] })).status, 403);
    });

    it("does not let a token take over another's stream query", async () => {
        const query = { name: other.queue, source_queue: reader.queue, config_hash: 'new', reset: true };
        assertError(await reader.send('POST', '/streams/v1/queries', query), 403, /queues claim/);
        assert.deepEqual(await snapshot(other), other.before);
    });

    it('links neither from nor into a forbidden queue', async () => {
        const w = await confined();
        const link = (queue, from) => w.send('POST', '/api/v1/transaction', { operations: [{ type: 'link', queue, from: { ...from, offset: 1 } }] });
        assertError(await link(other.queue, { partitionId: w.partitionId }), 403, /queues claim/);
        assertError(await link(w.queue, { queue: other.queue, partition: other.mark }), 403, /queues claim/);
        assert.equal((await link(w.queue, { partitionId: other.partitionId })).json.reason, 'source_gone');
        assert.equal((await link(w.queue, { partitionId: w.partitionId })).json.success, true);
    });

    it('names the caller of a link as the producer of the copy', async () => {
        const [author, linker] = [await holder(c, { sub: 'author' }), await holder(c, { sub: 'linker' })];
        const [source, queue] = [unique(), unique()];
        await author.ok('POST', '/api/v1/push', { items: [{ queue: source, payload: 1 }] });
        await linker.ok('POST', '/api/v1/transaction', { operations: [{ type: 'link', queue, from: { queue: source, offset: 0 } }] });
        assert.equal((await author.ok('GET', `/api/v1/pop/queue/${queue}`)).messages[0].producerSub, 'linker');
    });

    it('refuses a stream query whose sink is a forbidden queue', async () => {
        const query = { name: unique(), source_queue: reader.queue, config_hash: 'h' };
        assertError(await reader.send('POST', '/streams/v1/queries', { ...query, sink_queue: other.queue }), 403, /does not cover sink_queue/);
        assert.equal((await reader.ok('POST', '/streams/v1/queries', { ...query, sink_queue: reader.queue })).fresh, true);
    });

    it('counts only the groups of its queues in a listing of messages', async () => {
        const modeOf = async (who) => (await who.ok('GET', '/api/v1/messages')).mode;
        assert.deepEqual(await modeOf(await holder(c, { queues: [unique()] })), { hasQueueMode: false, busGroupsCount: 0, type: 'none' });
        assert.deepEqual(await modeOf(await confined()), { hasQueueMode: false, busGroupsCount: 1, type: 'bus' });
    });

    it('stores nothing of a push that names one forbidden queue', async () => {
        assertError(await reader.send('POST', '/api/v1/push', { items: [item(reader, 'x'), item(other, 'x')] }), 403, /items\[1\]/);
        assert.equal((await reader.send('GET', `/api/v1/messages/${reader.partitionId}/x`)).status, 404);
    });

    it('matches names exactly and prefixes literally, by name and in listings', async () => {
        const names = ['m', 'm"é', 'm%x', 'm*x', 'mx'];
        for (const queue of names) await other.ok('POST', '/api/v1/configure', { queue });
        for (const [queues, expected] of [[[], []], [['m'], ['m']], [['m%*', 'm"*'], ['m"é', 'm%x']], [['m*x'], ['m*x']], [['m*'], names]]) {
            const who = await holder(c, { queues });
            assert.deepEqual((await who.ok('GET', '/api/v1/resources/queues')).queues.map((q) => q.name).sort(), expected);
            for (const queue of names) {
                assert.equal((await who.send('POST', '/api/v1/configure', { queue })).status, expected.includes(queue) ? 200 : 403);
            }
        }
    });

    it('lets another token that covers the queue acknowledge', async () => {
        const w = await confined();
        const second = await holder(c, { queues: [w.queue] });
        assert.equal((await second.ok('POST', '/api/v1/ack', ack(w)))[0].leaseReleased, true);
    });
});

describe('the tenant claim', () => {
    const c = useQueen({ env: { ...JWT, JWT_TENANT_CLAIM: 'org', QUEEN_TENANCY_HEADER: 'true' } });
    const [org, otherOrg] = [randomUUID(), randomUUID()];
    const header = { 'x-queen-tenant': org };
    const letters = async (claims, headers) => (await holder(c, claims, headers)).send('GET', '/api/v1/dlq');
    let own, other;

    before(async () => {
        own = await populate(await holder(c, { org }));
        other = await populate(await holder(c, { org: otherOrg }));
    });

    it('selects the tenant, also together with a queues claim', async () => {
        await assertApart('GET api/v1/dlq', own, [other]);
        await assertApart('GET api/v1/dlq', { ...own, ...await holder(c, { org, queues: ['shop.*'] }) }, [other]);
        assert.equal((await letters({ org, queues: ['else'] })).json.total, 0);
    });

    it('confines a search, its count and its cursor', async () => {
        const as = async (claims) => ({ headers: { authorization: `Bearer ${await sign({ role: 'read-only', ...claims })}` } });
        const [ours, theirs, confined] = [await as({ org }), await as({ org: otherOrg }), await as({ org, queues: ['else'] })];
        const { messages, progress } = await search(c.queen, { transactionId: 'dead', limit: 1 }, ours);
        assert.deepEqual(messages.map((m) => [m.queue, m.data]), [[own.queue, own.mark]]);
        assert.equal(progress.scanned, 3);
        for (const partition of [undefined, own.mark]) {
            for (const who of [theirs, confined]) assert.deepEqual((await search(c.queen, { text: own.mark, partition }, who)).ids, []);
        }
        const first = await searchStep(c.queen, { text: 'mark', limit: 1 }, ours);
        assert.equal(first.progress.total, 3);
        for (const who of [theirs, confined]) assertError(await c.queen.get(searchTarget({ text: 'mark', cursor: first.next }), who), 400, /another search/);
    });

    it('is minted by queenctl from a UUID only', async () => {
        const mint = (id) => c.instance.queenctl('token', '--role', 'read-only', '--tenant', id);
        assert.equal((await letters({}, { authorization: `Bearer ${(await mint(org)).trim()}` })).json.messages[0].id, own.letterId);
        await assert.rejects(mint('acme'), /--tenant needs a UUID/);
        await assert.rejects(c.instance.queenctl('token', '--role', 'admin'), /needs --tenant, or --role operator/);
    });

    it('stops the start without authentication', async () => {
        const started = startInstance({ env: { JWT_TENANT_CLAIM: 'org' } });
        await assert.rejects(started.then((instance) => instance.stop()), /JWT_ENABLED is off/);
    });

    it('cannot be overridden by the header', async () => {
        assertError(await letters({ org: otherOrg }, header), 403, /differs/);
        assert.equal((await letters({ org }, header)).json.messages[0].id, own.letterId);
    });

    it('may be missing only from the token of an operator', async () => {
        for (const role of ['read-write', 'admin']) {
            for (const headers of [header, {}]) assertError(await letters({ role }, headers), 403, /org claim.*needs the role operator/);
        }
        for (const bad of ['acme', '', 7, [org]]) assert.ok([401, 403].includes((await letters({ org: bad }, header)).status), `org: ${bad}`);
        assert.equal((await letters({ role: 'operator' }, header)).json.messages[0].id, own.letterId);
    });

    it("gives a tenant's own role of that name no rights", async () => {
        assertError(await letters({ role: 'operator', org }), 403, /Insufficient/);
    });

    it('makes no operator when it is unreadable or nested', async () => {
        for (const claims of [{ org: null }, { org: { id: org } }, { app_metadata: { org } }]) {
            claims.role = 'operator';
            assertError(await letters(claims, header), 401, /the tenant/);
            assertError(await (await holder(c, claims)).send('GET', '/api/v1/status'), 401, /the tenant/);
        }
    });

    it('keeps figures that span tenants for operators', async () => {
        const [operator, admin, reader] = await Promise.all(['operator', 'admin', 'read-only'].map((role) => holder(c, { role })));
        for (const route of spanning) {
            for (const who of [own, admin, reader, caller(c.queen, {})]) assert.ok([401, 403].includes((await sendTo(who, route)).status), route);
            if (onlyReads(route)) assert.equal((await sendTo(operator, route)).status, 200, route);
        }
        assert.equal((await sendTo(caller(c.queen, {}), 'GET health')).status, 200);
    });
});
