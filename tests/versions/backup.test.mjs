// queen backup and queen restore between Debian's PostgreSQL and a newer one, whose tools are found only on PATH.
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
    runScript(instance, 0, ['restore', `${dir}/${file}`], env);
    assert.equal(await server.psql('table queen.notes'), ROW);
    await instance.up();
    await (await queen.take('orders', [id])).complete();
    await instance.down();
}

before(async () => {
    older = await prepareHost(postgresBin, 'older');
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
    runScript(older.instance, 0, ['backup', `${dir}/older.dump`], withNewerTools);
    runScript(newer.instance, 0, ['backup', `${dir}/newer.dump`], withNewerTools);
    assert.match(await doctor(older, withNewerTools), new RegExp(`ok: +backup: .* ${postgresBin}\n`));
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

it('moves to an older server', () => assertRestores(older, 'newer.dump', 'newer', withNewerTools));
