// catchingUp in the answer of configure. A paused source keeps its readers from copying.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { caughtUp, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

describe('catchingUp', () => {
    const c = useQueen();
    const pause = (source, paused) => c.queen.configure(source, { paused });

    /* The member at the top, and that of the route. */
    async function shown(reader, options) {
        const answer = await c.queen.configure(reader, options);
        return [answer.catchingUp, answer.route?.catchingUp];
    }

    async function pausedSource() {
        const source = await newQueue(c.queen, { paused: true });
        await pushEvents(c.queen, source, [['1', {}, 'a'], ['2', {}, 'b']]);
        return source;
    }

    it('is true until the history of every source is copied, and not for a later lag', async () => {
        const from = [await pausedSource(), await pausedSource()], reader = unique();
        for (const source of from) {
            assert.deepEqual(await shown(reader, { from, start: 'all' }), [true, true]);
            await pause(source, false);
            await caughtUp(c.queen, source, reader);
        }
        assert.deepEqual(await shown(reader), [false, false]);
        await pause(from[0], true);
        await pushEvents(c.queen, from[0], [['3', {}, 'a'], ['4', {}, 'c']]);
        assert.deepEqual(await shown(reader), [false, false]);
    });

    it('is false without a history, and absent for a queue that is no reader', async () => {
        const source = await pausedSource(), reader = unique();
        assert.deepEqual(await shown(unique(), { from: await newQueue(c.queen), start: 'all' }), [false, false]);
        assert.deepEqual(await shown(unique(), { from: source, start: 'now' }), [false, false]);
        assert.deepEqual(await shown(reader, { from: source, start: 'all' }), [true, true]);
        assert.deepEqual(await shown(reader, { from: null }), [false, undefined]);
        assert.deepEqual(await shown(source), [undefined, undefined]);
    });

    it('is true again after a seek back', async () => {
        const source = await pausedSource(), reader = unique();
        assert.deepEqual(await shown(reader, { from: source }), [false, undefined]);
        for (const [path, target] of [['seek', { timestamp: '2000-01-01T00:00:00Z' }], ['partitions/a/seek', { offset: 0 }]]) {
            await pause(source, true);
            const answer = await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${path}`, target);
            assert.equal(answer.status, 200, answer.text);
            assert.deepEqual(await shown(reader), [true, true], path);
            await pause(source, false);
            await caughtUp(c.queen, source, reader);
            assert.deepEqual(await shown(reader), [false, undefined]);
        }
    });
});
