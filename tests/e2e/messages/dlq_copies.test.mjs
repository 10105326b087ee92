// A message that failed in several groups is replayed as one copy, which names its original.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { upTo } from '../../lib/dead_letters.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { replayRecordCount } from '../../lib/internals/letters.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { Batch, Queen, unique } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';

let queen, second;
const post = (route, body = {}, host = queen) => caller(host).ok('POST', `/api/v1/${route}`, body);
const letters = async (queue, consumerGroup) => (await queen.dlq({ queue, consumerGroup })).json.messages;
const bulk = (queue, more) => post('dlq/replay', { queue, onlyFailedGroup: false, ...more });
const seekToEnd = (queue, group) => post(`consumer-groups/${group}/queues/${queue}/seek`, { toEnd: true });

/* Acks up to `most` messages of the group with the status, and returns them. */
async function consume(queue, consumerGroup, status = 'completed', most = Infinity) {
    const messages = [];
    while (messages.length < most) {
        const answer = await queen.popPartition(queue, 'Default', { consumerGroup, subscriptionMode: 'all', batch: 1 });
        if (answer.status === 204) break;
        messages.push(...answer.json.messages);
        await new Batch(queen, answer.json).ack([[messages.at(-1).transactionId, status]]);
    }
    return messages;
}

const counts = async (queue, status) => [(await consume(queue, 'a', status)).length, (await consume(queue, 'b', status)).length];

/* A new queue without deduplication, whose messages have failed in the groups. */
async function failed({ groups = ['a', 'b'], items = [{}], options } = {}) {
    const queue = unique();
    await queen.configure(queue, { dedupWindowSeconds: 0, ...options });
    for (const item of items) await post('push', { items: [{ queue, transactionId: 'm', payload: 1, ...item }] });
    for (const group of groups) await consume(queue, group, 'dlq');
    return queue;
}

// Each replays one listed dead letter.
const ROUTES = {
    'by id': (letter, host) => post(`dlq/${letter.id}/replay`, {}, host),
    'by address': (letter, host) => post(`messages/${letter.partitionId}/${letter.transactionId}/retry`, {}, host),
    'in bulk': ({ queue }, host) => post('dlq/replay', { queue, onlyFailedGroup: false }, host),
    'in steps': ({ queue }, host) => post('dlq/replay', { queue, onlyFailedGroup: false, limit: 1 }, host),
    'by group': ({ queue, consumerGroup }, host) => post('dlq/replay', { queue, onlyFailedGroup: false, consumerGroup }, host),
};

