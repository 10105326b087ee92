// Erasing and clearing a source or its reader.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, idsByPartition, newQueue, pushEvents } from '../../lib/readers.mjs';

describe('a source and its reader', { concurrency: 4 }, () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    const erase = (name, fields) => c.queen.post(`/api/v1/queues/${name}/erase`, { partition: 'p', ...fields });
    const clear = (name) => c.queen.request('DELETE', `/api/v1/queues/${name}/clear`);
    const held = async (reader) => idsByPartition(await drain(c.queen, reader, { consumerGroup: unique(), subscriptionMode: 'all' }));
    const erasedIn = ({ json }) => json.erasedReaders?.map(({ queue: name, counts }) => [name, counts.messages]);

    /** Asserts that only `force` erases the source, and that every answer names the readers that keep copies. */
    async function assertLeaves(source, reasons, partition = 'p') {
        const before = await held(source), readers = Object.keys(reasons);
        const [dryRun, refused] = [await erase(source, { partition, dryRun: true }), await erase(source, { partition })];
        assert.deepEqual([dryRun.status, refused.status, refused.json.code], [200, 409, 'has_readers'], refused.text);
        assert.match(refused.json.error, new RegExp(`^nothing was erased.*${readers[0]}.*force`));
        assert.match(dryRun.headers['queen-warning'], /force/);
        assert.deepEqual(await held(source), before);
        const forced = await erase(source, { partition, force: true });
        assert.deepEqual([forced.status, forced.json.complete, dryRun.json.complete], [200, false, false]);
        assert.match(forced.headers['queen-warning'], new RegExp(readers[0]));
        for (const { json } of [dryRun, refused, forced]) assert.deepEqual([json.readers, json.reasons], [readers, reasons]);
        return forced;
    }

    it('an erase covers the readers of readers, each after its sources, and no other partition', async () => {
        const source = await queue(), near = await newQueue(c.queen, { from: source }, 'z');
        const far = await newQueue(c.queen, { from: [near, source] }, 'a');
        await push(source, ['1', {}, 'p'], ['2', {}, 'other']);
        await caughtUp(c.queen, source, near);
        await caughtUp(c.queen, source, far);
        for (const dryRun of [true, false]) {
            const answer = await erase(source, { dryRun }), { json, headers } = answer;
            assert.deepEqual([json.counts.messages, erasedIn(answer)], [1, [[near, 1], [far, 1]]]);
            assert.deepEqual([json.complete, json.readers, headers['queen-warning']], [true, undefined, undefined]);
        }
        assert.deepEqual([await held(near), await held(far)], [{ other: ['2'] }, { other: ['2'] }]);
    });

    it('an erase covers the dead letters and timers of the copies, also in a job queue with partitions', async () => {
        const source = await queue(), reader = await queue({ from: source, profile: 'jobs', partitionBy: 'same' });
        await push(source, ['1', {}, 'p']);
        const [{ transactionId, partitionId, leaseId }] = (await c.queen.pop(reader, { wait: true })).json.messages;
        await c.queen.post('/api/v1/ack', { transactionId, partitionId, leaseId, status: 'dlq' });
        await c.queen.pushItems([{ queue: reader, partition: 'p', payload: 1, delaySeconds: 600 }]);
        const [{ counts }] = (await erase(source)).json.erasedReaders;
        assert.deepEqual([counts.messages, counts.deadLetters, counts.timers], [1, 1, 1]);
        assert.deepEqual(new Set(Object.values((await erase(reader, { dryRun: true })).json.counts)), new Set([0]));
    });

    it('no copy that is on its way outlasts an erase', async () => {
        const source = await queue(), near = await queue({ from: source }), far = await queue({ from: near });
        for (let round = 0; round < 6; round++) {
            await push(source, ...Array.from({ length: 500 }, (_, i) => [`${round}-${i}`, {}, 'p']));
            assert.equal((await erase(source)).status, 200);
            await caughtUp(c.queen, near, far);
            assert.deepEqual([await held(near), await held(far)], [{}, {}]);
        }
    });

    it('an erase leaves the readers that choose other partitions, and those that read them', async () => {
        const source = await queue(), mirror = await queue({ from: source });
        const byItem = await newQueue(c.queen, { from: source, partitionBy: 'data.item' }, 'b');
        const jobs = await newQueue(c.queen, { from: source, profile: 'jobs' }, 'c');
        const behind = await newQueue(c.queen, { from: byItem }, 'a');
        await push(source, ['1', { item: 'x' }, 'p'], ['2', { item: 'p' }, 'other']);
        for (const reader of [mirror, byItem]) await caughtUp(c.queen, source, reader);
        const forced = await assertLeaves(source, { [byItem]: 'repartitioned', [jobs]: 'repartitioned', [behind]: 'indirect' });
        assert.deepEqual(erasedIn(forced), [[mirror, 1]]);
        assert.deepEqual([await held(source), await held(byItem)], [{ other: ['2'] }, { x: ['1'], p: ['2'] }]);
    });

    it('the copies of Default are elsewhere in a reader that spreads them or makes them jobs', async () => {
        for (const options of [{ spread: 4 }, { profile: 'jobs', partitionBy: 'same' }]) {
            const source = await queue(), reader = await queue({ from: source, ...options });
            assert.equal((await erase(source)).json.complete, true);
            await assertLeaves(source, { [reader]: 'repartitioned' }, 'Default');
        }
    });

    it('a partition that several sources fill goes with the last of them', async () => {
        const [orders, payments] = [await queue(), await queue()], reader = await queue({ from: [orders, payments] });
        await push(orders, ['order', {}, 'p']);
        await caughtUp(c.queen, orders, reader);
        await push(payments, ['payment', {}, 'p']);
        await caughtUp(c.queen, payments, reader);
        await assertLeaves(orders, { [reader]: 'shared' });
        assert.deepEqual(await held(reader), { p: ['order', 'payment'] });
        assert.deepEqual(erasedIn(await erase(payments)), [[reader, 2]]);
    });

    it('an erase remembers an earlier partitionBy and an earlier source', async () => {
        const source = await queue(), other = await queue();
        const moved = await newQueue(c.queen, { from: source, partitionBy: 'data.item' }, 'a');
        const merged = await newQueue(c.queen, { from: [source, other] }, 'b');
        await push(other, ['1', {}, 'p']);
        await caughtUp(c.queen, other, merged);
        await c.queen.configure(moved, { partitionBy: 'same' });
        await c.queen.configure(merged, { from: source });
        await assertLeaves(source, { [moved]: 'repartitioned', [merged]: 'shared' });
    });

    it('an earlier source does not stand in the way of a partition that the reader lacks', async () => {
        const source = await queue(), other = await queue(), merged = await queue({ from: [source, other] });
        await c.queen.configure(merged, { from: source });
        const { status, json } = await erase(source);
        assert.deepEqual([status, json.complete], [200, true]);
    });

    const ENDINGS = {
        'has stopped reading': ({ reader }) => c.queen.configure(reader, { from: null }),
        'has lost its source in a queue file': ({ reader }) => c.queen.post('/api/v1/apply', { queues: { [reader]: { options: {} } } }),
        'read a reader that is deleted': ({ near }) => c.queen.request('DELETE', `/api/v1/resources/queues/${near}?force=true`),
    };
    for (const [what, end] of Object.entries(ENDINGS)) {
        it(`an erase names a queue that ${what}, while that has the partition`, async () => {
            const source = await queue(), near = await queue({ from: source }), reader = await queue({ from: near });
            await push(source, ['1', {}, 'p']);
            await caughtUp(c.queen, source, near);
            await caughtUp(c.queen, near, reader);
            await end({ near, reader });
            await assertLeaves(source, { [reader]: 'stopped' });
            assert.deepEqual(erasedIn(await erase(reader)), undefined);
            assert.equal((await erase(source)).json.complete, true);
        });
    }

    it('an erase ends if two queues have read each other in turn', async () => {
        const first = await queue(), second = await queue({ from: first }), source = await queue();
        await c.queen.configure(second, { from: null });
        await c.queen.configure(first, { from: [second, source], partitionBy: 'data.item' });
        assert.deepEqual((await erase(source)).json.readers.sort(), [first, second].sort());
    });

    it('an erase names all readers, however long their names are', async () => {
        const source = await queue(), reasons = {};
        for (const letter of 'abc') reasons[await newQueue(c.queen, { from: source, profile: 'jobs' }, letter.repeat(450))] = 'repartitioned';
        assert.deepEqual((await erase(source)).json.reasons, reasons);
    });

    it('an erase covers a protected reader only with override', async () => {
        const source = await queue(), reader = await queue({ from: source, protected: true });
        await push(source, ['1', {}, 'p']);
        await caughtUp(c.queen, source, reader);
        await assertLeaves(source, { [reader]: 'protected' });
        assert.deepEqual(erasedIn(await erase(source, { override: true })), [[reader, 1]]);
    });

    for (const [action, remove] of Object.entries({ 'an erase': erase, 'a clear': clear })) {
        for (const side of ['source', 'reader']) {
            it(`copying goes on after ${action} of the ${side}, at rest and under pushes`, async () => {
                const source = await queue(), reader = await queue({ from: source }), target = { source, reader }[side];
                const removeOnce = async () => assert.equal((await remove(target)).status, 200);
                await push(source, ['old', {}, 'p']);
                await caughtUp(c.queen, source, reader);
                await removeOnce();
                await push(source, ['new', {}, 'p']);
                assert.deepEqual(idsByPartition(await copies(c.queen, reader, source)), { p: side === 'source' && remove === clear ? ['old', 'new'] : ['new'] });

                for (let round = 0; round < 8; round++) {
                    await push(source, ...Array.from({ length: 200 }, (_, i) => [`${round}-${i}`, {}, 'p']));
                    await removeOnce();
                }
                await push(source, ['last', {}, 'p']);
                const { p } = idsByPartition(await copies(c.queen, reader, source));
                assert.deepEqual([p.at(-1), new Set(p).size], ['last', p.length]);
            });
        }
    }
});
