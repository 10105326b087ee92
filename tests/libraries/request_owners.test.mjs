// In Node, one caller's tenant or token never decides the add of another.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { useQueen } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { startStub } from './stub_broker.mjs';

const callers = new AsyncLocalStorage();
const times = (length, call) => Promise.all(Array.from({ length }, (_, index) => call(index)));

/* A fetch that sets this header to the caller's value. */
const signingWith = (name) => (url, request) => fetch(url, { ...request, headers: { ...request.headers, [name]: callers.getStore() } });

describe('with a passed fetch', () => {
    async function setUp(t, options) {
        const stub = await startStub(t);
        const jobs = new Jobs({ url: stub.url, fetch: signingWith('caller'), ...options });
        return { stub, addAs: (caller) => callers.run(String(caller), () => jobs.add('mail', caller)) };
    }

    it("each job has its caller's header, also in the repeat after a hang-up", async (t) => {
        const { stub, addAs } = await setUp(t);
        await times(5, addAs);
        stub.doomConnections();
        await addAs(5);
        const senders = stub.requests.flatMap(({ items = [], headers }) =>
            items.map(({ payload }) => `${payload}:${headers.caller}`));
        assert.deepEqual(senders.sort(), ['0:0', '1:1', '2:2', '3:3', '4:4', '5:5']);
    });

    it('shareAdds allows one request', async (t) => {
        const { stub, addAs } = await setUp(t, { shareAdds: true });
        await times(8, addAs);
        assert.deepEqual(stub.sizes(), [1, 1, 6]);
    });
});

it('a replaced global fetch sees no request, and adds are shared beside it', async (t) => {
    const stub = await startStub(t);
    const { mock } = t.mock.method(globalThis, 'fetch');
    const jobs = new Jobs({ url: stub.url });
    await times(8, (n) => jobs.add('mail', n));
    assert.deepEqual([mock.callCount(), stub.sizes()], [0, [1, 1, 6]]);
});

describe('the option shareAdds', () => {
    it('can forbid sharing', async (t) => {
        const stub = await startStub(t);
        const jobs = new Jobs({ url: stub.url, shareAdds: false, token: () => 'token' });
        await times(4, (n) => jobs.add('mail', n));
        assert.deepEqual(stub.sizes(), [1, 1, 1, 1]);
    });

    it('keeps apart the clients of two passed functions', async (t) => {
        const stub = await startStub(t);
        const clients = ['0', '1'].map((caller) => {
            const signing = (url, request) => fetch(url, { ...request, headers: { caller } });
            return new Jobs({ url: stub.url, fetch: signing, shareAdds: true });
        });
        await times(10, (n) => clients[n % 2].add('mail', String(n % 2)));
        assert.deepEqual(stub.sizes(), [1, 1, 1, 1, 3, 3]);
        for (const { items = [], headers } of stub.requests) {
            for (const { payload } of items) assert.equal(payload, headers.caller);
        }
    });

    it('must be a boolean', () => {
        assert.throws(() => new Jobs({ shareAdds: 'false' }), /shareAdds must be true or false/);
    });
});

describe("a task's first adds", () => {
    const context = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });
    const tokenOf = (tenant, exp = 4e9) => sign({ role: 'read-write', tenant, exp });
    const define = (options) => new Jobs({ url: context.instance.url, ...options }).define('mail');

    it('reach each of several tenants through a passed fetch', async () => {
        const headers = await times(5, async () => `Bearer ${await tokenOf(randomUUID())}`);
        const task = define({ fetch: signingWith('Authorization') });
        await times(20, (n) => callers.run(headers[n % 5], () => task.add(n % 5)));
        for (const [tenant, header] of headers.entries()) {
            const { jobs } = await callers.run(header, () => task.list());
            assert.deepEqual(jobs.map(({ payload }) => payload), Array(4).fill(tenant));
        }
    });

    it('fail only for the caller whose token has expired', async () => {
        const tenant = randomUUID();
        const tokens = [await tokenOf(tenant, 1), await tokenOf(tenant), await tokenOf(tenant, 2)];
        const task = define({ token: () => callers.getStore() });
        const add = (n) => task.add(n).then(() => 201, ({ status }) => status);
        assert.deepEqual(await times(3, (n) => callers.run(tokens[n], add, n)), [401, 201, 401]);
    });
});
