// An admin ends a lease. The far host checks tokens, and its polls have no fallback within a test's time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { assertError, ERROR_LEASE, unique, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 3, leaseSeconds: 3600 };
const IDS = ['a', 'b', 'c'];

describe('ending a lease', () => {
    const c = useQueen();
    const far = useFarHost(c, { workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_LOG_FORMAT: 'json', QUEEN_FALLBACK_POLL_MS: '60000' } });
    const as = async (role) => bearer(await sign({ sub: 'alice', role }));
    const leased = async () => {
        const queue = unique();
        await c.queen.push(queue, IDS);
        return c.queen.take(queue, IDS, G);
    };
    const path = ({ json: { queue } }) => `/api/v1/consumer-groups/g/queues/${queue}/partitions/Default/end-lease`;
    const file = (batch, id, body, host = c, options = {}) =>
        host.queen.post(`/api/v1/messages/${batch.partitionId}/${id}/dlq`, { consumerGroup: 'g', ...body }, options);
    const acks = ({ partitionId, leaseId }, ids, status = 'completed') => ids.map((transactionId) => ({ transactionId, partitionId, leaseId, status }));
    const audited = (action, { json: { queue } }) => far.instance.log('worker').split('\n')
        .filter((line) => line.includes(queue)).map((line) => JSON.parse(line)).find((line) => line.message === action && line.outcome === 'done');

    it("shows a lease's id in a group's reports only to a caller who may ack", async () => {
        const { leaseId } = await leased();
        for (const target of ['g', 'lagging?minLagSeconds=0']) {
            for (const [role, shown] of [['read-only', false], ['read-write', true]]) {
                const { status, text } = await far.queen.get(`/api/v1/consumer-groups/${target}`, await as(role));
                assert.deepEqual([status, text.includes(leaseId)], [200, shown], `${role} reads ${target}`);
            }
        }
    });

    it('says what it would redeliver, and then does', async () => {
        const batch = await leased();
        await batch.ack([['a', 'completed']]);
        assert.deepEqual((await c.queen.post(path(batch), { dryRun: true })).json, { success: true, dryRun: true, ended: true, skipped: 0, redelivered: 2 });
        await c.queen.nothing(batch.json.queue, G);
        assert.deepEqual((await c.queen.post(path(batch), '')).json, { success: true, ended: true, skipped: 0, redelivered: 2 });
        assert.deepEqual((await c.queen.post(path(batch), {})).json, { success: true, ended: false, skipped: 0, redelivered: 0 });
        await c.queen.take(batch.json.queue, ['b', 'c'], G);
    });

    for (const [outcome, batch, leases, options] of [['dead_letter', 1, 2, {}], ['dropped', 5, 4, { deadLetterQueue: false, dlqAfterMaxRetries: false }]]) {
        it(`says so if the message has used up maxDeliveries: ${outcome}`, async () => {
            const queue = unique(), pop = { ...G, batch };
            await c.queen.configure(queue, { maxDeliveries: 2, ...options });
            await c.queen.push(queue, ['a']);
            for (let i = 1; i < leases; i++) {
                const { json } = await c.queen.post(path(await c.queen.take(queue, ['a'], pop)), {});
                assert.notEqual(json.exhausted?.certain, true);
                if (i === 1) assert.equal(json.exhausted, undefined);
            }
            const last = await c.queen.take(queue, ['a'], pop);
            const { err } = await finish(c, ['end-lease', queue, '-g', 'g', '-p', 'Default', '--dry-run'], { warns: true });
            assert.match(err, batch === 1 ? /To deliver again: 0.* dead letter: 1/ : /To deliver again: 0.* dropped: 1/);
            for (const dryRun of [true, false]) {
                const { json, headers } = await c.queen.post(path(last), { dryRun });
                assert.deepEqual(json.exhausted, { outcome, certain: batch > 1 });
                assert.match(headers['queen-warning'], /last delivery/);
            }
            await c.queen.nothing(queue, pop);
            assert.equal((await c.queen.dlq({ queue })).json.messages.length, outcome === 'dropped' ? 0 : 1);
        });
    }

    it('refuses unknown names and a bad body', async () => {
        const batch = await leased();
        for (const name of ['/g/', `/${batch.json.queue}/`, '/Default/'])
            assertError(await c.queen.post(path(batch).replace(name, '/other/'), {}), 404, /not found/);
        assertError(await c.queen.post(path(batch), { dryRun: 'perhaps' }), 400, /dryRun/);
        assertError(await file(batch, 'a', { endLease: 'perhaps' }), 400, /endLease/);
        await batch.complete();
    });

    const enders = {
        'end-lease': [async (batch) => far.queen.post(path(batch), {}, await as('admin')), IDS],
        endLease: [async (batch) => file(batch, 'a', { endLease: true }, far, await as('admin')), ['b', 'c']],
    };
    for (const [name, [end, left]] of Object.entries(enders)) {
        it(`refuses every late use of a lease that another host ended by ${name}`, async () => {
            const batch = await leased();
            assert.equal((await end(batch)).status, 200);
            // The whole batch comes first, while this host's ack registry still knows it.
            for (const [items, host, options] of [[acks(batch, IDS), c], [acks(batch, ['b']), c], [acks(batch, ['b'], 'failed'), c],
                [acks(batch, IDS), far, await as('admin')]])
                assert.deepEqual((await host.queen.ackBatch(items, 'g', options)).json.map((r) => r.error), items.map(() => ERROR_LEASE));
            const operations = acks(batch, ['b']).map((ack) => ({ type: 'ack', consumerGroup: 'g', ...ack }));
            assert.equal((await c.queen.post('/api/v1/transaction', { operations })).json.success, false);
            assert.equal((await c.queen.extend(batch.leaseId)).json.success, false);
            await c.queen.take(batch.json.queue, left, G, { waitMs: 50000 });
        });

        it(`wakes a poll that is parked on another host, by ${name}`, async () => {
            const batch = await leased();
            const { pop_parked: before } = await far.queen.counters();
            const poll = far.queen.pop(batch.json.queue, { ...G, wait: true, timeout: 50000 }, await as('admin'));
            await until(async () => (await far.queen.counters()).pop_parked > before, 'the poll is parked');
            await knowsOfPolls(c.queen);
            await (name === 'endLease' ? file(batch, 'a', { endLease: true }) : c.queen.post(path(batch), {}));
            const answer = await poll;
            assert.equal(answer.status, 200);
            assert.deepEqual(answer.json.messages.map((m) => m.transactionId), left);
        });
    }

    it('files a leased message only with endLease, and ends no lease when it refuses', async () => {
        const batch = await leased();
        assertError(await file(batch, 'a', {}), 409, /leased.*endLease/);
        assertError(await file(batch, 'b', { endLease: true }), 409, /another message/);
        assert.equal((await c.queen.extend(batch.leaseId)).json.success, true);
        const effect = async (id) => {
            const { json } = await file(batch, id, { endLease: true });
            return [json.skipped, json.redelivered, json.leaseEnded];
        };
        assert.deepEqual([await effect('a'), await effect('b')], [[1, 2, true], [1, 0, false]]);
    });

    it('is for admins only, and is audited', async () => {
        const [first, second] = [await leased(), await leased()];
        assertError(await far.queen.post(path(first), {}, await as('read-write')), 403);
        assertError(await file(second, 'a', { endLease: true }, far, await as('read-write')), 403, /endLease needs the role/);
        await far.queen.post(path(first), {}, await as('admin'));
        await file(second, 'a', { endLease: true }, far, await as('admin'));
        const { subject, group, partition, count } = audited('lease.end', first);
        assert.deepEqual([subject, group, partition, count], ['alice', 'g', 'Default', '3']);
        assert.equal(audited('dlq.add', second).lease_ended, 'true');
    });
});
