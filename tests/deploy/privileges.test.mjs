// Who may call the functions that run as the schema's owner: in a new database, after an upgrade and after a restore.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { run, startInstance } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { buildRelease, RELEASES, skipUnlessBuilt } from '../lib/release.mjs';
import { sized } from '../lib/soak.mjs';
import { runScript } from './lib/script.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const [WITH_OLD_PUSH, BEFORE_UNIQUE, WITH_HOLE] = ['6ce9280', '535af11d', 'b02cbabf'];
const PUSHES = ['push', 'push_as', 'push_unique', 'push_unique_as'];
const skipFor = (...commits) => commits.map((commit) => skipUnlessBuilt(commit, 'the test of privileges')).find(Boolean);
const dir = scratchDirectory();
let server, instance, databases = 0;

const PRIVILEGES = `
    select distinct format('%s: %s %s %s', name, grantee::regrole, privilege_type, is_grantable) from (
        select oid::regprocedure::text, coalesce(proacl, acldefault('f', proowner)) from pg_proc where pronamespace = 'queen'::regnamespace
        union all select relname, coalesce(relacl, acldefault(case relkind when 'S' then 's' else 'r' end::"char", relowner)) from pg_class
            where relnamespace = 'queen'::regnamespace and relkind in ('r', 'S', 'v')
        union all select nspname, coalesce(nspacl, acldefault('n', nspowner)) from pg_namespace where nspname = 'queen'
        union all select 'default ' || defaclobjtype::text, defaclacl from pg_default_acl) as objects (name, acl), aclexplode(acl)
    order by 1`;

/* An empty database, or a copy of another. */
async function database(template = { name: 'template1' }) {
    const name = `d${++databases}`;
    await server.psql(`create database ${name} owner owner template ${template.name}`);
    const url = (user = 'owner') => databaseUrl([server], { user, database: name });
    const sql = (text, user = 'owner') => run('psql', ['-XqAt', '-v', 'ON_ERROR_STOP=1', '-d', url(user), '-c', text]);
    const rows = async (text) => (await sql(text)).split('\n').filter(Boolean);
    const script = (...args) => runScript(instance, 0, args, { QUEEN_DATABASE_URL: url() });
    return {
        name, url, sql,
        privileges: () => rows(PRIVILEGES),
        callable: (role) => rows(`select proname from pg_proc where pronamespace = 'queen'::regnamespace and prosecdef
            and has_function_privilege('${role}', oid, 'execute') order by 1`),
        released: async (commit, ...args) => run(`${await buildRelease(commit)}/build/bin/queenctl`, args, { env: { QUEEN_DATABASE_URL: url() } }),
        doctor: async () => (await queenctl(url(), ['doctor'], { QUEEN_RUN_DIR: dir })).output,
        async ctl(...args) {
            const { code, output } = await queenctl(url(), args);
            assert.equal(code, 0, output);
            return output;
        },
        /* Restores a backup into another database. With options, pg_dump makes the backup. */
        async restored(...options) {
            const archive = `${dir}/${name}.dump`, target = await database();
            if (options.length > 0) await run(`${server.bin}/pg_dump`, ['-Fc', ...options, '-f', archive, url()]);
            else script('backup', archive);
            return { ...target, output: runScript(instance, 0, ['restore', archive], { QUEEN_DATABASE_URL: target.url() }) };
        },
    };
}

const allow = (role, name) => `grant usage on schema queen to ${role}; grant execute on function queen.${name} to ${role};`;

/* Until the test ends, because it holds for every database. */
async function letWriterUseAllData(t) {
    await server.psql('grant pg_read_all_data, pg_write_all_data to writer');
    t.after(() => server.psql('revoke pg_read_all_data, pg_write_all_data from writer'));
}

/* Only the differences, because the lists are long. */
function assertSame(actual, expected) {
    const [has, wants] = [new Set(actual), new Set(expected)];
    assert.deepEqual({ extra: actual.filter((each) => !wants.has(each)), missing: expected.filter((each) => !has.has(each)) }, { extra: [], missing: [] });
}

before(async () => {
    server = await startPostgres();
    await server.psql(['owner', 'broker', 'shop', '"Back Office"', 'reader', 'by_hand', 'writer'].map((role) => `create role ${role} login;`).join(''));
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } });
    await instance.down();
});
after(async () => {
    await instance?.stop();
    await server?.remove();
    fs.rmSync(dir, { recursive: true });
});

