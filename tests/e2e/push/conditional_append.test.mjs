// Items with expectedOffset, in pushes and transactions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AS_LAST_RESORT, useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { appendedCount, storedPartitions } from '../../lib/internals/partitions.mjs';
import { timerCount } from '../../lib/internals/timers.mjs';
import { deleteHashes } from '../../lib/internals/txns.mjs';
import { times } from '../../lib/load_probe.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { sendTogether } from '../../lib/together.mjs';
import { finish } from '../ctl/program.mjs';

const PATIENT = { QUEEN_ADMIT_WAIT_MS: '50000', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000' };

describe('a conditional append', () => {
    const near = useQueen({ workers: 1, env: PATIENT });
    const far = useFarHost(near, { workers: 1, env: { ...PATIENT, QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });

    const item = (queue, transactionId, expectedOffset, more) => ({ queue, partition: 'p', transactionId, payload: 1, expectedOffset, ...more });
    const asPush = (items) => ({ target: '/api/v1/push', body: { items } });
    const asTransaction = (items) => ({ target: '/api/v1/transaction', body: { operations: [{ type: 'push', items }] } });
    const send = (form, items, host = near, options = {}) => host.queen.post(form(items).target, form(items).body, options);

    /* The offsets of the stored items, or what kept them from being stored. */
    function outcome(json) {
        if (json.code === 'offset_conflict') return `next ${json.nextOffset}`;
        if (json.error) return json.reason ?? json.code;
        const results = json.results ?? json;
        return results.every((result) => result.status === 'duplicate') ? 'duplicate' : results.map((result) => result.offset).join();
    }

    async function logOf(queue, partition = 'p') {
        const { json } = await near.queen.popPartition(queue, partition, { batch: 10000, consumerGroup: unique(), subscriptionMode: 'all' });
        return json.messages.map((message) => message.transactionId);
    }

    for (const [name, form] of [['push', asPush], ['transaction', asTransaction]]) describe(`in a ${name}`, () => {
        const append = async (...items) => outcome((await send(form, items)).json);

        it('is stored only at its offset, and otherwise gets 409 with the next one', async () => {
            const queue = unique();
            assert.equal(await append(item(queue, 'a', 1)), 'next 0');
            assert.equal(await append(item(queue, 'a', 0), item(queue, 'b')), '0,1');
            assert.deepEqual([await append(item(queue, 'c', 0)), await append(item(queue, 'c', 3))], ['next 2', 'next 2']);
            const { status, json } = await send(form, [item(queue, 'c'), item(queue, 'd', 2)]);
            assert.deepEqual([status, json.index ?? json.failedIndex, json.queue, json.partition, json.expectedOffset, json.nextOffset], [409, 1, queue, 'p', 2, 2]);
            assert.match(json.error, /expectedOffset is 2, but the item would get 3/);
            assert.equal(await append(item(queue, 'c', 2), item(queue, 'd', 2)), 'next 2');
            assert.equal(await append(item(queue, 'c', '2'), item(queue, 'd', 3), item(queue, 'e', null)), '2,3,4');
            assert.deepEqual(await logOf(queue), ['a', 'b', 'c', 'd', 'e']);
        });

        it('stores nothing else of a request that loses', async () => {
            const [queue, other] = [unique(), unique()];
            await near.queen.push(queue, ['a'], 'p');
            const rest = [item(other, 'x'), item(queue, 'y', 0, { partition: 'new' }), item(queue, 'z', undefined, { delaySeconds: 3600 })];
            assert.equal(await append(...rest, item(queue, 'b', 0)), 'next 1');
            assert.deepEqual([(await storedPartitions(near.instance, queue)).length, await appendedCount(near.instance, other), await timerCount(near.instance, queue)], [1, 0, 0]);
            assert.equal(await append(...rest, item(queue, 'b', 1)), '0,0,,1');
            assert.equal(await timerCount(near.instance, queue), 1);
        });

        for (const [when, options] of [['inside the dedup window', {}], ['without deduplication', { dedupWindowSeconds: 0 }]])
            it(`takes the winner's repeat for a duplicate, ${when}`, async () => {
                const queue = unique();
                await near.queen.configure(queue, options);
                const items = [item(queue, 'before'), item(queue, 'a', 1), item(queue, 'x', 0, { partition: 'q' }), item(queue, 'b')];
                const first = await send(form, items);
                await near.queen.push(queue, ['later'], 'p');
                if (options.dedupWindowSeconds === 0) await deleteHashes(near.instance, queue);
                const repeat = await send(form, items);
                assert.equal(outcome(repeat.json), 'duplicate', repeat.text);
                if (form === asPush) assert.deepEqual(repeat.json, first.json.map((result) => ({ ...result, status: 'duplicate' })));
                assert.equal(await append(item(queue, 'rival', 0)), 'next 4');
                assert.deepEqual([await logOf(queue), await logOf(queue, 'q')], [['before', 'a', 'b', 'later'], ['x']]);
            });

        it('decides each of the requests that share a statement', async () => {
            const queue = unique();
            await near.queen.push(queue, ['old'], 'taken');
            const requests = [['r1', 0, 'p'], ['stale', 0, 'taken'], ['own', 0, 'free'], ['r2', 0, 'p'], ['fresh', 1, 'taken'], ['old', 0, 'taken']];
            const answers = await sendTogether(near.instance, requests.map(([id, offset, partition]) => form([item(queue, id, offset, { partition })])));
            const [r1, stale, own, r2, fresh, old] = answers.map(outcome);
            assert.deepEqual([[r1, r2].sort(), own, fresh, old], [['0', 'next 1'], '0', '1', 'duplicate']);
            assert.match(stale, /^next [12]$/);
            assert.deepEqual([await logOf(queue, 'taken'), await appendedCount(near.instance, queue)], [['old', 'fresh'], 4]);
        });

        for (const when of ['before', 'after'])
            it(`keeps its verdict if the connection breaks ${when} its statement`, async () => {
                const queue = unique();
                for (const [id, expected] of [['winner', '0'], ['loser', 'next 1']]) {
                    far.relay.cut(form === asPush ? 'push_limited' : 'transaction', when);
                    assert.deepEqual([outcome((await send(form, [item(queue, id, 0)], far)).json), far.relay.hits], [expected, 1]);
                }
                assert.deepEqual(await logOf(queue), ['winner']);
            });

        it('gets 400 for a bad value, with a delay, and where its queue would choose the partition', async () => {
            const [queue, jobs, spread] = times(3, () => unique());
            for (const value of [-1, 1.5, 'five', true, [], 2 ** 53])
                assertError(await send(form, [item(queue, 'a', value)]), 400, /expectedOffset must be/);
            for (const more of [{ delaySeconds: 1 }, { deliverAt: '2001-01-01T00:00:00Z' }])
                assertError(await send(form, [item(queue, 'a', 0, more)]), 400, /expectedOffset cannot be combined/);
            await near.queen.configure(jobs, { profile: 'jobs' });
            await near.queen.configure(spread, { spread: 4 });
            for (const [name, reason] of [[jobs, /would make this item a job/], [spread, /has the option spread/]]) {
                assertError(await send(form, [item(name, 'a'), item(name, 'b', 0, { partition: undefined })]), 400, reason);
                assert.equal(await append(item(name, 'b', 0)), '0');
            }
        });
    });

    it('has one winner for each offset, among rivals on two hosts', async () => {
        const [queue, limited] = [unique(), unique()];
        await near.queen.configure(limited, { maxSize: 1000 });
        for (const name of [queue, limited]) {
            const won = [];
            await Promise.all(times(8, async (writer) => {
                for (let next = 0, n = 0; next < 20; n++) {
                    const id = `${writer}.${n}`;
                    const answer = await send(writer % 4 < 2 ? asPush : asTransaction, [item(name, id, next)], writer % 2 ? near : far);
                    if (answer.status === 409) {
                        assert.ok(answer.json.nextOffset > next, answer.text);
                        next = answer.json.nextOffset;
                    } else {
                        assert.deepEqual([outcome(answer.json), won[next]], [`${next}`, undefined]);
                        won[next++] = id;
                    }
                }
            }));
            assert.deepEqual(await logOf(name), won);
        }
    });

    it('stores the rest of a partly repeated request only directly behind the repeat', async () => {
        const queue = unique();
        const append = async (...items) => outcome((await send(asPush, items)).json);
        await append(item(queue, 'a', 0));
        assert.equal(await append(item(queue, 'a', 0), item(queue, 'b')), '0,1');
        assert.equal(await append(item(queue, 'a', 0), item(queue, 'c')), 'next 2');
    });

    it('passes from a duplicate that is stored elsewhere to the next item, and from a repeat to its first item', async () => {
        const queue = unique();
        const append = async (...items) => outcome((await send(asPush, items)).json);
        await near.queen.push(queue, ['a', 'rival'], 'p');
        assert.equal(await append(item(queue, 'a', 1), item(queue, 'b')), 'next 2');
        assert.equal(await append(item(queue, 'a', 2), item(queue, 'b')), '0,2');
        assert.equal(await append(item(queue, 'c'), item(queue, 'c', 9)), 'next 3');
    });

    it('makes queenctl push name the line that has lost', async () => {
        const queue = unique();
        const input = [0, 1, 5, 6].map((offset) => JSON.stringify(item(queue, `at-${offset}`, offset))).join('\n');
        const { err } = await finish(near, ['push', queue, '--items'], { input, code: 1 });
        assert.match(err, /line 3: .*expectedOffset is 5, but the item would get 2[^]*--from-line 3/);
        assert.deepEqual(await logOf(queue), ['at-0', 'at-1']);
    });

    it('rolls back the ack and the keys of a transaction, and applies to a link', async () => {
        const [source, queue] = [unique(), unique()];
        await near.queen.push(source, ['in']);
        await near.queen.push(queue, ['a'], 'p');
        const [message] = (await near.queen.pop(source)).json.messages;
        const step = (expectedOffset) => near.queen.post('/api/v1/transaction', {
            operations: [
                { type: 'ack', transactionId: 'in', partitionId: message.partitionId, leaseId: message.leaseId },
                { type: 'link', queue, partition: 'p', from: { queue: source, offset: 0 }, expectedOffset },
            ],
            kv: [{ op: 'incr', ns: queue, key: 'steps', delta: 1, forever: true }],
        });
        const lost = await step(0);
        assert.deepEqual([lost.status, lost.json.success, lost.json.reason, lost.json.failedIndex], [409, false, 'offset_conflict', 1], lost.text);
        const { results } = (await step(1)).json;
        assert.deepEqual([results[0].success, results[1].offset, results[2].value], [true, 1, 1]);
    });

    it('is not spooled during an outage, nor is the rest of its request', async () => {
        const queue = unique();
        const plain = item(queue, 'plain', undefined, { partition: 'q' });
        await duringOutage(far, async () => {
            assertError(await send(asPush, [plain, item(queue, 'a', 0)], far, AS_LAST_RESORT), 503, /expectedOffset cannot be spooled/);
            const [buffered] = (await send(asPush, [{ ...plain, transactionId: 'alone' }], far, AS_LAST_RESORT)).json;
            assert.deepEqual([buffered.status, 'offset' in buffered], ['buffered', false]);
        });
        await until(async () => await appendedCount(near.instance, queue) > 0, 'the spool has drained');
        assert.deepEqual([await logOf(queue, 'q'), await appendedCount(near.instance, queue)], [['alone'], 1]);
    });

    it('is refused in push maintenance, and then follows the spooled messages', async () => {
        const queue = unique();
        const maintenance = (enabled) => near.queen.post('/api/v1/system/maintenance', { enabled });
        await maintenance(true);
        try {
            assert.equal((await near.queen.pushItems([item(queue, 'spooled')])).json[0].status, 'buffered');
            assertError(await send(asPush, [item(queue, 'a', 0)]), 503, /expectedOffset cannot be spooled/);
        } finally {
            await maintenance(false);
        }
        let answer;
        await until(async () => (answer = await send(asPush, [item(queue, 'a', 0)])).status !== 503, 'the spool has drained');
        assert.equal(outcome(answer.json), 'next 1');
    });

    it('to a locked partition lets those to its neighbours through', async () => {
        const queue = unique();
        await near.queen.push(queue, ['a'], 'p');
        const release = await hold(near.instance, lockPartitionsSql(queue, { name: 'p' }));
        const waiting = times(20, (n) => send(asPush, [item(queue, `w${n}`, 1)]));
        try {
            await blocked(near.instance, 1);
            assert.equal(outcome((await send(asPush, [item(queue, 'b', 0, { partition: 'q' })])).json), '0');
        } finally {
            await release();
        }
        assert.deepEqual((await Promise.all(waiting)).map(({ json }) => outcome(json)).sort(), ['1', ...times(19, () => 'next 2')]);
    });
});
