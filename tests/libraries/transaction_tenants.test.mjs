// In Node, an add in a transaction goes to its caller's tenant, or fails.
// tests/clients/libraries/test_transaction_tenants.py has the same for Python.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { literal } from '../lib/internals/sql.mjs';
import { tenancyNoted } from '../lib/internals/tenancy.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';

const DEFAULT_TENANT = '00000000-0000-0000-0000-000000000001';
const callers = new AsyncLocalStorage();
const unreachable = () => Promise.reject(new TypeError('fetch failed'));

/* The role shop has the grants for the default tenant, and the role platform those for all. */
function useRoles(context) {
    before(() => context.instance.psql(`
        create role shop;
        create role platform in role shop;
        grant usage on schema queen to shop;
        grant execute on function queen.add, queen.push, queen.push_unique, queen.push_flow to shop;
        grant execute on function queen.add_as, queen.push_as, queen.push_unique_as, queen.push_flow_as to platform`));

    /* Each statement commits by itself, so a job that was added before an error stays visible. */
    return (role) => ({
        async query(text, values = []) {
            const bound = text.replace(/\$(\d+)/g, (_, number) => {
                const value = values[number - 1];
                return value === null ? 'null' : literal(String(value));
            });
            return [{ value: await context.instance.psql(`begin; set local role ${role}; ${bound}; commit`) }];
        },
    });
}

const withoutRows = (tx) => ({ query: async (...statement) => void await tx.query(...statement) });

async function payloadsOf(task, count) {
    await until(async () => (await task.list()).jobs.length >= count, `${count} jobs arrive`);
    return (await task.list()).jobs.map(({ payload }) => payload).sort();
}

describe('with tenants from a claim', () => {
    const context = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'org', JWT_TENANT_FROM_NAME: 'true' } });
    before(() => tenancyNoted(context.instance));
    const txOf = useRoles(context);
    const tokenOf = (org, claims) => sign({ role: 'read-write', org, exp: 4e9, ...claims });
    const clientOf = (token, options) => new Jobs({ url: context.instance.url, token, ...options });
    const taskOf = async (org, name, claims) => clientOf(await tokenOf(org, claims)).define(name);

    it("every kind of add reaches the token's tenant, which finds the job by its id", async (t) => {
        const warn = t.mock.method(console, 'warn', () => {});
        const jobs = clientOf(await tokenOf('acme')), task = jobs.define(unique()), tx = txOf('platform');
        const variants = () => [{}, { delaySeconds: 3600 }, { uniqueKey: unique() }, { flow: { key: unique() } }];
        const ids = [await task.add(1, { tx }), (await task.addOrFind(1, { tx })).id];
        for (const { id } of await task.addMany(variants().map((job) => ({ payload: 1, ...job })), { tx })) ids.push(id);
        await task.resume();
        for (const options of variants()) ids.push(await jobs.addInTransaction(tx, task.name, 1, options));

        for (const id of ids) assert.equal((await task.get(id))?.payload, 1);
        assert.deepEqual(await payloadsOf(await taskOf(DEFAULT_TENANT, task.name), 0), []);
        assert.equal(warn.mock.callCount(), 0);
    });

    it('a token function decides for each call', async () => {
        const task = clientOf(() => tokenOf(callers.getStore())).define(unique());
        await Promise.all(['a', 'b', 'a', 'b'].map((org) => callers.run(org, () => task.add(org, { tx: txOf('platform') }))));
        for (const org of ['a', 'b']) assert.deepEqual(await payloadsOf(await taskOf(org, task.name), 2), [org, org]);
    });

    it('a write-only token that is confined to the queue keeps its tenant', async () => {
        const name = unique();
        const producer = await taskOf('acme', name, { role: 'write-only', queues: [name] });
        await producer.add(1, { tx: txOf('platform') });
        assert.deepEqual(await payloadsOf(await taskOf('acme', name), 1), [1]);
    });

    it('the default tenant needs no further grant', async () => {
        const task = await taskOf(DEFAULT_TENANT, unique());
        await task.add(1, { tx: txOf('shop') });
        assert.deepEqual(await payloadsOf(task, 1), [1]);
    });

    it('an add that cannot reach its tenant fails, and adds nothing', async () => {
        const name = unique(), token = await tokenOf('acme'), tx = txOf('platform');
        const add = (jobs, given = tx) => jobs.define(name).add('lost', { tx: given });
        await assert.rejects(add(clientOf(token), txOf('shop')), /grant execute on function queen\.add_as to/);
        await assert.rejects(clientOf(token).addInTransaction(txOf('shop'), name, 'lost', { uniqueKey: 'a' }), /queen\.push_unique_as/);
        await assert.rejects(add(clientOf(await tokenOf(undefined))), { status: 403 });
        await assert.rejects(add(clientOf('')), { status: 401 });
        await assert.rejects(add(clientOf(token, { fetch: unreachable })), /must ask the broker for its tenant.*fetch failed/);
        await assert.rejects(add(clientOf(token, { fetch: async () => Response.json({}) })), /names no tenant/);
        await assert.rejects(add(clientOf(token), withoutRows(tx)), /must return the rows/);

        for (const org of ['acme', DEFAULT_TENANT]) {
            const task = await taskOf(org, name);
            await task.add('last', { tx });
            assert.deepEqual(await payloadsOf(task, 1), ['last']);
        }
    });
});

describe('with tenants from a header', () => {
    const context = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    before(() => tenancyNoted(context.instance));
    const txOf = useRoles(context);

    it('a passed fetch decides for each call', async () => {
        const withTenant = (url, request) => fetch(url, { ...request, headers: { ...request.headers, 'X-Queen-Tenant': callers.getStore() } });
        const task = new Jobs({ url: context.instance.url, fetch: withTenant }).define(unique());
        const tenants = [randomUUID(), randomUUID(), DEFAULT_TENANT];
        for (const tenant of tenants) await callers.run(tenant, () => task.add(tenant, { tx: txOf('platform') }));
        for (const tenant of tenants) assert.deepEqual(await callers.run(tenant, payloadsOf, task, 1), [tenant]);
    });
});

describe('without tenants', () => {
    const context = useQueen({ workers: 1 });
    const txOf = useRoles(context);

    it('an add needs one statement, and neither the broker nor a token', async (t) => {
        const [token, fetch, query] = [t.mock.fn(), t.mock.fn(unreachable), t.mock.fn(txOf('shop').query)];
        const task = new Jobs({ token, fetch }).define(unique());
        await task.add(1, { tx: { query } });
        assert.deepEqual([token, fetch, query].map(({ mock }) => mock.callCount()), [0, 0, 1]);

        await task.add(2, { tx: withoutRows(txOf('shop')) });
        assert.deepEqual(await payloadsOf(new Jobs({ url: context.instance.url }).define(task.name), 2), [1, 2]);
    });
});
