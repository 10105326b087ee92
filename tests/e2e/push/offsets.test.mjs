// The offset in each result of a push or a transaction.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fireAllTimers, makeTimersDue } from '../../lib/internals/timers.mjs';
import { times } from '../../lib/load_probe.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('the offsets of pushed messages', () => {
    const host = useQueen();
    const item = (queue, transactionId, more) => ({ queue, transactionId, payload: 1, ...more });
    const transact = (operations) => host.queen.post('/api/v1/transaction', { operations });

    async function push(...items) {
        const answer = await host.queen.pushItems(items);
        assert.equal(answer.status, 201, answer.text);
        return answer.json.map((result) => `${result.status} ${'offset' in result ? result.offset : 'none'}`);
    }

    /* The offset of each stored message of partition p, by transaction id. */
    async function logOf(queue) {
        const { json } = await host.queen.popPartition(queue, 'p', { batch: 10000 });
        return Object.fromEntries(json.messages.map((message) => [message.transactionId, message.offset]));
    }

    for (const [kind, options] of [['ordinary queue', {}], ['queue with maxSize', { maxSize: 5000 }]]) {
        it(`count each partition from 0, and a duplicate has its original's: ${kind}`, async () => {
            const queue = unique();
            await host.queen.configure(queue, options);
            const [a, b, c] = ['a', 'b', 'c'].map((id) => item(queue, id));
            assert.deepEqual(await push(a, item(queue, 'a', { partition: 'other' }), b, a), ['queued 0', 'queued 0', 'queued 1', 'duplicate 0']);
            assert.deepEqual(await push(b, c, b), ['duplicate 1', 'queued 2', 'duplicate 1']);
            assert.deepEqual(await push(item(queue, 'd')), ['queued 3']);
        });

        it(`are those that a consumer sees, when pushes and transactions share commits: ${kind}`, async () => {
            const queue = unique();
            await host.queen.configure(queue, options);
            const answers = await Promise.all(times(60, async (n) => {
                const items = times(1 + n % 3, (k) => item(queue, `${n}.${k}`, { partition: 'p' }));
                const results = n % 2 ? (await transact([{ type: 'push', items }])).json.results : (await host.queen.pushItems(items)).json;
                return results.map((result, k) => [items[k].transactionId, result.offset]);
            }));
            assert.deepEqual(Object.fromEntries(answers.flat()), await logOf(queue));
        });
    }

    it('are right in a push that becomes several segments', async () => {
        const queue = unique();
        const items = times(30, (n) => item(queue, `m${n}`, { partition: 'p', payload: 'x'.repeat(100000) }));
        assert.deepEqual(await push(...items), times(30, (n) => `queued ${n}`));
    });

    it('are absent until a delayed message has reached the log', async () => {
        const queue = unique();
        await host.queen.configure(queue, { postponeByPush: false });
        const delayed = item(queue, 'later', { delaySeconds: 3600 });
        assert.deepEqual(await push(delayed, item(queue, 'now')), ['queued none', 'queued 0']);
        assert.deepEqual([await push(delayed), await push(item(queue, 'later'))], [['duplicate none'], ['duplicate none']]);
        assert.deepEqual(await push(item(queue, 'now', { delaySeconds: 3600 })), ['duplicate 0']);
        await makeTimersDue(host.instance, queue);
        await fireAllTimers(host.instance, queue);
        assert.deepEqual([await push(delayed), await push(item(queue, 'later'))], [['duplicate 1'], ['duplicate 1']]);
    });

    it('are that of the waiting job for a duplicate by uniqueKey', async () => {
        const queue = unique();
        await host.queen.configure(queue, { profile: 'jobs' });
        const job = (id, uniqueKey, more) => item(queue, id, { uniqueKey, ...more });
        assert.deepEqual(await push(item(queue, 'a'), job('b', 'k'), job('c', 'k')), ['queued 0', 'queued 1', 'duplicate 1']);
        assert.deepEqual(await push(job('d', 'k')), ['duplicate 1']);
        assert.equal((await transact([{ type: 'push', ...job('e', 'k') }])).json.results[0].offset, 1);
        const later = { delaySeconds: 3600 };
        assert.deepEqual([await push(job('f', 'l', later)), await push(job('g', 'l', later))], [['queued none'], ['duplicate none']]);
    });

    it('are in the results of a transaction, for links too, but not for delayed items', async () => {
        const [source, queue] = [unique(), unique()];
        await host.queen.push(source, ['copied']);
        const link = { type: 'link', queue, from: { queue: source, offset: 0 } };
        const items = [item(queue, 'a'), item(queue, 'later', { delaySeconds: 3600 }), item(queue, 'a')];
        const offsets = async (operations) => (await transact(operations)).json.results.map((result) => result.offset);
        assert.deepEqual(await offsets([{ type: 'push', items }, link]), [0, undefined, 0, 1]);
        assert.deepEqual(await offsets([link, { type: 'push', ...item(queue, 'b') }]), [1, 2]);
    });

    it('are right when the push leases its message to a waiting poll', async () => {
        const queue = unique();
        await host.queen.push(queue, ['first']);
        await (await host.queen.take(queue, ['first'])).complete();
        const poll = host.queen.take(queue, ['second'], {}, { waitMs: 60000 });
        await quiet(host.instance);
        assert.deepEqual(await push(item(queue, 'second')), ['queued 1']);
        await poll;
    });
});
