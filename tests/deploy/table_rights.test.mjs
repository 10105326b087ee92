// What an upgrade gives a role that was set up without queenctl grant.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { buildRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const [BEFORE_WIDE_GRANTS, WITH_WIDE_GRANTS] = ['0d308695', '6036d3ea'], LAST_WITH_GRANT = 700;
const RIGHTS = { 'Only Adds': 'insert', appender: 'insert, select', by_hand: 'delete, insert, select, update' };
const skip = skipUnlessBuilt(BEFORE_WIDE_GRANTS, 'the test of rights on tables');
const skipWidened = skip || skipUnlessBuilt(WITH_WIDE_GRANTS, 'the test of wide grants');
const dir = scratchDirectory();
let server;

const url = (database) => databaseUrl([server], { user: 'owner', database });
const sql = async (database, text) => (await run('psql', ['-XqAt', '-v', 'ON_ERROR_STOP=1', '-d', url(database), '-c', text])).trim();
const migrateTo = async (commit, database) => run(`${await buildRelease(commit)}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: url(database) } });
const findings = async (database) => (await queenctl(url(database), ['doctor'], { QUEEN_RUN_DIR: dir })).output.match(/warning.* table rights: .*/g) ?? [];

/* Each role has the same rights on all tables. */
async function assertUnchanged(database) {
    for (const [role, rights] of Object.entries({ ...RIGHTS, stranger: '' })) {
        assert.equal(await sql(database, `select distinct array_to_string(array(
                select p from unnest('{delete,insert,select,truncate,update}'::text[]) as p where has_table_privilege('${role}', c.oid, p)), ', ')
            from pg_class c where relnamespace = 'queen'::regnamespace and relkind = 'r'`), rights, role);
    }
}

before(async () => {
    if (skip) return;
    server = await startPostgres();
    await server.psql(['owner', 'stranger', ...Object.keys(RIGHTS)].map((role) => `create role "${role}" login;`).join(''));
    await server.psql('create database direct owner owner');
    await migrateTo(BEFORE_WIDE_GRANTS, 'direct');
    for (const [role, rights] of Object.entries(RIGHTS)) await sql('direct', `grant ${rights} on all tables in schema queen to "${role}"`);
    await sql('direct', 'grant usage on all sequences in schema queen to by_hand');
    await server.psql('create database widened owner owner template direct');
});
after(async () => {
    await server?.remove();
    fs.rmSync(dir, { recursive: true });
});

it('a new migration leaves grants to queenctl migrate', () => {
    const folder = `${checkout}/sql/migrations`;
    const grants = (name) => /\bgrant\b/i.test(fs.readFileSync(`${folder}/${name}`, 'utf8').replace(/--.*/g, ''));
    assert.equal(parseInt(fs.readdirSync(folder).filter((name) => name.endsWith('.sql') && grants(name)).sort().at(-1), 10), LAST_WITH_GRANT);
});

it('an upgrade copies each right by itself to new tables and sequences', { skip }, async () => {
    // The trigger stands for a future migration.
    await sql('direct', `create function queen.make() returns trigger language plpgsql as 'begin create table queen.made (id serial); return new; end';
        create trigger make before insert on queen.schema_migrations for each row when (new.number = ${LAST_WITH_GRANT}) execute function queen.make()`);
    const { code, output } = await queenctl(url('direct'), ['migrate']);
    assert.equal(code, 0, output);
    await assertUnchanged('direct');
    assert.equal(await sql('direct', "select relacl from pg_class where relname = 'made_id_seq'"), '{owner=rwU/owner,by_hand=U/owner}');
    assert.deepEqual(await findings('direct'), []);
});

it('doctor names the roles that 0.8.0 has given too much, and its statements take that back', { skip: skipWidened }, async () => {
    await migrateTo(WITH_WIDE_GRANTS, 'widened');
    assert.equal((await queenctl(url('widened'), ['migrate'])).code, 0);
    const found = await findings('widened');
    assert.deepEqual(found.map((line) => line.match(/role (.*?) may/)[1]), ['"Only Adds"', 'appender']);
    for (const line of found) await sql('widened', line.match(/revoke .*/)[0]);
    await assertUnchanged('widened');
    assert.deepEqual(await findings('widened'), []);
});
