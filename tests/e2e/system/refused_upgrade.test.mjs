// An upgrade from this build to a later one whose schema does not serve it. upgrade.test.mjs has the refusal of each release.
import assert from 'node:assert/strict';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { AS_LAST_RESORT } from '../../lib/far_host.mjs';
import pg from 'pg';
import { Instance, run, signal, startInstance } from '../../lib/instance.mjs';
import { buildNext, reloadWith } from '../../lib/internals/next_build.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const TOO_OLD = /this host is too old for the database, which serves revision \d+ and later/;
const SHORT_NAME = os.hostname().slice(0, 30); // application_name may cut it

let next, server;

before(async () => {
    next = await buildNext({ compatible: false });
    server = await startPostgres();
}, { timeout: 600000 });

after(async () => {
    await server?.remove();
    next?.remove();
});

const migrate = (url) => run(`${next.directory}/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: url } });
const refusal = (words, route) => new RegExp(`${words} too old for the new schema. Nothing was changed. Stop Queen.*Connected: ${RegExp.escape(SHORT_NAME)}\\S* ${route}`);

/* Two hosts of this build on a new database. through: resolves to the server or a pooler before it. */
function useHosts(database, through) {
    const c = { sql: (text) => server.psql(text, { database }) };
    const state = () => c.sql('select (select count(*) from queen.schema_migrations), (select max(applied_at) from queen.function_files)');
    let entry, unchanged;

    before(async () => {
        await server.psql(`create database ${database}`);
        entry = await through();
        c.url = databaseUrl([entry], { database });
        const env = { QUEEN_DATABASE_URL: c.url, QUEEN_PUSH_SPOOL_AFTER_MS: '0', QUEEN_ACK_REGISTRY_MB: '8' };
        for (const name of ['first', 'second']) c[name] = new Queen(await startInstance({ workers: 1, env }));
        unchanged = await state();
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [c.first, c.second]) {
            host?.close();
            await host?.instance.stop();
        }
        if (entry !== server) await entry?.remove();
    });

    c.assertUnchanged = async () => assert.equal(await state(), unchanged);
    return c;
}

const withNext = ({ instance }) => new Instance({ ...instance, env: { ...instance.env, QUEEN_BUILD_DIR: next.directory } });

/* The second host has missed the migration, and is frozen. */
function itShutsOutTheSecondHost(c) {
    it('lets a host that has missed the migration store nothing, and says why', async () => {
        signal(c.second.instance.processes(), 'SIGCONT');
        assert.equal((await c.second.post('/api/v1/push', { items: [{ queue: 'late', transactionId: 'a', payload: { t: 'a' } }] }, AS_LAST_RESORT)).json[0].status, 'buffered');
        await until(async () => (await c.second.get('/health')).status === 503, 'the host is unhealthy');
        for (const program of ['worker', 'keeper']) await until(() => TOO_OLD.test(c.second.instance.log(program)), `the ${program} logs the cause`);
        assert.equal((await c.first.get('/api/v1/resources/queues/late')).status, 404);
    });

    it('refuses to start that host, and stores its spool after its upgrade', async () => {
        await c.second.instance.down();
        await assert.rejects(c.second.instance.up(), TOO_OLD);
        assert.match((await queenctl(c.url, ['doctor'])).output, new RegExp(`^error: +schema: ${TOO_OLD.source}`, 'm'));
        await withNext(c.second).up();
        await c.first.take('late', ['a'], {}, { waitMs: 60000 });
    });
}

describe('an upgrade that needs a stop', () => {
    const c = useHosts('direct', () => server);

    it('is refused beside running hosts, which it names', async () => {
        await assert.rejects(migrate(c.url), refusal('hosts are connected that are', 'from 127.0.0.1'));
        await c.assertUnchanged();
    });

    it("is refused by an owner that cannot see the hosts' addresses", async (t) => {
        t.after(() => c.sql('reassign owned by other to queen'));
        await c.sql(`create role other login; alter schema queen owner to other; grant all on all tables in schema queen to other;
            alter function queen.session_is_own_v1 owner to other`);
        await assert.rejects(migrate(databaseUrl([server], { database: 'direct', user: 'other' })), refusal('hosts are connected that are', 'as role queen'));
        await c.assertUnchanged();
    });

    it('does not stop this host while another is connected, even a frozen one', async () => {
        const { worker } = c.first.instance.pids();
        signal(c.second.instance.processes(), 'SIGSTOP');
        await assert.rejects(reloadWith(c.first.instance, next), /Queen was not restarted.*stop Queen on all of them \(make down\)/);
        await c.assertUnchanged();
        assert.deepEqual(c.first.instance.pids().worker, worker);
    });

    it('does not stop the only connected host while a backup would hold up the migration', async (t) => {
        await c.sql("select pg_terminate_backend(pid, 30000) from pg_stat_activity where application_name like 'queen-%'"); // the frozen host is cut off
        await until(async () => (await c.first.get('/health')).status === 200, 'this host connects again');
        const backup = new pg.Client({ connectionString: c.url, application_name: 'pg_dump' });
        await backup.connect();
        t.after(() => backup.end());
        await backup.query('begin; lock table queen.queues in access share mode');
        const { worker } = c.first.instance.pids();
        await assert.rejects(migrate(c.url), /would then have to wait\. Nothing was changed.*: session \d+ \(pg_dump, /);
        await assert.rejects(reloadWith(c.first.instance, next), /would then have to wait/);
        await c.assertUnchanged();
        assert.deepEqual(c.first.instance.pids().worker, worker);
        await backup.query('rollback');
    });

    it('restarts the only connected host, which keeps its acks, leases and spool', async () => {
        const { first } = c, lease = { batch: 1, leaseSeconds: 3600 };
        await until(async () => (await first.pushItems([{ queue: 'ready', payload: 1 }])).json[0].status === 'queued', 'pushes are stored again');
        await first.push('kept', ['acked', 'leased']);
        await (await first.take('kept', ['acked'], lease)).complete();
        const leased = await first.take('kept', ['leased'], lease, { waitMs: 30000 });
        await first.post('/api/v1/system/maintenance', { enabled: true });
        assert.equal((await first.pushItems([{ queue: 'kept', transactionId: 'spooled', payload: { t: 'spooled' } }])).json[0].status, 'buffered');

        assert.match(await reloadWith(first.instance, next), /^restarting[^]*^Queen is up/m);
        await first.post('/api/v1/system/maintenance', { enabled: false });
        await leased.complete();
        await first.take('kept', ['spooled'], {}, { waitMs: 60000 });
    });

    itShutsOutTheSecondHost(c);
});

describe('an upgrade that needs a stop, behind PgBouncer', () => {
    // The pool gives out its most recently used session first, as by default, so idle ones keep their names.
    const c = useHosts('pooled', () => startPgBouncer(server, 'transaction', { server_round_robin: 0 }));

    it('is refused beside a running host, and stops none', async () => {
        await c.second.push('warm', ['a']);
        await until(async () => await c.sql("select count(*) from pg_stat_activity where datname = 'pooled' and state = 'idle' and application_name like 'queen-%'") > 1, 'idle sessions');
        signal(c.second.instance.processes(), 'SIGSTOP');
        await assert.rejects(migrate(c.url), refusal('hosts are connected that are', 'through the pooler'));
        await assert.rejects(reloadWith(c.first.instance, next), /Queen was not restarted/);
        await c.assertUnchanged();
    });

    it('ignores the idle sessions that keep the name of a stopped host', async () => {
        await c.first.instance.down();
        assert.notEqual(await c.sql("select count(*) from pg_stat_activity where datname = 'pooled' and application_name like 'queen-%'"), '0');
        await withNext(c.first).up();
    });

    itShutsOutTheSecondHost(c);
});