describe('a replay', () => {
    before(async () => {
        const env = { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) };
        queen = new Queen(await startInstance({ workers: 1, env }));
        env.QUEEN_DATABASE_URL = `host=${queen.instance.runDir}/postgres user=queen dbname=queen`;
        second = new Queen(await startInstance({ workers: 1, env }));
    });
    after(async () => {
        for (const host of [second, queen]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    for (const [route, replay] of Object.entries(ROUTES)) {
        it(`${route} pushes one copy in every round`, async () => {
            const queue = await failed();
            for (const round of upTo(4)) {
                for (const letter of await letters(queue)) await replay(letter);
                assert.deepEqual(await letters(queue), []);
                assert.deepEqual(await counts(queue, 'dlq'), [1, 1], `round ${round}`);
            }
        });

        it(`${route} pushes no second copy after the first was completed`, async () => {
            const queue = await failed(), [one, other] = await letters(queue);
            await replay(one);
            assert.deepEqual(await counts(queue), [1, 1]);
            await replay(other);
            assert.deepEqual(await counts(queue), [0, 0]);
        });

        it(`${route} on two hosts at once pushes one copy`, async () => {
            const queue = await failed(), [one, other] = await letters(queue);
            const release = await hold(queen.instance, lockPartitionsSql(one, { mode: 'no key update' }));
            const replays = Promise.all([replay(one), (route === 'by address' ? ROUTES['by id'] : replay)(other, second)]);
            await blocked(queen.instance, 2).finally(release);
            await replays;
            assert.deepEqual([await letters(queue), await counts(queue)], [[], [1, 1]]);
        });

        it(`${route} uses the copy that a slow group has yet to read`, async () => {
            const queue = await failed({ groups: ['a'] });
            await bulk(queue);
            await consume(queue, 'b', 'dlq', 1);
            await replay((await letters(queue))[0]);
            assert.deepEqual([await letters(queue), await counts(queue)], [[], [1, 1]]);
        });

        it(`${route} pushes again for a group that skipped the copy`, async () => {
            const queue = await failed({ groups: ['a'] });
            await bulk(queue);
            await consume(queue, 'b', 'dlq', 1);
            await seekToEnd(queue, 'b');
            await replay((await letters(queue))[0]);
            assert.equal((await consume(queue, 'b')).length, 1);
        });

        it(`${route} joins the dead letters of an original and of its copy, also after a clear`, async () => {
            const queue = await failed({ groups: ['a'] });
            await bulk(queue);
            assert.deepEqual(await counts(queue, 'dlq'), [1, 2]);
            await caller(queen).ok('DELETE', `/api/v1/queues/${queue}/clear`);
            const listed = await letters(queue);
            for (const letter of listed) await replay(letter);
            assert.deepEqual([await letters(queue), await counts(queue)], [[], [1, 1]]);
            assert.equal(await replayRecordCount(queen.instance, listed[0]), 1);
        });
    }

    it('does not rely on an earlier copy that can expire', async () => {
        const queue = await failed({ groups: ['a'], options: { maxWaitTimeSeconds: 3600 } });
        await bulk(queue);
        await consume(queue, 'b', 'dlq', 1);
        assert.equal((await bulk(queue)).copies, 1);
    });

    it('keeps apart messages that have the same ids, and counts dead letters and copies', async () => {
        const id = randomUUID(), queue = await failed({ items: upTo(3).map((payload) => ({ id, payload })) });
        for (const expected of [[4, 2, 2], [2, 1, 0]]) {
            const { replayed, copies, remaining } = await bulk(queue, { limit: 3 });
            assert.deepEqual([replayed, copies, remaining], expected);
        }
        assert.deepEqual((await consume(queue, 'b')).map((m) => m.data), upTo(3));
    });

    it('answers once with the shared copy for a dead letter that went with another', async () => {
        const queue = await failed(), [one, other] = await letters(queue);
        const { otherGroups, ...first } = await ROUTES['by id'](one);
        assert.deepEqual(otherGroups, [other.consumerGroup]);
        assert.equal((await queen.post(`/api/v1/dlq/${other.id}/replay`, { queue: unique() })).status, 404);
        assert.deepEqual(await ROUTES['by id'](other),
            { ...first, dlqId: other.id, consumerGroup: other.consumerGroup, replayedAs: { ...first.replayedAs, status: 'duplicate' } });
        assert.equal((await queen.post(`/api/v1/dlq/${other.id}/replay`, {})).status, 404);
    });

    it('keeps the dead letter of a group that does not receive the copy', async () => {
        const [moved, ahead, deleted] = [await failed(), await failed(), await failed()];
        await post(`dlq/${(await letters(moved, 'a'))[0].id}/replay`, { queue: unique() });
        await post('transaction', { positions: [{ queue: ahead, consumerGroup: 'b', offset: 10 }] });
        await caller(queen).ok('DELETE', `/api/v1/consumer-groups/b/queues/${deleted}`);
        for (const queue of [moved, ahead, deleted]) {
            await bulk(queue, { consumerGroup: 'a' });
            assert.deepEqual((await letters(queue)).map((letter) => letter.consumerGroup), ['b']);
        }
    });

    for (const encryptionEnabled of [false, true]) {
        it(`names the first original beside a full set of headers, with encryption ${encryptionEnabled ? 'on' : 'off'}`, async () => {
            const headers = Object.fromEntries(upTo(64).map((n) => [`h${100 + n}`, 'v'.repeat(124)]));
            const queue = await failed({ groups: [], items: [{ transactionId: 'a "b"\n\\é', headers }], options: { encryptionEnabled } });
            const [{ id, transactionId, replayOf }] = await consume(queue, 'a', 'dlq');
            assert.equal(replayOf, undefined);
            for (const route of encryptionEnabled ? ['by id', 'in bulk'] : ['in bulk', 'by id']) {
                await ROUTES[route]((await letters(queue))[0]);
                const [copy] = await consume(queue, 'a', 'dlq');
                const detail = (await queen.get(`/api/v1/messages/${copy.partitionId}/${copy.transactionId}`)).json;
                for (const shown of [copy, detail, ...await letters(queue)]) {
                    assert.deepEqual([shown.replayOf, shown.headers, shown.data], [{ id, transactionId }, headers, 1]);
                }
            }
        });
    }
});
