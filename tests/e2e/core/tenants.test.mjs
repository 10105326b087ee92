// Tenants named by the header: every route, then what happens between requests.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { checkout } from '../../lib/instance.mjs';
import { STOP_TRACE_READS } from '../../lib/internals/log_locks.mjs';
import { addSeriesPoints } from '../../lib/internals/series.mjs';
import { STATEMENTS } from '../../lib/internals/sessions.mjs';
import { storedQueueNames } from '../../lib/internals/stored_queue.mjs';
import { streamStateValues } from '../../lib/internals/streams.mjs';
import { assertError, until, useQueen } from '../../lib/queen.mjs';
import {
    ack, assertApart, byQueue, byTenant, caller, noData, onlyReads, populate, put, sendChanged, sendTo, snapshot, spanning, timer,
} from '../../lib/tenant_routes.mjs';

const DEFAULT = '00000000-0000-0000-0000-000000000001';

describe('tenants', () => {
    const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true' } });
    const tenant = (id = randomUUID()) => ({ id, ...caller(c.queen, { 'x-queen-tenant': id }) });
    const push = (who, queue, payload) => who.ok('POST', '/api/v1/push', { items: [{ queue, transactionId: 'same', payload }] });
    const payloads = async (who, target) => (await who.ok('GET', `/api/v1/pop${target}&batch=10&wait=true&timeout=30000`)).messages.map((m) => m.data);
    const counter = async (name) => (await c.queen.servedCounters())[name];
    const scoped = Object.keys({ ...byQueue, ...byTenant });
    let unnamed, named;

    before(async () => {
        unnamed = await populate(caller(c.queen, {}));
        named = await populate(tenant());
        for (const w of [unnamed, named]) w.before = await snapshot(w);
        await addSeriesPoints(c.instance);
    });

    it('has a case for every route', () => {
        const table = fs.readFileSync(`${checkout}/app/worker/routes.c`, 'utf8');
        const routes = [...table.matchAll(/"([A-Z]+)",\s*"([^"]*)",\s*ACCESS_/g)].map(([, method, path]) => `${method} ${path}`);
        assert.deepEqual([...scoped, ...noData, ...spanning].sort(), routes.sort());
    });

    for (const route of scoped) {
        it(route, async () => {
            if (onlyReads(route)) {
                await assertApart(route, named, [unnamed]);
                await assertApart(route, unnamed, [named]);
            } else {
                await assertApart(route, await populate(tenant()), [unnamed, named]);
            }
        });
    }

    it('refuses a tenant the routes that span tenants', async () => {
        for (const route of spanning) {
            assertError(await sendTo(named, route), 403, /spans tenants/);
            if (onlyReads(route)) assert.equal((await sendTo(unnamed, route)).status, 200, route);
        }
        for (const route of noData) assert.equal((await sendTo(named, route)).status, 200, route);
    });

    it('shows the operator whose queue a figure is about', async () => {
        await unnamed.ok('POST', '/api/v1/stats/refresh', {});
        const status = await unnamed.send('GET', '/api/v1/status');
        assert.ok(status.text.includes(`"${named.id}/shop.orders"`));
        const { text } = await unnamed.send('GET', '/metrics/prometheus');
        assert.ok(text.includes(`queue="shop.orders",tenant="${named.id}"`));
        assert.ok(text.includes(`queen_queue_pushed_messages_total{queue="shop.orders",tenant="${named.id}"} `));
        assert.doesNotMatch(text, / {20}/);
    });

    it('reads the header as a UUID in either case', async () => {
        assert.deepEqual(await snapshot({ ...named, ...tenant(named.id.toUpperCase()) }), named.before);
        for (const id of ['', DEFAULT]) assert.deepEqual(await snapshot({ ...unnamed, ...tenant(id) }), unnamed.before);
        for (const target of ['/health', '/api/v1/dlq']) {
            assertError(await tenant('acme').send('GET', target), 400, /^invalid x-queen-tenant header \(must be a UUID\)$/);
        }
    });

    it('accepts names of every length, and no stored name', async () => {
        const a = tenant();
        const names = ['', 'x', 'x ', 'é'.repeat(256)];
        assert.equal((await a.send('POST', '/api/v1/configure', { queue: 'x ' })).status, 400);
        await a.ok('POST', '/api/v1/push', { items: [{ queue: 'x ', payload: 1 }] });
        for (const queue of names) assert.equal((await a.ok('POST', '/api/v1/configure', { queue })).queue, queue);
        assert.deepEqual((await a.ok('GET', '/api/v1/resources/queues')).queues.map((q) => q.name).sort(), names);
        const [stored] = await storedQueueNames(c.instance, `${a.id}/`);
        assert.equal((await unnamed.send('POST', '/api/v1/configure', { queue: stored })).status, 413);
        assert.equal((await unnamed.send('GET', `/api/v1/kv/${named.id}%2Fns/k`)).status, 400);
    });

    it("keeps the owner's ack on the fast path after a foreign one", async () => {
        const w = await populate(tenant());
        const hits = await counter('ack_registry_hits');
        for (const other of [unnamed, named]) assert.equal((await other.ok('POST', '/api/v1/ack', ack(w)))[0].success, false);
        assert.equal((await w.ok('POST', '/api/v1/ack', ack(w)))[0].leaseReleased, true);
        assert.equal(await counter('ack_registry_hits'), hits + 1);
    });

    it('checks each ack when those of several tenants share a commit', async () => {
        const w = await populate(tenant());
        const { messages } = await w.ok('GET', `/api/v1/pop/queue/${w.queue}?batch=3`);
        for (const { transactionId, partitionId, leaseId } of messages) {
            const senders = [named, unnamed, w, named, unnamed];
            const answers = await Promise.all(senders.map((who) => who.ok('POST', '/api/v1/ack', { transactionId, partitionId, leaseId })));
            assert.deepEqual(answers.map(([r]) => r.success), senders.map((who) => who === w));
        }
    });

    it('deduplicates within a tenant only', async () => {
        for (const who of [tenant(), tenant(), unnamed]) {
            for (const status of ['queued', 'duplicate']) assert.equal((await push(who, 'dedup', 1))[0].status, status);
        }
    });

    it('serves each waiting pop from its own tenant', async () => {
        for (const target of ['/queue/wait.here?', '?namespace=wait']) {
            const all = [tenant(), tenant(), tenant()];
            const waiting = all.map((who) => payloads(who, target));
            await until(async () => await counter('pop_parked') === all.length, 'the pops wait');
            for (const i of [2, 1, 0]) {
                await push(all[i], 'wait.here', i);
                assert.deepEqual(await waiting[i], [i]);
            }
        }
    });

    it("applies a transaction's keys and fires its timers in its tenant", async () => {
        for (const mark of ['a', 'b']) {
            const w = { ...tenant(), queue: 'fired', mark };
            await w.ok('POST', '/api/v1/transaction', { operations: [], kv: [put(w)], timers: [timer(w, 't', 0)] });
            assert.deepEqual(await payloads(w, '/queue/fired?'), [mark]);
            assert.equal((await w.ok('GET', '/api/v1/kv/ns/k')).value, mark);
        }
    });

    it('drains spooled pushes to their tenants', async () => {
        const all = [tenant(), tenant(), unnamed];
        await unnamed.ok('POST', '/api/v1/system/maintenance', { enabled: true });
        for (const [i, who] of all.entries()) assert.equal((await push(who, 'spooled', i))[0].status, 'buffered');
        await unnamed.ok('POST', '/api/v1/system/maintenance', { enabled: false });
        for (const [i, who] of all.entries()) assert.deepEqual(await payloads(who, '/queue/spooled?'), [i]);
    });

    it('keeps the scope when a statement fails or loses its connection', async () => {
        const w = await populate(tenant());
        assertError(await w.send('POST', '/api/v1/configure', { queue: 'q', mode: 'bad' }), 400, /mode/);
        const holder = c.instance.psql(`${STOP_TRACE_READS}; select pg_sleep(60)`).catch(() => {});
        const sessions = (select, where) => until(() => c.instance.psql(`select ${select} from pg_stat_activity where ${where}`), where);
        await sessions('pid', "wait_event = 'PgSleep'");
        const read = w.ok('GET', '/api/v1/traces/by-name/flow');
        await sessions('pg_terminate_backend(pid)', `wait_event = 'relation' and query ~ '${STATEMENTS.tracesByName}'`);
        await sessions('pg_terminate_backend(pid)', "wait_event = 'PgSleep'");
        await holder;
        assert.deepEqual((await read).traces.map((t) => t.data), [w.mark]);
    });

    it('lists tenants and deletes one with queenctl', async () => {
        const w = await populate(tenant());
        const list = async () => JSON.parse(await c.instance.queenctl('tenant', 'list', '--json'));
        const groupOptions = async (who) => (await who.ok('GET', `/api/v1/resources/queues/${w.queue}`)).groupOptions;
        await w.ok('POST', `/api/v1/consumer-groups/g/queues/${w.queue}/configure`, { options: { retryLimit: 7 } });
        assert.deepEqual([await groupOptions(w), await groupOptions(named)], [{ g: { retryLimit: 7 } }, undefined]);
        const all = await list();
        assert.match(await c.instance.queenctl('tenant', 'list'), new RegExp(`^${w.id} +2 +3 +3 +2 +1 +1$`, 'm'));
        assert.match(await c.instance.queenctl('tenant', 'delete', '--yes', w.id), /deleted/);
        assert.deepEqual(await list(), all.filter((row) => row.tenant !== w.id));
        assert.deepEqual(await streamStateValues(c.instance, w.queryId), []);
        assert.match(await c.instance.queenctl('tenant', 'delete', '--yes', w.id), /has no data/);
        await assert.rejects(c.instance.queenctl('tenant', 'delete', '--yes', DEFAULT), /default tenant cannot be deleted/);
        await assert.rejects(c.instance.queenctl('tenant', 'delete', '--yes', 'acme'), /must be a UUID/);
        await assertApart('GET api/v1/messages', await populate(tenant(w.id)), [w]);
        assert.equal(await groupOptions(w), undefined);
    });

    it('shows only the default tenant once tenancy is off', async () => {
        await c.instance.down();
        c.instance.env.QUEEN_TENANCY_HEADER = 'false';
        await c.instance.up();
        assert.deepEqual(await snapshot(unnamed), unnamed.before);
        assertError(await named.send('GET', '/api/v1/dlq'), 403, /tenants are off/);
        await assertApart('GET api/v1/dlq', unnamed, [named]);
        for (const route of scoped.filter((name) => name !== 'POST api/v1/traces')) { // it accepts any id, into the caller's own traces
            for (const keys of [['partitionId'], ['partitionId', 'leaseId', 'letterId', 'queryId']]) {
                const withIds = (id) => sendChanged(route, unnamed, Object.fromEntries(keys.map((key) => [key, id(key)])));
                assert.deepEqual([route, await withIds((key) => named[key])], [route, await withIds(() => randomUUID())]);
            }
        }
    });
});
