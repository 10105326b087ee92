// Who goes first when a lane is stuck, and what happens to the work of clients that left.
// The lines are so patient here that nothing is refused.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockKeysSql, lockNamespaceSql, storedKeys } from '../../lib/internals/kv.mjs';
import { STOP_GROUP_READS, STOP_PARTITION_READS, STOP_TIMER_READS, STOP_TRACE_LISTINGS } from '../../lib/internals/log_locks.mjs';
import { arrive, metric, refusals, tenant, times } from '../../lib/load_probe.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const PATIENT = '50000';
const c = useQueen({
    workers: 1,
    env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_ADMIT_WAIT_MS: PATIENT, QUEEN_ADMIT_HOLD_MS: PATIENT, QUEEN_REQUEST_TIMEOUT_MS: '120000', QUEEN_STMT_TIMEOUT_MS: '120000' },
});
const op = (ns, key) => ({ op: 'incr', ns, key, delta: 1, forever: true });
const incr = (client, ns, key = 'hot') => client.post('kv', [op(ns, key)]);
const stored = async (ns) => (await storedKeys(c.instance, ns)).reduce((sum, { value }) => sum + Number(value), 0);
const statuses = (answers) => [...new Set(answers.map((answer) => answer.status))];
const waitingForLocks = async () => Number(await c.instance.psql("select count(*) from pg_stat_activity where wait_event_type = 'Lock'"));

/* Blocks the key/value lane with an update of the key "hot", until release(). */
async function stall(ns, client) {
    await incr(client, ns);
    const release = await hold(c.instance, lockNamespaceSql(ns));
    const first = incr(client, ns);
    await blocked(c.instance, 1);
    return () => release().then(() => first);
}

describe('a flood of writes', () => {
    it('delays no renewal and no ack of the same tenant', async () => {
        const [client, ns, queue] = [tenant(c), unique(), unique()];
        const lock = async (fields) => (await client.post('locks', [{ name: 'job', ...fields }])).json.results[0];
        const { token } = await lock({ op: 'acquire', ttlSeconds: 600 });
        await client.post('push', { items: [{ queue, transactionId: 'a', payload: 1 }] });
        const { leaseId, partitionId } = (await client.get(`pop/queue/${queue}`)).json;
        await client.post('ephemeral/push', { queue, messages: [{ payload: 1 }] });
        const [{ id }] = (await client.get(`ephemeral/pop?queue=${queue}`)).json.messages;
        const release = await stall(ns, client);
        const flood = await arrive(c, 'kv_operations', 200, () => times(200, () => incr(client, ns)));
        const more = times(50, () => client.post('ephemeral/push', { queue: 'flood', messages: [{ payload: 1 }] }));
        const rivals = times(50, (i) => lock({ op: 'acquire', name: `rival-${i}`, ttlSeconds: 600 }));
        try {
            const renewed = await lock({ op: 'renew', token, ttlSeconds: 600 });
            assert.equal(renewed.renewed, true);
            assert.equal((await lock({ op: 'release', token: renewed.token })).released, true);
            assert.equal((await client.post(`lease/${leaseId}/extend`, {})).json.success, true);
            assert.equal((await client.post('ack', { transactionId: 'a', partitionId, leaseId })).json[0].success, true);
            assert.equal((await client.post('ephemeral/ack', { queue, acks: [{ id }] })).json.results[0].outcome, 'acked');
            assert.deepEqual((await storedKeys(c.instance)).filter(({ key }) => key.startsWith('rival-')), [], 'acquisitions wait with the writes');
        } finally {
            await release();
        }
        assert.deepEqual([statuses(await flood.answers), statuses(await Promise.all(more))], [[200], [201]]);
        assert.ok((await Promise.all(rivals)).every((result) => result.acquired));
    });

    it('takes turns with another tenant', async () => {
        const [noisy, quiet, ns] = [tenant(c), tenant(c), unique()];
        const release = await stall(ns, noisy);
        const flood = await arrive(c, 'kv_operations', 500, () => times(500, () => incr(noisy, ns)));
        const late = await arrive(c, 'kv_operations', 1, () => [incr(quiet, ns, 'late')]);
        await release();
        const version = (answer) => answer.json.results[0].version; // one counter numbers all writes
        const [own] = (await late.answers).map(version);
        const ahead = (await flood.answers).filter((answer) => version(answer) < own).length;
        assert.ok(ahead < 64, `${ahead} of 500 earlier writes went first`);
    });

    it('parked fetches take turns with stream processing', async () => {
        const [client, queue] = [tenant(c), unique()];
        const push = () => client.post('push', { items: [{ queue, payload: 1 }] });
        await push();
        const fetches = times(300, () => client.post('fetch', { entries: [{ queue, partition: 'Default', offset: 1 }], maxWaitMs: 30000 }));
        await until(async () => await metric(c, 'parked_long_polls') === 300, 'all have begun');
        const release = await hold(c.instance, STOP_PARTITION_READS);
        await until(async () => (await c.queen.counters()).admission_waiting > 250, 'they wait in a line, not in the lane').finally(release);
        await push();
        assert.deepEqual((await Promise.all(fetches)).map((answer) => answer.json.entries[0].records.length), times(300, () => 1));
    });

    it('a renewal that waits for a row lock leaves the lane of the acks', async () => {
        const client = tenant(c);
        const names = times(3, () => unique());
        const locks = (await client.post('locks', names.map((name) => ({ op: 'acquire', name, ttlSeconds: 600 })))).json.results;
        const release = await hold(c.instance, lockKeysSql(...names.map((name) => `${name}#0`)));
        const renewals = await arrive(c, 'kv_operations', 3, () => locks.map(({ name, token }) => client.post('locks', [{ op: 'renew', name, token, ttlSeconds: 600 }])));
        const extension = await client.post('lease/unknown/extend', {}).finally(release);
        assert.equal(extension.status, 200);
        assert.deepEqual((await renewals.answers).map((answer) => answer.json.results[0].renewed), [true, true, true]);
    });
});

