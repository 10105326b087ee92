// What queen restore checks before it loads a backup, and what it and queenctl doctor report afterwards.
// Each test goes on from the state that the one before has left.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { databaseUrl, psql, startPgBouncer, startPostgres } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { runScript } from './lib/script.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), archive = `${dir}/queen.dump`;
const [MESSAGE_KEY, SCHEDULE_KEY, WRONG_KEY] = ['a1', 'b2', 'c3'].map((byte) => byte.repeat(32));
let server, pooler, instance, queen;

/** @param {string} key */
const idOf = (key) => createHash('sha256').update(Buffer.from(key, 'hex')).digest('hex').slice(0, 16);
/** @param {string} [key] @param {string} [old] */
const keys = (key = '', old = '') => ({ QUEEN_ENCRYPTION_KEY: key, QUEEN_ENCRYPTION_OLD_KEYS: old });
/** @param {NodeJS.ProcessEnv} [env] */
const doctor = async (env) => (await queenctl(databaseUrl([server]), ['doctor'], { QUEEN_RUN_DIR: dir, ...env })).output;
const schemaId = () => server.psql("select 'queen'::regnamespace::oid");

before(async () => {
    server = await startPostgres({ autovacuum: 'off' });
    pooler = await startPgBouncer(server, 'transaction', { admin_users: 'queen' });
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([pooler]), ...keys(MESSAGE_KEY) } });
    queen = new Queen(instance);
    await queen.configure('secret', { encryptionEnabled: true });
    await queen.push('secret', ['a']);
    await instance.down();
    Object.assign(instance.env, keys(SCHEDULE_KEY, MESSAGE_KEY));
    await instance.up();
    await instance.queenctl('schedule', 'set', 'secret', 'rare', '--every', '300d', '--payload', '1');
    await queen.post('/api/v1/system/maintenance/pop', { enabled: true });
    await instance.down();
    instance.env.QUEEN_DATABASE_URL = databaseUrl([server]);
    runScript(instance, 0, ['backup', archive]);
});
after(async () => {
    queen?.close();
    await Promise.all([instance?.stop(), pooler?.remove()]);
    await server?.remove();
    fs.rmSync(dir, { recursive: true });
});

it("names a pooler's sessions, and the command that closes them", async (t) => {
    t.after(() => psql(databaseUrl([pooler], { database: 'pgbouncer' }), 'RECONNECT'));
    const pid = await server.psql("select min(pid) from pg_stat_activity where application_name like 'queen-%'");
    assert.match(runScript(instance, 1, ['restore', archive]), new RegExp(`a pooler keeps them: run "RECONNECT".*queen-\\S+ from 127.0.0.1.*pids ${pid}\\b`));
});

it('refuses a backup whose key is missing before it loads anything', async () => {
    const current = await schemaId();
    for (const [env, missing] of [[keys(WRONG_KEY), [MESSAGE_KEY, SCHEDULE_KEY]], [keys(), [MESSAGE_KEY, SCHEDULE_KEY]], [keys(MESSAGE_KEY), [SCHEDULE_KEY]]]) {
        const output = runScript(instance, 1, ['restore', archive], env);
        assert.match(output, new RegExp(`with key ${missing.map(idOf).join(' and ')}, which.*--no-key-check`, 's'));
        assert.doesNotMatch(output, /loading/);
    }
    assert.equal(await schemaId(), current);
});

it('restores without a key on request, and doctor names that key', async () => {
    runScript(instance, 0, ['restore', archive, '--no-key-check'], keys(WRONG_KEY));
    await server.psql('alter database postgres set bytea_output = escape');
    assert.match(await doctor(keys(WRONG_KEY)), new RegExp(`warning: stored messages: .*${idOf(MESSAGE_KEY)} and ${idOf(SCHEDULE_KEY)}`));
    await server.psql('alter database postgres reset bytea_output');
    assert.match(await doctor(keys(SCHEDULE_KEY, MESSAGE_KEY)), /ok: +stored messages/);
});

it('doctor finds a schema that a restore has left, and a backup that would fail', async () => {
    await server.psql('create schema queen_replaced_17; create role app login');
    assert.match(await doctor(), /ok: +backup: .*\nwarning: restore: .*drop schema queen_replaced_17 cascade/);
    assert.match(await doctor({ QUEEN_DATABASE_URL: databaseUrl([pooler]) }), /warning: backup: .*pooler/);
    assert.match(await doctor({ QUEEN_DATABASE_URL: databaseUrl([server], { user: 'app' }) }), /warning: backup: role app cannot read/);
});

it('analyzes the tables, and says that maintenance mode is on', async () => {
    const output = runScript(instance, 0, ['restore', archive]);
    assert.equal(await server.psql("select count(*) > 0 from pg_stats where (schemaname, tablename) = ('queen', 'log_segments')"), 't');
    assert.match(output, /maintenance mode on, so pops find nothing.*system\/maintenance\/pop/);
    assert.doesNotMatch(output, /pushes wait/);
    assert.match(await doctor(), /ok: +restore/);
});

it('restores more grants than fit into one argument of a command', async () => {
    const parameters = Array.from({ length: 50 }, (_, i) => `${'p'.repeat(60)}${i} int`);
    await server.psql(Array.from({ length: 50 }, (_, i) => `create function queen.wide_${i}(${parameters}) returns int return 1;`).join(''));
    await server.psql('grant execute on all functions in schema queen to app');
    runScript(instance, 0, ['backup', archive]);
    runScript(instance, 0, ['restore', archive]);
    assert.equal(await server.psql("select count(*) from pg_proc where proname like 'wide%' and proacl::text like '%app=X%'"), '50');
});

it("doctor finds a key that only a job's result needs", async () => {
    const key = 'd4'.repeat(32);
    Object.assign(instance.env, keys(key));
    await instance.up();
    await queen.post('/api/v1/system/maintenance/pop', { enabled: false });
    await queen.configure('plain', { profile: 'jobs' });
    await queen.push('plain', ['x']);
    await (await queen.take('plain', ['x'])).ack([['x', 'completed']], { result: 1 });
    assert.match(await doctor(keys(SCHEDULE_KEY, MESSAGE_KEY)), new RegExp(`warning: stored messages: .*${idOf(key)}`));
});

it("restore and doctor find a key that only a job's progress needs", async () => {
    const key = 'e5'.repeat(32), others = keys(SCHEDULE_KEY, MESSAGE_KEY);
    await instance.down();
    Object.assign(instance.env, keys(key));
    await instance.up();
    await queen.push('plain', ['y']);
    await queen.configure('plain', { encryptionEnabled: true });
    const { leaseId } = await queen.take('plain', ['y']);
    const answer = await queen.post('/api/v1/jobs/plain/y/progress', { leaseId, progress: 40 });
    assert.equal(answer.status, 200, answer.text);
    await instance.down();
    runScript(instance, 0, ['backup', archive]);
    assert.match(runScript(instance, 1, ['restore', archive], others), new RegExp(idOf(key)));
    assert.match(await doctor(others), new RegExp(`warning: stored messages: .*${idOf(key)}`));
});
