// What a filtered group receives, and what it is refused.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup, MATCH, WHERE } from '../../lib/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { clearAsLarge } from '../../lib/internals/reader_claims.mjs';
import { cutMessages, cutTogether, freshMetrics, hiddenQueues, storedCopies } from '../../lib/internals/filters.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { newQueue, pushEvents } from '../../lib/readers.mjs';

const c = useQueen({ workers: 2, env: holding(FILTER_PATIENCE) });
const start = (options, parameters, name) => FilteredGroup.start(c.queen, options, parameters, name);
const refused = (answer, code) => assert.deepEqual([answer.status, answer.json.code], [400, code], answer.text);
const json = async (target) => (await c.queen.get(`/api/v1/${target}`)).json;
const ALL = { subscriptionMode: 'all' };

describe('the pops of a filtered group', () => {
    it('deliver the history with the ids, times and offsets of the source', async () => {
        const g = new FilteredGroup(c.queen, await newQueue(c.queen));
        await g.push(['n0', 'y1']);
        await c.queen.pushItems([{ queue: g.queue, partition: 'P', transactionId: 'y2', payload: MATCH, headers: { h: '1' } }]);
        const originals = await c.queen.take(g.queue, ['n0', 'y1', 'y2']), batch = await g.take(['y1', 'y2'], ALL);
        const kept = ({ id, partition, offset, headers, createdAt, data, queue }) => ({ id, partition, offset, headers, createdAt, data, queue });
        assert.deepEqual(batch.messages.map(kept), originals.messages.slice(1).map(kept));
        assert.equal((await batch.ack([['y1', 'completed']], { partitionId: originals.partitionId }))[0].success, false);
        await batch.complete();
        assert.deepEqual((await g.pop()).json, { success: true, queue: g.queue, partition: '', partitionId: '', leaseId: '',
            consumerGroup: 'g', messages: [], partitionsClaimed: 0, filtered: true });
    });

    it('start at the end, or at a time', async () => {
        const g = new FilteredGroup(c.queen, await newQueue(c.queen));
        await g.push(['y1']);
        await g.push(['y2']);
        const { messages } = await c.queen.take(g.queue, ['y1', 'y2']);
        await g.take([], { subscriptionMode: 'new' });
        await g.take(['y2'], { consumerGroup: 'timed', subscriptionFrom: messages[1].createdAt });
    });

    it('find each match at once, also without where, by partition and as the next of an ack', async () => {
        const g = await start();
        for (const [n, where] of [WHERE, undefined, ` ${WHERE} `, '[["data.k","==","y"]]'].entries()) {
            await g.push([`n${n}`, `y${n}`]);
            await g.take([`y${n}`], { where, autoAck: true });
        }
        await g.push(['y5', 'n6', 'y7']);
        const { json: first } = await c.queen.popPartition(g.queue, 'P', { consumerGroup: 'g', batch: 1 });
        const { next } = (await c.queen.post('/api/v1/ack/batch', { consumerGroup: 'g', next: { queue: g.queue, batch: 1 },
            acknowledgments: [{ transactionId: 'y5', partitionId: first.partitionId, leaseId: first.leaseId, status: 'completed' }] })).json;
        assert.deepEqual([first.filtered, next.filtered, next.messages[0].transactionId], [true, true, 'y7']);
    });

    it('keep a push that is stored in pieces, and both of two equal ids', async () => {
        const g = await start({ dedupWindowSeconds: 0 }), ids = Array.from({ length: 900 }, (_, n) => `y${n}`);
        await pushEvents(c.queen, g.queue, ids.map((id) => [id, { ...MATCH, text: id.repeat(100) }, 'P']));
        await g.push(['y0']);
        await g.take([...ids, 'y0'], { batch: 1000, autoAck: true });
    });

    it('wait for a match only, and take messages of transactions', async () => {
        const g = await start(), poll = g.take(['y2'], { wait: true, timeout: 30000 });
        await quiet(c.instance);
        await g.push(['n1']);
        await g.call('POST', '/api/v1/transaction', { operations: [{ type: 'push', items: [{ queue: g.queue, transactionId: 'y2', payload: MATCH }] }] });
        const [m] = (await poll).messages, target = unique();
        const done = await g.call('POST', '/api/v1/transaction', { operations: [
            { type: 'ack', transactionId: 'y2', partitionId: m.partitionId, leaseId: m.leaseId, consumerGroup: 'g', status: 'completed' },
            { type: 'link', queue: target, from: { partitionId: m.partitionId, offset: m.offset } }] });
        assert.equal(done.success, true, JSON.stringify(done));
        await c.queen.take(target, ['y2']);
        assert.equal((await g.depth()).pending, 0);
    });

    it('conflate, follow autopilot and answer in frames', async () => {
        const g = await start({}, { conflation: true });
        await g.push(['y1', 'y2', 'n3']);
        await g.take(['y2']);
        assert.ok((await g.take(['y1', 'y2'], { ...ALL, consumerGroup: 'auto', autopilot: true })).json.autopilot);
        const framed = await g.pop({ ...ALL, consumerGroup: 'frames', frames: true });
        assert.equal(framed.headers['content-type'], 'application/x-queen-pop');
        assert.ok(framed.text.includes('"filtered":true'));
    });

    it('are refused with a code', async () => {
        const g = await start(), missing = unique();
        refused(await g.pop({ consumerGroup: undefined }), 'bad_request');
        refused(await g.pop({ consumerGroup: '__QUEUE_MODE__' }), 'bad_request');
        for (const where of ['data.k =', 'offset > 1', '[1']) refused(await g.pop({ where }), 'bad_where');
        for (const where of ["data.k in ('y')", '[]']) refused(await g.pop({ where }), 'where_mismatch');
        await c.queen.nothing(g.queue, { consumerGroup: 'plain' });
        refused(await g.pop({ consumerGroup: 'plain' }), 'where_mismatch');
        refused(await new FilteredGroup(c.queen, missing).pop(), 'queue_not_found');
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${missing}`)).status, 404);
        refused(await new FilteredGroup(c.queen, await newQueue(c.queen, { profile: 'jobs' })).pop(), 'bad_source');
        refused(await c.queen.post('/api/v1/configure', { queue: g.queue, options: { profile: 'jobs' } }), 'bad_source');
        await newQueue(c.queen, { from: g.queue });
        for (let n = 2; n < 64; n++) await g.take([], { consumerGroup: `g${n}` });
        refused(await g.pop({ consumerGroup: 'g64' }), 'too_many_readers');
    });

    it("follow the queue's options and the group's own, and count only matches against a rate", async () => {
        const g = await start({ retryDelay: 0 });
        await c.queen.configure(g.queue, { paused: true });
        await g.push(['n1', 'n2', 'y3', 'y4', 'y5']);
        await g.take([]);
        assert.equal((await g.depth()).pending, 3);
        await c.queen.configure(g.queue, { paused: false, rateLimit: { messages: 2, perSeconds: 3600 } });
        await g.call('POST', 'pause', {});
        await g.take([]);
        await g.call('POST', 'resume', {});
        await g.push(['n6', 'n7', 'n8', 'y9']);
        await (await g.take(['y3', 'y4'])).complete();
        await g.take([]);
        await g.call('POST', 'configure', { options: { rateLimit: { messages: 100, perSeconds: 1 }, retryLimit: 0 } });
        assert.equal((await (await g.take(['y5', 'y9'])).ack([['y5', 'failed']]))[0].dlq, true);
    });
});

describe('the routes of a filtered group', () => {
    it('change its condition for later messages', async () => {
        const g = await start(), change = (body, name = 'g') => c.queen.post(`/api/v1/consumer-groups/${name}/subscription`, body);
        await g.push(['y1', 'n2']);
        assert.deepEqual((await change({ queue: g.queue, where: "data.k = 'n'" })).json, { success: true, consumerGroup: 'g', queueName: g.queue, where: 'set' });
        await g.push(['y3', 'n4']);
        refused(await g.pop(), 'where_mismatch');
        await g.take(['y1', 'n4'], { where: "data.k = 'n'", autoAck: true });
        await change({ queue: g.queue, where: null });
        await g.push(['y5', 'n6']);
        await g.take(['y5', 'n6'], { where: '[]' });
        refused(await change({ where: WHERE }), 'bad_request');
        refused(await change({ queue: g.queue, where: 'x' }), 'bad_where');
        const plain = await change({ queue: g.queue, where: WHERE }, 'plain');
        assert.deepEqual([plain.status, plain.json.success], [404, false]);
    });

    it('seek among its matches, and end its lease', async () => {
        const g = await start();
        await g.push(['n0']);
        assert.equal((await g.call('POST', 'seek', { toEnd: true })).filtered, true);
        await g.push(['y1']);
        await g.push(['n2', 'y3']);
        const { messages } = await g.take(['y1', 'y3']);
        await g.call('POST', 'partitions/P/end-lease', {});
        await g.take(['y1', 'y3'], { autoAck: true });
        await g.call('POST', 'seek', { timestamp: messages[1].createdAt });
        await g.take(['y3']);
        await g.push(['y4']);
        await g.call('POST', 'seek', { toEnd: true });
        await g.take([]);
    });

    it('list its dead letters under the source, and replay them', async () => {
        const g = await start();
        await g.push(['n0', 'y1', 'y2', 'y3']);
        let batch;
        for (const id of ['y1', 'y2', 'y3']) {
            batch = await g.take([id], { batch: 1 });
            await batch.ack([[id, 'dlq']]);
        }
        const letters = (await c.queen.dlq({ queue: g.queue, consumerGroup: 'g' })).json.messages;
        assert.deepEqual(letters.map((l) => [l.queue, l.offset]), [3, 2, 1].map((offset) => [g.queue, offset]));
        const copy = (await g.call('POST', `/api/v1/messages/${batch.partitionId}/y1/retry`)).replayedAs.transaction_id;
        await g.take([copy], { autoAck: true });
        assert.equal((await g.call('POST', '/api/v1/dlq/replay', { queue: g.queue, limit: 1 })).remaining, 1);
        await (await g.take(['y2'])).complete();
        await g.call('POST', '/api/v1/dlq/replay', { queue: g.queue, onlyFailedGroup: false });
        const last = `dlq:${letters.find((l) => l.transactionId === 'y3').id}`;
        await g.take([last]);
        await c.queen.take(g.queue, ['n0', 'y1', 'y2', 'y3', copy, last]);
    });

    it('count matches, and show one group and no extra queue', async () => {
        const name = unique('g'), g = await start({}, {}, name), shown = { filtered: true, where: WHERE };
        const part = ({ filtered, where }, count) => [{ filtered, where }, count];
        assert.deepEqual((await json(`consumer-groups?queue=${g.queue}`)).map((row) => part(row, row.totalLag)), [[shown, 0]]);
        await g.push(['n1', 'y2', 'y3']);
        const depth = await g.depth(), page = await g.call('GET', g.path), detail = (await json(`consumer-groups/${name}`))[g.queue];
        assert.deepEqual([part(depth, depth.pending), part(page, page.totalLag), part(detail, detail.partitions[0].offsetLag)], Array(3).fill([shown, 2]));
        assert.deepEqual((await json(`consumer-groups?queue=${g.queue}`)).map((row) => [row.name, row.queueName, row.totalLag]), [[name, g.queue, 2]]);
        const [reader] = (await json(`resources/queues/${g.queue}`)).route.readers;
        assert.deepEqual([reader.queue, reader.group, reader.where], [g.queue, name, WHERE]);
        assert.equal((await json(`resources/queues/${g.queue}/why?consumerGroup=${name}`)).partitions[0].head.transactionId, 'y2');
        assert.equal((await json('resources/queues')).queues.filter((row) => row.name === g.queue).length, 1);
        assert.equal((await json('resources/overview')).queues, (await json('resources/queues')).queues.length);
        for (const target of ['export', 'status/queues?limit=1000'])
            assert.equal((await c.queen.get(`/api/v1/${target}`)).text.split(`"${g.queue}"`).length, 2, target);
        assert.equal((await json('messages?limit=1000')).messages.filter((m) => m.queue === g.queue).length, 3);
        const samples = (await freshMetrics(c.instance)).split('\n').filter((line) => line.includes(g.queue));
        assert.ok(samples.includes(`queen_group_pending_messages{queue="${g.queue}",filtered="true",group="${name}"} 2`), samples.join('\n'));
        assert.equal(samples.filter((line) => line.startsWith('queen_queue_pending_messages')).length, 1);
    });

    it('show in queenctl, which deletes their queue without force', async () => {
        const g = await start();
        assert.ok((await c.instance.queenctl('lag', g.queue)).includes(`where ${WHERE}`));
        await c.instance.queenctl('delete', g.queue, '--yes');
        assert.equal(await hiddenQueues(c.instance, g.queue), 0);
    });

    it('delete it with its group or its queue, without force', async () => {
        const name = unique('g'), g = await start({}, {}, name);
        await g.push(['y1', 'n2']);
        await g.take(['y1'], { autoAck: true });
        await g.call('DELETE', `${g.path}?deleteMetadata=false`);
        await g.take(['y1']);
        for (const target of [g.path, `/api/v1/consumer-groups/${name}`]) {
            await g.call('DELETE', target);
            assert.equal(await hiddenQueues(c.instance, g.queue), 0);
            assert.deepEqual(await json(`consumer-groups?queue=${g.queue}`), []);
            await g.take(['n2'], { ...ALL, where: "data.k = 'n'" });
        }
        assert.equal((await c.queen.delete(g.queue)).status, 200);
        assert.equal(await hiddenQueues(c.instance, g.queue), 0);
        await c.queen.nothing(g.queue, { consumerGroup: name });
    });
});

describe("the copies of a filtered group go with the source's messages", () => {
    const copies = (g) => storedCopies(c.instance, g.queue);

    async function filled() {
        const g = await start();
        await g.push(['y0', 'n1']);
        await g.push(['y2', 'n3', 'y4', 'y5']);
        assert.equal((await g.depth()).pending, 4);
        return g;
    }

    it('by age, as a loss of the group', async () => {
        const g = await filled();
        await cutMessages(c.instance, g.queue, 'age');
        assert.deepEqual([await copies(g), (await g.depth()).expiredUnread], [0, 4]);
    });

    it('by age, and never stay behind when partitions are cut together', async () => {
        const g = await filled();
        await cutTogether(c.instance, g.queue);
        assert.equal(await copies(g) > 0, (await json(`resources/queues/${g.queue}`)).totals.total > 0);
    });

    it('by completed retention, which waits for the group', async () => {
        const g = await filled();
        await g.take(['y0', 'y2'], { batch: 2, autoAck: true });
        await cutMessages(c.instance, g.queue, 'completed');
        assert.equal(await copies(g), 3);
        await c.queen.take(g.queue, ['y2', 'n3', 'y4', 'y5']);
    });

    it('by a clear, also of a large queue', async () => {
        for (const clear of [(g) => g.call('DELETE', `/api/v1/queues/${g.queue}/clear`), (g) => clearAsLarge(c.instance, g.queue)]) {
            const g = await filled();
            await g.take(['y0'], { batch: 1 });
            await clear(g);
            await until(async () => await copies(g) === 0, 'the copies are deleted');
            await g.push(['y6']);
            await g.take(['y6'], { wait: true, timeout: 30000 });
        }
    });

    it('by a truncation, which needs force while the group is behind', async () => {
        const g = await filled(), truncate = (body) => c.queen.post(`/api/v1/queues/${g.queue}/truncate`, { partition: 'P', beforeOffset: 4, ...body });
        const unfinished = [{ consumerGroup: 'g', messages: 2 }], refusal = await truncate();
        assert.deepEqual([refusal.status, refusal.json.unfinished], [409, unfinished], refusal.text);
        const forced = (await truncate({ force: true })).json;
        assert.deepEqual([forced.deleted, forced.unfinished, await copies(g)], [4, unfinished, 2]);
        await g.take(['y4', 'y5'], { autoAck: true });
        assert.equal((await truncate({ beforeOffset: 5 })).status, 200);
        assert.equal(await copies(g), 1);
    });

    it('by a truncation within a segment, whose leased messages can still be acked', async () => {
        const g = await filled(), batch = await g.take(['y0', 'y2', 'y4', 'y5']);
        await g.push(['y6', 'n7', 'y8']);
        await g.depth();
        assert.equal((await g.call('POST', `/api/v1/queues/${g.queue}/truncate`, { partition: 'P', beforeOffset: 5, force: true })).deleted, 5);
        assert.equal(await copies(g), 3);
        await batch.complete();
        assert.deepEqual((await g.take(['y6', 'y8'])).messages.map((m) => [m.offset, m.data]), [[6, MATCH], [8, MATCH]]);
    });

    it('by an erase, with their dead letters', async () => {
        const g = await filled();
        await (await g.take(['y0'], { batch: 1 })).ack([['y0', 'dlq']]);
        const erased = await g.call('POST', `/api/v1/queues/${g.queue}/erase`, { partition: 'P' });
        assert.deepEqual([erased.complete, erased.erasedReaders, await copies(g)], [true, undefined, 0]);
        assert.deepEqual((await c.queen.dlq({ queue: g.queue })).json.messages, []);
        await g.push(['y6']);
        await g.take(['y6']);
    });
});
