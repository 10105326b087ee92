// A change of a reader's options applies to the messages that its source stores afterwards.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, groupsOf, idsByPartition, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

describe('a change of a reader that is behind', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '100' } });
    const configure = (queue, options) => c.queen.configure(queue, options);
    const remove = (queue) => c.queen.request('DELETE', `/api/v1/resources/queues/${queue}`);

    async function call(path, body = {}) {
        const answer = await c.queen.post(`/api/v1/${path}`, body);
        assert.equal(answer.status, 200, answer.text);
    }

    /* The reader's group is paused, so it judges nothing until `resume` or `received`. */
    async function pausedReader(options) {
        const source = await newQueue(c.queen), reader = await newQueue(c.queen, { from: source, ...options });
        const place = (action, body) => call(`consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, body);
        const isListed = async () => (await c.queen.get(`/api/v1/consumer-groups?queue=${source}`)).json.some(({ name }) => name === placeOf(reader));
        await place('pause');
        return {
            source,
            reader,
            place,
            push: (...events) => pushEvents(c.queen, source, events),
            hasLeft: () => until(async () => !await isListed(), 'the group is deleted'),
            async received() {
                await place('resume');
                return idsByPartition(await copies(c.queen, reader, source));
            },
        };
    }

    for (const [route, set] of [['configure', configure], ['a file', (queue, options) => call('apply', { queues: { [queue]: { options } } })]]) {
        it(`by ${route} judges each message by the condition of its time`, async () => {
            const { source, reader, push, received } = await pausedReader({ where: 'data = 0' });
            for (const round of [0, 1, 2]) {
                if (round > 0) await set(reader, { from: source, where: `data = ${round}` });
                await push(...['a', 'b'].flatMap((partition) => [0, 1, 2].map((n) => [`${round}:${n}`, n, partition])));
            }
            assert.deepEqual(await received(), { a: ['0:0', '1:1', '2:2'], b: ['0:0', '1:1', '2:2'] });
            const { routeCounts } = (await c.queen.get(`/api/v1/resources/queues/${reader}`)).json;
            assert.deepEqual(routeCounts.from, [{ queue: source, judged: 6, matched: 2 }]);
        });

        it(`by ${route} reads a removed source up to the change, and then leaves it`, async () => {
            for (const from of [null, await newQueue(c.queen)]) {
                const { source, reader, push, place, hasLeft } = await pausedReader({ where: 'data = 1' });
                await push(['before', 1], ['other', 2]);
                for (let run = 0; run < 2; run++) await set(reader, { from });
                await push(['after', 1]);
                assert.equal((await remove(source)).json.code, 'has_readers');
                await place('resume');
                await hasLeft();
                assert.deepEqual(idsByPartition(await drain(c.queen, reader)), { Default: ['before'] });
                assert.equal((await remove(source)).status, 200);
            }
        });
    }

    it('keeps the partitionBy and dedupBy of earlier messages', async () => {
        const { reader, push, received } = await pausedReader({ partitionBy: 'data.old' });
        const payload = { old: 'x', new: 'y' };
        await push(['same', payload, 'a'], ['same', payload, 'a2']);
        await configure(reader, { partitionBy: 'data.new', dedupBy: 'transactionId' });
        await push(['later', payload, 'a'], ['later', payload, 'a2']);
        const { x, y } = await received();
        assert.deepEqual([x.length, y], [2, ['later']]);
    });

    it('skips what was pushed while a source was not listed', async () => {
        const { source, reader, push, received } = await pausedReader();
        await push(['before']);
        await configure(reader, { from: null });
        await push(['between']);
        await configure(reader, { from: source });
        await push(['after']);
        assert.deepEqual(await received(), { Default: ['before', 'after'] });
    });

    it('holds for a backlog of many claims and partitions', async () => {
        const { reader, push, received } = await pausedReader({ where: 'data = 1' });
        const events = (prefix) => Array.from({ length: 1400 }, (_, i) => [`${prefix}${i % 2}`, i % 2, `p${i >> 1}`]);
        await push(...events('old'));
        await configure(reader, { where: 'data = 0' });
        await push(...events('new'));
        assert.deepEqual(Object.values(await received()), Array(700).fill(['old1', 'new0']));
    });

    it('applies to the backlog after a seek of the group, but not after one in a partition', async () => {
        for (const [path, target, expected] of [['seek', { timestamp: '2000-01-01T00:00:00Z' }, ['2']], ['partitions/Default/seek', { offset: 0 }, ['1']]]) {
            const { reader, push, place, received } = await pausedReader({ where: 'data = 1' });
            await push(['1', 1], ['2', 2]);
            await configure(reader, { where: 'data = 2' });
            await place(path, target);
            assert.deepEqual(await received(), { Default: expected });
        }
    });

    it('gives up a removed source after a seek to its end, or with the reader', async () => {
        for (const giveUp of [({ place }) => place('seek', { toEnd: true }), ({ reader }) => remove(reader)]) {
            const pair = await pausedReader();
            await pair.push(['1']);
            await configure(pair.reader, { from: null });
            await giveUp(pair);
            await pair.place('resume');
            await pair.hasLeft();
            assert.deepEqual(await drain(c.queen, pair.reader), []);
        }
    });

    it('lets a route be turned round, and leaves a source without a lag at once', async () => {
        const { source, reader, push } = await pausedReader();
        await push(['1']);
        await configure(reader, { from: null });
        await configure(source, { from: reader });
        await caughtUp(c.queen, reader, source);
        await configure(source, { from: null });
        assert.ok(!(await groupsOf(c.queen, reader)).includes(placeOf(source)));
    });
});
