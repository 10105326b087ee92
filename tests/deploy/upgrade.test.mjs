// queen upgrade under spawn-fcgi, when it cannot migrate, waits or is interrupted. tests/package/booted.sh tries it under systemd.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { Client } from '../lib/http.mjs';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { assertRoundTrip, curl, installAgain, isRoot, REFUSE_MIGRATION, scratchDirectory } from './lib/setup.mjs';

const prefix = scratchDirectory(), runDir = `${prefix}/var/lib/queen`, port = await freePort(), url = `http://127.0.0.1:${port}`;
const options = { env: { PATH: `${prefix}/bin:${process.env.PATH}` }, cwd: '/' };
const IN_PACKAGE = { DPKG_MAINTSCRIPT_PACKAGE: 'queen' };
let slots = 20;

/** @param {string} command */
const queen = (command) => run('queen', [command], options);
/** @param {string} text */
const sql = (text) => run('queenctl', ['pg', 'psql', '-c', text], options);
/** @param {string} name */
const pidOf = (name) => Number.parseInt(fs.readFileSync(`${runDir}/pid/${name}.pid`, 'utf8'), 10);

/** Another size of the shared memory needs a restart, as another layout does. */
const requireRestart = () => fs.appendFileSync(`${prefix}/etc/queen/queen.env`, `QUEEN_WORKER_SLOTS=${slots++}\n`);

/** Resolves to the exit code and the output. @param {string[]} command */
const outcome = (command, env = {}) => run('sh', ['-c', '"$@" 2>&1; echo "exit $?"', 'sh', ...command], { ...options, env: { ...options.env, ...env } });
const metrics = async () => (await curl(`${url}/metrics/prometheus`)).text;
const queenctlStatus = async () => JSON.parse(await run('queenctl', ['status', '--json'], options));
const workers = async () => [...(await outcome(['queenctl', 'status'])).matchAll(/worker +pid (\d+) +alive/g)].map(([, pid]) => Number(pid));

async function assertUnfinished(programs = 'queen-worker, queen-flusher, queen-keeper') {
    const line = `upgrade: NOT finished.* build of ${programs} is running. Run queen upgrade`;
    assert.match(await outcome(['queen', 'status']), new RegExp(`^healthy.*\n${line}.*\nexit 4`, 'm'));
    assert.match(await outcome(['queenctl', 'status']), new RegExp(`^${line}`, 'm'));
    assert.match(await outcome(['queenctl', 'doctor']), new RegExp(`^error: +${line}[^]*exit 1`, 'm'));
    assert.match(await metrics(), /^queen_upgrade_unfinished 1$/m);
}

async function assertFinished() {
    assert.doesNotMatch(await queen('status'), /upgrade:/);
    assert.match(await outcome(['queenctl', 'doctor']), /^ok: +upgrade/m);
    assert.equal((await queenctlStatus()).upgradeUnfinished, false);
    assert.match(await metrics(), /^queen_upgrade_unfinished 0$/m);
}

/** Ends an upgrade that has stopped the workers, and waits for a frozen keeper. @param {NodeJS.Signals} name */
async function interruptUpgrade(name) {
    const keeper = pidOf('keeper');
    requireRestart();
    signal([keeper], 'SIGSTOP');
    const child = spawn('queen', ['upgrade'], { ...options, detached: true, stdio: 'ignore' }), ended = once(child, 'exit');
    await until(() => fs.existsSync(`${runDir}/pid/keeper.stopping`), 'the stop');
    signal([-child.pid], name);
    signal([keeper], 'SIGCONT');
    await ended;
}

before(async () => {
    await run('make', ['-s', '-o', 'all', '-C', checkout, 'install-programs', 'install-nginx', 'install-dashboard', `PREFIX=${prefix}`]);
    for (const folder of ['etc/queen', 'var/lib/queen']) fs.mkdirSync(`${prefix}/${folder}`, { recursive: true });
    if (isRoot) await run('chown', ['queen:', runDir]);
    fs.writeFileSync(`${prefix}/etc/queen/queen.env`, `QUEEN_PORT=${port}\nQUEEN_WORKERS=1\nQUEEN_DISK_RESERVE_MB=64\n`);
    await queen('up');
});
after(async () => {
    await queen('down');
    fs.rmSync(prefix, { recursive: true });
});

it('starts Queen when it is repeated after an interruption', async () => {
    await interruptUpgrade('SIGKILL');
    assert.match(await outcome(['queen', 'status']), /^upgrade: NOT finished.*Run queen upgrade.\nexit 3/m);
    assert.match(await queen('upgrade'), /Queen is up/);
    await assertRoundTrip(url, 'repeated');
    assert.match(await queen('upgrade'), /reloaded/);
});

it('leaves Queen stopped after queen down', async (t) => {
    t.after(() => queen('up'));
    await interruptUpgrade('SIGTERM');
    await queen('down');
    await queen('upgrade');
    assert.equal((await curl(`${url}/health`)).status, 0);
});

it('sees no upgrade in the same programs installed again, and sees one in a single new program', async () => {
    installAgain(`${prefix}/lib/queen`, '');
    await assertFinished();
    installAgain(`${prefix}/lib/queen`, 'newer', ['keeper']);
    await assertUnfinished('queen-keeper');
    assert.equal((await queenctlStatus()).upgradeUnfinished, true);
    await queen('upgrade');
    await assertFinished();
});

