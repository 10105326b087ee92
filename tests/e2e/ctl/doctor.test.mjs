// queenctl doctor on a sound instance, and then with one fault after another.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { freePort, signal, startInstance } from '../../lib/instance.mjs';
import { forgetMigrations } from '../../lib/internals/migrations.mjs';
import { jobQueue, spreadAsReleased } from '../../lib/jobs.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

describe('queenctl doctor', () => {
    let server, instance;
    before(async () => {
        server = await startPostgres({ fsync: 'on' });
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_DISK_HIGH_PCT: '100', QUEEN_MAX_CONNECTIONS: '500' } });
    });
    after(async () => {
        await server?.remove();
        await instance?.stop();
    });

    const doctor = (...args) => instance.queenctl('doctor', ...args).catch((error) => error.message);
    const finds = (pattern) => until(async () => pattern.test(await doctor()), String(pattern));
    /* With other settings than the instance's. */
    const doctorWith = async (env, through = server) => (await queenctl(databaseUrl([through]), ['doctor'], { QUEEN_RUN_DIR: server.dir, ...env })).output;

    it('finds nothing on a sound instance', async () => {
        await finds(/Errors: 0/);
        assert.match(await instance.queenctl('doctor'), /Errors: 0\. Warnings: 0\./);
    });

    it('recommends spread=null for a job queue of 0.4.0', async () => {
        const queen = new Queen(instance), queue = await jobQueue(queen, []);
        await spreadAsReleased(instance, queue);
        assert.match(await doctor(), new RegExp(`warning: job queues: 1 of them, such as '${queue}', .*queenctl configure QUEUE spread=null`));
        await queen.configure(queue, { spread: null });
        assert.match(await doctor(), /ok: +job queues/);
        queen.close();
    });

    it('reports settings that do not fit, and what is not running', async () => {
        const output = await doctorWith({ QUEEN_BIND: '0.0.0.0', QUEEN_WORKERS: '50', QUEEN_DISK_HIGH_PCT: '0' });
        for (const pattern of [/error: +authentication: .*JWT_ENABLED/, /warning: connections: .*max_connections/, /warning: disk space: /, /error: +processes: .*no instance/, /error: +socket: /]) {
            assert.match(output, pattern);
        }
        assert.match(await doctorWith({}, { port: await freePort() }), /error: +database: .*QUEEN_DATABASE_URL/);
    });

    it('checks the socket and the file limit of the running workers', async () => {
        const socket = path.join(instance.runDir, 'worker.sock');
        assert.match(await doctorWith({ QUEEN_SOCKET: socket, QUEEN_NGINX: 'false' }), /warning: socket: group \S+ cannot enter/);
        assert.match(await doctorWith({ QUEEN_SOCKET: socket, QUEEN_SOCKET_GROUP: 'www-data' }), /error: +socket: .*www-data/);
        fs.chmodSync(socket, 0o666);
        const { uid, gid } = fs.statSync(socket);
        execFileSync('prlimit', ['--nofile=600', `--pid=${instance.pids().worker[0]}`], { uid, gid });
        assert.match(await doctor(), /warning: file limit: .* 600 files.* 756.*\nwarning: socket: .*0660/);
    });

    it('tells the modes of a pooler apart', async () => {
        for (const mode of ['session', 'transaction']) {
            const bouncer = await startPgBouncer(server, mode);
            assert.match(await doctorWith({}, bouncer).finally(() => bouncer.remove()), new RegExp(`pooler: ${mode} mode`));
        }
    });

    it('names the pid of an old transaction', async () => {
        const ended = assert.rejects(server.psql('select pg_sleep(600)')); // until it is ended
        const pid = await until(() => server.psql("select pid from pg_stat_activity where wait_event = 'PgSleep'"), 'the transaction');
        assert.match(await doctor('--older-than', '0'), new RegExp(`warning: open transactions: pid ${pid} `));
        await server.psql(`select pg_terminate_backend(${pid})`);
        await ended;
    });

    it('fails for an old schema, a missing standby and a stalled keeper', async (t) => {
        const { keeper } = instance.pids();
        signal(keeper, 'SIGSTOP');
        t.after(() => signal(keeper, 'SIGCONT'));
        await forgetMigrations(server);
        await assert.rejects(instance.queenctl('doctor'), /error: +schema: version 1,.*queenctl migrate/);
        await server.psql("alter system set synchronous_standby_names = 'gone'");
        await server.psql('alter system set fsync = off');
        await server.ctl('reload');
        await finds(/fsync is off[^]*no synchronous standby is connected/);
        await server.psql('checkpoint'); // commits wait once the checkpointer has reloaded
        server.psql('create table waits ()').catch(() => {}); // ends with the server
        await finds(/queen-keeper is stalled[^]*commits have waited for a standby/);
    });
});
