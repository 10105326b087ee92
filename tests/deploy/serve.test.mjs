// What containers need from the scripts, without a container. tests/container runs the image itself.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { checkout, freePort, Instance, run, signal, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/wait.mjs';
import { assertRoundTrip, asUser, curl, isRoot, scratchDirectory } from './lib/setup.mjs';

const script = `${checkout}/deploy/queen.sh`;

describe('the scripts, as containers use them', () => {
    it("a user without an account serves from root's volume, waits for the database and logs on stdout", { skip: !isRoot }, async (t) => {
        const user = { uid: 54321, gid: 54322 }, volume = scratchDirectory(), port = await freePort(), server = await startPostgres();
        fs.chownSync(volume, 0, user.gid);
        fs.chmodSync(volume, 0o2775);
        fs.mkdirSync(`${volume}/lost+found`, { mode: 0o700 });
        const env = {
            PATH: process.env.PATH, QUEEN_RUN_DIR: volume, QUEEN_PORT: String(port), QUEEN_BIND: '127.0.0.1', QUEEN_WORKERS: '1',
            QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_ACCESS_LOG: 'true',
            http_proxy: `http://127.0.0.1:${await freePort()}`, // not for the script's own requests
        };
        const queen = (command) => run(script, [command], { env, cwd: '/', ...user });
        const forgetKey = () => run(`${volume}/bin/queenctl`, ['forget-key'], { env, cwd: '/', ...user });
        const instance = new Instance({ url: `http://127.0.0.1:${port}`, runDir: volume, env });
        await server.ctl('stop');
        const child = spawn(script, ['serve'], { env, cwd: '/', ...user, stdio: ['ignore', 'pipe', 'inherit'] });
        const closed = once(child, 'close');
        let output = '';
        child.stdout.on('data', (text) => { output += text; });
        const logged = (pattern) => until(() => pattern.test(output), () => `${pattern} in ${output}`, 60000);
        t.after(async () => {
            child.kill('SIGKILL');
            await run(script, ['down'], { env, cwd: '/', ...user });
            await server.remove();
            fs.rmSync(volume, { recursive: true });
        });

        await logged(/waiting for the database: .*refused/);
        await queen('alive');
        await server.ctl('start');
        await logged(/Queen is up/);
        assert.match(output, /^schema \d+: [1-9]\d+ migrations/m);
        assert.doesNotMatch(output, /applied \d+_/);
        assert.equal(await queen('ready'), 'healthy\n');
        await assertRoundTrip(instance.url, 'orders');
        await logged(/method="POST" path="\/api\/v1\/push"/);
        await forgetKey();
        await logged(/audit: encryption.forget_key outcome="done"/);
        signal(instance.pids().keeper, 'SIGKILL');
        await logged(/supervise.* keeper: ended with status 137/);
        assert.equal(fs.statSync(`${volume}/nginx.conf`).mode & 0o077, 0);

        await server.ctl('stop');
        await queen('alive');
        await assert.rejects(queen('ready'), /not healthy/);
        await server.ctl('start');

        child.kill('SIGKILL');
        await instance.killAll();
        await closed; // the relay has ended too
        await assert.rejects(queen('alive'), /no worker answers/);
        await forgetKey(); // does not wait for a reader of the FIFO that is left
        await queen('up');
        assert.equal((await curl(`${instance.url}/health`)).status, 200);
        assert.match(instance.log('worker'), /INFO/);
        await queen('down');
        await queen('purge');
        assert.deepEqual(fs.readdirSync(volume), ['lost+found']);
    });

    it('DATABASE_URL alone stops a first start', async () => {
        const start = startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: '', DATABASE_URL: 'postgresql://app:hunter2@127.0.0.1:1/app' } });
        await assert.rejects(start.then((instance) => instance.stop()), ({ message }) => {
            assert.match(message, /DATABASE_URL is set, but Queen reads QUEEN_DATABASE_URL/);
            assert.doesNotMatch(message, /hunter2/);
            return true;
        });
    });

    it('an existing private cluster is used despite DATABASE_URL, and after a kill whose process ids have come back', async (t) => {
        const instance = await startInstance({ workers: 1, migrated: true, env: { QUEEN_DATABASE_URL: '' } });
        const other = spawn('sleep', ['300'], await asUser('queen'));
        t.after(() => other.kill() && instance.stop());
        await instance.psql('create table kept as select 7');
        await instance.killAll();
        for (const file of ['postgres/data/postmaster.pid', 'postgres/.s.PGSQL.5432.lock', 'nginx.pid', 'pid/worker.supervisor']) {
            const path = `${instance.runDir}/${file}`;
            fs.writeFileSync(path, fs.readFileSync(path, 'utf8').replace(/^\d+/, other.pid));
        }
        instance.env.DATABASE_URL = 'postgresql://127.0.0.1:1/app';
        assert.match(await instance.up(), /\(private cluster\)/);
        assert.equal(await instance.psql('table kept'), '7');
        assert.equal(other.signalCode, null);
    });
});
