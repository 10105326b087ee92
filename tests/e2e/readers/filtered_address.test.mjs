// Every call that names a queue and a filtered group acts on that group, with the queue's offsets.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup, MATCH, WHERE } from '../../lib/filters.mjs';
import { hold } from '../../lib/hold.mjs';
import { passHours } from '../../lib/internals/clock.mjs';
import { cutMessages, forgetFilteredGroups, lockFilterSql, storedCopies } from '../../lib/internals/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { entries, popList } from '../../lib/lists.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { newQueue } from '../../lib/readers.mjs';

const c = useQueen({ workers: 2, env: holding(FILTER_PATIENCE) });
const start = (options, parameters) => FilteredGroup.start(c.queen, options, parameters);
const json = async (target) => (await c.queen.get(`/api/v1/${target}`)).json;
const shown = (messages) => messages.map((m) => `${m.transactionId}@${m.offset}`).join(' ');
const ackOf = ({ transactionId, partitionId, leaseId, offset }, status = 'completed') => ({ transactionId, partitionId, leaseId, offset, consumerGroup: 'g', status });
const letters = async (g) => (await c.queen.dlq({ queue: g.queue })).json.messages;
const WAIT = { wait: true, timeout: 30000 };

describe("the offsets of a filtered group are the queue's", () => {
    it('in a link, by the name of the partition and by the id of the pop', async () => {
        const g = await start();
        await g.push(['n0', 'n1', 'y2', 'y3', 'y4']);
        const [{ queue, partition, partitionId, offset }] = (await g.take(['y2', 'y3', 'y4'])).messages;
        for (const from of [{ queue, partition, offset }, { partitionId, offset }]) {
            const target = unique();
            await g.call('POST', '/api/v1/transaction', { operations: [{ type: 'link', queue: target, from }] });
            await c.queen.take(target, ['y2']);
        }
    });

    it('in acks, which the ack registry still recognises', async () => {
        const g = await start();
        await g.push(['n0', 'y1', 'n2', 'y3', 'n4', 'n5', 'y6']);
        const { messages } = await g.take(['y1', 'y3', 'y6']), before = await c.queen.servedCounters();
        const whole = await c.queen.ackBatch(messages.map((m) => ackOf(m)), 'g');
        assert.deepEqual([whole.json.map((result) => result.success), whole.headers['queen-warning']], [[true, true, true], undefined]);
        assert.equal((await c.queen.servedCounters()).ack_registry_hits - before.ack_registry_hits, 1);

        await g.push(['n7', 'y8', 'n9', 'y10']);
        const [first, second] = (await g.take(['y8', 'y10'])).messages;
        const misplaced = await c.queen.ack({ ...ackOf(first), offset: 3 }), failed = await c.queen.ack(ackOf(second, 'dlq'));
        assert.match(misplaced.headers['queen-warning'], /offset was ignored/);
        assert.deepEqual([failed.json[0].dlq, failed.headers['queen-warning'], shown(await letters(g))], [true, undefined, 'y10@10']);
    });

    it('in an ack without a lease, which tells equal ids apart', async () => {
        const g = await start({ dedupWindowSeconds: 0 });
        for (const id of ['n0', 'y', 'n2', 'y', 'y']) await g.push([id]);
        const [{ partitionId }] = (await g.take(['y'], { autoAck: true, batch: 1 })).messages;
        await c.queen.ack({ transactionId: 'y', partitionId, consumerGroup: 'g', status: 'completed', offset: 1 });
        assert.equal((await g.depth()).pending, 2);
        await c.queen.ack({ transactionId: 'y', partitionId, consumerGroup: 'g', status: 'completed', offset: 4 });
        assert.equal((await g.depth()).pending, 0);
    });

    it('in a retry, which is listed among the timers', async () => {
        const g = await start({ retryMode: 'later', retryDelay: 3600000 });
        await g.push(['n0', 'n1', 'y2']);
        await (await g.take(['y2'])).ack([['y2', 'failed']]);
        const [{ timerKey }] = (await json(`timers/${g.queue}`)).rows;
        await g.call('DELETE', `/api/v1/timers/${g.queue}/${timerKey}`);
        assert.equal((await g.depth()).pending, 0);
    });

    it("on a message's page, in its traces and for queen.once, whichever partitionId they name", async () => {
        const g = await start({ dedupWindowSeconds: 0 });
        for (const id of ['n0', 'y', 'y']) await g.push([id]);
        const [message] = (await g.take(['y'], { batch: 1 })).messages, ids = [message.partitionId, (await json(`resources/queues/${g.queue}`)).partitions[0].id];
        for (const partitionId of ids) {
            assert.equal((await json(`messages/${partitionId}/y?offset=2`)).offset, 2);
            await c.queen.post('/api/v1/traces', { partitionId, transactionId: 'y', consumerGroup: 'g', data: { partitionId } });
        }
        for (const partitionId of ids) assert.equal((await json(`traces/${partitionId}/y`)).traces.length, 2);
        const once = (partitionId, offset) => c.instance.psql(`select queen.once('${partitionId}', ${offset}, 'g', 'y')`);
        assert.deepEqual([await once(ids[0], 2), await once(ids[1], 2), await once(ids[0], 1)], ['t', 'f', 't']);
    });

    it("in a report of progress, which finds the group's lease", async () => {
        const g = await start();
        await g.push(['n0', 'y1']);
        const { leaseId } = await g.take(['y1']);
        assert.equal((await g.call('POST', `/api/v1/jobs/${g.queue}/y1/progress`, { leaseId, offset: 1, progress: 1 })).stored, false);
    });

    it('after retention has deleted a leased message', async () => {
        const g = await start();
        await g.push(['n0', 'n1', 'y2', 'n3', 'y4']);
        const { messages } = await g.take(['y2', 'y4']);
        await cutMessages(c.instance, g.queue, 'age');
        const answer = await c.queen.ackBatch([ackOf(messages[0]), ackOf(messages[1], 'dlq')], 'g');
        assert.deepEqual([answer.json.map((result) => result.success), (await letters(g)).map((l) => l.offset)], [[true, true], [4]]);
    });
});

