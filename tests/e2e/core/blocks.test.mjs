// Blocking a subject: its tokens, what it has minted, its polls and its delayed messages.
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { V1, assertRefusal, uncoveredRequests, withClaims, withToken } from '../../lib/grants.mjs';
import { BLOCK_SCAN, NamedTimers } from '../../lib/internals/named_timers.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const ENV = { JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_SQS: 'true' };
const assertBlocked = (answer) => assertRefusal(answer, 403, 'client_blocked');
const whoami = async (who) => (await who.send('GET', `${V1}/whoami`)).status;
const later = (queue, transactionId) => ({ queue, transactionId, delaySeconds: 3600 });

describe('blocks', () => {
    const timers = new NamedTimers();
    const near = useQueen({ workers: 2, env: { ...ENV, ...timers.env } });
    const far = useFarHost(near, { workers: 1, env: { ...ENV, QUEEN_REQUEST_TIMEOUT_MS: '1000' } });
    const on = (host, who) => withToken(host, who.token);

    /* A tenant with an admin and a backend. */
    async function fleet(tenant = randomUUID()) {
        const member = (claims) => withClaims(near, { tenant, ...claims });
        const admin = await member({ sub: 'alice' }), backend = await member({ sub: 'backend', role: 'read-write' });
        return {
            tenant, admin, backend, member,
            mint: async (sub, minter = backend) => withToken(near, (await minter.ok('POST', `${V1}/tokens`, { sub })).token),
            block: (sub, more) => admin.ok('POST', `${V1}/blocks`, { sub, ...more }),
            undo: (sub) => admin.ok('DELETE', `${V1}/blocks?sub=${encodeURIComponent(sub)}`),
            ctl: (args, options) => finish(near, args, { env: { QUEENCTL_TOKEN: admin.token }, ...options }),
        };
    }

    describe('of different tenants', { concurrency: 4 }, () => {
        it('stop one client on every host and route, until they are undone', async () => {
            const { backend, mint, member, block, undo } = await fleet(), queue = unique();
            const [van, other, plain] = [await mint('van-3'), await mint('van-4'), await member({ sub: 'van-3' })];
            const stranger = await (await fleet()).mint('van-3');
            await block('van-3');
            for (const host of [near, far]) {
                for (const who of [van, plain]) assertBlocked(await on(host, who).push({ queue }));
                for (const who of [other, backend, stranger]) assert.equal((await on(host, who).push({ queue })).status, 201);
                assertBlocked(await on(host, backend).send('POST', `${V1}/tokens`, { sub: 'van-3' }));
            }
            for (const request of uncoveredRequests()) assertBlocked(await plain.send(...request));
            const sqs = await near.queen.request('POST', '/sqs', { body: '{}', headers: { 'X-Amz-Target': 'AmazonSQS.ListQueues', 'X-Amz-Security-Token': plain.token } });
            assert.match(sqs.text, /AccessDenied.*blocked/);
            assert.equal((await plain.send('GET', '/health')).status, 200);
            assert.deepEqual([await undo('van-3'), await undo('van-3')], [{ removed: true }, { removed: false }]);
            for (const host of [near, far]) assert.equal((await on(host, van).push({ queue })).status, 201);
        });

        it("stop all that a backend has minted, or one minter's client", async () => {
            const { backend, mint, member, block } = await fleet();
            const second = await member({ sub: 'auth0|7/x' });
            const callers = [backend, await mint('user:7'), second, await mint('user:7', second), await mint('user:8', second)];
            await block('auth0|7/x/~user:7');
            assert.deepEqual(await Promise.all(callers.map(whoami)), [200, 200, 200, 403, 200]);
            await block('backend');
            assert.deepEqual(await Promise.all(callers.map(whoami)), [403, 403, 200, 403, 200]);
        });

        it('know a token without a sub by its digest', async () => {
            const { mint, member, block } = await fleet();
            const [stolen, other] = [await member({ jti: 'a' }), await member({ jti: 'b' })];
            const callers = [stolen, await mint('van', stolen), other, await mint('van', other)];
            await block(`token:${createHash('sha256').update(stolen.token.replace(/\.[^.]*$/, '')).digest('hex').slice(0, 16)}`);
            assert.deepEqual(await Promise.all(callers.map(whoami)), [403, 403, 200, 200]);
        });

        it('stop an operator only from the default tenant', async () => {
            const { tenant, mint, block } = await fleet(), sub = unique();
            const operator = await withClaims(near, { role: 'operator', sub }, { 'x-queen-tenant': tenant });
            const van = await mint('van', operator);
            await (await withClaims(near, { role: 'operator' })).ok('POST', `${V1}/blocks`, { sub });
            assert.deepEqual([await whoami(operator), await whoami(van)], [403, 403]);
            await block('ops');
            assert.equal(await whoami(await withClaims(near, { role: 'operator', sub: 'ops' }, { 'x-queen-tenant': tenant })), 200);
        });

        it('end by themselves', async () => {
            const { admin, mint, block } = await fleet(), van = await mint('van');
            const { endsAt, createdAt } = await block('van', { ttlSeconds: 3600, reason: 'flood' });
            assert.equal(Math.round((Date.parse(endsAt) - Date.parse(createdAt)) / 60000), 60);
            assert.deepEqual(await admin.ok('GET', `${V1}/blocks`), { blocks: [{ sub: 'van', reason: 'flood', createdAt, createdBy: 'alice', endsAt }], total: 1 });
            assert.equal(await whoami(van), 403);
            await block('van', { ttlSeconds: 2 });
            await until(async () => await whoami(van) === 200, 'the block ends');
            assert.equal((await admin.ok('GET', `${V1}/blocks`)).total, 0);
        });

        it("count and cancel the subject's delayed messages, and no others", async () => {
            const { admin, backend, mint, block, ctl } = await fleet(), [queue, jobs] = [unique(), unique()];
            const [van, other, stranger] = [await mint('van'), await mint('van-2'), await (await fleet()).mint('van')];
            await admin.ok('POST', `${V1}/configure`, { queue: jobs, options: { profile: 'jobs' } });
            for (const [index, who] of [van, other, backend, stranger].entries()) {
                await who.push(later(queue, `push-${index}`), later(jobs, `job-${index}`));
                await who.ok('POST', `${V1}/timers`, { operations: [{ op: 'schedule', queue, timerKey: `timer-${index}`, delayMs: 3600000, data: 1 }] });
            }
            const keys = async (who) => (await who.ok('GET', `${V1}/timers/${queue}`)).rows.map((row) => row.timerKey).sort();
            assert.match((await ctl(['block', '--sub', 'van'])).out, /^Blocked van\.\nIts delayed messages: 3\./);
            assert.match((await ctl(['block', '--sub', 'van', '--cancel-delayed'], { code: 1 })).err, /to cancel: 3[^]*--yes/);
            assert.match((await ctl(['block', '--sub', 'van', '--cancel-delayed', '--yes'])).out, /Cancelled its delayed messages: 3\./);
            assert.deepEqual([await keys(admin), await keys(stranger)], [['push-1', 'push-2', 'timer-1', 'timer-2'], ['push-3', 'timer-3']]);
            assert.equal((await admin.ok('GET', `${V1}/jobs/${jobs}/job-0`)).state, 'cancelled');
            assert.equal((await block('backend')).delayed, 6);
        });

        it('are managed with queenctl', async () => {
            const { ctl } = await fleet(), sub = 'a b/../"c"';
            assert.match((await ctl(['block', '--sub', sub, '--ttl', '1h', '--reason', 'lost'])).out, /^Blocked a b.* until 20/);
            assert.match((await ctl(['blocks'])).out, /^SUB +SINCE +UNTIL +BY +REASON\na b\/\.\.\/"c" +20\S+ +20\S+ +alice +lost\n$/);
            assert.equal((await ctl(['blocks', '--search', 'x'])).err, 'No blocks.\n');
            assert.partialDeepStrictEqual(JSON.parse((await ctl(['block', '--sub', sub, '--json'])).out), { sub, reason: 'lost', endsAt: null, delayed: 0 });
            await ctl(['block', '--sub', sub, '--undo']);
            await ctl(['block', '--sub', sub, '--undo'], { code: 5 });
            assert.match((await ctl(['block'], { code: 2 })).err, /--sub is required/);
        });

        it("refuse a bad request, and the caller's own subject", async () => {
            const { admin, member } = await fleet(), ask = (body, who = admin) => who.send('POST', `${V1}/blocks`, { sub: 'van', ...body });
            for (const [field, value] of [['sub', ''], ['sub', 'x'.repeat(513)], ['ttlSeconds', 0], ['reason', 'x'.repeat(1025)], ['after', 'x'], ['dryRun', true], ['queue', 'q']]) {
                assertError(await ask({ [field]: value }), 400, new RegExp(field));
            }
            assertError(await ask({ colour: 'red' }, withToken(near, admin.token, { Prefer: 'handling=strict' })), 400, /colour/);
            assertError(await admin.send('DELETE', `${V1}/blocks`), 400, /sub/);
            assertRefusal(await ask({ sub: 'alice' }), 409, 'own_subject');
            assert.equal((await ask({}, await member({ queues: ['*'] }))).status, 403);
            assert.equal((await admin.ok('GET', `${V1}/blocks`)).total, 0);
        });
    });

    it('end waiting polls of every kind, and no others', async () => {
        const { admin, member, block } = await fleet(), [queue, jobs] = [unique(), unique()];
        const [van, other] = [on(far, await member({ sub: 'van' })), on(far, await member({ sub: 'other' }))];
        await admin.ok('POST', `${V1}/configure`, { queue: jobs, options: { profile: 'jobs' } });
        await admin.push({ queue: jobs, transactionId: 'j' }, { queue, partition: 'p' });
        const wait = 'wait=true&timeout=250000', pop = `${V1}/pop/queue/${queue}/partition/q?${wait}`;
        const polls = [
            van.send('GET', pop), van.send('GET', `${V1}/ephemeral/pop?queue=${queue}&${wait}`), van.send('GET', `${V1}/jobs/${jobs}/j?${wait}`),
            van.send('POST', `${V1}/pop/queues?${wait}`, { queues: [{ queue: unique() }] }),
            van.send('POST', `${V1}/fetch`, { entries: [{ queue, partition: 'p', offset: 1 }], maxWaitMs: 30000 }),
        ];
        const spared = other.send('GET', pop);
        await until(async () => (await far.queen.counters()).pop_parked === polls.length + 1, 'all polls wait');
        await block('van');
        for (const answer of await Promise.all(polls)) assertBlocked(answer);
        await admin.push({ queue, partition: 'q' });
        assert.equal((await spared).json.messages.length, 1);
    });

    it('search many delayed messages in several calls', async (t) => {
        const { admin, mint, block, ctl } = await fleet(), queue = unique(), callers = [await mint('van'), await mint('other')];
        for (const [index, who] of callers.entries()) await who.push(...Array.from({ length: 700 }, (_, n) => later(queue, `${n}-${index}`)));
        t.after(timers.skip(BLOCK_SCAN));
        const first = await block('van');
        assert.deepEqual([first.delayed, typeof first.nextAfter], [500, 'string']);
        assert.partialDeepStrictEqual(JSON.parse((await ctl(['block', '--sub', 'van', '--cancel-delayed', '--yes', '--json'])).out), { delayed: 0, cancelled: 700 });
        assert.equal((await admin.ok('GET', `${V1}/timers/${queue}?limit=1000`)).rows.length, 700);
    });

    it('hold on a new host behind a pooler, from its first request', async (t) => {
        const { mint, block } = await fleet(), van = await mint('van');
        await block('van');
        const host = await startPooledHost(near.instance, 'transaction', ENV);
        t.after(host.stop);
        assertBlocked(await on(host, van).push({ queue: unique() }));
    });

    it('hold in an outage, also for a worker that starts in it', async () => {
        const { tenant, mint, block, undo } = await fleet(), [van, other] = [on(far, await mint('van')), on(far, await mint('other'))];
        const file = `${far.instance.runDir}/spool/blocks`;
        await block('van');
        await until(() => fs.existsSync(file) && fs.readFileSync(file, 'utf8').includes(`${tenant}/van\0`), 'the keeper has copied the list');
        await duringOutage(far, async () => {
            assertBlocked(await van.push({ queue: 'q' }));
            process.kill(far.instance.pids().worker[0], 'SIGKILL');
            await until(async () => await whoami(other) === 200, 'a new worker serves');
            assertBlocked(await van.push({ queue: 'q' }));
            await undo('van');
        });
        await until(async () => await whoami(van) === 200, 'the host learns that the block has ended');
    });
});

describe('a host without tokens and tenants', () => {
    const c = useQueen();

    it('refuses a block and a suspension, which would stop nobody', async () => {
        assertRefusal(await c.queen.post(`${V1}/blocks`, { sub: 'van' }), 409, 'tokens_off');
        assertRefusal(await c.queen.post(`${V1}/system/suspensions`, { tenant: randomUUID(), suspended: true }), 409, 'tenants_off');
    });
});