for (const granted of [false, true]) {
    describe(`${granted ? 'with' : 'without'} queenctl grant`, () => {
        let fresh, expected;
        before(async () => {
            fresh = await database();
            await fresh.ctl('migrate');
            if (granted) await fresh.ctl('grant', 'broker');
            expected = await fresh.privileges();
        });

        it('a new database lets PUBLIC call no security definer function', async () => {
            assert.deepEqual(await fresh.callable('public'), []);
            assert.deepEqual(await fresh.callable('broker'), granted ? await fresh.callable('owner') : []);
            assert.match(await fresh.doctor(), /ok.* public functions: /);
        });

        it('a restore has the same privileges', async () => assertSame(await (await fresh.restored()).privileges(), expected));

        // The quick form has the longest and the shortest upgrade, and with a grant also the way through the hole.
        const quick = granted ? [[RELEASES[1]], [RELEASES.at(-1)], [BEFORE_UNIQUE, WITH_HOLE]] : [[RELEASES[0]], [RELEASES.at(-1)]];
        for (const commits of sized(quick, [...RELEASES.map((commit) => [commit]), [BEFORE_UNIQUE, WITH_HOLE]])) {
            it(`an upgrade from ${commits.join(' through ')} has the same privileges`, { skip: skipFor(...commits) }, async () => {
                const db = await database(), hasGrant = commits[0] !== RELEASES[0];
                await db.released(commits[0], 'migrate');
                if (granted && hasGrant) await db.released(commits[0], 'grant', 'broker');
                for (const commit of commits.slice(1)) await db.released(commit, 'migrate');
                await db.ctl('migrate');
                if (granted && !hasGrant) await db.ctl('grant', 'broker');
                assertSame(await db.privileges(), expected);
            });
        }
    });
}

