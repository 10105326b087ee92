// queen backup and queen restore between PostgreSQL 14 and 18, whose tools are found only on PATH.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { runScript } from '../deploy/lib/script.mjs';
import { scratchDirectory } from '../deploy/lib/setup.mjs';
import { run, startInstance } from '../lib/instance.mjs';
import { databaseUrl, postgresBin, startPostgres } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';

const newerBin = process.env.QUEEN_TEST_NEWER_POSTGRES, withNewerTools = { PATH: `${newerBin}:${process.env.PATH}` };
const olderBin = process.env.QUEEN_TEST_OLDER_POSTGRES, withAllTools = { PATH: `${olderBin}:${withNewerTools.PATH}` };
const dir = scratchDirectory(), ROW = 'SET transaction_timeout = 0;';
let older, newer;

/** @typedef {Awaited<ReturnType<typeof prepareHost>>} Host */

/** A stopped instance on a server of its own, with one message. @param {string} bin @param {string} id */
async function prepareHost(bin, id) {
    const server = await startPostgres({}, bin), url = databaseUrl([server]);
    const instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } }), queen = new Queen(instance);
    await queen.push('orders', [id]);
    await server.psql(`create role app; create table queen.notes as select '${ROW}' as note`);
    await instance.queenctl('grant', 'app');
    await instance.down();
    return { server, url, instance, queen };
}

/** @param {Host} host @param {NodeJS.ProcessEnv} [env] */
const doctor = async ({ url }, env) => (await queenctl(url, ['doctor'], { QUEEN_RUN_DIR: dir, ...env })).output;

/** @param {Host} host @param {string} file @param {string} id @param {NodeJS.ProcessEnv} [env] */
async function assertRestores({ server, instance, queen }, file, id, env) {
    const output = runScript(instance, 0, ['restore', `${dir}/${file}`], env);
    assert.equal(await server.psql('table queen.notes'), ROW);
    await instance.up();
    await (await queen.take('orders', [id])).complete();
    await instance.down();
    return output;
}

before(async () => {
    older = await prepareHost(olderBin, 'older');
    newer = await prepareHost(newerBin, 'newer');
});
after(async () => {
    for (const host of [older, newer].filter(Boolean)) {
        host.queen.close();
        await host.instance.stop();
        await host.server.remove();
    }
    fs.rmSync(dir, { recursive: true });
});

it('names the package when the server is newer than all tools', async () => {
    assert.match(runScript(newer.instance, 1, ['backup', `${dir}/newer.dump`]), /Install postgresql-client-18/);
    assert.match(await doctor(newer), /warning: backup: .*Install postgresql-client-18/);
});

it("backs up with the tools of the server's version", async () => {
    runScript(older.instance, 0, ['backup', `${dir}/older.dump`], withAllTools);
    runScript(newer.instance, 0, ['backup', `${dir}/newer.dump`], withNewerTools);
    assert.match(await doctor(older, withAllTools), /ok: +backup: .*pg_dump 14/);
    assert.match(await doctor(newer, withNewerTools), /ok: +backup: .*pg_dump 18/);
});

it('restores what newer tools have dumped from an older server', async () => {
    await run(`${newerBin}/pg_dump`, ['--format=custom', '--schema=queen', '--file', `${dir}/mixed.dump`, older.url]);
    await assertRestores(older, 'mixed.dump', 'older', withNewerTools);
});

it('names the package when no tool can read the backup', { skip: postgresBin.includes('/17/') && 'PostgreSQL 17 reads the archives of 18' }, () => {
    assert.match(runScript(older.instance, 1, ['restore', `${dir}/mixed.dump`]), /install postgresql-client-18,.*as it was/s);
});

it('moves to a newer server, with the tools of either version', async () => {
    await assertRestores(newer, 'older.dump', 'older');
    await assertRestores(newer, 'older.dump', 'older', withNewerTools);
});

it('moves to an older server', () => assertRestores(older, 'newer.dump', 'newer', withAllTools));

it('leaves out the privilege MAINTAIN where the server lacks it, and keeps the others', async () => {
    await newer.server.psql(`grant all on queen.notes to app; revoke truncate on queen.notes from app; grant maintain on queen.kv to public;
        alter default privileges in schema queen grant maintain on tables to app`);
    await newer.instance.up();
    await newer.queen.push('orders', ['granted']);
    await newer.instance.down();
    runScript(newer.instance, 0, ['backup', `${dir}/granted.dump`], withAllTools);
    const privileges = `select string_agg(privilege_type, ',' order by privilege_type) from pg_class, aclexplode(relacl)
        where oid = 'queen.notes'::regclass and grantee = 'app'::regrole`;
    assert.equal((await assertRestores(older, 'granted.dump', 'granted', withAllTools)).match(/WARNING: .*MAINTAIN/g).length, 1);
    assert.equal(await older.server.psql(privileges), 'DELETE,INSERT,REFERENCES,SELECT,TRIGGER,UPDATE');
    assert.doesNotMatch(await assertRestores(newer, 'granted.dump', 'granted', withAllTools), /MAINTAIN/);
    assert.equal(await newer.server.psql(privileges), 'DELETE,INSERT,MAINTAIN,REFERENCES,SELECT,TRIGGER,UPDATE');
});

it("leaves out the planner's statistics, which an older server cannot load", async () => {
    await run(`${newerBin}/pg_dump`, ['--format=custom', '--schema=queen', '--statistics', '--file', `${dir}/statistics.dump`, newer.url]);
    assert.match(runScript(older.instance, 0, ['restore', `${dir}/statistics.dump`], withAllTools), /restored: /);
});
