// The keeper listens only where its sessions are its own.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';

/* PostgreSQL logs each LISTEN that it executes. */
async function start(t, mode, settings) {
    const server = await startPostgres({ trace_notify: 'on', log_min_messages: 'debug1' });
    const pooler = await startPgBouncer(server, mode, settings);
    const queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([pooler]) } }));
    t.after(async () => {
        queen.close();
        await queen.instance.stop();
        await pooler.remove();
        await server.remove();
    });
    const channels = (exceptPids = []) => [...new Set([...server.log().matchAll(/Async_Listen\((\w+),(\d+)/g)]
        .filter(([, , pid]) => !exceptPids.includes(pid)).map(([, channel]) => channel))];
    return { server, queen, channels };
}

for (const server_round_robin of [0, 1]) {
    it(`no session of a transaction pool ever listens, with server_round_robin = ${server_round_robin}`, async (t) => {
        const { queen, channels } = await start(t, 'transaction', { server_round_robin });
        await until(async () => (await queen.servedCounters()).keeper_looks > 3, 'the keeper has run for a while');
        assert.deepEqual(channels(), []);
    });
}

it('listens on both channels in a session pool, also after a reconnect', async (t) => {
    const { server, channels } = await start(t, 'session');
    await until(() => channels().length === 2, 'both channels');
    const ended = await server.psql("select pid, pg_terminate_backend(pid) from pg_stat_activity where application_name ~ '^queen-(hosts|keeper) '");
    await until(() => channels(ended.match(/\d+/g)).length === 2, 'both channels again');
});
