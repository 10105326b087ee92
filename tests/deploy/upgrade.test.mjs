// queen upgrade under spawn-fcgi, when it cannot migrate or is interrupted. tests/package/booted.sh tries it under systemd.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { assertRoundTrip, curl, isRoot, scratchDirectory } from './lib/setup.mjs';

const prefix = scratchDirectory(), runDir = `${prefix}/var/lib/queen`, port = await freePort(), url = `http://127.0.0.1:${port}`;
const options = { env: { PATH: `${prefix}/bin:${process.env.PATH}` }, cwd: '/' };
let slots = 20;

/** @param {string} command */
const queen = (command) => run('queen', [command], options);
/** @param {string} text */
const sql = (text) => run('queenctl', ['pg', 'psql', '-c', text], options);
/** @param {string} name */
const pidOf = (name) => Number.parseInt(fs.readFileSync(`${runDir}/pid/${name}.pid`, 'utf8'), 10);

/** Another size of the shared memory needs a restart, as another layout does. */
const requireRestart = () => fs.appendFileSync(`${prefix}/etc/queen/queen.env`, `QUEEN_WORKER_SLOTS=${slots++}\n`);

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

it('keeps the old workers when the migration fails, before a reload or a restart', async () => {
    const pool = pidOf('worker');
    await sql(`delete from queen.schema_functions where name like '%push.sql';
        create function public.refuse() returns event_trigger language plpgsql as $$ begin raise 'no room'; end $$;
        create event trigger refuse on ddl_command_start when tag in ('create function') execute function public.refuse()`);
    for (const queue of ['not-reloaded', 'not-restarted']) {
        await assert.rejects(queen('upgrade'), /no room.*was not restarted.*run queen upgrade/s);
        await assertRoundTrip(url, queue);
        assert.equal(pidOf('worker'), pool);
        requireRestart();
    }
});
