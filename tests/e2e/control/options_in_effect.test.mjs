// An option that is set takes effect, and so does the default retryDelay.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configureAsReleased } from '../../lib/internals/released_jobs.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const HOUR_MS = 3_600_000;
const ONE = { batch: 1 };

describe('an option that is set', { concurrency: true }, () => {
    // The host still has a setting of earlier releases.
    const c = useQueen({ workers: 1, defaultPause: true, env: { QUEEN_DEFAULT_ENFORCE: 'priority' } });

    /** Each way to set options resolves to the broker's answer.
     * @type {Record<string, (queue: string, options: object) => ReturnType<import('../../lib/queen.mjs').Queen['post']>>} */
    const WAYS = {
        configure: (queue, options) => c.queen.post('/api/v1/configure', { queue, options }),
        'a queue file': (queue, options) => c.queen.post('/api/v1/apply', { queues: { [queue]: { options } } }),
        'a definition': (queue, options) => c.queen.post('/api/v1/definitions', { queues: { [queue]: { options } } }),
    };

    for (const creator of ['a push', 'configure']) {
        it(`a queue that ${creator} has created pauses for a second after a failure`, async () => {
            const queue = unique();
            if (creator === 'configure') await c.queen.configure(queue);
            await c.queen.push(queue, ['a']);
            const batch = await c.queen.take(queue, ['a']), start = Date.now();
            await batch.ack([['a', 'failed']]);
            await c.queen.take(queue, ['a'], {}, { waitMs: 30_000 });
            assert.ok(Date.now() - start >= 999, 'a slow machine only lengthens this');
        });
    }

    it('retryDelay 0 delivers again at once', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryDelay: 0 });
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'])).ack([['a', 'failed']]);
        await c.queen.take(queue, ['a']);
    });

    it('retryDelay, maxSize and priority apply without a warning', async () => {
        const [low, high, namespace] = [unique(), unique(), unique()];
        for (const [queue, priority] of [[low, 1], [high, 9]]) {
            const answer = await WAYS.configure(queue, { namespace, priority, maxSize: 2, retryDelay: HOUR_MS, retryBackoff: 2 });
            assert.equal(answer.headers['queen-warning'], undefined);
            await c.queen.push(queue, ['a', 'b'], `priority ${priority}`);
        }
        assertError(await c.queen.pushItems([{ queue: low, payload: 3 }]), 429, /maxSize 2/);
        assert.equal((await c.queen.popDiscover({ namespace })).json.messages[0].partition, 'priority 9');
        await (await c.queen.take(low, ['a', 'b'])).ack([['a', 'failed']]);
        await c.queen.nothing(low);
    });

    for (const [way, send] of Object.entries(WAYS)) {
        it(`${way} with enforce is served, and warns once`, async () => {
            const queue = unique();
            for (const state of ['new', 'existing']) {
                const answer = await send(queue, { enforce: [], maxSize: 1 });
                assert.equal(answer.status, 200, answer.text);
                assert.equal(`${answer.headers['queen-warning'] ?? answer.text}`.match(/enforce\W+is unknown and was ignored/g)?.length, 1, `${state}: ${answer.text}`);
            }
            await c.queen.push(queue, ['a']);
            assertError(await c.queen.pushItems([{ queue, payload: 2 }]), 429);
        });

        it(`${way} refuses a retentionSinkHold, unless it is empty`, async () => {
            const queue = unique();
            assertError(await send(queue, { retentionSinkHold: 'lake' }), 400, /retentionSinkHold must be empty.*completedRetentionSeconds/);
            assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}`)).status, 404);
            for (const retentionSinkHold of ['', null]) assert.equal((await send(queue, { retentionSinkHold })).status, 200);
        });

        const makers = {
            'a new job queue': () => {},
            'an existing job queue': (queue) => c.queen.configure(queue, { profile: 'jobs' }),
            'a job queue with a spread': (queue) => c.queen.configure(queue, { profile: 'jobs', spread: 4 }),
            'a job queue of 0.4.0': (queue) => configureAsReleased(c.instance, queue, { profile: 'jobs' }),
        };
        for (const [kind, make] of Object.entries(makers)) {
            it(`${way} with spread 0 lets the jobs of ${kind} run in parallel`, async () => {
                const queue = unique();
                await make(queue);
                const answer = await send(queue, { profile: 'jobs', spread: 0 });
                assert.equal(answer.status, 200, answer.text);
                await c.queen.push(queue, ['a', 'b']);
                for (const id of ['a', 'b']) await c.queen.take(queue, [id], ONE);
            });
        }
    }

    it('spread 0 leaves a chosen leaseScope as it is', async () => {
        for (const chosen of [{ leaseScope: 'message' }, { profile: 'jobs', leaseScope: 'partition' }]) {
            const queue = unique();
            await c.queen.configure(queue, chosen);
            assert.equal((await c.queen.configure(queue, { spread: 0 })).options.leaseScope, chosen.leaseScope);
        }
    });
});
