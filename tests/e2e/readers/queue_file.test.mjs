// Reading queues in a queue file.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { useQueen } from '../../lib/queen.mjs';
import { copies, idsByPartition, placeOf, pushEvents } from '../../lib/readers.mjs';

const WEEK = { retentionEnabled: true, retentionSeconds: 604800 };

describe('a queue file with reading queues', { concurrency: 4 }, () => {
    const c = useQueen();

    /** Four new names in ascending order, and calls that apply a file. */
    function scene() {
        const prefix = randomUUID(), names = ['a', 'b', 'c', 'd'].map((letter) => `${prefix}-${letter}`);
        const send = (optionsByQueue, query = '') => c.queen.post(`/api/v1/apply${query}`,
            { queues: Object.fromEntries(Object.entries(optionsByQueue).map(([queue, options]) => [queue, { options }])) });
        const apply = async (...args) => {
            const answer = await send(...args);
            assert.equal(answer.status, 200, answer.text);
            return answer.json;
        };
        return { names, send, apply };
    }
    const page = (queue) => c.queen.get(`/api/v1/resources/queues/${queue}`);
    const stored = async (queue) => (await page(queue)).json.options;
    const exported = async (queue) => (await c.queen.get(`/api/v1/export?queue=${queue}`)).json.queues[queue].options;
    const push = (queue, ...events) => pushEvents(c.queen, queue, events);
    const received = async (reader, source) => idsByPartition(await copies(c.queen, reader, source)).Default ?? [];
    const hasPlace = async (reader, source) =>
        (await c.queen.get(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}`)).status === 200;
    const place = async (reader, source, action) =>
        assert.equal((await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, {})).status, 200);

    for (const [order, arrange] of [['before', (names) => names], ['after', (names) => names.reverse()]]) {
        describe(`whose sources sort ${order} their readers`, () => {
            it('creates a chain, along which the retention is inherited', async () => {
                const { names, apply } = scene(), [first, second, third, fourth] = arrange(names);
                const file = { [first]: WEEK, [second]: { from: first }, [third]: { from: second, where: 'data > 1' }, [fourth]: { from: [third, first] } };
                assert.deepEqual((await apply(file)).warnings, []);
                for (const queue of names) assert.equal((await stored(queue)).retentionSeconds, WEEK.retentionSeconds, queue);
                await push(first, ['1', 1], ['2', 2]);
                assert.deepEqual(await received(second, first), ['1', '2']);
                assert.deepEqual(await received(third, second), ['2']);
                assert.deepEqual((await apply(file)).changes, []);
            });

            it('reverses a route', async () => {
                const { names, apply } = scene(), [first, second] = arrange(names);
                await apply({ [first]: {}, [second]: { from: first } });
                await apply({ [first]: { from: second }, [second]: {} });
                await push(second, ['1']);
                assert.deepEqual(await received(first, second), ['1']);
                assert.equal(await hasPlace(second, first), false);
            });

            it('moves a route, turns its former source into a job queue, and reads a former job queue', async () => {
                const { names, apply } = scene(), [former, reader, next] = arrange(names);
                await apply({ [former]: {}, [reader]: { from: former }, [next]: { profile: 'jobs' } });
                await apply({ [former]: { profile: 'jobs' }, [reader]: { from: next }, [next]: {} });
                await push(next, ['1']);
                assert.deepEqual(await received(reader, next), ['1']);
                assert.equal((await stored(former)).leaseScope, 'message');
            });

            it('gives a new reader the retention that the same file gives its source', async () => {
                const { names, apply } = scene(), [source, reader] = arrange(names);
                await apply({ [source]: WEEK });
                await apply({ [source]: { maxWaitTimeSeconds: 900 }, [reader]: { from: source } });
                const { retentionEnabled, maxWaitTimeSeconds } = await stored(reader);
                assert.deepEqual([retentionEnabled, maxWaitTimeSeconds], [false, 900]);
            });
        });
    }

    it('keeps the place in a source that stays, also when it writes conditions as lists', async () => {
        const { names: [reader, source, other], apply } = scene();
        const options = { from: [{ queue: source, where: [['data', '>', 1]] }, other], where: [{ field: 'partition', op: '==', value: 'p' }], start: 'now' };
        const file = { [reader]: options, [source]: {}, [other]: {} };
        assert.deepEqual((await apply(file)).warnings, []);
        await place(reader, source, 'pause');
        await push(source, ['1', 1], ['2', 2]);
        assert.deepEqual(await apply(file), { dryRun: false, changes: [], warnings: [] });
        await apply({ [reader]: { ...options, from: options.from[0] } });
        await place(reader, source, 'resume');
        assert.deepEqual(await received(reader, source), ['2']);
        assert.equal(await hasPlace(reader, other), false);
    });

    it('is exported in a form that changes nothing, and that creates the same queues', async () => {
        const { names, apply } = scene(), [keeping, inheriting, jobs, source] = names;
        await c.queen.configure(source, { ...WEEK, retentionKeepLast: 2 });
        await c.queen.configure(keeping, { from: source, retentionEnabled: false, where: [['data.kind', 'in', ['a', "b'"]]] });
        await c.queen.configure(inheriting, { from: [source, { queue: keeping, where: 'data exists' }], partitionBy: 'data.id', start: 'all' });
        await c.queen.configure(jobs, { from: source, profile: 'jobs' });
        const before = await Promise.all(names.map(stored));
        const file = Object.fromEntries(await Promise.all(names.map(async (queue) => [queue, await exported(queue)])));
        assert.deepEqual(await apply(file), { dryRun: false, changes: [], warnings: [] });
        for (const queue of names) assert.equal((await c.queen.request('DELETE', `/api/v1/resources/queues/${queue}?force=true`)).status, 200);
        await apply(file);
        assert.deepEqual(await Promise.all(names.map(stored)), before);
    });

    it('takes a period of 0 as a choice of retention', async () => {
        const { names: [source, reader], apply } = scene();
        await apply({ [source]: WEEK, [reader]: { from: source, retentionSeconds: 0 } });
        assert.equal((await stored(reader)).retentionSeconds, 0);
    });

    it('gives a queue that exists none of the retention of its source', async () => {
        for (const retention of [WEEK, { maxWaitTimeSeconds: 900 }, { retentionEnabled: true, retentionBytes: 5000, retentionKeepLast: 1 }]) {
            const { names: [source, reader], apply } = scene();
            await apply({ [source]: retention, [reader]: {} });
            const { changes, warnings } = await apply({ [reader]: { from: source } });
            assert.deepEqual([changes.map(({ name }) => name), warnings], [['from'], []]);
        }
    });

    it('ends an intake that it omits, with a warning, and its dry run changes no place', async () => {
        const { names: [source, reader, fresh], apply } = scene();
        await apply({ [source]: {}, [reader]: { from: source, where: 'data exists', partitionBy: 'data.id' } });
        const file = { [reader]: {}, [fresh]: { from: source } }, preview = await apply(file, '?dryRun=true');
        assert.deepEqual([await hasPlace(reader, source), await hasPlace(fresh, source), (await page(fresh)).status], [true, false, 404]);
        assert.deepEqual(preview.warnings.map(({ queue, text }) => [queue, /omits from/.test(text)]), [[reader, true]]);
        assert.deepEqual(preview.changes.filter(({ queue }) => queue === reader).map(({ name, to }) => [name, to]), [['from', null], ['where', null], ['partitionBy', null]]);
        assert.deepEqual(await apply(file), { ...preview, dryRun: false });
        assert.deepEqual([await hasPlace(reader, source), await hasPlace(fresh, source)], [false, true]);
    });

    it('warns when it omits the conditions of a queue that goes on reading', async () => {
        const { names: [source, reader], apply } = scene();
        await apply({ [source]: {}, [reader]: { from: source, where: 'data exists' } });
        assert.match((await apply({ [reader]: { from: source } })).warnings[0].text, /omits where/);
    });

    it('is refused whole, with the name of the queue and the code of configure', async () => {
        const { names: [bystander, reader, source, faulty], send, apply } = scene();
        await apply({ [source]: {}, [reader]: { from: source } });
        for (const [options, code, text] of [
            [{ from: 'absent' }, 'source_not_found', /no such queue/],
            [{ from: faulty }, 'route_loop', /itself/],
            [{ from: 7 }, 'bad_source', /from: expected/],
            [{ from: bystander }, 'bad_source', /job queue/],
            [{ from: Array.from({ length: 17 }, (_, i) => `s${i}`) }, 'too_many_sources', /16/],
            [{ from: source, where: 'data >' }, 'bad_where', /where: /],
            [{ from: source, partitionBy: 'id' }, undefined, /partitionBy must/],
            [{ where: 'data exists' }, 'bad_where', /where needs from/],
            [{ from: [], partitionBy: 'same' }, undefined, /partitionBy needs from/],
            [{ from: null, start: 'all' }, undefined, /start needs from/],
        ]) {
            const { status, json } = await send({ [bystander]: { profile: 'jobs' }, [reader]: {}, [faulty]: options });
            assert.deepEqual([status, json.code], [400, code], json.error);
            assert.match(json.error, new RegExp(`^queue "${faulty}": options: `));
            assert.match(json.error, text);
        }
        assert.equal((await send({ [source]: { from: faulty }, [faulty]: { from: reader } })).json.code, 'route_loop');
        assert.equal((await send({ [source]: { profile: 'jobs' } })).json.code, 'bad_source');
        assert.deepEqual([await hasPlace(reader, source), (await page(bystander)).status], [true, 404]);
    });

    it('leaves the sources of a protected reader alone', async () => {
        const { names: [source, reader], send, apply } = scene();
        await apply({ [source]: {}, [reader]: { from: source, protected: true } });
        assert.equal((await send({ [reader]: { protected: true } })).status, 409);
        assert.equal(await hasPlace(reader, source), true);
    });

    it('takes turns with files that set the opposite route', async () => {
        const { names: [a, b], apply } = scene();
        await Promise.all(Array.from({ length: 8 }, (_, i) => apply(i % 2 ? { [a]: { from: b }, [b]: {} } : { [a]: {}, [b]: { from: a } })));
        const reads = [(await stored(a)).from !== undefined, (await stored(b)).from !== undefined];
        assert.notEqual(reads[0], reads[1]);
        assert.deepEqual([await hasPlace(a, b), await hasPlace(b, a)], reads);
    });
});
