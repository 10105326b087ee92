// A running instance for tests, started by deploy/queen.sh like a user's own.
//
//   const instance = await startInstance({ workers: 2, env: { QUEEN_ACK_REGISTRY: '0' } });
//   instance.url, .runDir, .port, .env, await instance.psql('select 1'), instance.pids().worker, await instance.stop()
//
// startInstance({ shared: true }) returns the instance that QUEEN_TEST_URL and QUEEN_TEST_RUN_DIR name
// (the pool of tests/pool/ lends one), else one of its own.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from './ports.mjs';
import { Sessions } from './query.mjs';
import { until } from './wait.mjs';

export { freePort };
export const checkout = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const queenScript = path.join(checkout, 'deploy', 'queen.sh');

/* Settings that a caller's shell may carry and that must not leak into a test's instance. */
const PRIVATE_SETTINGS = ['DATABASE_URL', 'QUEEN_PORT', 'QUEEN_RUN_DIR', 'QUEEN_WORKERS', 'QUEEN_BIND', 'QUEEN_TEST_URL', 'QUEEN_TEST_RUN_DIR'];

/* Runs a program to its end; resolves to its stdout, rejects with everything it printed. */
export function run(program, args, options = {}) {
    return new Promise((resolve, reject) => {
        execFile(program, args, { maxBuffer: 64 << 20, ...options }, (error, stdout, stderr) => {
            if (error) reject(new Error(`${program} ${args.join(' ')}: ${error.message}\n${stdout}${stderr}`));
            else resolve(stdout);
        });
    });
}

/* Those that have ended meanwhile are passed over. */
export function signal(pids, name) {
    for (const pid of pids) {
        try {
            process.kill(pid, name);
        } catch (error) {
            if (error.code !== 'ESRCH') throw error;
        }
    }
}

const privateServer = (runDir) => ({ host: path.join(runDir, 'postgres'), user: 'queen', database: 'queen' });

export class Instance {
    #sessions;

    constructor({ url, runDir, env, owned }) {
        this.url = url;
        this.port = Number(new URL(url).port);
        this.runDir = runDir;
        this.env = env; // what the instance's processes were started with
        this.owned = owned;
        this.#sessions = new Sessions(privateServer(runDir));
    }

    /* Process ids by kind, as they are now: {worker: [..], flusher: [..], keeper: [..], nginx: [..]
     * (master first), postmaster: [..], supervisor: [..]}. */
    pids() {
        const found = { worker: [], flusher: [], keeper: [], nginx: [], postmaster: [], supervisor: [] };
        const postmaster = readNumber(path.join(this.runDir, 'postgres', 'data', 'postmaster.pid'));
        const nginx = readNumber(path.join(this.runDir, 'nginx.pid'));
        for (const { pid } of processesOf(this.runDir)) {
            try {
                const program = path.basename(fs.readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, ''));
                const command = fs.readFileSync(`/proc/${pid}/cmdline`, 'utf8');
                if (isZombie(pid)) continue;
                if (program === 'queen-worker') found.worker.push(pid);
                else if (program === 'queen-flusher') found.flusher.push(pid);
                else if (program === 'queen-keeper') found.keeper.push(pid);
                else if (program === 'nginx') pid === nginx ? found.nginx.unshift(pid) : found.nginx.push(pid);
                else if (pid === postmaster) found.postmaster.push(pid);
                else if (command.includes('supervise.sh')) found.supervisor.push(pid);
            } catch {
                // ended meanwhile
            }
        }
        return found;
    }

    /* The ids of all its processes, with those of its own PostgreSQL. */
    processes() {
        return processesOf(this.runDir).map(({ pid }) => pid);
    }

    /* SIGKILL until nothing of these kinds is left: a stand-by may take over while the first supervisor
     * is killed. Without kinds: everything. */
    async killAll(...kinds) {
        for (;;) {
            const pids = this.pids();
            const left = (kinds.length > 0 ? kinds : Object.keys(pids)).flatMap((kind) => pids[kind]);
            if (left.length === 0) return;
            signal(left, 'SIGKILL');
            await new Promise((resolve) => setTimeout(resolve, 20));
        }
    }

    /* Runs SQL, resolves to the unaligned, tuples-only text without the last newline. */
    async psql(sql) {
        const target = this.env.QUEEN_DATABASE_URL; // in any of libpq's forms
        if (!target) return this.#sessions.query(sql);
        const out = await run('psql', ['-X', '-q', '-A', '-t', '-v', 'ON_ERROR_STOP=1', '-d', target, '-c', sql]);
        return out.replace(/\n$/, '');
    }

    /* queenctl with the instance's settings, as the instance's user. */
    queenctl(...args) {
        return run(path.join(this.runDir, 'bin', 'queenctl'), args);
    }

    /* The text of a log: worker, flusher, keeper, nginx, postgres. */
    log(name) {
        try {
            return fs.readFileSync(path.join(this.runDir, 'log', `${name}.log`), 'utf8');
        } catch {
            return '';
        }
    }

    up() {
        return run(queenScript, ['up'], { env: this.env });
    }

    down() {
        return run(queenScript, ['down'], { env: this.env });
    }

    /* Stops and removes an instance of one's own; leaves a shared one alone. QUEEN_TEST_KEEP=1 keeps
     * the run directory for a look at its logs. */
    async stop() {
        if (!this.owned) return;
        const keep = process.env.QUEEN_TEST_KEEP;
        await (keep ? this.down() : this.#discard());
        if (keep) console.error(`kept: ${this.runDir}`);
        else await run('rm', ['-rf', this.runDir]);
    }

    /* Ends the processes at once, for a third of the cost of down(). PostgreSQL still removes its shared memory on SIGQUIT. */
    async #discard() {
        const { keeper, postmaster } = this.pids();
        const hasCluster = fs.existsSync(path.join(this.runDir, 'postgres'));
        if (keeper.length === 0 || (hasCluster && postmaster.length === 0)) return this.down(); // it knows what a crash leaves
        fs.writeFileSync(path.join(this.runDir, 'pid', 'postgres.stopping'), '');
        await until(() => {
            const left = processesOf(this.runDir);
            signal(left.filter(({ log }) => log !== 'postgres.log').map(({ pid }) => pid), 'SIGKILL');
            signal(postmaster.splice(0), 'SIGQUIT');
            signal(left.map(({ pid }) => pid), 'SIGCONT');
            return left.length === 0;
        }, 'the instance ends');
        return this.queenctl('shm-remove', '--force').catch(() => this.down());
    }
}

