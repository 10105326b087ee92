// What configure and a queue file say about the messages that a reading queue may miss.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { copies, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

describe('the warnings about a reading queue', () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    async function send(path, body) {
        const answer = await c.queen.post(`/api/v1/${path}`, body);
        assert.equal(answer.status, 200, answer.text);
        return answer;
    }
    const configure = async (name, options) => (await send('configure', { queue: name, options })).headers['queen-warning'] ?? '';
    const apply = async (name, options, query = '') => (await send(`apply${query}`, { queues: { [name]: { options } } })).json.warnings.map(({ text }) => text).join('\n');
    const place = (reader, source, action, body = {}) => send(`consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, body);
    async function usedQueue() {
        const name = await queue();
        await pushEvents(c.queen, name, [['old']]);
        return name;
    }

    for (const [route, set] of [['configure', configure], ['a file', apply]]) {
        describe(`by ${route}`, () => {
            it('name each way to merge ids, until dedupBy is chosen', async () => {
                const [from, other, repeating] = [await queue(), await usedQueue(), await queue({ dedupWindowSeconds: 0 })];
                for (const [options, cause] of [
                    [{ from, profile: 'jobs' }, 'merges the partitions'],
                    [{ from: [from, repeating], leaseScope: 'message' }, 'merges the partitions'],
                    [{ from, partitionBy: 'data.user' }, 'merges the partitions'],
                    [{ from: [from, other] }, 'merges several sources'],
                    [{ from: repeating }, 'longer dedup window'],
                ]) {
                    assert.match(await set(unique(), options), new RegExp(`^note: .*${cause}.*dedupBy to message.*what you want$`));
                    for (const choice of [{ dedupBy: 'message' }, { dedupBy: 'transactionId' }, { dedupWindowSeconds: 0 }]) {
                        assert.equal(await set(unique(), { ...options, ...choice }), '');
                    }
                }
                for (const options of [{ from: other }, { from: other, profile: 'jobs', partitionBy: 'same' }]) assert.equal(await set(unique(), options), '');
            });

            it('count what a removed source has not given yet', async () => {
                const [behind, read] = [await queue(), await queue()];
                for (const from of [[read], null]) {
                    const reader = await queue({ from: [behind, read], dedupBy: 'transactionId' });
                    await place(reader, behind, 'pause');
                    await pushEvents(c.queen, behind, [[unique()], [unique(), {}, 'other']]);
                    const warnings = await set(reader, { from, dedupBy: 'transactionId' });
                    assert.match(warnings, new RegExp(`"${behind}" leaves from with a lag of 2,`));
                    assert.ok(!warnings.includes(read), warnings);

                    await c.queen.configure(reader, { from: behind });
                    await place(reader, behind, 'resume');
                    await place(reader, behind, 'seek', { timestamp: '2000-01-01T00:00:00Z' });
                    assert.ok((await copies(c.queen, reader, behind)).length >= 2, 'the remedy works');
                    assert.doesNotMatch(await set(reader, { from: null }), /lag/);
                }
            });

            it('say that start does not apply to a listed source, unless the call is a repeat', async () => {
                const [listed, added] = [await usedQueue(), await usedQueue()];
                const reader = await queue({ from: listed }), options = { from: [listed, added], start: 'all', dedupBy: 'message' };
                const warnings = await set(reader, options);
                assert.match(warnings, new RegExp(`^start all does not apply to "${listed}".*seek`));
                assert.ok(!warnings.includes(added), warnings);
                assert.equal(await set(reader, options), '');
                assert.equal((await set(reader, { ...options, where: 'data exists' })).match(/start all does not apply/g).length, 2);
            });
        });
    }

    it('come with the change that merges ids, and not with later changes of other options', async () => {
        const reader = await queue({ from: await queue() });
        assert.match(await configure(reader, { profile: 'jobs' }), /dedupBy/);
        assert.equal(await configure(reader, { paused: true }), '');
    });

    it('come in a dry run before the source is removed, and not when protection keeps it', async () => {
        const source = await queue(), reader = await queue({ from: source });
        await place(reader, source, 'pause');
        await pushEvents(c.queen, source, [['1']]);
        for (let run = 0; run < 2; run++) assert.match(await apply(reader, {}, '?dryRun=true'), /lag of 1,/);
        await c.queen.configure(reader, { protected: true });
        assert.doesNotMatch(await configure(reader, { from: null }), /lag/);
    });
});