describe('work whose client has left is not started', () => {
    const left = () => refusals(c, 'producing', 'client_left');

    for (const [what, key] of [['one key', () => 'hot'], ['many keys', (i) => `k${i}`]]) {
        it(`writes to ${what}`, async () => {
            const [owner, leaving, staying, ns] = [tenant(c), tenant(c), tenant(c), unique()];
            const [before, errors] = [await left(), await metric(c, 'http_responses_5xx_total')];
            const release = await stall(ns, owner);
            await arrive(c, 'kv_operations', 300, () => times(300, (i) => incr(leaving, ns, key(i))));
            const others = await arrive(c, 'kv_operations', 20, () => times(20, (i) => incr(staying, ns, key(i))));
            leaving.leave();
            await until(async () => await left() === before + 300, 'all are dropped').finally(release);
            assert.deepEqual(statuses(await others.answers), [200]);
            assert.equal(await stored(ns), 2 + 20);
            assert.equal(await metric(c, 'http_responses_5xx_total'), errors);
        });
    }

    it('one member of a group that waits to commit', async () => {
        const [owner, ns] = [tenant(c), unique()];
        const before = await left();
        const release = await stall(ns, owner);
        const controllers = times(40, () => new AbortController());
        const send = ({ signal }, i) => c.queen.post('/api/v1/kv', [op(ns, `k${i}`)], { signal }).then((answer) => answer.status, () => 'left');
        const { answers } = await arrive(c, 'kv_operations', 40, () => controllers.map(send));
        for (const controller of controllers.filter((_, i) => i % 4 === 0)) controller.abort();
        await until(async () => await left() === before + 10, 'they are dropped').finally(release);
        assert.deepEqual(await answers, times(40, (i) => i % 4 === 0 ? 'left' : 200));
        assert.equal((await storedKeys(c.instance, ns)).filter(({ namespace }) => namespace === ns).length, 30);
    });

    it('transactions', async () => {
        const [owner, leaving, ns] = [tenant(c), tenant(c), unique()];
        const commit = (client, key) => client.post('transaction', { kv: [op(ns, key)] });
        await commit(owner, 'hot');
        const before = await left();
        const release = await hold(c.instance, lockNamespaceSql(ns));
        const first = times(2, () => commit(owner, 'hot'));
        await blocked(c.instance, 2);
        await arrive(c, 'transactions', 200, () => times(200, (i) => commit(leaving, `k${i}`)));
        leaving.leave();
        await until(async () => await left() === before + 200, 'all are dropped').finally(release);
        await Promise.all(first);
        assert.equal(await stored(ns), 3);
    });
});

