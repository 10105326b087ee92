// Erasing and clearing a source or its reader.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, idsByPartition, newQueue, pushEvents } from '../../lib/readers.mjs';

describe('a source and its reader', { concurrency: 4 }, () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    const erase = (name, dryRun = false) => c.queen.post(`/api/v1/queues/${name}/erase`, { partition: 'p', dryRun });
    const clear = (name) => c.queen.request('DELETE', `/api/v1/queues/${name}/clear`);

    it('an erase leaves the copies, and names every queue that may hold some, the nearest first', async () => {
        const source = await queue(), near = await newQueue(c.queen, { from: source }, 'z');
        const far = await newQueue(c.queen, { from: [near, source] }, 'a');
        await push(source, ['1', {}, 'p']);
        await caughtUp(c.queen, source, near);
        for (const dryRun of [true, false]) {
            const { json, headers } = await erase(source, dryRun);
            assert.deepEqual([json.counts.messages, json.readers], [1, [near, far]]);
            assert.match(headers['queen-warning'], new RegExp(`keep their copies.*${near}.*${far}`));
        }
        assert.deepEqual(idsByPartition(await copies(c.queen, near, source)), { p: ['1'] });
        const { json, headers } = await erase(far);
        assert.deepEqual([json.readers, headers['queen-warning']], [undefined, undefined]);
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
                assert.deepEqual(idsByPartition(await copies(c.queen, reader, source)), { p: side === 'source' ? ['old', 'new'] : ['new'] });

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
