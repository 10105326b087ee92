// Starting and stopping: twice, side by side, after kills, as another user, by a signal; nothing stays behind.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { Client } from '../lib/http.mjs';
import { checkout, freePort, run, signal, startInstance } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';

const script = path.join(checkout, 'deploy', 'queen.sh');

async function status(url, target = '/health') {
    const client = new Client(url);
    try {
        return (await client.request('GET', target)).status;
    } catch (error) {
        return error.code ?? error.message;
    } finally {
        client.close();
    }
}

/* Every process of an instance, or of one of its components. */
function processes(runDir, component = '') {
    const found = [];
    for (const pid of fs.readdirSync('/proc')) {
        try {
            if (/^\d+$/.test(pid) && fs.readlinkSync(`/proc/${pid}/fd/2`).startsWith(`${runDir}/log/${component}`)) found.push(Number(pid));
        } catch {
            // ended, or not ours to look at
        }
    }
    return found;
}

/* undefined: it has ended. */
const userOf = (pid) => fs.statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid;

/* The file of an instance's shared memory: what its worker has mapped. */
function sharedMemory(instance) {
    return fs.readFileSync(`/proc/${instance.pids().worker[0]}/maps`, 'utf8').match(/\/dev\/shm\/queen\.\S+/)[0];
}

function assertNothingLeft(instance) {
    assert.deepEqual(processes(instance.runDir), []);
    const left = fs.readdirSync(instance.runDir).filter((f) => /\.(fifo|sock|pid)$/.test(f));
    assert.deepEqual(left, []);
    assert.equal(fs.existsSync(path.join(instance.runDir, 'postgres', 'data', 'postmaster.pid')), false);
}