describe('transactions that wait for the spool', () => {
    it('leave their room to those of other partitions', async () => {
        const [queue, { keeper }] = [unique(), c.instance.pids()];
        const commit = (partition) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue, partition, payload: 1 }] });
        const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
        let behind;
        signal(keeper, 'SIGSTOP');
        try {
            await maintenance(true);
            assert.equal((await c.queen.pushItems([{ queue, partition: 'spooled', payload: 0 }])).json[0].status, 'buffered');
            await maintenance(false);
            behind = await arrive(c, 'transactions', 700, () => times(700, () => commit('spooled')));
            await until(async () => (await c.queen.counters()).admission_waiting === 0, 'none stays in a line');
            assert.equal((await commit('other')).json.success, true);
        } finally {
            signal(keeper, 'SIGCONT');
        }
        assert.deepEqual(statuses(await behind.answers), [200]);
    });
});

describe('slow reports', () => {
    it('delay neither the data plane nor a look at one queue', async () => {
        const [client, queue] = [tenant(c), unique()];
        const push = () => client.post('push', { items: [{ queue, transactionId: 'a', payload: 1 }] });
        await push();
        const release = await hold(c.instance, STOP_TRACE_LISTINGS);
        const listings = times(10, () => client.get('traces/names'));
        await blocked(c.instance, 1);
        try {
            const entries = [{ queue, partition: 'Default', offset: 0 }];
            assert.equal((await client.post('fetch', { entries })).json.entries[0].records.length, 1);
            assert.equal((await client.post('partitions/changed', { entries: [{ queue }] })).status, 200);
            assert.equal((await push()).json[0].status, 'duplicate');
            assert.equal((await client.post('ephemeral/configure', { queue, options: {} })).status, 201);
            // On a slow machine, a first look may take so long that it is moved behind the listings.
            for (const page of ['/why', '/depth', '']) {
                const looks = [];
                await until(() => {
                    client.get(`resources/queues/${queue}${page}`).then((answer) => looks.push(answer.status));
                    return looks.length > 0;
                }, `an answer for ${page}`);
                assert.equal(looks[0], 200);
            }
        } finally {
            await release();
        }
        assert.deepEqual(statuses(await Promise.all(listings)), [200]);
    });

    it('include a count of timers, which leaves the lane of key/value calls free', async () => {
        const client = tenant(c);
        const release = await hold(c.instance, STOP_TIMER_READS);
        const counts = times(10, () => client.get('timers/q?mode=count&prefix=a'));
        await blocked(c.instance, 1);
        const write = await incr(client, unique()).finally(release);
        assert.deepEqual(statuses([write, ...await Promise.all(counts)]), [200]);
    });

    it('a slow look at one queue does not hold up the health check', async () => {
        const [client, queue] = [tenant(c), unique()];
        await client.post('push', { items: [{ queue, payload: 1 }] });
        const release = await hold(c.instance, `${STOP_TRACE_LISTINGS}; ${STOP_GROUP_READS}`);
        const listing = client.get('traces/names');
        await until(async () => await c.instance.psql("select count(*) from pg_stat_activity where wait_event_type = 'Lock' and application_name like 'queen-report %'") === '1', 'the listing');
        const look = client.get(`resources/queues/${queue}/why`);
        await until(() => c.instance.log('postgres').includes('statement timeout'), 'the look gives way').then(async () => {
            assert.equal((await c.queen.get('/health')).status, 200);
        }).finally(release);
        assert.deepEqual(statuses([await look, await listing]), [200]);
    });

    it('are cancelled when their clients leave', async () => {
        const client = tenant(c);
        const [before, lost] = [await refusals(c, 'reporting', 'client_left'), await metric(c, 'database_reconnects_total')];
        const release = await hold(c.instance, STOP_TRACE_LISTINGS);
        try {
            times(10, () => client.get('traces/names'));
            await blocked(c.instance, 1);
            await until(async () => await metric(c, 'admission_waiting') === 8, 'one runs, one is next and the rest wait');
            client.leave();
            await until(async () => await waitingForLocks() === 0, 'the statement ends');
            assert.equal((await client.get('resources/queues')).status, 200);
        } finally {
            await release();
        }
        assert.equal(await refusals(c, 'reporting', 'client_left'), before + 10);
        assert.equal(await metric(c, 'database_reconnects_total'), lost);
    });
});
