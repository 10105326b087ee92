// Behaviour that the manual states in prose. Options, routes and commands are taken from the page that recommends them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { proseOf } from '../../lib/markdown.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

/** The first group of the pattern. @param {string} page @param {RegExp} pattern */
const quoted = (page, pattern) => (pattern.exec(proseOf(page)) ?? assert.fail(`${page} lacks ${pattern}`))[1];

describe('as the manual says,', { concurrency: true }, () => {
    const c = useQueen({ workers: 1, defaultPause: true });
    const ONE = { batch: 1 }, PATIENT = { waitMs: 60000 };

    async function jobQueue(options = {}) {
        const queue = unique();
        await c.queen.configure(queue, { profile: 'jobs', ...options });
        return queue;
    }

    it('a replay of dead jobs spares a group that has completed the job', async () => {
        const queue = await jobQueue(), [done, failed] = [{ consumerGroup: 'done' }, { consumerGroup: 'failed' }];
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'], done)).complete();
        await (await c.queen.take(queue, ['a'], failed)).ack([['a', 'dlq']]);
        const command = quoted('docs/jobs.md', /After a fix, `queenctl (.+?)`/).replace('mail', queue);
        await finish(c, [...command.split(' '), '--group', 'failed', '--yes']);
        assert.match((await c.queen.pop(queue, failed)).json.messages[0].transactionId, /^a$/);
        assert.equal((await c.queen.pop(queue, done)).status, 204);
    });

    it('completed and a dead letter complete the earlier messages, and other acks leave them open', async () => {
        for (const [status, next] of [['completed', 'c'], ['dlq', 'c'], ['failed', 'a'], ['retry', 'a']]) {
            const queue = unique();
            await c.queen.configure(queue, { retryDelay: 0 });
            await c.queen.push(queue, ['a', 'b']);
            await (await c.queen.take(queue, ['a', 'b'], { batch: 2 })).ack([['b', status]]);
            await c.queen.push(queue, ['c']);
            await c.queen.take(queue, [next], { batch: 1 });
        }
    });

    it('why --json gives the id that ends the lease of one job', async () => {
        const queue = await jobQueue(), both = { consumerGroup: 'g', batch: 2, partitions: 2 };
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.take(queue, ['a', 'b'], both);
        const [{ partitionId, head }] = JSON.parse((await finish(c, ['why', queue, '--json'])).out).partitions;
        await finish(c, ['end-lease', queue, '--group', 'g', '--partition', partitionId, '--yes']);
        await c.queen.take(queue, [head.transactionId], both);
        await c.queen.nothing(queue, both);
    });

    for (const given of ['order-42', null]) {
        it(`a job from SQL is found by ${given ? 'its transaction_id alone' : 'the returned id'}`, async () => {
            const queue = await jobQueue();
            const returned = (await c.instance.psql(`select queen.push('${queue}', null, '1'::json, ${given && `'${given}'`})`)).trim();
            const id = given ?? returned;
            const route = quoted('docs/recipes/sql-outbox.md', /`GET (\S+)` waits/).replace('QUEUE/ID', `${queue}/${id}`);
            const ended = c.queen.get(`${route}&timeout=120000`);
            await until(async () => (await c.queen.get(`/api/v1/jobs/${queue}/${id}`)).json.state === 'ready', 'the job appears');
            assert.equal((await c.queen.get(`/api/v1/jobs/${queue}/${returned}`)).status, given ? 404 : 200);
            const batch = await c.queen.take(queue, [id], ONE, PATIENT);
            assert.equal(batch.messages[0].id, returned);
            await batch.complete();
            assert.equal((await ended).json.state, 'completed');
        });
    }

    it('a link copies a job once, with its ids and headers, and the copy outlives it', async () => {
        const [source, queue] = [await jobQueue(), unique()];
        await c.queen.pushItems([{ queue: source, transactionId: 'a', payload: 7, headers: { by: 'ada' } }]);
        const [{ id, partitionId, offset }] = (await c.queen.take(source, ['a'])).messages;
        const link = async () => (await c.queen.post('/api/v1/transaction', { operations: [{ type: 'link', queue, from: { partitionId, offset } }] })).json;
        assert.deepEqual([(await link()).success, (await link()).success], [true, true]);
        await c.queen.delete(source);
        assert.equal((await link()).reason, quoted('docs/recipes/exactly-once.md', /is rolled back with `(\w+)`/));
        const [copy] = (await c.queen.take(queue, ['a'])).messages;
        assert.deepEqual([copy.id, copy.data, copy.headers], [id, 7, { by: 'ada' }]);
    });

    it('a duplicate by uniqueKey names the waiting job', async () => {
        const queue = await jobQueue(), field = quoted('docs/api.md', /the result's `(\w+)` is that of the waiting job/);
        const push = async (transactionId) => (await c.queen.post('/api/v1/push', { items: [{ queue, transactionId, uniqueKey: 'k', payload: 1 }] })).json[0];
        await push('a');
        const second = await push('b');
        assert.deepEqual([second.status, second[field]], ['duplicate', 'a']);
    });

    it('the partitions of a queue share its rate, and each group has its own', async () => {
        const queue = unique();
        await c.queen.configure(queue, { rateLimit: { messages: 2, perSeconds: 3600 } });
        await c.queen.push(queue, ['a', 'b'], 'busy');
        for (const consumerGroup of ['one', 'two']) await (await c.queen.take(queue, ['a', 'b'], { consumerGroup })).ack([['a', 'failed']]);
        await c.queen.push(queue, ['c'], 'quiet');
        await c.queen.nothing(queue, { consumerGroup: 'one' });
    });

    for (const [column, options, partition] of /** @type {const} */ ([
        [0, { profile: 'jobs' }, undefined], [1, { profile: 'jobs' }, 'ada'], [2, {}, 'ada'],
    ])) {
        it(`column ${column + 1} of the table of kinds says what works`, async () => {
            const queue = unique(), job = `/api/v1/jobs/${queue}`;
            const promised = (row) => quoted('docs/concepts.md', new RegExp(`\\| \\[?${row}[^|]*\\| (.*)`)).split('|')[column].trim() === 'Yes';
            const push = async (transactionId, fields) => (await c.queen.post('/api/v1/push', { items: [{ queue, partition, transactionId, payload: 1, ...fields }] })).json[0]?.status;
            const cancels = async (id) => (await c.queen.post(`${job}/${id}/cancel`, { running: true })).status === 200;
            await c.queen.configure(queue, { ...options, retryDelay: 3600000 });
            await push('a');
            const batch = await c.queen.take(queue, ['a'], ONE);
            await batch.ack([['a', 'failed']]);
            assert.equal((await c.queen.get(job)).status === 200, promised('List by state'));
            assert.equal((await c.queen.get(`${job}/a`)).json.history?.length === 1, promised('History'));
            assert.equal(await cancels('a'), promised('Cancel while waiting'));
            await push('b', { delaySeconds: 3600 });
            assert.equal(await cancels('b'), promised('Cancel while scheduled'));
            await push('c', { uniqueKey: promised('`uniqueKey`') ? 'k' : null });
            assert.equal(await push('d', { uniqueKey: 'k' }) === 'duplicate', promised('`uniqueKey`'));
            assert.equal(await cancels('c'), promised('Cancel while ready'));
        });
    }

    it('a group with conflation receives only the newest job', async () => {
        const queue = await jobQueue(), latest = { consumerGroup: 'g', conflation: true };
        await c.queen.push(queue, ['1', '2', '3']);
        const [{ transactionId, partitionId, leaseId }] = (await c.queen.take(queue, ['3'], latest)).messages;
        await c.queen.post('/api/v1/ack', { transactionId, partitionId, leaseId, consumerGroup: 'g', status: 'completed' });
        assert.equal((await c.queen.get(`/api/v1/jobs/${queue}`)).json.counts.completed, 3);
    });

    it('a cancel reaches one job with its id, which an offset chooses', async () => {
        const queue = await jobQueue({ dedupWindowSeconds: 0 });
        const ready = async () => (await c.queen.get(`/api/v1/jobs/${queue}?state=ready`)).json.jobs.map((job) => job.offset);
        for (let i = 0; i < 3; i++) await c.queen.push(queue, ['a']);
        await c.queen.post(`/api/v1/jobs/${queue}/a/cancel`, JSON.parse(quoted('docs/job-rules.md', /from the list of jobs, as in `(.+?)`/)));
        assert.deepEqual(await ready(), [0, 2]);
        await c.queen.post(`/api/v1/jobs/${queue}/a/cancel`, {});
        assert.equal((await ready()).length, 1);
    });
});