/* options: workers, env (settings of the programs), port (default: a free one), shared, up (false: the caller starts it),
 * migrated (true: it starts from the copy of a migrated cluster, whatever its settings),
 * defaultPause (true: it has no QUEEN_DEFAULT_RETRY_DELAY=0, so a retry waits as a user's does). */
export async function startInstance({ workers = 2, env = {}, port, shared = false, up = true, migrated = false, defaultPause = false } = {}) {
    if (shared && process.env.QUEEN_TEST_URL && process.env.QUEEN_TEST_RUN_DIR) {
        return new Instance({ url: process.env.QUEEN_TEST_URL, runDir: process.env.QUEEN_TEST_RUN_DIR, env: { ...process.env }, owned: false });
    }
    const inherited = { ...process.env };
    for (const name of PRIVATE_SETTINGS) delete inherited[name];
    const runDir = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'queen-test-')));
    const chosen = port ?? (await freePort());
    inherited.QUEEN_DISK_RESERVE_MB ??= '64'; // the default would fail every push where less than 1 GiB is free
    if (defaultPause) delete inherited.QUEEN_DEFAULT_RETRY_DELAY;
    else inherited.QUEEN_DEFAULT_RETRY_DELAY = '0';
    if (inherited.QUEEN_TEST_EMPTY_CLUSTER && !env.QUEEN_CONFIG) inherited.QUEEN_ACK_REGISTRY_MB ??= '8'; // every start clears this memory
    const instance = new Instance({
        url: `http://127.0.0.1:${chosen}`,
        runDir,
        env: { ...inherited, QUEEN_RUN_DIR: runDir, QUEEN_PORT: String(chosen), QUEEN_BIND: '127.0.0.1', QUEEN_WORKERS: String(workers), ...env },
        owned: true,
    });
    try {
        if (migrated || hasUsualCluster(instance)) await copyEmptyCluster(runDir, instance.env);
        if (up) await instance.up();
    } catch (error) {
        await instance.stop().catch(() => {});
        throw error;
    }
    return instance;
}

/* An instance that may have another database or other programs starts from nothing. */
function hasUsualCluster({ env, runDir }) {
    return env.QUEEN_RUN_DIR === runDir && env.QUEEN_BUILD_DIR === process.env.QUEEN_BUILD_DIR
        && !Object.keys(env).some((name) => /DATABASE_URL|^QUEEN_CONFIG$/.test(name));
}

/* QUEEN_TEST_EMPTY_CLUSTER is set by the pool. */
export async function copyEmptyCluster(runDir, env = process.env) {
    if (env.QUEEN_TEST_EMPTY_CLUSTER) await run('cp', ['-aT', env.QUEEN_TEST_EMPTY_CLUSTER, runDir]);
}

/* stderr on one of the instance's log files makes a process the instance's. */
const processesOf = (runDir) => processesLoggingTo(path.join(runDir, 'log') + path.sep);

/* logs: how the path of their stderr starts. */
export function processesLoggingTo(logs) {
    return fs.readdirSync('/proc').filter((name) => /^\d+$/.test(name)).flatMap((name) => {
        try {
            const file = fs.readlinkSync(`/proc/${name}/fd/2`);
            return file.startsWith(logs) ? { pid: Number(name), log: file.slice(logs.length) } : [];
        } catch {
            return []; // ended meanwhile, or another user's
        }
    });
}

function readNumber(file) {
    try {
        return Number.parseInt(fs.readFileSync(file, 'utf8'), 10);
    } catch {
        return -1;
    }
}

function isZombie(pid) {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3) === 'Z';
}
