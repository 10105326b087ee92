// Behind a proxy, a connection's cancel key does not name the server process that its notifications come from.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { knowsOfPolls } from '../../lib/far_host.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { startKeyProxy } from '../../lib/key_proxy.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';

it("a keeper behind a proxy hears of another host's polls, but not of its own", async (t) => {
    const server = await startPostgres({ trace_notify: 'on', log_min_messages: 'debug1' });
    const proxy = await startKeyProxy(server);
    const hosts = [];
    t.after(async () => {
        for (const host of hosts) {
            host.close();
            await host.instance.stop();
        }
        await proxy.remove();
        await server.remove();
    });
    const env = { QUEEN_DATABASE_URL: `${databaseUrl([proxy])}?sslmode=disable` };
    for (let i = 0; i < 2; i++) hosts.push(new Queen(await startInstance({ workers: 1, env })));
    const [polled, other] = hosts;
    await until(() => new Set(server.log().match(/Async_Listen\(queen_hints,\d+/g)).size >= 2, 'both keepers listen');

    const queue = unique();
    const poll = until(async () => (await polled.pop(queue, { wait: true, timeout: 20000 })).status === 200, 'the message');
    await knowsOfPolls(other);
    const looks = async () => (await polled.servedCounters()).keeper_looks;
    const looksBefore = await looks();
    await until(async () => (await looks()) > looksBefore + 1, 'the keeper has had time to hear itself');
    const { hosts_waiting } = await polled.servedCounters();
    await other.push(queue, ['a']);
    await poll;
    assert.equal(hosts_waiting, 0);
});
