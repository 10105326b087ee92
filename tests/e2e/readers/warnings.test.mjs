// What configure and a queue file say about the messages that a reading queue may miss.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { newQueue, pushEvents } from '../../lib/readers.mjs';

describe('the warnings about a reading queue', () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    async function send(path, body) {
        const answer = await c.queen.post(`/api/v1/${path}`, body);
        assert.equal(answer.status, 200, answer.text);
        return answer;
    }
    const configure = async (name, options) => (await send('configure', { queue: name, options })).headers['queen-warning'] ?? '';
    const apply = async (name, options) => (await send('apply', { queues: { [name]: { options } } })).json.warnings.map(({ text }) => text).join('\n');
    async function usedQueue() {
        const name = await queue();
        await pushEvents(c.queen, name, [['old']]);
        return name;
    }

    for (const [route, set] of [['configure', configure], ['a file', apply]]) {
        describe(`by ${route}`, () => {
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

    it('do not come for a reader that merges partitions or sources', async () => {
        assert.equal(await configure(unique(), { from: [await usedQueue(), await queue({ dedupWindowSeconds: 0 })], profile: 'jobs' }), '');
    });
});
