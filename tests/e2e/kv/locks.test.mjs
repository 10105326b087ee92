// The key/value check operation, and the locks and semaphores that build on it.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { checkKeySql, expireLock } from '../../lib/internals/kv.mjs';
import { TIME, unique, useQueen } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';

const c = useQueen();
const post = (route, body) => caller(c.queen).ok('POST', `/api/v1/${route}`, body);
const kv = async (op) => (await post('kv', [op])).results[0];
const lock = async (op, name, more) => (await post('locks', [{ op, name, ...more }])).results[0];
const acquire = (name, more) => lock('acquire', name, { ttlSeconds: 600, ...more });
const times = (n, fn) => Promise.all(Array.from({ length: n }, (_, i) => fn(i)));

describe('check', () => {
    it('compares the version and changes nothing', async () => {
        const at = { ns: unique(), key: 'k' };
        const check = (expect) => kv({ op: 'check', ...at, expect });
        assert.deepEqual(await check(0), { index: 0, op: 'check', applied: true, key: 'k', version: 0 });
        assert.equal((await check(1)).reason, 'absent');
        assert.deepEqual((await post('resources/kv/list', { namespace: at.ns, includeExpired: true })).rows, []);
        const { version } = await kv({ op: 'put', ...at, value: 7, forever: true });
        assert.deepEqual(await check(version), { index: 0, op: 'check', applied: true, key: 'k', version });
        assert.deepEqual(await check(0), { index: 0, op: 'check', applied: false, key: 'k', value: 7, version, reason: 'exists' });
        assert.equal((await check(version + 1)).reason, 'version');
        assert.equal((await c.queen.post('/api/v1/kv', [{ op: 'check', ...at }])).json.reason, 'kv_bad_expect');
    });

    it('undoes the call when it is required and lost', async () => {
        const ns = unique();
        const answer = await post('kv', [{ op: 'put', ns, key: 'a', value: 1, forever: true }, { op: 'check', ns, key: 'b', expect: 1, required: true }]);
        assert.deepEqual([answer.reason, answer.failedIndex], ['kv_precondition', 1]);
        assert.equal((await kv({ op: 'get', ns, key: 'a' })).found, false);
    });

    for (const state of ['absent', 'present']) {
        it(`keeps writers off a key that is ${state} until the commit`, async () => {
            const put = { op: 'put', ns: unique(), key: 'k', value: 1, forever: true };
            const expect = state === 'present' ? (await kv(put)).version : 0;
            const release = await hold(c.instance, checkKeySql(put.ns, 'k', expect));
            const write = kv(put);
            await blocked(c.instance, 1).finally(release);
            assert.equal((await write).applied, true);
        });
    }
});

