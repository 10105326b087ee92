// Suspending a tenant, and when the hosts confirm it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { V1, assertRefusal, withClaims, withToken } from '../../lib/grants.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { ageHostReport } from '../../lib/internals/host_knowledge.mjs';
import { STOP_SEGMENT_WRITES, STOP_TIMER_WRITES } from '../../lib/internals/log_locks.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { byQueue, byTenant, methodOf, populate, snapshot } from '../../lib/tenant_routes.mjs';
import { SECRET } from '../../lib/tokens.mjs';
import { finish, start } from '../ctl/program.mjs';

const ENV = { JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' };

function assertSuspended(answer) {
    assertRefusal(answer, 503, 'tenant_suspended');
    assert.equal(answer.headers['retry-after'], '1');
}

describe('a suspension', () => {
    const near = useQueen({ workers: 2, env: { ...ENV, QUEEN_ADMIT_WAIT_MS: '50000' } });
    const far = useFarHost(near, { workers: 1, env: { ...ENV, QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });
    let operator, env;
    const ctl = (args, options) => finish(near, ['suspend', ...args], { env, ...options });
    const set = (tenant, suspended) => operator.ok('POST', `${V1}/system/suspensions`, { tenant, suspended });
    const awaited = async (tenant) => (await operator.ok('GET', `${V1}/system/suspensions`)).suspensions
        .find((row) => row.tenant === tenant)?.waitingFor.map((host) => host.instance);
    const onlyAwaits = (tenant, host) => until(async () => String(await awaited(tenant)) === host.instance.runDir, 'the other host has confirmed');
    const spool = async (who, queue) => assert.equal((await withToken(far, who.token, { 'Queen-Balancer': 'last' }).push({ queue })).json[0].status, 'buffered');

    async function newTenant() {
        const tenant = randomUUID();
        return { tenant, ...await withClaims(near, { tenant }) };
    }

    before(async () => {
        operator = await withClaims(near, { role: 'operator', sub: 'ops' });
        env = { QUEENCTL_TOKEN: operator.token };
    });

    it('refuses every route of the tenant on both hosts, changes nothing, and spares the others', async () => {
        const [w, other] = [await populate(await newTenant()), await newTenant()], state = await snapshot(w);
        const poll = withToken(far, w.token).send('GET', `${V1}/pop/queue/${unique()}?wait=true&timeout=250000`);
        await until(async () => (await far.queen.counters()).pop_parked === 1, 'the poll waits');
        assert.match((await ctl([w.tenant.toUpperCase(), '--reason', 'move'])).out, /^Suspended /);
        assertSuspended(await poll);
        for (const who of [w, withToken(far, w.token), withToken(near, operator.token, { 'x-queen-tenant': w.tenant })]) {
            for (const [route, requests] of Object.entries({ ...byQueue, ...byTenant })) {
                const [[target, , body]] = requests(w), answer = await who.send(methodOf(route), target, body);
                if (route === 'GET api/v1/whoami') assert.equal(answer.status, 200);
                else assertSuspended(answer);
            }
        }
        assert.equal((await other.push({ queue: 'q' })).status, 201);
        assert.equal((await w.send('POST', `${V1}/system/suspensions`, { tenant: w.tenant, suspended: false })).status, 403);
        assert.match((await ctl([])).out, new RegExp(`${w.tenant} .* ops +move +\\[\\]`));
        await ctl([w.tenant, '--undo']);
        assert.deepEqual(await snapshot(w), state);
        await ctl([w.tenant, '--undo'], { code: 5 });
        await ctl(['--tenant', w.tenant], { code: 2 });
    });

    it('is not confirmed by a host that still runs a request of the tenant', async () => {
        const w = await newTenant(), operations = [{ op: 'schedule', queue: 'q', timerKey: 'k', delayMs: 3600000, data: 1 }];
        await w.ok('POST', `${V1}/timers`, { operations });
        const release = await hold(near.instance, STOP_TIMER_WRITES);
        try {
            const running = w.send('POST', `${V1}/timers`, { operations });
            await blocked(near.instance, 1);
            const command = start(near, ['suspend', w.tenant], { env });
            await onlyAwaits(w.tenant, near);
            assert.match((await ctl([w.tenant, '--timeout', '2'], { code: 1 })).err, new RegExp(`${near.instance.runDir}.*\\n.*stays suspended`));
            assert.equal(command.code, undefined);
            await release();
            assert.deepEqual([(await running).status, (await command.ended).code], [200, 0]);
        } finally {
            await release();
        }
    });

    it('is not confirmed by a host with a frozen worker', async () => {
        const { tenant } = await newTenant(), { worker } = far.instance.pids();
        signal(worker, 'SIGSTOP');
        try {
            await set(tenant, true);
            await onlyAwaits(tenant, far);
            await ctl([tenant, '--timeout', '1', '--yes'], { code: 1 });
        } finally {
            signal(worker, 'SIGCONT');
        }
        await ctl([tenant]);
    });

    it('is confirmed only once the pushes that a host has spooled are stored', async () => {
        const w = await newTenant(), queue = unique();
        await w.push({ queue });
        const release = await hold(near.instance, STOP_SEGMENT_WRITES);
        try {
            await duringOutage(far, async () => {
                await spool(w, queue);
                await set(w.tenant, true);
            });
            await blocked(near.instance, 1);
            await onlyAwaits(w.tenant, far);
            await ctl([w.tenant, '--timeout', '2'], { code: 1 });
        } finally {
            await release();
        }
        await ctl([w.tenant]);
        assert.match(await near.instance.queenctl('tenant', 'list'), new RegExp(`${w.tenant} +1 +2 `));
    });

    it('passes over a host that has stopped, but over a silent one only if the user says so', async () => {
        const { tenant } = await newTenant();
        await far.relay.close();
        await ageHostReport(near.instance, far.instance, '4 minutes');
        assert.match((await ctl([tenant], { code: 1 })).err, /is away.*\n.*--yes if they are gone/);
        await ctl([tenant, '--yes']);
        far.relay.server.listen(far.relay.port, '127.0.0.1');
        await until(async () => (await awaited(tenant)).length === 0, 'the host is back, and confirms');
        await far.instance.down();
        await ctl([(await newTenant()).tenant]);
    });
});

describe('queenctl tenant delete', () => {
    const c = useQueen({ workers: 1, env: ENV });

    it('counts and asks', async () => {
        const tenant = randomUUID(), who = await withClaims(c, { tenant });
        await who.push({ queue: 'a' }, { queue: 'a' }, { queue: 'b' });
        await assert.rejects(c.instance.queenctl('tenant', 'delete', tenant), /To delete permanently: queues 2, messages 3, keys 0[^]*add --yes/);
        await assert.rejects(c.instance.queenctl('tenant', 'delete', randomUUID()), /queues 0.*outbox 0[^]*add --yes/);
        await c.instance.queenctl('tenant', 'delete', tenant, '--dry-run', '--yes');
        await who.ok('GET', `${V1}/resources/queues/a`);
        assert.match(await c.instance.queenctl('tenant', 'delete', tenant, '--yes'), /deleted/);
        assert.equal((await who.send('GET', `${V1}/resources/queues/a`)).status, 404);
    });
});
