// A database with few connections, used by a role that is no superuser.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { machineEnvironment } from './lib/machine.mjs';
import { assertRoundTrip, curl, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory();
const login = { user: 'app', database: 'app' };
let server;
before(async () => {
    server = await startPostgres({ max_connections: 25 });
    await server.psql('create role app login');
    await server.psql('create database app owner app');
});
after(async () => {
    await server.remove();
    fs.rmSync(dir, { recursive: true });
});

const start = async (workers, cores = 2) => startInstance({ workers, env: { ...await machineEnvironment(dir, { cores }), QUEEN_DATABASE_URL: databaseUrl([server], login) } });
const sessions = async (where) => Number(await server.psql(`select count(*) from pg_stat_activity where usename = 'app' and ${where}`));
const endOne = (lane) => server.psql(`select pg_terminate_backend(min(pid), 10000) from pg_stat_activity where application_name like 'queen-${lane} %'`);
const serves = (instance) => Promise.all(Array.from({ length: 16 }, (_, i) => assertRoundTrip(instance.url, `queue-${i}`)));
const doctor = (instance) => instance.queenctl('doctor').catch((error) => error.message);

/* Resolves to the first answer of /health with this status and cause. */
async function health(instance, status, connections) {
    let answer;
    await until(async () => {
        answer = await curl(`${instance.url}/health`);
        return answer.status === status && JSON.parse(answer.text).connections === connections;
    }, () => `${status} ${connections}, not ${answer.text}`);
    return JSON.parse(answer.text);
}

describe('two workers with max_connections = 25', () => {
    let instance;
    before(async () => { instance = await start(2); });
    after(() => instance.stop());

    it('give every lane a connection, and serve', async () => {
        for (const lane of ['push', 'pop', 'ack', 'admin', 'kv', 'transaction', 'streams', 'report']) {
            await until(async () => await sessions(`application_name like 'queen-${lane} %'`) === 2, `a connection for ${lane} in each worker`);
        }
        await serves(instance);
        await health(instance, 200);
    });

    it('are reloaded, although old and new ones do not fit together', async () => {
        const poll = curl(`${instance.url}/api/v1/pop/queue/empty?wait=true&timeout=120000`);
        await until(async () => /^queen_parked_long_polls\S* 1$/m.test((await curl(`${instance.url}/metrics/prometheus`)).text), 'a parked poll');
        assert.match(await instance.queenctl('reload'), /connections are short[^]*workers: 2 /);
        const { status, text } = await poll;
        assert.equal(status, 204, `the parked poll got ${status} ${text}`);
        await serves(instance);
        assert.match(await instance.queenctl('scale', '3').catch((error) => error.message), /not scaled: .*need 24 database connections and \d+ are free/);
    });

    it('are migrated as soon as a connection is free', async () => {
        await server.psql('create role late login connection limit 0 in role app');
        const migrated = queenctl(databaseUrl([server], { ...login, user: 'late' }), ['migrate']);
        await until(() => server.log().includes('too many connections for role "late"'), 'a refusal');
        await server.psql('alter role late connection limit -1');
        const { code, output } = await migrated;
        assert.equal(code, 0, output);
        assert.match((await queenctl(databaseUrl([server], { user: 'unknown' }), ['migrate'])).output, /FATAL: {2}role "unknown" does not exist\s*$/);
    });

    for (const [limit, lane] of [['role app', 'pop'], ['database app', 'flusher']]) {
        it(`fail /health while the limit of ${limit} leaves the ${lane} lane without one`, async (t) => {
            t.after(() => server.psql(`alter ${limit} connection limit -1`));
            await health(instance, 200);
            await server.psql(`alter ${limit} connection limit 5`);
            await endOne(lane);
            assert.equal((await health(instance, 503, 'exhausted')).database, 'connected');
            for (let i = 0; i < 8; i++) assert.equal((await curl(`${instance.url}/health`)).status, 503, 'whichever worker answers');
            assert.match(await doctor(instance), /error: +lanes: 1 .*none left[^]*error: +connections: PostgreSQL has no connection left/);
            await assert.rejects(instance.queenctl('scale', '3'), /need 24 database connections/);
            await server.psql(`alter ${limit} connection limit -1`);
            await health(instance, 200);
        });
    }

    it('tell another cause apart', async (t) => {
        t.after(() => server.psql('alter role app login'));
        await server.psql('alter role app nologin');
        await endOne('kv');
        await health(instance, 503, 'failing');
        assert.doesNotMatch(await doctor(instance), /left/);
    });
});

describe('max_connections = 25', () => {
    it('lowers the default of four cores to one worker, whose extra connections yield to a lane without any', async (t) => {
        const instance = await start('', 4);
        t.after(() => instance.stop());
        assert.match(instance.log('worker'), /1 workers instead of 2/);
        await instance.queenctl('reload');
        await serves(instance);

        const holder = spawn('psql', ['-Xq', '-d', databaseUrl([server], { database: 'app' })], { stdio: ['pipe', 'ignore', 'inherit'] });
        t.after(() => holder.kill());
        holder.stdin.write('begin; lock table queen.log_segments;\n');
        await until(async () => await server.psql("select count(*) from pg_stat_activity where application_name = 'psql' and state = 'idle in transaction' and query ~ '^lock'") === '1', 'the lock');
        const trips = [];
        await until(async () => {
            trips.push(assertRoundTrip(instance.url, `held-${trips.length}`));
            return await sessions("application_name like 'queen-push %'") === 2;
        }, 'a second connection for pushes');
        holder.stdin.end();
        await Promise.all([once(holder, 'close'), ...trips]);

        // Twelve are just enough for one worker, so the flusher gets one only if all extra ones are closed.
        t.after(() => server.psql('alter role app connection limit -1'));
        await server.psql('alter role app connection limit 12');
        // The flusher may have opened a second connection, and with that one left it would lack nothing.
        await server.psql("select pg_terminate_backend(pid, 10000) from pg_stat_activity where application_name like 'queen-flusher %'");
        await until(async () => await sessions("application_name like 'queen-flusher %'") === 1, 'the flusher is connected');
        assert.equal(await sessions("application_name like 'queen-push %'"), 1);
        await health(instance, 200);
    });

    it('lets too many workers start, with a warning, and is not healthy', async (t) => {
        const instance = await start(4);
        t.after(() => instance.stop());
        assert.match(instance.log('migrate'), /warning: connections: .*cannot work with fewer than 36/);
        await health(instance, 503, 'exhausted');
        assert.match(await doctor(instance), /error: +lanes: .*PostgreSQL has none left. Raise max_connections/);
    });
});
