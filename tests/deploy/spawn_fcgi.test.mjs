// The pool, and plain workers, under spawn-fcgi, which points their stderr at /dev/null.
// An ordinary instance supplies the database, the programs and an nginx configuration to copy.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { after, describe, it } from 'node:test';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { Queen, until, useQueen } from '../lib/queen.mjs';

const read = (file) => (fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '');
const logged = (file, pattern) => until(() => pattern.test(read(file)), `${pattern} in ${file}`);

const START_BY_HAND = `install -d -o queen -g www-data -m 2750 /run/queen
queenctl migrate
runuser -u queen -- spawn-fcgi -s /run/queen/worker.sock -M 0660 -b 4096 -P /var/lib/queen/pool.pid -- /usr/lib/queen/queen-pool
for name in flusher keeper; do
    runuser -u queen -- setsid -f sh -c "echo \\$\\$ >/var/lib/queen/$name.pid
        while true; do /usr/lib/queen/queen-$name; sleep 1; done" >/dev/null 2>&1
done`;

describe('plain spawn-fcgi', () => {
    const hosts = [];
    after(() => {
        for (const { dir, env, pids } of hosts) {
            signal(pids, 'SIGKILL');
            spawnSync(program('queenctl.program'), ['shm-remove', '--force'], { env: { PATH: env.PATH, QUEEN_RUN_DIR: dir } });
            fs.rmSync(dir, { recursive: true, maxRetries: 5 });
        }
    });
    const c = useQueen({ workers: 1 });
    const program = (name) => `${c.instance.runDir}/bin/${name}`;

    function spawnWorkers(count, settings = () => ({})) {
        const dir = fs.mkdtempSync(`${os.tmpdir()}/queen-spawn-`);
        const env = {
            PATH: `${process.env.PATH}:/usr/sbin`,
            QUEEN_RUN_DIR: dir,
            QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen`,
            ...settings(dir),
        };
        spawnSync('spawn-fcgi', ['-F', count, '-s', `${dir}/worker.sock`, '-M', '0660', '-b', '4096', '-P', `${dir}/workers.pid`, '--', program('queen-worker')], { env });
        hosts.push({ dir, env, pids: read(`${dir}/workers.pid`).split('\n').filter(Boolean).map(Number) });
        return hosts.at(-1);
    }

    async function startFront({ dir, env, pids }, socket = `${dir}/worker.sock`) {
        const { runDir } = c.instance;
        const port = await freePort();
        fs.mkdirSync(`${dir}/nginx`);
        const includes = fs.readdirSync(`${runDir}/nginx`).filter((name) => name.endsWith('.conf')).map((name) => `nginx/${name}`);
        for (const file of ['nginx.conf', ...includes]) {
            const text = read(`${runDir}/${file}`).replaceAll(`${runDir}/worker.sock`, socket);
            fs.writeFileSync(`${dir}/${file}`, text.replaceAll(runDir, dir).replaceAll(`:${c.instance.port}`, `:${port}`));
        }
        pids.push(spawn('nginx', ['-e', 'stderr', '-c', `${dir}/nginx.conf`, '-g', 'daemon off; master_process off;'], { env, stdio: 'ignore' }).pid);
        const queen = new Queen({ url: `http://127.0.0.1:${port}` });
        await until(() => queen.get('/health').then((answer) => answer.status === 200, () => false), 'health');
        return queen;
    }

    it('serves push, pop and ack, and logs to the run directory', async () => {
        const host = spawnWorkers(2);
        for (const name of ['queen-flusher', 'queen-keeper']) host.pids.push(spawn(program(name), { env: host.env, stdio: 'ignore' }).pid);
        const queen = await startFront(host);
        await queen.push('orders', ['a']);
        await (await queen.take('orders', ['a'])).complete();
        assert.equal((await queen.pop('orders', { batch: 'many' })).status, 400);
        queen.close();
        await logged(`${host.dir}/queen.log`, /request failed request_id="[\w.-]+" .* queue="orders"/);
        for (const pid of host.pids.slice(0, 4)) await logged(`${host.dir}/queen.log`, new RegExp(`INFO queen-\\w+\\[${pid}\\]`));
    });

    it('scales and reloads a pool that was started by hand, and upgrades one that queen up started', async (t) => {
        // An installation in one directory. Only root can change the user.
        const dir = fs.mkdtempSync(`${os.tmpdir()}/queen-spawn-`);
        const isRoot = process.getuid() === 0;
        const local = (text) => (isRoot ? text : text.replace(/runuser -u queen -- |-o queen -g www-data /g, ''))
            .replaceAll('/var/lib/queen', `${dir}/data`).replace(/\/(?:usr\/)?(lib|etc|run)\/queen\b(?!-)/g, `${dir}/$1`);
        const host = { dir, env: { PATH: `${dir}/lib:${process.env.PATH}:/usr/sbin` }, pids: [] };
        hosts.push(host);
        fs.chmodSync(dir, 0o755);
        for (const folder of ['lib', 'etc', 'data']) fs.mkdirSync(`${dir}/${folder}`);
        for (const name of ['queen-pool', 'queen-worker', 'queen-flusher', 'queen-keeper']) fs.copyFileSync(program(name), `${dir}/lib/${name}`);
        fs.copyFileSync(program('queenctl.program'), `${dir}/lib/queenctl`);
        await run('sh', ['-c', 'cp "$0"/deploy/*.sh . && ln -s queen.sh queen', checkout], { cwd: `${dir}/lib` });
        fs.writeFileSync(`${dir}/lib/defaults.env`, local(read(`${checkout}/deploy/installed.env`)));
        fs.writeFileSync(`${dir}/etc/queen.env`, `QUEEN_DATABASE_URL=host=${c.instance.runDir}/postgres user=queen dbname=queen\nQUEEN_NGINX=false\nQUEEN_WORKERS=1\n`);
        if (isRoot) await run('chown', ['queen:', `${dir}/data`]);

        const shell = (text) => run('bash', ['-ec', local(text)], { env: host.env, cwd: '/' });
        t.after(() => shell('queen down'));
        // New programs with another layout of the shared memory have the same effect.
        const changeSegment = (slots) => fs.appendFileSync(`${dir}/etc/queen.env`, `QUEEN_WORKER_SLOTS=${slots}\n`);
        const alive = async () => [...(await shell('queenctl status')).matchAll(/(worker|flusher|keeper) +pid +(\d+) +alive/g)];
        const running = (kinds) => until(async () => (await alive()).map(([, kind]) => kind).sort().join() === kinds.join(), `${kinds} run`);

        await shell(START_BY_HAND);
        const [pool, ...loops] = await Promise.all(['pool', 'flusher', 'keeper'].map(async (name) => {
            await logged(`${dir}/data/${name}.pid`, /\d/);
            return Number(read(`${dir}/data/${name}.pid`));
        }));
        host.pids.push(pool, ...loops.map((pid) => -pid));
        const queen = await startFront(host, `${dir}/run/worker.sock`);
        t.after(() => queen.close());
        await running(['flusher', 'keeper', 'worker']);
        await shell('queenctl scale 4');
        await running(['flusher', 'keeper', ...Array(4).fill('worker')]);
        await queen.push('scaled', ['a']);
        await (await queen.take('scaled', ['a'])).complete();

        await shell('queenctl scale 1 && queenctl reload');
        await running(['flusher', 'keeper', 'worker']);
        await logged(`${dir}/data/queen.log`, /queen-pool/);
        const started = [pool, ...loops, ...(await alive()).map((match) => match[2])];
        changeSegment(20);
        await assert.rejects(shell('queen upgrade'), /started by hand or by another supervisor: stop all its programs/);
        await assert.rejects(shell('queen down'), /started another way/);
        signal([pool, ...loops.map((pid) => -pid)], 'SIGTERM');
        await until(() => !started.some((pid) => fs.existsSync(`/proc/${pid}/exe`)), 'the programs end');
        await shell('queenctl shm-remove');
        assert.deepEqual(await alive(), [], 'the old segment is replaced');

        await shell('QUEEN_LOG_LEVEL=warn queen up');
        changeSegment(30);
        await assert.rejects(shell('queen upgrade'), /other values of QUEEN_LOG_LEVEL in/);
        assert.match(await shell('QUEEN_LOG_LEVEL=warn queen upgrade'), /Queen is up/);
        await queen.push('upgraded', ['a']);
        await (await queen.take('upgraded', ['a'])).complete();
    });

    it('logs to a chosen file and follows its rotation', async () => {
        const { dir, pids } = spawnWorkers(1, (runDir) => ({ QUEEN_LOG_OUTPUT: `${runDir}/chosen.log` }));
        await logged(`${dir}/chosen.log`, /serving/);
        fs.renameSync(`${dir}/chosen.log`, `${dir}/chosen.log.1`);
        signal(pids, 'SIGTERM');
        await logged(`${dir}/chosen.log`, /stopping/);
    });

    for (const [name, value] of [['QUEEN_MAX_BODY_BYTES', 'big'], ['QUEEN_LOG_FORMAT', 'xml'], ['QUEEN_LOG_OUTPUT', 'relative'], ['QUEEN_LOG_OUTPUT', '/nonexistent/log']]) {
        it(`logs the start-up error for ${name}=${value}`, async () => {
            const { dir } = spawnWorkers(1, () => ({ [name]: value }));
            await logged(`${dir}/queen.log`, new RegExp(`cannot start: ${name}.*${value}`));
        });
    }
});
