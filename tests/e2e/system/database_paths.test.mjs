// What lies between the broker and its database: TLS proxies, shared pools, name servers and the database's timeouts.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { slowMigrationSql } from '../../lib/internals/migrations.mjs';
import { databaseUrl, psql, serverDirectory, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

/* Turns a hang into a failure. */
const soon = (promise, what) => Promise.race([promise, once(AbortSignal.timeout(60000), 'abort').then(() => assert.fail(`no ${what}`))]);

// The tests mostly wait for time limits, so they run side by side.
describe('paths to the database', { concurrency: true }, () => {
    const dir = serverDirectory();
    const file = (name) => path.join(dir, name);
    let server, silent;
    before(async () => {
        fs.chmodSync(dir, 0o755);
        server = await startPostgres({ max_connections: 200 });
        await server.psql('create database migrated');
        assert.equal((await queenctl(databaseUrl([server], { database: 'migrated' }), ['migrate'])).code, 0);
        await run('cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', file('resolver.so'), path.join(checkout, 'tests/lib/mock_resolver.c')]);
        silent = net.createServer((socket) => socket.on('error', () => {}).resume()).listen(server.port, '127.0.0.2');
    });
    after(async () => {
        silent?.close();
        await server?.remove();
        fs.rmSync(dir, { recursive: true });
    });

    async function newDatabase(database, through = server) {
        await server.psql(`create database ${database} template migrated`);
        return databaseUrl([through], { database });
    }

    /* The broker and the pooler, if any, end with the test. */
    async function startBroker(t, url, env = {}) {
        const instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url, ...env } });
        const queen = new Queen(instance);
        t.after(() => {
            queen.close();
            return instance.stop();
        });
        return queen;
    }

    async function startPooler(t, mode, settings) {
        const pooler = await startPgBouncer(server, mode, settings);
        t.after(() => pooler.remove());
        return pooler;
    }

    const endSessions = (database, condition = 'true') =>
        server.psql(`select pg_terminate_backend(pid) from pg_stat_activity where datname = '${database}' and ${condition}`);

    function mockResolver(name, addresses) {
        fs.writeFileSync(file(name), addresses);
        return { LD_PRELOAD: file('resolver.so'), MOCK_RESOLVER_FILE: file(name) };
    }

    it('delivers answers of many sizes through full TLS records', async (t) => {
        await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=tls.test', '-keyout', file('key'), '-out', file('crt')]);
        fs.chmodSync(file('key'), 0o644);
        const pooler = await startPooler(t, 'session', { pkt_buf: 16384, client_tls_sslmode: 'allow', client_tls_key_file: file('key'), client_tls_cert_file: file('crt') });
        await newDatabase('tls');
        const queen = await startBroker(t, `host=tls.test port=${pooler.port} user=queen dbname=tls sslmode=verify-full sslrootcert=${file('crt')}`, mockResolver('tls', '127.0.0.1'));
        for (let count = 2; count <= 13; count++) {
            // libpq's buffer only grows, so each size needs a new connection. A pop on the old one would get 503, so wait for its end.
            await server.psql("select pg_terminate_backend(pid, 30000) from pg_stat_activity where datname = 'tls' and application_name like 'queen-pop %'");
            for (const queue of [`a${count}`, `b${count}`]) {
                const bytes = queue[0] === 'a' ? 6000 : 6400;
                for (let i = 0; i < count; i++) assert.equal((await queen.pushItems([{ queue, payload: randomBytes(bytes).toString('base64') }])).status, 201);
                const answer = await soon(queen.pop(queue, { batch: count, autoAck: true }), `answer of ${count} messages`);
                assert.equal(answer.json?.messages.length, count, answer.text);
            }
        }
    });

    it('waits in a full session pool with one connection for each lane, and doctor names the pool', async (t) => {
        const pooler = await startPooler(t, 'session', { default_pool_size: 14 });
        const url = await newDatabase('crowded', pooler);
        const queen = await startBroker(t, url);
        const admin = (sql) => psql(databaseUrl([pooler], { database: 'pgbouncer' }), sql);
        const clients = async () => (await admin('show clients')).split('\n').filter((line) => line.includes('|crowded|'));
        const waiting = async (name) => (await clients()).filter((line) => line.includes('|waiting|') && line.includes(name)).length;
        const others = Array.from({ length: 14 }, () => spawn('psql', ['-X', url, '-c', 'select', '-f', '-'], { stdio: ['pipe', 'ignore', 'ignore'] }));
        const leave = () => others.forEach((other) => other.stdin.end());
        t.after(leave);
        await until(async () => (await clients()).filter((line) => line.includes('psql')).length === 14, 'other applications');
        await until(async () => {
            await endSessions('crowded', "application_name like 'queen-%'");
            return await waiting('psql') === 0;
        }, 'a full pool');
        await until(() => waiting('queen-push'), 'a waiting lane');

        const migrate = queenctl(url, ['migrate']);
        // Doctor's wait outlasts the lanes' first retry.
        const doctor = await soon(queenctl(`${url}?connect_timeout=7`, ['doctor'], { QUEEN_RUN_DIR: dir }), 'end of doctor');
        assert.match(doctor.output, /error: +pooler: .*no free session/);
        assert.equal(await waiting('queen-push'), 1);

        // queen-pool asks the database before each change.
        const earlier = await waiting('queenctl');
        for (let i = 0; i < 2; i++) await assert.rejects(soon(queen.instance.queenctl('scale', '2'), 'end of scale'), /not scaled.*database connections/);
        assert.equal(await waiting('queenctl'), earlier + 1);
        leave();
        assert.equal((await migrate).code, 0);
        await until(async () => (await queen.get('/health')).status === 200, 'recovery');
    });

    it('leaves no LISTEN in a transaction pool', async (t) => {
        const url = await newDatabase('listening', await startPooler(t, 'transaction'));
        await startBroker(t, url);
        await until(async () => {
            const sessions = ['-XqAt', url, ...Array(10).fill(['-c', 'select pg_listening_channels()']).flat()];
            return await run('psql', sessions) === '';
        }, 'sessions that do not listen');
    });

    it('serves and reconnects while the name server is silent', async (t) => {
        await newDatabase('named');
        const queen = await startBroker(t, `host=db.test port=${server.port} user=queen dbname=named`, mockResolver('named', '127.0.0.1'));
        mockResolver('named', '');
        try {
            await endSessions('named', "application_name like 'queen-pop %'");
            await soon(queen.push('q', ['a']), 'answer to a push');
            await soon(queen.take('q', ['a']), 'answer to a pop');
        } finally {
            mockResolver('named', '127.0.0.1');
        }
    });

    const lists = {
        addresses: () => ['host=db.test', mockResolver('two', '127.0.0.2 127.0.0.1')],
        environment: () => ['', { PGHOST: '127.0.0.2,127.0.0.1' }],
        service: () => {
            fs.writeFileSync(file('services'), '[two]\nhostaddr=127.0.0.2,127.0.0.1\n');
            return ['service=two', { PGSERVICEFILE: file('services') }];
        },
    };
    for (const [name, list] of Object.entries(lists)) {
        it(`passes over a silent server in a list from the ${name}`, async (t) => {
            const [hosts, env] = list();
            await newDatabase(name);
            const queen = await startBroker(t, `${hosts} port=${server.port} user=queen dbname=${name} connect_timeout=2`, env);
            await queen.push('q', ['a']);
            await (await queen.take('q', ['a'], {}, { waitMs: 20000 })).complete();
        });
    }

    it("migrates in spite of the database's statement_timeout", async () => {
        const url = databaseUrl([server], { database: 'hasty' });
        await server.psql('create database hasty');
        await psql(url, `${slowMigrationSql(1.1)}; alter database hasty set statement_timeout = '1s'`);
        const { code, output } = await queenctl(url, ['migrate']);
        assert.equal(code, 0, output);
    });

    it("outlasts idle_session_timeout, and logs the server's reason for ending a session", async (t) => {
        const url = await newDatabase('idle');
        await server.psql("alter database idle set idle_session_timeout = '1s'");
        const { instance } = await startBroker(t, url);
        await until(() => server.psql("select 1 from pg_stat_activity where datname = 'idle' and state_change < now() - interval '2 s'"), 'a long idle session');
        await endSessions('idle', "application_name like 'queen-streams %'");
        await until(() => instance.log('worker').includes('connection lost'), 'the loss');
        assert.match(instance.log('worker'), /connection lost: terminating connection due to administrator command/);
        assert.doesNotMatch(instance.log('worker'), /idle-session|abnormally/);
    });

    it('names the parameter of a URL that libpq does not know, but no password', async () => {
        for (const command of ['check', 'migrate']) {
            const { code, output } = await queenctl('postgresql://queen:secret@127.0.0.1:1/db?sslmode=disable&pgbouncer=true', [command], { QUEEN_RUN_DIR: dir });
            assert.equal(code, 1);
            assert.match(output, /QUEEN_DATABASE_URL.*parameter "pgbouncer"/);
            assert.doesNotMatch(output, /secret/);
        }
    });
});
