// queen upgrade on an installed 1.2.0 that is running. tests/package/booted.sh tries it with the package and systemd.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { buildRelease, importRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { isRoot, scratchDirectory } from './lib/setup.mjs';

const RELEASE = '4f6fa2b3';

it('queen upgrade restarts 1.2.0 once no other old host is connected, and loses nothing', { skip: skipUnlessBuilt(RELEASE, 'the upgrade of an installation'), timeout: 600000 }, async (t) => {
    const prefix = scratchDirectory(), runDir = `${prefix}/var/lib/queen`, port = await freePort();
    const options = { env: { PATH: `${prefix}/bin:${process.env.PATH}` }, cwd: '/' };
    const command = (name) => run('queen', [name], options);
    const install = (tree) => run('make', ['-s', '-o', 'all', '-C', tree, 'install-programs', 'install-nginx', 'install-dashboard', `PREFIX=${prefix}`]);
    const sql = (text) => run('queenctl', ['pg', 'psql', '-c', text], options);
    const pool = () => fs.readFileSync(`${runDir}/pid/worker.pid`, 'utf8');
    const queen = new Queen({ url: `http://127.0.0.1:${port}` });
    const lease = { batch: 1, leaseSeconds: 3600 };
    const others = [];

    await install(await buildRelease(RELEASE));
    for (const folder of ['etc/queen', 'var/lib/queen']) fs.mkdirSync(`${prefix}/${folder}`, { recursive: true });
    if (isRoot) await run('chown', ['queen:', runDir]);
    fs.writeFileSync(`${prefix}/etc/queen/queen.env`, `QUEEN_PORT=${port}\nQUEEN_WORKERS=1\nQUEEN_DISK_RESERVE_MB=64\n`);
    t.after(async () => {
        queen.close();
        for (const instance of others) await instance.stop();
        await command('down');
        fs.rmSync(prefix, { recursive: true });
    });
    await command('up');
    const env = { QUEEN_BUILD_DIR: '', QUEEN_ACK_REGISTRY_MB: '8', QUEEN_DATABASE_URL: `host=${runDir}/postgres user=queen dbname=queen` };
    const other = await (await importRelease(RELEASE)).startInstance({ workers: 1, env });
    others.push(other);

    await install(checkout);
    const oldPool = pool();
    await assert.rejects(command('upgrade'), /Connected: a release before 2.0.0[^]*was not restarted.*stop Queen on all of them \(queen down\)/);
    assert.equal(pool(), oldPool);
    signal(other.processes(), 'SIGSTOP');
    await sql(`select pg_terminate_backend(pid, 30000) from pg_stat_activity where application_name like 'queen-%'`); // the other host is cut off
    await until(async () => (await queen.pushItems([{ queue: 'ready', payload: 1 }])).json[0]?.status === 'queued', 'this host connects again');

    await queen.push('kept', ['acked', 'leased']);
    await (await queen.take('kept', ['acked'], lease)).complete();
    const leased = await queen.take('kept', ['leased'], lease, { waitMs: 30000 });
    await queen.post('/api/v1/system/maintenance', { enabled: true });
    assert.equal((await queen.pushItems([{ queue: 'kept', transactionId: 'spooled', payload: { t: 'spooled' } }])).json[0].status, 'buffered');

    assert.match(await command('upgrade'), /^restarting[^]*^Queen is up/m);
    assert.doesNotMatch(await command('status'), /upgrade:/);
    await queen.post('/api/v1/system/maintenance', { enabled: false });
    await leased.complete();
    await queen.take('kept', ['spooled'], {}, { waitMs: 60000 });

    signal(other.processes(), 'SIGCONT');
    const doctor = () => run('queenctl', ['doctor'], options).catch((error) => error.message);
    await until(async () => /^error: +old hosts: .*too old for the schema/m.test(await doctor()), 'the doctor names the host that has missed the migration');
    const onOther = new Queen(other);
    t.after(() => onOther.close());
    assert.equal((await onOther.pushItems([{ queue: 'kept', payload: 1 }])).json[0].status, 'failed', 'it stores no push');
    const health = await onOther.get('/health');
    assert.deepEqual([health.status, health.json.schema], [503, 'missing']);
    await queen.push('kept', ['unread']);
    for (const [route, body] of Object.entries({
        locks: [{ op: 'acquire', name: 'held', owner: 'old', ttlSeconds: 60 }],
        kv: [{ op: 'put', ns: 'n', key: 'k', value: 1, ttlSeconds: 60 }],
        timers: [{ op: 'schedule', queue: 'kept', timerKey: 'k', txn: 't', delayMs: 60000, payload: btoa('1') }],
        'ephemeral/push': { queue: 'brief', messages: [{ payload: 1 }] },
    })) {
        const answer = await onOther.post(`/api/v1/${route}`, body);
        assert.equal(answer.status, 500, `${route}: ${answer.text}`);
    }
    for (const route of ['pop/queue/kept?consumerGroup=old', 'ephemeral/pop?queue=brief']) {
        const answer = await onOther.get(`/api/v1/${route}`);
        assert.ok(answer.status >= 500, `${route}: ${answer.status} ${answer.text}`);
    }
    await other.down();
    await assert.rejects(other.up(), /Queen 2.0.0 or later is required/);
});
