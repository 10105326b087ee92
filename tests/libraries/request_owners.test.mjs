// In Node, one caller's tenant or token never decides the add of another.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { useQueen } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { startStub } from './stub_broker.mjs';

const DISPATCHER = Symbol.for('undici.globalDispatcher.1');
const builtInFetch = fetch;
await fetch('data:,'); // Installs the default dispatcher.
const Agent = globalThis[DISPATCHER].constructor;

const callers = new AsyncLocalStorage();
const times = (length, call) => Promise.all(Array.from({ length }, (_, index) => call(index)));

function replace(t, owner, key, value) {
    const original = owner[key];
    owner[key] = value;
    t.after(() => {
        owner[key] = original;
    });
}

function withHeader(name, request) {
    return { ...request, headers: { ...request.headers, [name]: callers.getStore() } };
}

function wrapFetch(t, header) {
    replace(t, globalThis, 'fetch', (url, request) => builtInFetch(url, withHeader(header, request)));
}

const interceptor = (dispatch) => (request, handler) => dispatch(withHeader('caller', request), handler);

// Each one sets the header `caller`.
const CHANGES = {
    'a wrapped fetch': (t) => wrapFetch(t, 'caller'),
    'a composed interceptor'(t) {
        replace(t, globalThis, DISPATCHER, new Agent().compose(interceptor));
    },
    "an Agent's option interceptors"(t) {
        replace(t, globalThis, DISPATCHER, new Agent({ interceptors: { Agent: [interceptor] } }));
    },
    "an Agent's factory"(t) {
        replace(t, globalThis, DISPATCHER, new Agent({ factory: () => new Agent().compose(interceptor) }));
    },
    'a subclass of Agent'(t) {
        const Stock = Agent;
        const Subclass = class Agent extends Stock {
            dispatch(request, handler) {
                return super.dispatch(withHeader('caller', request), handler);
            }
        };
        replace(t, globalThis, DISPATCHER, new Subclass());
    },
    'a method that is replaced on the dispatcher in use'(t) {
        const agent = globalThis[DISPATCHER];
        replace(t, agent, 'dispatch', interceptor(agent.dispatch.bind(agent)));
    },
    "a method that is replaced on the dispatcher's class"(t) {
        replace(t, globalThis, DISPATCHER, new Agent());
        const { dispatch } = Agent.prototype;
        Agent.prototype.dispatch = function (request, handler) {
            return dispatch.call(this, withHeader('caller', request), handler);
        };
        t.after(() => delete Agent.prototype.dispatch);
    },
    'a subscriber of undici'(t) {
        const subscriber = ({ request }) => request.addHeader('caller', callers.getStore());
        subscribe('undici:request:create', subscriber);
        t.after(() => unsubscribe('undici:request:create', subscriber));
    },
};

for (const [name, install] of Object.entries(CHANGES)) {
    describe(`with ${name}`, () => {
        async function setUp(t, options) {
            const stub = await startStub(t);
            const jobs = new Jobs({ url: stub.url, ...options });
            const addAs = (caller) => callers.run(String(caller), () => jobs.add('mail', caller));
            await addAs('before');
            install(t);
            await addAs('first');
            stub.requests = [];
            return { stub, addAs };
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
}

it("each job has its caller's header if fetch is wrapped while adds gather", async (t) => {
    const stub = await startStub(t);
    const jobs = new Jobs({ url: stub.url });
    const adds = times(5, (n) => callers.run(String(n), () => jobs.add('mail', String(n))));
    wrapFetch(t, 'caller');
    await adds;
    assert.deepEqual(stub.sizes(), [1, 1, 1, 1, 1]);
    for (const { items = [], headers } of stub.requests) {
        for (const { payload } of items) assert.equal(payload, headers.caller);
    }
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

    it('reach each of several tenants through a wrapped fetch', async (t) => {
        const headers = await times(5, async () => `Bearer ${await tokenOf(randomUUID())}`);
        const task = define();
        wrapFetch(t, 'Authorization');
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
