// The Node package's requests, which bypass fetch and must behave like it.
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Broker } from '../../app/clients/node/http/broker.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';
import { scratchWith } from '../clients/installed.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { jobQueue } from '../lib/jobs.mjs';
import { freePort } from '../lib/ports.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { startRelay } from './relay.mjs';

describe("the Node package's transport", () => {
    const context = useQueen();

    async function setUp(t, options, tls) {
        const relay = await startRelay(t, context.instance.url, tls), queue = await jobQueue(context.queen, [], options);
        const jobs = new Jobs({ url: relay.url, token: 'secret' });
        const program = (first, env) => run(process.execPath, ['--input-type=module', '-e', `${first};
            const { Jobs } = await import('${checkout}/app/clients/node/index.mjs');
            await new Jobs({ url: '${relay.url}' }).add('${queue}', 1);
            setImmediate(() => console.log(process.getActiveResourcesInfo()));`], { env: { ...process.env, ...env } });
        return { relay, jobs, program, add: () => jobs.add(queue, 1), count: async () => (await jobs.define(queue).list()).jobs.length };
    }

    it('uses fetch only while the application has replaced, configured or traced it', async (t) => {
        const { relay, add, program } = await setUp(t), usesFetch = (call = add) => call().then(() => relay.pushes.at(-1).byFetch);
        assert.equal(await usesFetch(), false);
        assert.ok(await usesFetch(() => program('const real = fetch; globalThis.fetch = function fetch(...all) { return real(...all); }')));
        const original = fetch, key = Symbol.for('undici.globalDispatcher.1'), trace = () => {};
        globalThis.fetch = (...request) => original(...request);
        assert.ok(await usesFetch().finally(() => { globalThis.fetch = original; }));
        const dispatcher = globalThis[key];
        globalThis[key] = new dispatcher.constructor({ connect: { timeout: 60000 } });
        assert.ok(await usesFetch().finally(() => { globalThis[key] = dispatcher; }));
        assert.equal(await usesFetch(), false);
        subscribe('undici:request:create', trace);
        assert.ok(await usesFetch().finally(() => unsubscribe('undici:request:create', trace)));
    });

    it('checks certificates, trusts extra ones, and lets an idle process exit', async (t) => {
        const cwd = scratchWith();
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        await run('openssl', 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert'.split(' '), { cwd });
        const { add, program } = await setUp(t, {}, { key: fs.readFileSync(`${cwd}/key`), cert: fs.readFileSync(`${cwd}/cert`) });
        await assert.rejects(add(), ({ cause }) => cause.code === 'DEPTH_ZERO_SELF_SIGNED_CERT');
        assert.doesNotMatch(await program('', { NODE_EXTRA_CA_CERTS: `${cwd}/cert` }), /TCP|Timeout/);
    });

    it('reads a compressed answer, and follows a redirect to another origin without the token', async (t) => {
        const { relay, add, count } = await setUp(t), other = await startRelay(t, context.instance.url);
        relay.onPush = async ({ response, forward }) => response.writeHead(201, { 'Content-Encoding': 'gzip' }).end(gzipSync((await forward()).content));
        await add();
        relay.onPush = ({ response }) => response.writeHead(307, { Location: `${other.url}/api/v1/push` }).end();
        await add();
        assert.deepEqual([await count(), other.pushes[0].headers.authorization], [2, undefined]);
    });

    it('throws what fetch throws', async (t) => {
        const { relay } = await setUp(t), nowhere = `http://127.0.0.1:${await freePort()}`;
        for (const send of [fetch, undefined]) {
            const push = (url, limits) => new Broker(url, '', send).request('POST', 'push', {}, limits), controller = new AbortController();
            await assert.rejects(push(nowhere), (error) => `${error} ${error.cause.code}` === 'TypeError: fetch failed ECONNREFUSED');
            relay.onPush = ({ response }) => response.write('[', () => response.socket.end());
            await assert.rejects(push(relay.url), /TypeError: terminated/);
            relay.onPush = () => controller.abort();
            await assert.rejects(push(relay.url, { controller }), { name: 'AbortError' });
            await assert.rejects(push(relay.url, { seconds: 0.05 }), { name: 'TimeoutError' });
        }
    });

    it('avoids a connection that was closed while the loop was blocked', async (t) => {
        const { relay, add, count } = await setUp(t, { dedupWindowSeconds: 0 });
        await add();
        relay.server.closeAllConnections();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
        await add();
        assert.equal(await count(), 2);
    });

    it('adds if the server closes its connections as they are used', async (t) => {
        const { relay, jobs, add, count } = await setUp(t);
        for (const last of [add, () => jobs.define(unique()).add(1)]) {
            await Promise.all([add(), add()]);
            for (const { socket } of relay.pushes) socket.doomed = true;
            await last();
        }
        assert.equal(await count(), 5);
    });

    it('repeats a push once, and only if the queue drops repeats', async (t) => {
        for (const [dedupWindowSeconds, pushes] of [[3600, 2], [0, 1]]) {
            const { relay, add, count } = await setUp(t, { dedupWindowSeconds });
            relay.onPush = ({ response, forward }) => forward().then(() => response.destroy());
            await assert.rejects(add(), /fetch failed/);
            assert.deepEqual([relay.pushes.length, await count()], [pushes, 1]);
        }
    });
});
