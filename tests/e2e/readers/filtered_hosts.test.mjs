// Filtered groups on two hosts, with keepers that die, and under tokens, tenants and encryption.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { FilteredGroup, MATCH, WHERE } from '../../lib/filters.mjs';
import { signal } from '../../lib/instance.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { copiesContain, storedCopies } from '../../lib/internals/filters.mjs';
import { FILTER_PATIENCE, NamedTimers } from '../../lib/internals/named_timers.mjs';
import { gateClaims } from '../../lib/internals/reader_claims.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { Batch, Queen, unique, useQueen } from '../../lib/queen.mjs';
import { duringClaims, keeperOf, suspendKeeper } from '../../lib/reader_faults.mjs';
import { pushEvents } from '../../lib/readers.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

describe('a filtered group on two hosts', () => {
    const timers = new NamedTimers(), clients = [];
    const settings = { workers: 1, env: { ...timers.env, JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } };
    const c = useQueen(settings), far = useFarHost(c, settings);
    let near, other, endHold;

    async function clientOf(instance, claims = {}, headers = {}) {
        const client = new Queen(instance), signed = { ...bearer(await sign({ role: 'admin', sub: 'shop', ...claims })).headers, ...headers };
        const request = client.request.bind(client);
        client.request = (method, target, options) => request(method, target, { ...options, headers: { ...options?.headers, ...signed } });
        clients.push(client);
        return client;
    }

    before(async () => {
        endHold = timers.hold(FILTER_PATIENCE);
        [near, other] = [await clientOf(c.instance), await clientOf(far.instance)];
        await gateClaims(c.instance);
    });
    after(() => clients.forEach((client) => client.close()));

    it('finds a match that the other host has just stored, also without where', async () => {
        const here = await FilteredGroup.start(near), there = new FilteredGroup(other, here.queue);
        for (let n = 0; n < 6; n++) {
            const [producer, consumer] = n % 2 === 0 ? [here, there] : [there, here];
            await producer.push([`n${n}`, `y${n}`]);
            await (await consumer.take([`y${n}`], n < 3 ? { where: undefined } : {})).complete();
        }
    });

    it('is served behind a transaction pooler, also to a grant in a tenant', async (t) => {
        const pooled = await startPooledHost(c.instance, 'transaction', settings.env);
        t.after(pooled.stop);
        const tenant = { 'X-Queen-Tenant': randomUUID() };
        const owner = await FilteredGroup.start(await clientOf(pooled.queen.instance, {}, tenant));
        const grants = [{ queue: owner.queue, group: 'g', ops: ['consume'] }];
        const consumer = new FilteredGroup(await clientOf(pooled.queen.instance, { role: 'read-write', grants }, tenant), owner.queue);
        for (let n = 0; n < 3; n++) {
            await owner.push([`n${n}`, `y${n}`]);
            await (await consumer.take([`y${n}`])).complete();
        }
        assert.equal((await consumer.pop({ consumerGroup: 'other' })).status, 403);
    });

    it('keeps the producer and the encryption of its source', async () => {
        const g = await FilteredGroup.start(near, { encryptionEnabled: true }), secret = randomUUID();
        await pushEvents(near, g.queue, [['y1', { ...MATCH, secret }]]);
        const [message] = (await g.take(['y1'])).messages;
        assert.deepEqual([message.data.secret, message.producerSub], [secret, 'shop']);
        assert.deepEqual([await storedCopies(c.instance, g.queue), await copiesContain(c.instance, g.queue, secret)], [1, false]);
    });

    it('belongs to its tenant, and to the tokens that cover its source', async () => {
        const tenant = { 'X-Queen-Tenant': randomUUID() }, g = await FilteredGroup.start(await clientOf(c.instance, {}, tenant));
        const as = async (claims, headers) => new FilteredGroup(await clientOf(c.instance, claims, headers), g.queue);
        const confined = await as({ role: 'read-write', queues: [g.queue] }, tenant), foreign = await as({ queues: [unique()] }, tenant), stranger = await as();
        await g.push(['y1']);
        assert.equal((await foreign.pop()).status, 403);
        assert.equal((await stranger.pop()).json.code, 'queue_not_found');
        const batch = await confined.take(['y1']);
        const ack = { transactionId: 'y1', partitionId: batch.partitionId, leaseId: batch.leaseId, status: 'completed' };
        for (const outsider of [foreign, stranger]) assert.equal((await outsider.queen.ackBatch([ack], 'g')).json[0].success, false);
        await batch.complete();
    });

    it('is open to grants only as their own group and partition, in their tenant', async () => {
        const tenant = { 'X-Queen-Tenant': randomUUID() }, g = await FilteredGroup.start(await clientOf(c.instance, {}, tenant)), sink = unique();
        const granted = (more, headers = tenant) => clientOf(c.instance,
            { grants: [{ queue: g.queue, partition: 'P', group: 'g', ops: ['consume'], ...more }, { queue: sink, ops: ['produce'] }] }, headers);
        const own = await granted(), pop = (who) => who.popPartition(g.queue, 'P', { consumerGroup: 'g', where: WHERE, batch: 1 });
        const transact = (who, ...operations) => who.post('/api/v1/transaction', { operations });
        await g.push(['n0', 'y1', 'y2']);
        const [{ partitionId, leaseId, offset }] = (await pop(own)).json.messages;
        const ack = { transactionId: 'y1', partitionId, leaseId, consumerGroup: 'g', status: 'completed' };
        const link = { type: 'link', queue: sink, from: { partitionId, offset } };
        for (const other of [await granted({ group: 'h' }), await granted({ partition: 'Q' }), await granted({ queue: unique() })]) {
            const answers = [await pop(other), await other.ack(ack), await transact(other, { type: 'ack', ...ack })];
            assert.deepEqual(answers.map((answer) => answer.status), [403, 403, 403]);
        }
        assert.equal((await transact(await granted({ partition: 'Q' }), link)).status, 403);
        for (const stranger of [await granted({}, {}), await granted({}, { 'X-Queen-Tenant': randomUUID() })]) {
            assert.equal((await pop(stranger)).json.code, 'scope_denied'); // in its tenant, this pop would be the group's first
            for (const answer of [await stranger.ack(ack), await transact(stranger, { type: 'ack', ...ack }), await transact(stranger, link)])
                assert.doesNotMatch(answer.text, /"success":true/);
        }
        assert.equal((await transact(own, { type: 'ack', ...ack }, link)).json.success, true);
        await g.queen.take(sink, ['y1']);
        await new Batch(own, (await pop(own)).json).complete();
        assert.equal((await g.depth()).pending, 0);
    });

    it('answers while no keeper copies, and gets each match once after a keeper is killed', async () => {
        const g = await FilteredGroup.start(near), resumeFar = await suspendKeeper(far.instance), keeper = await keeperOf(c.instance);
        const resumeNear = await duringClaims(c.instance, { supply: () => g.push(['y1', 'n2', 'y3']), stop: () => suspendKeeper(c.instance) });
        try {
            endHold();
            const endSkip = timers.skip(FILTER_PATIENCE);
            await g.take([]);
            endSkip();
            timers.hold(FILTER_PATIENCE);
            signal([keeper], 'SIGKILL');
        } finally {
            resumeNear();
            resumeFar();
        }
        await expireLeases(c.instance, g.queue);
        await g.push(['y4']);
        await (await new FilteredGroup(other, g.queue).take(['y1', 'y3', 'y4'])).complete();
        await g.take([]);
    });
});
