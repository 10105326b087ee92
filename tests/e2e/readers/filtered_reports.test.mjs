// A filtered group counts in its queue as a plain one does, and nothing shows how it is served.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { feedEntries, idsOf } from '../../lib/feed.mjs';
import { FilteredGroup, MATCH, WHERE } from '../../lib/filters.mjs';
import { checkout } from '../../lib/instance.mjs';
import { bytesWithCopies, cutMessages, freshMetrics, hiddenNames, holdCopying, restPartitions } from '../../lib/internals/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { measureQueues } from '../../lib/internals/retention_bytes.mjs';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { Batch, unique, until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs({ workers: 1, env: holding(FILTER_PATIENCE) });
const json = async (target) => (await c.queen.get(`/api/v1/${target}`)).json;

/** One of its four matches is a dead letter, and one is leased. */
async function busy(options) {
    const g = await FilteredGroup.start(c.queen, options);
    await g.push(['y0', 'n1', 'y2', 'n3', 'y4']);
    await g.push(['y5'], 'Q');
    const next = async () => new Batch(c.queen, (await c.queen.popPartition(g.queue, 'P', { consumerGroup: 'g', batch: 1 })).json);
    await g.depth();
    await (await next()).ack([['y0', 'dlq']]);
    return Object.assign(g, { partitionId: (await next()).partitionId });
}

describe("a filtered group's backlog counts", () => {
    it('in the figures of its queue', async () => {
        const g = await busy(), page = await json(`resources/queues/${g.queue}`), depth = await json(`resources/queues/${g.queue}/depth`);
        const figures = ({ total, pending, processing, deadLetter }) => [total, pending, processing, deadLetter];
        const row = (await json(`resources/queues?search=${g.queue}`)).queues[0], status = await json(`status/queues/${g.queue}`);
        assert.deepEqual([page.totals, status.totals.messages, row.messages].map(figures), [[6, 3, 1, 1], [6, 3, 1, 1], [6, 3, 1, undefined]]);
        assert.deepEqual([page.partitions[0].stats, status.partitions[0].stats].map(figures), Array(2).fill([5, 2, 1, 1]));
        assert.deepEqual([depth.pending, depth.processing, depth.ready, depth.partitionsPending, depth.partitions.map((p) => p.pending)], [3, 1, 2, 2, [2, 1]]);
        assert.deepEqual((await json(`resources/partitions?queue=${g.queue}&sort=pending`)).partitions.map((p) => p.pending), [2, 1]);
        assert.equal((await json(`status?queue=${g.queue}`)).messages.total, 6);
        assert.ok((await freshMetrics(c.instance)).includes(`queen_queue_pending_messages{queue="${g.queue}"} 3\n`));

        await c.queen.popPartition(g.queue, 'Q', { consumerGroup: 'plain', subscriptionMode: 'all', autoAck: true });
        assert.equal((await json(`resources/queues/${g.queue}/depth`)).pending, 5 + 1, 'the slowest group of each partition');
    });

    it('in why, with or without the group', async () => {
        const g = await busy();
        for (const query of ['', '?consumerGroup=g']) {
            const why = await json(`resources/queues/${g.queue}/why${query}`);
            assert.deepEqual([why.pending, why.deadLetters, why.heldBackBy, why.groups.map((group) => [group.name, group.pending, group.leases])], [3, 1, 'g', [['g', 3, 1]]]);
            assert.deepEqual(why.partitions.map((entry) => [entry.partition, entry.state, entry.head.transactionId]), [['P', 'leased', 'y2'], ['Q', 'waiting', 'y5']]);
        }
    });

    it('in why, when nothing matches or the copying stands still', async () => {
        const g = await FilteredGroup.start(c.queen), findings = async () => (await json(`resources/queues/${g.queue}/why`)).findings.map((f) => [f.state, f.groups, f.count]);
        await g.push(['n1', 'n2']);
        await g.depth();
        assert.deepEqual(await findings(), [['reader_no_match', ['g'], 2]]);
        await holdCopying(c.instance, g.queue, true);
        await g.push(['y3']);
        assert.deepEqual(await findings(), [['reader_behind', ['g'], 1], ['reader_no_match', ['g'], 2]]);
        assert.ok((await freshMetrics(c.instance)).includes(`queen_group_pending_messages{queue="${g.queue}",filtered="true",group="g"} 1\n`));
        await cutMessages(c.instance, g.queue, 'age');
        assert.equal((await g.depth()).expiredUnread, 1);
        assert.deepEqual((await findings()).find(([state]) => state === 'expired_unread'), ['expired_unread', ['g'], 1]);
    });

    it('towards maxSize, also before it is judged and after a seek', async () => {
        const g = await FilteredGroup.start(c.queen, { maxSize: 3 });
        const push = async (id) => (await c.queen.pushItems([{ queue: g.queue, partition: 'P', transactionId: id, payload: MATCH }])).status;
        await g.push(['n1', 'n2', 'y3']);
        await g.depth();
        await holdCopying(c.instance, g.queue, true);
        await g.push(['y4', 'y5']);
        assert.equal(await push('y6'), 429);
        await holdCopying(c.instance, g.queue, false);
        await g.depth();
        assert.deepEqual([await push('y6'), (await json(`resources/queues/${g.queue}/why`)).full], [429, true]);
        await c.queen.configure(g.queue, { maxSize: 100 });
        await g.push(Array.from({ length: 96 }, (_, n) => `y-${n}`));
        await g.call('POST', 'seek', { toEnd: true });
        await g.push(['y7', 'y8', 'y9', 'y10', 'y11']);
        await g.call('POST', 'seek', { timestamp: '2000-01-01T00:00:00Z' });
        assert.equal(await push('y12'), 429);
    });

    it('in what a change of retention or a clear would delete', async () => {
        const g = await FilteredGroup.start(c.queen);
        for (const ids of [['y0', 'n1'], ['y2', 'n3'], ['y4']]) await g.push(ids);
        await g.take(['y0'], { batch: 1, autoAck: true });
        await g.depth();
        await ageMessages(c.instance, g.queue, '2 hours');
        const deletes = async (options) => (await g.call('POST', '/api/v1/configure', { queue: g.queue, dryRun: true, options: { retentionEnabled: true, ...options } })).deletes;
        assert.deepEqual(await deletes({ retentionSeconds: 3600 }), [{ queue: g.queue, messages: 5, unread: 2, exact: true }]);
        assert.deepEqual(await deletes({ completedRetentionSeconds: 3600 }), [{ queue: g.queue, messages: 2, unread: 0, exact: true }]);
        assert.equal((await g.call('DELETE', `/api/v1/queues/${g.queue}/clear?counts=true`)).skipped, 2);
    });
});

