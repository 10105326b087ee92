// Flows beside the other features of jobs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { hold } from '../../lib/hold.mjs';
import { lockHeldJobSql, settledFlow } from '../../lib/internals/flow_rows.mjs';
import { HOUR, jobIds } from '../../lib/jobs.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs({ workers: 1, env: { QUEEN_SQS: 'true', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
const ONE = { concurrency: 1 };
const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const clear = (f) => c.queen.request('DELETE', `/api/v1/queues/${f.queue}/clear`);
const seek = (f, body) => c.queen.post(`/api/v1/consumer-groups/g/queues/${f.queue}/seek`, body);
const twoQueues = (options, key = unique('key')) => Promise.all([flowKey(c.queen, options, key), flowKey(c.queen, {}, key)]);

describe('a failed job frees its place, and blocks only after: completed', { concurrency: 4 }, () => {
    for (const [how, fail, options] of [
        ['dead', (f, job) => f.ack(job, 'dlq')],
        ['dropped', (f, job) => f.ack(job, 'failed'), { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }],
        ['cancelled', (f) => f.jobs.cancel('a', { running: true })],
        ['passed by a seek', (f) => seek(f, { toEnd: true })],
        ['cleared', clear],
        ['deleted with its queue', (f) => c.queen.delete(f.queue)],
    ]) {
        it(how, async () => {
            const [f, other] = await twoQueues(options);
            await f.push('a', ONE);
            await other.push('b', ONE);
            await other.push('y', { after: 'ended' });
            await other.push('z', { after: 'completed' });
            await fail(f, await f.take('a', G));
            for (const id of 'by') await other.ack(await other.take(id));
            await f.is({ a: 'failed', z: 'held' });
        });
    }
});

describe('a held job that is removed counts as failed', { concurrency: 4 }, () => {
    for (const [how, remove] of [
        ['by a cancel', (f) => f.jobs.cancel('b')],
        ['by a cancel of all', async (f) => assert.equal((await f.jobs.all('cancel', 'held')).json.count, 1)],
        ['as a timer', (f) => c.queen.request('DELETE', `/api/v1/timers/${f.queue}/b`)],
        ['by a clear', clear],
        ['by PurgeQueue', async (f) => c.sqs.ok('PurgeQueue', await c.sqs.ok('GetQueueUrl', { QueueName: f.queue }))],
        ['with its queue', (f) => c.queen.delete(f.queue)],
    ]) {
        it(how, async () => {
            const [f, other] = await twoQueues();
            await other.push('a', ONE);
            await f.push('b', ONE);
            await other.push('c', ONE);
            await remove(f);
            await other.ack(await other.take('a'));
            await f.is({ b: 'failed', c: 'open' });
        });
    }
});