describe('a filtered group gets its matches once', () => {
    const kinds = {
        'by namespace': (g, label, more) => c.queen.popDiscover({ namespace: label, consumerGroup: 'g', ...more }),
        'by task': (g, label, more) => c.queen.popDiscover({ task: label, consumerGroup: 'g', ...more }),
        'in a list': (g, label, more) => popList(c.queen, [unique(), g.queue], { consumerGroup: 'g', ...more }),
        'by name': (g, label, more) => g.pop({ where: undefined, ...more }),
    };

    for (const [kind, pop] of Object.entries(kinds)) {
        it(kind, async () => {
            const label = unique(), g = await start({ namespace: label, task: label, maxSize: 4 });
            await g.push(['n0', 'y1']);
            await (await g.take(['y1'])).complete();
            for (const n of [2, 4, 6]) {
                await g.push([`n${n}`]);
                await g.push([`y${n + 1}`]);
                const answer = await pop(g, label, { batch: 10 });
                assert.equal(shown(answer.json.messages), `y${n + 1}@${n + 1}`);
                await new Batch(c.queen, answer.json).complete();
            }

            const poll = pop(g, label, { ...WAIT, autoAck: true });
            await quiet(c.instance);
            await g.push(['n8', 'y9']);
            assert.equal(shown((await poll).json.messages), 'y9@9');
            assert.equal((await json(`resources/queues/${g.queue}/depth`)).pending, 0);
        });

        it(`${kind}, from a worker that does not know of the condition`, async (t) => {
            t.after(await forgetFilteredGroups(c.instance));
            const label = unique(), g = await start({ namespace: label, task: label });
            for (const [n, more] of [[0, { batch: 1 }], [3, { ...WAIT, batch: 1 }]]) {
                await g.push([`n${n}`, `y${n + 1}`, `y${n + 2}`]);
                assert.equal(shown((await pop(g, label, { ...more, autoAck: true })).json.messages), `y${n + 1}@${n + 1}`);
                await g.take([`y${n + 2}`], { autoAck: true });
            }
        });
    }

    it("as the next of an ack, from a list, and by its queue's priority", async () => {
        const namespace = unique(), plain = await newQueue(c.queen, { namespace, priority: 1 }), g = await start({ namespace, priority: 2 });
        await c.queen.push(plain, ['first']);
        await g.push(['n0', 'y1', 'n2', 'y3']);
        const { messages } = (await c.queen.popDiscover({ namespace, consumerGroup: 'g', subscriptionMode: 'all', batch: 1 })).json;
        const { next } = await g.call('POST', '/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments: [ackOf(messages[0])], next: { queues: entries([g.queue, plain]) } });
        assert.deepEqual([shown(messages), shown(next.messages)], ['y1@1', 'y3@3']);
    });

    it('when its queue gets labels to which the group is subscribed', async () => {
        const namespace = unique(), g = await start();
        await c.queen.popDiscover({ namespace, consumerGroup: 'g' });
        await c.queen.configure(g.queue, { namespace });
        await g.push(['n0', 'y1']);
        await g.take(['y1'], { autoAck: true });
        await cutMessages(c.instance, g.queue, 'completed');
        assert.equal((await json(`resources/queues/${g.queue}`)).totals.total, 0);
    });

    it('of all that its queue keeps after an erase that pushes overlap', async () => {
        const g = await start();
        let isErasing = true, count = 0;
        const pushes = (async () => {
            while (isErasing) await g.push([`y${count++}`]);
        })();
        for (let round = 0; round < 3; round++) await g.call('POST', `/api/v1/queues/${g.queue}/erase`, { partition: 'P' });
        isErasing = false;
        await pushes;
        await g.push(['y-last']);
        const kept = await c.queen.pop(g.queue, { batch: 10000 });
        assert.equal(shown((await g.pop({ batch: 10000 })).json.messages), shown(kept.json.messages));
    });
});

describe('the dead letters of a filtered group', () => {
    async function dead() {
        const g = await start();
        await g.push(['n0', 'y1', 'n2', 'y3']);
        for (const id of ['y1', 'y3']) await (await g.take([id], { batch: 1 })).ack([[id, 'dlq']]);
        return g;
    }

    const losses = {
        'the group was made again': async (g) => {
            await g.call('DELETE', g.path);
            await g.take([], { subscriptionMode: 'new' });
        },
        'retention has deleted the messages': (g) => cutMessages(c.instance, g.queue, 'age'),
    };
    for (const [loss, cause] of Object.entries(losses)) {
        it(`are replayed in order after ${loss}, and can die again`, async () => {
            const g = await dead();
            await cause(g);
            for (const status of ['dlq', 'completed']) {
                assert.equal((await g.call('POST', '/api/v1/dlq/replay', { queue: g.queue })).replayed, 2);
                assert.equal((await g.depth()).pending, 2);
                for (const expected of ['y1@1', 'y3@3']) {
                    const { messages } = (await g.pop()).json, answer = await c.queen.ack(ackOf(messages[0], status));
                    assert.deepEqual([shown(messages), answer.json[0].success, answer.headers['queen-warning']], [expected, true, undefined]);
                }
                assert.equal(shown(await letters(g)), status === 'dlq' ? 'y3@3 y1@1' : '');
            }
            await g.take([]);
        });
    }

    it('keep their offsets and their order when retention deletes the messages between two replays', async () => {
        const g = await dead(), replay = () => g.call('POST', '/api/v1/dlq/replay', { queue: g.queue, limit: 1 });
        await replay();
        await cutMessages(c.instance, g.queue, 'age');
        await replay();
        for (const expected of ['y1@1', 'y3@3']) assert.equal(shown((await g.pop({ autoAck: true })).json.messages), expected);
    });

    it('count in an erase, as do its retries, and a clear drops their replays', async () => {
        const g = await dead(), erase = async (dryRun) => (await g.call('POST', `/api/v1/queues/${g.queue}/erase`, { partition: 'P', dryRun })).counts;
        await losses['the group was made again'](g);
        await g.call('POST', '/api/v1/dlq/replay', { queue: g.queue, limit: 1 });
        const { messages, deadLetters, retries, cursors } = await erase(true);
        assert.deepEqual({ messages, deadLetters, retries, cursors }, { messages: 4, deadLetters: 1, retries: 1, cursors: 1 });
        await g.call('DELETE', `/api/v1/queues/${g.queue}/clear`);
        await g.take([]);
        assert.equal((await erase(false)).deadLetters, 1);
    });

    it("come by request, with the queue's partitionId", async () => {
        const g = await start();
        await g.push(['n0', 'y1', 'y2']);
        await g.depth();
        const [{ id }] = (await json(`resources/queues/${g.queue}`)).partitions, file = (name) => c.queen.post(`/api/v1/messages/${id}/${name}/dlq`, { consumerGroup: 'g' });
        assert.deepEqual([(await file('n0')).status, (await file('y1')).status, shown(await letters(g))], [409, 200, 'y1@1']);
        assert.deepEqual((await g.take(['y2'], { where: WHERE })).messages[0].data, MATCH);
    });
});

describe('as for any group', () => {
    it('no lease ends in a partition that has had no match', async () => {
        const g = await start();
        await g.push(['n0']);
        assert.equal((await g.call('POST', 'partitions/P/end-lease')).ended, false);
        assert.equal((await c.queen.post(`${g.path}/partitions/other/end-lease`, {})).status, 404);
    });

    for (const [what, lockSql] of Object.entries(lockFilterSql)) {
        it(`retention passes over a partition while another call holds ${what}`, async () => {
            const g = await start();
            await g.push(['n0', 'y1']);
            await g.take(['y1'], { autoAck: true });
            const release = await hold(c.instance, lockSql(g.queue));
            await cutMessages(c.instance, g.queue, 'age');
            await release();
            assert.equal(await storedCopies(c.instance, g.queue), 1);
            await cutMessages(c.instance, g.queue, 'age');
            assert.equal(await storedCopies(c.instance, g.queue), 0);
        });
    }

    it("an ack finds a deleted message's id for as long as the queue's dedup window", async () => {
        const g = await start({ dedupWindowSeconds: 86400 });
        await g.push(['y0']);
        const [{ transactionId, partitionId }] = (await g.take(['y0'], { autoAck: true })).messages;
        await cutMessages(c.instance, g.queue, 'age');
        await passHours(c.instance, 1);
        assert.match((await c.queen.ack({ transactionId, partitionId, consumerGroup: 'g', status: 'failed' })).json[0].error, /^already committed/);
    });
});