describe('the reports of a group that skips messages', () => {
    const listed = async (g, query) => (await json(`messages?queue=${g.queue}&${query}`)).messages.map((m) => m.transactionId).join(' ');

    it('give a status to its matches, and call the others skipped', async () => {
        const g = await busy();
        await g.push(['n6', 'n7', 'y8', 'n9']);
        await g.depth();
        await restPartitions(c.instance, g.queue);
        const statuses = ['dead_letter', 'processing', 'pending', 'skipped'];
        const lists = await Promise.all(statuses.map((status) => listed(g, `status=${status}`)));
        assert.deepEqual(lists, ['y0', 'y2', 'y8 y5 y4', 'n9 n7 n6 n3 n1']);
        assert.equal(await listed(g, 'status=skipped&partition=P&toOffset=7&limit=2&offset=1'), 'n6 n3');
        assert.equal(await listed(g, 'status=pending&partition=P&toOffset=6'), 'y4');
        for (const { partitionId, transactionId, status } of (await json(`messages?queue=${g.queue}`)).messages) {
            assert.ok(lists[statuses.indexOf(status)].includes(transactionId), `${transactionId} is ${status}`);
            assert.equal((await json(`messages/${partitionId}/${transactionId}`)).status, status);
        }
    });

    it('leave the status to the queue mode, if the queue has it', async () => {
        const g = await FilteredGroup.start(c.queen);
        await g.push(['y0', 'n1', 'y2', 'n3']);
        await g.take(['y0'], { batch: 1 });
        await c.queen.take(g.queue, ['y0', 'n1'], { batch: 2, autoAck: true });
        assert.deepEqual([await listed(g, 'status=completed'), await listed(g, 'status=pending')], ['n1 y0', 'n3 y2']);
    });

    it('show its cursor at the next match, or else at the end', async () => {
        const g = await FilteredGroup.start(c.queen);
        await g.push(['y0', 'n1', 'n2', 'y3']);
        await g.take(['y0'], { batch: 1, autoAck: true });
        await g.push(['n0', 'n1'], 'Q');
        await g.depth();
        const rows = (await g.call('GET', g.path)).partitions.map((row) => [row.partition, row.cursor, row.highWatermark, row.offsetLag]);
        assert.deepEqual(rows, [['P', 3, 4, 1], ['Q', 2, 2, 0]]);
    });

    it("count its acks as the queue's consumption, and its copies in the queue's size", async () => {
        const g = await FilteredGroup.start(c.queen);
        await g.push(['y0', 'n1', 'n2', 'y3']);
        await g.take(['y0'], { batch: 1, autoAck: true });
        await until(() => measureQueues(c.instance), 'a measurement');
        const [row] = (await json(`resources/queues?count=true&search=${g.queue}`)).queues;
        const bytes = await bytesWithCopies(c.instance, g.queue);
        assert.deepEqual([row.consumed, row.retainedBytes, (await json(`resources/queues/${g.queue}`)).retainedBytes], [1, bytes, bytes]);
        assert.ok((await freshMetrics(c.instance)).includes(`queen_queue_retained_bytes{queue="${g.queue}"} ${bytes}\n`));
    });

    it('mark it in queenctl why, also before its first match', async () => {
        const g = await FilteredGroup.start(c.queen);
        assert.ok((await c.instance.queenctl('why', g.queue)).includes(`where ${WHERE}`));
    });
});

