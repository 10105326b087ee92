// A message that a read has given can be pushed on whole.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { feedEntries } from '../../lib/feed.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const post = (path, body) => c.queen.post(`/api/v1/${path}`, body);
const get = async (path) => (await c.queen.request('GET', `/api/v1/${path}`)).json;
const fetched = async (queue) => (await post('fetch', { entries: [{ queue, partition: 'p', offset: 0 }] })).json.entries[0];

const READS = {
    'an entry of the feed': async (queue) => (await feedEntries(c.queen, { queues: [queue] }))[0],
    'a record of a fetch': async (queue) => ({ ...(await fetched(queue)).records[0], partition: 'p' }),
    'a listed message': async (queue) => (await get(`messages?queue=${queue}`)).messages[0],
    'a message by its id': async (queue) => get(`messages/${(await fetched(queue)).partitionId}/a`),
    'a result of a search': async (queue) => (await get(`messages/search?queue=${queue}&text=total`)).messages[0],
    async 'a dead letter'(queue) {
        const [{ transactionId, partitionId, leaseId }] = (await c.queen.take(queue, ['a'])).messages;
        await post('ack', { transactionId, partitionId, leaseId, status: 'dlq' });
        return (await get(`dlq?queue=${queue}`)).messages[0];
    },
};

const WRITES = {
    'a push': (item) => post('push', { items: [item] }),
    'the items of a transaction': (item) => post('transaction', { operations: [{ type: 'push', items: [item] }] }),
    'an operation of a transaction': (item) => post('transaction', { operations: [{ ...item, type: 'push' }] }),
};

describe('a message that is pushed on whole', () => {
    for (const [source, read] of Object.entries(READS)) {
        it(`is stored if it is ${source}`, async () => {
            const origin = unique(), payload = { total: 7 }, headers = { kind: 'invoice' };
            await c.queen.pushItems([{ queue: origin, partition: 'p', transactionId: 'a', payload, headers }]);
            const message = await read(origin);
            for (const [target, write] of Object.entries(WRITES)) {
                const queue = unique();
                const answer = await write({ payload, headers, ...message, queue });
                assert.ok(answer.status < 300, `${target}: ${answer.text} ${JSON.stringify(message)}`);
                const { records } = await fetched(queue);
                assert.deepEqual(records.map((record) => [record.transactionId, record.payload, record.headers]), [['a', payload, headers]]);
            }
        });
    }

    it('is not an item whose condition lacks its offset', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a'], 'p');
        const { partitionId, records: [{ ts }] } = await fetched(queue);
        const item = { queue, partition: 'p', transactionId: 'b', payload: 1, partitionId };
        for (const more of [{}, { ts }, { offset: 1 }]) assertError(await WRITES['a push']({ ...item, ...more }), 400, /expectedOffset/);
    });
});
