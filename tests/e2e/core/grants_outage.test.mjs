// Grants and client tokens while a host cannot reach its database.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { V1, assertDenied, withClaims, withToken } from '../../lib/grants.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';

describe('grants in an outage', () => {
    const near = useQueen({ workers: 1, env: { JWT_SECRET: SECRET } });
    const far = useFarHost(near, { workers: 1, env: { JWT_SECRET: SECRET, QUEEN_REQUEST_TIMEOUT_MS: '1000' } });

    it('mints, spools only what the grants allow, and asks for an ack again', async () => {
        const queue = unique(), own = { queue, partition: 'd1' }, pop = `${V1}/pop/queue/${queue}/partition/d1`;
        const backend = await withClaims(far, { grants: [{ queue, partition: '{sub}', ops: ['produce', 'consume'] }] });
        const mint = async () => withToken(far, (await backend.ok('POST', `${V1}/tokens`, { sub: 'd1' })).token, { 'Queen-Balancer': 'last' });
        const first = await mint();
        await first.push(own);
        const [{ transactionId, partitionId, leaseId }] = (await first.ok('GET', pop)).messages;
        const ack = (who) => who.send('POST', `${V1}/ack`, { transactionId, partitionId, leaseId });
        await duringOutage(far, async () => {
            const device = await mint();
            assertDenied(await device.push(own, { queue, partition: 'd2' }));
            assert.equal((await device.push({ ...own, transactionId: 'spooled' })).json[0].status, 'buffered');
            const refused = await ack(device);
            assert.deepEqual([refused.status, /timeout/.test(refused.text)], [503, true], refused.text);
        });
        assert.equal((await ack(first)).json[0].success, true);
        const { messages } = await until(async () => (await first.send('GET', pop)).json, 'the spool drains');
        assert.deepEqual(messages.map((message) => message.transactionId), ['spooled']);
    });
});
