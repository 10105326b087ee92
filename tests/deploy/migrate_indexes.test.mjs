// queenctl migrate replaces the indexes on MD5 digests without blocking writers.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { run } from '../lib/instance.mjs';
import { databaseUrl, psql, startPgBouncer, startPostgres } from '../lib/postgres.mjs';
import { queenctl, startQueenctl } from '../lib/queenctl.mjs';
import { buildRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { until } from '../lib/wait.mjs';

const WITH_MD5 = '9f7c862c', BEFORE_FLOWS = '0d308695';
const skip = [BEFORE_FLOWS, WITH_MD5].map((commit) => skipUnlessBuilt(commit, 'the test of concurrent indexes')).find(Boolean);
const PARTITION = '00000000-0000-0000-0000-000000000007';
const addTraces = (count) => `insert into queen.message_traces (id, partition_id, transaction_id, consumer_group, event_type, data, created_at)
    select gen_random_uuid(), '${PARTITION}', n::text::bytea, 'g', 'info', '1', now() from generate_series(1, ${count}) as n`;

describe('an upgrade', { skip }, () => {
    let server;
    const url = (database, through = server) => databaseUrl([through], { database });
    const sql = (database, text) => server.psql(text, { database });

    async function install(database, release) {
        await server.psql(`create database ${database}`);
        await run(`${await buildRelease(release)}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: url(database) } });
        await sql(database, `${addTraces(2000)}; analyze queen.message_traces`);
    }

    before(async () => {
        server = await startPostgres({ autovacuum: 'off' });
        await install('released', WITH_MD5);
    }, { timeout: 600000 });
    after(() => server?.remove());

    const copy = (database) => server.psql(`create database ${database} template released`);

    /* Resolves to a function that ends the transaction. */
    async function openTransaction(t, database, statement) {
        const session = spawn('psql', ['-XqAt', '-v', 'ON_ERROR_STOP=1', '-d', `${url(database)}?application_name=shop`]);
        const closed = once(session, 'close');
        session.stdin.write(`begin; ${statement}; select 'open';\n`);
        await once(session.stdout, 'data');
        const end = () => session.stdin.end() && closed;
        t.after(end);
        return end;
    }

    function startMigrate(t, database) {
        const migrate = startQueenctl(url(database), ['migrate']);
        t.after(() => migrate.child.kill('SIGKILL'));
        return migrate;
    }

    const waitingFor = (database, statement) => until(() => sql(database, `select pid from pg_stat_activity
        where datname = current_database() and wait_event = 'virtualxid' and query like '${statement}%'`), `${statement} waits`);

    /* A write would fail if it had to queue behind migrate. */
    async function assertServes(database) {
        await sql(database, `begin; lock table queen.message_traces in row exclusive mode nowait; ${addTraces(1)}; commit`);
        const found = await sql(database, `begin; select count(*) from queen.traces_of_message_v1('${PARTITION}', '1000', 10, 0);
            select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables where relname = 'message_traces'; commit`);
        assert.deepEqual(found.split('\n'), ['1', '1'], 'the traces found, and the rows read');
    }

    async function assertFinished(database, ...migrates) {
        for (const { code, output } of await Promise.all(migrates)) assert.equal(code, 0, output);
        assert.equal(await sql(database, `select indexrelid::regclass from pg_index
            where not indisvalid or pg_get_indexdef(indexrelid) ~ 'md5|_invalid'`), '');
        await assertServes(database);
    }

    it('serves while a build waits, names its blocker, and lets other hosts finish after a kill', async (t) => {
        await copy('killed');
        const end = await openTransaction(t, 'killed', addTraces(1));
        const first = startMigrate(t, 'killed');
        await waitingFor('killed', '% index concurrently');
        await assertServes('killed');
        await until(() => /an index waits.*shop/.test(first.output()), 'the log names the blocker');
        first.child.kill('SIGKILL');
        await first.ended;
        assert.match(await sql('killed', 'select indexrelid::regclass from pg_index where not indisvalid'), /message_traces_address/);
        await assertServes('killed');
        await end();
        await assertFinished('killed', queenctl(url('killed'), ['migrate']), queenctl(url('killed'), ['migrate']));
    });

    it('serves with the new functions while an old index waits for a reader', async (t) => {
        await copy('dropping');
        // The reader must begin after the functions have changed, because that step may lock all tables.
        await sql('dropping', `create function public.stop() returns event_trigger language plpgsql
                as $$ begin assert current_query() not like 'drop index concurrently%', 'stopped'; end $$;
            create event trigger stop on ddl_command_start execute function public.stop()`);
        assert.match((await queenctl(url('dropping'), ['migrate'])).output, /Run queenctl migrate again.*stopped/);
        await sql('dropping', 'drop event trigger stop');
        const end = await openTransaction(t, 'dropping', 'lock table queen.message_traces in access share mode');
        const migrate = startMigrate(t, 'dropping');
        await waitingFor('dropping', 'drop index concurrently');
        assert.doesNotMatch(await sql('dropping', "select prosrc from pg_proc where proname = 'traces_of_message_v1'"), /md5/);
        await assertServes('dropping');
        await end();
        await assertFinished('dropping', migrate.ended);
    });

    it('by two hosts at once outlasts a transaction that they both wait for', async (t) => {
        await copy('racing');
        const end = await openTransaction(t, 'racing', addTraces(1));
        const migrates = [startMigrate(t, 'racing'), startMigrate(t, 'racing')];
        await waitingFor('racing', '% index concurrently');
        await until(() => migrates.every((migrate) => / waits/.test(migrate.output())), 'both hosts wait');
        await end();
        await assertFinished('racing', ...migrates.map((migrate) => migrate.ended));
    });

    it('by a role that does not own the schema names the remedy, and leaves no index', async () => {
        await copy('restricted');
        await server.psql('create role broker login');
        await run(`${await buildRelease(WITH_MD5)}/build/bin/queenctl`, ['grant', 'broker'], { env: { QUEEN_DATABASE_URL: url('restricted') } });
        const { code, output } = await queenctl(`${url('restricted')}?user=broker`, ['migrate']);
        assert.equal(code, 1);
        assert.match(output, /queenctl migrate as its owner/);
        assert.equal(await sql('restricted', "select to_regclass('queen.message_traces_address')"), '');
    });

    it("from an empty database does not wait for another program's snapshot", async (t) => {
        await server.psql('create database fresh');
        await openTransaction(t, 'fresh', 'set transaction isolation level repeatable read');
        const migrate = startMigrate(t, 'fresh');
        await until(() => /files applied|concurrently|error/.test(migrate.output()), 'the end of migrate');
        assert.doesNotMatch(migrate.output(), /concurrently/);
        assert.equal((await migrate.ended).code, 0);
    });

    it("builds concurrently behind a transaction pooler, and leaves its sessions' settings alone", async (t) => {
        const pooler = await startPgBouncer(server, 'transaction', { default_pool_size: 1 });
        t.after(() => pooler.remove());
        await copy('pooled');
        const result = await queenctl(url('pooled', pooler), ['migrate']);
        await assertFinished('pooled', result);
        assert.match(result.output, /create index concurrently if not exists message_traces_address/);
        assert.equal(await psql(url('pooled', pooler), 'show lock_timeout'), '0');
    });

    it('from 0.7.0 builds the indexes before the step that locks all tables', async () => {
        await install('older', BEFORE_FLOWS);
        const result = await queenctl(url('older'), ['migrate']);
        await assertFinished('older', result);
        assert.match(result.output, /create index concurrently if not exists message_traces_address.*applied 0820/s);
    });
});
