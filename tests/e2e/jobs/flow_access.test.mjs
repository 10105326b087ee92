// Who may push a job with a flow.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useQueen } from '../../lib/queen.mjs';
import { SECRET, bearer, sign } from '../../lib/tokens.mjs';

const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

describe('a token that is confined to queues', () => {
    it('cannot use a flow, which could hold up other queues', async () => {
        const as = async (claims) => bearer(await sign({ role: 'admin', exp: 4e9, ...claims }));
        const items = [{ queue: 'mine', payload: 1, flow: { key: 'k' } }];
        await c.queen.post('/api/v1/configure', { queue: 'mine', options: { profile: 'jobs' } }, await as());
        for (const [route, body] of [['push', { items }], ['transaction', { operations: [{ type: 'push', items }] }]]) {
            const answer = await c.queen.post(`/api/v1/${route}`, body, await as({ queues: ['mine'] }));
            assert.equal(answer.status, 403);
            assert.match(answer.json.error, /flow needs a token for all queues/);
            assert.match((await c.queen.post(`/api/v1/${route}`, body, await as())).text, /"flow":\{"key":"k"\}/);
        }
    });
});