describe('life of an instance', () => {
    // The tests share it. Most find it in the state that they need.
    let instance;
    before(async () => { instance = await startInstance({ up: false, env: { RETENTION_INTERVAL: '7000' } }); });
    after(() => instance.stop());
    // After a restart of PostgreSQL, the workers become healthy one by one.
    const running = () => until(async () => await status(instance.url) === 200
        || instance.up().then(() => true, (error) => assert.match(error.message, /already running, but not healthy/)), 'the instance is healthy', 60000);
    const stopped = () => processes(instance.runDir).length === 0 || instance.down();

    it("the banner's commands show a message without creating a cursor", async () => {
        await stopped();
        const [push, look] = (await instance.up()).match(/curl .*/g);
        await run('sh', ['-c', push]);
        assert.deepEqual(JSON.parse(await run('sh', ['-c', look])).messages.map((m) => m.data), [{ total: 30 }]);
        assert.equal(await instance.psql('select count(*) from queen.log_consumers'), '0');
    });

    it('processes are unprivileged, sockets and FIFOs are not for everybody', async () => {
        await running();
        const { uid } = fs.statSync(instance.runDir);
        for (const pid of processes(instance.runDir)) {
            if (userOf(pid) === undefined) continue;
            assert.notEqual(userOf(pid), 0, `process ${pid}`);
            // libpq looks for certificates there, and does without TLS when it may not.
            let environment = '';
            try {
                environment = fs.readFileSync(`/proc/${pid}/environ`, 'latin1');
            } catch {
                // ended meanwhile
            }
            assert.doesNotMatch(environment, /(^|\0)HOME=\/root\0/);
        }
        const others = await run('find', [instance.runDir, '-ignore_readdir_race', '-uid', '0']);
        assert.equal(uid === 0 ? '' : others, '', 'of root');
        assert.equal(fs.statSync(instance.runDir).mode & 0o777, 0o700);
        assert.equal(fs.statSync(path.join(instance.runDir, 'environment')).mode & 0o777, 0o600);
        const modes = fs.readdirSync(instance.runDir).filter((f) => /\.(fifo|sock)$/.test(f)).map((f) => fs.statSync(path.join(instance.runDir, f)).mode & 0o777);
        assert.ok(modes.length >= 5);
        for (const mode of modes) assert.ok(mode === 0o600 || mode === 0o660, mode.toString(8));
    });

    it('two instances side by side; each has its own shared memory and takes only its own down', async (t) => {
        await running();
        const other = await startInstance({ workers: 1 });
        t.after(() => other.stop());
        assert.deepEqual([await status(other.url), await status(instance.url)], [200, 200]);
        const memory = [other, instance].map(sharedMemory);
        assert.notEqual(memory[0], memory[1]);
        const pids = instance.pids();
        await other.down();
        assert.deepEqual(instance.pids(), pids);
        assert.equal(await status(instance.url), 200);
        assert.deepEqual(memory.map((f) => fs.existsSync(f)), [false, true]);
    });

    it('an existing PostgreSQL instead of a private one', async () => {
        await running();
        await instance.psql('create database other');
        const url = `postgresql:///other?host=${encodeURIComponent(path.join(instance.runDir, 'postgres'))}&user=queen`;
        const guest = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } });
        try {
            assert.equal(await status(guest.url), 200);
            assert.equal(guest.pids().postmaster.length, 0);
            assert.equal(await guest.psql('select current_database()'), 'other');
            await guest.down();
            const again = spawnSync(script, ['up'], { env: { ...guest.env, QUEEN_DATABASE_URL: '' }, encoding: 'utf8' });
            assert.match(again.stderr, /used another PostgreSQL last time: set QUEEN_DATABASE_URL again/);
            assert.notEqual(again.status, 0);
        } finally {
            await guest.stop();
        }
        assert.equal(await status(instance.url), 200);
    });

    it('up twice, down, up with the data of before, down twice', async () => {
        await running();
        assert.equal(await status(instance.url), 200);
        const earlier = instance.pids();
        assert.match(await instance.up(), /already up: http:\/\/127\.0\.0\.1:\d+/);
        assert.deepEqual(instance.pids(), earlier);
        await instance.psql('create table public.kept as select 42 as n');
        const memory = sharedMemory(instance);
        await instance.down();
        assert.equal(fs.existsSync(memory), false);
        assertNothingLeft(instance);
        assert.equal(await status(instance.url), 'ECONNREFUSED');
        await instance.up();
        assert.equal(await instance.psql('select n from public.kept'), '42');
        assert.match(await instance.down(), /^stopped/);
        assert.match(await instance.down(), /^was not running/);
    });

    it('run stops everything on SIGINT and on SIGTERM, also what was killed, and ends after down', async () => {
        await stopped();
        for (const stop of ['SIGINT', 'SIGTERM', 'down']) {
            const child = spawn(script, ['run'], { env: instance.env, stdio: ['ignore', 'pipe', 'pipe'] });
            let output = '';
            child.stdout.on('data', (d) => { output += d; });
            child.stderr.on('data', (d) => { output += d; });
            const ended = new Promise((resolve) => child.once('close', resolve));
            await until(() => output.includes('Ctrl-C'), 'run is up');
            assert.equal(await status(instance.url), 200);
            assert.match(output, /curl http:\/\/127\.0\.0\.1:\d+\/api\/v1\/push/);
            // The server that must now come up to be stopped in good order has to hear the signals.
            if (stop === 'SIGTERM') signal(processes(instance.runDir, 'postgres'), 'SIGKILL');
            if (stop === 'down') await instance.down();
            else child.kill(stop);
            assert.equal(await ended, 0, output);
            assert.doesNotMatch(output, /did not stop/);
            assertNothingLeft(instance);
        }
    });

    it('a start that fails or is interrupted leaves nothing running', async () => {
        if (!fs.existsSync(path.join(instance.runDir, 'pid'))) await running();
        await stopped();
        const failed = spawnSync(script, ['up'], { env: { ...instance.env, QUEEN_MAX_BODY_BYTES: '1 apple' }, encoding: 'utf8' });
        assert.notEqual(failed.status, 0);
        assert.match(failed.stderr, /nginx refuses|QUEEN_MAX_BODY_BYTES/);
        assertNothingLeft(instance);
        for (const [command, component] of [['run', 'postgres'], ['run', 'worker'], ['up', 'postgres']]) {
            fs.writeFileSync(path.join(instance.runDir, 'pid', 'nginx.pid'), ''); // as a killed supervisor leaves it
            const child = spawn(script, [command], { env: instance.env, stdio: ['ignore', 'pipe', 'ignore'], detached: true });
            const ended = Promise.all([new Promise((resolve) => child.once('exit', resolve)), text(child.stdout)]);
            await until(() => processes(instance.runDir, component).length > 0, `${command} starts ${component}`);
            process.kill(-child.pid, 'SIGINT'); // as a terminal does: to all of them
            const [code, output] = await ended;
            assert.equal(code, output.includes('Queen is up') ? 0 : 130); // the start may have been quicker than the signal
            assertNothingLeft(instance);
        }
        await instance.up();
        assert.equal(await status(instance.url), 200);
    });

    it('up leaves a running instance alone while its database does not answer', async () => {
        await running();
        const postgres = () => processes(instance.runDir, 'postgres');
        try {
            assert.match(await instance.queenctl('config'), /^RETENTION_INTERVAL=7000$/m);
            const earlier = instance.pids();
            signal(earlier.postmaster, 'SIGSTOP'); // it makes no new ones
            signal(postgres(), 'SIGSTOP');
            const again = spawnSync(script, ['up'], { env: instance.env, encoding: 'utf8' });
            assert.deepEqual([again.status, instance.pids()], [3, earlier]);
            assert.match(again.stderr, /already running, but not healthy/);
            signal(postgres(), 'SIGCONT');
            // Without a supervisor nobody would start it again.
            signal([Number(fs.readFileSync(path.join(instance.runDir, 'pid', 'nginx.supervisor'), 'utf8'))], 'SIGTERM');
            await until(() => processes(instance.runDir, 'nginx').length === 0, 'nginx is gone');
            await instance.up();
            assert.equal(await status(instance.url), 200);
        } finally {
            signal(postgres(), 'SIGCONT');
        }
    });

    it('programs that are killed come back by themselves, also when what they left holds the port', async () => {
        await running();
        for (const kind of ['nginx', 'worker', 'flusher', 'keeper', 'postmaster']) {
            const earlier = instance.pids();
            signal(kind === 'nginx' ? [earlier.nginx[0]] : earlier[kind], 'SIGKILL');
            await until(() => {
                const now = instance.pids();
                return now[kind].length === earlier[kind].length && !now[kind].includes(earlier[kind][0]);
            }, `${kind} is replaced`);
            await until(async () => (await status(instance.url)) === 200, `healthy after ${kind} was killed`, 60000);
        }
    });

    it('a killed supervisor is replaced, and its program with it', async () => {
        await running();
        const names = ['postgres', 'flusher', 'keeper', 'worker', 'nginx'];
        const first = () => names.map((name) => Number(fs.readFileSync(path.join(instance.runDir, 'pid', `${name}.supervisor`), 'utf8')));
        // A stand-by reads from a pipe; what else looks like a supervisor is a passing subshell of one.
        const standbys = () => instance.pids().supervisor.filter((pid) => { try { return fs.readlinkSync(`/proc/${pid}/fd/0`).startsWith('pipe:'); } catch { return false; } });
        const whole = () => { const { supervisor } = instance.pids(); return standbys().length === 5 && first().every((pid) => supervisor.includes(pid)); };
        // The second round kills those that took over; between them the stand-bys die.
        for (let round = 0; round < 2; round++) {
            const killed = first();
            signal(killed, 'SIGKILL');
            await until(() => whole() && !first().some((pid) => killed.includes(pid)), 'others took over', 60000);
            await until(async () => (await status(instance.url)) === 200, 'healthy again', 60000);
            const killedToo = standbys();
            signal(killedToo, 'SIGKILL');
            await until(() => whole() && !standbys().some((pid) => killedToo.includes(pid)), 'there are new stand-bys');
        }
        // A program dies with its stand-by: the first must notice both.
        for (let round = 0; round < 5; round++) {
            const { flusher } = instance.pids();
            signal([...standbys(), ...flusher], 'SIGKILL');
            await until(() => whole() && instance.pids().flusher.length === 1 && !instance.pids().flusher.includes(flusher[0]), 'both are back');
        }
        await instance.down();
        assertNothingLeft(instance);
    });

    it('down finds what lost its supervisor', async () => {
        await running();
        assert.equal(instance.pids().supervisor.length, 10); // two for each program
        await instance.killAll('supervisor');
        await instance.down();
        assertNothingLeft(instance);
    });

    it('up works after a SIGKILL of everything; down does too', async () => {
        await running();
        for (const next of ['up', 'down']) {
            await until(() => {
                const left = processes(instance.runDir); // supervisors start others until they are dead too
                signal(left, 'SIGKILL');
                return left.length === 0;
            }, 'everything is dead');
            instance.env.QUEEN_ACK_REGISTRY_MB = '2'; // what was left in shared memory has another size
            await instance[next]();
            if (next === 'up') assert.equal(await status(instance.url), 200);
        }
        assertNothingLeft(instance);
    });
});

