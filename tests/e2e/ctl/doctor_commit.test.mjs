// The commit time that queenctl doctor reports. commit_delay gives each durable commit a lower bound.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { until } from '../../lib/wait.mjs';

const DELAY_MS = 5;

describe('the commit time in queenctl doctor', () => {
    let server, instance, url;
    before(async () => {
        server = await startPostgres();
        url = databaseUrl([server], { user: 'broker' });
        await server.psql('create role broker login');
        for (const command of [['migrate'], ['grant', 'broker']]) assert.equal((await queenctl(databaseUrl([server]), command)).code, 0);
        const slow = { fsync: 'on', commit_siblings: 0, commit_delay: 1000 * DELAY_MS, synchronous_commit: 'off' };
        for (const [name, value] of Object.entries(slow)) await server.psql(`alter system set ${name} = ${value}`);
        await server.ctl('reload');
        await until(async () => (await server.psql('show synchronous_commit')) === 'off', 'the settings');
    });
    after(async () => {
        await instance?.stop();
        await server?.remove();
    });

    const lineOf = (output) => output.match(/^.* commit time: .*$/m)?.[0] ?? assert.fail(output);
    const doctor = async (target, env) => (await queenctl(target, ['doctor'], { QUEEN_RUN_DIR: server.dir, ...env })).output;
    const finding = async (target = url, env = {}) => lineOf(await doctor(target, env));
    const msOf = (line) => Number(line.match(/^ok: +commit time: ([\d.]+) ms/)?.[1] ?? assert.fail(line));

    it('advises on slow commits without failing, as a role that owns nothing', async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } });
        const line = lineOf(await until(() => instance.queenctl('doctor').catch(() => false), 'exit status 0'));
        await instance.stop();
        instance = undefined;
        assert.ok(msOf(line) >= DELAY_MS, line);
        assert.match(line, /over 2 ms\. .* in batches.* QUEEN_CONSUME_FAST=true .* deliver leased messages again/);
    });

    it('suggests only batches to a host with QUEEN_CONSUME_FAST', async () => {
        assert.match(await finding(url, { QUEEN_CONSUME_FAST: 'true' }), /in batches, so that many messages share a commit\.$/);
    });

    it('gives advice only above 2 ms', async () => {
        const line = await finding(`${databaseUrl([server])}?options=-ccommit_delay%3D0`);
        if (msOf(line) !== 2) assert.equal(line.includes('batches'), msOf(line) > 2, line); // 2.00 may be rounded either way
    });

    it('leaves out the round trip', async () => {
        const ms = msOf(await finding(`${databaseUrl([server])}?options=-clog_min_duration_statement%3D0`));
        const logged = [...server.log().matchAll(/duration: ([\d.]+) ms +statement: commit;/g)].map(([, took]) => Number(took)).sort((a, b) => a - b);
        assert.equal(logged.length, 5);
        assert.ok(ms <= logged[2] + 0.01, `${ms} ms, but the server worked for ${logged}`);
    });

    it('measures behind a pooler that shares its sessions', async (t) => {
        const bouncer = await startPgBouncer(server, 'transaction');
        t.after(() => bouncer.remove());
        assert.ok(msOf(await finding(databaseUrl([bouncer]))) >= DELAY_MS);
    });

    it('names a read-only server instead of timing it', async () => {
        const output = await doctor(`${url}?target_session_attrs=any&options=-cdefault_transaction_read_only%3Don`);
        assert.match(output, /error: +database: no primary answers.*read-only/);
        assert.doesNotMatch(output, /commit time/);
    });

    it('says that a role lacks the right to measure', async () => {
        await server.psql(`do $$ begin execute (select format('revoke execute on function %s from public', string_agg(oid::regprocedure::text, ', '))
            from pg_proc where proname = 'pg_logical_emit_message'); end $$`);
        assert.match(await finding(), /^ok: .*not measured, because the role may not call pg_logical_emit_message/);
    });

    it('gives up on a frozen standby, and leaves no commit waiting', async (t) => {
        const bouncer = await startPgBouncer(server, 'transaction'), standby = await server.addStandby();
        t.after(() => Promise.all([bouncer.remove(), standby.remove()]));
        await server.psql('checkpoint'); // commits wait once the checkpointer has reloaded
        await standby.signal('SIGSTOP');
        for (const through of [server, bouncer]) {
            assert.match(await finding(databaseUrl([through])), /^warning: commit time: a commit did not finish: no answer within 5000 ms\. Check .* standbys/);
            await until(async () => (await server.psql("select count(*) from pg_stat_activity where wait_event = 'SyncRep'")) === '0', 'the commit ends');
        }
    });

    it('tries no commit when the standby is gone', async () => {
        await until(async () => (await server.psql('select count(*) from pg_stat_replication')) === '0', 'the standby has left');
        const output = await doctor(databaseUrl([server]));
        assert.match(output, /error: +standby waits: no synchronous standby/);
        assert.doesNotMatch(output, /commit time/);
    });
});
