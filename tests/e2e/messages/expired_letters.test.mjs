// A leased message that an age limit has deleted becomes a dead letter that says so, and is never replayed as null.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireAll } from '../../lib/expiry.mjs';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { ackOf, HOUR } from '../../lib/jobs.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const c = useQueen();

const api = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages;
const marks = ({ transactionId, data, payloadAvailable, payloadExpired }) => [transactionId, data, payloadAvailable, payloadExpired];

const ENDS = {
    'a single dlq': (message) => c.queen.ack(ackOf(message, 'dlq')),
    'a last failure': (message) => c.queen.ack(ackOf(message, 'failed')),
    'a batch': (message) => c.queen.ackBatch([ackOf(message, 'dlq')], 'g'),
    'a transaction': (message) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(message, 'dlq') }] }),
};

/* `spoil` happens while the queue's one message is leased. */
async function deadLetter({ end = ENDS['a single dlq'], spoil = expireAll, payload = { n: 1 }, options } = {}) {
    const queue = unique();
    await c.queen.configure(queue, { retentionEnabled: true, retentionSeconds: HOUR, leaseTime: HOUR, retryLimit: 0, ...options });
    await c.queen.pushItems([{ queue, partition: 'p', transactionId: 'a', payload }]);
    const [message] = (await c.queen.take(queue, ['a'], G)).messages;
    await spoil(c.instance, queue);
    const answer = await end(message);
    assert.equal(answer.status, 200, answer.text);
    return (await letters(queue))[0];
}

async function assertCopyRefused(listing, reason) {
    const target = unique();
    assert.match((await finish(c, ['push', target, '--items'], { input: JSON.stringify(listing), code: 1 })).err, reason);
    await c.queen.nothing(target);
}

describe('the dead letter of an expired message', () => {
    for (const [name, end] of Object.entries(ENDS)) {
        it(`says so after ${name}`, async () => assert.deepEqual(marks(await deadLetter({ end })), ['a', null, false, true]));
    }

    it('is refused by every replay, with the reason', async () => {
        const { id, queue, partitionId } = await deadLetter();
        for (const path of [`dlq/${id}/replay`, `messages/${partitionId}/a/retry`]) {
            for (const body of [{}, { onlyFailedGroup: true }, { keepId: true }]) {
                const answer = await c.queen.post(`/api/v1/${path}`, body);
                assertError(answer, 409, /no payload/);
                assert.equal(answer.json.payloadExpired, true);
                assert.match(answer.json.message, /payload had expired/);
            }
        }
        for (const more of [{}, { onlyFailedGroup: true }, { cause: 'Retries exhausted' }, { dryRun: true }]) {
            const { json } = await c.queen.post('/api/v1/dlq/replay', { queue, ...more });
            assert.deepEqual([json.replayed, json.remaining, json.unreadable, json.expired], [0, 0, 1, 1]);
        }
        assert.match((await finish(c, ['dlq', 'replay', queue, '--yes'])).err, /payload had expired: 1/);
        await assertCopyRefused((await c.queen.dlq({ queue })).json, /had expired/);
        await c.queen.nothing(queue, G);
        assert.equal((await letters(queue)).length, 1);
    });

    it('says so in a search and in queenctl', async () => {
        const { queue } = await deadLetter();
        const found = await api(`messages/search?queue=${queue}&transactionId=a`);
        assert.deepEqual([found.messages.map((hit) => hit.payloadExpired), found.unreadable.damaged], [[true], 0]);
        await assertCopyRefused(found, /had expired/);
        assert.match((await finish(c, ['dlq', 'list', queue])).out, /\(expired\) +\d+$/m);
    });

    it('says so as a dead job', async () => {
        const { queue } = await deadLetter({ options: { leaseScope: 'message' } });
        const jobs = `jobs/${queue}`;
        for (const job of [(await api(`${jobs}?state=dead`)).jobs[0], await api(`${jobs}/a`)]) {
            assert.deepEqual([job.transactionId, job.state, job.data, job.payloadExpired], ['a', 'dead', null, true]);
        }
        assertError(await c.queen.post(`/api/v1/${jobs}/a/run`, {}), 409, /expired/);
        assert.match((await finish(c, ['jobs', 'list', queue, '--state', 'dead'])).out, /\(expired\)/);
        assert.match((await finish(c, ['jobs', 'show', queue, 'a'])).out, /payload: +expired/);
        await c.queen.nothing(queue, G);
    });
});

describe('other dead letters', () => {
    it('keep a real null replayable, also after their message has expired', async () => {
        const { queue } = await deadLetter({ payload: null, spoil() {} });
        await expireAll(c.instance, queue);
        const [letter] = await letters(queue);
        assert.deepEqual(marks(letter), ['a', null, undefined, undefined]);
        assert.equal((await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, {})).status, 200);
        assert.equal((await c.queen.take(queue, [`dlq:${letter.id}`], G)).messages[0].data, null);
    });

    it('do not call a damaged message expired, and are not copied as null either', async () => {
        const { queue } = await deadLetter({ spoil: damageSegments });
        await expireAll(c.instance, queue);
        assert.deepEqual((await letters(queue)).map(marks), [['a', null, false, undefined]]);
        await assertCopyRefused((await c.queen.dlq({ queue })).json, /could not read/);
    });
});