describe('locks', () => {
    it('has one holder, who can acquire it again', async () => {
        const name = unique('lock "é"'), owner = 'a "b" \\';
        const first = await acquire(name, { owner });
        assert.deepEqual(first.guard, { op: 'check', ns: 'queen-locks', key: `${name}#0`, expect: first.token, required: true });
        assert.deepEqual(await acquire(name, { owner }), { ...first, already: true });
        assert.deepEqual(await acquire(name), { index: 0, op: 'acquire', name, acquired: false, reason: 'held', holders: [{ slot: 0, owner }] });
        const { held, holders: [holder] } = await lock('get', name);
        assert.deepEqual([held, holder.token, holder.owner], [true, first.token, owner]);
        for (const key of ['since', 'expiresAt', 'renewedAt']) assert.match(holder[key], TIME);
    });

    it('is another lock in each namespace, and an empty namespace is none', async () => {
        const name = unique(), namespace = `billing.${'x'.repeat(44)}`;
        const [plain, named] = [await acquire(name), await acquire(name, { namespace })];
        assert.deepEqual([plain.guard.ns, named.guard.ns], ['queen-locks', `queen-locks.${namespace}`]);
        for (const taken of ['', null, namespace]) assert.equal((await acquire(name, { namespace: taken })).reason, 'held');
        assert.equal((await kv(named.guard)).applied, true);
        assert.equal((await lock('release', name, { token: named.token })).reason, 'lost');
        const { token } = await lock('renew', name, { namespace, token: named.token, ttlSeconds: 600 });
        assert.equal((await lock('release', name, { namespace, token })).released, true);
        const { results } = await post('locks', [{ op: 'get', name, namespace }, { op: 'get', name }]);
        assert.deepEqual(results.map(({ held }) => held), [false, true]);
    });

    it('refuses a namespace that is no name, and one lock twice in a call', async () => {
        const reasonOf = async (...namespaces) =>
            (await c.queen.post('/api/v1/locks', namespaces.map((namespace) => ({ op: 'get', name: 'n', namespace })))).json.reason;
        for (const wrong of ['Billing', '-a', 'a/b', 'a"', 'a\0', 'queen-x', 'x'.repeat(53), 7]) assert.equal(await reasonOf(wrong), 'locks_bad_namespace');
        assert.equal(await reasonOf('a', 'a'), 'locks_duplicate_in_call');
    });

    it('is extended, and never shortened, when its holder acquires it again', async () => {
        const name = unique();
        for (const [owner, hours, left] of [['a', 1, 1], ['a', 3, 3], ['a', 2, 3], ['b', 5, 3]]) {
            await acquire(name, { owner, ttlSeconds: hours * 3600 });
            const [{ expiresAt }] = (await lock('get', name)).holders;
            assert.equal(Math.round((Date.parse(expiresAt) - Date.now()) / 3600000), left);
        }
    });

    it('raises the token over renewal, release and expiry, and refuses old tokens', async () => {
        const name = unique();
        const a = await acquire(name, { owner: 'a' });
        const b = await lock('renew', name, { token: a.token, ttlSeconds: 600 });
        const stale = await lock('release', name, { token: a.token });
        assert.deepEqual([stale.released, stale.reason, stale.holders], [false, 'lost', [{ slot: 0, owner: 'a' }]]);
        assert.equal((await lock('release', name, { token: b.token })).released, true);
        assert.equal((await lock('get', name)).held, false);
        const d = await acquire(name);
        await expireLock(c.instance, name);
        assert.equal((await lock('renew', name, { token: d.token, ttlSeconds: 600 })).renewed, false);
        const e = await acquire(name);
        assert.ok(a.token < b.token && b.token < d.token && d.token < e.token);
    });

    it('gives a repeated renewal a higher token, until the permit changes again', async () => {
        for (const owner of ['a', undefined]) {
            const name = unique();
            const renew = ({ token }, more) => lock('renew', name, { token, owner, ttlSeconds: 600, ...more });
            const first = await acquire(name, { owner });
            const tokens = (await times(6, () => renew(first))).map(({ token }) => token);
            assert.equal(new Set(tokens.filter((token) => token > first.token)).size, 6);
            await renew(first, { ttlSeconds: 9000 });
            const second = await renew(first);
            const [holder] = (await lock('get', name)).holders;
            assert.ok(second.token > Math.max(...tokens));
            assert.deepEqual([holder.token, second.guard.expect], [second.token, second.token]);
            assert.ok(Date.parse(holder.expiresAt) - Date.parse(holder.since) >= 9000_000);
            const stranger = await renew(first, { owner: 'b' });
            assert.deepEqual([stranger.reason, stranger.holders], ['lost', [{ slot: 0, owner: owner ?? null }]]);
            assert.equal((await renew(second)).renewed, true);
            assert.equal((await renew(first)).reason, 'lost');
            await expireLock(c.instance, name);
            assert.equal((await renew(second)).reason, 'lost');
            await acquire(name, { owner });
            assert.equal((await renew(second)).reason, 'lost');
        }
    });

    it('stays with its holder when a delayed copy of a renewal raises the token', async () => {
        const name = unique();
        const renew = ({ token }) => lock('renew', name, { token, owner: 'a', ttlSeconds: 600 });
        const first = await acquire(name, { owner: 'a' });
        const second = await renew(first);
        const unheard = await renew(first);
        const third = await renew(second);
        assert.ok(third.token > unheard.token);
        assert.equal((await renew(unheard)).reason, 'lost');
        await renew(second);
        assert.equal((await lock('release', name, { token: second.token })).reason, 'lost');
        assert.equal((await lock('release', name, { token: third.token })).released, true);
        await acquire(name, { owner: 'a' });
        assert.equal((await renew(third)).reason, 'lost');
    });

    it('finds the permit of a semaphore by its token when slot is absent', async () => {
        const name = unique();
        await acquire(name, { limit: 2, owner: 'a' });
        const renewal = { token: (await acquire(name, { limit: 2, owner: 'b' })).token, ttlSeconds: 600 };
        assert.equal((await lock('renew', name, renewal)).slot, 1);
        const { slot, token } = await lock('renew', name, renewal);
        assert.equal(slot, 1);
        assert.equal((await lock('release', name, { token, slot: 0 })).reason, 'lost');
        assert.deepEqual(await lock('release', name, { token }), { index: 0, op: 'release', name, released: true, slot: 1 });
        assert.deepEqual((await lock('get', name)).holders.map((holder) => holder.owner), ['a']);
    });

    it('guards a transaction', async () => {
        const queue = unique();
        const { guard, token } = await acquire(queue);
        const commit = (transactionId) => post('transaction', { kv: [guard], operations: [{ type: 'push', items: [{ queue, transactionId, payload: 1 }] }] });
        assert.equal((await commit('held')).success, true);
        await lock('release', queue, { token });
        assert.equal((await commit('lost')).reason, 'kv_precondition');
        await c.queen.take(queue, ['held'], { batch: 10 });
    });

    it('gives racing callers exactly the permits of a semaphore, and an owner only one', async () => {
        const [crowded, own] = [unique(), unique()];
        const won = (await times(40, () => acquire(crowded, { limit: 12 }))).filter((r) => r.acquired);
        assert.deepEqual(won.map((r) => r.slot).sort((a, b) => a - b), [...Array(12).keys()]);
        await times(10, () => acquire(own, { limit: 12, owner: 'me' }));
        assert.equal((await lock('get', own)).holders.length, 1);
    });

    it('decides the operations of a call independently, and answers in their order', async () => {
        const names = ['z', 'a', 'm'].map((prefix) => unique(prefix));
        await acquire(names[1]);
        const { results } = await post('locks', { operations: names.map((name) => ({ op: 'acquire', name, ttlSeconds: 600 })) });
        assert.deepEqual(results.map((r) => [r.index, r.name, r.acquired]), names.map((name, i) => [i, name, i !== 1]));
    });

    it('names the reason for a refusal', async () => {
        const op = (more) => ({ op: 'acquire', name: 'x', ttlSeconds: 1, ...more });
        for (const [reason, body] of Object.entries({
            bad_body: {}, bad_request: [1], too_many_ops: Array(65).fill(op()), duplicate_in_call: [op(), op()],
            too_many_keys: [...'abcde'].map((name) => op({ name, limit: 1024 })), unknown_op: [op({ op: 'take' })],
            tenant_not_an_input: [op({ tenant: 't' })], bad_name: [op({ name: 'a#0' })], ttl_required: [op({ forever: true })],
            bad_ttl: [op({ ttlSeconds: 0 })], bad_owner: [op({ owner: '\n' })], bad_limit: [op({ limit: 1025 })],
            token_required: [op({ op: 'renew' })], bad_token: [op({ op: 'renew', token: 0 })], bad_slot: [op({ op: 'renew', token: 1, slot: -1 })],
        })) {
            const { status, json } = await c.queen.post('/api/v1/locks', body);
            assert.deepEqual([status, json.error, json.reason], [400, 'locks_bad_request', `locks_${reason}`]);
        }
    });
});
