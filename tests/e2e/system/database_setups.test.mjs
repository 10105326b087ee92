// The broker on databases that it did not set up: unsafe defaults, PgBouncer, a foreign or missing schema.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { FOREIGN_SCHEMAS, forgetMigrations } from '../../lib/internals/migrations.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { databaseUrl, psql, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const SETTINGS = `concat_ws(', ', current_setting('synchronous_commit'), current_setting('transaction_isolation'), current_setting('lock_timeout') <> '0')`;

describe('database set-ups', () => {
    let server, bouncer;
    before(async () => {
        server = await startPostgres({ synchronous_commit: 'off', default_transaction_isolation: 'serializable' });
        bouncer = await startPgBouncer(server, 'transaction');
        assert.equal((await queenctl(await newDatabase('with_schema'), ['migrate'])).code, 0);
    });
    after(async () => {
        await bouncer?.remove();
        await server?.remove();
    });

    async function newDatabase(database, through = server) {
        await server.psql(`create database ${database}`);
        return databaseUrl([through], { database });
    }

    async function migratedDatabase(database) {
        await server.psql(`create database ${database} template with_schema`);
        return databaseUrl([server], { database });
    }

    async function withBroker(url, body, env = {}) {
        const instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url, ...env } });
        const queen = new Queen(instance);
        try {
            await body(queen, instance);
        } finally {
            queen.close();
            await instance.stop();
        }
    }

    /* The distinct settings under which a few pushes are stored. */
    async function settingsOfPushes(queen, instance) {
        await instance.psql('create table if not exists public.seen (settings text); truncate public.seen');
        await beforeWrites(instance, [WRITES.segment], `insert into public.seen select ${SETTINGS}`);
        const queue = unique();
        for (let i = 0; i < 6; i++) await queen.push(queue, [`m${i}`]);
        return instance.psql('select distinct settings from public.seen');
    }

    const endSessions = (database) => server.psql(`select pg_terminate_backend(pid, 30000) from pg_stat_activity where datname = '${database}'`);

    it('raises synchronous_commit=off and keeps a stronger level', async () => {
        await withBroker(await migratedDatabase('direct'), async (queen, instance) => {
            assert.equal(await settingsOfPushes(queen, instance), 'on, read committed, t');
            await server.psql('alter database direct set synchronous_commit = remote_apply');
            await endSessions('direct');
            assert.equal(await settingsOfPushes(queen, instance), 'remote_apply, read committed, t');
        });
    });

    it('keeps synchronous_commit on when a reload of the server turns it off', async (t) => {
        const reload = async (level) => {
            await server.psql(`alter system set synchronous_commit = ${level}`);
            await server.ctl('reload');
            await until(async () => await server.psql('show synchronous_commit') === level, 'the server reloads');
        };
        t.after(() => reload('off'));
        await reload('on');
        await withBroker(await migratedDatabase('reloaded'), async (queen, instance) => {
            assert.equal(await settingsOfPushes(queen, instance), 'on, read committed, t');
            await reload('off');
            assert.equal(await settingsOfPushes(queen, instance), 'on, read committed, t');
        });
    });

    it('raises synchronous_commit=off for the changes of queenctl', async () => {
        const url = await newDatabase('migrated');
        await psql(url, `create table public.seen (level text);
            create function public.note() returns event_trigger language plpgsql
                as $$ begin insert into public.seen select current_setting('synchronous_commit'); end $$;
            create event trigger note on ddl_command_end execute function public.note()`);
        const { code, output } = await queenctl(url, ['migrate']);
        assert.equal(code, 0, output);
        assert.equal(await psql(url, 'select distinct level from public.seen'), 'on');
    });

    it('keeps a level that the connection string chooses', async () => {
        await withBroker(`${await migratedDatabase('chosen')}?options=-csynchronous_commit%3Doff`, async (queen, instance) => {
            assert.equal(await settingsOfPushes(queen, instance), 'off, read committed, t');
        });
    });

    it('migrates and serves behind PgBouncer in transaction mode, and leaves its sessions unchanged', async () => {
        const url = await newDatabase('pooled', bouncer);
        for (const { code, output } of await Promise.all([1, 2, 3].map(() => queenctl(url, ['migrate'])))) assert.equal(code, 0, output);
        assert.equal(await server.psql("select count(*) from pg_locks where locktype = 'advisory'"), '0');
        await withBroker(url, async (queen, instance) => {
            assert.equal(await settingsOfPushes(queen, instance), 'on, read committed, t');
            for (let i = 0; i < 5; i++) assert.equal(await psql(url, `select ${SETTINGS}`), 'off, serializable, f');
            const refused = await queen.post('/api/v1/configure', { queue: 'q', options: { leaseTime: 'soon' } });
            assert.equal(refused.status, 400, refused.text);
            await endSessions('pooled');
            await queen.push('q', ['a', 'b']);
            await (await queen.take('q', ['a', 'b'], { batch: 2 })).complete();

            // The tenant is a setting of the transaction too.
            const queues = async (headers) => (await queen.get('/api/v1/resources/queues', { headers })).json.queues.length;
            assert.equal(await queues({ 'x-queen-tenant': '11111111-1111-4111-8111-111111111111' }), 0);
            assert.equal(await queues({}), 2);
        }, { QUEEN_TENANCY_HEADER: 'true' });
    });

    it('leaves a foreign schema queen untouched', async () => {
        const url = await newDatabase('foreign_schema');
        for (const { table, create } of FOREIGN_SCHEMAS) {
            await psql(url, `drop schema if exists queen cascade; ${create}`);
            const { code, output } = await queenctl(url, ['migrate']);
            assert.equal(code, 1);
            assert.match(output, /belongs to another program.*separate database/);
            assert.equal(await psql(url, "select relname from pg_class where relnamespace = 'queen'::regnamespace"), table);
        }
    });

    it('reports the schema, the flusher and the keeper in /health', async () => {
        await withBroker(await migratedDatabase('health'), async (queen, instance) => {
            const health = async (...fields) => {
                const answer = await queen.get('/health');
                return [answer.status, ...fields.map((field) => answer.json[field])].join(' ');
            };
            await until(async () => (await health('schema', 'flusher', 'keeper')) === '200 ready running running', 'all parts');
            const { keeper } = instance.pids();
            signal(keeper, 'SIGSTOP');
            await until(async () => (await health('flusher', 'keeper')) === '200 running stalled', 'a stalled keeper').finally(() => signal(keeper, 'SIGCONT'));

            await instance.psql('alter schema queen rename to elsewhere');
            assert.equal(await health('status', 'database', 'schema'), '503 unhealthy connected missing');
            await instance.psql('alter schema elsewhere rename to queen');
            assert.equal(await health('schema'), '200 ready');
            await forgetMigrations(instance);
            assert.equal(await health('schema'), '503 outdated');
        });
    });
});
