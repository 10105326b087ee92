// An application's tables in the private cluster: backup and restore name them, and import carries
// them. Each test goes on from the state that the one before has left.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { Queen } from '../lib/queen.mjs';
import { runScript } from './lib/script.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory();
const instance = await startInstance({ workers: 1, migrated: true, env: { QUEEN_DATABASE_URL: '' } });
const queen = new Queen(instance);
const cluster = `${instance.runDir}/postgres`;
const ROW_LIKE_SQL = 'CREATE ROLE queen;';
let dump;

/** @param {string} input @param {number} code @param {RegExp} pattern */
function assertImport(input, code, pattern) {
    const options = { env: instance.env, input, encoding: 'utf8' };
    const { status, stdout, stderr } = spawnSync(`${checkout}/deploy/queen.sh`, ['import'], options);
    assert.equal(status, code, stdout + stderr);
    assert.match(stdout + stderr, pattern);
}

before(async () => {
    await instance.psql(`create role shop;
        create table public.orders as select '${ROW_LIKE_SQL}'::text;
        alter table public.orders owner to shop`);
    await instance.psql('create database reports');
    await queen.push('mail', ['kept']);
    await instance.queenctl('pg', 'pg_dumpall', `--file=${cluster}/all.sql`);
    dump = fs.readFileSync(`${cluster}/all.sql`, 'utf8');
    await run('pg_dump', ['-h', cluster, '-U', 'queen', '-Fc', '-f', `${dir}/whole.dump`]);
    await run('pg_basebackup', ['-h', cluster, '-U', 'queen', '-c', 'fast', '-N', '-D', `${dir}/base`]);
});
after(async () => {
    queen.close();
    await instance.stop();
    fs.rmSync(dir, { recursive: true });
});

it('a backup names the first 100 tables that it omits, and the databases', async () => {
    const many = Array.from({ length: 101 }, (_, i) => `create table shop.t${i} ();`);
    await instance.psql(`create schema shop; create table shop."a\x1b[2J" (); ${many.join('')}`);
    const output = runScript(instance, 0, ['backup', `${dir}/queen.dump`]);
    assert.match(output, /omits these tables: public\.orders, shop\."a\?\[2J", .* and 3 more$/m);
    assert.match(output, /omits these databases: reports$/m);
});

it('a restore names the tables that it omits, and those that it leaves alone', async () => {
    await instance.down();
    const output = runScript(instance, 0, ['restore', `${dir}/whole.dump`]);
    assert.match(output, /omits these tables of the backup: public\.orders$/m);
    assert.match(output, /stay as they were: public\.orders, shop/);
});

it('a restore names what it omits of a base backup', () => {
    const output = runScript(instance, 0, ['restore', `${dir}/base`], { PGPORT: '5433' });
    assert.match(output, /omits these tables of the backup: public\.orders$/m);
    assert.match(output, /omits these databases of the backup: reports$/m);
});

it('an import replaces no cluster', () => {
    assertImport(dump, 1, /there is a cluster already/);
});

it('a failed import leaves no cluster', () => {
    fs.rmSync(`${cluster}/data`, { recursive: true });
    assertImport('', 1, /not the complete output/);
    assertImport(dump.slice(0, dump.indexOf('\nCOPY ')), 1, /not the complete output/);
    assertImport(`select 1 / 0;\n${dump}`, 1, /division by zero.*nothing was imported/s);
    assert.ok(!fs.existsSync(`${cluster}/data`));
});

it('an import carries messages, tables, owners and databases', async () => {
    assertImport(dump, 0, /^imported/m);
    await instance.up();
    await queen.take('mail', ['kept']);
    const found = await instance.psql(`select orders.*, tableowner, datname
        from public.orders, pg_tables, pg_database
        where tablename = 'orders' and datname = 'reports'`);
    assert.equal(found, `${ROW_LIKE_SQL}|shop|reports`);
});
