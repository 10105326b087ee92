// A database of the operator's own: its report of a full disk, and what a role that owns nothing can reclaim.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { REUSABLE_BYTES, VACUUM_SEGMENTS, rewriteTableSql, sparseSegmentsSql } from '../../lib/internals/storage.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { databaseUrl, psql, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const FULL = [507, '{"error":"storage_full","code":"storage_full"}'];
const GROWTH = [WRITES.segment, WRITES.key('n'), WRITES.timer, WRITES.ephemeralMessage];

describe('a database whose disk this host cannot see', () => {
    let server, owner, app, instance, queen;
    before(async () => {
        server = await startPostgres({ autovacuum: 'off' });
        await server.psql('create role queen_owner login; create role queen_app login');
        await server.psql('create database queen owner queen_owner');
        [owner, app] = ['queen_owner', 'queen_app'].map((user) => databaseUrl([server], { user, database: 'queen' }));
        for (const args of [['migrate'], ['grant', 'queen_app']]) assert.equal((await queenctl(owner, args)).code, 0);
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: app } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await server?.remove();
    });

    /* A session that stays in its transaction until the result is called. */
    async function session(sql) {
        const child = spawn('psql', ['-XqAt', '-v', 'ON_ERROR_STOP=1', '-d', app], { stdio: ['pipe', 'pipe', 'inherit'] });
        child.stdin.write(`begin isolation level repeatable read; ${sql};\n`);
        await once(child.stdout, 'data');
        return () => {
            child.stdin.end('rollback;\n');
            return once(child, 'close');
        };
    }

    const makeTable = (table) => psql(owner, `create table queen.${table} (id int primary key, value text);
        insert into queen.${table} select n, repeat('x', 1000) from generate_series(1, 8000) as n`);
    const statistic = (name, table) => psql(owner, `select pg_stat_get_${name}('queen.${table}'::regclass)`);

    /* Leaves 80 rows. A session reports its deletions only after it has ended. */
    async function thin(table) {
        await psql(owner, `delete from queen.${table} where id % 100 <> 0`);
        await until(async () => await statistic('tuples_deleted', table) === '7920', 'the statistics');
    }

    const vacuumed = (table) => until(async () => {
        await psql(owner, `vacuum queen.${table}`);
        return await statistic('dead_tuples', table) === '0';
    }, 'the rows are removed');

    it('rewrites a table only when little has to be copied and nobody uses it', async () => {
        const rewrite = (bytes = 1 << 26) => psql(app, rewriteTableSql(bytes));
        await makeTable('sparse');
        await psql(owner, 'vacuum queen.sparse');
        assert.equal(await rewrite(), '', 'it is full of live rows');
        const read = await psql(app, `select from (${rewriteTableSql(1 << 26)}) as rewritten;
            select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables where relname = 'sparse'`);
        assert.ok(read > 0 && read < 4000, `${read} rows were read to find that out`);

        let end = await session('select 1');
        await thin('sparse');
        await psql(owner, 'vacuum queen.sparse');
        assert.equal(await rewrite().finally(end), '', 'a snapshot sees the deleted rows');

        await vacuumed('sparse');
        assert.equal(await rewrite(20000), '', 'there is no room for the copy');
        end = await session('select count(*) from queen.sparse');
        assert.equal(await rewrite().finally(end), '', 'the table is in use');
        end = await session(`select count(*) from (${rewriteTableSql(0)}) as rewritten`);
        assert.equal(await rewrite().finally(end), '', 'another host is at it');

        assert.equal(await rewrite(), 'queen.sparse');
        assert.equal(await psql(app, "select count(*), pg_total_relation_size('queen.sparse') < 500000 from queen.sparse"), '80|t');
        assert.equal(await rewrite(), '');
    });

    it('measures reusable space once the role may', async () => {
        await psql(owner, sparseSegmentsSql(40, 100000));
        assert.equal(await psql(app, REUSABLE_BYTES), '0');
        await server.psql('create extension pg_freespacemap; grant pg_stat_scan_tables to queen_app', { database: 'queen' });
        assert.ok(Number(await psql(app, REUSABLE_BYTES)) < 100000, 'no vacuum has run');
        const bytes = await until(async () => {
            await psql(owner, VACUUM_SEGMENTS);
            const measured = Number(await psql(app, REUSABLE_BYTES));
            return measured > 1500000 && measured;
        }, 'the deleted half counts');
        assert.ok(bytes < 2200000, `${bytes} bytes`);
    });

    it('answers 507 after one try when PostgreSQL reports a full disk, and resumes', async () => {
        assert.equal((await queen.get('/health')).json.storage, 'unwatched');
        await queen.configure('limited', { maxSize: 10 });
        await queen.push('q', ['before']);
        await queen.push('limited', ['before']);
        await psql(owner, 'create sequence queen.tries');
        const removeTrigger = await beforeWrites({ psql: (sql) => psql(owner, sql) }, GROWTH, "perform nextval('queen.tries'); raise disk_full");
        const [item, limited] = ['q', 'limited'].map((queue) => ({ queue, payload: 1 }));
        for (const [path, body] of [
            ['/api/v1/push', { items: [item] }],
            ['/api/v1/transaction', { operations: [{ type: 'push', ...item }] }],
            ['/api/v1/push', { items: [limited] }],
            ['/api/v1/transaction', { operations: [{ type: 'push', ...limited }] }],
            ['/api/v1/kv', { operations: [{ op: 'put', ns: 'n', key: 'k', value: 1, forever: true }] }],
            ['/api/v1/timers', { operations: [{ op: 'schedule', queue: 'q', timerKey: 'k', txn: 't', delayMs: 1, payload: 'e30=' }] }],
            ['/api/v1/ephemeral/push', { queue: 'e', messages: [{ payload: 1 }] }],
        ]) {
            await psql(owner, "select setval('queen.tries', 1, false)");
            const answer = await queen.post(path, body);
            assert.deepEqual([answer.status, answer.text], FULL, path);
            assert.equal(await psql(owner, 'select last_value from queen.tries'), '1', path);
        }
        // The host remembers a refusal for some seconds only.
        const afterRefusal = (look, what) => until(() => queen.pushItems([item]).then(look), what);
        await afterRefusal(() => queen.get('/health').then((health) => health.status === 200 && health.json.storage === 'full'), '/health reports it');
        await afterRefusal(() => instance.queenctl('doctor').then(() => false, (error) => /error: +storage: PostgreSQL reports a full disk/.test(error.message)), 'the doctor reports it');
        await (await queen.take('q', ['before'])).complete();

        await removeTrigger();
        await queen.push('q', ['after']);
        await queen.take('q', ['after']);
    });

    it('cancels a rewrite that keeps its table locked, and loses no row', async () => {
        await makeTable('slow');
        await thin('slow');
        await vacuumed('slow');
        await server.psql(`create function stall() returns event_trigger language plpgsql as $$ begin perform pg_sleep(3600); end $$; -- until it is cancelled
            create event trigger stall on ddl_command_end when tag in ('ALTER TABLE') execute function stall()`, { database: 'queen' });
        await instance.stop();
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: app, QUEEN_DATA_DIR: os.tmpdir(), QUEEN_DISK_HIGH_PCT: '0' } });
        await until(() => /cannot rewrite a table: the statement passed its deadline/.test(instance.log('keeper')), 'the keeper gives up', 60000);
        assert.equal(await psql(app, "set lock_timeout = '60s'; select count(*) from queen.slow"), '80');
    });
});
