// queen backup and queen restore, on the private cluster and on a server where Queen's role owns only its database.
// Each test goes on from the state that the one before has left.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { caughtUp, copies, placeOf } from '../lib/readers.mjs';
import { buildRelease, importRelease, RELEASES, skipUnlessBuilt, skipWithout } from '../lib/release.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), archive = `${dir}/queen.dump`;
let instance, queen, server, own;

/* Starts the script. Its `ended` resolves to the exit code; `output` has all that it has printed. */
function start(args, env) {
    const child = spawn(`${checkout}/deploy/queen.sh`, args, { env: { ...instance.env, ...env }, cwd: dir });
    child.output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => { child.output += text; });
    child.ended = once(child, 'close').then(([code]) => code);
    return child;
}

async function expect(code, pattern, args, env) {
    const child = start(args, env);
    assert.equal(await child.ended, code, child.output);
    assert.match(child.output, pattern);
}

/* Newer versions of pg_dump append a second table of contents to their stdout, which pg_restore never reads. */
function cutInData(dump) {
    const firstEntry = 'SET client_encoding';
    const secondTable = dump.indexOf(firstEntry, dump.indexOf(firstEntry) + 1);
    return dump.subarray(0, (secondTable < 0 ? dump.length : secondTable) - 200);
}

const sql = (text) => server.psql(text, { database: 'shop' });
const state = () => sql(`select string_agg(nspname, ' ' order by nspname), (select string_agg(name, ' ' order by name) from queen.queues)
    from pg_namespace where nspname ~ '^queen'`);
const restoreOwn = (code, pattern, file = archive) => expect(code, pattern, ['restore', file], own);

before(async () => {
    [instance, server] = await Promise.all([startInstance({ workers: 1 }), startPostgres()]);
    queen = new Queen(instance);
    await server.psql("create role owner login password 'secret'; create role shop; create role late");
    await server.psql('create database shop owner owner');
    await sql('create table public.orders as select 7 as id');
    fs.writeFileSync(`${server.data}/pg_hba.conf`, 'host all owner 127.0.0.1/32 scram-sha-256\nhost all all 127.0.0.1/32 trust\n');
    await server.ctl('reload');
    own = { QUEEN_DATABASE_URL: databaseUrl([server], { user: 'owner:secret', database: 'shop' }) };
});
after(async () => {
    queen?.close();
    await Promise.all([instance?.stop(), server?.remove()]);
    fs.rmSync(dir, { recursive: true });
});