describe('the hidden queue and the place of a filtered group', () => {
    it('have no entries in the feed', async () => {
        const g = await busy();
        assert.equal(idsOf(await feedEntries(c.queen, { queues: [g.queue] })), 'y0 n1 y2 n3 y4 y5');
    });

    it('leave the names of groups free', async () => {
        const g = await busy(), group = { consumerGroup: '__QUEEN_FILTER__:g', subscriptionMode: 'all', partitions: 2, autoAck: true };
        await c.queen.configure(g.queue, { paused: true });
        await c.queen.nothing(g.queue, group);
        await c.queen.configure(g.queue, { paused: false });
        assert.equal((await c.queen.pop(g.queue, group)).json.messages.length, 6);
        assert.deepEqual((await json(`consumer-groups?queue=${g.queue}`)).map((row) => row.name).sort(), [group.consumerGroup, 'g']);
    });

    it('show in no answer, metric or command', async () => {
        const g = await busy({ namespace: unique(), task: unique() }), secrets = await hiddenNames(c.instance, g.queue);
        await measureQueues(c.instance);
        await holdCopying(c.instance, g.queue, true);
        await g.push(['y6']);
        await c.queen.configure(g.queue, { paused: true });
        await ageMessages(c.instance, g.queue, '2 hours');
        const source = (await json(`resources/queues/${g.queue}`)).partitions[0].id;
        const names = { queue: g.queue, group: 'g', transactionId: 'y2' }, texts = { metrics: await freshMetrics(c.instance) };
        const paths = [...fs.readFileSync(`${checkout}/docs/openapi.yaml`, 'utf8').matchAll(/^ {2}(\/\S*):\n(?: {4}.*\n)*? {4}get:/gm)].map(([, path]) => path);
        assert.ok(paths.length > 50);
        for (const path of paths.filter((name) => !name.includes('/pop'))) {
            for (const partitionId of path.includes('{partitionId}') ? [source, g.partitionId] : ['']) {
                const target = path.replace(/\{(\w+)\}/g, (_, name) => ({ ...names, partitionId })[name] ?? 'x');
                for (const query of ['', `?queue=${g.queue}`, '?count=true&minLagSeconds=0']) texts[target + query] = (await c.queen.get(target + query)).text;
            }
        }
        texts.search = (await c.queen.get(`/api/v1/messages/search?queue=${g.queue}&transactionId=y2`)).text;
        texts.truncate = (await c.queen.post(`/api/v1/queues/${g.queue}/truncate`, { partition: 'P', beforeOffset: 6 })).text;
        texts.erase = (await c.queen.post(`/api/v1/queues/${g.queue}/erase`, { partition: 'P', dryRun: true })).text;
        texts.changed = (await c.queen.post('/api/v1/partitions/changed', { entries: [{ queue: g.queue }] })).text;
        texts.sqs = (await c.sqs.call('ListQueues')).text;
        for (const command of [['queues'], ['lag'], ['lag', g.queue], ['why', g.queue], ['export'], ['status'], ['doctor']])
            texts[command.join(' ')] = await c.instance.queenctl(...command).catch((error) => `${error.stdout} ${error.message}`);
        const leaks = Object.entries(texts).flatMap(([where, text]) => secrets.filter((secret) => text.includes(secret)).map((secret) => `${where}: ${secret}`));
        assert.deepEqual(leaks, []);

        const lists = ['/api/v1/resources/queues', '/api/v1/status/queues', '/api/v1/export', 'sqs', 'queues'];
        const times = (text) => text.split(new RegExp(`"name" ?: ?"${g.queue}"|"${g.queue}":|/${g.queue}"|^${g.queue} `, 'm')).length - 1;
        assert.deepEqual(lists.map((list) => times(texts[list])), lists.map(() => 1));
        assert.deepEqual(JSON.parse(texts.truncate).unfinished, [{ consumerGroup: 'g', messages: 3 }]);
        const series = texts.metrics.split('\n').filter((line) => line.includes(g.queue)).map((line) => line.replace(/ \S+$/, ''));
        assert.equal(new Set(series).size, series.length);
        assert.equal(JSON.parse(texts['/api/v1/resources/attention']).findings.filter((f) => f.queue === g.queue && f.state === 'paused').length, 1);
    });
});