describe('ports, settings and directories', () => {
    it('a port in use is an error before anything is started', async () => {
        const holder = net.createServer().listen(0, '127.0.0.1');
        await new Promise((resolve) => holder.once('listening', resolve));
        const { port } = holder.address();
        try {
            await assert.rejects(startInstance({ port }), (error) => {
                assert.match(error.message, new RegExp(`port ${port} is in use`));
                return true;
            });
        } finally {
            holder.close();
        }
    });

    it('settings that make no sense are errors that name them', async (t) => {
        const instance = await startInstance({ up: false });
        t.after(() => instance.stop());
        const refused = async (env, pattern) => {
            await assert.rejects(run(script, ['up'], { env: { ...instance.env, ...env } }), (error) => {
                assert.match(error.message, pattern);
                return true;
            });
        };
        await refused({ QUEEN_PORT: 'http' }, /QUEEN_PORT=http/);
        await refused({ QUEEN_WORKERS: '0' }, /QUEEN_WORKERS=0/);
        await refused({ QUEEN_ZSTD_LEVEL: '99' }, /QUEEN_ZSTD_LEVEL/);
        await refused({ QUEEN_WORKER_SLOTS: 'many' }, /QUEEN_WORKER_SLOTS=many/);
        await refused({ FILE_BUFFER_DIR: 'spool' }, /FILE_BUFFER_DIR=spool: an absolute path/);
        await refused({ FILE_BUFFER_DIR: '/proc/spool' }, /FILE_BUFFER_DIR=.*must be able to write/);
        await refused({ JWT_ENABLED: 'true' }, /needs JWT_SECRET/);
        await refused({ QUEEN_ENCRYPTION_KEY: 'ab'.repeat(31) }, /QUEEN_ENCRYPTION_KEY: a key must be 32 bytes/);
        await refused({ QUEEN_DATABASE_URL: 'postgresql://queen@127.0.0.1:1/queen' }, /QUEEN_DATABASE_URL/);
        const free = Number(fs.readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'utf8')) <= 80;
        if (!free) await refused({ QUEEN_PORT: '80' }, /QUEEN_PORT=80: only root may listen there/);
        const few = spawnSync('bash', ['-c', `ulimit -n 1024; ${script} up`], { env: instance.env, encoding: 'utf8' });
        assert.match(few.stderr, /only 1024 open files are allowed/);
        const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-mistake-'));
        fs.writeFileSync(path.join(dir, 'precious'), '');
        await refused({ QUEEN_RUN_DIR: dir }, /not empty and not a run directory/);
        await run(script, ['down'], { env: { ...instance.env, QUEEN_RUN_DIR: dir } });
        assert.deepEqual(fs.readdirSync(dir), ['precious']);
        fs.rmSync(dir, { recursive: true });
    });

    it('an instance whose directory was deleted ends by itself', async () => {
        const instance = await startInstance({ workers: 1 });
        try {
            assert.ok(processes(instance.runDir).length > 10);
            await until(() => {
                try {
                    fs.rmSync(instance.runDir, { recursive: true, force: true });
                    return true;
                } catch {
                    return false; // a program has just written a file
                }
            }, 'the directory is gone');
            await until(() => processes(instance.runDir).length === 0, 'all have ended', 90000);
        } finally {
            await instance.killAll();
            await instance.stop();
        }
    });

    it('down of an instance that never came up', async () => {
        const holder = net.createServer().listen(0);
        const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-never-'));
        try {
            await new Promise((resolve) => holder.once('listening', resolve));
            const env = { ...process.env, QUEEN_RUN_DIR: dir, QUEEN_PORT: String(holder.address().port) };
            await assert.rejects(run(script, ['up'], { env }), /in use/);
            assert.match(await run(script, ['down'], { env }), /was not running/);
        } finally {
            holder.close();
            fs.rmSync(dir, { recursive: true });
        }
    });

    it('root works on the instance of an ordinary user, as that user; it may have been moved', { skip: process.getuid() !== 0 }, async () => {
        const home = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-user-'));
        fs.chmodSync(home, 0o755);
        const place = (name) => path.join(home, name);
        const [uid, gid] = [65534, 65534]; // nobody: has no HOME
        fs.mkdirSync(place('a'));
        fs.chownSync(place('a'), uid, gid);
        const { HOME: _, ...rest } = process.env;
        const env = (name) => ({ ...rest, QUEEN_RUN_DIR: place(name), QUEEN_PORT: port, QUEEN_BIND: '127.0.0.1', QUEEN_DATABASE_URL: '', QUEEN_WORKERS: '1' });
        const port = String(await freePort()), url = `http://127.0.0.1:${port}`;
        try {
            for (let i = 0; i < 2; i++) {
                await run(script, ['up'], { env: env('a'), uid, gid });
                await run(script, ['down'], { env: env('a') }); // by root
            }
            // What that user writes there must not be run by root.
            fs.appendFileSync(path.join(place('a'), 'environment'), `id -u >>${place('b')}/who\n`);
            fs.renameSync(place('a'), place('b'));
            await run(script, ['up'], { env: env('b') });
            assert.equal(await status(url), 200);
            assert.match(await run(path.join(place('b'), 'bin', 'queenctl'), ['status'], { env: env('b') }), /worker +pid/);
            assert.deepEqual(processes(place('b')).filter((pid) => (userOf(pid) ?? uid) !== uid), []);
            assert.match(fs.readFileSync(path.join(place('b'), 'who'), 'utf8'), /^(65534\n)+$/);
            await run(script, ['down'], { env: env('b'), uid, gid });
        } finally {
            for (const name of ['a', 'b']) await run(script, ['down'], { env: env(name) });
            fs.rmSync(home, { recursive: true });
        }
    });

    it('a directory that the unprivileged user cannot enter: the instance lives elsewhere and is found again', { skip: process.getuid() !== 0 }, async () => {
        const closed = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-closed-')); // 0700, root
        const place = path.join(closed, 'run');
        const port = String(await freePort());
        const env = { ...process.env, QUEEN_RUN_DIR: place, QUEEN_PORT: port, QUEEN_BIND: '127.0.0.1', QUEEN_DATABASE_URL: '', QUEEN_WORKERS: '1' };
        try {
            await run(script, ['up'], { env });
            const where = fs.readFileSync(path.join(place, 'where'), 'utf8').trim();
            assert.equal(path.dirname(where), '/var/lib/queen-instances');
            assert.match(await run(script, ['status'], { env }), new RegExp(`healthy: .*${where}`));
            await run(script, ['down'], { env });
            assert.deepEqual(processes(where), []);
            await run(script, ['up'], { env });
            assert.equal(fs.readFileSync(path.join(place, 'where'), 'utf8').trim(), where);
            assert.equal(await status(`http://127.0.0.1:${port}`), 200);
            await run(script, ['down'], { env });
            fs.renameSync(where, `${where}.gone`);
            assert.match(spawnSync(script, ['up'], { env, encoding: 'utf8' }).stderr, /its data were in .* which is gone/);
            await run(script, ['purge'], { env });
            assert.equal(fs.existsSync(place), false);
            fs.rmSync(`${where}.gone`, { recursive: true });
        } finally {
            await run(script, ['down'], { env });
            await run(script, ['purge'], { env });
        }
        assert.deepEqual(fs.readdirSync(closed), []);
        fs.rmSync(closed, { recursive: true });
    });
});

describe('other scripts', () => {
    it('install-dependencies.sh has nothing to do where the tests run', async () => {
        assert.equal(await run(path.join(checkout, 'deploy', 'install-dependencies.sh'), []), '');
    });

    it('sql/revision belongs to sql/functions', async () => {
        const sum = await run('sh', ['-c', 'cat sql/functions/*/*.sql | md5sum'], { cwd: checkout, env: { ...process.env, LC_ALL: 'C' } });
        const recorded = fs.readFileSync(path.join(checkout, 'sql', 'revision'), 'utf8').trim().split(' ')[1];
        assert.equal(recorded, sum.slice(0, 32), 'run make revision, and commit it');
    });

    it('docs/configuration.md is what make docs writes', async () => {
        const written = await run(path.join(checkout, 'deploy', 'write-configuration.sh'), [path.join(checkout, 'build', 'bin', 'queenctl')]);
        assert.equal(fs.readFileSync(path.join(checkout, 'docs', 'configuration.md'), 'utf8'), written, 'run make docs');
    });
});