describe('the private cluster', () => {
    it('a backup replaces the last one only when it is whole', async () => {
        await instance.psql('create role shop; create role gone; grant usage on schema queen to shop, gone; grant execute on function queen.push to shop');
        await expect(0, /backed up/, ['backup', 'queen.dump']);
        await queen.push('orders', ['saved']);
        fs.writeFileSync(`${archive}.killed.partial`, '');
        await expect(0, /backed up/, ['backup', archive]);
        const whole = fs.readFileSync(archive);
        await expect(1, /no matching schemas.*was not changed/s, ['backup', archive], own);
        await expect(1, /not a regular file/, ['backup', dir]);
        assert.deepEqual([fs.readdirSync(dir), fs.statSync(archive).mode & 0o777, fs.readFileSync(archive)], [['queen.dump'], 0o600, whole]);
    });

    it('a restore waits for the stop, brings back the backup, and keeps the spool', async () => {
        await (await queen.take('orders', ['saved'])).complete();
        await queen.push('orders', ['later']);
        await queen.post('/api/v1/system/maintenance', { enabled: true });
        assert.equal((await queen.pushItems([{ queue: 'spooled', transactionId: 'a', payload: 1 }])).json[0].status, 'buffered');
        await expect(1, /Queen is running.*make down/, ['restore', archive]);
        await instance.down();
        await expect(0, /spool has pushes.*restored/s, ['restore', archive]);
        await instance.up();
        await queen.take('spooled', ['a'], {}, { waitMs: 20000 });
        await queen.push('orders', ['later']);
        await queen.take('orders', ['saved', 'later'], { batch: 10 });
    });

    it("a restore brings back a reading queue's place together with its copies", async () => {
        const place = (action) => queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf('reader'))}/queues/events/${action}`, {});
        await queen.push('events', ['earlier']);
        await queen.configure('reader', { from: 'events', dedupWindowSeconds: 0 });
        await queen.push('events', ['copied']);
        await caughtUp(queen, 'events', 'reader');
        await place('pause');
        await queen.push('events', ['waiting']);
        await expect(0, /backed up/, ['backup', archive]);
        await place('resume');
        await queen.push('events', ['unsaved']);
        await caughtUp(queen, 'events', 'reader');
        await instance.down();
        await expect(0, /restored/, ['restore', archive]);
        await instance.up();
        await place('resume');
        await queen.push('events', ['new']);
        assert.deepEqual((await copies(queen, 'reader', 'events')).map(({ transactionId }) => transactionId), ['copied', 'waiting', 'new']);
        assert.deepEqual([(await queen.delete('events')).status, (await queen.delete('reader')).status, (await queen.delete('events')).status], [409, 200, 200]);
    });
});

describe('a base backup', () => {
    it('is restored and kept, also if it lies in the run directory', async () => {
        const socket = await instance.psql('show unix_socket_directories'), base = `${socket}/../base`;
        await run('pg_basebackup', ['-h', socket, '-U', 'queen', '--checkpoint=fast', '--no-sync', '-D', base]);
        await run('chown', ['-R', `--reference=${socket}`, base]);
        await queen.push('unsaved', ['a']);
        await instance.down();
        await expect(0, /restored/, ['restore', base]);
        assert.ok(fs.existsSync(`${base}/PG_VERSION`));
    });
});

describe("a server of the operator's own", () => {
    it('moves a stopped private cluster to another server, with the grants of the roles that it has', async () => {
        await expect(0, /backed up/, ['backup', archive]);
        await restoreOwn(0, /role "gone" does not exist/);
        assert.equal(await state(), 'queen|orders spooled');
        assert.equal(await sql(`select bool_or(has_function_privilege('shop', oid, 'execute')) from pg_proc
            where proname in ('push', 'push_as') group by proname order by proname`), 't\nf');
    });

    it("a superuser's restore keeps the owner and the other schemas, and names a role that loses its access", async () => {
        await sql("grant usage on schema queen to late; update queen.queues set name = 'newer' where name = 'spooled'");
        await expect(0, /no grants for role late/, ['restore', archive], { QUEEN_DATABASE_URL: databaseUrl([server], { database: 'shop' }) });
        assert.equal(await state(), 'queen|orders spooled');
        assert.equal(await sql("select distinct tableowner, id from pg_tables, public.orders where schemaname = 'queen'"), 'owner|7');
    });
});

describe('a command that cannot succeed', () => {
    it('a damaged backup, or one of a newer release, changes nothing', async () => {
        await sql("insert into queen.schema_migrations values (999999, 'future.sql', '')");
        await expect(0, /backed up/, ['backup', 'newer.dump'], own);
        await sql("delete from queen.schema_migrations where number = 999999; update queen.queues set name = 'current' where name = 'spooled'");
        fs.writeFileSync(`${dir}/cut.dump`, cutInData(fs.readFileSync(archive)));
        fs.writeFileSync(`${dir}/text`, 'select 1;');
        await restoreOwn(1, /newer release.*as it was/s, 'newer.dump');
        await restoreOwn(1, /end of file.*as it was/s, 'cut.dump');
        await restoreOwn(1, /not a backup of Queen/, 'text');
        assert.equal(await state(), 'queen|current orders');
    });

    it("refuses a pooler, whose other clients would get pg_dump's settings", async (t) => {
        const pooler = await startPgBouncer(server, 'transaction');
        t.after(() => pooler.remove());
        await expect(1, /is a pooler.*QUEEN_DATABASE_URL/, ['backup', archive], { QUEEN_DATABASE_URL: databaseUrl([pooler], { database: 'shop' }) });
    });

    it('refuses while another host is connected, or a view would be dropped', async (t) => {
        await sql('create view public.names as select name from queen.queues');
        await restoreOwn(1, /other objects depend.*view (public.)?names/);
        await sql('drop view public.names');
        const other = await startInstance({ workers: 1, env: own });
        t.after(() => other.stop());
        await restoreOwn(1, /stop it on every host.*127\.0\.0\.1/);
        assert.equal(await state(), 'queen|current orders');
    });
});

describe('an interrupted restore', () => {
    it('a restore shows its progress, and changes nothing when it is interrupted or killed', async (t) => {
        await sql(`create function public.stall() returns event_trigger language plpgsql as 'begin perform pg_sleep(600); end'; -- until the restore is ended
            create event trigger stall on ddl_command_start when tag in ('create index') execute function public.stall()`);
        t.after(() => sql('drop event trigger stall'));
        const stalled = (count) => until(async () => await sql("select count(*) from pg_stat_activity where query ~ '^CREATE.* INDEX'") === count, `${count} stalled`);
        for (const signal of ['SIGINT', 'SIGKILL']) {
            const child = start(['restore', archive], own);
            await stalled('1');
            if (signal === 'SIGINT') await until(() => /of \d+ MB read/.test(child.output), 'a report');
            child.kill(signal);
            await stalled('0');
            await child.ended;
            if (signal === 'SIGINT') assert.match(child.output, /nothing was restored/);
            assert.equal(await state(), 'queen|current orders');
        }
    });
});

describe('a restore that fails its verification', () => {
    it('keeps what an application has pushed meanwhile, but no push of the backup', async (t) => {
        const push = (id) => sql(`select queen.push('orders', 'p', '1'::jsonb, '${id}')`);
        assert.equal((await queenctl(own.QUEEN_DATABASE_URL, ['migrate'])).code, 0);
        await push('saved');
        await sql("delete from queen.function_files where name like '%push.sql'");
        await expect(0, /backed up/, ['backup', 'outdated.dump'], own);
        await sql(`delete from queen.outbox;
            create function public.stall_migrate() returns event_trigger language plpgsql as $$ begin
                if current_setting('application_name') not like 'queenctl%' then return; end if;
                while not exists (select from queen.outbox where transaction_id = 'during') loop perform pg_sleep(0.05); end loop; -- the pace of the looks
                raise 'no room';
            end $$;
            create event trigger stall_migrate on ddl_command_start when tag in ('create function') execute function public.stall_migrate()`);
        t.after(() => sql('drop event trigger stall_migrate'));
        await Promise.all([push('before'), instance.down()]);
        const child = start(['restore', 'outdated.dump'], own);
        await until(() => /verifying|as it was/.test(child.output), 'the verification');
        await push('during');
        assert.equal(await child.ended, 1, child.output);
        assert.match(child.output, /no room.*as it was/s);
        assert.equal(await sql("select string_agg(transaction_id, ' ' order by id) from queen.outbox"), 'before during');
    });
});

describe('an old backup', () => {
    it("migrates the first release's dump of a whole database", { skip: skipUnlessBuilt(RELEASES[0], 'the restore of an old backup') }, async () => {
        const old = databaseUrl([server]), migrations = 'select count(*) from queen.schema_migrations';
        await run(`${await buildRelease(RELEASES[0])}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: old } });
        await server.psql("insert into queen.queues (name) values ('old'); create table public.orders as select 1 as id");
        await run('pg_dump', ['-Fc', '-f', `${dir}/old.dump`, old]);
        const current = await sql(migrations);
        await restoreOwn(0, /restored/, 'old.dump');
        assert.deepEqual([await state(), await sql(migrations), await sql('table public.orders')], ['queen|old', current, '7']);
    });
});

describe('a checkout that still runs an earlier release', () => {
    it('is backed up before its upgrade', { skip: skipWithout(RELEASES.at(-1), 'the backup of an earlier release') }, async (t) => {
        const old = await (await importRelease(RELEASES.at(-1))).startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '' } });
        t.after(() => old.stop());
        await expect(0, /backed up/, ['backup', 'running.dump'], { QUEEN_RUN_DIR: old.runDir });
    });
});