describe(`a database that ${WITH_HOLE} has left open`, { skip: skipFor(BEFORE_UNIQUE, WITH_HOLE) }, () => {
    let older, open;
    before(async () => {
        older = await database();
        await older.released(BEFORE_UNIQUE, 'migrate');
        await older.released(BEFORE_UNIQUE, 'grant', 'broker');
        await older.sql(`${allow('shop', 'push')} ${allow('"Back Office"', 'push_as')} grant usage on schema queen to reader`);
        open = await database(older);
        await open.released(WITH_HOLE, 'migrate');
    });

    async function assertRepaired(db, output) {
        assert.deepEqual(await Promise.all(['public', 'reader', 'shop', 'Back Office'].map(db.callable)),
            [[], [], ['push', 'push_unique'], ['push_as', 'push_unique_as']]);
        assert.match(output, /PUBLIC to call queen.push_unique, and granted it to shop\. .*grant execute on function queen.push_unique to ROLE/);
        assert.match(output, /PUBLIC to call queen.push_unique_as, and granted it to \\?"Back Office/);
        await db.sql("insert into queen.queues (name, lease_scope) values ('jobs', 'message')");
        await db.sql("select queen.push_unique('jobs', 'k', '1'::json)", 'shop');
        await assert.rejects(db.sql("select queen.push_unique_as(gen_random_uuid(), 'q', 'k', '1'::json)", 'shop'), /permission denied/);
    }

    it('is reported by doctor, until the statements of the changelog have run', async () => {
        const db = await database(open);
        assert.match(await db.doctor(), /warning.* public functions: .*queen.push_unique_as.*revoke execute on function/);
        await db.sql(blocksOf('docs/changelog.md').find(({ text }) => text.startsWith('revoke')).text);
        await db.released(WITH_HOLE, 'migrate');
        assert.match(await db.doctor(), /ok.* public functions: /);
        assert.doesNotMatch(await db.ctl('migrate'), /revoked/);
        assert.deepEqual(await Promise.all(['shop', 'Back Office'].map(db.callable)), [['push', 'push_unique'], ['push_as']]);
    });

    it('is repaired once, and later grants stay through upgrades and restores', async () => {
        const db = await database(open);
        await assertRepaired(db, await db.ctl('migrate'));
        await db.sql('grant execute on function queen.push_unique_as to public; revoke execute on function queen.push_unique from shop');
        const chosen = await db.privileges();
        for (const each of [db, await db.restored()]) {
            await each.sql("update queen.function_files set checksum = 'old'");
            assert.doesNotMatch(await each.ctl('migrate'), /revoked/);
            assertSame(await each.privileges(), chosen);
        }
    });

    it('is repaired when its backup is restored', async () => {
        const db = await open.restored();
        await assertRepaired(db, db.output);
    });

    it('is not said to be repaired by a migration that fails', async () => {
        const db = await database(open);
        await db.sql('alter table queen.schema_migrations add check (number <> 540)');
        const { code, output } = await queenctl(db.url(), ['migrate']);
        assert.equal(code, 1, output);
        assert.doesNotMatch(output, /revoked/);
    });

    it('keeps push_unique for PUBLIC if the operator has granted it push', async () => {
        const db = await database(open);
        await db.sql('grant execute on function queen.push to public');
        await db.ctl('migrate');
        assert.deepEqual(await db.callable('public'), ['push', 'push_unique']);
    });

    for (const moved of [false, true]) {
        it(`keeps the broker working under a role that was set up without queenctl grant${moved ? ', after a dump without privileges' : ''}`, async (t) => {
            await letWriterUseAllData(t);
            const db = await database(moved ? undefined : open), archive = `${dir}/moved.dump`;
            if (moved) {
                await run(`${server.bin}/pg_dump`, ['-Fc', '--no-acl', '-f', archive, (await database(open)).url()]);
                await run(`${server.bin}/pg_restore`, ['-d', db.url(), archive]);
            }
            await db.sql('grant usage on schema queen to by_hand; grant all on all tables in schema queen to by_hand; grant all on all sequences in schema queen to by_hand');
            await db.ctl('migrate');
            for (const role of ['by_hand', 'writer']) {
                assert.deepEqual(await db.callable(role), ['safe_time_mark_raise_v1', 'sequences_repair_v1']);
                await db.sql(`select queen.configure_v2('${role}', '{"queue": "${role}", "options": {"profile": "jobs"}}', false);
                    select queen.queue_changes_confirm_v1(queen.queue_changes_pending_v1('{${role}}'));
                    select queen.queue_delete_v2('${role}', null, null, null, p_force => false)`, role);
            }
            const tables = (condition) => db.sql(`select distinct relname from pg_class, unnest('{select,insert,update,delete}'::text[]) as privilege
                where relnamespace = 'queen'::regnamespace and relkind = 'r' and ${condition}`);
            assert.equal(await tables("not has_table_privilege('by_hand', oid, privilege)"), '');
            assert.equal(await tables("has_table_privilege('reader', oid, privilege)"), '');
        });
    }

    it('gives no role a new function if that release is skipped', async () => {
        const db = await database(older);
        await db.ctl('migrate');
        assert.deepEqual(await Promise.all(['public', 'shop', 'Back Office'].map(db.callable)), [[], ['push'], ['push_as']]);
    });
});

describe("an operator's grant to PUBLIC stays", { skip: skipFor(WITH_OLD_PUSH, WITH_HOLE) }, () => {
    for (const [commit, name] of [[WITH_OLD_PUSH, 'push'], [WITH_HOLE, 'push_unique_as']]) {
        it(`on ${name} of ${commit}, and on the operator's own function`, async () => {
            const db = await database();
            await db.released(commit, 'migrate');
            await db.sql(`${allow('public', name)} create function queen.wrapper() returns int security definer return 1`);
            await db.ctl('migrate');
            assert.deepEqual(await db.callable('public'), [name, 'wrapper']);
        });
    }
});

describe('a current database', () => {
    let current;
    before(async () => {
        current = await database();
        await current.ctl('migrate');
        await current.ctl('grant', 'broker');
    });

    const PARAMETERS = 'tenant uuid, queue text, unique_key text, payload anycompatible, transaction_id text, delay_seconds float8, deliver_at timestamptz';
    for (const [what, old] of Object.entries({
        'other parameters': '(other point) returns uuid security definer',
        'another result': `(${PARAMETERS}) returns int security definer`,
        "its caller's rights": `(${PARAMETERS}) returns uuid`,
    })) {
        it(`closes a function that had ${what}`, async () => {
            const db = await database(current);
            await db.sql(`drop function queen.push_unique_as; create function queen.push_unique_as${old} language plpgsql as 'begin return null; end';
                update queen.function_files set checksum = 'old' where name = 'push_unique_as.sql'`);
            await db.ctl('migrate');
            assertSame(await db.privileges(), await current.privileges());
        });
    }

    it('closes a function that a migration creates', async () => {
        const db = await database(current);
        // The trigger makes it within the transaction of the migration.
        await db.sql(`create function public.make() returns trigger language plpgsql
                as 'begin create or replace function queen.made() returns int security definer return 1; return new; end';
            create trigger make before insert on queen.schema_migrations for each row execute function public.make();
            delete from queen.schema_migrations where number = 510`);
        await db.ctl('migrate');
        assert.deepEqual([await db.callable('public'), (await db.callable('broker')).includes('made')], [[], true]);
    });

    it('is closed again by the statement that doctor prints', async () => {
        const db = await database(current);
        await db.sql('grant execute on function queen.push_as to public');
        await db.sql((await db.doctor()).match(/revoke execute on function .* from public/)[0]);
        assert.deepEqual(await db.callable('public'), []);
    });

    it('is closed after the restore of a dump without privileges', async () => {
        const db = await current.restored('--no-acl');
        assert.deepEqual(await db.callable('public'), []);
        for (const name of PUSHES) assert.match(db.output, new RegExp(`without its privileges.*grant execute on function queen.${name} to ROLE`));
    });

    it('lets a host start under a role that was set up by hand, unless a sequence is behind', async (t) => {
        await letWriterUseAllData(t);
        const db = await database(current), start = () => queenctl(db.url('writer'), ['migrate']);
        const { code, output } = await start();
        assert.equal(code, 0, output);
        assert.match(output, /queenctl grant writer/);
        await db.sql("select queen.push('q', 'p', '1'::json) from generate_series(1, 3)");
        await db.sql("insert into queen.queues (name) values ('q'); select setval('queen.outbox_id_seq', 1)");
        const refusal = await start();
        assert.equal(refusal.code, 1, refusal.output);
        assert.match(refusal.output, /outbox_id_seq.*queenctl migrate as/);
    });
});
