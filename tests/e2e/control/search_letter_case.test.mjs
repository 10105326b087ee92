// A listing's search ignores letter case beyond ASCII, although the private cluster has the locale C.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();

for (const [word, search, other] of [['Überweisung', 'über', 'uber'], ['счёт', 'СЧЁТ', 'СЧЕТ'], ['ΟΔΟΣ', 'οδος', 'οδοί'], ['Invoice', 'iNVO', 'invö']]) {
    it(`${search} finds ${word}`, async () => {
        const prefix = unique(), name = `${prefix}-${word}`;
        await c.queen.configure(name, { profile: 'jobs' });
        await c.queen.push(name, ['a'], name);
        await c.queen.take(name, ['a'], { consumerGroup: name, subscriptionMode: 'all' });
        for (const route of ['resources/jobs?', 'resources/queues?', 'consumer-groups?', `resources/partitions?queue=${encodeURIComponent(name)}&`]) {
            const finds = async (text) => {
                const answer = await c.queen.get(`/api/v1/${route}search=${encodeURIComponent(`${prefix}-${text}`)}`);
                assert.equal(answer.status, 200, answer.text);
                return JSON.stringify(answer.json).includes(word);
            };
            assert.deepEqual([await finds(search), await finds(other)], [true, false], route);
        }
    });
}
