// A migration beside other sessions: calls that take its tables in any order, transactions that stay open, and its own freeze.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { run, signal } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { until } from '../../lib/queen.mjs';
import { startQueenctl } from '../../lib/queenctl.mjs';
import { buildRelease, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '6ce9280';
const OWN_CALLER = 'queen-pop r999999 host'; // one that the new schema serves
// A try is so brief that a session for each look could miss them all.
const AWAIT_NEXT_TRY = `set statement_timeout = '120s'; do $$ begin
    while not exists (select from pg_locks join pg_database d on d.oid = database where d.datname = current_database() and not granted) loop
        perform pg_sleep(0.05); -- the pace of the looks
    end loop; end $$`;

describe(`a busy database of ${RELEASE}`, { skip: skipUnlessBuilt(RELEASE, 'the test of a busy upgrade'), concurrency: true }, () => {
    let server;
    const url = (user, database) => databaseUrl([server], { user, database });

    before(async () => {
        const tree = await buildRelease(RELEASE);
        server = await startPostgres();
        await server.psql('create role owner login; create role reader login in role pg_read_all_data');
        await server.psql('create database released owner owner');
        await run(`${tree}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: url('owner', 'released') } });
    }, { timeout: 600000 });

    after(() => server?.remove());

    /* A copy of the released database, with its sessions. */
    async function database(t, name) {
        await server.psql(`create database ${name} template released owner owner`);
        const sql = (text) => server.psql(text, { database: name });
        const count = async (where) => Number(await sql(`select count(*) from pg_stat_activity where datname = '${name}' and ${where}`));

        function session(application, role, input) {
            const psql = spawn('psql', ['-Xq', '-d', url(role, name)], { env: { ...process.env, PGAPPNAME: application }, stdio: ['pipe', 'ignore', 'pipe'] });
            t.after(() => psql.kill());
            let errors = '';
            psql.stderr.on('data', (text) => (errors += text));
            psql.stdin.on('error', () => {});
            psql.stdin.write(input);
            return { send: (text) => psql.stdin.write(text), errors: () => errors };
        }

        /* A transaction that stays open after its statement. */
        async function open(application, statement) {
            const opened = session(application, 'owner', `begin; ${statement}; select 'open';\n`);
            await until(() => count(`application_name = '${application}' and state = 'idle in transaction' and query ~ 'open'`), `${application} is open`);
            return opened;
        }

        function migrate() {
            const started = startQueenctl(url('owner', name), ['migrate']);
            t.after(() => started.child.kill('SIGKILL'));
            return started;
        }

        async function assertEnds(migration) {
            await until(() => migration.child.exitCode !== null, () => `the migration ends:\n${migration.output()}`, 120000);
            const { code, output } = await migration.ended;
            assert.equal(code, 0, output);
        }

        return { sql, count, session, open, migrate, assertEnds };
    }

    /* Sessions that read one table and then another, in one transaction after the other, whatever fails. */
    async function assertMigrates(t, name, application, role, orders) {
        const db = await database(t, name);
        const callers = orders.map(([first, second]) =>
            db.session(application, role, `begin; select from queen.${first}; select pg_sleep(0.1); select from queen.${second}; commit;\n`.repeat(2000))); // the callers overlap
        await until(async () => await db.count(`application_name = '${application}'`) === orders.length, 'the callers');
        await db.assertEnds(db.migrate());
        return callers.map((caller) => caller.errors()).join('');
    }

    const OPPOSITE = [['log_groups', 'queues'], ['log_walks', 'queues'], ['queues', 'log_groups'], ['queues', 'log_walks']];

    it("is migrated although Queen's calls take its tables in opposite orders", async (t) => {
        assert.match(await assertMigrates(t, 'own', OWN_CALLER, 'owner', OPPOSITE), /canceling statement due to user request/);
    });

    it('is migrated by a role that may not cancel the calls', (t) => assertMigrates(t, 'unprivileged', OWN_CALLER, 'reader', OPPOSITE.slice(0, 2)));

    it("cancels no other program's statement", async (t) => {
        assert.doesNotMatch(await assertMigrates(t, 'others', 'queen-report-tool', 'owner', OPPOSITE.slice(0, 2)), /canceling/);
    });

    for (const [name, statement] of Object.entries({
        pg_dump: 'lock table queen.queues, queen.log_catalog, queen.retention_history in access share mode',
        shop: "select queen.push('orders', 'p', '1')",
    })) {
        it(`lets calls pass while ${name} is open, and names it`, async (t) => {
            const db = await database(t, name);
            const blocker = await db.open(name, statement);
            const pid = await db.sql(`select pid from pg_stat_activity where application_name = '${name}'`);
            const migration = db.migrate();
            await until(() => migration.output().includes(`session ${pid} (${name}, role owner, from 127.0.0.1, open for `), () => `a warning in:\n${migration.output()}`);
            await db.sql(AWAIT_NEXT_TRY);
            await db.sql("set lock_timeout = '30s'; select from queen.queues, queen.log_consumers, queen.retention_history");
            blocker.send('select from queen.log_consumers; commit;\n');
            await db.assertEnds(migration);
            assert.equal(blocker.errors(), '');
        });
    }

    it('loses its locks when it freezes, and can be run again', async (t) => {
        const db = await database(t, 'frozen');
        await db.sql(`create function public.gate() returns trigger language plpgsql
                as 'begin set local lock_timeout = 0; perform pg_advisory_xact_lock_shared(1); return new; end';
            create trigger gate before insert on queen.schema_migrations for each row when (new.number = 431) execute function public.gate()`);
        const gate = await db.open('gate', 'select pg_advisory_xact_lock(1)');
        const migration = db.migrate();
        await until(() => db.count("application_name = 'queenctl' and wait_event = 'advisory'"), 'the migration holds its tables');
        signal([migration.child.pid], 'SIGSTOP');
        gate.send('commit;\n');
        await db.sql("set lock_timeout = '45s'; select from queen.queues");
        signal([migration.child.pid], 'SIGCONT');
        assert.equal((await migration.ended).code, 1);
        await db.assertEnds(db.migrate());
    });
});
