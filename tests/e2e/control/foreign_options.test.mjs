// Programs may send values of their own under names that have become options since.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

describe('a foreign value for sqs', () => {
    const c = useQueen();
    const configure = (body) => c.queen.post('/api/v1/configure', body);

    it('is ignored with a warning, and the other options apply', async () => {
        const queue = unique(), kept = { sqs: { tags: { a: '1' } } };
        await c.queen.configure(queue, kept);
        for (const [i, sqs] of [{ region: 'eu-west-1' }, true, ['a'], { attributes: { VisibilityTimeout: '30' } }].entries()) {
            const options = { sqs, leaseTime: 10 + i };
            const { status, text, json, headers } = await configure(i % 2 ? { queue, ...options } : { queue, options, mode: 'replace' });
            assert.equal(status, 200, text);
            assert.deepEqual(json.options, { ...json.options, ...kept, leaseTime: 10 + i });
            assert.match(headers['queen-warning'], /sqs was ignored/);
        }
    });

    it('hides no other fault, and is one in a queue file, as any unknown option is', async () => {
        const queue = unique(), sqs = { region: 'eu-west-1' };
        assertError(await configure({ queue, options: { sqs: 1, ttl: 'soon' } }), 400, /^ttl/);
        assertError(await c.queen.post('/api/v1/apply', { queues: { [queue]: { options: { sqs } } } }), 400, /sqs/);
        assert.equal((await configure({ queue, mode: 'create', options: { sqs } })).status, 200);
    });
});