describe('a job in a flow', { concurrency: 4 }, () => {
    it('keeps its place for a retry, and is encrypted and has a result like any other', async () => {
        const f = await flowKey(c.queen, { encryptionEnabled: true });
        await f.push('ab', ONE);
        for (const status of ['failed', 'retry']) {
            await f.ack(await f.take('a'), status, { delaySeconds: HOUR });
            await f.is({ a: 'open', b: 'held' });
            await f.jobs.run('a');
        }
        await f.ack(await f.take('a'), 'completed', { result: 42 });
        assert.equal((await f.take('b')).data, 'b');
        assert.match((await f.jobs.get('a')).text, /"result":42/);
    });

    it('stays a member when it is postponed by a push with its flow, and not without', async () => {
        const f = await flowKey(c.queen);
        await f.push('ab');
        for (const [id, rest] of [['a', {}], ['b', { flow: null }]]) {
            const job = await f.take(id);
            assert.equal((await f.push(id, {}, { delaySeconds: HOUR, ...rest }))[0].status, 'queued');
            await f.ack(job);
        }
        await f.is({ a: 'held' });
    });

    for (const [how, again] of [['a run', (f) => f.jobs.run('a')], ['a seek back', (f) => seek(f, { timestamp: '2020-01-01T00:00:00Z' })]]) {
        it(`releases the final job when it completes after its death and ${how}`, async () => {
            const f = await flowKey(c.queen);
            await f.push('az', { after: 'completed' });
            await f.ack(await f.take('a', G), 'dlq');
            await f.is({ a: 'failed', z: 'held' });
            await again(f);
            await f.is({ a: 'open', z: 'held' });
            await f.ack(await f.take('a', G));
            await f.take('z', G);
        });
    }

    it('stays failed after a seek has dropped it, among many others and after a position', async () => {
        const f = await flowKey(c.queen, { jobHistory: false });
        const position = async (offset) => assert.ok((await c.queen.post('/api/v1/transaction',
            { positions: [{ queue: f.queue, partition: 'Default', consumerGroup: 'g', offset }] })).json.success);
        const dropped = {};
        await f.push(jobIds(21));
        for (const [i, id] of jobIds(20).entries()) {
            const job = await f.take(id, G);
            if (i % 2) await f.ack(job);
            else dropped[id] = 'failed';
        }
        await seek(f, { toEnd: true });
        await position(21);
        await f.is({ ...dropped, j20: 'failed' });
        await position(20);
        await f.ack(await f.take('j20', G));
        await f.is(dropped);
    });

    it('blocks only the later steps of its chain, and is cancelled in a queue without a group', async () => {
        const f = await flowKey(c.queen);
        await f.push('a', { after: 'ended' });
        await f.push('b', { after: 'ended' });
        await until(async () => /"state":"ready"/.test((await f.jobs.get('a')).text), 'its release');
        await f.jobs.cancel('a');
        await f.is({ a: 'failed', b: 'open' });
        const chain = await flowKey(c.queen);
        await chain.push('abcd', { after: 'completed' });
        await chain.jobs.cancel('c');
        for (const id of 'ab') await chain.ack(await chain.take(id));
        await chain.is({ c: 'failed', d: 'held' });
    });

    it('is run above the limit on request, but not with the scheduled jobs', async () => {
        const f = await flowKey(c.queen);
        await f.push('abcd', ONE);
        await f.take('a');
        for (const action of ['run', 'cancel']) assert.equal((await f.jobs.all(action, 'scheduled')).json.count, 0);
        await f.jobs.run('c');
        await f.ack(await f.take('c'));
        await f.is({ a: 'open', b: 'held', d: 'held' });
        const { count, cutoff } = (await f.jobs.all('run', 'held', { dryRun: true })).json;
        await f.push('e', ONE);
        assert.deepEqual([count, (await f.jobs.all('run', 'held', { cutoff })).json.count], [2, 2]);
        await f.is({ a: 'open', b: 'open', d: 'open', e: 'held' });
    });

    it('loses no place when it is cancelled during its release', async () => {
        const f = await flowKey(c.queen);
        await f.push('abc', ONE);
        const first = await f.take('a');
        const unlock = await hold(c.instance, lockHeldJobSql(f.queue, 'b'));
        await f.ack(first);
        await f.is({ b: 'held', c: 'held' });
        await Promise.all([f.jobs.cancel('b'), unlock()]);
        await f.take('c');
        await f.is({ b: 'failed', c: 'open' });
    });

    it('stays held when its timer is set again', async () => {
        const f = await flowKey(c.queen);
        await f.push('abc', ONE);
        const first = await f.take('a');
        const set = (rest) => c.queen.post('/api/v1/timers', [{ op: 'schedule', queue: f.queue, timerKey: 'b', txn: 'b', delaySeconds: 0, data: 2, ...rest }]);
        assert.equal((await set({ partition: 'p' })).status, 400);
        assert.match((await set()).text, /rescheduled/);
        await f.is({ a: 'open', b: 'held', c: 'held' });
        await f.ack(first);
        for (const id of 'cb') await f.ack(await f.take(id));
        await f.is({});
    });

    it('is open until its slowest group ends it or is removed, and ignores a group that came too late', async () => {
        const f = await flowKey(c.queen);
        await f.push('az', { after: 'completed' });
        await f.take('a', G);
        await c.queen.pop(f.queue, { consumerGroup: 'late', subscriptionMode: 'new' });
        await f.ack(await f.take('a'));
        await f.is({ a: 'open', z: 'held' });
        await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${f.queue}`);
        await f.take('z');
    });

    it('is accepted beyond maxSize, and a clear deletes a backlog of several steps', async () => {
        const f = await flowKey(c.queen, { maxSize: 5 });
        await f.push(jobIds(600), ONE);
        await f.take('j0');
        assert.equal((await clear(f)).json.cleared, 600);
        assert.deepEqual(Object.values(await settledFlow(c.instance, f.key)), Array(600).fill('failed'));
    });

    it('fails when SQS redrives it', async () => {
        const [f, target] = await Promise.all([flowKey(c.queen), c.sqs.create()]);
        const { QueueUrl } = await c.sqs.ok('GetQueueUrl', { QueueName: f.queue });
        const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${target.name}`, maxReceiveCount: 1 });
        await c.sqs.ok('SetQueueAttributes', { QueueUrl, Attributes: { RedrivePolicy } });
        await f.push('az', { after: 'completed' });
        await until(async () => {
            await c.sqs.ok('ReceiveMessage', { QueueUrl, VisibilityTimeout: 0 });
            return (await c.sqs.ok('ReceiveMessage', { QueueUrl: target.QueueUrl })).Messages?.length;
        }, 'the redrive');
        await f.is({ a: 'failed', z: 'held' });
    });
});

describe('a route that takes no flow', () => {
    it('refuses one', async () => {
        const { queue, key } = await flowKey(c.queen);
        const flow = { key };
        const timer = { op: 'schedule', queue, timerKey: 't', txn: 't', delaySeconds: HOUR, data: 1, flow };
        const items = [{ queue, payload: 1 }];
        for (const [method, route, body] of [
            ['POST', 'timers', [timer]],
            ['POST', 'transaction', { timers: [timer] }],
            ['POST', 'transaction', { operations: [{ type: 'push', items, flow }] }],
            ['POST', 'push', { items, flow }],
            ['PUT', `schedules/${queue}/s`, { cron: '0 0 1 1 *', payload: 1, flow }],
        ]) {
            const answer = await c.queen.request(method, `/api/v1/${route}`, { body: JSON.stringify(body) });
            assert.match(answer.json.error ?? '', /nothing was changed: .*flow/, `${route}: ${answer.text}`);
        }
        const keyed = await c.queen.post('/api/v1/timers', [{ ...timer, flow: undefined, uniqueKey: 'k' }]);
        assert.match(keyed.json.error, /nothing was changed: .*uniqueKey/);
    });
});
