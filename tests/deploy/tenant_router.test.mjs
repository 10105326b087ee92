// The example that routes tenants to two deployments, with other addresses and a header that tells which hosts were tried.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, signal, startInstance } from '../lib/instance.mjs';
import { assertError, Queen, until } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { assertRoundTrip, curl } from './lib/setup.mjs';

const shipped = (file) => fs.readFileSync(`${checkout}/nginx/${file}`, 'utf8');
const example = shipped('examples/tenant-router.conf');
const hostOf = (name) => `${name}.queen.example.com`;
const tenantOf = (name) => example.match(new RegExp(`${hostOf(name)} +(\\S+);`))[1];
const headersOf = async (name, claims = { tenant: tenantOf(name) }) => ({ Host: hostOf(name), Authorization: `Bearer ${await sign({ role: 'admin', ...claims })}` });

describe('the tenant router', () => {
    const deployments = [];
    let nginx, router;
    before(async () => {
        const env = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' };
        for (let i = 0; i < 2; i++) deployments.push(await startInstance({ workers: 1, env }));
        // Both hosts of a deployment are the same instance here, so nginx could send a request twice.
        nginx = await startOwnNginx((address) => shipped('queen-http.conf') + example
            .replace(/10\.0\.(\d)\.\d+:6632/g, (_, number) => `127.0.0.1:${deployments[number - 1].port}`)
            .replace(/include \S+queen-balancer.conf;/, () => shipped('queen-balancer.conf'))
            .replace('add_header Retry-After', 'add_header X-Tried $upstream_addr always; $&')
            .replace('listen 127.0.0.1:6632', `listen ${address}`));
        router = new Queen(nginx);
    });
    after(async () => {
        router?.close();
        await nginx?.stop();
        for (const deployment of deployments) await deployment.stop();
    });

    const push = (queue, payload, headers) => router.post('/api/v1/push', { items: [{ queue, payload }] }, { headers });
    const pop = (queue, headers, parameters) => router.pop(queue, { autoAck: true, ...parameters }, { headers });
    const stored = (queue) => Promise.all(deployments.map((deployment) =>
        deployment.psql(`select string_agg(queen.name_tenant_v1(name)::text, ' ' order by name) from queen.queues where queen.name_plain_v1(name) = '${queue}'`)));

    it('keeps each tenant in the database of its deployment', async () => {
        for (const name of ['alpha', 'beta', 'gamma']) assert.equal((await push('orders', name, await headersOf(name))).status, 201);
        assert.deepEqual(await stored('orders'), [tenantOf('alpha'), `${tenantOf('beta')} ${tenantOf('gamma')}`]);
        for (const name of ['alpha', 'beta', 'gamma']) {
            assert.deepEqual((await pop('orders', await headersOf(name), { batch: 10 })).json.messages.map(({ data }) => data), [name]);
        }
    });

    it('passes on names, large bodies and the dashboard', async () => {
        const headers = await headersOf('beta');
        const options = Object.entries(headers).flatMap(([name, value]) => ['-H', `${name}: ${value}`]);
        for (const queue of ['a/b', 'a%2Fb', '..']) await assertRoundTrip(nginx.url, queue, ...options);
        assert.equal((await push('large', 'x'.repeat(2 << 20), headers)).status, 201);
        const tooLarge = await curl(`${nginx.url}/api/v1/push`, ...options, '-H', `Content-Length: ${(64 << 20) + 1}`, '-d', '{}');
        assert.deepEqual([tooLarge.status, JSON.parse(tooLarge.text).code], [413, 'body_too_large']);
        assert.match((await curl(`${nginx.url}/`, ...options)).text, /<title>Queen/);
    });

    it('lets no request reach a tenant through the wrong name', async () => {
        const alpha = await headersOf('alpha'), operator = await headersOf('alpha', {});
        for (const name of ['beta', 'gamma']) assertError(await push('stray', 1, { ...alpha, Host: hostOf(name) }), 403);
        assertError(await push('stray', 1, { ...operator, 'X-Queen-Tenant': tenantOf('beta') }), 403, /X-Queen-Tenant/);
        assertError(await push('stray', 1, { ...alpha, Host: hostOf('unknown') }), 404, /no tenant/);
        assert.deepEqual(await stored('stray'), ['', '']);
        assert.equal((await push('stray', 1, { ...alpha, 'X-Queen-Tenant': tenantOf('alpha').toUpperCase() })).status, 201);
        assertError(await router.get('/api/v1/status', { headers: operator }), 403);
    });

    it('answers a pop that a dying deployment held with an error, and goes on serving the other', async () => {
        const alpha = await headersOf('alpha'), beta = await headersOf('beta');
        assert.equal((await push('kept', 'before', alpha)).status, 201);
        const parked = pop('idle', alpha, { wait: true, timeout: 60000 });
        await until(async () => (await stored('idle'))[0] !== '', 'the poll has arrived');
        // Frozen supervisors start no new nginx.
        const { supervisor } = deployments[0].pids();
        signal(supervisor, 'SIGSTOP');
        try {
            await deployments[0].killAll('nginx');
            const cut = await parked;
            assertError(cut, 503, /timeout/);
            assert.equal(cut.headers['x-tried'], `127.0.0.1:${deployments[0].port}`, 'it was not sent to the second host');
            assertError(await pop('kept', alpha), 503, /timeout/);
            await until(async () => (await push('kept', 'lost', alpha)).json.code === 'unavailable', 'no kept connection is left');
            assert.equal((await push('kept', 'other', beta)).status, 201);
        } finally {
            signal(supervisor, 'SIGCONT');
        }
        assert.deepEqual(await stored('kept'), [tenantOf('alpha'), tenantOf('beta')]);
        await until(async () => (await router.get('/health', { headers: alpha })).status === 200, 'the deployment is back');
        assert.deepEqual((await pop('kept', alpha, { batch: 10 })).json.messages.map(({ data }) => data), ['before']);
    });
});
