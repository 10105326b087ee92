// The manual's point-in-time restore, on a server that archives its WAL. Only systemctl and the paths are replaced.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { databaseUrl, serverDirectory, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { isRoot } from './lib/setup.mjs';

const wal = serverDirectory();
const [STOP, RECOVER, START] = ['/var/lib/queen/spool', 'recovery_target_time', '/^recovery_target/d']
    .map((words) => blocksOf('docs/operations.md').find(({ text }) => text.includes(words)).text);
let server, instance, queen, base, time;

/** @param {string} block */
function runBlock(block) {
    const pgCtl = `${isRoot ? 'runuser -u queen --' : ''} ${server.bin}/pg_ctl -D ${server.data} -l ${server.dir}/log -o '-p ${server.port}' -w`;
    const script = `systemctl() {
        case $* in
        'stop queen*') ${checkout}/deploy/queen.sh down ;;
        'start queen.target') ${checkout}/deploy/queen.sh up ;;
        *' postgresql@15-main') ${pgCtl} "$1" ;;
        *) false ;;
        esac
    }
    data=${server.data}
    ${block.replaceAll('/var/lib/queen', instance.runDir).replace(/data=.*/, `data=${server.data} base=${base} wal=${wal} time='${time}'`)}`;
    return run('bash', ['-ec', script], { cwd: '/', env: { ...instance.env, PATH: `${instance.runDir}/bin:${process.env.PATH}:/usr/sbin` } });
}

/** The application's row and its message, in one transaction. @param {string} id */
const order = (id) => server.psql(`insert into public.orders values ('${id}'); select queen.push('orders', 'Default', '1', '${id}')`);

/** Resolves to its token. @param {string} name */
async function acquire(name) {
    const answer = await queen.post('/api/v1/locks', { operations: [{ op: 'acquire', name, owner: 'me', ttlSeconds: 600 }] });
    assert.ok(Number.isSafeInteger(answer.json.results[0].token), answer.text);
    return answer.json.results[0].token;
}

before(async () => {
    server = await startPostgres({ archive_mode: 'on', archive_command: `cp %p ${wal}/%f` });
    base = `${server.dir}/base`;
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } });
    queen = new Queen(instance);
    await server.psql('create table public.orders (id text)');
    await run(`${server.bin}/pg_basebackup`, ['-d', databaseUrl([server]), '--checkpoint=fast', '--no-sync', '-D', base]);
    await run('chown', ['-R', `--reference=${server.dir}`, base]);
});
after(async () => {
    queen?.close();
    await instance?.stop();
    await server?.remove();
    fs.rmSync(wal, { recursive: true });
});

it('takes Queen and the application back to the same moment, twice', async () => {
    await order('early');
    await queen.push('mail', ['sent']);
    await queen.push('held', ['leased']);
    await queen.take('held', ['leased'], { leaseSeconds: 1 });
    assert.equal((await queen.post('/api/v1/ephemeral/push', { queue: 'presence', messages: [{ payload: 1 }] })).status, 201);
    time = await server.psql('select clock_timestamp()');
    await (await queen.take('mail', ['sent'])).complete();
    await queen.push('mail', ['undone']);

    for (const round of ['first', 'second']) {
        await order(round);
        const { transactionId, partitionId, leaseId } = (await queen.take('mail', ['undone'])).messages[0];
        const token = await acquire(round);
        await queen.post('/api/v1/system/maintenance', { enabled: true });
        assert.equal((await queen.pushItems([{ queue: 'spooled', payload: 1 }])).json[0].status, 'buffered');

        await runBlock(STOP);
        await runBlock(RECOVER);
        await until(async () => (await server.psql('select pg_is_in_recovery()')) === 'f', 'the end of the recovery');
        assert.match(fs.readFileSync(`${server.data}/postgresql.auto.conf`, 'utf8'), /recovery_target_time/, 'a repeated start would stop at the same time');
        await runBlock(START);

        assert.equal(await server.psql('table public.orders'), 'early');
        await queen.take('orders', ['early'], { batch: 10 }, { waitMs: 30000 });
        await queen.take('held', ['leased'], {}, { waitMs: 30000 });
        await (await queen.take('mail', ['sent'], { batch: 10 })).complete();
        await queen.push('mail', ['undone']);
        assert.equal((await queen.ack({ transactionId, partitionId, leaseId, status: 'completed' })).json[0].success, false);
        assert.ok(await acquire(`after-${round}`) > token);
        assert.equal(await server.psql('select count(*) from queen.ephemeral_messages'), '0');
        assert.doesNotMatch(fs.readdirSync(`${instance.runDir}/spool`).join(), /\.spool/);
        await queen.nothing('spooled');
        assert.doesNotMatch(fs.readFileSync(`${server.data}/postgresql.auto.conf`, 'utf8'), /recovery_target/);
    }
});
