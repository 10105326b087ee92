// What the commands and the programs do beside a team's own nginx and PostgreSQL.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, freePort, run, signal, startInstance } from '../lib/instance.mjs';
import { databaseUrl, psql, serverDirectory, startPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/wait.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { assertRoundTrip, asUser, isRoot, makeCertificate } from './lib/setup.mjs';
import { send, useIncludes } from './lib/site.mjs';

const dir = useIncludes();

describe('Queen with its own nginx and PostgreSQL', () => {
    let postgres, instance, nginx, url;
    const queen = (command, { env } = instance) => run(`${checkout}/deploy/queen.sh`, [command], { env });
    const counters = async () => JSON.parse(await instance.queenctl('status', '--json')).counters;
    const startSite = (directives) => startOwnNginx((address) => `include ${dir}/nginx/queen-http.conf; server { listen ${address}; ${directives} }`);
    const poolPid = () => Number(fs.readFileSync(`${instance.runDir}/pid/worker.pid`, 'utf8'));

    before(async () => {
        const { certificate, key } = await makeCertificate(dir), { uid, gid } = await asUser('queen');
        fs.chmodSync(key, 0o600);
        if (isRoot) fs.chownSync(key, uid, gid);
        postgres = await startPostgres({ max_connections: 50, ssl: 'on', ssl_cert_file: certificate, ssl_key_file: key });
        url = databaseUrl([postgres]);
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url, QUEEN_NGINX: 'false', QUEEN_SOCKET: `${dir}/worker.sock` } });
        nginx = await startSite(`location / { include ${dir}/nginx/location/api.conf; fastcgi_pass queen_workers; }`);
    });
    after(async () => {
        await nginx?.stop();
        await instance?.stop();
        await postgres?.remove();
    });

    it('queen status says what is true', async () => {
        const { worker, flusher, keeper } = instance.pids();
        const shown = await queen('status', { env: { PATH: process.env.PATH, QUEEN_RUN_DIR: instance.runDir } });
        assert.match(shown, new RegExp(`^nginx +your own.*\nworker +${worker} \nflusher +${flusher} \nkeeper +${keeper} \npostgres +your own, reachable`));
    });

    it('queen ready and alive fail without the socket', async (t) => {
        assert.equal(await queen('ready'), 'healthy\n');
        fs.renameSync(`${dir}/worker.sock`, `${dir}/moved.sock`);
        t.after(() => fs.renameSync(`${dir}/moved.sock`, `${dir}/worker.sock`));
        await assert.rejects(queen('ready'), /not healthy/);
        await assert.rejects(queen('alive'), /no worker answers/);
    });

    it('queen ready fails without token keys', async (t) => {
        const keys = { JWT_ENABLED: 'true', JWT_ALGORITHM: 'RS256', JWT_AUDIENCE: 'queen', JWT_JWKS_URL: `http://127.0.0.1:${await freePort()}/` };
        const keyless = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url, QUEEN_NGINX: 'false', ...keys } });
        t.after(() => keyless.stop());
        await assert.rejects(queen('ready', keyless), /not healthy/);
        await assert.rejects(queen('status', keyless), /until the token keys arrive/);
        await queen('alive', keyless);
    });

    it('stale includes are named for as long as their nginx runs', async () => {
        assert.doesNotMatch(instance.log('worker'), /stale/);
        const unversioned = fs.readFileSync(`${dir}/nginx/location/api.conf`, 'utf8').replace(/^fastcgi_param HTTP_QUEEN_INCLUDES .*/m, '');
        const old = await startSite(`location / { ${unversioned} fastcgi_pass queen_workers; }`);
        try {
            for (const site of [old, nginx]) await assertRoundTrip(site.url, 'includes');
            await until(() => /nginx includes: stale.*reload nginx/.test(instance.log('worker')), 'the log line');
            assert.match(await queen('status'), /^nginx includes: stale/m);
            assert.match(await instance.queenctl('doctor').catch(String), /warning: +nginx includes.*stale/);
        } finally {
            await old.stop();
        }
        await until(async () => (await counters()).stale_includes === 0, 'the finding ends');
        assert.doesNotMatch(await queen('status'), /stale/);
    });

    it('whoami tells a proxy whether the includes pass X-Queen-Scope on', async (t) => {
        const earlier = fs.readFileSync(`${dir}/nginx/location/api.conf`, 'utf8').replace(/^fastcgi_param HTTP_X_QUEEN_SCOPE .*/m, '');
        const old = await startSite(`location / { ${earlier} fastcgi_pass queen_workers; }`);
        t.after(() => old.stop());
        const headers = { 'X-Queen-Scope': '{"v":1,"layers":[[]]}' };
        const isConfined = async (site) => JSON.parse((await send(site.url, '/api/v1/whoami', { headers })).text).confined;
        assert.deepEqual([await isConfined(old), await isConfined(nginx)], [false, true]);
    });

    it('HUP, USR1 and USR2 end no program', async () => {
        const pool = poolPid(), programs = () => ['worker', 'flusher', 'keeper'].map((kind) => [kind, instance.pids()[kind][0]]), running = programs();
        for (const name of ['SIGHUP', 'SIGUSR1', 'SIGUSR2']) {
            for (const [kind, pid] of name === 'SIGUSR2' ? running : [...running, ['worker', pool]]) {
                signal([pid, Number(fs.readFileSync(`${instance.runDir}/pid/${kind}.supervisor`, 'utf8'))], name);
                await until(() => new RegExp(`\\[${pid}\\].*${name} is ignored`).test(instance.log(kind)), `${name} in the log of ${kind}`);
            }
        }
        await assertRoundTrip(nginx.url, 'signalled');
        assert.deepEqual([poolPid(), programs()], [pool, running]);
    });

    it('USR2 makes the pool reload, and a waiting poll gets its message', async () => {
        const [worker] = instance.pids().worker, poll = send(nginx.url, '/api/v1/pop/queue/reloaded?wait=true&timeout=55000');
        await until(async () => (await counters()).pop_parked === 1, 'the poll waits');
        signal([poolPid()], 'SIGUSR2');
        await until(() => instance.log('worker').includes('reloaded on SIGUSR2'), 'the reload');
        await send(nginx.url, '/api/v1/push', { body: '{"items":[{"queue":"reloaded","payload":1}]}' });
        assert.equal((await poll).status, 200);
        await until(() => !instance.pids().worker.includes(worker), 'the old worker ends');
    });

    it('scale warns with the sum of the connections', async () => {
        assert.match(await instance.queenctl('scale', '2'), /^warning: .* 2 x 20 \+ 11 = 51 database connections, and PostgreSQL has room for \d+/m);
        await instance.queenctl('scale', '1');
        await until(() => instance.pids().worker.length === 1, 'the old workers end');
        assert.doesNotMatch(await instance.queenctl('scale', '1'), /warning/);
    });

    it("the programs use TLS when spawn-fcgi leaves them another user's HOME", { skip: !isRoot }, async (t) => {
        const runDir = serverDirectory(), bin = `${instance.runDir}/bin`;
        const env = { PATH: process.env.PATH, HOME: `${dir}/home`, QUEEN_RUN_DIR: runDir, QUEEN_WORKERS: 1, QUEEN_DATABASE_URL: databaseUrl([postgres], { user: 'spawned' }) };
        fs.mkdirSync(env.HOME, { mode: 0o700 });
        await psql(url, 'create role spawned login superuser');
        const children = ['pool', 'flusher', 'keeper'].map((name) =>
            spawn('spawn-fcgi', ['-n', '-u', 'queen', '-s', `${runDir}/${name}-fastcgi.sock`, '--', `${bin}/queen-${name}`], { env, cwd: '/', stdio: 'ignore' }));
        t.after(async () => {
            await Promise.all(children.map((child) => child.kill() && once(child, 'exit')));
            await run(`${bin}/queenctl.program`, ['shm-remove', '--force'], { env, cwd: '/', ...await asUser('queen') });
            fs.rmSync(runDir, { recursive: true });
        });
        const sessions = `from pg_stat_activity join pg_stat_ssl using (pid) where usename = 'spawned' and application_name ~ '-(push|flusher|keeper) '`;
        await until(async () => await psql(url, `select count(distinct application_name) ${sessions}`) === '3', 'each program connects');
        assert.equal(await psql(url, `select bool_and(ssl) ${sessions}`), 't');
    });
});
