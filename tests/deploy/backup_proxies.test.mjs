// queen backup, queen restore and queenctl pg behind poolers and proxies, and on a database with unusual defaults.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { pipeline } from 'node:stream';
import { after, before, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { startKeyProxy } from '../lib/key_proxy.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), archive = `${dir}/queen.dump`, QUEUE = 'Ω';
let server, instance;

before(async () => {
    server = await startPostgres();
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } });
    const queen = new Queen(instance);
    await queen.push(QUEUE, ['a']);
    queen.close();
    await instance.down();
});
after(async () => {
    await instance?.stop();
    await server?.remove();
    fs.rmSync(dir, { recursive: true });
});

/* Resolves to the URL of a proxy that ends with the test. */
async function urlOf(t, starting) {
    const proxy = await starting;
    t.after(() => proxy.remove());
    return `${databaseUrl([proxy])}?sslmode=disable&connect_timeout=60`;
}

const script = (url, ...args) => run(`${checkout}/deploy/queen.sh`, args, { env: { ...instance.env, QUEEN_DATABASE_URL: url } });
const client = (url) => queenctl(url, ['pg', 'psql', '-XAtc', 'select 1'], { PATH: process.env.PATH });

async function assertRestores(url) {
    await script(url, 'backup', archive);
    await server.psql("update queen.queues set name = 'changed'");
    await script(url, 'restore', archive);
    assert.equal(await server.psql(`select count(*) from queen.queues where name = U&'\\03A9'`), '1');
}

for (const [name, start] of Object.entries({
    'a proxy with its own cancel keys': () => startKeyProxy(server),
    'PgBouncer in session mode': () => startPgBouncer(server, 'session'),
})) {
    it(`work through ${name}`, async (t) => {
        const url = await urlOf(t, start());
        assert.deepEqual(await client(url), { code: 0, output: '1\n' });
        await assertRestores(url);
        assert.match((await queenctl(url, ['doctor'])).output, /ok: +backup.*ok: +pooler: session mode/s);
    });
}

// A busy pool in transaction mode looks the same: the first client keeps its session, and the second gets none.
it('refuse a pool that has no session for a second client', async (t) => {
    const url = await urlOf(t, startPgBouncer(server, 'session', { default_pool_size: 1 }));
    // The second connection must time out, and on a slow machine the first may too.
    const { code, output } = await until(async () => {
        const tried = await client(url.replace('connect_timeout=60', 'connect_timeout=1'));
        return (tried.code === 0 || /second connection/.test(tried.output)) && tried;
    }, 'a first connection');
    assert.equal(code, 1);
    assert.match(output, /Enlarge the pool/);
});

it('refuse two idle pools in transaction mode behind one address', async (t) => {
    const pools = [];
    for (let i = 0; i < 2; i++) pools.push(await startPgBouncer(server, 'transaction', { server_round_robin: 0 }));
    let accepted = 0;
    const balancer = net.createServer({ noDelay: true }, (socket) => {
        const upstream = net.connect({ port: pools[accepted++ % pools.length].port, host: '127.0.0.1', noDelay: true });
        pipeline(socket, upstream, socket, () => {});
    });
    t.after(async () => {
        balancer.close();
        for (const pool of pools) await pool.remove();
    });
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
    const { code, output } = await client(`${databaseUrl([balancer.address()])}?sslmode=disable&connect_timeout=60`);
    assert.equal(code, 1);
    assert.match(output, /shares its sessions/);
});

for (const mode of ['transaction', 'statement']) {
    for (const settings of [{ server_round_robin: 1 }, { server_round_robin: 0 }, { default_pool_size: 1 }]) {
        it(`refuse PgBouncer in ${mode} mode with ${JSON.stringify(settings)}`, async (t) => {
            const { code, output } = await client(await urlOf(t, startPgBouncer(server, mode, settings)));
            assert.equal(code, 1);
            assert.match(output, /shares its sessions/);
        });
    }
}

it("keep the data whole, whatever the role's settings are", async () => {
    await server.psql("create table queen.sample as select '{1,null}'::int[] as numbers");
    await server.psql(`alter role queen set client_encoding = 'LATIN1'; alter role queen set array_nulls = off;
        alter role queen set standard_conforming_strings = off; alter role queen set quote_all_identifiers = on`);
    const url = databaseUrl([server]);
    await script(url, 'backup', archive);
    await server.psql('delete from queen.sample');
    await script(url, 'restore', archive);
    assert.equal(await server.psql('select numbers[2] is null from queen.sample'), 't');
});
