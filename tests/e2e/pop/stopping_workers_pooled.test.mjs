// A stopping worker's heartbeat also ends its polls on a host that hears no wake-ups of other hosts.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';

const PATIENCE_MS = 600_000;
const env = { QUEEN_POP_MAX_TIMEOUT_MS: `${PATIENCE_MS}`, QUEEN_FALLBACK_POLL_MS: '100' };
const ofNewTenant = () => ({ headers: { 'X-Queen-Tenant': randomUUID() } });

for (const hasTenants of [false, true]) {
    describe(`behind PgBouncer in transaction mode, ${hasTenants ? 'with' : 'without'} tenants`, () => {
        let near, far, stop;
        before(async () => {
            const own = { ...env, QUEEN_TENANCY_HEADER: `${hasTenants}` };
            near = new Queen(await startInstance({ workers: 1, env: own }));
            ({ queen: far, stop } = await startPooledHost(near.instance, 'transaction', own));
        }, { timeout: 120000 });
        after(async () => {
            await stop?.();
            near?.close();
            await near?.instance.stop();
        });

        /* Its `answer` appears when the poll ends. */
        function startPoll(queue, workerId, caller) {
            const path = `/api/v1/pop/queues?wait=true&timeout=${PATIENCE_MS}&workerId=${workerId}`;
            const poll = { ended: far.post(path, { queues: [{ queue }] }, caller) };
            poll.ended.then((answer) => Object.assign(poll, { answer }), () => {});
            return poll;
        }

        it('a heartbeat through another host ends the polls of its worker, and no others', async () => {
            const [queue, id] = [unique(), unique()];
            const [caller, other] = hasTenants ? [ofNewTenant(), ofNewTenant()] : [];
            const ownPoll = startPoll(queue, id, caller);
            const otherPoll = startPoll(queue, hasTenants ? id : unique(), other);
            await until(async () => (await far.servedCounters()).pop_parked === 2, 'the polls are parked');

            const heartbeat = { kind: 'test', host: 'h', state: 'stopping', queues: [{ queue }] };
            await until(async () => {
                await near.post(`/api/v1/workers/${id}`, heartbeat, caller);
                return ownPoll.answer;
            }, 'the poll ends');
            assert.equal(ownPoll.answer.status, 204);

            await near.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, other);
            assert.equal((await otherPoll.ended).status, 200);
        });
    });
}
