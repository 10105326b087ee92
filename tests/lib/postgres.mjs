// PostgreSQL servers, standbys and PgBouncers of a test's own, on loopback.
//
//   const primary = await startPostgres(), standby = await primary.addStandby();
//   await startInstance({ env: { QUEEN_DATABASE_URL: databaseUrl([primary, standby]) } });
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePort, processesLoggingTo, run, signal } from './instance.mjs';
import { query } from './query.mjs';
import { until } from './wait.mjs';

export const postgresBin = process.env.QUEEN_POSTGRES_BIN || fs.readdirSync('/usr/lib/postgresql').sort((a, b) => b - a)
    .map((version) => `/usr/lib/postgresql/${version}/bin`).find((bin) => fs.existsSync(`${bin}/postgres`));

/* Options for child processes: these servers refuse to run as root. */
const queenId = (flag) => Number(execFileSync('id', [flag, 'queen']));
const unprivileged = { cwd: '/', ...(process.getuid() === 0 ? { uid: queenId('-u'), gid: queenId('-g') } : {}) };

export function serverDirectory() {
    const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-db-'));
    if (unprivileged.uid) fs.chownSync(dir, unprivileged.uid, unprivileged.gid);
    return dir;
}

/* Starts a server that stays in the foreground. `ended` and kill() resolve to [code, signal] when it has ended. */
export function spawnServer(program, args, logFile, env = {}) {
    const log = fs.openSync(logFile, 'a');
    const child = spawn(program, args, { ...unprivileged, stdio: ['ignore', log, log], env: { PATH: `${process.env.PATH}:/usr/sbin`, ...env } });
    fs.closeSync(log);
    const ended = once(child, 'exit');
    return {
        pid: child.pid,
        ended,
        kill() {
            child.kill('SIGKILL');
            return ended;
        },
    };
}

export function databaseUrl(servers, { user = 'queen', database = 'postgres' } = {}) {
    return `postgresql://${user}@${servers.map(({ port }) => `127.0.0.1:${port}`).join(',')}/${database}`;
}

export async function psql(url, sql) {
    return (await run('psql', ['-XqAt', '-v', 'ON_ERROR_STOP=1', '-d', url, '-c', sql])).trimEnd();
}

/* Signals the postmaster of a data directory, if one runs, and all its children. */
export async function signalPostgres(dataDir, name) {
    const pidFile = path.join(dataDir, 'postmaster.pid');
    if (!fs.existsSync(pidFile)) return;
    const postmaster = Number.parseInt(fs.readFileSync(pidFile, 'utf8'), 10);
    if (!(postmaster > 0)) return; // negative in single-user mode
    signal([postmaster], 'SIGSTOP'); // so that it forks no more
    const children = await run('pgrep', ['-P', String(postmaster)]).catch(() => '');
    signal([...children.split('\n').filter(Boolean).map(Number), postmaster], name);
}

const tool = (bin, name, ...args) => run(path.join(bin, name), args, unprivileged);

class Postgres {
    constructor(port, bin) {
        this.bin = bin;
        this.port = port;
        this.dir = serverDirectory();
        this.data = path.join(this.dir, 'data');
    }

    /* pg_ctl: start, stop, restart, promote, reload. */
    ctl(...args) {
        return tool(this.bin, 'pg_ctl', '-D', this.data, '-l', path.join(this.dir, 'log'), '-o', `-p ${this.port}`, '-w', ...args);
    }

    async psql(sql, login) {
        return (await query({ host: '127.0.0.1', port: this.port, user: 'queen', database: 'postgres', ...login }, sql)).trimEnd();
    }

    log() {
        return fs.readFileSync(path.join(this.dir, 'log'), 'utf8');
    }

    processes() {
        return processesLoggingTo(path.join(fs.realpathSync(this.dir), 'log')).map(({ pid }) => pid);
    }

    signal(name) {
        return signalPostgres(this.data, name);
    }

    /* Resolves to a standby that the commits of this server wait for. via: a relay through which it reaches this server. */
    async addStandby(via = this) {
        const standby = new Postgres(await freePort(), this.bin);
        await tool(this.bin, 'pg_basebackup', '-d', databaseUrl([via]), '-D', standby.data, '-R', '--no-sync', '--checkpoint=fast');
        await standby.ctl('start');
        await this.psql("alter system set synchronous_standby_names = '*'");
        await this.ctl('reload');
        await until(async () => (await this.psql('select sync_state from pg_stat_replication')) === 'sync', 'a synchronous standby');
        return standby;
    }

    async remove() {
        await this.signal('SIGCONT');
        if (fs.existsSync(path.join(this.data, 'postmaster.pid'))) await this.ctl('stop', '-m', 'immediate');
        fs.rmSync(this.dir, { recursive: true, force: true });
    }
}

const initdb = (data, bin = postgresBin) => tool(bin, 'initdb', '-D', data, '-U', 'queen', '-A', 'trust', '-E', 'UTF8', '--no-locale', '--no-sync');

/* Resolves to a directory with the result of initdb in data/, which any user can copy in a tenth of the time. The caller removes it. */
export async function makeBareCluster() {
    const dir = serverDirectory();
    await initdb(path.join(dir, 'data'));
    await run('chmod', ['-R', 'a+rX', dir]);
    return dir;
}

/* settings: additions to postgresql.conf. bin: the directory of its programs. The superuser is queen. */
export async function startPostgres(settings = {}, bin = postgresBin) {
    const server = new Postgres(await freePort(), bin);
    const bare = bin === postgresBin && process.env.QUEEN_TEST_BARE_CLUSTER; // set by the pool
    await (bare ? run('cp', ['-r', path.join(bare, 'data'), server.data], unprivileged) : initdb(server.data, bin));
    fs.chmodSync(server.data, 0o700);
    const all = { listen_addresses: '127.0.0.1', unix_socket_directories: '', fsync: 'off', ...settings };
    fs.appendFileSync(path.join(server.data, 'postgresql.conf'), Object.entries(all).map(([name, value]) => `${name} = '${value}'\n`).join(''));
    await server.ctl('start');
    return server;
}

/* Round robin makes consecutive transactions of a client use different server sessions. settings: additions to pgbouncer.ini. */
export async function startPgBouncer(server, mode, settings = {}) {
    const [dir, port] = [serverDirectory(), await freePort()];
    fs.writeFileSync(path.join(dir, 'pgbouncer.ini'), `[databases]
* = host=127.0.0.1 port=${server.port} user=queen
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = ${mode}
default_pool_size = ${mode === 'session' ? 40 : 5}
server_round_robin = 1
${Object.entries(settings).map(([name, value]) => `${name} = ${value}\n`).join('')}`);
    const child = spawnServer('pgbouncer', [path.join(dir, 'pgbouncer.ini')], path.join(dir, 'log'));
    await until(() => psql(databaseUrl([{ port }]), 'select 1').catch(() => false), 'PgBouncer');
    return {
        port,
        async remove() {
            await child.kill();
            fs.rmSync(dir, { recursive: true, force: true });
        },
    };
}