it('shows an upgrade that a wrong setting has stopped, which only warns in a package', async (t) => {
    const file = `${prefix}/etc/queen/queen.env`, settings = fs.readFileSync(file);
    t.after(() => fs.writeFileSync(file, settings));
    installAgain(`${prefix}/lib/queen`, 'newer');
    fs.appendFileSync(file, 'QUEEN_ZSTD_LEVEL=99\n');
    assert.match(await outcome(['queen', 'upgrade'], IN_PACKAGE), /QUEEN_ZSTD_LEVEL[^]*exit 1/);
    assert.match(await outcome(['queen', 'status']), /upgrade: NOT finished.*\nexit 4/);
});

it('names a refused setting also if Queen is stopped, or was started with it in the environment', async (t) => {
    const file = `${prefix}/etc/queen/queen.env`, settings = fs.readFileSync(file);
    t.after(async () => {
        fs.writeFileSync(file, settings);
        await queen('down');
        fs.rmSync(`${prefix}/var/lib/queen/requires-tokens`, { force: true });
        await queen('up');
    });
    await queen('down');
    assert.match(await outcome(['queen', 'upgrade'], { QUEEN_BIND: '0.0.0.0' }), /JWT_ENABLED=false[^]*exit 1/);
    fs.appendFileSync(file, `JWT_SECRET=${'x'.repeat(32)}\n`);
    await outcome(['queen', 'up'], { JWT_ENABLED: 'true' });
    fs.writeFileSync(file, settings);
    assert.match(await outcome(['queen', 'upgrade']), /JWT_SECRET[^]*was not restarted.*\nexit 1/);
});

it('shows an upgrade whose migration waits, and finishes it although the command was killed', async (t) => {
    const client = new Client(url, { timeoutMs: 200000 }), holder = spawn('queenctl', ['pg', 'psql'], options);
    t.after(() => {
        client.close();
        holder.stdin.end();
    });
    const hasLock = (granted) => async () => /found/.test(await sql(`select 'found' from pg_locks where locktype = 'advisory' and classid = x'71756565'::int and objid = x'6e63746c'::int and granted = ${granted}`));
    holder.stdin.write("select pg_advisory_lock(x'717565656e63746c'::bigint);\n");
    await until(hasLock(true), "the migration's lock");
    const poll = client.pop('parked', { wait: 'true', timeout: 180000 });
    await until(async () => /^queen_parked_long_polls 1$/m.test(await metrics()), 'a parked poll');
    installAgain(`${prefix}/lib/queen`, 'newer');
    const keeper = pidOf('keeper'), child = spawn('queen', ['upgrade'], { ...options, detached: true, stdio: 'ignore' });
    await until(hasLock(false), 'the migration to wait');
    signal([-child.pid], 'SIGKILL');
    await assertUnfinished();
    holder.stdin.end();
    await until(async () => pidOf('keeper') !== keeper && (await outcome(['queen', 'status'])).endsWith('exit 0\n'), 'the end of the upgrade');
    await assertFinished();
    assert.equal((await workers()).length, 2, 'the old worker still holds the poll');
    await client.push([{ queue: 'parked', payload: 1 }]);
    assert.equal((await poll).status, 200);
    await until(async () => (await workers()).length === 1, 'the old worker to end');
});

it('reports new programs on an old schema in the metric', async (t) => {
    t.after(() => sql('update queen.schema_migrations set number = -number where number < 0'));
    await sql('update queen.schema_migrations set number = -number where number = (select max(number) from queen.schema_migrations)');
    assert.match(await metrics(), /^queen_upgrade_unfinished 1$/m);
});

it('keeps the old program for the workers that it starts after a failed migration', async () => {
    const program = fs.statSync(`/proc/${(await workers())[0]}/exe`).ino;
    await sql(REFUSE_MIGRATION);
    installAgain(`${prefix}/lib/queen`, 'newer');
    await assert.rejects(queen('upgrade'), /no room/);
    for (const replace of [(old) => signal(old, 'SIGKILL'), () => run('queenctl', ['scale', '1'], options)]) {
        const old = await workers();
        await replace(old);
        await until(async () => (await workers()).map((pid) => old.includes(pid)).join() === 'false', 'another worker');
        const [pid] = await workers();
        assert.equal(fs.statSync(`/proc/${pid}/exe`).ino, program);
        assert.equal(fs.readFileSync(`/proc/${pid}/comm`, 'utf8'), 'queen-worker\n');
    }
});

it('keeps the old workers when the migration fails, before a reload or a restart, and shows it', async () => {
    const pool = pidOf('worker');
    for (const queue of ['not-reloaded', 'not-restarted']) {
        assert.match(await outcome(['queen', 'upgrade']), /no room.*was not restarted.*run queen upgrade\nexit 1/s);
        assert.match(await outcome(['queen', 'upgrade'], IN_PACKAGE), /no room.*\nexit 4/s);
        await assertRoundTrip(url, queue);
        assert.equal(pidOf('worker'), pool);
        await assertUnfinished();
        requireRestart();
    }
    await sql('drop event trigger refuse');
    await queen('upgrade');
    await assertFinished();
});
