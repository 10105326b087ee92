// A long poll by namespace or task follows the labels of its queues. No fallback poll hides a lost wake-up.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storeOptions } from '../../lib/internals/host_knowledge.mjs';
import { idsOf } from '../../lib/next.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POLL = { wait: true, timeout: 20000, batch: 1 };

/** Makes queues in a new namespace, and lets a poll get a first message from each, so that the host knows them all. */
async function namespaceOf(c, ...options) {
    const namespace = unique('n'), queues = options.map((_, i) => `${namespace}.q${i}`);
    const poll = (parameters) => c.queen.popDiscover({ namespace, ...POLL, ...parameters });
    /** Starts a poll, does the work once it is parked, and completes what it gets. */
    async function after(work, parameters) {
        const waiting = poll(parameters);
        await quiet(c.instance);
        await work();
        const answer = await waiting;
        assert.equal(answer.status, 200);
        await new Batch(c.queen, answer.json).complete();
        return idsOf(answer.json);
    }
    for (const [i, queue] of queues.entries()) await c.queen.configure(queue, { namespace, ...options[i] });
    for (const queue of [...queues, ...queues]) await after(() => c.queen.push(queue, [unique()]));
    return { namespace, queues, poll, after };
}

describe('a long poll by labels', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    it('finds a queue that a push creates, and one that gets its label', async () => {
        const { namespace, after } = await namespaceOf(c, {});
        assert.deepEqual(await after(() => c.queen.push(`${namespace}.new`, ['created'])), ['created']);
        const other = unique();
        assert.deepEqual(await after(async () => {
            await c.queen.push(other, ['relabelled']);
            await quiet(c.instance);
            await c.queen.configure(other, { namespace });
        }), ['relabelled']);
    });

    for (const [kind, options] of [['an ordered queue', {}], ['a job queue', { profile: 'jobs' }]]) {
        it(`takes nothing from ${kind} that has left, even if nobody has told its host`, async () => {
            for (const parameters of [{}, { batch: 10 }]) {
                const { queues: [left, stays], after } = await namespaceOf(c, options, options);
                assert.deepEqual(await after(async () => {
                    await storeOptions(c.instance, left, { namespace: 'elsewhere' });
                    await c.queen.push(left, ['left']);
                    await quiet(c.instance);
                    await c.queen.push(stays, ['stays']);
                }, parameters), ['stays']);
                await c.queen.take(left, ['left'], POLL);
            }
        });
    }

    it('forgets a deleted queue, and finds it when it comes back', async () => {
        const { queues: [deleted, stays], after } = await namespaceOf(c, { profile: 'jobs' }, {});
        await after(async () => {
            await c.queen.delete(deleted);
            await c.queen.post(`/api/v1/consumer-groups/__QUEUE_MODE__/queues/${stays}/seek`, { toEnd: true });
            await quiet(c.instance); // which a loop of looks would never become
            await c.queen.push(stays, ['m']);
        });
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${deleted}`)).status, 404);
        assert.deepEqual(await after(() => c.queen.push(deleted, ['back'])), ['back']);
    });

    it('serves the longest wait first, and lets job queues alternate', async () => {
        const { queues, after } = await namespaceOf(c, {}, {}, { profile: 'jobs' }, { profile: 'jobs' });
        for (const [i, ids, partition] of [[1, ['a'], 'p'], [0, ['b'], 'p'], [3, ['c', 'f', 'h']], [1, ['d'], 'q'], [2, ['e', 'g', 'i']]])
            await c.queen.push(queues[i], ids, partition);
        let order = '';
        while (order.length < 9) order += await after(() => {});
        assert.equal(order, 'abcdefghi');
    });

    it('serves the higher priority first, also of one push, and spans queues in one answer', async () => {
        const ranked = (priority) => ({ priority });
        const { queues, after } = await namespaceOf(c, ranked(1), ranked(3), ranked(2));
        const pushAll = (round) => c.queen.pushItems(queues.map((queue, i) => ({ queue, transactionId: `${round}${i}`, payload: 1 })));
        assert.deepEqual([await after(() => pushAll('a')), await after(() => {}), await after(() => {})], [['a1'], ['a2'], ['a0']]);
        assert.deepEqual(await after(() => pushAll('b'), { batch: 10, partitions: 10 }), ['b1', 'b2', 'b0']);
    });
});

describe('polls by labels, one after the other on several workers', () => {
    const c = useQueen({ workers: 3, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    it('find a queue that was created between them', async () => {
        const { namespace, poll } = await namespaceOf(c, {});
        for (let i = 0; i < 9; i++) {
            await c.queen.pushItems([{ queue: `${namespace}.new${i}`, transactionId: `m${i}`, payload: 1 }]);
            assert.deepEqual(idsOf((await poll()).json), [`m${i}`]);
        }
    });
});

describe('a long poll by labels whose host was not told of a new label', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '100' } });

    it('finds the queue after its next push', async () => {
        const { namespace, after } = await namespaceOf(c, {}), other = unique();
        assert.deepEqual(await after(async () => {
            await c.queen.push(other, ['first']);
            await (await c.queen.take(other, ['first'])).complete();
            await storeOptions(c.instance, other, { namespace });
            await c.queen.push(other, ['second']);
        }), ['second']);
    });
});

describe('a queue without a dot in its name', () => {
    const c = useQueen();

    it('is in the namespace of that name if a push or a pop has created it', async () => {
        const [pushed, popped] = [unique(), unique()];
        await c.queen.pop(popped);
        for (const queue of [pushed, popped]) {
            await c.queen.push(queue, ['a']);
            assert.deepEqual(idsOf((await c.queen.popDiscover({ namespace: queue })).json), ['a']);
        }
    });

    it('gets no namespace from a configure, nor from a later push or replacement', async () => {
        const queue = unique();
        await c.queen.configure(queue);
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.post('/api/v1/configure', { queue, mode: 'replace', options: {} })).json.namespace, '');
        assert.equal((await c.queen.popDiscover({ namespace: queue })).status, 204);
    });
});
