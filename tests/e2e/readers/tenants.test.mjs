// Queue files, erasures and deletions of reading queues, for a tenant and for a token that covers only some queues.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { until, useQueen } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';
import { SECRET, bearer, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const fileOf = (optionsByQueue) => ({ queues: Object.fromEntries(Object.entries(optionsByQueue).map(([queue, options]) => [queue, { options }])) });
const CHAIN = fileOf({ orders: {}, big: { from: 'orders' }, mail: { from: ['big', 'orders'], profile: 'jobs' } });

describe('the reading queues of a tenant', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', JWT_QUEUES_CLAIM: 'queues', QUEEN_LOG_FORMAT: 'json' } });

    async function admin(claims) {
        const token = await sign({ role: 'admin', sub: 'admin', queues: ['*'], ...claims });
        return { token, ...caller(c.queen, bearer(token).headers) };
    }

    async function tenantWithChain() {
        const tenant = randomUUID(), owner = await admin({ tenant });
        await owner.ok('POST', '/api/v1/apply', CHAIN);
        return { tenant, ...owner };
    }

    async function passEvent(owner) {
        await owner.ok('POST', '/api/v1/push', { items: [{ queue: 'orders', payload: 1 }] });
        await until(async () => (await owner.send('GET', '/api/v1/pop/queue/big?autoAck=true')).status === 200, 'the copy arrives');
    }

    it('go with their tenant, and those of another stay', async () => {
        const [leaving, staying] = [await tenantWithChain(), await tenantWithChain()];
        await passEvent(leaving);
        assert.match(await c.instance.queenctl('tenant', 'delete', '--yes', leaving.tenant), /deleted/);
        assert.deepEqual(await leaving.ok('GET', '/api/v1/export'), { queues: {} });
        await passEvent(staying);
        await leaving.ok('POST', '/api/v1/apply', CHAIN);
        await passEvent(leaving);
    });

    it('get no source from a file whose token does not cover it', async () => {
        const { tenant } = await tenantWithChain(), narrow = await admin({ tenant, queues: ['mine'] });
        const { status, json } = await narrow.send('POST', '/api/v1/apply', fileOf({ mine: { from: 'orders' } }));
        assert.deepEqual([status, json.code], [403, 'forbidden']);
        assert.match(json.error, /^queue "mine"/);
    });

    it('are neither erased nor named if the token does not cover them, and the erase is incomplete', async () => {
        const owner = await tenantWithChain(), narrow = await admin({ tenant: owner.tenant, queues: ['orders', 'mail'] });
        await passEvent(owner);
        const erase = (who, queue, fields) => who.send('POST', `/api/v1/queues/${queue}/erase`, { partition: 'Default', ...fields });
        const refused = await erase(narrow, 'orders'), forced = await erase(narrow, 'orders', { force: true });
        assert.deepEqual([refused.status, forced.status, forced.json.complete, forced.json.readers], [409, 200, false, ['mail']]);
        for (const text of [refused.json.error, forced.headers['queen-warning']]) assert.match(text, /token does not cover/);
        assert.doesNotMatch(refused.text + forced.text + forced.headers['queen-warning'], /big/);
        assert.equal((await erase(owner, 'big', { dryRun: true })).json.counts.messages, 1);
    });

    it('are erased with their source, each with an audit line, and those of another tenant stay', async () => {
        const [owner, other] = [await tenantWithChain(), await tenantWithChain()];
        const erase = (who, fields) => who.ok('POST', '/api/v1/queues/orders/erase', { partition: 'Default', force: true, ...fields });
        await passEvent(owner);
        await passEvent(other);
        for (const { erasedReaders } of [await erase(owner), await erase(other, { dryRun: true })]) {
            assert.deepEqual(erasedReaders.map(({ queue, counts }) => [queue, counts.messages]), [['big', 1]]);
        }
        const lines = c.instance.log('worker').split('\n').filter((line) => line.endsWith('}')).map((line) => JSON.parse(line))
            .filter((line) => line.message === 'partition.erase' && line.outcome === 'done' && [owner.tenant, other.tenant].includes(line.tenant));
        assert.deepEqual(lines.map(({ queue, source, force, complete }) => [queue, source, force, complete]),
            [['big', 'orders', undefined, undefined], ['orders', undefined, 'true', 'false']]);
    });

    it('keep queenctl from deleting their source, also if the token does not cover them', async () => {
        const { tenant } = await tenantWithChain(), { token } = await admin({ tenant, queues: ['orders'] });
        assert.match((await finish(c, ['delete', 'orders', '--yes'], { env: { QUEENCTL_TOKEN: token }, code: 1 })).err, /--force/);
    });
});
